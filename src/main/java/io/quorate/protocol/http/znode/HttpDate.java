package io.quorate.protocol.http.znode;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * Formats HTTP dates. The last one is cached, since all writes of a second share it. Thread-safe.
 */
final class HttpDate {
  private static final DateTimeFormatter FORMAT =
      DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static volatile HttpDate last = new HttpDate(0);

  private final long epochSecond;
  private final String text;

  private HttpDate(long epochSecond) {
    this.epochSecond = epochSecond;
    text = FORMAT.format(Instant.ofEpochSecond(epochSecond));
  }

  static String format(long epochMs) {
    long epochSecond = Math.floorDiv(epochMs, 1_000);
    HttpDate date = last;
    if (date.epochSecond != epochSecond) {
      date = new HttpDate(epochSecond);
      last = date;
    }
    return date.text;
  }
}
