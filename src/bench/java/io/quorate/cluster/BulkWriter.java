package io.quorate.cluster;

import com.google.protobuf.ByteString;
import io.quorate.protocol.etcd.api.PutRequest;
import io.quorate.protocol.etcd.api.TxnRequest;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClient;
import io.vertx.grpc.client.GrpcClientResponse;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.ServiceName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Writes znodes or etcd keys through one member. Thread-safe; calls block. */
interface BulkWriter {
  int TIMEOUT_MS = 30_000;

  /** Creates the entries, parents first, in one transaction. May be repeated after a failure. */
  void create(List<String> names, byte[] value) throws Exception;

  void overwrite(String name, byte[] value) throws Exception;

  void close() throws InterruptedException;

  /** Writes znodes with the stock ZooKeeper client. */
  final class Znodes implements BulkWriter {
    private final ZooKeeper client;

    Znodes(int port) throws IOException {
      client = new ZooKeeper("127.0.0.1:" + port, TIMEOUT_MS, event -> {});
    }

    @Override
    public void create(List<String> names, byte[] value) throws Exception {
      var creates = new ArrayList<Op>();
      for (String name : names) {
        creates.add(Op.create(name, value, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
      }
      try {
        client.multi(creates);
      } catch (KeeperException.NodeExistsException repeated) {
        // An earlier attempt succeeded, but its reply was lost.
      }
    }

    @Override
    public void overwrite(String name, byte[] value) throws Exception {
      client.setData(name, value, -1);
    }

    @Override
    public void close() throws InterruptedException {
      client.close();
    }
  }

  /** Writes keys over gRPC. */
  final class Keys implements BulkWriter {
    private final Vertx vertx = Vertx.vertx();
    private final Context context = vertx.getOrCreateContext();
    private final GrpcClient client = GrpcClient.client(vertx);
    private final SocketAddress address;

    Keys(int port) {
      address = SocketAddress.inetSocketAddress(port, "127.0.0.1");
    }

    @Override
    public void create(List<String> names, byte[] value) throws Exception {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      names.forEach(name -> txn.addSuccessBuilder().setRequestPut(put(name, value)));
      call("Txn", txn.build().toByteArray());
    }

    @Override
    public void overwrite(String name, byte[] value) throws Exception {
      call("Put", put(name, value).toByteArray());
    }

    private static PutRequest put(String name, byte[] value) {
      return PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8(name))
          .setValue(ByteString.copyFrom(value))
          .build();
    }

    private void call(String method, byte[] message) throws Exception {
      var done = Promise.<GrpcClientResponse<Buffer, Buffer>>promise();
      // Off the event loop, a response could end before its handlers are set.
      context.runOnContext(
          unused ->
              client
                  .request(address)
                  .compose(
                      request ->
                          request
                              .serviceName(ServiceName.create("etcdserverpb", "KV"))
                              .methodName(method)
                              .send(Buffer.buffer(message)))
                  .compose(head -> head.end().otherwiseEmpty().map(head))
                  .onComplete(done));
      var response = done.future().await(TIMEOUT_MS, TimeUnit.MILLISECONDS);
      if (response.status() != GrpcStatus.OK) {
        throw new IOException(response.status() + " " + response.statusMessage());
      }
    }

    @Override
    public void close() {
      vertx.close().await();
    }
  }
}
