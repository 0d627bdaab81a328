package io.quorate.server.keys;

import io.quorate.keys.KeyCommand;
import io.quorate.keys.KeyError;
import io.quorate.keys.KeyOutcome;
import io.quorate.keys.KeyRange;
import io.quorate.keys.KeySpace;
import io.quorate.keys.Lease;
import io.quorate.keys.RangeQuery;
import io.quorate.keys.Retention;
import io.quorate.keys.Txn;
import io.quorate.keys.TxnFaults;
import io.quorate.keys.TxnResult;
import io.quorate.server.Clock;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.Delivery;
import io.quorate.server.Failures;
import io.quorate.server.NotAppliedException;
import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.Reply;
import io.quorate.server.keys.LeaseQuestions.Answer;
import io.quorate.server.keys.LeaseTimes.Ask;
import io.quorate.server.keys.LeaseTimes.Time;
import io.quorate.server.keys.LeaseTimes.Want;
import io.quorate.server.monitoring.Activity;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.tree.Bytes;
import io.quorate.tree.Identity;
import io.quorate.tree.ZooVector;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** The keys, by way of this member's {@link Coordinator}. */
public final class MemberKeys implements Keys, AutoCloseable {
  private static final Executor SOON = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);

  private final Coordinator coordinator;
  private final Clock clock;
  private volatile Retention retention = Retention.DEFAULT;
  private final KeyWatches watches;
  private final LeaseTimes times;
  private final LeaseQuestions questions;
  private volatile boolean retaining;
  private final Author author;
  private final Delivery delivery;

  /** For ranges, which may be long: the Applier's thread must not read them. */
  private final ExecutorService readers;

  /**
   * @param kind first byte of questions about leases, which {@link LeaseTimes#answer} answers
   */
  public MemberKeys(Coordinator coordinator, Clock clock, byte kind) {
    this.coordinator = coordinator;
    this.clock = clock;
    watches = new KeyWatches(this::newest);
    times = new LeaseTimes(coordinator, clock);
    questions = new LeaseQuestions(coordinator.replicator(), kind);
    readers = Executors.newVirtualThreadPerTaskExecutor();
    author = Author.ANYONE;
    delivery = Delivery.ETCD;
  }

  private MemberKeys(MemberKeys all, Author author, Delivery delivery) {
    coordinator = all.coordinator;
    clock = all.clock;
    watches = all.watches;
    times = all.times;
    questions = all.questions;
    readers = all.readers;
    this.author = author;
    this.delivery = delivery;
  }

  @Override
  public Keys by(List<Identity> client) {
    return new MemberKeys(this, new Author(0, Author.ANY_GENERATION, client), delivery);
  }

  @Override
  public Keys until(BooleanSupplier abandoned) {
    return new MemberKeys(this, author, Delivery.etcdUntil(abandoned));
  }

  private KeySpace newest() {
    return coordinator.state().keys();
  }

  /** Sets what the group keeps while this member leads. */
  public void retain(Retention newRetention) {
    retention = newRetention;
  }

  public LeaseTimes times() {
    return times;
  }

  /** This member shows other keys from now on. Called by the Applier's thread. */
  public void changed() {
    watches.changed();
  }

  /** Called several times in a second. */
  public void tick(boolean leading, long expectedPeriodMs) {
    times.tick(leading, expectedPeriodMs);
    KeySpace keys = newest();
    if (leading && !retaining && !keys.isUnused() && !keys.retention().equals(retention)) {
      retaining = true;
      change(new KeyCommand.Retain(retention)).whenComplete((done, failure) -> retaining = false);
    }
  }

  @Override
  public void close() {
    watches.close();
    readers.shutdownNow();
  }

  // Changes and reads

  @Override
  public CompletableFuture<At<TxnResult>> transact(Txn txn, int maxOperations) {
    KeyError fault = TxnFaults.of(txn, maxOperations).orElse(null);
    if (fault != null) {
      return refused(fault);
    }
    return txn.isReadOnly()
        ? read(txn, Consistency.LINEARIZABLE)
        : change(new KeyCommand.Transact(txn)).thenApply(MemberKeys::transacted);
  }

  @Override
  public CompletableFuture<At<TxnResult.Found>> range(RangeQuery query, Consistency consistency) {
    Txn txn = Txn.of(new Txn.Range(query));
    KeyError fault = TxnFaults.of(txn, 1).orElse(null);
    if (fault != null) {
      return refused(fault);
    }
    return read(txn, consistency)
        .thenApply(
            at -> new At<>(at.revision(), (TxnResult.Found) at.answer().results().getFirst()));
  }

  private CompletableFuture<At<TxnResult>> read(Txn txn, Consistency consistency) {
    Function<State, At<TxnResult>> answer =
        state ->
            transacted(
                new Outcome.OfKeys(state.keys().revision(), state.keys().read(txn).outcome()));
    long begunNanos = System.nanoTime();
    CompletableFuture<State> state = coordinator.read(consistency);
    CompletableFuture<At<TxnResult>> found =
        txn.isShort() ? state.thenApply(answer) : state.thenApplyAsync(answer, readers);
    if (!author.identities().isEmpty()) {
      found.thenRun(
          () ->
              coordinator
                  .activity()
                  .answered(
                      Activity.Kind.READ,
                      txn,
                      author.identities(),
                      System.nanoTime() - begunNanos));
    }
    return found;
  }

  private static At<TxnResult> transacted(Outcome.OfKeys outcome) {
    return switch (outcome.outcome()) {
      case KeyOutcome.Transacted done -> new At<>(outcome.revision(), done.result());
      case KeyOutcome.Refused refused -> throw new KeyErrorException(refused.error());
      case KeyOutcome.Granted granted -> throw new IllegalStateException("a lease was granted");
      case KeyOutcome.Done done -> throw new IllegalStateException("a transaction has no result");
    };
  }

  private CompletableFuture<Outcome.OfKeys> change(KeyCommand change) {
    return coordinator
        .submit(Submission.of(author, new Command.OfKeys(change)), delivery)
        .thenApply(MemberKeys::outcome);
  }

  private static Outcome.OfKeys outcome(Reply reply) {
    if (!(reply.outcome() instanceof Outcome.OfKeys outcome)) {
      // Only a migration, or too much work at the same moment, refuses it otherwise.
      String why = reply.outcome() instanceof Outcome.Rejected no ? no.detail() : "not applied";
      throw new NotAppliedException(Reason.OVERLOADED, why);
    }
    if (outcome.outcome() instanceof KeyOutcome.Refused(KeyError error)) {
      throw new KeyErrorException(error);
    }
    return outcome;
  }

  private static <T> CompletableFuture<T> refused(KeyError error) {
    return CompletableFuture.failedFuture(new KeyErrorException(error));
  }

  @Override
  public CompletableFuture<Long> compact(long revision) {
    return change(new KeyCommand.Compact(revision)).thenApply(Outcome.OfKeys::revision);
  }

  @Override
  public CompletableFuture<At<Hash>> hash(long revision) {
    KeySpace keys = newest();
    long at = revision <= 0 ? keys.revision() : revision;
    if (at > keys.revision()) {
      return refused(KeyError.FUTURE_REVISION);
    }
    return keys.digestAt(at)
        .map(digest -> new Hash(Long.hashCode(digest), keys.compacted(), at))
        .map(hash -> CompletableFuture.completedFuture(new At<>(keys.revision(), hash)))
        .orElseGet(() -> refused(KeyError.COMPACTED));
  }

  @Override
  public Status status() {
    KeySpace keys = newest();
    return new Status(
        keys.revision(),
        keys.compacted(),
        keys.currentBytes() + keys.pastBytes(),
        keys.currentBytes(),
        keys.keys().size());
  }

  @Override
  public Bytes accounts() {
    return newest().accounts();
  }

  @Override
  public CompletableFuture<Bytes> newestAccounts() {
    return coordinator.read(Consistency.LINEARIZABLE).thenApply(state -> state.keys().accounts());
  }

  @Override
  public CompletableFuture<Void> replaceAccounts(Bytes before, Bytes after) {
    return change(new KeyCommand.SetAccounts(before, after)).thenAccept(set -> {});
  }

  @Override
  public KeyWatch watch(KeyRange range, long fromRevision, Runnable ready) {
    return watches.open(range, fromRevision, ready);
  }

  // Leases

  @Override
  public CompletableFuture<At<LeaseTime>> grant(long id, long ttlSeconds) {
    long number = id == 0 ? ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE) : id;
    return change(new KeyCommand.Grant(number, ttlSeconds))
        .thenApply(
            outcome -> {
              Lease lease = ((KeyOutcome.Granted) outcome.outcome()).lease();
              return new At<>(
                  outcome.revision(),
                  new LeaseTime(lease.id(), lease.ttlSeconds(), lease.ttlSeconds()));
            });
  }

  @Override
  public CompletableFuture<Long> revoke(long id) {
    return change(new KeyCommand.Revoke(id)).thenApply(Outcome.OfKeys::revision);
  }

  @Override
  public CompletableFuture<At<LeaseTime>> keepAlive(long id) {
    return time(new Ask(Want.KEPT, id), 0);
  }

  @Override
  public CompletableFuture<At<LeaseTime>> timeToLive(long id) {
    return time(new Ask(Want.LEFT, id), -1);
  }

  private CompletableFuture<At<LeaseTime>> time(Ask ask, long leftOfNone) {
    var answer = new CompletableFuture<At<LeaseTime>>();
    long deadlineMs = clock.monotonicMs() + coordinator.requestTimeout().toMillis();
    time(ask, leftOfNone, deadlineMs, answer);
    return answer;
  }

  /**
   * Asks the leader, then a majority whether it led when it answered. Whatever is not certain is
   * asked again until the deadline.
   */
  private void time(
      Ask ask, long leftOfNone, long deadlineMs, CompletableFuture<At<LeaseTime>> answer) {
    questions
        .ask(ask)
        .thenCompose(
            told ->
                coordinator
                    .read(Consistency.LINEARIZABLE)
                    .thenCompose(state -> judged(ask, told, state, leftOfNone)))
        .whenComplete(
            (time, failure) -> {
              if (failure == null && time.isPresent()) {
                answer.complete(time.get());
              } else if (clock.monotonicMs() < deadlineMs
                  && (failure == null || isForNow(failure))) {
                SOON.execute(() -> time(ask, leftOfNone, deadlineMs, answer));
              } else {
                answer.completeExceptionally(
                    failure != null
                        ? Failures.causeOf(failure)
                        : new NotAppliedException(
                            Reason.NO_QUORUM, "no leader knew in time what the lease has left"));
              }
            });
  }

  private static boolean isForNow(Throwable failure) {
    return Failures.causeOf(failure) instanceof NotAppliedException no
        && no.reason() == Reason.NO_QUORUM;
  }

  /** Empty when it must be asked again. */
  private CompletableFuture<Optional<At<LeaseTime>>> judged(
      Ask ask, Answer told, State state, long leftOfNone) {
    Lease lease = state.keys().leases().get(ask.id());
    long revision = state.keys().revision();
    if (lease == null) {
      return sure(new At<>(revision, new LeaseTime(ask.id(), 0, leftOfNone)));
    }
    if (!(told.time() instanceof Time.Left left)
        || coordinator.replicator().leadership().term() != told.term()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (ask.want() == Want.LEFT) {
      return sure(
          new At<>(revision, new LeaseTime(ask.id(), lease.ttlSeconds(), left.ms() / 1_000)));
    }
    var whole = new At<>(revision, new LeaseTime(ask.id(), lease.ttlSeconds(), lease.ttlSeconds()));
    if (lease.leftSeconds() == lease.ttlSeconds()) {
      return sure(whole);
    }
    // The next leader must not go by what was left before.
    var note = new KeyCommand.Left(ask.id(), lease.ttlSeconds());
    return change(new KeyCommand.NoteLeft(List.of(note))).thenCompose(noted -> sure(whole));
  }

  private static CompletableFuture<Optional<At<LeaseTime>>> sure(At<LeaseTime> time) {
    return CompletableFuture.completedFuture(Optional.of(time));
  }

  @Override
  public List<Bytes> keysOf(long lease) {
    return newest().keysOf(lease);
  }

  @Override
  public CompletableFuture<At<List<Long>>> leases() {
    return coordinator
        .read(Consistency.LINEARIZABLE)
        .thenApply(
            state -> {
              var ids = new ArrayList<Long>(state.keys().leases().size());
              ZooVector.Cursor<Long, Lease> cursor = state.keys().leases().cursor();
              while (cursor.next()) {
                ids.add(cursor.key());
              }
              return new At<>(state.keys().revision(), ids);
            });
  }
}
