package io.quorate;

import java.util.function.LongConsumer;

/**
 * Seeds for randomised tests. {@code -Dquorate.seed=} runs a single seed; otherwise {@code
 * -Dquorate.seeds=} sets the number of seeds, and {@code -Dquorate.first=} the first one (0). By
 * default, a build with {@code quorate.campaigns} runs all seeds, and a regular build the first
 * 1/10.
 */
public final class Seeds {
  private static final int REGULAR_BUILD_DIVISOR = 10;

  private Seeds() {}

  /**
   * Returns {@code count} with {@code quorate.campaigns}, otherwise 1/10 of it. Scales seeds,
   * rounds or seconds.
   */
  public static int scaled(int count) {
    return scaled(count, (count + REGULAR_BUILD_DIVISOR - 1) / REGULAR_BUILD_DIVISOR);
  }

  /** For a test that needs more than 1/10 of its rounds or seconds to reach all its cases. */
  public static int scaled(int count, int regularCount) {
    return Boolean.getBoolean("quorate.campaigns") ? count : regularCount;
  }

  /** Runs {@code test} with each seed. A failure reports its seed. */
  public static void each(int count, LongConsumer test) {
    String fixedSeed = System.getProperty("quorate.seed");
    int runs = fixedSeed == null ? Integer.getInteger("quorate.seeds", scaled(count)) : 1;
    long first =
        Long.decode(fixedSeed == null ? System.getProperty("quorate.first", "0") : fixedSeed);
    for (int i = 0; i < runs; i++) {
      long seed = first + i;
      try {
        test.accept(seed);
      } catch (Throwable e) {
        throw new AssertionError(
            "Failed with seed "
                + seed
                + " (reproduce with -Dquorate.seed="
                + seed
                + "): "
                + e.getMessage(),
            e);
      }
    }
  }
}
