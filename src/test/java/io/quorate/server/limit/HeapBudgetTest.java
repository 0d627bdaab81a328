package io.quorate.server.limit;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.TestServer;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  private static final int SMALL = 100;
  private static final int LARGE = 100_000;

  private static Command.Create create(String name, int bytes) {
    return new Command.Create(
        ZPath.ROOT,
        name,
        Command.Naming.EXACT,
        Bytes.wrap(new byte[bytes]),
        null,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.REQUIRED);
  }

  private static Command.SetData set(String path, @Nullable Bytes data) {
    return new Command.SetData(ZPath.of(path), data, null, Precondition.NONE);
  }

  @Test
  void largeWritesAreRejectedFirstAndNonGrowingUpdatesNever() {
    try (TestServer server = TestServer.start()) {
      server.submit(create("large", LARGE));
      server.submit(create("small", SMALL));
      State state = server.coordinator().state();
      long bytes = Heaps.usedBytes(state);
      var half = Heaps.budget(bytes * 100 / 51, () -> 0);
      var full = Heaps.budget(bytes * 100 / 56, () -> 0);

      assertThat(
              Heaps.budget(bytes * 100 / 49, () -> 0)
                  .hasCapacityFor(create("a", LARGE), LARGE, state))
          .isTrue();
      assertThat(half.hasCapacityFor(create("a", LARGE), LARGE, state)).isFalse();
      assertThat(half.hasCapacityFor(create("a", SMALL), SMALL, state)).isTrue();
      assertThat(full.hasCapacityFor(create("a", SMALL), SMALL, state)).isFalse();
      assertThat(full.hasCapacityFor(set("/large", Bytes.wrap(new byte[LARGE])), LARGE, state))
          .isTrue();
      assertThat(full.hasCapacityFor(set("/large", Bytes.wrap(new byte[LARGE + 1])), LARGE, state))
          .isFalse();
      assertThat(full.hasCapacityFor(set("/small", null), SMALL, state)).isTrue();
      var setAcl = new Command.SetAcl(ZPath.of("/small"), Acl.OPEN, Precondition.NONE);
      assertThat(full.hasCapacityFor(setAcl, SMALL, state)).isTrue();
    }
  }

  @Test
  void keptVersionsAreCountedAndMakeEveryUpdateGrow() {
    try (TestServer server = TestServer.start()) {
      server.submit(create("large", LARGE));
      var scope = new RuleScope.Subtree(ZPath.of("/large"));
      server.submit(new Command.SetRules(scope, List.of(new Rule(null, null, null, false, 5))));
      Command update = set("/large", Bytes.wrap(new byte[LARGE]));
      for (int i = 0; i < 10; i++) {
        server.submit(update);
      }
      State state = server.coordinator().state();
      long bytes = Heaps.usedBytes(state);

      var withoutKept = new StateBuilder(state);
      withoutKept.kept = KeptVersions.NONE;
      assertThat(bytes - Heaps.usedBytes(withoutKept.assemble(state.tree())))
          .as("4 old values; the current one is counted in the tree")
          .isBetween(4L * LARGE, 5L * LARGE);
      assertThat(Heaps.budget(bytes, () -> 0).hasCapacityFor(update, LARGE, state)).isFalse();
    }
  }

  @Test
  void fullMemberAdmitsSessionsUpToTheirOwnLimit() {
    try (TestServer server = TestServer.start()) {
      server.submit(create("large", LARGE));
      State state = server.coordinator().state();
      var full = Heaps.budget(Heaps.usedBytes(state), () -> 0);
      assertThat(full.hasCapacityFor(session(1), SMALL, state)).isTrue();

      for (int i = 1; i <= 100; i++) {
        server.submit(session(i));
      }

      assertThat(full.hasCapacityFor(session(101), SMALL, server.coordinator().state())).isFalse();
    }
  }

  private static Command.OpenSession session(long id) {
    return new Command.OpenSession(id, Bytes.EMPTY, 10_000, 1, 0);
  }

  @Test
  void dataRetainedForCheckpointBlocksOnlyLargeWrites() {
    try (TestServer server = TestServer.start()) {
      server.submit(create("large", LARGE));
      State state = server.coordinator().state();
      long bytes = Heaps.usedBytes(state);
      var retainedBytes = new AtomicLong();
      var budget = Heaps.budget(4 * bytes, retainedBytes::get);

      assertThat(budget.hasCapacityWithRetainedData(LARGE, state)).isTrue();
      retainedBytes.set(2 * bytes);
      assertThat(budget.hasCapacityWithRetainedData(LARGE, state)).isFalse();
      assertThat(budget.hasCapacityWithRetainedData(SMALL, state)).isTrue();
    }
  }

  @Test
  void estimateCountsDataInTreeAndHistory() {
    try (TestServer server = TestServer.start()) {
      long before = Heaps.usedBytes(server.coordinator().state());

      server.submit(create("a", LARGE));

      // Counted once in the tree and once in the history.
      assertThat(Heaps.usedBytes(server.coordinator().state()) - before).isGreaterThan(2 * LARGE);
    }
  }

  @Test
  void sharedAclIsCountedOnce() {
    try (TestServer server = TestServer.start()) {
      var id = "CN=" + "x".repeat(10_000);
      long before = weightBytes(server);

      for (String name : List.of("a", "b")) {
        server.submit(
            new Command.Create(
                ZPath.ROOT,
                name,
                Command.Naming.EXACT,
                null,
                null,
                new Acl(List.of(new Acl.Entry(Acl.ALL, "x509", id))),
                Lifetime.PERSISTENT,
                Command.Parents.REQUIRED));
      }
      assertThat(weightBytes(server) - before).isBetween(20_000L, 21_000L);

      server.submit(new Command.Delete(ZPath.of("/a"), Precondition.NONE));
      assertThat(weightBytes(server) - before).isBetween(20_000L, 21_000L);
      server.submit(new Command.Delete(ZPath.of("/b"), Precondition.NONE));
      assertThat(weightBytes(server) - before).isLessThan(1_000);
    }
  }

  private static long weightBytes(TestServer server) {
    return server.coordinator().state().tree().weightBytes();
  }
}
