package io.quorate.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** A minimal HTTP/1.1 parser that detects when a response is complete. */
final class HttpResponseParser {
  private HttpResponseParser() {}

  /** Returns the status code if the bytes hold a complete response, otherwise 0. */
  static int status(byte[] bytes, int count) throws IOException {
    int bodyOffset = endOfHeaders(bytes, count);
    if (bodyOffset < 0) {
      if (count == bytes.length) {
        throw new IOException("response headers exceed " + count + " bytes");
      }
      return 0;
    }
    int status =
        (bytes[9] - '0') * 100 + (bytes[10] - '0') * 10 + (bytes[11] - '0'); // HTTP/1.1 200
    int length = contentLength(bytes, bodyOffset);
    boolean complete =
        length >= 0
            ? count >= bodyOffset + length
            : status == 101
                || status == 204
                || status == 304
                || endsWithLastChunk(bytes, bodyOffset, count);
    if (!complete && count == bytes.length) {
      throw new IOException("response exceeds " + count + " bytes");
    }
    return complete ? status : 0;
  }

  private static int endOfHeaders(byte[] bytes, int count) {
    for (int i = 3; i < count; i++) {
      if (bytes[i] == '\n' && bytes[i - 1] == '\r' && bytes[i - 2] == '\n') {
        return i + 1;
      }
    }
    return -1;
  }

  private static int contentLength(byte[] bytes, int headLength) {
    for (int i = 0; i + 17 < headLength; i++) {
      if (bytes[i] == '\n'
          && (bytes[i + 1] | 0x20) == 'c'
          && (bytes[i + 9] | 0x20) == 'l'
          && bytes[i + 15] == ':') {
        var name = new String(bytes, i + 1, 14, StandardCharsets.US_ASCII);
        if (name.toLowerCase(Locale.ROOT).equals("content-length")) {
          int length = 0;
          for (int j = i + 16; bytes[j] != '\r'; j++) {
            length = bytes[j] == ' ' ? length : length * 10 + (bytes[j] - '0');
          }
          return length;
        }
      }
    }
    return -1;
  }

  private static boolean endsWithLastChunk(byte[] bytes, int bodyOffset, int count) {
    return count - bodyOffset >= 5
        && bytes[count - 5] == '0'
        && bytes[count - 4] == '\r'
        && bytes[count - 3] == '\n'
        && bytes[count - 2] == '\r'
        && bytes[count - 1] == '\n';
  }
}
