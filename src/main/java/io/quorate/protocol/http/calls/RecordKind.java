package io.quorate.protocol.http.calls;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The kinds of the records in a frame. A record has a big-endian prefix with its kind (1 byte), ID
 * (4), head length (2) and body length (4), then the head in ISO-8859-1, then the body.
 */
enum RecordKind {
  CALL(1),
  CANCEL(2),
  PING(3),
  /** Ends a call. Its body follows those of the call's parts. */
  RESPONSE(4),
  PART(5),
  /** Discards the parts that a call has received. */
  RESET(6),
  PONG(7);

  static final int PREFIX_BYTES = 11;

  final byte code;

  RecordKind(int code) {
    this.code = (byte) code;
  }

  byte[] encode(int id) {
    return encode(id, "", new byte[0]);
  }

  byte[] encode(int id, String head, byte[] body) {
    byte[] headBytes = head.getBytes(StandardCharsets.ISO_8859_1);
    if (headBytes.length > Character.MAX_VALUE) {
      throw new IllegalArgumentException("the head has " + headBytes.length + " bytes");
    }
    return ByteBuffer.allocate(PREFIX_BYTES + headBytes.length + body.length)
        .put(code)
        .putInt(id)
        .putShort((short) headBytes.length)
        .putInt(body.length)
        .put(headBytes)
        .put(body)
        .array();
  }
}
