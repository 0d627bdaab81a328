package io.quorate.state.bytes;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A parsed protobuf message. An absent field reads as 0 or empty. Immutable.
 *
 * <p>Apply depends on which input is accepted and how it reads, so neither may change. Unlike in a
 * generated message or an {@code UnknownFieldSet}, a group is an error, any field number is valid,
 * a varint's first value counts, and a value of the wrong wire type reads as 0 or empty.
 */
public final class ProtobufMessage {
  private final List<Field> fields;

  private record Field(long number, long varint, Bytes content) {}

  private ProtobufMessage(List<Field> fields) {
    this.fields = fields;
  }

  /**
   * Parses one level of a message. Fixed-width fields are skipped.
   *
   * @param description names the content in the error
   */
  public static ProtobufMessage parse(Bytes bytes, String description) throws MalformedException {
    CodedInputStream in = CodedInputStream.newInstance(bytes.backingArray());
    var fields = new ArrayList<Field>();
    try {
      while (!in.isAtEnd()) {
        // readTag() and readByteArray() would truncate the tag and the length to 32 bits.
        long tag = readVarint(in, bytes);
        long number = tag >>> 3;
        switch (WireFormat.getTagWireType((int) tag)) {
          case WireFormat.WIRETYPE_VARINT ->
              fields.add(new Field(number, readVarint(in, bytes), Bytes.EMPTY));
          case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
            int length = Math.clamp(readVarint(in, bytes), -1, Integer.MAX_VALUE);
            fields.add(new Field(number, 0, Bytes.wrap(in.readRawBytes(length))));
          }
          case WireFormat.WIRETYPE_FIXED64 -> in.skipRawBytes(Long.BYTES);
          case WireFormat.WIRETYPE_FIXED32 -> in.skipRawBytes(Integer.BYTES);
          default -> throw new MalformedException(description + ": unknown tag " + tag);
        }
      }
    } catch (IOException e) {
      throw new MalformedException(description + ": a field is truncated or malformed");
    }
    return new ProtobufMessage(fields);
  }

  /** The library ignores the continuation bit of the 10th byte if that byte is odd. */
  private static long readVarint(CodedInputStream in, Bytes input) throws IOException {
    long value = in.readRawVarint64();
    boolean continues = input.backingArray()[in.getTotalBytesRead() - 1] < 0;
    if (continues) {
      throw new IOException("a varint exceeds 10 bytes");
    }
    return value;
  }

  /** Returns the first value of a varint field. */
  public long number(int field) {
    for (Field each : fields) {
      if (each.number == field) {
        return each.varint;
      }
    }
    return 0;
  }

  /** Returns the last value of a length-delimited field. */
  public Bytes bytes(int field) {
    for (Field each : fields.reversed()) {
      if (each.number == field) {
        return each.content;
      }
    }
    return Bytes.EMPTY;
  }

  /** Returns all values of a length-delimited field. */
  public List<Bytes> repeated(int field) {
    return fields.stream().filter(each -> each.number == field).map(Field::content).toList();
  }
}
