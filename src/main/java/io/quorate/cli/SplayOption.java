package io.quorate.cli;

import io.quorate.cli.client.CliException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --splay} option of the commands that follow a subtree. */
final class SplayOption {
  @Option(
      names = "--splay",
      paramLabel = "DURATION",
      converter = TimeOption.class,
      description = "Wait a random time up to DURATION before acting on a change.")
  @Nullable String splay;

  /**
   * Returns a source of random delays.
   *
   * @param followOption the option that makes the command follow changes, such as {@code --watch}
   * @param follows whether that option was given
   */
  Supplier<Duration> delays(String followOption, boolean follows) {
    if (splay != null && !follows) {
      throw CliException.failed("--splay delays only later changes; add " + followOption);
    }
    long maxMs = splay == null ? 0 : TimeOption.millis(splay);
    if (maxMs <= 0) {
      return () -> Duration.ZERO;
    }
    var random = new SecureRandom(); // not seeded from the clock, which a fleet shares
    return () -> Duration.ofMillis(random.nextLong(maxMs));
  }
}
