package io.quorate.member;

import io.quorate.consensus.ReplicatorStartupException;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.DirectorySync;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Assigns a boot number to each start of a member and persists it in the file {@code boot} of the
 * data directory.
 *
 * <p>The number distinguishes the batches of one start from those of another, so it must be
 * strictly increasing. It is therefore fsynced before use, and it is at least the wall-clock time,
 * which keeps it increasing even if the data directory is lost.
 *
 * <p>A number is also above the one that the cluster has recorded. After the loss of the directory,
 * the first batch may be rejected once for that reason.
 */
public final class BootCounter {
  private BootCounter() {}

  /**
   * Returns the next boot number: greater than all earlier ones, and at least {@code nowMs}. This
   * process must hold the lock on the directory.
   *
   * @throws IOException if the file cannot be read or made durable
   */
  public static long next(Path dataDir, long nowMs) throws IOException {
    Path file = dataDir.resolve("boot");
    long boot = Math.max(Files.exists(file) ? read(file) + 1 : 1, nowMs);
    Path tempFile = dataDir.resolve("boot.new");
    AtomicFiles.replace(file, tempFile, (boot + "\n").getBytes(StandardCharsets.US_ASCII));
    // Preallocate the temporary file for the next start, when the disk may be full.
    try (FileChannel preallocated =
        OwnerOnlyFiles.open(tempFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      preallocated.write(StandardCharsets.US_ASCII.encode("\n"));
    } catch (IOException diskFull) {
      // Best effort: the current boot number is already written.
    }
    DirectorySync.force(dataDir);
    return boot;
  }

  private static long read(Path file) throws IOException {
    String text = Files.readString(file, StandardCharsets.US_ASCII).trim();
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new ReplicatorStartupException(
          file
              + " is damaged. No data is lost: check that the system clock is correct, delete the"
              + " file, and restart.",
          e);
    }
  }
}
