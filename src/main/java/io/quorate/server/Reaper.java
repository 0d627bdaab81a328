package io.quorate.server;

import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.MirroredTree;
import io.quorate.state.State;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZooVector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds empty container znodes and expired TTL znodes by the leader's clock, including the TTL
 * znodes that implement queue leases and delays. Each round scans a limited number and resumes
 * where the previous one stopped. Not thread-safe.
 *
 * <p>An empty container gets a grace period, because a leader election may be briefly without a
 * candidate znode. Above a quota it gets none, since it takes the reserve of the next one.
 */
final class Reaper {
  /**
   * Maximum number of commands that one round returns. Clients must not be able to create TTL
   * znodes faster than 10 rounds per second delete them.
   */
  static final int MAX_COMMANDS_PER_ROUND = 1_000;

  /**
   * Maximum number of containers that one round scans; the same limit applies to expired TTL
   * znodes.
   */
  private static final int MAX_SCANNED_PER_ROUND = 10_000;

  private final Clock clock;
  private final ZxidTimeline zxidTimeline;
  private State.Reapable ttlPosition = State.Reapable.FIRST;
  private State.Reapable containerPosition = State.Reapable.FIRST_CONTAINER;
  private boolean containersFirst;

  /**
   * @param containerDelay how long a container remains after its last child is deleted
   */
  Reaper(Clock clock, Duration containerDelay) {
    this.clock = clock;
    this.zxidTimeline = new ZxidTimeline(containerDelay.toMillis());
  }

  /**
   * Returns the commands that reap the znodes that are due. Each condition is checked again at
   * apply time.
   */
  List<Command> findExpired(State state) {
    if (!MigrationGate.ordersWrites(state)) {
      return List.of();
    }
    var round = new Round(state);
    containersFirst = !containersFirst; // alternate, so that neither kind starves the other
    if (containersFirst) {
      containerPosition = round.scan(containerPosition);
    }
    ttlPosition = round.scan(ttlPosition);
    if (!containersFirst) {
      containerPosition = round.scan(containerPosition);
    }
    return round.commands;
  }

  private final class Round {
    final List<Command> commands = new ArrayList<>();
    private final State state;
    private final long nowMs;
    private final long gracePeriodZxid;
    private final @Nullable ZPath mirrorRoot;

    Round(State state) {
      this.state = state;
      nowMs = Math.max(clock.wallMs(), state.timeMs());
      gracePeriodZxid = zxidTimeline.sample(clock.monotonicMs(), state.zxid());
      mirrorRoot = MirroredTree.root(state).orElse(null);
    }

    /**
     * Scans either containers or expired TTL znodes. A TTL znode that has children is skipped.
     *
     * @param after the position at which the previous round stopped
     * @return the position at which the next round resumes
     */
    State.Reapable scan(State.Reapable after) {
      boolean containers = after.expiryMs() == State.Reapable.NO_EXPIRY;
      ZooVector.Cursor<State.Reapable, ZPath> cursor = state.reapable().after(after);
      State.Reapable last = after;
      for (int scanned = 0;
          scanned < MAX_SCANNED_PER_ROUND && commands.size() < MAX_COMMANDS_PER_ROUND;
          scanned++) {
        if (!cursor.next() || !containers && cursor.key().expiryMs() >= nowMs) {
          return containers ? State.Reapable.FIRST_CONTAINER : State.Reapable.FIRST;
        }
        last = cursor.key();
        ZPath path = cursor.value();
        if (isDue(path, state.find(path), containers)) {
          commands.add(
              ItemQueue.isLeasedOrDelayed(path)
                  ? new Command.EndLease(path)
                  : new Command.Reap(path));
        }
      }
      return last;
    }

    private boolean isDue(ZPath path, @Nullable Znode node, boolean container) {
      if (node == null || !State.isDueForReaping(node, nowMs)) {
        return false;
      }
      boolean isMirrored = mirrorRoot != null && MirroredTree.isMirrored(mirrorRoot, path);
      return !isMirrored && !(container && keepsContainer(path, node));
    }

    private boolean keepsContainer(ZPath path, Znode node) {
      boolean isInGracePeriod = node.pzxid() > gracePeriodZxid;
      return (isInGracePeriod && !isAboveQuota(path)) || isGrantedRoot(path);
    }

    private boolean isAboveQuota(ZPath path) {
      var sets = new ArrayList<RuleSet>();
      state.rules().forEachQuota(path, sets::add);
      return sets.stream()
          .anyMatch(set -> set.quota().isCountExceededBy(state.quotaUsage().of(set)));
    }

    /** A policy grants nothing at its parent, so its clients could not create this znode again. */
    private boolean isGrantedRoot(ZPath path) {
      return state.policies().isClosed() && state.policies().at(path) != null;
    }
  }
}
