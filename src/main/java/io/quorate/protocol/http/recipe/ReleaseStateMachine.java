package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.recipe.SocketRequests.Request;
import io.quorate.server.Failures;
import io.quorate.server.IndeterminateException;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.LockNode;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.ZPath;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides what {@code {"op":"release","id":…}} can still undo on one WebSocket. {@link
 * ReleaseHandler} does the I/O.
 *
 * <p>An open socket keeps its session alive. If an error frame made the server forget a request,
 * its lock node would stay until the socket closes. So the request's ID stays releasable:
 *
 * <pre>
 * from                  event                                     to
 * FREE, UNRELEASED      a new request with this ID                ACTIVE
 * ACTIVE                it fails, and may have left a lock node   UNRELEASED
 * ACTIVE                it ends otherwise                         FREE
 * ACTIVE, UNRELEASED    release                                   RELEASING
 * FREE, RELEASING       release                                   unchanged; error NOTHELD
 * RELEASING             the undo commits, or nothing is left      FREE; response "released"
 * RELEASING             the undo fails, or has a successor (1)    UNRELEASED; error
 * UNRELEASED            eviction of the oldest (2)                FREE
 *
 * (1) an active request of the same session and path, which has taken over the lock node
 * (2) above {@link SocketRequests#MAX_REQUESTS}, since a client need not release after an error
 * </pre>
 *
 * <p>This class stores the {@code UNRELEASED} IDs. {@link SocketRequests} has the {@code ACTIVE}
 * ones, and a {@code RELEASING} one exists only as a write in flight. Invariants:
 *
 * <ul>
 *   <li>"released" means that the request's lock node or item lease no longer exists.
 *   <li>A repeated release spares a lock node that an active request has taken over. If the request
 *       was granted a node, it also spares any later one.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class ReleaseStateMachine {
  private static final Set<ErrorCode> ALREADY_RELEASED =
      Set.of(ErrorCode.NOTHELD, ErrorCode.SESSIONEXPIRED, ErrorCode.FENCED, ErrorCode.NONODE);

  /**
   * What releases an {@code UNRELEASED} ID.
   *
   * @param write deletes the session's lock node at a path, or returns an item to its queue
   * @param grantedNode the lock node that the client was granted, if any
   */
  record Undo(Submission write, @Nullable LockNode grantedNode) {
    /** Returns the ID of the request that holds or awaits the lock node that this would delete. */
    Optional<String> findSuccessor(Collection<Request> active) {
      if (!(write.command() instanceof Command.Leave(ZPath path))) {
        return Optional.empty();
      }
      return active.stream()
          .filter(request -> request.session == write.author().sessionId())
          .filter(request -> Objects.equals(path, request.recipePath))
          .map(request -> request.id)
          .findFirst();
    }

    /** Whether the granted node is gone, so that the write could only delete a later one. */
    boolean isObsoleteIn(State state) {
      return grantedNode != null && grantedNode.znodeIn(state) == null;
    }
  }

  /** By request ID, oldest first. Guarded by this object's lock. */
  private final SequencedMap<String, Undo> unreleased = new LinkedHashMap<>();

  /**
   * Whether a failed request for a lock, group or barrier may have left a lock node.
   *
   * @param hasWaited whether it was in the wait queue
   */
  static boolean mayHaveLeftLockNode(boolean hasWaited, Throwable failure) {
    return hasWaited || Failures.causeOf(failure) instanceof IndeterminateException;
  }

  /** Whether this rejection of an undo shows that the lock node or the lease no longer exists. */
  static boolean isAlreadyReleased(ErrorCode rejection) {
    return ALREADY_RELEASED.contains(rejection);
  }

  /** To {@code ACTIVE}. */
  synchronized void onNewRequest(String id) {
    unreleased.remove(id);
  }

  /** To {@code UNRELEASED}, after the failure of the request or of its release. */
  synchronized void onFailure(String id, Undo undo) {
    unreleased.putLast(id, undo);
    if (unreleased.size() > SocketRequests.MAX_REQUESTS) {
      unreleased.pollFirstEntry();
    }
  }

  /** To {@code RELEASING}. Returns null unless the ID was {@code UNRELEASED}. */
  synchronized @Nullable Undo onRelease(String id) {
    return unreleased.remove(id);
  }
}
