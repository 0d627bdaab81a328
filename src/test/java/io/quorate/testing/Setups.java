package io.quorate.testing;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetupMode;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;

/** Builds the commands of setups. */
public final class Setups {
  private Setups() {}

  /** Returns a setup of {@code changes}, which is conditional on {@code roots} in {@code state}. */
  public static ApplySetup of(
      State state, List<ZPath> roots, SetupMode mode, List<? extends Command> changes) {
    var scope = new SetupScope(roots);
    return new ApplySetup(
        scope,
        scope.hashOf(state),
        mode,
        only(Command.OfPolicy.class, changes),
        only(Command.OfRules.class, changes),
        only(Command.Create.class, changes),
        only(Command.SetQueue.class, changes),
        List.of());
  }

  /** Returns a setup that is conditional on nothing. */
  public static ApplySetup of(SetupMode mode, List<? extends Command> changes) {
    return of(State.initial(ClusterSettings.DEFAULT), List.of(), mode, changes);
  }

  public static Command.Create folder(ZPath path) {
    return new Command.Create(
        path.parent(),
        path.name(),
        Command.Naming.EXACT,
        Bytes.EMPTY,
        FolderType.CONTENT_TYPE,
        Acl.UNSPECIFIED,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private static <C> List<C> only(Class<C> kind, List<? extends Command> changes) {
    return changes.stream().filter(kind::isInstance).map(kind::cast).toList();
  }
}
