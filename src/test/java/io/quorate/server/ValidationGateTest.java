package io.quorate.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.server.NotAppliedException.Reason;
import io.quorate.server.env.Environment;
import io.quorate.server.rules.ValueValidator;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs the gate against a log in which the test decides when each write is applied. */
class ValidationGateTest {
  private static final long SESSION = 7;
  private static final RuleScope RULED = new RuleScope.Subtree(ZPath.of("/ruled"));
  private static final Command SET_RULE =
      new Command.SetRules(RULED, List.of(new Rule(null, Rule.Format.JSON, null, false, 0)));

  private record Proposal(Submission submission, CompletableFuture<WriteResult> future) {}

  private final BlockingQueue<Proposal> log = new LinkedBlockingQueue<>();
  private final ValueValidator validator = new ValueValidator(Environment.SYSTEM);
  private final CompletableFuture<Void> validatorResumed = new CompletableFuture<>();
  private volatile State state = State.initial(ClusterSettings.DEFAULT);
  private volatile Consumer<Proposal> onProposal = log::add;
  private final ValidationGate gate =
      new ValidationGate(
          () -> state,
          (submission, options) -> {
            var proposal = new Proposal(submission, new CompletableFuture<>());
            this.onProposal.accept(proposal);
            return proposal.future;
          },
          validator,
          Clock.SYSTEM,
          Duration.ofMinutes(5));

  @BeforeEach
  void raiseLevel() {
    apply(new Command.RaiseLevel(FormatLevel.RULES));
  }

  @AfterEach
  void close() {
    validatorResumed.complete(null);
    validator.close();
  }

  private void pauseValidator() {
    validator.submit(request -> validatorResumed.join());
    validator.submit(request -> validatorResumed.join());
  }

  private CompletableFuture<WriteResult> put(long session, String path, String value) {
    var put =
        new Command.Put(
            ZPath.of(path),
            Bytes.utf8(value),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.CREATED);
    return gate.submit(Submission.of(Author.ANYONE, put), SubmitOptions.DEFAULT, session);
  }

  private void apply(Command command) {
    assertThat(apply(Submission.of(Author.CLUSTER, command)).outcome()).isEqualTo(Outcome.DONE);
  }

  private WriteResult apply(Submission submission) {
    StateMachine.Applied applied = StateMachine.apply(state, submission, new LeaderStamp(1));
    state = applied.state();
    return new WriteResult(applied.result(), state, false);
  }

  private Proposal next() throws InterruptedException {
    Proposal proposal = log.poll(60, TimeUnit.SECONDS);
    assertThat(proposal).isNotNull();
    return proposal;
  }

  /** Applies the next proposal and returns its path. */
  private String applyNext() throws InterruptedException {
    Proposal proposal = next();
    proposal.future.complete(apply(proposal.submission));
    return String.valueOf(proposal.submission.command().path());
  }

  private static Outcome outcomeOf(CompletableFuture<WriteResult> write) throws Exception {
    return write.get(60, TimeUnit.SECONDS).outcome();
  }

  private static ErrorCode codeOf(CompletableFuture<WriteResult> write) throws Exception {
    return ((Outcome.Rejected) outcomeOf(write)).code();
  }

  @Test
  void onlyTheSameSessionWaitsBehindAValidation() throws Exception {
    apply(SET_RULE);
    pauseValidator();

    put(SESSION, "/ruled/a", "1");
    put(SESSION, "/free/b", "{");
    put(SESSION, "/ruled/c", "{");
    put(SESSION + 1, "/free/other", "{");

    assertThat(log).hasSize(1);
    assertThat(log.element().submission.rulesVersion()).isZero();
    assertThat(applyNext()).isEqualTo("/free/other");
    validatorResumed.complete(null);
    assertThat(List.of(applyNext(), applyNext(), applyNext()))
        .containsExactly("/ruled/a", "/free/b", "/ruled/c");
    assertThat(state.find(ZPath.of("/ruled/c"))).isNull();
  }

  @Test
  void writeOvertakenByARuleIsValidatedAgain() throws Exception {
    CompletableFuture<WriteResult> valid = put(SESSION, "/ruled/a", "1");
    CompletableFuture<WriteResult> invalid = put(0, "/ruled/b", "{");
    apply(SET_RULE);

    for (int i = 0; i < 4; i++) {
      applyNext();
    }

    assertThat(outcomeOf(valid)).isInstanceOf(Outcome.Created.class);
    assertThat(codeOf(invalid)).isEqualTo(ErrorCode.INVALIDVALUE);
    assertThat(invalid.join().invalidValue()).isNotNull();
  }

  @Test
  void removedRuleIsNotEnforcedByALaggingMember() throws Exception {
    apply(SET_RULE);
    CompletableFuture<WriteResult> write = put(SESSION, "/ruled/a", "{");
    Proposal stale = next();
    apply(new Command.RemoveRules(RULED));

    stale.future.complete(apply(stale.submission));
    applyNext();

    assertThat(outcomeOf(write)).isInstanceOf(Outcome.Created.class);
  }

  @Test
  void writeIsRetriedIfItsResultArrivesBeforeTheValidatorThreadReturns() throws Exception {
    apply(SET_RULE);
    onProposal = this::removeRuleAndApply;

    assertThat(outcomeOf(put(SESSION, "/ruled/a", "{"))).isInstanceOf(Outcome.Created.class);
  }

  @Test
  void earlyResultIsNotRetriedBehindALaterWriteOfTheSession() throws Exception {
    apply(SET_RULE);
    onProposal = this::removeRuleAndApply;
    pauseValidator();
    CompletableFuture<WriteResult> first = put(SESSION, "/ruled/a", "{");
    CompletableFuture<WriteResult> last = put(SESSION, "/ruled/a", "2");
    validatorResumed.complete(null);

    assertThat(codeOf(first)).isEqualTo(ErrorCode.RULESCHANGED);
    assertThat(outcomeOf(last)).isInstanceOf(Outcome.Created.class);
  }

  /** Removes the rule ahead of the first proposal, and applies each on the proposing thread. */
  private void removeRuleAndApply(Proposal first) {
    apply(new Command.RemoveRules(RULED));
    onProposal = proposal -> proposal.future.complete(apply(proposal.submission));
    onProposal.accept(first);
  }

  @Test
  void retryNeverFollowsALaterWriteOfTheSession() throws Exception {
    CompletableFuture<WriteResult> first = put(SESSION, "/ruled/a", "1");
    CompletableFuture<WriteResult> second = put(SESSION, "/free/b", "2");
    apply(SET_RULE);

    applyNext();
    applyNext();

    assertThat(codeOf(first)).isEqualTo(ErrorCode.RULESCHANGED);
    assertThat(outcomeOf(second)).isInstanceOf(Outcome.Created.class);
    assertThat(log).isEmpty();
  }

  @Test
  void failedWriteFailsTheWaitingWritesOfItsSession() throws Exception {
    apply(SET_RULE);
    pauseValidator();
    put(SESSION, "/free/a", "1");
    var waiting = List.of(put(SESSION, "/ruled/b", "2"), put(SESSION, "/free/c", "3"));

    next().future.completeExceptionally(new NotAppliedException(Reason.NO_QUORUM, "timed out"));
    validatorResumed.complete(null);

    for (CompletableFuture<WriteResult> write : waiting) {
      assertThatThrownBy(() -> outcomeOf(write)).hasCauseInstanceOf(NotAppliedException.class);
    }
    assertThat(log).isEmpty();
  }

  @Test
  void numberOfWaitingWritesIsLimited() throws Exception {
    apply(SET_RULE);
    pauseValidator();
    var writes = new ArrayList<>(List.of(put(SESSION, "/ruled/a", "1")));
    while (writes.size() < ValidationGate.MAX_WAITING_WRITES) {
      writes.add(put(SESSION, "/free", "1"));
    }

    assertThatThrownBy(() -> outcomeOf(put(0, "/ruled/b", "1")))
        .hasMessageContaining("too many writes wait for validation");
    assertThat(writes).noneMatch(CompletableFuture::isDone);
  }
}
