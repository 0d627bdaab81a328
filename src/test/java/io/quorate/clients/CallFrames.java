package io.quorate.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.OptionalInt;

/** Reads and writes the WebSocket frames of {@code /calls} (RFC 6455 §5.2), for a proxy. */
final class CallFrames {
  private static final int BINARY = 0x82;
  private static final int RECORD_PREFIX_BYTES = 11;
  private static final byte RESPONSE = 4;

  /** A frame as it was sent, and its unmasked payload. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Frame(byte[] wire, byte[] payload) {
    /** Returns the ID of the frame's only record, if its head starts with {@code prefix}. */
    OptionalInt findCall(String prefix) {
      if ((wire[0] & 0xff) != BINARY || payload.length < RECORD_PREFIX_BYTES) {
        return OptionalInt.empty();
      }
      var record = ByteBuffer.wrap(payload);
      int length = RECORD_PREFIX_BYTES + record.getChar(5) + record.getInt(7);
      return length == payload.length
              && new String(payload, ISO_8859_1).startsWith(prefix, RECORD_PREFIX_BYTES)
          ? OptionalInt.of(record.getInt(1))
          : OptionalInt.empty();
    }
  }

  private CallFrames() {}

  static Frame read(InputStream stream) throws IOException {
    var in = new DataInputStream(stream);
    var wire = new ByteArrayOutputStream();
    int second = read(in, 2, wire)[1];
    int length =
        switch (second & 0x7f) {
          case 126 -> ByteBuffer.wrap(read(in, 2, wire)).getChar();
          case 127 -> Math.toIntExact(ByteBuffer.wrap(read(in, 8, wire)).getLong());
          default -> second & 0x7f;
        };
    byte[] mask = second < 0 ? read(in, 4, wire) : new byte[4];
    byte[] payload = read(in, length, wire);
    for (int i = 0; i < length; i++) {
      payload[i] ^= mask[i % 4];
    }
    return new Frame(wire.toByteArray(), payload);
  }

  private static byte[] read(DataInputStream in, int count, ByteArrayOutputStream copy)
      throws IOException {
    var bytes = new byte[count];
    in.readFully(bytes);
    copy.write(bytes);
    return bytes;
  }

  /** Returns a member's frame with one response, which must have less than 126 bytes. */
  static byte[] response(int id, String head, String body) {
    int length = RECORD_PREFIX_BYTES + head.length() + body.length();
    return ByteBuffer.allocate(2 + length)
        .put((byte) BINARY)
        .put((byte) length)
        .put(RESPONSE)
        .putInt(id)
        .putChar((char) head.length())
        .putInt(body.length())
        .put((head + body).getBytes(ISO_8859_1))
        .array();
  }
}
