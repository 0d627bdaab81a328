package io.quorate.cli;

import io.quorate.cli.client.CliException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The revision option of the commands that create a new cluster; a picocli mixin. */
final class BumpRevisionOption {
  /** Exceeds every revision that a restore has derived from the clock, and cannot overflow. */
  private static final long MAX_REVISIONS = 10_000_000_000_000_000L;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description =
          "Add N (1 to 10^16) to the etcd revision of the new cluster, instead of deriving it from"
              + " the clock. Earlier revisions count as compacted.")
  @Nullable Long revisions;

  OfflineCommands applyTo(OfflineCommands commands) {
    if (revisions == null) {
      return commands;
    }
    if (revisions < 1 || revisions > MAX_REVISIONS) {
      throw CliException.failed(
          "--bump-revision must be between 1 and 10^16, for example 1000000000, not " + revisions);
    }
    return commands.withRevisionBump(revisions);
  }
}
