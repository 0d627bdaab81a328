package io.quorate.protocol.zookeeper;

import io.quorate.state.LockNode;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the watch that Curator's {@code LeaderLatch} sets on the preceding candidate.
 * Stateless.
 *
 * <p>The latch reacts only to a deletion, and does not set the watch again after another event. Its
 * own nodes never change, but those of HTTP and WebSocket members do.
 */
final class LatchWatches {
  private LatchWatches() {}

  /**
   * Whether {@code node} is an HTTP or WebSocket candidate whose immediate successor belongs to
   * {@code session}.
   *
   * @param state may already lack {@code node}
   */
  static boolean isPredecessor(ZPath path, @Nullable Znode node, long session, State state) {
    if (node == null || !node.isEphemeral() || !LockNode.hasSessionPrefix(path)) {
      return false;
    }
    LockNode member = LockNode.of(path, node.czxid());
    if (member == null || !member.mode().equals(LockNode.Mode.LATCH)) {
      return false;
    }
    LockNode successor = WaitQueue.of(state, member.lockPath()).candidateAfter(node.czxid());
    return successor != null
        && successor.znodeIn(state) instanceof Znode successorNode
        && successorNode.ephemeralOwner() == session;
  }
}
