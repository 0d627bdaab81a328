package io.quorate.state.bytes;

import io.quorate.state.tree.Bytes;

/** Encodes a message in the protobuf wire format, with fields in call order. Not thread-safe. */
public final class ProtobufWriter {
  private final ByteWriter out;

  public ProtobufWriter(int expectedBytes) {
    out = new ByteWriter(expectedBytes);
  }

  /** Writes a varint field, unless it is 0. */
  public ProtobufWriter number(int field, long value) {
    if (value != 0) {
      out.writeVarint(field << 3 | ProtobufMessage.VARINT).writeVarint(value);
    }
    return this;
  }

  /** Writes a length-delimited field, unless it is empty. */
  public ProtobufWriter bytes(int field, Bytes value) {
    return value.size() == 0 ? this : element(field, value);
  }

  /** Writes a nested message or an element of a repeated field, even if it is empty. */
  public ProtobufWriter element(int field, Bytes value) {
    out.writeVarint(field << 3 | ProtobufMessage.LENGTH_DELIMITED).writeBlock(value.backingArray());
    return this;
  }

  public Bytes toBytes() {
    return Bytes.wrap(out.toArray());
  }
}
