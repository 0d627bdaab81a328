package io.quorate.storage.files;

import java.io.IOException;
import java.io.InputStream;

/** Recognizes the zeros that end a file whose size survived a power failure, but not its data. */
public final class ZeroFill {
  private static final int BUFFER_BYTES = 8 << 10;

  private ZeroFill() {}

  /** Returns the length of {@code bytes} without trailing zeros. */
  public static int lengthWithout(byte[] bytes) {
    int length = bytes.length;
    while (length > 0 && bytes[length - 1] == 0) {
      length--;
    }
    return length;
  }

  /** Reads on, and returns whether only zeros, or no bytes, remained. */
  public static boolean isRestOf(InputStream in) throws IOException {
    byte[] bytes;
    do {
      bytes = in.readNBytes(BUFFER_BYTES);
    } while (bytes.length > 0 && lengthWithout(bytes) == 0);
    return bytes.length == 0;
  }
}
