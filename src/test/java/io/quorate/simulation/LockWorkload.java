package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.recipes.RecipeService;
import io.quorate.simulation.RecipeTree.Waiter;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Contends for one lock, or for the leadership of one group, and writes with fencing tokens. Only
 * the holder's token may pass: not a stale one, a waiter's, or that of a member that never leads.
 */
final class LockWorkload implements Workload {
  final ZPath path;
  private final Requests requests;
  private final WaitWorkload waits;
  private final RecipeTree tree;
  private final List<LockNode.Mode> modes;
  private final ZPath guardedPath;
  private final List<Long> receivedTokens = new ArrayList<>();
  private long lastToken;

  LockWorkload(Requests requests, WaitWorkload waits, RecipeTree tree, LockNode.Mode... modes) {
    this.requests = requests;
    this.waits = waits;
    this.tree = tree;
    this.modes = List.of(modes);
    path = RecipeTree.pickPath(requests);
    guardedPath = requests.oneIn(2) ? path : ZPath.of("/guarded");
  }

  @Override
  public void act(Node node) {
    if (receivedTokens.isEmpty() || !requests.oneIn(4)) {
      LockNode.Mode mode = requests.pickRecent(modes, modes.size());
      Bytes data = requests.oneIn(2) ? null : Bytes.utf8("host" + requests.random.nextInt(3));
      var enter = new Command.Enter(path, mode, data, null, Command.WaitMode.WAITS);
      waits.start(node, enter, node.recipes()::acquire, this::onResult);
    } else {
      long token = requests.pickRecent(receivedTokens, 2);
      var holding = new Command.Condition(path, new Precondition.Holding(token));
      var put = ZnodeWorkload.put(guardedPath, Bytes.utf8("by " + token), Lifetime.PERSISTENT);
      requests.write(node, Author.ANYONE, new Command.Guarded(List.of(holding), put));
    }
  }

  private void onResult(WaitWorkload.Call call, RecipeService.AcquireResult result) {
    switch (result) {
      case RecipeService.AcquireResult.Granted granted -> {
        Waiter waiter = Objects.requireNonNull(call.waiter);
        assertThat(granted.lockNode().fencingToken()).as("granted token").isEqualTo(waiter.token);
        assertThat(waiter.isGranted).as("token %d has held %s", waiter.token, path).isTrue();
        receivedTokens.add(waiter.token);
      }
      case RecipeService.AcquireResult.Waiting waiting ->
          receivedTokens.add(waiting.lockNode().fencingToken());
      case RecipeService.AcquireResult.Failed failed ->
          assertThat(tree.waiters(path))
              .as("wait queue after %s", failed.rejection())
              .doesNotContain(call.waiter);
    }
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    if (submission.command() instanceof Command.Enter enter && modes.contains(enter.mode())) {
      onEnter(submission, enter, outcome);
    } else if (submission.command() instanceof Command.Guarded guarded
        && guarded.conditions().getFirst().precondition()
            instanceof Precondition.Holding(long token)
        && receivedTokens.contains(token)) {
      assertThat(Requests.errorOf(outcome) == ErrorCode.FENCED)
          .as("write with token %d of %s is fenced", token, path)
          .isEqualTo(isFenced(token));
    }
    tree.waiters(path).stream()
        .filter(waiter -> modes.contains(waiter.mode) && isCandidate(waiter))
        .findFirst()
        .ifPresent(Waiter::grant);
  }

  private void onEnter(Submission submission, Command.Enter enter, Outcome outcome) {
    long session = submission.author().sessionId();
    Waiter waiter = tree.waiterOf(path, session);
    boolean conflicts =
        waiter == null
            ? tree.servesOtherRecipe(path, enter.mode())
            : !waiter.mode.equals(enter.mode());
    Requests.checkError(enter, outcome, conflicts ? ErrorCode.CONFLICT : null);
    if (conflicts) {
      return;
    }
    if (waiter == null) {
      long token = ((Outcome.Created) outcome).stat().czxid();
      assertThat(token).as("new fencing token").isGreaterThan(lastToken);
      lastToken = token;
      waiter = tree.enqueue(path, new Waiter(session, enter.mode(), token));
    }
    if (!isCandidate(waiter)) {
      waiter.grant();
    }
    waiter.data = Objects.requireNonNullElse(enter.data(), waiter.data);
    waits.callOf(submission).waiter = waiter;
  }

  private boolean isFenced(long token) {
    Waiter owner =
        tree.waiters(path).stream().filter(waiter -> waiter.token == token).findAny().orElse(null);
    if (owner == null) {
      requests.trace.count(RareBranch.LOCK_HOLDER_FENCED);
      return true;
    }
    if (!isCandidate(owner)) {
      requests.trace.count(RareBranch.NON_CANDIDATE_FENCED);
      return true;
    }
    return !owner.isGranted;
  }

  private static boolean isCandidate(Waiter waiter) {
    return !waiter.mode.equals(LockNode.Mode.MEMBER);
  }
}
