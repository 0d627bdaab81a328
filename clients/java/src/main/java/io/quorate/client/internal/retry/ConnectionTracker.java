package io.quorate.client.internal.retry;

import io.quorate.client.ConnectionState;
import io.quorate.client.internal.transport.Address;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Tracks the member that a client currently uses and the client's {@link ConnectionState}. State
 * changes are logged and delivered to listeners. Thread-safe. The logger may block, so it is called
 * without the monitor, which would pin a virtual thread on JDK 21.
 */
public final class ConnectionTracker {
  private final List<Address> addresses;
  private final Optional<Logger> logger;
  private final Consumer<String> warningListener;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final List<Consumer<ConnectionState>> listeners = new CopyOnWriteArrayList<>();

  private final ListenerQueue notifier = new ListenerQueue("quorate-state", this);

  // Guarded by this.
  private final BitSet failedSinceLastResponse = new BitSet();
  private ConnectionState state = ConnectionState.DISCONNECTED;
  private int currentMember;
  private boolean hasConnected;
  private boolean hasPreferredMember;

  /** Starts the probes that end with {@link #onPreferredMemberRecovered}. */
  private Runnable startProbes = () -> {};

  /** False from a failover away from the preferred member until a probe of it succeeds. */
  private boolean isPreferredMemberHealthy;

  public ConnectionTracker(
      List<Address> addresses, Optional<Logger> logger, Consumer<String> warningListener) {
    this.addresses = addresses;
    this.logger = logger;
    this.warningListener = warningListener;
    // Start at a random member, to spread the load of clients that share an address list.
    this.currentMember = ThreadLocalRandom.current().nextInt(addresses.size());
  }

  public List<Address> addresses() {
    return addresses;
  }

  /** Returns the index of the member that receives the next request. */
  public synchronized int currentMember() {
    return currentMember;
  }

  /** Returns to the first address, unless a member is preferred or has already responded. */
  synchronized void returnToFirstAddress() {
    if (!hasConnected && !hasPreferredMember) {
      currentMember = 0;
    }
  }

  /** Starts at {@code member}, and runs {@code startProbes} whenever the client leaves it. */
  public synchronized void prefer(int member, Runnable startProbes) {
    this.hasPreferredMember = true;
    this.startProbes = startProbes;
    currentMember = member;
    isPreferredMemberHealthy = true;
  }

  void onPreferredMemberRecovered(int member) {
    synchronized (this) {
      currentMember = member;
      isPreferredMemberHealthy = true;
    }
    log(Level.INFO, "Returning to the preferred member: member=" + addresses.get(member).base());
  }

  /** Whether a stream on {@code member} should move to the preferred member. */
  public synchronized boolean shouldLeave(int member) {
    return isPreferredMemberHealthy && member != currentMember;
  }

  public synchronized ConnectionState state() {
    return state;
  }

  /** Whether a member has ever responded. */
  synchronized boolean hasConnected() {
    return hasConnected;
  }

  public Runnable addListener(Consumer<ConnectionState> listener) {
    listeners.add(listener);
    return () -> listeners.remove(listener);
  }

  public void onResponse(int member) {
    boolean isReconnect;
    synchronized (this) {
      failedSinceLastResponse.clear();
      isReconnect = hasConnected;
      hasConnected = true;
      if (!transitionTo(ConnectionState.CONNECTED)) {
        return;
      }
    }
    log(isReconnect ? Level.INFO : Level.DEBUG, "Connected to " + addresses.get(member).base());
  }

  public void onFailure(int member, String reason) {
    String failure = "member=" + addresses.get(member).base() + ", reason=" + reason;
    log(Level.DEBUG, "Attempt failed: " + failure);
    if (recordFailure(member)) {
      log(Level.WARNING, "Disconnected, every address has failed: " + failure);
    }
  }

  /** Returns whether the failure has disconnected the client. */
  private synchronized boolean recordFailure(int member) {
    failOverFrom(member);
    failedSinceLastResponse.set(member);
    return failedSinceLastResponse.cardinality() == addresses.size()
        && transitionTo(ConnectionState.DISCONNECTED);
  }

  /** Switches to the next member, unless the client has already switched away from this one. */
  public synchronized void failOverFrom(int member) {
    if (currentMember == member) {
      currentMember = (member + 1) % addresses.size();
      if (isPreferredMemberHealthy && currentMember != member) {
        isPreferredMemberHealthy = false;
        startProbes.run();
      }
    }
  }

  public void onSessionExpired() {
    if (transitionTo(ConnectionState.EXPIRED)) {
      log(Level.WARNING, "Session expired; re-creating its ephemeral znodes");
    }
  }

  /** Returns false if already closed. */
  public synchronized boolean close() {
    closed.countDown();
    return transitionTo(ConnectionState.CLOSED);
  }

  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  /** Sleeps for the given time, or until the client is closed. */
  public void sleep(long ms) throws InterruptedException {
    boolean unused = closed.await(ms, TimeUnit.MILLISECONDS);
  }

  private synchronized boolean transitionTo(ConnectionState next) {
    if (state == next || state == ConnectionState.CLOSED) {
      return false;
    }
    state = next;
    notifier.publish(listeners, next);
    return true;
  }

  /** Calls an application listener and logs whatever it throws, which must not stop the client. */
  public <T> void deliver(Consumer<T> listener, T event) {
    try {
      listener.accept(event);
    } catch (Throwable e) { // also an Error, or a checked exception of another JVM language
      withLogger(log -> log.log(Level.WARNING, "Listener failed: event=" + event, e));
    }
  }

  public void log(Level level, String message) {
    withLogger(log -> log.log(level, message));
    if (level == Level.WARNING) {
      deliver(warningListener, message);
    }
  }

  private void withLogger(Consumer<Logger> action) {
    try {
      logger.ifPresent(action);
    } catch (Throwable e) {
      // The logger is application code too, and its failure cannot be logged.
    }
  }
}
