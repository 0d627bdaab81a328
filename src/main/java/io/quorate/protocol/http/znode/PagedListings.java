package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Clock;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.tree.ZPath;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/**
 * Pins the state of paginated child listings, so that their pages need not be read from the
 * history.
 *
 * <p>A listing expires {@link #IDLE_TIMEOUT} after its last page was read. At most {@link
 * #MAX_LISTINGS} are kept, with LRU eviction, and {@link PinnedStates} may unpin a state earlier.
 * Thread-safe.
 */
@Component
final class PagedListings {
  static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);
  static final int MAX_LISTINGS = 1_000;

  private static final int ID_BYTES = 12;
  private static final long SWEEP_INTERVAL_MS = 1_000;

  private final Clock clock;
  private final PinnedStates pinnedStates;
  private final Executor sweepExecutor;
  private final SecureRandom random = new SecureRandom();

  // Guarded by this.

  /** Listings by ID, least recently used first. */
  private final Map<String, Listing> listings = new LinkedHashMap<>(16, 0.75f, true);

  private boolean sweeping;

  @Autowired
  PagedListings(Clock clock, PinnedStates pinnedStates, VirtualThreadExecutor executor) {
    this(clock, pinnedStates, (Executor) executor);
  }

  PagedListings(Clock clock, PinnedStates pinnedStates, Executor executor) {
    this.clock = clock;
    this.pinnedStates = pinnedStates;
    this.sweepExecutor =
        CompletableFuture.delayedExecutor(SWEEP_INTERVAL_MS, TimeUnit.MILLISECONDS, executor);
  }

  private static final class Listing {
    final PinnedStates.Pin pin;
    final ZPath path;
    long deadlineMs;

    Listing(PinnedStates.Pin pin, ZPath path) {
      this.pin = pin;
      this.path = path;
    }
  }

  /** Pins {@code view} for a new listing and returns the listing ID to use in page tokens. */
  synchronized String open(CallerView view, ZPath path) {
    long now = clock.monotonicMs();
    evict(now);
    byte[] bytes = new byte[ID_BYTES];
    random.nextBytes(bytes);
    String id = HexFormat.of().formatHex(bytes);
    var listing = new Listing(pinnedStates.pin(view), path);
    listing.deadlineMs = now + IDLE_TIMEOUT.toMillis();
    listings.put(id, listing);
    if (!sweeping) {
      sweeping = true;
      sweepExecutor.execute(this::sweep);
    }
    return id;
  }

  /** Evicts expired listings, and reschedules itself while any listing remains. */
  private synchronized void sweep() {
    evict(clock.monotonicMs());
    sweeping = !listings.isEmpty();
    if (sweeping) {
      sweepExecutor.execute(this::sweep);
    }
  }

  synchronized int listingCount() {
    return listings.size();
  }

  /** Returns the listing's state and renews its timeout; empty if this member has not pinned it. */
  synchronized Optional<CallerView> resume(String id, ZPath path, HttpCaller caller) {
    long now = clock.monotonicMs();
    evict(now);
    Listing listing = listings.get(id);
    if (listing == null) {
      return Optional.empty();
    }
    listing.deadlineMs = now + IDLE_TIMEOUT.toMillis();
    if (!listing.path.equals(path)) {
      throw Problem.badArguments("the page token belongs to " + listing.path);
    }
    return listing.pin.access().map(view -> view.as(caller.identities()));
  }

  /**
   * Evicts expired and excess listings. All listings have the same timeout, so LRU order is also
   * deadline order.
   */
  private void evict(long now) {
    Iterator<Listing> iterator = listings.values().iterator();
    while (iterator.hasNext()) {
      Listing listing = iterator.next();
      if (listing.deadlineMs > now && listings.size() < MAX_LISTINGS) {
        return;
      }
      listing.pin.close();
      iterator.remove();
    }
  }
}
