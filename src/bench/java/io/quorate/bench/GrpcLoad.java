package io.quorate.bench;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.quorate.protocol.etcd.api.PutRequest;
import io.quorate.protocol.etcd.api.RangeRequest;
import java.io.IOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Keeps unary gRPC calls in flight on all members, from a single thread. */
final class GrpcLoad extends ThreadedLoad {
  private static final int KEYS = 1_000;
  private static final int CONNECTIONS_PER_MEMBER = 3;

  private final Transport transport;
  private final List<Integer> ports;
  private final int inFlight;
  private final String method;
  private final List<byte[]> requests;
  private final List<GrpcConnection> connections = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(0);

  private GrpcLoad(
      Transport transport,
      List<Integer> ports,
      int inFlight,
      String method,
      Function<String, MessageLite> request) {
    super(1);
    this.transport = transport;
    this.ports = ports;
    this.inFlight = inFlight;
    this.method = method;
    requests =
        IntStream.range(0, KEYS).mapToObj(i -> request.apply("k" + i).toByteArray()).toList();
  }

  static GrpcLoad puts(Transport transport, List<Integer> ports, int inFlight) {
    return new GrpcLoad(transport, ports, inFlight, GrpcConnection.PUT, GrpcLoad::put);
  }

  /** Creates the keys, and returns linearizable reads of them. */
  static GrpcLoad ranges(Transport transport, List<Integer> ports, int inFlight)
      throws IOException {
    var writer = new GrpcConnection(transport, ports.getLast());
    try (writer.channel) {
      for (int i = 0; i < KEYS; i++) {
        writer.call(GrpcConnection.PUT, put("k" + i));
      }
    }
    return new GrpcLoad(
        transport,
        ports,
        inFlight,
        "/etcdserverpb.KV/Range",
        key -> RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  static PutRequest put(String key) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(ClusterDriver.VALUE))
        .build();
  }

  @Override
  public void close() {
    connections.forEach(connection -> connection.channel.close());
    connections.clear();
  }

  @Override
  public void connect() throws IOException {
    if (hasBeenIdle()) {
      close();
    }
    for (int i = connections.size();
        i < Math.min(inFlight, CONNECTIONS_PER_MEMBER * ports.size());
        i++) {
      connections.add(new GrpcConnection(transport, ports.get(i % ports.size())));
    }
  }

  @Override
  void run(int thread, MeasurementWindow window, LatencyRecorder recorder) throws IOException {
    try (var selector = Selector.open()) {
      for (int i = 0; i < inFlight; i++) {
        send(connections.get(i % connections.size()), window, recorder);
      }
      for (GrpcConnection connection : connections) {
        connection.flush();
        connection.channel.register(selector, connection);
      }
      while (!Thread.interrupted() && connections.stream().anyMatch(GrpcConnection::hasCalls)) {
        selector.select();
        for (SelectionKey key : selector.selectedKeys()) {
          ((GrpcConnection) key.attachment()).receive();
        }
        selector.selectedKeys().clear();
      }
    }
  }

  private void send(GrpcConnection connection, MeasurementWindow window, LatencyRecorder recorder)
      throws IOException {
    long sentNanos = System.nanoTime();
    if (!window.isOver(sentNanos)) {
      connection.begin(
          method,
          requests.get(random.nextInt(KEYS)),
          true,
          response -> {
            recorder.recordSuccess(sentNanos, System.nanoTime());
            send(connection, window, recorder);
          });
    }
  }
}
