package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.security.auth.CallerView;
import io.quorate.server.history.PinnedStates;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.ClientMemories;
import io.quorate.testing.TestServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PagedListingsTest {
  private static final Executor DIRECT = Runnable::run;
  private static final int VALUE_BYTES = 10_000;

  private final WebServer.OffsetClock clock = new WebServer.OffsetClock();
  private TestServer member;

  @BeforeEach
  void start() {
    member = TestServer.start();
    overwriteZnodes();
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void idleListingIsReleasedInBackground() {
    var listings = new PagedListings(clock, member.server.pinnedStates(), DIRECT);
    openListing(listings);

    clock.offsetMs.addAndGet(PagedListings.IDLE_TIMEOUT.toMillis());

    await().atMost(Duration.ofSeconds(20)).until(() -> listings.listingCount() == 0);
  }

  @Test
  void statesOverBudgetAreEvictedLeastRecentlyUsedFirst() {
    var states =
        new PinnedStates(
            member.coordinator()::state, ClientMemories.withPayloadLimit(10 * VALUE_BYTES));
    var listings = new PagedListings(clock, states, DIRECT);
    String first = openListing(listings);
    for (int i = 0; i < 20; i++) {
      overwriteZnodes();
    }

    String last = openListing(listings);

    states.sweep();

    assertThat(states.count()).isEqualTo(1);
    assertThat(listings.resume(last, ZPath.ROOT, new HttpCaller(List.of(), false))).isPresent();
    assertThat(listings.resume(first, ZPath.ROOT, new HttpCaller(List.of(), false))).isEmpty();
  }

  @Test
  void resumedListingIsAuthorizedForItsNewCaller() {
    var listings = new PagedListings(clock, member.server.pinnedStates(), DIRECT);
    String id =
        listings.open(
            CallerView.of(member.coordinator().state(), List.of(Identity.SUPER)), ZPath.ROOT);

    assertThat(
            listings
                .resume(id, ZPath.ROOT, new HttpCaller(List.of(), false))
                .orElseThrow()
                .identities())
        .isEmpty();
  }

  private String openListing(PagedListings listings) {
    return listings.open(CallerView.of(member.coordinator().state(), List.of()), ZPath.ROOT);
  }

  /** Overwrites 10 large znodes, so that pinning the previous state retains memory. */
  private void overwriteZnodes() {
    for (int i = 0; i < 10; i++) {
      member.submit(
          new Command.Put(
              ZPath.of("/n" + i),
              Bytes.wrap(new byte[VALUE_BYTES]),
              null,
              Precondition.NONE,
              Acl.OPEN,
              Lifetime.PERSISTENT,
              Command.Parents.REQUIRED));
    }
  }
}
