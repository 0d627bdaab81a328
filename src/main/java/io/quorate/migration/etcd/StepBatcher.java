package io.quorate.migration.etcd;

import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.mvcc.KeyStep;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Groups {@link KeyStep}s into log entries of about {@link #BATCH_BYTES}. Not thread-safe. */
final class StepBatcher {
  static final int BATCH_BYTES = 1 << 20;

  /** Covers the revisions, version and lease of a key, or one lease. */
  private static final int ENTRY_BYTES = 64;

  private final MigrationLog log;
  private final List<KeyStep> steps = new ArrayList<>();
  private long bytes;

  StepBatcher(MigrationLog log) {
    this.log = log;
  }

  void add(KeyStep step) throws IOException {
    addAll(List.of(step));
  }

  /** Adds steps that share a log entry. */
  void addAll(List<KeyStep> group) throws IOException {
    for (KeyStep step : group) {
      steps.add(step);
      bytes += ENTRY_BYTES + sizeOf(step);
    }
    if (bytes >= BATCH_BYTES) {
      flush();
    }
  }

  /** Returns once all added steps are applied. */
  void flush() throws IOException {
    if (!steps.isEmpty()) {
      var change = new Change.Replicate(steps);
      steps.clear();
      bytes = 0;
      log.append(change);
    }
  }

  private static long sizeOf(KeyStep step) {
    return switch (step) {
      case KeyStep.Revision revision ->
          revision.writes().stream().mapToLong(StepBatcher::sizeOf).sum();
      case KeyStep.Load load ->
          load.keys().stream().mapToLong(key -> ENTRY_BYTES + key.size()).sum();
      case KeyStep.PutLeases put -> (long) ENTRY_BYTES * put.leases().size();
      case KeyStep.RemoveLeases remove -> (long) ENTRY_BYTES * remove.ids().size();
      case KeyStep.SetAccounts set -> set.encoded().size();
      default -> 0;
    };
  }

  private static long sizeOf(KeyStep.Write write) {
    return ENTRY_BYTES
        + switch (write) {
          case KeyStep.Put put -> put.key().size();
          case KeyStep.Delete delete -> 2L * delete.range().from().size();
        };
  }
}
