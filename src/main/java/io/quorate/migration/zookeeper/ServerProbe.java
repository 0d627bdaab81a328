package io.quorate.migration.zookeeper;

import io.quorate.migration.zookeeper.Ensemble.Server;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A failure detector for one server of the ensemble. It polls the client and election ports, which
 * are open whenever the server runs.
 *
 * <p>An unreachable server may have stopped or may be partitioned. Two observations prove that it
 * has stopped: a port that used to accept connections refuses them; or the server closed a
 * connection, as the OS does when a process exits, and has been unreachable since. A container's
 * name and IP address disappear with it, so the second is often the only evidence available.
 *
 * <p>Polls on a virtual thread. Thread-safe: the results are guarded by {@code this}.
 */
final class ServerProbe implements AutoCloseable {
  /** Time within which a server that had only moved would be back at another IP address. */
  static final long RELOCATION_GRACE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /**
   * Maximum age at which the close of a probe connection counts as evidence. A running server
   * closes idle connections after 10 s.
   */
  private static final long MAX_CONNECTION_AGE_NANOS = TimeUnit.SECONDS.toNanos(8);

  /** Short throughout, because several servers may be stopped at once. */
  private static final long POLL_INTERVAL_MS = 20;

  private static final int CONNECT_TIMEOUT_MS = 500;
  private static final long NEVER = Long.MIN_VALUE;

  /** The result of one poll. */
  enum Result {
    ACCEPTED,
    /** Refused by a host on which the server accepted connections before. */
    REFUSED,
    UNREACHABLE,
    /** Unreachable after the server closed a connection. */
    CLOSED_BY_PEER
  }

  private final Server server;
  private volatile boolean closed;

  // Confined to the polling thread.
  private final Map<ServerAddress, InetAddress> lastAcceptedIps = new HashMap<>();
  private @Nullable Socket openSocket;
  private long openedAtNanos;
  private boolean closedByPeer;

  // Guarded by this.
  private @Nullable Result lastResult;
  private boolean confirmedStopped;
  private long lastAcceptedNanos = NEVER;
  private long unreachableSinceNanos;
  private String reason = "";

  ServerProbe(Server server) {
    this.server = server;
  }

  void start() {
    Thread.ofVirtual().name("quorate-migration-witness").start(this::run);
  }

  private void run() {
    try {
      while (!closed) {
        poll();
        TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      replaceOpenSocket(null);
    }
  }

  private void poll() {
    boolean refused = false;
    String failureReason = "";
    closedByPeer |= isClosedByPeer();
    for (ServerAddress address :
        Stream.concat(server.clients().stream(), server.elections().stream()).toList()) {
      InetAddress lastIp = lastAcceptedIps.get(address);
      try {
        Socket socket = address.connect(lastIp, CONNECT_TIMEOUT_MS);
        lastAcceptedIps.put(address, socket.getInetAddress());
        closedByPeer = false;
        if (server.clients().contains(address)) {
          replaceOpenSocket(socket);
        } else {
          socket.close(); // an open connection to the election port blocks other servers' votes
        }
        recordResult(Result.ACCEPTED, "", System.nanoTime());
        return;
      } catch (ConnectException e) {
        refused |= lastIp != null;
        failureReason = String.valueOf(e.getMessage());
      } catch (IOException e) {
        failureReason = String.valueOf(e.getMessage());
      }
    }
    closedByPeer |= isClosedByPeer();
    recordResult(
        refused ? Result.REFUSED : closedByPeer ? Result.CLOSED_BY_PEER : Result.UNREACHABLE,
        failureReason,
        System.nanoTime());
  }

  private void replaceOpenSocket(@Nullable Socket next) {
    Socket previous = openSocket;
    openSocket = next;
    openedAtNanos = System.nanoTime();
    try {
      if (previous != null) {
        previous.close();
      }
    } catch (IOException e) {
      // Already closed.
    }
  }

  private boolean isClosedByPeer() {
    Socket socket = openSocket;
    if (socket == null || System.nanoTime() - openedAtNanos > MAX_CONNECTION_AGE_NANOS) {
      return false;
    }
    try {
      socket.setSoTimeout(1);
      return socket.getInputStream().read() < 0;
    } catch (SocketTimeoutException e) {
      return false;
    } catch (IOException e) {
      return true;
    }
  }

  /**
   * Records the result of a poll.
   *
   * @param failureReason why no port accepted, for the operator
   */
  synchronized void recordResult(Result result, String failureReason, long nowNanos) {
    if (result == Result.ACCEPTED) {
      lastAcceptedNanos = nowNanos;
      confirmedStopped = false;
    } else if (lastResult == null || lastResult == Result.ACCEPTED) {
      unreachableSinceNanos = nowNanos;
    }
    // REFUSED is sticky, because the host may become unreachable afterwards.
    if (result == Result.ACCEPTED || result == Result.REFUSED || lastResult != Result.REFUSED) {
      lastResult = result;
    }
    reason = failureReason;
  }

  /**
   * Records an operator's confirmation that the server has stopped permanently. Ignored while it is
   * running.
   */
  synchronized void confirmStopped() {
    confirmedStopped = lastResult != Result.ACCEPTED;
  }

  synchronized boolean hasResult() {
    return lastResult != null;
  }

  synchronized boolean isRunning() {
    return lastResult == Result.ACCEPTED;
  }

  /** Whether the server has stopped, as observed here or confirmed by an operator. */
  synchronized boolean hasStopped(long nowNanos) {
    return confirmedStopped || isObservedStopped(nowNanos);
  }

  synchronized boolean isObservedStopped(long nowNanos) {
    return lastResult == Result.REFUSED
        || lastResult == Result.CLOSED_BY_PEER
            && nowNanos - unreachableSinceNanos >= RELOCATION_GRACE_NANOS;
  }

  /** Whether the server will be considered stopped if it stays unreachable. */
  synchronized boolean isInRelocationGrace(long nowNanos) {
    return lastResult == Result.CLOSED_BY_PEER && !hasStopped(nowNanos);
  }

  /** Returns the time at which the server stopped accepting connections. */
  synchronized long unreachableSinceNanos() {
    return unreachableSinceNanos;
  }

  /** Whether the server accepted a connection after {@code nanos}. */
  synchronized boolean wasRunningAfter(long nanos) {
    return lastAcceptedNanos != NEVER && lastAcceptedNanos - nanos > 0;
  }

  synchronized String reason() {
    return reason;
  }

  @Override
  public void close() {
    closed = true;
  }
}
