package io.quorate.state;

import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.List;

/** Selects the items of an {@link ItemQueue} that a {@link Command.Requeue} moves. */
public final class ReadyItems {
  private static final int MAX_BATCH_ITEMS = 1_000;

  /** Of data and paths. It keeps a batch within the work budget of a command. */
  private static final int MAX_BATCH_BYTES = 2 << 20;

  private ReadyItems() {}

  /** Clients may create their own znodes in a queue. Those are not items and are never moved. */
  public static boolean isItem(String name, Znode node) {
    return ItemQueue.isItemName(name) && node.numChildren() == 0 && !node.isEphemeral();
  }

  /** An item gets a new czxid whenever it enters the ready folder. */
  public static boolean isReadySince(Znode item, long zxid) {
    return item.czxid() <= zxid;
  }

  /**
   * Returns the command for the first items that have been ready since {@code untilZxid}. Takes
   * O(n) time in the number of later items.
   */
  public static Command.Requeue nextBatch(State state, ZPath from, ZPath to, long untilZxid) {
    List<String> names = new ArrayList<>();
    long pathChars = from.toString().length() + (long) to.toString().length();
    long bytes = 0;
    ZnodeTree.ChildCursor children = state.tree().children(ItemQueue.readyFolder(from));
    while (names.size() < MAX_BATCH_ITEMS && bytes < MAX_BATCH_BYTES && children.next()) {
      Znode node = children.node();
      if (isItem(children.name(), node) && isReadySince(node, untilZxid)) {
        names.add(children.name());
        bytes += node.dataLength() + pathChars;
      }
    }
    return new Command.Requeue(from, to, names, untilZxid);
  }
}
