package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the limit on the length of a new path, which apply enforces for all protocols. */
class PathLengthTest {
  private static final ZPath TOO_LONG = ZPath.ROOT.child("n".repeat(16_384));

  private final StateMachineFixture machine = new StateMachineFixture();

  @Test
  void noCommandCreatesAPathThatIsTooLong() {
    machine.apply(new Command.RaiseLevel(FormatLevel.PATH_LENGTH_LIMIT));
    machine.openSessions(1);
    List<Command> commands =
        List.of(
            put(TOO_LONG),
            put(ZPath.of("/parent" + TOO_LONG)),
            new Command.Count(TOO_LONG, 1, Command.CountMode.ADD),
            new Command.Enter(TOO_LONG, LockNode.Mode.LOCK, null, null, Command.WaitMode.WAITS),
            new Command.AddItem(TOO_LONG, Bytes.EMPTY, null, 0, 0));
    int size = machine.state.tree().size();

    for (Command command : commands) {
      assertThat(machine.applyAs(1, command))
          .isInstanceOfSatisfying(
              Outcome.Rejected.class, rejected -> assertThat(rejected.detail()).contains("16384"));
    }

    assertThat(machine.state.tree().size()).isEqualTo(size);
  }

  @Test
  void pathOfAnEarlierLevelIsReadWrittenAndDeleted() {
    machine.apply(new Command.RaiseLevel(FormatLevel.PATH_LENGTH_LIMIT - 1));
    machine.apply(put(TOO_LONG));

    machine.apply(new Command.RaiseLevel(FormatLevel.PATH_LENGTH_LIMIT));

    assertThat(machine.apply(new Command.Read(TOO_LONG))).isInstanceOf(Outcome.Found.class);
    assertThat(machine.apply(put(TOO_LONG))).isInstanceOf(Outcome.Updated.class);
    assertThat(machine.apply(new Command.Delete(TOO_LONG, Precondition.NONE)))
        .isInstanceOf(Outcome.Deleted.class);
  }

  private static Command put(ZPath path) {
    return new Command.Put(
        path,
        Bytes.EMPTY,
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }
}
