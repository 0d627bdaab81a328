package io.quorate.client.internal.retry;

import io.quorate.client.internal.support.DaemonThreads;
import java.time.Duration;

/**
 * Probes the preferred member after a failover, until it has recovered or the client is closed. The
 * probe is a linearizable read, so that the client does not return to a partitioned member.
 * Thread-safe.
 */
public final class PreferredMemberProbe {
  public static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

  private static final Duration TIMEOUT = Duration.ofSeconds(4);

  private final CallContext context;
  private final int member;
  private final Duration maxInterval;

  /**
   * @param maxInterval twice the shortest interval between probes
   */
  public PreferredMemberProbe(CallContext context, int member, Duration maxInterval) {
    this.context = context;
    this.member = member;
    this.maxInterval = maxInterval;
  }

  /** Starts probing on a daemon thread. */
  public void start() {
    DaemonThreads.named("quorate-probe").newThread(this::probeUntilRecovered).start();
  }

  private void probeUntilRecovered() {
    ConnectionTracker tracker = context.connectionTracker();
    try {
      do {
        tracker.sleep(Backoff.withJitter(maxInterval.toMillis()));
        if (tracker.isClosed()) {
          return;
        }
      } while (!probe());
      tracker.onPreferredMemberRecovered(member);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean probe() throws InterruptedException {
    Request request = Request.of("HEAD", "/znodes/").overHttp().timeouts(TIMEOUT, TIMEOUT);
    return new Call(context, request, TIMEOUT, true).probe(member);
  }
}
