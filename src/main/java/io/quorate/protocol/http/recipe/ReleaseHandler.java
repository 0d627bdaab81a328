package io.quorate.protocol.http.recipe;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.handler.SocketResource;
import io.quorate.protocol.http.recipe.SocketRequests.Request;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.Failures;
import io.quorate.server.IndeterminateException;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Handles the {@code release} operation of one WebSocket. A request that may have left a lock node
 * or a leased item behind stays releasable after an error frame, until a release is committed or
 * the client reuses its ID.
 *
 * <p>Thread-safe.
 */
final class ReleaseHandler {
  /** The rejections which show that the lock node or the lease no longer exists. */
  private static final Set<ErrorCode> ALREADY_RELEASED =
      Set.of(ErrorCode.NOTHELD, ErrorCode.SESSIONEXPIRED, ErrorCode.FENCED, ErrorCode.NONODE);

  private final SocketResource.Socket socket;
  private final SocketRequests requests;
  private final Coordinator coordinator;
  private final VirtualThreadExecutor executor;

  /**
   * By request ID, oldest first. The oldest is dropped at {@link SocketRequests#MAX_REQUESTS},
   * since a client need not release after an error. Guarded by this object's lock.
   */
  private final SequencedMap<String, Unreleased> unreleased = new LinkedHashMap<>();

  /** A write of a release that was not confirmed. */
  record Failure(Submission write, Throwable cause) {}

  /**
   * @param lockNode the node that the client was granted, if any
   */
  private record Unreleased(Submission write, @Nullable LockNode lockNode) {}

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
    forget(request.id);
    request.failure.thenAccept(
        failure -> {
          boolean mayHaveLockNode =
              request.blocked.isDone()
                  || Failures.causeOf(failure) instanceof IndeterminateException;
          ZPath path = request.recipePath;
          if (path != null && mayHaveLockNode) {
            remember(request.id, new Unreleased(leave(request, path), null));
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
      CompletableFuture<Optional<Failure>> undone = undo(request); // waits for a grant in progress
      respond(id, request.lockNode, undone);
      return;
    }
    Unreleased earlier = forget(id);
    if (earlier == null) {
      throw unknownId();
    }
    respond(id, earlier.lockNode, repeat(earlier));
  }

  private static Problem unknownId() {
    return new Problem(409, "NOTHELD", "no lock or pending request has this id on this WebSocket");
  }

  private CompletableFuture<Optional<Failure>> undo(Request request) {
    ZPath path;
    synchronized (request.completion) { // after this, the request creates no lock node
      path = request.recipePath;
    }
    forget(request.id); // it may have failed at the same time
    return path == null || request.session == 0 ? request.rollback : submit(leave(request, path));
  }

  /** The first release may have been committed, so the session's lock node may be a newer one. */
  private CompletableFuture<Optional<Failure>> repeat(Unreleased earlier) {
    Submission write = earlier.write;
    Optional<Request> successor = findSuccessor(write);
    if (successor.isPresent()) {
      String detail =
          "the request \"%s\" has taken over this lock node; release that id instead"
              .formatted(successor.get().id);
      return completedFuture(Optional.of(new Failure(write, new Problem(409, "NOTHELD", detail))));
    }
    LockNode lockNode = earlier.lockNode;
    if (lockNode == null) {
      return submit(write);
    }
    return coordinator
        .read(Consistency.LINEARIZABLE)
        .thenCompose(
            state -> {
              Znode node = state.find(lockNode.path());
              boolean exists = node != null && node.czxid() == lockNode.fencingToken();
              return exists ? submit(write) : completedFuture(Optional.<Failure>empty());
            })
        .exceptionally(cause -> Optional.of(new Failure(write, cause)));
  }

  /** Returns the request that holds or awaits the lock node which {@code write} would delete. */
  private Optional<Request> findSuccessor(Submission write) {
    return requests.all().stream()
        .filter(request -> request.session == write.author().sessionId())
        .filter(
            request ->
                write.command() instanceof Command.Leave(ZPath path)
                    && Objects.equals(path, request.recipePath))
        .findFirst();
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
            && !ALREADY_RELEASED.contains(rejected.code())
        ? Optional.of(Problems.of(rejected, socket.caller(), result.state().settings()))
        : Optional.empty();
  }

  private void respond(
      String id, @Nullable LockNode lockNode, CompletableFuture<Optional<Failure>> undone) {
    undone.thenAcceptAsync(
        failure -> {
          var release = new Request(id);
          if (failure.isPresent()) {
            remember(id, new Unreleased(failure.get().write, lockNode));
            requests.reject(release, failure.get().cause);
          } else {
            requests.respond(release, "released", fields -> {});
          }
        },
        executor);
  }

  private synchronized void remember(String id, Unreleased request) {
    unreleased.putLast(id, request);
    if (unreleased.size() > SocketRequests.MAX_REQUESTS) {
      unreleased.pollFirstEntry();
    }
  }

  private synchronized @Nullable Unreleased forget(String id) {
    return unreleased.remove(id);
  }
}
