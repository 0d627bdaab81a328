package io.quorate.protocol.http.calls;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a client's records as their bytes arrive. It keeps at most one head, so a frame may have
 * any size, and a call can be rejected before its body has arrived. Not thread-safe.
 */
final class RecordDecoder {
  static final int MAX_HEAD_BYTES = 16 << 10;

  private final Listener listener;
  private final byte[] prefix = new byte[RecordKind.PREFIX_BYTES];
  private Field field = Field.PREFIX;

  /** Receives the current field; null while that is skipped. */
  private byte @Nullable [] target = prefix;

  private long remainingBytes = prefix.length;
  private int id;
  private long bodyBytes;

  /** The fields of a record, in their order. */
  private enum Field {
    PREFIX,
    HEAD,
    BODY
  }

  interface Listener {
    /**
     * @param head null if it exceeds {@link #MAX_HEAD_BYTES}
     * @return an array of {@code bodyBytes} to fill before {@link #onBody}; null to skip the body
     */
    byte @Nullable [] onHead(int id, @Nullable String head, long bodyBytes)
        throws ProtocolException;

    void onBody();

    void onCancel(int id);

    void onPing(int id);
  }

  RecordDecoder(Listener listener) {
    this.listener = listener;
  }

  /**
   * Consumes {@code input} up to the end of the next record.
   *
   * @param endsFrame whether {@code input} is the frame's last fragment
   */
  void decodeRecord(ByteBuffer input, boolean endsFrame) throws ProtocolException {
    while (input.hasRemaining()) {
      int count = (int) Math.min(remainingBytes, input.remaining());
      if (target == null) {
        input.position(input.position() + count);
      } else {
        input.get(target, (int) (target.length - remainingBytes), count);
      }
      remainingBytes -= count;
      while (remainingBytes == 0) {
        endField();
      }
      if (isBetweenRecords()) {
        return;
      }
    }
    if (endsFrame && !isBetweenRecords()) {
      throw new ProtocolException("a frame must end with a complete record");
    }
  }

  private boolean isBetweenRecords() {
    return field == Field.PREFIX && remainingBytes == prefix.length;
  }

  private void endField() throws ProtocolException {
    switch (field) {
      case PREFIX -> endPrefix();
      case HEAD -> {
        String head = target == null ? null : new String(target, StandardCharsets.ISO_8859_1);
        expect(Field.BODY, listener.onHead(id, head, bodyBytes), bodyBytes);
      }
      case BODY -> {
        if (target != null) {
          listener.onBody();
        }
        expect(Field.PREFIX, prefix, prefix.length);
      }
    }
  }

  private void endPrefix() throws ProtocolException {
    ByteBuffer fields = ByteBuffer.wrap(prefix);
    byte kind = fields.get();
    id = fields.getInt();
    int headBytes = Short.toUnsignedInt(fields.getShort());
    bodyBytes = Integer.toUnsignedLong(fields.getInt());
    if (kind == RecordKind.CALL.code) {
      expect(Field.HEAD, headBytes > MAX_HEAD_BYTES ? null : new byte[headBytes], headBytes);
      return;
    }
    boolean isEmpty = headBytes == 0 && bodyBytes == 0;
    if (kind == RecordKind.CANCEL.code && isEmpty) {
      listener.onCancel(id);
    } else if (kind == RecordKind.PING.code && isEmpty) {
      listener.onPing(id);
    } else {
      throw new ProtocolException("a record must be a call, or an empty cancel or ping");
    }
    expect(Field.PREFIX, prefix, prefix.length);
  }

  private void expect(Field next, byte @Nullable [] nextTarget, long bytes) {
    field = next;
    target = nextTarget;
    remainingBytes = bytes;
  }
}
