package io.quorate.state.apply;

import io.quorate.state.BarrierState;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LastGrant;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Precondition;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies commands on a {@link WaitQueue}: acquiring and releasing locks, joining and leaving
 * groups, and passing barriers.
 */
final class LockApplier {
  private final CommandContext context;
  private final ZnodeApplier znodes;

  LockApplier(CommandContext context, ZnodeApplier znodes) {
    this.context = context;
    this.znodes = znodes;
  }

  Outcome apply(Command.OfWaitQueue command) {
    return switch (command) {
      case Command.Enter enter -> enter(enter);
      case Command.EnterOnce once -> enterOnce(once);
      case Command.Leave leave -> leave(leave);
      case Command.Meet meet -> enterBarrier(meet);
    };
  }

  private Outcome enter(Command.Enter enter) {
    ZPath path = enter.lockPath();
    LockNode.Mode mode = enter.mode();
    Rejected rejection = validateEntry(path);
    if (rejection != null) {
      return rejection;
    }
    ZPath nodePath = context.authorLockNode(path);
    if (nodePath != null) {
      return reenter(nodePath, enter);
    }
    WaitQueue waitQueue = context.waitQueue(path);
    LockNode.Mode conflicting = waitQueue.conflictingMode(mode);
    if (conflicting != null) {
      return rejectOrDeny(
          ErrorCode.CONFLICT,
          path,
          path
              + " is in use as "
              + describe(conflicting)
              + ", not as "
              + describe(mode)
              + "; nothing changed");
    }
    if (enter.waitMode() == Command.WaitMode.NONE && !waitQueue.isAvailable(mode)) {
      return rejectOrDeny(
          ErrorCode.LOCKED, path, "lock " + path + " is held; the request was not queued");
    }
    Bytes data = enter.data() == null ? Bytes.EMPTY : enter.data();
    return createLockNode(path, mode, data, enter.contentType());
  }

  /** Acquires a free lock and records the grant in the lock's znode, which becomes persistent. */
  private Outcome enterOnce(Command.EnterOnce once) {
    ZPath path = once.lockPath();
    var enter =
        new Command.Enter(path, LockNode.Mode.LOCK, once.owner(), null, Command.WaitMode.NONE);
    Znode lockZnode = context.find(path);
    if (lockZnode != null
        && context.author().sessionId() != 0
        && context.authorLockNode(path) == null) {
      Rejected rejection = checkPeriod(path, lockZnode, once.periodMs());
      if (rejection != null) {
        return rejection;
      }
    }
    context.setSavepoint();
    Outcome entered = enter(enter);
    if (!(entered instanceof Outcome.Created)) {
      return entered;
    }
    Znode lock = context.existing(path);
    String owner =
        once.owner() == null ? "" : new String(once.owner().toArray(), StandardCharsets.UTF_8);
    Bytes grant = new LastGrant(context.timeMs(), owner).data();
    if (context.isOverQuota(path, 0, grant.size() - lock.dataLength())) {
      return Rejections.overQuota(path);
    }
    context.storeRecipeState(path, lock, grant, znodes.lastGrantType(path, lock));
    return entered;
  }

  private @Nullable Rejected checkPeriod(ZPath path, Znode lock, long periodMs) {
    if (!context.isAllowed(Acl.WRITE, path, lock)) {
      return Rejections.noAuth(path, "write");
    }
    Optional<LastGrant> last = LastGrant.of(lock);
    if (last.isEmpty() && lock.dataLength() > 0) {
      return rejectOrDeny(
          ErrorCode.CONFLICT,
          path,
          "znode " + path + " has other data, so it cannot store the time of the last grant");
    }
    return last.filter(grant -> grant.isWithinPeriod(periodMs, context.timeMs())).isPresent()
        ? rejectOrDeny(ErrorCode.DONE, path, "lock " + path + " was already granted in this period")
        : null;
  }

  /** Hides the state of a wait queue from a client that has no permission to join it. */
  private Rejected rejectOrDeny(ErrorCode code, ZPath path, String detail) {
    Znode node = context.find(path);
    return node == null || context.isAllowedWithoutCost(Acl.CREATE, path, node)
        ? Rejected.of(code, path, detail)
        : Rejections.noAuth(path, "create children of");
  }

  private @Nullable Rejected validateEntry(ZPath path) {
    return path.isRoot()
        ? Rejected.of(
            ErrorCode.BADARGUMENTS, path, "the root znode cannot be a lock, group or barrier")
        : context.author().sessionId() == 0
            ? Rejected.of(
                ErrorCode.BADARGUMENTS, path, "a lock, group or barrier requires a session")
            : null;
  }

  private Outcome createLockNode(
      ZPath path, LockNode.Mode mode, Bytes data, @Nullable String contentType) {
    Rejected rejection =
        context.level() >= FormatLevel.FOLDER_ACLS
            ? znodes.createInheritingPath(path)
            : znodes.createRecipePath(path);
    if (rejection != null) {
      return rejection;
    }
    long session = context.author().sessionId();
    return znodes.create(
        new Command.Create(
            path,
            mode.prefix(session),
            Command.Naming.SEQUENTIAL,
            data,
            contentType,
            context.existing(path).acl(),
            new Lifetime.Ephemeral(session),
            Command.Parents.REQUIRED));
  }

  /**
   * Handles a session that already has a lock node in the queue. Only the node's data may change.
   */
  private Outcome reenter(ZPath nodePath, Command.Enter enter) {
    Znode node = context.existing(nodePath);
    LockNode lockNode = LockNode.of(nodePath, node.czxid());
    if (lockNode == null || !lockNode.mode().equals(enter.mode())) {
      return Rejected.of(
          ErrorCode.CONFLICT,
          enter.lockPath(),
          "session already holds or awaits "
              + enter.lockPath()
              + " as "
              + (lockNode == null ? nodePath.name() : describe(lockNode.mode()))
              + "; release it first to acquire it as "
              + describe(enter.mode()));
    }
    if (enter.data() == null
        || node.data().equals(Optional.of(enter.data()))
            && node.contentType().equals(Optional.ofNullable(enter.contentType()))) {
      return new Outcome.Found(nodePath, null, null, node.stat());
    }
    context.spend(CommandContext.costOf(nodePath));
    Rejected overBudget = context.checkBudget();
    return overBudget == null
        ? znodes.setOwnData(
            lockNode,
            new Command.SetData(nodePath, enter.data(), enter.contentType(), Precondition.NONE))
        : overBudget;
  }

  static String describe(LockNode.Mode mode) {
    return switch (mode.kind()) {
      case LOCK -> "an exclusive lock";
      case READ -> "the shared side of a shared lock";
      case WRITE -> "the write side of a shared lock";
      case PERMIT -> "a lock with " + mode.limit() + " permits";
      case LATCH -> "a group's member that may lead";
      case MEMBER -> "a group's member that never leads";
      case PARTY -> "a barrier for " + mode.limit();
    };
  }

  private Outcome leave(Command.Leave leave) {
    ZPath nodePath = context.authorLockNode(leave.lockPath());
    if (nodePath == null) {
      return Rejected.of(
          ErrorCode.NOTHELD,
          leave.lockPath(),
          "session neither holds nor awaits " + leave.lockPath());
    }
    context.remove(nodePath, context.existing(nodePath));
    return new Outcome.Deleted(nodePath, 1);
  }

  // Barriers. The barrier znode's data holds the highest fencing token that has been released.

  /**
   * Enters a barrier, or checks whether the session may pass. The party that trips the barrier
   * passes immediately. The others pass on their next request, which deletes their lock nodes.
   */
  private Outcome enterBarrier(Command.Meet meet) {
    ZPath path = meet.lockPath();
    var mode = new LockNode.Mode(LockNode.Kind.PARTY, meet.parties());
    Rejected rejection = validateBarrier(path, mode);
    if (rejection != null) {
      return rejection;
    }
    ZPath nodePath = context.authorLockNode(path);
    if (nodePath == null) {
      Outcome outcome = createLockNode(path, mode, Bytes.EMPTY, null);
      if (!(outcome instanceof Outcome.Created created)) {
        return outcome;
      }
      nodePath = created.path();
    }
    forgetCopiedRound(path);
    Znode barrier = context.existing(path);
    long fencingToken = context.existing(nodePath).czxid();
    if (fencingToken > BarrierState.releasedUpTo(barrier)) {
      long trippingToken = context.waitQueue(path).trippingToken(mode);
      if (trippingToken < 0) {
        return new Outcome.Found(nodePath, null, null, context.existing(nodePath).stat());
      }
      storeRound(path, barrier, BarrierState.data(trippingToken));
    }
    context.remove(nodePath, context.existing(nodePath));
    return new Outcome.Deleted(nodePath, 1);
  }

  /**
   * Clears a released fencing token that is larger than the zxid that wrote it. It comes from
   * another cluster, and would let every party pass.
   */
  private void forgetCopiedRound(ZPath path) {
    Znode barrier = context.existing(path);
    if (context.level() >= FormatLevel.COPIED_RECIPES
        && BarrierState.releasedUpTo(barrier) > barrier.mzxid()) {
      storeRound(path, barrier, Bytes.EMPTY);
    }
  }

  private void storeRound(ZPath path, Znode barrier, Bytes data) {
    String marker =
        RecipeZnodes.isRecipeContainer(barrier) ? context.marker(RecipeZnodes.MARKER) : null;
    context.replace(
        path, barrier, barrier.withData(data, marker, context.zxid(), context.timeMs()));
  }

  private @Nullable Rejected validateBarrier(ZPath path, LockNode.Mode mode) {
    Rejected rejection = validateEntry(path);
    if (rejection != null) {
      return rejection;
    }
    Znode lockZnode = context.find(path);
    boolean authorizeFirst = context.level() >= FormatLevel.RECIPE_PERMISSIONS;
    if (authorizeFirst && lockZnode != null && !context.isAllowed(Acl.WRITE, path, lockZnode)) {
      return Rejections.noAuth(path, "write");
    }
    LockNode.Mode conflicting = context.waitQueue(path).conflictingMode(mode);
    if (conflicting != null) {
      return Rejected.of(
          ErrorCode.CONFLICT,
          path,
          path
              + " is in use as "
              + describe(conflicting)
              + ", not as "
              + describe(mode)
              + "; nothing changed");
    }
    if (!authorizeFirst && lockZnode != null && !context.isAllowed(Acl.WRITE, path, lockZnode)) {
      return Rejections.noAuth(path, "write");
    }
    return lockZnode != null
            && lockZnode.dataLength() > 0
            && BarrierState.releasedUpTo(lockZnode) == 0
        ? Rejected.of(
            ErrorCode.CONFLICT, path, "znode " + path + " has other data and is not a barrier")
        : null;
  }
}
