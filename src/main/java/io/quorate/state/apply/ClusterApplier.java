package io.quorate.state.apply;

import io.quorate.state.ClusterSettings;
import io.quorate.state.ClusterSettings.Access;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.tree.ZooVector;

/** Applies cluster-wide commands: settings, terms, batch fences and the format level. */
final class ClusterApplier {
  private final CommandContext context;
  private final StateDraft draft;

  ClusterApplier(CommandContext context, StateDraft draft) {
    this.context = context;
    this.draft = draft;
  }

  /**
   * Rejects settings that would undo a change made since they were read. The rejection is
   * retriable, so the proposer can read again and submit with the same idempotency key.
   */
  Outcome validate(Command.OfCluster command) {
    boolean isOutdated =
        draft.level >= FormatLevel.SETTINGS_REVISIONS
            && command instanceof Command.Configure configure
            && configure.settings().revision() > 0
            && configure.settings().revision() < draft.settings.revision();
    return isOutdated
        ? Outcome.Rejected.of(
            ErrorCode.THROTTLEDOP, null, "the cluster settings were changed concurrently; retry")
        : Outcome.DONE;
  }

  void apply(Command.OfCluster command) {
    switch (command) {
      case Command.Configure configure -> {
        draft.settings =
            nextSettings(configure.settings()).withAccess(nextAccess(configure.settings()));
        updatePolicies();
        draft.history = draft.history.trimmedTo(draft.settings.historyLimits());
      }
      case Command.NewTerm term -> draft.term = Math.max(draft.term, term.term());
      case Command.Fence fence -> draft.nextBatches = applyFence(fence);
      case Command.RaiseLevel raise -> raiseLevel(raise.level());
      case Command.Audit audit -> {} // each member compares its own digest
    }
  }

  private Access nextAccess(ClusterSettings settings) {
    Access current = draft.settings.access();
    boolean isOverruled =
        settings.revision() == ClusterSettings.BOOTSTRAP_REVISION && current != Access.UNSET;
    return isOverruled || settings.access() == Access.UNSET ? current : settings.access();
  }

  /** Takes a zxid like any change of permissions, unless an ensemble assigns the zxids. */
  private void updatePolicies() {
    if (draft.policies.isClosed() != draft.settings.isClosed() && !draft.migration.isReadOnly()) {
      context.consumeZxid();
    }
    draft.derivePolicies();
  }

  private ClusterSettings nextSettings(ClusterSettings settings) {
    ClusterSettings current = draft.settings;
    return settings.revision() == ClusterSettings.BOOTSTRAP_REVISION && current.revision() > 0
        ? current
        : settings.withRevision(current.revision() + 1);
  }

  /**
   * Throws if this build does not support {@code level}, since it cannot apply that level's rules.
   */
  private void raiseLevel(int level) {
    if (level > FormatLevel.NEWEST) {
      throw new IllegalStateException(
          "the cluster uses format level "
              + level
              + ", but this build supports only up to "
              + FormatLevel.NEWEST
              + ": upgrade this member to the version of the other members");
    }
    if (level > draft.level) {
      draft.level = level;
      draft.tree.resetTo(draft.tree.tree().withDigestFunction(FormatLevel.digestFunction(level)));
    }
  }

  private ZooVector<Integer, State.NextBatch> applyFence(Command.Fence fence) {
    State.NextBatch nextBatch = draft.nextBatches.get(fence.member());
    boolean alreadyFenced =
        nextBatch != null
            && (nextBatch.boot() > fence.boot()
                || nextBatch.boot() == fence.boot() && nextBatch.next() >= fence.next());
    return alreadyFenced
        ? draft.nextBatches
        : draft.nextBatches.put(fence.member(), new State.NextBatch(fence.boot(), fence.next()));
  }
}
