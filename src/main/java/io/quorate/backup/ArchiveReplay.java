package io.quorate.backup;

import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.backup.ChangesFile.ChangeRecord;
import io.quorate.server.CommittedEntry;
import io.quorate.server.LogReplay;
import io.quorate.state.State;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.CorruptSnapshotException;

/**
 * Advances the state of a backup towards a recovery target, and compares it with every sync point.
 * It skips the records that it has already passed, so files may overlap. Not thread-safe.
 */
final class ArchiveReplay implements ArchiveFile.Visitor {
  private final ArchiveFile backup;
  private final RecoveryTarget target;
  private LogReplay replay;
  private long index;

  // The last state that matched a sync point.
  private State verifiedState;
  private long verifiedIndex;

  /** Whether the next entry is known to be after the target. */
  private boolean isNextAfterTarget;

  private boolean hasDiverged;

  ArchiveReplay(ArchiveFile backup, State state, RecoveryTarget target) {
    this.backup = backup;
    this.target = target;
    replay = new LogReplay(state);
    index = backup.name().index();
    verifiedState = state;
    verifiedIndex = index;
  }

  ArchiveFile backup() {
    return backup;
  }

  State state() {
    return replay.state();
  }

  long index() {
    return index;
  }

  /** Returns whether further changes cannot bring the state closer to the target. */
  boolean isFinished() {
    return isNextAfterTarget || state().zxid() == target.zxid();
  }

  /** Returns whether a file has contradicted the replayed state. The backup may be at fault. */
  boolean hasDiverged() {
    return hasDiverged;
  }

  @Override
  public boolean visit(ChangeRecord item) throws CorruptSnapshotException {
    return switch (item) {
      case ChangeRecord.Change change -> change.entry().index() <= index || apply(change.entry());
      case ChangeRecord.SyncPoint sync -> sync.point().index() < index || verify(sync.point());
    };
  }

  private boolean apply(CommittedEntry entry) throws CorruptSnapshotException {
    if (isFinished() || entry.timestampMs() > target.timeMs()) {
      isNextAfterTarget = true;
      return false;
    }
    State before = state();
    try {
      replay.apply(entry, target.zxid());
    } catch (CorruptEntryException e) {
      throw diverged(String.valueOf(e.getMessage()));
    }
    if (state().zxid() > target.zxid()) { // zxids jump at a promotion and during a migration
      replay = new LogReplay(before);
      isNextAfterTarget = true;
      return false;
    }
    index = entry.index();
    return true;
  }

  private boolean verify(RecoveryPoint point) throws CorruptSnapshotException {
    if (point.zxid() > target.zxid() && isFinished()) {
      return false; // the target is inside the last entry
    }
    if (!point.equals(RecoveryPoint.of(state(), point.index()))) {
      throw diverged(
          "the replayed state at log index %d differs from the state that the member recorded"
              .formatted(point.index()));
    }
    index = point.index();
    verifiedState = state();
    verifiedIndex = index;
    return true;
  }

  private CorruptSnapshotException diverged(String message) {
    hasDiverged = true;
    replay = new LogReplay(verifiedState);
    index = verifiedIndex;
    return new CorruptSnapshotException(message);
  }
}
