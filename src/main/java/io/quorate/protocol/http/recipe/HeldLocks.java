package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.handler.SessionTokens;
import io.quorate.protocol.http.recipe.SocketRequests.Request;
import io.quorate.server.Coordinator;
import io.quorate.server.recipes.RecipeService;
import io.quorate.state.Command;
import io.quorate.state.LockNode;
import io.quorate.state.Precondition;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Monitors the lock nodes (locks and group memberships) held by one WebSocket client.
 *
 * <p>The client receives a {@code lost} message when a lock node is deleted, or as soon as this
 * member can no longer confirm that the session is alive. The latter happens well before the leader
 * can grant the lock to another client.
 */
final class HeldLocks {
  private static final int CHECKS_PER_SESSION_TIMEOUT = 10;

  private final SocketRequests requests;
  private final RecipeService recipes;
  private final Coordinator coordinator;
  private final SessionTokens sessionTokens;
  private final VirtualThreadExecutor executor;
  private final AtomicBoolean livenessCheckRunning = new AtomicBoolean();

  HeldLocks(
      SocketRequests requests,
      RecipeService recipes,
      Coordinator coordinator,
      SessionTokens sessionTokens,
      VirtualThreadExecutor executor) {
    this.requests = requests;
    this.recipes = recipes;
    this.coordinator = coordinator;
    this.sessionTokens = sessionTokens;
    this.executor = executor;
  }

  /** Watches a lock node that the client holds and sends {@code lost} when it is deleted. */
  void monitor(Request request, LockNode lockNode, Consumer<State> onChange) {
    request.lockNode = lockNode;
    ZPath watched =
        lockNode.mode().family() == LockNode.Family.GROUP ? lockNode.lockPath() : lockNode.path();
    Runnable cancel =
        recipes.subscribe(
            watched,
            state -> {
              if (lockNode.znodeIn(state) == null) {
                notifyLost(request);
              } else if (!request.completion.isDone()) {
                onChange.accept(state);
              }
            });
    request.completion.thenRun(cancel);
    startLivenessCheck();
  }

  private void notifyLost(Request request) {
    if (requests.finish(request)) {
      requests.respond(request, "lost", message -> {});
    }
  }

  /**
   * Starts the session liveness check, which runs several times per session timeout, unless it is
   * already running.
   */
  private void startLivenessCheck() {
    if (livenessCheckRunning.compareAndSet(false, true)) {
      executor.execute(
          () -> {
            try {
              while (!requests.isClosed() && holdsAnyLockNode()) {
                TimeUnit.MILLISECONDS.sleep(checkSessions());
              }
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            } finally {
              livenessCheckRunning.set(false);
            }
            if (!requests.isClosed() && holdsAnyLockNode()) {
              startLivenessCheck();
            }
          });
    }
  }

  private boolean holdsAnyLockNode() {
    return anyRequestMatches(request -> request.lockNode != null);
  }

  /**
   * Reports the lock nodes of sessions that cannot be confirmed alive as lost, and returns the
   * delay in ms until the next check.
   */
  private long checkSessions() {
    long nextMs = 1_000;
    for (Request request : requests.all()) {
      LockNode lockNode = request.lockNode;
      if (lockNode == null) {
        continue;
      }
      if (sessionTokens.canConfirmAlive(request.session)) {
        int timeoutMs =
            coordinator.state().session(request.session).map(Session::timeoutMs).orElse(0);
        nextMs = Math.min(nextMs, Math.max(50, timeoutMs / CHECKS_PER_SESSION_TIMEOUT));
      } else {
        notifyLost(request);
        deleteLostNode(request, lockNode);
      }
    }
    return nextMs;
  }

  /**
   * Deletes a lock node that was reported as lost, so that it does not block other clients, and
   * retries until that is committed. The delete is conditional on the node's current mzxid, because
   * its data may have changed since it was acquired. A lock node that the client holds again, or is
   * requesting again, is not deleted.
   */
  void deleteLostNode(Request request, LockNode lockNode) {
    Znode node = lockNode.znodeIn(coordinator.state());
    if (node == null || anyRequestMatches(other -> lockNode.equals(other.lockNode))) {
      return;
    }
    if (anyRequestMatches(
        other ->
            other.session == request.session
                && Objects.equals(lockNode.lockPath(), other.recipePath))) {
      scheduleDelete(request, lockNode);
      return;
    }
    var unchanged = new Precondition.OneOf(List.of(Json.hex(node.mzxid())));
    coordinator
        .submit(Submission.of(Author.CLUSTER, new Command.Delete(lockNode.path(), unchanged)))
        .whenComplete(
            (result, failure) -> {
              if (failure != null || result.outcome().isRejection()) {
                scheduleDelete(request, lockNode);
              }
            });
  }

  private boolean anyRequestMatches(Predicate<Request> condition) {
    return requests.all().stream().anyMatch(condition);
  }

  private void scheduleDelete(Request request, LockNode lockNode) {
    if (!requests.isClosed()) {
      CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, executor)
          .execute(() -> deleteLostNode(request, lockNode));
    }
  }
}
