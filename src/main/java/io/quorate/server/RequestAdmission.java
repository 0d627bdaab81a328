package io.quorate.server;

import io.quorate.consensus.Replicator;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.limit.HeapBudget;
import io.quorate.server.limit.LargestScopes;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this member accepts a request. Each check returns the rejection, or null if the
 * request may proceed. Thread-safe.
 */
final class RequestAdmission {
  private final Replicator replicator;
  private final StallDetector stallDetector;
  private final HeapBudget heapBudget;
  private final LargestScopes largestScopes = new LargestScopes();
  private volatile @Nullable String divergence;

  private volatile boolean quorumLowOnDisk;

  RequestAdmission(Replicator replicator, StallDetector stallDetector, HeapBudget heapBudget) {
    this.replicator = replicator;
    this.stallDetector = stallDetector;
    this.heapBudget = heapBudget;
  }

  /** Checks that this member serves any reads or writes. */
  @Nullable NotAppliedException checkServing() {
    String divergenceDetail = divergence;
    if (divergenceDetail != null) {
      return new NotAppliedException(Reason.DIVERGED, divergenceDetail);
    }
    if (!stallDetector.canServe()) {
      return StallDetector.rejection();
    }
    return null;
  }

  /** Like {@link #checkServing}, and checks that every member can apply the command. */
  @Nullable NotAppliedException checkCommand(Command command, State state) {
    NotAppliedException rejection = checkServing();
    if (rejection == null && command.requiredLevel() > state.level()) {
      return NotAppliedException.upgrading();
    }
    return rejection;
  }

  /** Checks that the disks and the heaps can hold the command. */
  @Nullable NotAppliedException checkCapacity(
      Submission submission, int encodedBytes, State state) {
    Command command = submission.command();
    boolean grows = command.mayGrow();
    Replicator.DiskHeadroom disk = replicator.headroom();
    if (!disk.canAppend()) {
      return new NotAppliedException(
          Reason.DISK_FULL,
          disk.logMissing()
              ? "this member's data directory is missing, so it rejects all writes; reads still"
                  + " work. Use another member"
              : "the disk is full, so all writes are rejected, including deletes; reads still"
                  + " work. Free disk space, or wait for the next checkpoint to compact the"
                  + " log");
    }
    // Opening a session needs no more log space than a delete, and a ZooKeeper client cannot delete
    // without a session.
    boolean needsDisk = grows && !(command instanceof Command.OpenSession);
    if (needsDisk && lacksDiskSpace(disk)) {
      return new NotAppliedException(
          Reason.DISK_FULL,
          (disk.hasReserve() ? "a majority of the members are" : "this member is")
              + " low on disk space; reads and deletes still work. Delete data or free disk"
              + " space");
    }

    if (grows && !heapBudget.hasCapacityFor(command, encodedBytes, state)) {
      // The error of a mirror or migration is shown to others than its author.
      List<Identity> readers =
          submission.isReplicated() ? List.of() : submission.author().identities();
      return new NotAppliedException(
          Reason.HEAP_FULL,
          heapBudget.rejectionDetail(state) + largestScopes.describe(readers, state));
    }
    if (grows && !heapBudget.hasCapacityWithRetainedData(encodedBytes, state)) {
      return new NotAppliedException(
          Reason.HEAP_FULL,
          "this member's heap is full of replaced or deleted data until the next checkpoint"
              + " completes; reads, deletes and writes of up to 1 KB still work. Retry in a few"
              + " seconds, or raise -Xmx on all members");
    }
    return null;
  }

  /** A follower below its reserve still forwards: it appends every member's writes in any case. */
  boolean lacksDiskSpace(Replicator.DiskHeadroom disk) {
    Replicator.Leadership leadership = replicator.leadership();
    boolean forwards = disk.canAppend() && leadership.hasLeader() && !leadership.localLeader();
    return quorumLowOnDisk || !(disk.hasReserve() || forwards);
  }

  void setQuorumLowOnDisk(boolean lowOnDisk) {
    quorumLowOnDisk = lowOnDisk;
  }

  void markDiverged(String detail) {
    divergence = detail;
  }

  Optional<String> divergence() {
    return Optional.ofNullable(divergence);
  }
}
