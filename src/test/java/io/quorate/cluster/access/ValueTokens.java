package io.quorate.cluster.access;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Unique values that can be found in a response of any format. They are valid counters too. */
final class ValueTokens {
  private static final String PREFIX = "4242424242";
  private static final Pattern TOKEN = Pattern.compile(PREFIX + "\\d{4}");

  private int count;

  String next() {
    return PREFIX + (1_000 + count++);
  }

  static Set<String> in(RawResponse response) {
    return in(response.body());
  }

  static Set<String> in(byte[] bytes) {
    return TOKEN
        .matcher(new String(bytes, StandardCharsets.ISO_8859_1))
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
