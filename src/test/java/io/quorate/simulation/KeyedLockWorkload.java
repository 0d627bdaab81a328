package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.recipes.RecipeService;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Repeats keyed requests for one lock at any member and any later time. Once the log shows a
 * request as granted, or one with a sequenced key as queued, it creates no other lock node, and is
 * rejected exactly if its own is gone. No duplicate replaces the owner that a later request has
 * set. A try with a sequenced key stays rejected.
 */
final class KeyedLockWorkload implements Workload {
  private static final ZPath PATH = ZPath.of("/keyed-lock");
  private static final int MAX_GRANTS = 12_500;

  private final Requests requests;
  private final SessionWorkload sessions;
  private final List<Submission> sent = new ArrayList<>();
  private final List<Waiter> queue = new ArrayList<>();
  private final SequencedMap<Submission.IdempotencyKey, Waiter> grants = new LinkedHashMap<>();

  /** The requests that were queued. */
  private final Set<Submission.IdempotencyKey> queued = new HashSet<>();

  /** The tries whose rejection has consumed their key. */
  private final Set<Submission.IdempotencyKey> rejected = new HashSet<>();

  private record Waiter(long session, long token) {}

  KeyedLockWorkload(Requests requests, SessionWorkload sessions) {
    this.requests = requests;
    this.sessions = sessions;
  }

  /** Whether only {@link #onOwnCommand} models this submission. */
  static boolean owns(Submission submission) {
    return CommandTraversal.unguarded(submission.command()) instanceof Command.OfWaitQueue command
        && command.lockPath().equals(PATH);
  }

  @Override
  public void act(Node node) {
    long session = sessions.pick();
    if (!sessions.exists(session)) {
      sessions.act(node);
      return;
    }
    if (sent.isEmpty() || requests.oneIn(3)) {
      sent.add(
          new Submission(
              new Author(session, Author.ANY_GENERATION, List.of()),
              new Submission.IdempotencyKey("lock", newKey(), ""),
              new Command.Enter(
                  PATH,
                  LockNode.Mode.LOCK,
                  Bytes.utf8("owner " + sent.size()),
                  null,
                  sent.size() % 5 == 3 ? Command.WaitMode.NONE : Command.WaitMode.WAITS)));
    }
    Submission request = requests.pickRecent(sent, 3);
    RecipeService.Wait wait =
        WaitWorkload.waitFor(node, Duration.ofMillis(300), new CompletableFuture<>());
    requests.call(
        node,
        "keyed lock " + sent.indexOf(request),
        node.recipes().acquire(request, wait),
        result -> {});
    if (requests.oneIn(2)) {
      requests.write(node, requests.pickRecent(sent, 3).author(), new Command.Leave(PATH));
    }
  }

  /** No write has this client ID, so no number is ever acknowledged. */
  private String newKey() {
    return sent.size() % 2 == 0
        ? "k" + sent.size()
        : "qseq1.%024x.%x..%016x".formatted(0, sent.size(), 0);
  }

  void onOwnCommand(Submission submission, Outcome outcome) {
    long session = submission.author().sessionId();
    queue.removeIf(waiter -> !sessions.exists(waiter.session));
    Submission.IdempotencyKey key = submission.idempotencyKey();
    if (key == null) {
      queue.removeIf(waiter -> waiter.session == session && !outcome.isRejection());
    } else if (grants.containsKey(key)) {
      checkReplay(grants.get(key), outcome);
    } else if (rejected.contains(key)) {
      assertThat(Requests.errorOf(outcome))
          .as("error of a rejected try's duplicate")
          .isEqualTo(sessions.exists(session) ? ErrorCode.LOCKED : ErrorCode.SESSIONEXPIRED);
    } else if (outcome instanceof Outcome.Rejected rejection) {
      if (rejection.code() == ErrorCode.LOCKED && isConsumedAtOnce(key)) {
        rejected.add(key);
      }
    } else {
      if (outcome instanceof Outcome.Created created) {
        queue.add(new Waiter(session, created.stat().czxid()));
      }
      assertThat(queued.contains(key) && outcome instanceof Outcome.Updated)
          .as("a waiter's duplicate writes")
          .isFalse();
      if (queue.getFirst().session != session && !isConsumedAtOnce(key)) {
        queued.add(key);
      } else {
        grants.put(
            key, queue.stream().filter(own -> own.session == session).findFirst().orElseThrow());
        if (grants.size() > MAX_GRANTS) {
          grants.pollFirstEntry();
        }
      }
    }
  }

  private static boolean isConsumedAtOnce(Submission.IdempotencyKey key) {
    return key.key().startsWith("qseq1.");
  }

  private void checkReplay(Waiter granted, Outcome outcome) {
    if (queue.contains(granted)) {
      assertThat(outcome)
          .as("retry of a held grant")
          .isInstanceOfSatisfying(
              Outcome.Found.class,
              found -> assertThat(found.stat().czxid()).isEqualTo(granted.token));
    } else {
      requests.trace.count(RareBranch.RELEASED_GRANT_RETRIED);
      assertThat(Requests.errorOf(outcome))
          .as("error of a retry after the release")
          .isEqualTo(
              sessions.exists(granted.session) ? ErrorCode.NOTHELD : ErrorCode.SESSIONEXPIRED);
    }
  }
}
