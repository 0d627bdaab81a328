package io.quorate.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandTraversalTest {
  private static final Command.Op FIRST = new Command.Read(ZPath.of("/first"));
  private static final Command.Op SECOND = new Command.Read(ZPath.of("/second"));

  @Test
  void leavesAreInTheOrderThatTheIndexesOfInvalidValuesAssume() {
    Txn.Put a = put("a");
    Txn.Put b = put("b");
    Txn.Put c = put("c");
    var keys = new Txn(List.of(), List.of(new Txn.Nested(Txn.of(a)), b), List.of(c));
    var znodes = new Command.Transaction(List.of(), List.of(FIRST), List.of(SECOND));
    Command command = guarded(guarded(new Command.Joint(znodes, keys)));

    assertThat(CommandTraversal.clientLeaves(command))
        .containsExactly(FIRST, SECOND, new Command.OfKeys(new KeyCommand.Transact(keys)));
    assertThat(CommandTraversal.branches(command)).containsExactly(List.of(FIRST), List.of(SECOND));
    assertThat(CommandTraversal.puts(keys)).containsExactly(a, b, c);
  }

  @Test
  void commandsOfTheClusterStayWholeAmongClientLeaves() {
    for (Command command :
        List.of(new Command.Promote(1, FIRST), new Command.KeySteps(List.of(FIRST), List.of()))) {
      assertThat(CommandTraversal.leaves(command)).startsWith(FIRST);
      assertThat(CommandTraversal.clientLeaves(guarded(command))).containsExactly(command);
    }
  }

  private static Command guarded(Command command) {
    return new Command.Guarded(List.of(), command);
  }

  private static Txn.Put put(String key) {
    return Txn.Put.of(Bytes.utf8(key), Bytes.EMPTY);
  }
}
