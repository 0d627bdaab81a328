package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.backup.ArchiveVerifier.Span;
import io.quorate.simulation.Trace;
import io.quorate.state.State;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Random;

/**
 * Restores a simulated archive, and checks that a restore equals the cluster at the point that it
 * reports, and reaches the requested point or fails.
 */
final class RestoreChecker {
  private final Random random;
  private final Trace trace;
  private final SimulatedStorage storage;
  private final ClusterHistory history;
  private final Encryption keys;

  int successes;
  int failures;

  /**
   * @param zxid the restored one, the last one that the failure names, or -1
   */
  record Result(boolean isRestored, long zxid) {}

  RestoreChecker(
      Random random,
      Trace trace,
      SimulatedStorage storage,
      ClusterHistory history,
      Encryption keys) {
    this.random = random;
    this.trace = trace;
    this.storage = storage;
    this.history = history;
    this.keys = keys;
  }

  Result restore(RecoveryTarget target) {
    State state;
    try {
      state = ArchiveReader.recover(storage, target, keys, trace::add).state();
    } catch (IOException e) {
      failures++;
      trace.add("restore to " + target + " fails: " + e.getMessage());
      if (e instanceof UnreachableTargetException unreachable) {
        return new Result(false, unreachable.lastZxid());
      }
      assertThat(e).message().containsAnyOf("no intact backup", "contains no archive");
      return new Result(false, -1);
    }
    successes++;
    trace.add("restore to " + target + " reaches zxid " + state.zxid());
    assertThat(history.contains(state)).as("the cluster had the restored state").isTrue();
    if (target.zxid() != Long.MAX_VALUE) {
      assertThat(state.zxid()).as("restored zxid").isEqualTo(target.zxid());
    } else if (target.timeMs() != Long.MAX_VALUE) {
      assertThat(history.wasCurrentAt(state.zxid(), target.timeMs()))
          .as("the restored zxid was the last one at the requested time")
          .isTrue();
    }
    return new Result(true, state.zxid());
  }

  /** The newest state must include every write that the files still show. */
  Result restoreNewest(long visibleIndex) {
    Result result = restore(RecoveryTarget.NEWEST);
    if (result.isRestored) {
      assertThat(result.zxid)
          .as("zxid of a restore of the newest state")
          .isGreaterThanOrEqualTo(history.stateAt(visibleIndex).zxid());
    }
    return result;
  }

  /** A missing key must fail a restore, and never make it fall back to an older state. */
  void restoreWithoutKeys(long promisedZxid) {
    try {
      State state =
          ArchiveReader.recover(storage, RecoveryTarget.NEWEST, Encryption.NONE, warning -> {})
              .state();
      assertThat(state.zxid())
          .as("zxid of a restore without keys")
          .isGreaterThanOrEqualTo(promisedZxid);
    } catch (IOException e) {
      trace.add("a restore without keys fails"); // the message has a random key ID
    }
  }

  /** Requests a zxid or a time, which may be in a gap or after the end. */
  Result restoreAnyPoint() {
    State state = history.stateAt(random.nextLong(history.lastIndex() + 1));
    return restore(
        random.nextBoolean()
            ? toZxid(state.zxid() + random.nextInt(3))
            : new RecoveryTarget(
                Long.MAX_VALUE, state.timeMs() + random.nextInt(1 << random.nextInt(12))));
  }

  /** The point that a failure names must be restorable. */
  void checkLastPoint(Result result) {
    if (!result.isRestored && result.zxid >= 0) {
      assertThat(restore(toZxid(result.zxid)).isRestored).as("restore of the named point").isTrue();
    }
  }

  /** Every point of a span that verification lists must be restorable. */
  ArchiveVerifier.Report checkSpans() {
    ArchiveVerifier.Report report;
    try {
      report = ArchiveVerifier.verify(storage, keys);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    trace.add("verification: " + report);
    if (!report.spans().isEmpty()) {
      Span span = report.spans().get(random.nextInt(report.spans().size()));
      long zxid =
          random.nextBoolean()
              ? span.toZxid()
              : random.nextLong(span.fromZxid(), span.toZxid() + 1);
      assertThat(restore(toZxid(zxid)).isRestored).as("restore inside a verified span").isTrue();
    }
    return report;
  }

  private static RecoveryTarget toZxid(long zxid) {
    return new RecoveryTarget(zxid, Long.MAX_VALUE);
  }
}
