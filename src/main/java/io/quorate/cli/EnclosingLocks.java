package io.quorate.cli;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The locks of the {@code lock} and {@code lead} commands around a process, outermost first. An
 * environment variable passes them on, separated by spaces.
 *
 * @param entries each a cluster ID followed by a value of {@code Quorate-Holding}, which begins
 *     with a slash and is percent-encoded
 */
record EnclosingLocks(List<String> entries) {
  static final String VARIABLE = "QUORATE_LOCKS";

  static EnclosingLocks ofThisProcess() {
    return parse(System.getenv().getOrDefault(VARIABLE, ""));
  }

  static EnclosingLocks parse(String text) {
    return new EnclosingLocks(
        Arrays.stream(text.split(" ")).filter(entry -> entry.contains("/")).toList());
  }

  EnclosingLocks with(String clusterId, String holding) {
    return new EnclosingLocks(
        Stream.concat(entries.stream(), Stream.of(clusterId + holding)).toList());
  }

  /**
   * Returns the values of {@code Quorate-Holding} for a cluster. An unknown ID is empty and matches
   * any other, because a wrongly fenced write only fails.
   */
  List<String> holdingsIn(String clusterId) {
    return entries.stream()
        .filter(
            entry ->
                clusterId.isEmpty() || entry.startsWith("/") || entry.startsWith(clusterId + "/"))
        .map(entry -> entry.substring(entry.indexOf('/')))
        .toList();
  }

  String format() {
    return String.join(" ", entries);
  }
}
