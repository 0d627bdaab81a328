package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.GrantChanges;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Policies;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Applies the commands that set and remove {@link Policies}. */
final class PolicyApplier {
  private final CommandContext context;
  private final StateDraft draft;

  PolicyApplier(CommandContext context, StateDraft draft) {
    this.context = context;
    this.draft = draft;
  }

  Outcome apply(Command.OfPolicy command) {
    return switch (command) {
      case Command.SetPolicy set -> set(set);
      case Command.ChangeGrants change -> change(change);
      case Command.RemovePolicy remove -> remove(remove.path());
    };
  }

  private Outcome set(Command.SetPolicy set) {
    Rejected rejection = authorize(set.path());
    if (rejection != null) {
      return rejection;
    }
    List<Acl.Entry> grants = context.resolveAcl(set.grants());
    return grants.isEmpty()
        ? invalidGrants(set)
        : storeWithinLimits(
            draft.policies.with(new Policies.Policy(set.path(), new Acl(grants))), set.path());
  }

  /** Applies the authorized changes of a setup in linear time. None may use the auth scheme. */
  Outcome applyAll(List<Command.OfPolicy> changes) {
    for (Command.OfPolicy change : changes) {
      if (change instanceof Command.SetPolicy set && context.resolveAcl(set.grants()).isEmpty()) {
        return invalidGrants(set);
      }
    }
    return changes.isEmpty()
        ? Outcome.DONE
        : storeWithinLimits(draft.policies.withAll(changes), null);
  }

  private Rejected invalidGrants(Command.SetPolicy set) {
    return Rejections.invalidAcl(
        set.path(),
        set.grants(),
        context.level(),
        "the grants are empty, malformed or too long, or use the auth scheme without an"
            + " authenticated identity");
  }

  private Outcome storeWithinLimits(Policies changed, @Nullable ZPath path) {
    boolean fullCapacity =
        context.level() < FormatLevel.OPERATOR_POLICY_RESERVE
            || context.author().identities().contains(Identity.SUPER);
    if (!changed.areWithinLimits(draft.policies, fullCapacity)) {
      return Rejected.of(
          ErrorCode.TOOLARGE,
          path,
          "policy limit exceeded: the cluster allows "
              + Policies.MAX_COUNT
              + " policies with "
              + Policies.MAX_CHARS
              + " characters"
              + (fullCapacity ? "" : ", half of that for non-operators")
              + ": remove some, or grant to groups");
    }
    return store(changed);
  }

  private Outcome change(Command.ChangeGrants change) {
    Rejected rejection = authorize(change.path());
    if (rejection != null) {
      return rejection;
    }
    Acl.Entry unknown = GrantChanges.findUnknownGrantee(change, draft.policies).orElse(null);
    if (unknown != null) {
      return Rejected.of(
          ErrorCode.NONODE,
          change.path(),
          unknown.scheme()
              + ":"
              + unknown.id()
              + " has no grant at "
              + change.path()
              + ", so nothing was changed; list the policies to find its grants");
    }
    return set(new Command.SetPolicy(change.path(), GrantChanges.apply(change, draft.policies)));
  }

  private Outcome remove(ZPath path) {
    Rejected rejection = authorize(path);
    if (rejection != null) {
      return rejection;
    }
    return draft.policies.at(path) == null
        ? Rejected.of(ErrorCode.NONODE, path, "there is no policy at " + path)
        : store(draft.policies.without(path));
  }

  private @Nullable Rejected authorize(ZPath path) {
    if (context.level() < FormatLevel.POLICIES) {
      return Rejected.of(
          ErrorCode.UNIMPLEMENTED,
          path,
          "a member of the group runs a build that knows no policies");
    }
    return draft.state().isAllowedAt(Acl.ADMIN, context.author().identities(), path)
        ? null
        : Rejections.noAuth(path, "administer");
  }

  private Outcome store(Policies changed) {
    draft.policies = changed;
    context.consumeZxid();
    return Outcome.DONE;
  }
}
