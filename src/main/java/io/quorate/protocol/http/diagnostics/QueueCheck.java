package io.quorate.protocol.http.diagnostics;

import io.quorate.state.ItemQueue;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZnodeTree;
import java.util.Set;
import java.util.TreeSet;

/** The check for queues that reject new items. */
final class QueueCheck {
  private QueueCheck() {}

  static void run(Inspection inspection, long nowMs, Findings findings) {
    var full = new BlockageList(inspection);
    for (ZPath queue : findNonEmptyQueues(inspection.state().tree())) {
      ItemQueue.Depth depth = ItemQueue.depth(inspection.state(), queue).orElseThrow();
      int items = depth.ready() + depth.taken() + depth.delayed();
      if (items >= depth.config().maxItems()) {
        full.add(
            queue,
            items,
            () -> describe(queue, depth, nowMs),
            "start or add consumers, or raise its maxItems");
      }
    }
    full.reportTo(findings, "full queues", "queues");
  }

  /** Decodes the paths of only the znodes that have children. */
  private static Set<ZPath> findNonEmptyQueues(ZnodeTree tree) {
    var queues = new TreeSet<ZPath>();
    tree.forEachMatching(
        node -> node.numChildren() > 0,
        (path, node) -> {
          if (!path.isRoot() && RecipeZnodes.isItemFolder(tree, path, node)) {
            queues.add(path.parent());
          }
        });
    return queues;
  }

  private static String describe(ZPath queue, ItemQueue.Depth depth, long nowMs) {
    String backlog =
        depth.oldestMs() == 0
            ? ""
            : "; the oldest has waited " + BlockageList.formatAge(nowMs - depth.oldestMs());
    return "the queue %s is full and rejects new items (%d ready, %d taken, %d delayed%s)"
        .formatted(queue, depth.ready(), depth.taken(), depth.delayed(), backlog);
  }
}
