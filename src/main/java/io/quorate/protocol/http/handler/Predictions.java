package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.State;
import io.quorate.state.tree.Znode;
import java.util.function.Supplier;

/** Admits the prediction of a write as {@link RequestWork}, by the znodes that it changes. */
final class Predictions {
  /** A new znode, its part of the copied tree nodes, its change and its outcome. */
  private static final int CHANGE_BYTES = 300;

  private int changeCount;
  private long replacedBytes;

  private Predictions() {}

  /** Runs {@code prediction}, and keeps the memory of the state that it returns reserved. */
  static <T> T run(Command command, State state, Supplier<T> prediction) {
    var size = new Predictions();
    CommandTraversal.leaves(command).forEach(leaf -> size.add(leaf, state));
    long changeBytes = (long) size.changeCount * CHANGE_BYTES;
    RequestWork.reserve(changeBytes);
    if (size.changeCount > 1) { // the prediction of a single write never waits
      RequestWork.reserveUpTo(size.replacedBytes);
    }
    return RequestWork.compute(changeBytes, prediction);
  }

  private void add(Command leaf, State state) {
    changeCount++;
    if (leaf instanceof Command.Op op && state.find(op.path()) instanceof Znode node) {
      replacedBytes += node.dataLength();
    }
    if (leaf instanceof Command.Requeue requeue) {
      changeCount += 2 * requeue.items().size();
    }
    boolean isRecursive =
        leaf instanceof Command.DeleteTree
            || (leaf instanceof Command.SetAcl set && set.recursive());
    if (isRecursive && leaf instanceof Command.Op op) {
      long maxCount = state.settings().maxDeleteTree();
      state
          .tree()
          .forEachBelow(
              op.path(),
              null,
              (path, node) -> {
                replacedBytes += node.dataLength();
                return ++changeCount < maxCount;
              });
    }
  }
}
