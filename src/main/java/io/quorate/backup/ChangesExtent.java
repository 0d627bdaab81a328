package io.quorate.backup;

import io.quorate.backup.ChangesFile.ChangeRecord;
import io.quorate.backup.ChangesFile.LastSyncPoint;
import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.storage.encryption.KeyException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/**
 * How far the changes in one file reach.
 *
 * @param readable the last sync point before any damage; null if the header is unreadable
 * @param last the last sync point that is intact, also after damage
 * @param isEndKnown false if unreadable bytes follow {@code last}
 * @param failure the reason why the file cannot be read to its end
 */
record ChangesExtent(
    ArchiveFile file,
    @Nullable RecoveryPoint readable,
    @Nullable RecoveryPoint last,
    boolean isEndKnown,
    @Nullable IOException failure) {

  /** Reads the file. Throws only if the store fails. */
  static ChangesExtent scan(ArchiveFile file) throws IOException {
    var scan =
        new ArchiveFile.Visitor() {
          @Nullable RecoveryPoint point;

          @Override
          public boolean visit(ChangeRecord item) {
            point = item instanceof ChangeRecord.SyncPoint sync ? sync.point() : point;
            return true;
          }
        };
    try {
      file.visit(scan);
      return new ChangesExtent(file, scan.point, scan.point, true, null);
    } catch (KeyException | NoSuchFileException e) {
      return new ChangesExtent(file, scan.point, scan.point, false, e);
    } catch (CorruptSnapshotException e) {
      LastSyncPoint found = salvage(file);
      return found == null || (scan.point != null && found.point().index() < scan.point.index())
          ? new ChangesExtent(file, scan.point, scan.point, false, e)
          : new ChangesExtent(file, scan.point, found.point(), found.endsFile(), e);
    }
  }

  private static @Nullable LastSyncPoint salvage(ArchiveFile file) throws IOException {
    try {
      return ChangesFile.findLastSyncPoint(file.store().salvage(file.name())).orElse(null);
    } catch (KeyException | NoSuchFileException e) {
      return null;
    }
  }

  long readableIndex() {
    return readable == null ? file.name().index() : readable.index();
  }

  /** Returns whether the file shows writes after the state with this log index and zxid. */
  boolean exceeds(long index, long zxid) {
    if (last == null) {
      return file.name().index() > index || (!isEndKnown && file.name().index() == index);
    }
    return (last.index() > index && last.zxid() > zxid) || (!isEndKnown && last.index() >= index);
  }
}
