package io.quorate.state.bytes;

import com.google.protobuf.CodedOutputStream;
import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a protobuf message with its fields in call order. Digests cover the bytes, and the
 * serialization of generated messages is not guaranteed to be stable. Not thread-safe.
 */
public final class ProtobufWriter {
  private final List<Field> fields = new ArrayList<>();
  private int size;

  private interface Field {
    void writeTo(CodedOutputStream out) throws IOException;
  }

  /** Writes a varint field, unless it is 0. */
  public ProtobufWriter number(int field, long value) {
    if (value != 0) {
      size += CodedOutputStream.computeInt64Size(field, value);
      fields.add(out -> out.writeInt64(field, value));
    }
    return this;
  }

  /** Writes a length-delimited field, unless it is empty. */
  public ProtobufWriter bytes(int field, Bytes value) {
    return value.size() == 0 ? this : element(field, value);
  }

  /** Writes a nested message or an element of a repeated field, even if it is empty. */
  public ProtobufWriter element(int field, Bytes value) {
    size += CodedOutputStream.computeByteArraySize(field, value.backingArray());
    fields.add(out -> out.writeByteArray(field, value.backingArray()));
    return this;
  }

  public Bytes toBytes() {
    if (fields.isEmpty()) {
      return Bytes.EMPTY; // a member without etcd users starts without loading the library
    }
    byte[] encoded = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(encoded);
    try {
      for (Field field : fields) {
        field.writeTo(out);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the fields exceed their computed size", e);
    }
    return Bytes.wrap(encoded);
  }
}
