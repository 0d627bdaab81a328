package io.quorate.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.zookeeper.ZooDefs.OpCode;

/** Encodes ZooKeeper requests, for clients that cannot afford the stock client's 2 threads. */
final class ZooKeeperFrames {
  static final int XID = 1;
  static final int NOTIFICATION_XID = -1;
  static final int PING_XID = -2;

  /** The position of a reply's error code, after its xid and zxid. */
  static final int ERROR_OFFSET = 12;

  private static final int SESSION_TIMEOUT_MS = 40_000;

  private ZooKeeperFrames() {}

  /** Returns whether the server accepts a session and serves a read. */
  static boolean canRead(Transport transport, int port) throws IOException {
    try (var socket = transport.socket(port, 2_000)) {
      var in = new DataInputStream(socket.getInputStream());
      socket.getOutputStream().write(connect().array());
      in.skipNBytes(in.readInt());
      socket.getOutputStream().write(request(OpCode.exists, "/", 1).array());
      byte[] reply = in.readNBytes(in.readInt());
      socket.getOutputStream().write(header(XID, OpCode.closeSession).array());
      in.skipNBytes(in.readInt());
      return reply.length >= ERROR_OFFSET + 4 && ByteBuffer.wrap(reply).getInt(ERROR_OFFSET) == 0;
    }
  }

  static ByteBuffer connect() {
    return frame(45).putInt(0).putLong(0).putInt(SESSION_TIMEOUT_MS).putLong(0).putInt(16).rewind();
  }

  static ByteBuffer header(int xid, int opCode) {
    return frame(8).putInt(xid).putInt(opCode).rewind();
  }

  static ByteBuffer addPersistentWatch(String path) {
    return request(OpCode.addWatch, path, 4).putInt(0).rewind();
  }

  static ByteBuffer setData(String path, byte[] data) {
    return request(OpCode.setData, path, 8 + data.length)
        .putInt(data.length)
        .put(data)
        .putInt(-1)
        .rewind();
  }

  private static ByteBuffer request(int opCode, String path, int furtherBytes) {
    return frame(12 + path.length() + furtherBytes)
        .putInt(XID)
        .putInt(opCode)
        .putInt(path.length())
        .put(path.getBytes(US_ASCII));
  }

  private static ByteBuffer frame(int length) {
    return ByteBuffer.allocate(4 + length).putInt(length);
  }
}
