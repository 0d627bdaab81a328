package io.quorate.protocol.http.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.handler.SocketResource;
import io.quorate.protocol.http.recipe.ReleaseStateMachine.Undo;
import io.quorate.protocol.http.recipe.SocketRequests.Request;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Handles the {@code release} operation of one WebSocket: submits the write that undoes a request,
 * and responds with its outcome. That write deletes the request's lock node, or returns its
 * undelivered item to the queue. {@link ReleaseStateMachine} has the states and the rules.
 *
 * <p>Thread-safe.
 */
final class ReleaseHandler {
  private final SocketResource.Socket socket;
  private final SocketRequests requests;
  private final Coordinator coordinator;
  private final VirtualThreadExecutor executor;
  private final ReleaseStateMachine releases = new ReleaseStateMachine();

  /** A write of a release that was not confirmed. */
  record Failure(Submission write, Throwable cause) {}

  ReleaseHandler(
      SocketResource.Socket socket,
      SocketRequests requests,
      Coordinator coordinator,
      VirtualThreadExecutor executor) {
    this.socket = socket;
    this.requests = requests;
    this.coordinator = coordinator;
    this.executor = executor;
  }

  /** Lets a new request take over its ID, and keeps it releasable if it fails with a lock node. */
  void track(Request request) {
    releases.onNewRequest(request.id);
    request.failure.thenAccept(
        failure -> {
          ZPath path = request.recipePath;
          boolean hasWaited = request.blocked.isDone();
          if (path != null && ReleaseStateMachine.mayHaveLeftLockNode(hasWaited, failure)) {
            releases.onFailure(request.id, new Undo(leave(request, path), null));
          }
        });
  }

  /**
   * Undoes the request with this ID, and responds once that is committed or has failed.
   *
   * @throws Problem if there is no such request
   */
  void release(@Nullable String id) {
    if (id == null) {
      throw unknownId();
    }
    Request request = requests.remove(id);
    if (request != null) {
      CompletableFuture<Optional<Failure>> undone = releaseActive(request);
      respond(id, request.lockNode, undone);
      return;
    }
    Undo undo = releases.onRelease(id);
    if (undo == null) {
      throw unknownId();
    }
    respond(id, undo.grantedNode(), releaseAgain(undo));
  }

  private static Problem unknownId() {
    return new Problem(409, "NOTHELD", "no lock or pending request has this id on this WebSocket");
  }

  /** Waits for a grant in progress, so {@code request.lockNode} is final on return. */
  private CompletableFuture<Optional<Failure>> releaseActive(Request request) {
    ZPath path;
    synchronized (request.completion) { // after this, the request creates no lock node
      path = request.recipePath;
    }
    releases.onRelease(request.id); // it may have failed at the same time
    return path == null || request.session == 0 ? request.rollback : submit(leave(request, path));
  }

  /** The first release may have been committed, so the session's lock node may be a newer one. */
  private CompletableFuture<Optional<Failure>> releaseAgain(Undo undo) {
    Submission write = undo.write();
    Optional<String> successor = undo.findSuccessor(requests.all());
    if (successor.isPresent()) {
      String detail =
          "the request \"%s\" has taken over this lock node; release that id instead"
              .formatted(successor.get());
      return completedFuture(Optional.of(new Failure(write, new Problem(409, "NOTHELD", detail))));
    }
    if (undo.grantedNode() == null) {
      return submit(write);
    }
    return coordinator
        .read(Consistency.LINEARIZABLE)
        .thenCompose(
            state ->
                undo.isObsoleteIn(state)
                    ? completedFuture(Optional.<Failure>empty())
                    : submit(write))
        .exceptionally(cause -> Optional.of(new Failure(write, cause)));
  }

  private Submission leave(Request request, ZPath path) {
    return requests.submission(request.session, new Command.Leave(path));
  }

  /** Submits a write that undoes a request. The result is empty if nothing is left to undo. */
  CompletableFuture<Optional<Failure>> submit(Submission write) {
    return coordinator
        .submit(write)
        .thenApply(this::rejectionOf)
        .exceptionally(Optional::of)
        .thenApply(failure -> failure.map(cause -> new Failure(write, cause)));
  }

  private Optional<Throwable> rejectionOf(WriteResult result) {
    return result.outcome() instanceof Outcome.Rejected rejected
            && !ReleaseStateMachine.isAlreadyReleased(rejected.code())
        ? Optional.of(Problems.of(rejected, socket.caller(), result.state().settings()))
        : Optional.empty();
  }

  private void respond(
      String id, @Nullable LockNode lockNode, CompletableFuture<Optional<Failure>> undone) {
    undone.thenAcceptAsync(
        failure -> {
          var release = new Request(id);
          if (failure.isPresent()) {
            releases.onFailure(id, new Undo(failure.get().write, lockNode));
            requests.reject(release, failure.get().cause);
          } else {
            requests.respond(release, "released", fields -> {});
          }
        },
        executor);
  }
}
