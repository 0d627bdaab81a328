package io.quorate.query;

import io.quorate.state.ItemQueue;
import io.quorate.state.LockNode;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Computes the columns that {@code described_changes} adds to {@code changes}. */
final class ChangeDescriber {
  private static final Description ORDINARY = new Description(null, null);
  private static final Description CONTAINER = new Description("container", null);
  private static final Description LOCK = new Description("lock", null);
  private static final Description QUEUE = new Description("queue", null);
  private static final Description BARRIER = new Description("barrier", null);

  /**
   * @param recipe what the znode belongs to; null for a client's own znode
   * @param text the change in the recipe's terms; null if it is only bookkeeping
   */
  record Description(@Nullable String recipe, @Nullable String text) {}

  private final QuerySource source;
  private final State state;
  private final QueryBudget budget;

  ChangeDescriber(QuerySource source, QueryBudget budget) {
    this.source = source;
    this.state = source.view().state();
    this.budget = budget;
  }

  /**
   * @param before null if the znode was created, or the client may not read that version
   */
  Description describe(Change change, HistoryEntry entry, @Nullable Znode before) {
    ZPath path = change.path();
    Znode after = change.after();
    if (path.isRoot()) {
      return ORDINARY;
    }
    Znode node = Objects.requireNonNull(after == null ? before : after);
    LockNode lockNode = node.isEphemeral() ? LockNode.of(path, node.czxid(), state.level()) : null;
    if (lockNode != null) {
      return ofLockNode(lockNode, change);
    }
    if (isQueueItemOrFolder(path, node)) {
      return QUEUE;
    }
    if (isMasked(path, before) || isMasked(path, after)) {
      return ORDINARY; // everything below depends on the value
    }
    budget.chargeWork(node.dataLength());
    return switch (RecipeZnodes.contentOf(state.tree(), path, node)) {
      case LAST_GRANT -> LOCK;
      case BARRIER_ROUND -> BARRIER;
      case QUEUE_SETTINGS -> QUEUE;
      case EMPTY ->
          RecipeZnodes.isMarker(node.contentType().orElse(null))
              ? CONTAINER
              : ofService(path, entry, before, after, node);
      case VALUE -> ofService(path, entry, before, after, node);
    };
  }

  private static Description ofLockNode(LockNode lockNode, Change change) {
    return switch (lockNode.mode().family()) {
      case MUTEX, READ_WRITE, SEMAPHORE -> LOCK;
      case BARRIER -> BARRIER;
      case GROUP -> {
        String action =
            change.before() == null
                ? "joined"
                : change.after() == null ? "left" : "changed its data in";
        yield new Description("group", "a member " + action + " " + lockNode.lockPath());
      }
    };
  }

  private boolean isQueueItemOrFolder(ZPath path, Znode node) {
    boolean isItem = path.depth() > 2 && ItemQueue.isItem(path);
    return isItem || RecipeZnodes.isItemFolder(state.tree(), path, node);
  }

  private boolean isMasked(ZPath path, @Nullable Znode node) {
    return node != null && source.view().isMasked(path, node);
  }

  private Description ofService(
      ZPath path, HistoryEntry entry, @Nullable Znode before, @Nullable Znode after, Znode node) {
    QuerySource.Services services = source.services();
    if (!path.isWithin(services.base())) {
      return ORDINARY;
    }
    int depth = path.depth() - services.base().depth();
    if (depth < 2) {
      boolean isCreatedOrDeleted = before == null || after == null;
      return isCreatedOrDeleted && node.lifetime().equals(Lifetime.CONTAINER)
          ? CONTAINER
          : ORDINARY;
    }
    String text =
        depth == 2
            ? services.instances().describe(source.view(), path, entry.zxid(), before, after)
            : null;
    return text == null ? ORDINARY : new Description("service", text);
  }
}
