package io.quorate.simulation;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.simulation.SequencedClient.Write;
import io.quorate.state.ClientRecord;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Increments a counter with sequenced keys. Clients overlap, retry and abandon their writes, are
 * cloned and replaced, and any write is repeated at any member and any later time.
 *
 * <p>Within the minimum age of a key, no write is applied twice or after its acknowledgement. A
 * write that is still open gets its original result. A client with a record is never rejected for
 * capacity, and the record has no result that an applied write has acknowledged.
 */
final class SequencedKeyWorkload implements Workload {
  private static final String SCOPE = "sequenced";
  private static final ZPath COUNTER = ZPath.of("/sequenced-counter");
  private static final Command INCREMENT = new Command.Count(COUNTER, 1, Command.CountMode.ADD);

  private final Requests requests;
  private final List<SequencedClient> clients = new ArrayList<>();
  private final List<Write> sent = new ArrayList<>();
  private final Map<String, Write> writesByKey = new HashMap<>();
  private final Map<Write, Execution> executions = new LinkedHashMap<>();
  private long value;
  private long logTimeMs;

  /** The latest time that a write was applied. */
  private static final class Execution {
    final Outcome outcome;
    final long timeMs;

    /** Whether it has reached the minimum age, or lost its age when log time moved back. */
    boolean mayBeEvicted;

    Execution(Outcome outcome, long timeMs) {
      this.outcome = outcome;
      this.timeMs = timeMs;
    }
  }

  SequencedKeyWorkload(Requests requests) {
    this.requests = requests;
  }

  /** Whether only {@link #onOwnCommand} models this submission. */
  static boolean owns(Submission submission) {
    return INCREMENT.equals(submission.command());
  }

  @Override
  public void act(Node node) {
    if (clients.isEmpty() || requests.oneIn(3)) {
      clients.add(new SequencedClient(clients.size()));
    } else if (requests.oneIn(8)) {
      clients.add(requests.pickRecent(clients, 2).fork());
    }
    for (int i = requests.random.nextInt(4); i >= 0; i--) {
      beginWrite(node, requests.pickRecent(clients, 3));
    }
    for (int i = requests.random.nextInt(3); i > 0; i--) {
      Write repeated = requests.pickRecent(sent, requests.oneIn(2) ? 6 : sent.size());
      requests.write(node, submission(repeated), result -> {});
    }
  }

  private void beginWrite(Node node, SequencedClient client) {
    List<Long> inFlight = client.inFlight();
    if (client.isFull() || (!inFlight.isEmpty() && requests.oneIn(6))) {
      client.finish(requests.pickRecent(inFlight, inFlight.size())); // its call timed out
    }
    Write write = client.begin(sent.size());
    sent.add(write);
    writesByKey.put(write.key(), write);
    boolean losesResponse = requests.oneIn(4);
    requests.write(
        node,
        submission(write),
        result -> {
          if (!losesResponse) {
            client.finish(write.number());
          }
        });
  }

  private static Submission submission(Write write) {
    var key = new Submission.IdempotencyKey(SCOPE, write.key(), "");
    return new Submission(Author.ANYONE, key, INCREMENT);
  }

  void onOwnCommand(Submission submission, Outcome outcome, long timeMs) {
    markEvictable(timeMs);
    Write write = writeOf(requireNonNull(submission.idempotencyKey()));
    Execution earlier = executions.get(write);
    ErrorCode error = Requests.errorOf(outcome);
    if (earlier != null && earlier.outcome.equals(outcome)) {
      return; // replayed
    }
    if (error == ErrorCode.KEYSTALE) {
      checkStale(write);
    } else {
      checkEvaluated(write, earlier, error);
      if (error == null) {
        value++;
        assertThat(outcome).isEqualTo(new Outcome.Counted(COUNTER, value, value - 1));
        executions.put(write, new Execution(outcome, timeMs));
      } else if (error == ErrorCode.KEYSFULL) {
        requests.trace.count(RareBranch.CLIENT_RECORDS_FULL);
        assertThat(retainedWrites().filter(other -> other.clientId() == write.clientId()))
            .as("writes in the record of a client that was rejected for capacity")
            .isEmpty();
      }
    }
  }

  private Write writeOf(Submission.IdempotencyKey key) {
    return requireNonNull(writesByKey.get(key.key()));
  }

  private void markEvictable(long nowMs) {
    boolean hasMovedBack = nowMs < logTimeMs;
    logTimeMs = nowMs;
    for (Execution execution : executions.values()) {
      boolean hasMinAge = nowMs - execution.timeMs >= requests.settings.keyMinAgeMs();
      execution.mayBeEvicted |= hasMovedBack || hasMinAge;
    }
  }

  private void checkStale(Write write) {
    boolean isAcknowledged = recordedWrites().anyMatch(other -> other.acknowledges(write));
    boolean isTaken = recordedWrites().anyMatch(other -> other.conflictsWith(write));
    assertThat(isAcknowledged || isTaken).as("%s has a reason to be stale", write).isTrue();
    requests.trace.count(
        isAcknowledged
            ? RareBranch.ACKNOWLEDGED_WRITE_REPEATED
            : RareBranch.CLONED_NUMBER_REJECTED);
  }

  /** Checks a write that was neither replayed nor stale. */
  private void checkEvaluated(Write write, @Nullable Execution earlier, @Nullable ErrorCode error) {
    assertThat(error)
        .as("error of %s", write)
        .isIn(null, ErrorCode.KEYSFULL, ErrorCode.NOAUTH, ErrorCode.THROTTLEDOP);
    if (earlier != null) {
      assertThat(earlier.mayBeEvicted).as("%s, applied before, may be evicted", write).isTrue();
      requests.trace.count(RareBranch.CLIENT_RECORD_EVICTED);
    }
    assertThat(retainedWrites().filter(other -> makesStale(other, write)))
        .as("applied writes that make %s stale", write)
        .isEmpty();
  }

  /**
   * Only a write that raised its record's highest number must have acknowledged anything. The key
   * of a clone's lower number may say something else.
   */
  private boolean makesStale(Write applied, Write write) {
    return applied.conflictsWith(write) || (applied.acknowledges(write) && wasHighest(applied));
  }

  private boolean wasHighest(Write applied) {
    return recordedWrites()
        .noneMatch(
            other ->
                other.clientId() == applied.clientId()
                    && other.number() >= applied.number()
                    && !other.equals(applied));
  }

  /** The writes that were ever applied to a record. */
  private Stream<Write> recordedWrites() {
    return executions.keySet().stream();
  }

  /** The writes whose record cannot have been evicted since. */
  private Stream<Write> retainedWrites() {
    return recordedWrites().filter(write -> !requireNonNull(executions.get(write)).mayBeEvicted);
  }

  @Override
  public void onEntry(State after) {
    markEvictable(after.timeMs());
    for (var records = after.idempotencyCache().clients().byAge().cursor(); records.next(); ) {
      List<Write> kept =
          records.value().results().stream()
              .map(ClientRecord.Result::cached)
              .map(cached -> writeOf(cached.key()))
              .toList();
      Write highest = kept.stream().max(Comparator.comparing(Write::number)).orElseThrow();
      assertThat(kept).as("results beside that of %s", highest).noneMatch(highest::acknowledges);
    }
  }
}
