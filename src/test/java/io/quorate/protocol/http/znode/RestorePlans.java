package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;

/** Lets tests in other packages plan a restore as {@code POST /restore} does. */
public final class RestorePlans {
  private RestorePlans() {}

  /** Returns the tree of {@code past}, as an operator reads it in {@code current}. */
  public static CallerView target(State past, State current) {
    return CallerView.of(current, List.of(Identity.SUPER)).at(past.tree(), past.zxid());
  }

  public static List<Command.Op> operations(CallerView target, ZPath root) {
    return RestorePlan.of(
            target,
            root,
            RestoreScope.SUBTREE,
            RestorePlan.Mode.ATOMIC,
            new HttpCaller(List.of(Identity.SUPER), true),
            target.state().timeMs())
        .operations();
  }

  /** Returns the operations as a restore with {@code If-Match} submits them. */
  public static List<Command.Op> confirmed(CallerView target, ZPath root) {
    return PreviewGuard.ifUnchanged(operations(target, root), target.state());
  }

  /** Returns the operations as a restore in batches submits them. */
  public static List<Command.Op> guardedBatch(CallerView target, ZPath root) {
    return StaleBatchGuard.guard(operations(target, root), target.state());
  }
}
