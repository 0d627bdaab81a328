package io.quorate.server.monitoring;

import static java.util.Map.entry;

import io.quorate.state.Command;
import java.util.Map;
import java.util.Objects;

/**
 * The published names of commands: the {@code kind} of metrics and spans, and the operation in the
 * audit log. A name stays when its record is renamed.
 */
public final class CommandNames {
  private static final Map<Class<? extends Command>, String> NAMES =
      Map.ofEntries(
          entry(Command.Create.class, "Create"),
          entry(Command.Put.class, "Put"),
          entry(Command.SetData.class, "SetData"),
          entry(Command.Delete.class, "Delete"),
          entry(Command.DeleteTree.class, "DeleteTree"),
          entry(Command.SetAcl.class, "SetAcl"),
          entry(Command.Check.class, "Check"),
          entry(Command.Read.class, "Read"),
          entry(Command.Multi.class, "Multi"),
          entry(Command.Transaction.class, "Transaction"),
          entry(Command.Guarded.class, "Guarded"),
          entry(Command.Enter.class, "Enter"),
          entry(Command.EnterOnce.class, "EnterOnce"),
          entry(Command.Leave.class, "Leave"),
          entry(Command.Meet.class, "Meet"),
          entry(Command.AddItem.class, "AddItem"),
          entry(Command.TakeItems.class, "TakeItems"),
          entry(Command.Done.class, "Done"),
          entry(Command.Lend.class, "Lend"),
          entry(Command.ReturnItem.class, "ReturnItem"),
          entry(Command.EndLease.class, "EndLease"),
          entry(Command.Requeue.class, "Requeue"),
          entry(Command.SetQueue.class, "SetQueue"),
          entry(Command.Count.class, "Count"),
          entry(Command.Advance.class, "Advance"),
          entry(Command.SetLifetime.class, "SetLifetime"),
          entry(Command.Sequence.class, "Sequence"),
          entry(Command.OpenSession.class, "OpenSession"),
          entry(Command.AttachSession.class, "AttachSession"),
          entry(Command.CloseSession.class, "CloseSession"),
          entry(Command.ExpireSession.class, "ExpireSession"),
          entry(Command.Reap.class, "Reap"),
          entry(Command.Configure.class, "Configure"),
          entry(Command.NewTerm.class, "NewTerm"),
          entry(Command.Fence.class, "Fence"),
          entry(Command.SetPolicy.class, "SetPolicy"),
          entry(Command.ChangeGrants.class, "ChangeGrants"),
          entry(Command.RemovePolicy.class, "RemovePolicy"),
          entry(Command.SetRules.class, "SetRules"),
          entry(Command.RemoveRules.class, "RemoveRules"),
          entry(Command.ApplySetup.class, "ApplySetup"),
          entry(Command.Promote.class, "Promote"),
          entry(Command.PurgeZnodes.class, "PurgeZnodes"),
          entry(Command.PurgeKeys.class, "PurgeKeys"),
          entry(Command.RaiseLevel.class, "RaiseLevel"),
          entry(Command.Migrate.class, "Migrate"),
          entry(Command.OfKeys.class, "OfKeys"),
          entry(Command.Joint.class, "Joint"),
          entry(Command.KeySteps.class, "KeySteps"),
          entry(Command.Audit.class, "Audit"));

  private CommandNames() {}

  public static String of(Command command) {
    return ofKind(command.getClass());
  }

  /** Returns the name of one of the records that implement {@link Command}. */
  public static String ofKind(Class<?> kind) {
    return Objects.requireNonNull(NAMES.get(kind));
  }
}
