package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.server.history.ReadView;
import io.quorate.state.Command;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;

/** Lets tests in other packages plan a restore as {@code POST /restore} does. */
public final class RestorePlans {
  private RestorePlans() {}

  public static List<Command.Op> operations(ReadView target, ZPath root) {
    return RestorePlan.of(
            target,
            target.currentState(),
            root,
            RestoreScope.SUBTREE,
            RestorePlan.Mode.ATOMIC,
            new HttpCaller(List.of(Identity.SUPER), true),
            target.currentState().timeMs())
        .operations();
  }

  /** Returns the operations as a restore with {@code If-Match} submits them. */
  public static List<Command.Op> confirmed(ReadView target, ZPath root) {
    return PreviewGuard.ifUnchanged(operations(target, root), target.currentState());
  }

  /** Returns the operations as a restore in batches submits them. */
  public static List<Command.Op> guardedBatch(ReadView target, ZPath root) {
    return StaleBatchGuard.guard(operations(target, root), target.currentState());
  }
}
