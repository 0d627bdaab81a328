package io.quorate.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * An idempotency key that numbers a client's write and acknowledges earlier ones (Raft thesis,
 * §6.3). {@code clients/RULES.md} specifies the text. Apply depends on exactly which texts parse.
 *
 * <p>A key lists the open writes instead of one number below which all are acknowledged. A long
 * wait then keeps only its own result, and a record has a fixed maximum of results. A client with
 * more writes in flight uses several records.
 *
 * @param clientId identifies a sequence of writes within the key's scope
 * @param number the position of the write in that sequence, from 1
 * @param openNumbers the writes up to this one that the client may still retry, descending and
 *     starting with {@code number}. The key acknowledges every other lower number
 * @param text the key as the client sent it, without the suffix of a {@linkplain
 *     Submission.IdempotencyKey#forStep step}
 */
public record SequencedKey(String clientId, long number, List<Long> openNumbers, String text) {
  /** The most writes that one client ID may have in flight. */
  public static final int MAX_OPEN_WRITES = 16;

  private static final String PREFIX = "qseq1.";
  private static final int CLIENT_DIGITS = 24;
  private static final int RANDOM_DIGITS = 16;
  private static final int MAX_NUMBER_DIGITS = 12;
  private static final int MAX_DISTANCE_DIGITS = 8;

  public SequencedKey {
    openNumbers = List.copyOf(openNumbers);
  }

  /** Returns empty for a plain key, which is any text that does not have exactly this form. */
  public static Optional<SequencedKey> parse(String key) {
    if (!key.startsWith(PREFIX)) {
      return Optional.empty();
    }
    int stepIndex = key.indexOf(Submission.IdempotencyKey.STEP_SEPARATOR);
    String text = stepIndex < 0 ? key : key.substring(0, stepIndex);
    int clientEnd = PREFIX.length() + CLIENT_DIGITS;
    int numberEnd = text.indexOf('.', clientEnd + 1);
    int distancesEnd = text.length() - RANDOM_DIGITS - 1;
    boolean hasFourParts =
        numberEnd >= 0
            && numberEnd < distancesEnd
            && text.charAt(clientEnd) == '.'
            && text.charAt(distancesEnd) == '.';
    boolean isWellFormed =
        hasFourParts
            && isHex(text, PREFIX.length(), clientEnd)
            && isPositiveHex(text, clientEnd + 1, numberEnd, MAX_NUMBER_DIGITS)
            && isHex(text, distancesEnd + 1, text.length());
    if (!isWellFormed) {
      return Optional.empty();
    }
    String clientId = text.substring(PREFIX.length(), clientEnd);
    long number = Long.parseLong(text, clientEnd + 1, numberEnd, 16);
    return parseOpenNumbers(number, text.substring(numberEnd + 1, distancesEnd))
        .map(openNumbers -> new SequencedKey(clientId, number, openNumbers, text));
  }

  private static Optional<List<Long>> parseOpenNumbers(long number, String distances) {
    if (distances.isEmpty()) {
      return Optional.of(List.of(number));
    }
    var openNumbers = new ArrayList<Long>(MAX_OPEN_WRITES);
    openNumbers.add(number);
    int from = 0;
    while (from <= distances.length()) {
      int dash = distances.indexOf('-', from);
      int to = dash < 0 ? distances.length() : dash;
      if (!isPositiveHex(distances, from, to, MAX_DISTANCE_DIGITS)
          || openNumbers.size() == MAX_OPEN_WRITES) {
        return Optional.empty();
      }
      long openNumber = number - Long.parseLong(distances, from, to, 16);
      if (openNumber < 1 || openNumber >= openNumbers.getLast()) {
        return Optional.empty();
      }
      openNumbers.add(openNumber);
      from = to + 1;
    }
    return Optional.of(openNumbers);
  }

  private static boolean isPositiveHex(String text, int from, int to, int maxDigits) {
    boolean hasValidLength = from < to && to - from <= maxDigits;
    return hasValidLength && text.charAt(from) != '0' && isHex(text, from, to);
  }

  private static boolean isHex(String text, int from, int to) {
    for (int i = from; i < to; i++) {
      char digit = text.charAt(i);
      boolean isDecimal = digit >= '0' && digit <= '9';
      boolean isLetter = digit >= 'a' && digit <= 'f';
      if (!isDecimal && !isLetter) {
        return false;
      }
    }
    return true;
  }
}
