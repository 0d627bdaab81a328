package io.quorate.bench;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.quorate.bench.Workload.Protocol;
import io.quorate.protocol.etcd.api.WatchCreateRequest;
import io.quorate.protocol.etcd.api.WatchRequest;
import io.quorate.protocol.etcd.api.WatchResponse;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooDefs.OpCode;

/**
 * A connection that either watches or writes one key. The 3 protocols share the TLS code, and only
 * split frames and recognize events. ZooKeeper's events carry no value. Not thread-safe.
 */
abstract class WatchClient {
  final ClientChannel channel;
  final String path;
  volatile boolean isSubscribed;
  long events;

  private WatchClient(ClientChannel channel, String path) {
    this.channel = channel;
    this.path = path;
  }

  static WatchClient open(Protocol protocol, Transport transport, int port, String path)
      throws IOException {
    return switch (protocol) {
      case HTTP -> new WebSocket(new HttpConnection(transport, port), path);
      case GRPC -> new Grpc(new GrpcConnection(transport, port), path);
      case ZOOKEEPER -> new Session(transport.channel(port), path);
    };
  }

  /** Writes the key and waits for the response. */
  abstract void write() throws IOException;

  /** Requests the watch, without waiting for its confirmation. */
  abstract void subscribe() throws IOException;

  /** Reads once, and updates {@link #isSubscribed} and {@link #events}. */
  abstract void receive() throws IOException;

  void keepAlive() throws IOException {}

  void close() {
    channel.close();
  }

  private static final class WebSocket extends WatchClient {
    // The first byte of a final frame (RFC 6455 §5.2)
    private static final byte TEXT = (byte) 0x81;
    private static final byte PING = (byte) 0x89;
    private static final byte PONG = (byte) 0x8a;
    private static final String UPGRADE =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";

    private final HttpConnection http;
    private final ByteBuffer in = ByteBuffer.allocate(8 * 1024);

    WebSocket(HttpConnection http, String path) {
      super(http.channel, path);
      this.http = http;
    }

    @Override
    void write() throws IOException {
      http.send(
          "PUT /znodes" + path,
          "Content-Type: application/octet-stream\r\n",
          new String(ClusterDriver.VALUE, US_ASCII));
    }

    @Override
    void subscribe() throws IOException {
      http.send("GET /watch", UPGRADE, "");
      send(
          TEXT,
          "{\"op\":\"subscribe\",\"id\":\"1\",\"path\":\"" + path + "\",\"include\":[\"data\"]}");
    }

    private void send(byte type, String text) throws IOException {
      var frame =
          ByteBuffer.allocate(6 + text.length()).put(type).put((byte) (0x80 | text.length()));
      channel.write(frame.putInt(0).put(text.getBytes(ISO_8859_1)).flip()); // with a mask of 0
    }

    @Override
    void receive() throws IOException {
      channel.read(in);
      while (in.position() >= 2) {
        int start = in.get(1) == 126 ? 4 : 2;
        int length = start == 4 ? in.getChar(2) : in.get(1);
        if (in.position() < start + length) {
          return;
        }
        var text = new String(in.array(), start, length, ISO_8859_1);
        if (in.get(0) == PING) {
          send(PONG, text);
        } else if (text.contains("\"event\":\"changed\"")) {
          events++;
        } else if (text.contains("\"op\":\"subscribed\"")) {
          isSubscribed = true;
        } else if (!text.contains("\"op\":\"bookmark\"")
            && !text.contains("\"event\":\"created\"")) {
          throw new IOException("unexpected frame: " + text);
        }
        in.flip().position(start + length).compact();
      }
    }
  }

  private static final class Grpc extends WatchClient {
    private final GrpcConnection grpc;

    Grpc(GrpcConnection grpc, String path) {
      super(grpc.channel, path);
      this.grpc = grpc;
    }

    @Override
    void write() throws IOException {
      grpc.call(GrpcConnection.PUT, GrpcLoad.put(path));
    }

    @Override
    void subscribe() throws IOException {
      var create = WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(path));
      byte[] request = WatchRequest.newBuilder().setCreateRequest(create).build().toByteArray();
      grpc.begin("/etcdserverpb.Watch/Watch", request, false, this::onResponse);
      grpc.flush();
    }

    private void onResponse(ByteString message) throws IOException {
      var response = WatchResponse.parseFrom(message);
      if (response.getCanceled()) {
        throw new IOException("the watch was cancelled: " + response.getCancelReason());
      }
      isSubscribed = true;
      events += response.getEventsCount();
    }

    @Override
    void receive() throws IOException {
      grpc.receive();
    }
  }

  private static final class Session extends WatchClient {
    private final ByteBuffer in = ByteBuffer.allocate(8 * 1024); // a TLS session ticket must fit
    private long replies;

    Session(ClientChannel channel, String path) throws IOException {
      super(channel, path);
      channel.write(ZooKeeperFrames.connect());
      while (!hasFrame()) {
        channel.read(in);
      }
      in.clear();
    }

    private boolean hasFrame() {
      return in.position() >= 4 && in.position() >= 4 + in.getInt(0);
    }

    @Override
    void write() throws IOException {
      long before = replies;
      channel.write(ZooKeeperFrames.setData(path, ClusterDriver.VALUE));
      while (replies == before) {
        receive();
      }
    }

    @Override
    void subscribe() throws IOException {
      channel.write(ZooKeeperFrames.addPersistentWatch(path));
    }

    @Override
    void receive() throws IOException {
      channel.read(in);
      while (hasFrame()) {
        int xid = in.getInt(4);
        int error = in.getInt(4 + ZooKeeperFrames.ERROR_OFFSET);
        if (error != 0) {
          throw new IOException("a request failed with ZooKeeper's error " + error);
        } else if (xid == ZooKeeperFrames.XID) {
          replies++;
          isSubscribed = true;
        } else if (xid == ZooKeeperFrames.NOTIFICATION_XID
            && in.getInt(8 + ZooKeeperFrames.ERROR_OFFSET)
                == EventType.NodeDataChanged.getIntValue()) {
          events++;
        }
        in.flip().position(4 + in.getInt(0)).compact();
      }
    }

    @Override
    void keepAlive() throws IOException {
      channel.write(ZooKeeperFrames.header(ZooKeeperFrames.PING_XID, OpCode.ping));
    }

    @Override
    void close() {
      try (channel) {
        channel.write(ZooKeeperFrames.header(ZooKeeperFrames.XID, OpCode.closeSession));
      } catch (IOException e) {
        // The session expires instead.
      }
    }
  }
}
