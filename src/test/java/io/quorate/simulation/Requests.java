package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.Coordinator;
import io.quorate.server.Failures;
import io.quorate.server.IndeterminateException;
import io.quorate.server.NotAppliedException;
import io.quorate.server.SubmitOptions;
import io.quorate.server.WriteResult;
import io.quorate.server.kv.KeyErrorException;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Identity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tracks every request from its start to its response, and checks the responses to writes against
 * the log. A write carries its number as an extra identity.
 *
 * <p>The log is the witness of linearizability: a write enters it after its start and before its
 * response, and the workloads check its outcome at that position.
 */
final class Requests {
  private static final String SCHEME = "request";

  final Random random;
  final Trace trace;
  final ClusterSettings settings;
  private final Executor clientThread;
  private final List<Write> writes = new ArrayList<>();
  private final Map<String, Node> pending = new LinkedHashMap<>();
  private final Map<List<Object>, Integer> lastAppliedByConnection = new HashMap<>();
  private int calls;
  int acknowledged;

  private static final class Write {
    final Node node;
    @Nullable Outcome effect;
    boolean isReportedAsNotApplied;

    Write(Node node) {
      this.node = node;
    }
  }

  Requests(Random random, Trace trace, Executor clientThread, ClusterSettings settings) {
    this.settings = settings;
    this.random = random;
    this.trace = trace;
    this.clientThread = clientThread;
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  /** Picks one of the last {@code count} elements. */
  <T> T pickRecent(List<T> list, int count) {
    return list.get(list.size() - 1 - random.nextInt(Math.min(count, list.size())));
  }

  /**
   * Returns a new write with a plain key, which it adds to {@code sent}, or retries a recent one.
   * The models assume that such a key is never evicted, so a run that evicts keys retries none.
   */
  Submission newOrRetried(List<Submission> sent, Supplier<Submission> newWrite) {
    boolean evictsKeys = settings.keyMinAgeMs() < Clients.KEY_AGE_BEYOND_RUN_MS;
    if (evictsKeys || sent.isEmpty() || oneIn(2)) {
      sent.add(newWrite.get());
    }
    return pickRecent(sent, evictsKeys ? 1 : 4);
  }

  <T> void call(Node node, String name, CompletableFuture<T> response, Consumer<T> onSuccess) {
    call(node, name, response, onSuccess, failure -> {});
  }

  private <T> void call(
      Node node,
      String name,
      CompletableFuture<T> response,
      Consumer<T> onSuccess,
      Consumer<Throwable> onFailure) {
    String label = "call " + calls++ + " (" + name + ") on member " + node.id();
    trace.add(label);
    pending.put(label, node);
    response.whenComplete(
        (result, failure) ->
            clientThread.execute(
                () -> {
                  pending.remove(label);
                  if (failure == null) {
                    trace.add(label + " returned");
                    onSuccess.accept(result);
                  } else {
                    Throwable cause = Failures.causeOf(failure);
                    trace.add(label + " failed: " + cause.getMessage());
                    countFailure(cause);
                    onFailure.accept(cause);
                  }
                }));
  }

  private void countFailure(Throwable failure) {
    if (failure instanceof NotAppliedException rejection) {
      switch (rejection.reason()) {
        case HEAP_FULL, DISK_FULL, STALLED ->
            trace.count(RareBranch.valueOf(rejection.reason().name()));
        case NO_QUORUM, OVERLOADED, STOPPING, UPGRADING -> {}
        case DIVERGED, READ_ONLY -> throw new AssertionError("unexpected rejection", failure);
      }
    } else if (failure instanceof IndeterminateException) {
      trace.count(RareBranch.OUTCOME_UNKNOWN);
    } else if (!(failure instanceof KeyErrorException)) {
      throw new AssertionError("unexpected failure", failure);
    }
  }

  void write(Node node, Author author, Command command) {
    write(node, Submission.of(author, command), result -> {});
  }

  void write(Node node, Submission submission, Consumer<WriteResult> onResult) {
    var write = new Write(node);
    String number = String.valueOf(writes.size());
    writes.add(write);
    Author author = submission.author();
    var identities = new ArrayList<>(author.identities());
    identities.add(new Identity(SCHEME, number));
    var numbered =
        new Submission(
            new Author(author.sessionId(), author.generation(), identities, author.defaultAcl()),
            submission.idempotencyKey(),
            submission.command());
    Coordinator coordinator = node.server().coordinator();
    call(
        node,
        "write " + number + ": " + describe(submission.command()),
        coordinator
            .submit(numbered, randomOptions())
            .thenApply(
                result -> {
                  assertThat(coordinator.state().zxid())
                      .as("visible zxid at a response")
                      .isGreaterThanOrEqualTo(result.zxid());
                  return result;
                }),
        result -> {
          if (result.outcome().isRejection()) {
            onNotApplied(write, number);
          } else {
            acknowledged++;
            assertThat(result.outcome()).as("response to write %s", number).isEqualTo(write.effect);
          }
          onResult.accept(result);
        },
        failure -> {
          if (failure instanceof NotAppliedException) {
            onNotApplied(write, number);
          }
        });
  }

  private SubmitOptions randomOptions() {
    long patienceMs = 1 + random.nextInt(1_000);
    long abandonedAtMs = trace.nowMs() + patienceMs;
    return switch (random.nextInt(10)) {
      case 0 -> SubmitOptions.DEFERRED;
      case 1 -> SubmitOptions.ZOOKEEPER_AFTER_READS;
      case 2 -> SubmitOptions.ofTimeout(Duration.ofMillis(patienceMs));
      case 3 -> SubmitOptions.ETCD.withAbandonCheck(() -> trace.nowMs() > abandonedAtMs);
      default -> SubmitOptions.DEFAULT;
    };
  }

  private static void onNotApplied(Write write, String number) {
    write.isReportedAsNotApplied = true;
    assertThat(write.effect).as("effect of write %s, reported as not applied", number).isNull();
  }

  void onCommand(Submission submission, Outcome outcome) {
    List<Identity> identities = submission.author().identities();
    if (outcome.isRejection()
        || identities.isEmpty()
        || !identities.getLast().scheme().equals(SCHEME)) {
      return;
    }
    int number = Integer.parseInt(identities.getLast().id());
    Write write = writes.get(number);
    assertThat(write.effect).as("earlier effect of write %d", number).isNull();
    assertThat(write.isReportedAsNotApplied)
        .as("write %d was reported as not applied", number)
        .isFalse();
    write.effect = outcome;
    long session = submission.author().sessionId();
    if (session != 0) {
      assertThat(lastAppliedByConnection.merge(List.of(write.node, session), number, Math::max))
          .as("latest applied write of session %d", session)
          .isEqualTo(number);
    }
  }

  Stream<String> unfinished() {
    return pending.entrySet().stream()
        .filter(call -> call.getValue().isAlive())
        .map(Map.Entry::getKey);
  }

  static String describe(Command command) {
    Object operation = command instanceof Command.OfKeys keys ? keys.change() : command;
    return operation.getClass().getSimpleName()
        + (command.path() == null ? "" : " " + command.path());
  }

  /** Checks that a command was rejected with {@code expected}, or succeeded if that is null. */
  static void checkError(Command command, Outcome outcome, @Nullable ErrorCode expected) {
    assertThat(errorOf(outcome))
        .as("error of %s: %s", describe(command), outcome)
        .isEqualTo(expected);
  }

  /** Returns the error code of a rejected znode command, or null. */
  static @Nullable ErrorCode errorOf(Outcome outcome) {
    return outcome instanceof Outcome.MultiRejected multi
        ? multi.rejection().code()
        : outcome instanceof Outcome.Rejected rejected ? rejected.code() : null;
  }
}
