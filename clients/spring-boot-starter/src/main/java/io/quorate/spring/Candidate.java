package io.quorate.spring;

import io.quorate.client.ErrorCode;
import io.quorate.client.Holding;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.NestedExceptionUtils;

/**
 * Joins the leader election of one group on a dedicated thread. It rejoins at once after a loss,
 * and with a backoff after it has resigned, as when a {@link BecameLeader} listener threw.
 * Thread-safe.
 */
final class Candidate {
  private static final Logger LOG = LoggerFactory.getLogger(Candidate.class);
  private static final long MAX_RETRY_DELAY_MS = 5_000;

  /** A leadership that lasts longer than this also resets the backoff. */
  private static final long MAX_REJOIN_DELAY_MS = 60_000;

  /** The application may release the leadership itself, for which the client has no callback. */
  private static final long RELEASE_POLL_MS = 1_000;

  /** How long an interrupted {@link BecameLeader} listener gets to return. */
  private static final long LISTENER_STOP_TIMEOUT_MS = 1_000;

  private final Quorate client;
  private final String group;
  private final String address;
  private final ApplicationEventPublisher events;
  private final Thread thread;

  // Confined to the thread.
  private final Backoff retryBackoff = new Backoff(MAX_RETRY_DELAY_MS);
  private final Backoff rejoinBackoff = new Backoff(MAX_REJOIN_DELAY_MS);

  /** Separate from the interrupt status, which a listener may clear or set. */
  private volatile boolean stopped;

  private volatile Optional<Holding> currentLeadership = Optional.empty();

  /** The way in which a leadership ends. */
  private enum Ending {
    LOST,
    RESIGNED
  }

  /**
   * Creates a candidate that joins on {@link #start}.
   *
   * @param address the data that other clients see; empty for none
   */
  Candidate(Quorate client, String group, String address, ApplicationEventPublisher events) {
    this.client = client;
    this.group = group;
    this.address = address;
    this.events = events;
    this.thread =
        Thread.ofPlatform().daemon().name("quorate-lead-" + group).unstarted(this::electionLoop);
  }

  void start() {
    thread.start();
  }

  boolean isLeader() {
    return currentLeadership.filter(Holding::isHeld).isPresent();
  }

  private void electionLoop() {
    while (!stopped) {
      try {
        if (campaign() == Ending.RESIGNED) {
          sleep(rejoinBackoff);
        }
      } catch (QuorateException e) {
        if (e.errorCode() == ErrorCode.CLOSED) {
          return;
        }
        if (e.errorCode() != ErrorCode.INTERRUPTED) {
          LOG.error("Cannot join the leader election: group={}. Retrying.", group, e);
          sleep(retryBackoff);
        }
      }
      Thread.interrupted();
    }
  }

  /** Waits to be elected, leads, and leaves the group. */
  private Ending campaign() {
    try (Holding leadership = client.lead(group, client.owner(), address)) {
      retryBackoff.reset();
      long startNanos = System.nanoTime();
      Ending ending = stopped ? Ending.RESIGNED : lead(leadership);
      if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) > MAX_REJOIN_DELAY_MS) {
        rejoinBackoff.reset();
      }
      return ending;
    }
  }

  private void sleep(Backoff backoff) {
    try {
      if (!stopped) {
        Thread.sleep(backoff.nextDelayMs());
      }
    } catch (InterruptedException e) {
      // The caller checks the stopped flag.
    }
  }

  /** Publishes the leadership events. Returns when the leadership is lost or must be released. */
  private Ending lead(Holding leadership) {
    var lossPublished = new CountDownLatch(1);
    leadership.onLost(
        () -> {
          LOG.warn("Lost leadership: group={}", group);
          publish(new LeadershipLost(group));
          lossPublished.countDown();
        });
    LOG.info("Acquired leadership: group={}", group);
    currentLeadership = Optional.of(leadership);
    boolean isLossPublished = false;
    try {
      // If the leadership is already lost, a listener may have started its work after it received
      // LeadershipLost, so that event is published again below.
      if (publish(new BecameLeader(group, leadership))) {
        while (!stopped && !isLossPublished && leadership.isHeld()) {
          isLossPublished = lossPublished.await(RELEASE_POLL_MS, TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException e) {
      // LeadershipLost is published below, and then the caller releases the leadership.
    }
    currentLeadership = Optional.empty();
    Thread.interrupted();
    if (!isLossPublished) {
      publish(new LeadershipLost(group));
    }
    if (leadership.loss().isPresent()) {
      return Ending.LOST;
    }
    LOG.info("Resigning leadership: group={}", group);
    return Ending.RESIGNED;
  }

  /** Returns false if a listener threw. */
  private boolean publish(Object event) {
    try {
      events.publishEvent(event);
      return true;
    } catch (Throwable e) { // also an Error, or a checked exception of another JVM language
      if (!(NestedExceptionUtils.getMostSpecificCause(e) instanceof InterruptedException)) {
        LOG.error("Event listener failed: event={}", event, e);
      }
      return false;
    }
  }

  /** Starts leaving the election, without waiting. */
  void stop() {
    stopped = true;
    thread.interrupt();
  }

  /**
   * Waits until the listeners have been notified and the leadership is released. If a listener
   * ignores the interrupt, the calling thread publishes {@link LeadershipLost} and releases the
   * leadership anyway.
   */
  void awaitStop(long timeoutMs) throws InterruptedException {
    thread.join(LISTENER_STOP_TIMEOUT_MS);
    currentLeadership.ifPresent(
        leadership -> {
          currentLeadership = Optional.empty();
          publish(new LeadershipLost(group));
          leadership.release();
        });
    thread.join(timeoutMs);
  }
}
