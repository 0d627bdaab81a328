package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Precondition;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import org.jspecify.annotations.Nullable;

/** Applies {@link Command.Count} to counters, which are znodes whose data is a decimal number. */
final class CounterApplier {
  private final CommandContext context;
  private final ZnodeApplier znodes;

  CounterApplier(CommandContext context, ZnodeApplier znodes) {
    this.context = context;
    this.znodes = znodes;
  }

  Outcome apply(Command.Count count) {
    ZPath path = count.path();
    Znode node = context.find(path);
    if (node == null && path.isRoot()) {
      return Rejections.noNode(path);
    }
    if (node != null && !context.isAllowed(Acl.READ, path, node)) {
      return Rejections.noAuth(path, "read");
    }
    Rejected unvalidated = RuleGuard.checkCounter(context, path);
    if (unvalidated != null) {
      return unvalidated;
    }
    Long current =
        node == null ? Long.valueOf(0) : RecipeZnodes.counterValue(node, context.level());
    long previous = current == null ? 0 : current;
    long value = count.amount();
    if (count.mode() == Command.CountMode.ADD) {
      if (current == null) {
        return Rejected.of(
            ErrorCode.CONFLICT,
            path,
            "znode " + path + " is not a counter: its data is not a decimal number");
      }
      value += previous;
      if (((previous ^ value) & (count.amount() ^ value)) < 0) {
        return Rejected.of(
            ErrorCode.CONFLICT,
            path,
            "counter overflow: " + previous + " + " + count.amount() + " does not fit in 64 bits");
      }
    }
    Outcome written = write(path, node, value);
    return written.isRejection() ? written : new Outcome.Counted(path, value, previous);
  }

  private Outcome write(ZPath path, @Nullable Znode node, long value) {
    Rejected rejection = node == null ? znodes.createInheritingPath(path.parent()) : null;
    return rejection != null
        ? rejection
        : znodes.put(
            new Command.Put(
                path,
                Bytes.utf8(Long.toString(value)),
                context.level() >= FormatLevel.MARKED_COUNTERS ? RecipeZnodes.COUNTER_MARKER : null,
                Precondition.NONE,
                znodes.defaultAcl(),
                Lifetime.PERSISTENT,
                Command.Parents.REQUIRED));
  }
}
