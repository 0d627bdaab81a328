package io.quorate.simulation;

import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.LongSupplier;

/** The readable record of one run, its hash and its rare branches. */
public final class Trace {
  private static final int RECENT_LINES = 80;
  private static final boolean VERBOSE = Boolean.getBoolean("quorate.verbose");

  private final LongSupplier nowMs;
  private final ArrayDeque<String> recent = new ArrayDeque<>();
  private final Map<RareBranch, Long> branches = new EnumMap<>(RareBranch.class);
  private long hash;

  public Trace(LongSupplier nowMs) {
    this.nowMs = nowMs;
  }

  public long nowMs() {
    return nowMs.getAsLong();
  }

  public void add(String event) {
    String line = nowMs() + " ms: " + event;
    mix(line.hashCode());
    recent.add(line);
    if (recent.size() > RECENT_LINES) {
      recent.remove();
    }
    if (VERBOSE) {
      System.out.println(line);
    }
  }

  /** Adds a value to the hash only. */
  public void mix(long value) {
    hash = hash * 1_000_003 + value;
  }

  public void count(RareBranch branch) {
    branches.merge(branch, 1L, Long::sum);
  }

  public Map<RareBranch, Long> branches() {
    return branches;
  }

  public long hash() {
    return hash;
  }

  public String recentLines() {
    return String.join("\n", recent);
  }
}
