package io.quorate.storage.files;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.LineNumberReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads a text file that a user has saved: UTF-8, or UTF-16 with a byte order mark (BOM), with LF,
 * CRLF or CR line endings. Other bytes are rejected with their line number, because guessing could
 * silently alter names and passwords. The caller adds the file's name to the error.
 *
 * <p>Buffers one line at a time, regardless of the file's size. Not thread-safe.
 */
public final class TextFile implements Closeable {
  /** Replaces malformed bytes, so that {@link ValidatingReader} rejects them. */
  private static final String REJECTED = "\0";

  private final LineNumberReader lines;

  /**
   * @param in closed by {@link #close}
   */
  public TextFile(InputStream in) throws IOException {
    this(in, REJECTED);
  }

  private TextFile(InputStream in, String malformedReplacement) throws IOException {
    BOMInputStream content =
        BOMInputStream.builder()
            .setInputStream(in)
            .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
            .get();
    Charset charset =
        content.hasBOM() ? Charset.forName(content.getBOMCharsetName()) : StandardCharsets.UTF_8;
    lines = new LineNumberReader(new ValidatingReader(content, charset, malformedReplacement));
  }

  public static TextFile open(Path file) throws IOException {
    InputStream in = Files.newInputStream(file);
    try {
      return new TextFile(in);
    } catch (IOException e) {
      in.close();
      throw e;
    }
  }

  /** Reads all lines of a small file. */
  public static List<String> lines(Path file) throws IOException {
    try (TextFile text = open(file)) {
      return text.remainingLines();
    }
  }

  /** Reads a small input, and joins its lines with LF. Does not close {@code in}. */
  public static String read(InputStream in) throws IOException {
    return String.join("\n", new TextFile(in).remainingLines());
  }

  /**
   * Like {@link #read}, for a format such as PEM, whose data is ASCII and whose comments may be in
   * any 8-bit encoding. Malformed bytes become U+FFFD; NUL is still rejected.
   */
  public static String readAscii(InputStream in) throws IOException {
    return String.join("\n", new TextFile(in, "\ufffd").remainingLines());
  }

  private List<String> remainingLines() throws IOException {
    var remaining = new ArrayList<String>();
    for (String line = next(); line != null; line = next()) {
      remaining.add(line);
    }
    return remaining;
  }

  /**
   * Returns the next line without its terminator, or null at the end of the input.
   *
   * @throws IOException with the line number, if the line is not valid text
   */
  public @Nullable String next() throws IOException {
    return lines.readLine();
  }

  /** Returns the 1-based number of the line that {@link #next} returned last. */
  public int lineNumber() {
    return lines.getLineNumber();
  }

  /** Returns the remaining text, for a parser. */
  public Reader reader() {
    return lines;
  }

  @Override
  public void close() throws IOException {
    lines.close();
  }

  /**
   * Returns the text before the first NUL or malformed byte, and then fails. A strict decoder would
   * accept NUL, and would fail while reading ahead, when the line number is not yet known.
   */
  private final class ValidatingReader extends Reader {
    private final Reader decoded;
    private final Charset charset;
    private boolean isAtInvalidByte;

    ValidatingReader(InputStream in, Charset charset, String malformedReplacement) {
      this.decoded =
          new InputStreamReader(
              in,
              charset
                  .newDecoder()
                  .onMalformedInput(CodingErrorAction.REPLACE)
                  .replaceWith(malformedReplacement));
      this.charset = charset;
    }

    @Override
    public int read(char[] buffer, int offset, int length) throws IOException {
      if (isAtInvalidByte) {
        throw invalidText();
      }
      int count = decoded.read(buffer, offset, length);
      for (int i = 0; i < count; i++) {
        if (buffer[offset + i] == 0) {
          isAtInvalidByte = true;
          if (i == 0) {
            throw invalidText();
          }
          return i;
        }
      }
      return count;
    }

    private IOException invalidText() {
      return new IOException(
          "line %s is not valid %s text; save the file as UTF-8"
              .formatted(lineNumber() + 1, charset));
    }

    @Override
    public void close() throws IOException {
      decoded.close();
    }
  }
}
