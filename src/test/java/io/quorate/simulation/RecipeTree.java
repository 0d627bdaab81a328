package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.LockNode;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The model of a few nested znodes, which all recipes and plain values share. */
final class RecipeTree {
  static final ZPath ROOT = ZPath.of("/r");
  static final List<ZPath> PATHS =
      Stream.of("/r", "/r/a", "/r/a/b", "/r/c", "/r/c/d").map(ZPath::of).toList();

  /** The kind of a znode's data. */
  enum Content {
    EMPTY,
    VALUE,
    BARRIER_ROUND,
    QUEUE_SETTINGS
  }

  private enum Retention {
    PERSISTENT,
    /** Becomes persistent with a value or a restricted ACL. */
    RECIPE_CONTAINER
  }

  private static final class Entry {
    final List<Waiter> waiters = new ArrayList<>();
    Retention retention;
    Content content = Content.EMPTY;
    Bytes data = Bytes.EMPTY;
    boolean isRestricted;

    Entry(Retention retention) {
      this.retention = retention;
    }
  }

  /** A lock node: a holder, a waiter, a group member or a party. */
  static final class Waiter {
    final long session;
    final LockNode.Mode mode;
    final long token;
    Bytes data = Bytes.EMPTY;
    boolean isGranted;

    /** Stays true when a client discards a barrier's round. */
    boolean wasGranted;

    Waiter(long session, LockNode.Mode mode, long token) {
      this.session = session;
      this.mode = mode;
      this.token = token;
    }

    void grant() {
      isGranted = true;
      wasGranted = true;
    }
  }

  private final Trace trace;
  private final Map<ZPath, Entry> entries = new TreeMap<>();

  RecipeTree(Trace trace) {
    this.trace = trace;
  }

  static ZPath pickPath(Requests requests) {
    return requests.pickRecent(PATHS, PATHS.size());
  }

  boolean exists(ZPath path) {
    return entries.containsKey(path);
  }

  boolean hasChildren(ZPath path) {
    return !waiters(path).isEmpty()
        || entries.keySet().stream().anyMatch(other -> other.parent().equals(path));
  }

  Content content(ZPath path) {
    return entry(path).content;
  }

  Bytes data(ZPath path) {
    return entry(path).data;
  }

  boolean isRestricted(ZPath path) {
    return entry(path).isRestricted;
  }

  /** Returns the modifiable wait queue, in arrival order. */
  List<Waiter> waiters(ZPath path) {
    return entry(path).waiters;
  }

  @Nullable Waiter waiterOf(ZPath path, long session) {
    return waiters(path).stream()
        .filter(waiter -> waiter.session == session)
        .findAny()
        .orElse(null);
  }

  boolean servesOtherRecipe(ZPath path, LockNode.Mode mode) {
    return waiters(path).stream().anyMatch(waiter -> waiter.mode.family() != mode.family());
  }

  /** A missing znode reads as an empty one. */
  private Entry entry(ZPath path) {
    return entries.getOrDefault(path, new Entry(Retention.PERSISTENT));
  }

  /** Creates a znode and its ancestors, where missing. */
  void createPersistent(ZPath path) {
    create(path, Retention.PERSISTENT);
  }

  /** Creates a znode and its ancestors, where missing, as a recipe does. */
  void createContainers(ZPath path) {
    create(path, Retention.RECIPE_CONTAINER);
  }

  private void create(ZPath path, Retention retention) {
    for (ZPath at = path; at.isWithin(ROOT); at = at.parent()) {
      entries.putIfAbsent(at, new Entry(retention));
    }
  }

  Waiter enqueue(ZPath path, Waiter waiter) {
    createContainers(path);
    waiters(path).add(waiter);
    return waiter;
  }

  /** Whether a non-empty value is rejected, because it would replace the state of a recipe. */
  boolean rejectsValues(ZPath path) {
    return switch (content(path)) {
      case VALUE -> false;
      case QUEUE_SETTINGS -> true;
      case EMPTY, BARRIER_ROUND -> parties(path).findAny().isPresent();
    };
  }

  private Stream<Waiter> parties(ZPath path) {
    return waiters(path).stream().filter(waiter -> waiter.mode.kind() == LockNode.Kind.PARTY);
  }

  void store(ZPath path, Content content, Bytes data) {
    Entry entry = entry(path);
    entry.content = content;
    entry.data = data;
    if (content != Content.BARRIER_ROUND) {
      parties(path).forEach(party -> party.isGranted = false);
    }
    if (content == Content.QUEUE_SETTINGS) {
      entry.retention = Retention.PERSISTENT;
    } else if (content == Content.VALUE) {
      keep(entry);
    }
  }

  void restrict(ZPath path) {
    entry(path).isRestricted = true;
    keep(entry(path));
  }

  private void keep(Entry entry) {
    if (entry.retention == Retention.RECIPE_CONTAINER) {
      trace.count(RareBranch.RECIPE_CONTAINER_KEPT);
      entry.retention = Retention.PERSISTENT;
    }
  }

  void delete(ZPath path) {
    entries.remove(path);
  }

  boolean isUnused(ZPath path) {
    return entry(path).retention != Retention.PERSISTENT && !hasChildren(path);
  }

  Stream<ZPath> unusedPaths() {
    return entries.keySet().stream().filter(this::isUnused);
  }

  /** Compares the data and the wait queues. A wrong lifetime shows when the reaper runs. */
  void check(State state) {
    for (ZPath path : PATHS) {
      Znode node = state.find(path);
      assertThat(node != null)
          .as("%s exists (content %s)", path, content(path))
          .isEqualTo(exists(path));
      if (node != null) {
        // The workload of the barrier checks its round by the parties that pass.
        if (content(path) != Content.BARRIER_ROUND) {
          assertThat(node.data()).as("data of %s", path).contains(data(path));
        }
        assertThat(lockNodesOf(state, path))
            .as("session, token and data of the lock nodes of %s", path)
            .isEqualTo(
                waiters(path).stream()
                    .map(waiter -> List.<Object>of(waiter.session, waiter.token, waiter.data))
                    .toList());
      }
    }
  }

  private static List<List<Object>> lockNodesOf(State state, ZPath path) {
    return WaitQueue.of(state, path).lockNodes(Integer.MAX_VALUE).stream()
        .map(lockNode -> Objects.requireNonNull(state.find(lockNode.path())))
        .map(
            node -> List.<Object>of(node.ephemeralOwner(), node.czxid(), node.data().orElseThrow()))
        .toList();
  }
}
