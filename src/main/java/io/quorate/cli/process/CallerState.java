package io.quorate.cli.process;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The caller's process state, as {@code tools/lib/launcher.sh} has recorded it. Thread-safe. */
public final class CallerState {
  private static final String SAVED_PREFIX = "QUORATE_CALLER_";
  private static final String DESCRIPTORS = "quorate.caller.descriptors";

  private CallerState() {}

  /** Whether descriptors and signals were recorded, and {@link Libc} supports this platform. */
  public static boolean isRestorable() {
    return System.getProperty(DESCRIPTORS) != null
        && "Linux".equals(System.getProperty("os.name"))
        && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch", ""));
  }

  /** Undoes the launcher's changes. A saved value is empty if unset, or else begins with "=". */
  static void restore(Map<String, String> environment) {
    for (String key : List.copyOf(environment.keySet())) {
      if (key.startsWith(SAVED_PREFIX)) {
        String name = key.substring(SAVED_PREFIX.length());
        String saved = environment.remove(key);
        if (saved == null || saved.isEmpty()) {
          environment.remove(name);
        } else {
          environment.put(name, saved.substring(1));
        }
      }
    }
  }

  static Set<Integer> descriptors() {
    return Arrays.stream(System.getProperty(DESCRIPTORS, "").split(","))
        .filter(number -> !number.isEmpty())
        .map(Integer::valueOf)
        .collect(Collectors.toSet());
  }

  /** Returns a mask whose lowest bit stands for signal 1. */
  static long ignoredSignals() {
    return Long.parseUnsignedLong(
        "0" + System.getProperty("quorate.caller.ignored-signals", ""), 16);
  }
}
