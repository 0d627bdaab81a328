package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.recipes.RecipeService;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Shares one lock between Quorate's requests and the lock nodes that Curator and kazoo create,
 * downgrade and delete. The holders must be those of the model, and a wait must end once the model
 * grants it.
 */
final class ForeignLockWorkload implements Workload {
  private static final ZPath PATH = ZPath.of("/foreign-lock");
  private static final long BLOCKED_CHECK_INTERVAL_MS = 4_000;
  private static final String MUTEX = "-lock-";
  private static final String READ = "__READ__";
  private static final String WRITE = "__WRIT__";
  private static final String KAZOO_WRITE = "__lock__";
  private static final String KAZOO_READ = "__rlock__";
  private static final List<String> FOREIGN_MARKERS =
      List.of(WRITE, WRITE, READ, KAZOO_WRITE, KAZOO_READ);

  private record Waiter(long session, long token, String name) {
    boolean is(String marker) {
      return name.contains(marker);
    }

    boolean reads() {
      return is(READ) || is(KAZOO_READ);
    }

    boolean isForeign() {
      return !name.startsWith("_c_");
    }

    boolean isOfMutex() {
      return is(MUTEX) || is(KAZOO_WRITE);
    }

    String digits() {
      return name.substring(name.length() - 10);
    }
  }

  private final Requests requests;
  private final SessionWorkload sessions;
  private final List<Waiter> queue = new ArrayList<>();
  private final Set<Long> grantedTokens = new HashSet<>();

  ForeignLockWorkload(Requests requests, SessionWorkload sessions) {
    this.requests = requests;
    this.sessions = sessions;
  }

  /** Whether only {@link #onOwnCommand} models this submission. */
  static boolean owns(Submission submission) {
    return switch (submission.command()) {
      case Command.OfWaitQueue command -> command.lockPath().equals(PATH);
      case Command.Create create -> create.parent().equals(PATH);
      case Command.Delete delete -> delete.path().parent().equals(PATH);
      default -> false;
    };
  }

  @Override
  public void act(Node node) {
    long session = sessions.pick();
    if (!sessions.exists(session)) {
      sessions.act(node);
    } else if (!queue.isEmpty() && requests.oneIn(2)) {
      releaseOrDowngrade(node, queue.getFirst());
    } else if (requests.oneIn(2)) {
      acquire(node, session);
    } else {
      String marker = requests.pickRecent(FOREIGN_MARKERS, FOREIGN_MARKERS.size());
      create(node, session, marker, Command.Naming.SEQUENTIAL);
    }
  }

  private void releaseOrDowngrade(Node node, Waiter first) {
    if (first.isForeign() && first.is(WRITE)) {
      create(node, first.session, READ + first.digits(), Command.Naming.EXACT);
    }
    Command release =
        first.isForeign()
            ? new Command.Delete(PATH.child(first.name), Precondition.NONE)
            : new Command.Leave(PATH);
    requests.write(node, author(first.session), release);
  }

  private void create(Node node, long session, String name, Command.Naming naming) {
    var lifetime = new Lifetime.Ephemeral(session);
    requests.write(
        node,
        author(session),
        new Command.Create(
            PATH, name, naming, Bytes.EMPTY, null, Acl.OPEN, lifetime, Command.Parents.CREATED));
  }

  private static Author author(long session) {
    return new Author(session, Author.ANY_GENERATION, List.of());
  }

  private void acquire(Node node, long session) {
    LockNode.Mode mode =
        requests.pickRecent(
            List.of(LockNode.Mode.LOCK, LockNode.Mode.READ, LockNode.Mode.WRITE), 3);
    var enter = new Command.Enter(PATH, mode, null, null, Command.WaitMode.WAITS);
    var cancellation = new CompletableFuture<Void>();
    // The wait outlasts the run, so a lost wakeup leaves the request unfinished.
    RecipeService.Wait wait = WaitWorkload.waitFor(node, Duration.ofHours(1), cancellation);
    CompletableFuture<RecipeService.AcquireResult> response =
        node.recipes().acquire(Submission.of(author(session), enter), wait);
    requests.call(
        node,
        "foreign lock as " + mode.kind() + " for " + session,
        response,
        result -> {
          if (result instanceof RecipeService.AcquireResult.Granted granted) {
            assertThat(grantedTokens).as("grants").contains(granted.lockNode().fencingToken());
          }
        });
    cancelIfBlocked(node, session, response, cancellation);
  }

  private void cancelIfBlocked(
      Node node,
      long session,
      CompletableFuture<?> response,
      CompletableFuture<Void> cancellation) {
    node.schedule(
        () -> {
          if (queue.stream()
              .anyMatch(own -> own.session == session && !own.isForeign() && !holds(own))) {
            cancellation.complete(null);
          } else if (!response.isDone()) {
            cancelIfBlocked(node, session, response, cancellation);
          }
        },
        BLOCKED_CHECK_INTERVAL_MS);
  }

  void onOwnCommand(Submission submission, Outcome outcome) {
    long session = submission.author().sessionId();
    boolean isQueued = queue.stream().anyMatch(own -> own.session == session && !own.isForeign());
    boolean isConflict = Requests.errorOf(outcome) == ErrorCode.CONFLICT;
    if (submission.command() instanceof Command.Enter enter
        && !isQueued
        && (isConflict || !outcome.isRejection())) {
      assertThat(isConflict)
          .as("%s conflicts with %s", enter.mode(), queue)
          .isEqualTo(queue.stream().anyMatch(other -> conflicts(enter.mode(), other)));
    }
    if (outcome instanceof Outcome.Created created) {
      queue.add(new Waiter(session, created.stat().czxid(), created.path().name()));
    } else if (outcome instanceof Outcome.Deleted deleted) {
      queue.removeIf(waiter -> waiter.name.equals(deleted.path().name()));
    }
    onCommand(submission, outcome);
  }

  private boolean conflicts(LockNode.Mode mode, Waiter other) {
    if (mode.equals(LockNode.Mode.LOCK)) {
      return other.is(READ) || other.is(WRITE);
    }
    return other.is(MUTEX);
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    queue.removeIf(waiter -> !sessions.exists(waiter.session));
    queue.stream().filter(this::holds).forEach(holder -> grantedTokens.add(holder.token));
  }

  @Override
  public void onEntry(State after) {
    List<Waiter> holders = queue.stream().filter(this::holds).toList();
    assertThat(WaitQueue.of(after, PATH).holders())
        .map(LockNode::name)
        .as("holders among %s", queue)
        .containsExactlyInAnyOrderElementsOf(holders.stream().map(Waiter::name).toList());
    if (holders.stream().anyMatch(holder -> !holder.reads())) {
      assertThat(holders.stream().map(Waiter::digits).distinct())
          .as("a writer shares only with its own downgrade: %s", holders)
          .hasSize(1);
    }
  }

  private boolean holds(Waiter waiter) {
    return queue.stream().noneMatch(other -> blocks(other, waiter));
  }

  private boolean blocks(Waiter other, Waiter waiter) {
    if (other.reads() && waiter.reads()) {
      return false;
    }
    boolean isEarlier = other.token < waiter.token;
    boolean hasSmallerSequence = other.digits().compareTo(waiter.digits()) < 0;
    if (other.reads() && hasSmallerSequence && !isEarlier) {
      requests.trace.count(RareBranch.WRITER_AWAITS_DOWNGRADE);
    }
    if (other.reads()) {
      return isEarlier || hasSmallerSequence;
    }
    return isEarlier && (hasSmallerSequence || !waiter.reads());
  }
}
