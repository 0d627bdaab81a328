package io.quorate.state.bytes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.state.tree.Bytes;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the results of format level 10, which an upgrade of protobuf-java must not change. */
class ProtobufCompatibilityTest {
  @Test
  void writerKeepsCallOrderAndOmitsDefaults() {
    Bytes written =
        new ProtobufWriter()
            .number(6, 300)
            .number(2, 0)
            .bytes(3, Bytes.EMPTY)
            .element(4, Bytes.EMPTY)
            .number(1, -1)
            .bytes(16, Bytes.utf8("ab"))
            .toBytes();

    assertThat(written).isEqualTo(hex("30ac02 2200 08ffffffffffffffffff01 8201026162"));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "empty message,            '',                          0,  ''",
    "repeated varint,          0801 0802,                   1,  ''",
    "repeated bytes,           120161 120162,               0,  b",
    "wrong wire type first,    0a00 0801,                   0,  ''",
    "wrong wire type last,     120161 1001,                 0,  ''",
    "field 0,                  0005 0801,                   1,  ''",
    "unknown fields,           7801 7a0161 0801,            1,  ''",
    "fixed-width fields,       090102030405060708 0d01020304 0801, 1, ''",
    "overlong tag and length,  928000 81808080808000 61,    0,  a",
    "tag above 32 bits,        8880808010 05,               0,  ''",
    "negative varint,          08 ffffffffffffffffff01,     -1, ''",
    "varint above 64 bits,     08 81808080808080808002,     1,  ''",
  })
  void unusualInputIsAccepted(String name, String input, long field1, String field2)
      throws MalformedException {
    ProtobufMessage message = ProtobufMessage.parse(hex(input), name);

    assertThat(message.number(1)).isEqualTo(field1);
    assertThat(message.bytes(2)).isEqualTo(Bytes.utf8(field2));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "group,                 0b 0c",
    "end of a group,        0c",
    "wire type 6,           0e",
    "truncated tag,         88",
    "truncated varint,      08 80",
    "varint of 11 bytes,    08 8080808080808080808000",
    "odd 10th of 11 bytes,  08 80808080808080808081 0801",
    "truncated bytes,       12 02 61",
    "truncated fixed64,     09 01020304050607",
    "truncated fixed32,     0d 010203",
    "length of 2 GB,        12 ffffffff07 61",
    "length above 32 bits,  12 8180808010 61",
    "negative length,       12 81808080808080808001 61",
  })
  void malformedInputIsRejected(String name, String input) {
    assertThatThrownBy(() -> ProtobufMessage.parse(hex(input), name))
        .isInstanceOf(MalformedException.class)
        .hasMessageStartingWith(name);
  }

  private static Bytes hex(String digits) {
    return Bytes.wrap(HexFormat.of().parseHex(digits.replace(" ", "")));
  }
}
