package io.quorate.state;

import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Rules;
import io.quorate.state.rules.ScopedRule;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A value that a client supplies in a command, with the rules against which it must be validated.
 * The proposer and {@code apply} find the values of a command by the same traversal, so that a
 * value cannot be written under a rule that the proposer has not seen.
 *
 * @param path the znode, as in {@link Command.Op#path}; null for a key
 * @param key the etcd key; null for a znode
 * @param op the znode operation; null for a key
 * @param rules the rules that apply and have a format or a schema
 */
public record WrittenValue(
    @Nullable ZPath path,
    @Nullable Bytes key,
    @Nullable Bytes data,
    Command.@Nullable Op op,
    List<ScopedRule> rules) {

  /** Returns the values of {@code command} that must be validated, from all of its branches. */
  public static List<WrittenValue> of(Command command, Rules rules) {
    if (!rules.hasValidation()) {
      return List.of();
    }
    var values = new ArrayList<WrittenValue>(0);
    forEach(
        command,
        value -> {
          List<ScopedRule> matching = value.matching(rules);
          if (!matching.isEmpty()) {
            List<ScopedRule> validating =
                matching.stream().filter(scoped -> scoped.rule().validates()).toList();
            if (!validating.isEmpty()) {
              values.add(new WrittenValue(value.path, value.key, value.data, value.op, validating));
            }
          }
        });
    return values;
  }

  /**
   * Returns the {@link Rules#version} that the proposer of {@code command} must have seen: that of
   * the newest validating rule whose scope encloses one of its values, or 0.
   */
  public static long requiredRulesVersion(Command command, Rules rules) {
    long[] newest = {0};
    forEach(command, value -> newest[0] = Math.max(newest[0], value.validationVersion(rules)));
    return newest[0];
  }

  /** Returns the total size of the values of {@code command}. */
  public static long sizeBytes(Command command) {
    long[] sum = {0};
    forEach(command, value -> sum[0] += value.data == null ? 0 : value.data.size());
    return sum[0];
  }

  /**
   * Whether this only creates or keeps an empty znode that no pattern names. Such a znode serves as
   * a folder, and is not validated.
   *
   * @param before the znode that the value replaces, if any
   */
  public boolean isFolder(@Nullable Znode before) {
    return isEmpty()
        && (before == null || before.dataLength() == 0)
        && rules.stream().allMatch(scoped -> scoped.rule().match() == null);
  }

  /** Whether this creates an empty znode that may be the parent of values under the same rules. */
  public boolean mayCreateParent() {
    return isEmpty()
        && op instanceof Command.Create create
        && mayBeParent(create)
        && rules.stream().allMatch(scoped -> scoped.coversAllBelow(create.path()));
  }

  /** An ephemeral znode has no children, and a generated name is not known in advance. */
  private static boolean mayBeParent(Command.Create create) {
    return create.naming() == Command.Naming.EXACT
        && !(create.lifetime() instanceof Lifetime.Ephemeral);
  }

  private boolean isEmpty() {
    return data == null || data.size() == 0;
  }

  private List<ScopedRule> matching(Rules all) {
    if (op instanceof Command.Create create && create.naming() == Command.Naming.SEQUENTIAL) {
      return all.matchingSequential(create.parent(), create.name());
    }
    return path != null ? all.matching(path) : key != null ? all.matching(key) : List.of();
  }

  private long validationVersion(Rules all) {
    if (op instanceof Command.Create create && create.naming() == Command.Naming.SEQUENTIAL) {
      return all.sequentialValidationVersion(create.parent(), create.name());
    }
    return path != null
        ? all.validationVersion(path)
        : key != null ? all.validationVersion(key) : 0;
  }

  /** Visits every value of {@code command}, without looking up its rules. */
  public static void forEach(Command command, Consumer<WrittenValue> visitor) {
    if (CommandTraversal.unguarded(command) instanceof Command.ApplySetup) {
      return; // it creates only folders
    }
    for (Command leaf : CommandTraversal.clientLeaves(command)) {
      switch (leaf) {
        case Command.Create create -> visit(create, create.data(), visitor);
        case Command.Put put -> visit(put, put.data(), visitor);
        case Command.SetData set -> visit(set, set.data(), visitor);
        case Command.OfKeys(KeyCommand.Transact(Txn txn)) -> forEach(txn, visitor);
        default -> {} // RuleGuard covers the values that apply computes
      }
    }
  }

  private static void visit(Command.Op op, @Nullable Bytes data, Consumer<WrittenValue> visitor) {
    visitor.accept(new WrittenValue(op.path(), null, data, op, List.of()));
  }

  private static void forEach(Txn txn, Consumer<WrittenValue> visitor) {
    for (Txn.Put put : CommandTraversal.puts(txn)) {
      put.value()
          .ifPresent(
              value -> visitor.accept(new WrittenValue(null, put.key(), value, null, List.of())));
    }
  }
}
