package io.quorate.cli;

import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Operations on the data directory of a member that is not running. */
public interface OfflineCommands {
  /** Returns these commands with the keys to read encrypted files and to encrypt new ones. */
  OfflineCommands withEncryption(Encryption encryption);

  /** Returns these commands, set to add {@code revisions} to the revision of a new cluster. */
  OfflineCommands withRevisionBump(long revisions);

  /**
   * Creates the data directory of a new single-member cluster from a backup or an etcd snapshot.
   *
   * @param id ID of the new member
   * @return a summary of the new cluster's state, for the user
   * @throws IOException with a message for the user, if the backup is corrupt or the directory
   *     already holds data
   */
  String restore(Path backup, Path dataDir, int id) throws IOException;

  /**
   * Like {@link #restore}, but restores from an archive to a point in time.
   *
   * @param archive a directory, or a bucket URL such as s3://bucket/prefix
   * @param recoveryPoint a zxid or a timestamp, such as 0x2a or 2026-12-01T10:00:00Z; null for the
   *     latest state
   */
  String restoreFromArchive(String archive, @Nullable String recoveryPoint, Path dataDir, int id)
      throws IOException;

  /**
   * Creates the data directory of a new single-member cluster from the data directory of a
   * ZooKeeper server.
   *
   * @param logs the server's transaction log directory; null if not specified
   * @param id ID of the new member
   * @return a summary of the new cluster's state, for the user
   * @throws IOException with a message for the user, if files are missing or corrupt
   */
  String migrate(Path data, @Nullable Path logs, Path dataDir, int id) throws IOException;

  /**
   * Turns the member in {@code dataDir} into a new single-member cluster after the permanent loss
   * of a majority.
   *
   * @param confirmation called before anything is changed, with a summary of the data that would be
   *     kept
   * @return a summary of the result, for the user
   * @throws IOException with a message for the user, if nothing was changed
   */
  String recover(Path dataDir, Predicate<String> confirmation) throws IOException;
}
