package io.quorate.protocol.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * Minimal client-side HTTP/2 framing, for frames that a client library would not send.
 *
 * <p>Source: RFC 9113.
 */
final class Http2Frames {
  static final int DATA = 0;
  static final int HEADERS = 1;
  static final int SETTINGS = 4;
  static final int PING = 6;
  static final int WINDOW_UPDATE = 8;

  static final int END_STREAM = 1;
  static final int END_HEADERS = 4;

  private Http2Frames() {}

  /**
   * @param payload decoded as ISO 8859-1, one character per byte
   */
  record Frame(int type, int flags, String payload) {}

  static void writePreface(DataOutputStream out) throws IOException {
    out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
    frame(out, SETTINGS, 0, 0, new byte[0]);
  }

  static Frame read(DataInputStream in) throws IOException {
    int size = in.readUnsignedByte() << 16 | in.readUnsignedShort();
    int type = in.readUnsignedByte();
    int flags = in.readUnsignedByte();
    in.readInt(); // stream ID
    return new Frame(type, flags, new String(in.readNBytes(size), ISO_8859_1));
  }

  static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    out.writeByte(payload.length >> 16);
    out.writeShort(payload.length);
    out.writeByte(type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
  }

  /** Encodes the request headers as HPACK literals without indexing (RFC 7541). */
  static byte[] headers(String path) throws IOException {
    var block = new ByteArrayOutputStream();
    String[] fields = {
      ":method",
      "POST",
      ":scheme",
      "http",
      ":path",
      path,
      ":authority",
      "a",
      "content-type",
      "application/grpc",
      "te",
      "trailers"
    };
    for (int i = 0; i < fields.length; i += 2) {
      block.write(0);
      block.write(fields[i].length());
      block.writeBytes(fields[i].getBytes(ISO_8859_1));
      block.write(fields[i + 1].length());
      block.writeBytes(fields[i + 1].getBytes(ISO_8859_1));
    }
    return block.toByteArray();
  }
}
