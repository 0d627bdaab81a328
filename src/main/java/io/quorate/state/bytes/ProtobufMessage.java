package io.quorate.state.bytes;

import io.quorate.state.tree.Bytes;
import java.util.ArrayList;
import java.util.List;

/** A parsed message in the protobuf wire format. An absent field reads as 0 or empty. Immutable. */
public final class ProtobufMessage {
  static final int VARINT = 0;
  static final int LENGTH_DELIMITED = 2;
  private static final int FIXED_64 = 1;
  private static final int FIXED_32 = 5;

  private final List<Field> fields;

  private record Field(long number, long varint, Bytes content) {}

  private ProtobufMessage(List<Field> fields) {
    this.fields = fields;
  }

  /**
   * Parses one level of a message. Fixed-width fields are skipped.
   *
   * @param description names the content in the error for an unknown wire type
   */
  public static ProtobufMessage parse(Bytes bytes, String description) throws MalformedException {
    ByteReader in = ByteReader.wrap(bytes.backingArray(), 0, bytes.size());
    var fields = new ArrayList<Field>();
    while (!in.isAtEnd()) {
      long tag = in.readVarint();
      switch ((int) tag & 7) {
        case VARINT -> fields.add(new Field(tag >>> 3, in.readVarint(), Bytes.EMPTY));
        case LENGTH_DELIMITED -> fields.add(new Field(tag >>> 3, 0, Bytes.wrap(in.readBlock())));
        case FIXED_64 -> in.readFixed64();
        case FIXED_32 -> skip(in, Integer.BYTES);
        default -> throw new MalformedException(description + ": unknown tag " + tag);
      }
    }
    return new ProtobufMessage(fields);
  }

  private static void skip(ByteReader in, int count) throws MalformedException {
    for (int i = 0; i < count; i++) {
      in.readByte();
    }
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
