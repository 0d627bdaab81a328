package io.quorate.server.rules;

import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.reader.ReaderException;
import org.yaml.snakeyaml.reader.StreamReader;

/**
 * Gives SnakeYAML's scanner a text that is already in memory. The library's own reader copies its
 * window for every 1,024 characters, which is quadratic in the length of a token. Not thread-safe.
 */
final class YamlTextReader extends StreamReader {
  private static final String NAME = "value";
  private static final String LINE_BREAKS = "\n\u0085\u2028\u2029";
  private static final int BYTE_ORDER_MARK = 0xFEFF;

  private final int[] codePoints;
  private int index;
  private int documentStart;
  private int line;
  private int column;

  YamlTextReader(String text) {
    super("");
    codePoints = text.codePoints().toArray();
  }

  @Override
  public int peek() {
    return peek(0);
  }

  @Override
  public int peek(int offset) {
    if (index + offset >= codePoints.length) {
      return 0;
    }
    int codePoint = codePoints[index + offset];
    if (!isPrintable(codePoint)) {
      throw new ReaderException(NAME, index + offset, codePoint, "special characters");
    }
    return codePoint;
  }

  @Override
  public String prefix(int length) {
    return new String(codePoints, index, Math.min(length, codePoints.length - index));
  }

  @Override
  public String prefixForward(int length) {
    String prefix = prefix(length);
    forward(length);
    return prefix;
  }

  @Override
  public void forward() {
    forward(1);
  }

  @Override
  public void forward(int length) {
    WorkMeter.tick();
    for (int end = Math.min(index + length, codePoints.length); index < end; index++) {
      int codePoint = peek();
      if (LINE_BREAKS.indexOf(codePoint) >= 0 || (codePoint == '\r' && peek(1) != '\n')) {
        line++;
        column = 0;
      } else if (codePoint != BYTE_ORDER_MARK) {
        column++;
      }
    }
  }

  @Override
  public Mark getMark() {
    return new Mark(NAME, index, line, column, codePoints, index);
  }

  @Override
  public int getIndex() {
    return index;
  }

  @Override
  public int getLine() {
    return line;
  }

  @Override
  public int getColumn() {
    return column;
  }

  @Override
  public int getDocumentIndex() {
    return index - documentStart;
  }

  @Override
  public void resetDocumentIndex() {
    documentStart = index;
  }
}
