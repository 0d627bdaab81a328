package io.quorate.server.rules;

import io.quorate.state.rules.Rule;
import io.quorate.state.tree.Bytes;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;

/** Decodes the bytes of a value as the usual readers of its format do. */
final class ValueText {
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private ValueText() {}

  static String decode(Bytes data, Rule.Format format) {
    ByteBuffer bytes = data.buffer();
    CharBuffer chars = CharBuffer.allocate(bytes.remaining());
    boolean isUtf8 = !StandardCharsets.UTF_8.newDecoder().decode(bytes, chars, true).isError();
    String text = chars.flip().toString();
    if (!isUtf8) {
      if (format != Rule.Format.PROPERTIES) {
        throw notUtf8(text);
      }
      text = StandardCharsets.ISO_8859_1.decode(data.buffer()).toString();
    }
    int nul = text.indexOf('\0');
    if (nul >= 0) {
      throw notUtf8(text.substring(0, nul));
    }
    if (!text.startsWith(BYTE_ORDER_MARK)) {
      return text;
    }
    if (format == Rule.Format.PROPERTIES) {
      throw new ViolationException(
          1, "must not start with a byte order mark, which Java reads as part of the first key");
    }
    return text.substring(1);
  }

  private static ViolationException notUtf8(String validPrefix) {
    return new ViolationException(
        (int) (validPrefix + ".").lines().count(),
        "must be text in UTF-8, not UTF-16, another encoding or binary data");
  }
}
