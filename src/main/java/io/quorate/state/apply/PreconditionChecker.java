package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Precondition;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Evaluates the {@link Precondition}s of one command. */
final class PreconditionChecker {
  private final CommandContext context;

  /** Wait queue views by path. Allocated lazily, since most commands need none. */
  private @Nullable Map<ZPath, WaitQueue> waitQueues;

  /** The znodes on whose version the command depends. Allocated lazily. */
  private @Nullable Set<ZPath> versionConditions;

  /** The locks whose fencing tokens have passed a condition. Allocated lazily. */
  private @Nullable NavigableSet<String> heldLocks;

  PreconditionChecker(CommandContext context) {
    this.context = context;
  }

  /** Records a condition that guards the rest of the command. */
  void recordCondition(ZPath path, Precondition precondition) {
    if (precondition instanceof Precondition.Version(int version) && version != -1) {
      addVersionCondition(path);
    }
  }

  private void addVersionCondition(ZPath path) {
    if (versionConditions == null) {
      versionConditions = new LinkedHashSet<>();
    }
    versionConditions.add(path);
  }

  /** Records the condition of an operation in a transaction. */
  void recordConditionOf(Command.Op op) {
    switch (op) {
      case Command.Check check ->
          recordCondition(op.path(), new Precondition.Version(check.version()));
      case Command.SetData set -> recordCondition(op.path(), set.precondition());
      // A restore accepts any version, but must not satisfy a writer that has read an earlier one.
      case Command.Put put when put.precondition() instanceof Precondition.Present ->
          addVersionCondition(op.path());
      case Command.Put put -> recordCondition(op.path(), put.precondition());
      default -> {}
    }
  }

  boolean hasVersionCondition(ZPath path) {
    return versionConditions != null && versionConditions.contains(path);
  }

  /** Whether the command is fenced by a lock at or below {@code path}, which is not the root. */
  boolean holdsLockWithin(ZPath path) {
    String prefix = path + "/";
    String next = heldLocks == null ? null : heldLocks.ceiling(prefix);
    return next != null && next.startsWith(prefix);
  }

  private void addHeldLock(ZPath path) {
    if (heldLocks == null) {
      heldLocks = new TreeSet<>();
    }
    heldLocks.add(path + "/");
  }

  /**
   * Whether the author may evaluate a condition on {@code node}. A client that may lock learns
   * nothing new from its fencing token, and needs it on a lock that another client has restricted.
   */
  boolean isAllowed(Command.Condition condition, Znode node) {
    return condition.precondition() instanceof Precondition.CheckedAcl
        || condition.precondition() instanceof Precondition.CheckedPolicy
        || context.isAllowed(Acl.READ, condition.path(), node)
        || (condition.precondition() instanceof Precondition.Holding
            && context.level() >= FormatLevel.CLAIMED_CONTAINERS
            && context.isAllowed(Acl.CREATE, condition.path(), node));
  }

  /** The part of a znode whose version or ETag is compared. */
  private enum Target {
    DATA,
    ACL
  }

  /**
   * Checks {@code precondition} against the znode's data, and returns the rejection or null.
   *
   * @param node null if the znode does not exist
   */
  @Nullable Rejected check(ZPath path, @Nullable Znode node, Precondition precondition) {
    return check(path, node, precondition, Target.DATA);
  }

  /** Like {@link #check}, against the ACL of an existing znode. */
  @Nullable Rejected checkAcl(ZPath path, Znode node, Precondition precondition) {
    return check(path, node, precondition, Target.ACL);
  }

  private @Nullable Rejected check(
      ZPath path, @Nullable Znode node, Precondition precondition, Target target) {
    switch (precondition) {
      case Precondition.None none -> {
        return null;
      }
      case Precondition.Absent absent -> {
        return node == null
            ? null
            : new Rejected(ErrorCode.NODEEXISTS, path, path + " exists", true);
      }
      case Precondition.Present present -> {
        return node == null ? Rejections.missing(path, precondition) : null;
      }
      case Precondition.OneOf oneOf -> {
        if (node == null) {
          return Rejections.missing(path, precondition);
        }
        String etag =
            target == Target.ACL ? Precondition.Etags.acl(node) : Precondition.Etags.data(node);
        boolean matches =
            target == Target.ACL
                ? oneOf.etags().contains(etag)
                : Precondition.Etags.anyMatches(oneOf.etags(), node, context.level());
        if (matches) {
          return null;
        }
        String detail = path + " has changed: its ETag is \"" + etag + "\"";
        if (target != Target.ACL
            && context.level() >= FormatLevel.COMPOUND_ETAGS
            && oneOf.etags().stream()
                .anyMatch(sent -> sent.endsWith(Precondition.Etags.LISTING_SUFFIX))) {
          detail += "; send the ETag of the data, not that of a listing";
        }
        return new Rejected(ErrorCode.BADVERSION, path, detail, true);
      }
      case Precondition.Holding holding -> {
        WaitQueue waitQueue = waitQueue(path);
        boolean isHeld =
            waitQueue
                .find(holding.fencingToken())
                .filter(
                    context.level() >= FormatLevel.HOLDERS_ONLY
                        ? waitQueue::isHolder
                        : waitQueue::isGranted)
                .isPresent();
        if (isHeld) {
          addHeldLock(path);
          return null;
        }
        // The detail must end with the token: a cached rejection stores it nowhere else.
        return new Rejected(
            ErrorCode.FENCED,
            path,
            "stale fencing token: "
                + path
                + " is not held with token 0x"
                + Long.toHexString(holding.fencingToken()),
            true);
      }
      case Precondition.CheckedAcl checked -> {
        return checked.holdsFor(node)
            ? null
            : Rejected.of(
                ErrorCode.CONFLICT,
                path,
                "another client has just created "
                    + path
                    + " or changed its ACL; send the request again, with a new Idempotency-Key if it has one");
      }
      case Precondition.CheckedPolicy checked -> {
        return checked.equals(Precondition.CheckedPolicy.of(context.policies(), path))
            ? null
            : new Rejected(
                ErrorCode.BADVERSION,
                path,
                "the policy of " + path + " has changed; read it again",
                true);
      }
      case Precondition.Version version -> {
        if (node == null) {
          return Rejections.missing(path, precondition);
        }
        int actual = target == Target.ACL ? node.aversion() : node.version();
        return version.version() == -1 || version.version() == actual
            ? null
            : new Rejected(
                ErrorCode.BADVERSION,
                path,
                path + " has version " + actual + ", not " + version.version(),
                true);
      }
    }
  }

  /**
   * Returns the wait queue that a condition refers to. A transaction may check the last of 10,000
   * permits 100,000 times, so conditions share one view while the tree is unchanged.
   */
  private WaitQueue waitQueue(ZPath path) {
    if (context.hasChanged()) {
      return context.waitQueue(path);
    }
    if (waitQueues == null) {
      waitQueues = new LinkedHashMap<>();
    }
    return waitQueues.computeIfAbsent(path, context::waitQueue);
  }
}
