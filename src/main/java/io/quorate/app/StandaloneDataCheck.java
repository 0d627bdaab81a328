package io.quorate.app;

import io.quorate.config.MemberConfiguration;
import io.quorate.member.StandaloneDirectory;
import io.quorate.member.StandaloneDirectory.Contents;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalInt;

/**
 * Decides what happens to a {@link StandaloneDirectory} whose member now lists peers, and whether a
 * sole voter may create one.
 */
final class StandaloneDataCheck {
  private StandaloneDataCheck() {}

  /**
   * Sets an unused cluster aside. A member that keeps its ID keeps written data, and its peers join
   * it. Without {@code --config}, the same holds for an unused cluster.
   *
   * @throws StartupException if written data belongs to another member ID, or a sole voter has no
   *     data and may not bootstrap
   */
  static void run(MemberConfiguration configuration, boolean hasConfigDirectory) {
    Path dataDir = configuration.dataDir();
    if (StandaloneDirectory.isPartlySetAside(dataDir)) {
      setAside(dataDir);
    }
    if (configuration.cluster().voters().stream()
        .allMatch(voter -> voter.id() == configuration.id())) {
      requireDataOrBootstrap(configuration);
      return;
    }
    OptionalInt founder = StandaloneDirectory.founderId(dataDir);
    boolean keepsId = founder.equals(OptionalInt.of(configuration.id()));
    if (founder.isEmpty() || (keepsId && !hasConfigDirectory)) {
      return;
    }
    Contents contents = StandaloneDirectory.inspect(dataDir);
    if (contents == Contents.UNUSED) {
      setAside(dataDir);
    } else if (contents == Contents.WRITTEN && !keepsId) {
      throw new StartupException(
          ("The data directory %s belongs to member %d, but quorate.id is %d. It holds a"
                  + " single-member cluster to which clients have written, and was kept.")
              .formatted(dataDir, founder.getAsInt(), configuration.id()),
          ("To begin the cluster with this data, make this machine member %d. To join without it,"
                  + " set quorate.data-dir to a new directory, such as %s.")
              .formatted(founder.getAsInt(), dataDir.resolve("member-" + configuration.id())),
          null);
    }
  }

  /** Runs before anything is written, because a restore needs an empty directory. */
  private static void requireDataOrBootstrap(MemberConfiguration configuration) {
    Path dataDir = configuration.dataDir();
    if (!configuration.cluster().bootstrap() && !StandaloneDirectory.hasTerm(dataDir)) {
      throw new StartupException(
          "The sole voter has no data in %s, and quorate.bootstrap is false.".formatted(dataDir),
          "Move the old data directory back, run \"quorate restore\", or set quorate.bootstrap to"
              + " true for a new, empty cluster. To join a cluster, set quorate.members.",
          null);
    }
  }

  private static void setAside(Path dataDir) {
    try {
      StandaloneDirectory.setAside(dataDir);
    } catch (IOException e) {
      throw new StartupException(
          "Cannot set aside the unused single-member cluster in %s: %s".formatted(dataDir, e),
          "Fix the cause and restart, or set quorate.data-dir to a new directory.",
          e);
    }
  }
}
