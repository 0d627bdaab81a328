package io.quorate.app.jvm;

import io.quorate.server.QuorateServer;
import io.quorate.server.overload.ClientMemory;
import io.quorate.state.State;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lowers the {@link CompilerPriority} if a member has many clients in its first minute. Their
 * handshakes and first requests make much code hot for a few seconds, and C2 would compete with
 * them to optimize it. A few busy clients are served best by C2 at its normal priority.
 *
 * <p>Only for a member that has the JVM to itself. Confined to its own thread, which ends after
 * that minute.
 */
public final class ReconnectStormMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(ReconnectStormMonitor.class);
  private static final int MIN_CLIENTS = 500;

  /** The protocols share only the ledger of their connections' memory, not a count. */
  private static final long TYPICAL_CONNECTION_BYTES = 20 << 10;

  private static final long DURATION_MS = 60_000;
  private static final long POLL_INTERVAL_MS = 250;

  /** With more than 3 CPUs, HotSpot starts further C2 threads as its queue grows. */
  private static final long LOWERING_INTERVAL_MS = 1_000;

  private final QuorateServer server;
  private long remainingMs = DURATION_MS;

  private ReconnectStormMonitor(QuorateServer server) {
    this.server = server;
  }

  /** Call it once the member has loaded its checkpoint. */
  public static void start(QuorateServer server) {
    var monitor = new ReconnectStormMonitor(server);
    Thread.ofPlatform().name("quorate-reconnect-storm").daemon().start(monitor::run);
  }

  private void run() {
    try {
      if (awaitStorm() && CompilerPriority.lower()) {
        LOG.info(
            "Lowered the priority of the C2 compiler for a reconnect storm: clients={}",
            expectedClients());
        while (sleep(LOWERING_INTERVAL_MS)) {
          CompilerPriority.lower();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException | LinkageError unsupported) {
      LOG.debug("Cannot lower the priority of the C2 compiler: error={}", unsupported.toString());
    }
  }

  private boolean awaitStorm() throws InterruptedException {
    while (expectedClients() < MIN_CLIENTS) {
      if (!sleep(POLL_INTERVAL_MS)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Sessions and leases predict a storm before the ports open. Connections reveal the clients that
   * have neither.
   */
  private long expectedClients() {
    State state = server.coordinator().state();
    long sessionsAndLeases = (long) state.sessions().size() + state.keys().leases().size();
    long connectionBytes = server.clientMemory().memory().usedBytes(ClientMemory.Kind.CONNECTIONS);
    return Math.max(sessionsAndLeases, connectionBytes / TYPICAL_CONNECTION_BYTES);
  }

  /** Returns whether the first minute still lasts. */
  private boolean sleep(long durationMs) throws InterruptedException {
    TimeUnit.MILLISECONDS.sleep(durationMs);
    remainingMs -= durationMs;
    return remainingMs > 0;
  }
}
