package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Submission;
import io.quorate.state.WrittenValue;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Znode;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The values of one command that its proposer found invalid. The command is rejected only if it
 * would write one of them, so a denied permission or a failed precondition takes precedence, and a
 * value in the branch that is not taken does no harm.
 */
final class InvalidValues {
  static final InvalidValues NONE = new InvalidValues(List.of());

  private final List<WrittenValue> values;

  // Indexes into values.
  private final Map<Command.Op, Integer> byOp = new IdentityHashMap<>();
  private final Map<Bytes, Map<Bytes, Integer>> byKeyAndValue = new TreeMap<>();

  private InvalidValues(List<WrittenValue> values) {
    this.values = values;
  }

  /** The submission must have been validated against exactly these {@code rules}. */
  static InvalidValues of(Submission submission, Rules rules) {
    if (submission.invalidValues().isEmpty()) {
      return NONE;
    }
    var invalid = new InvalidValues(WrittenValue.of(submission.command(), rules));
    for (int index : submission.invalidValues()) {
      WrittenValue value = invalid.values.get(index);
      if (value.key() == null) {
        invalid.byOp.putIfAbsent(Objects.requireNonNull(value.op()), index);
      } else {
        invalid
            .byKeyAndValue
            .computeIfAbsent(value.key(), key -> new TreeMap<>())
            .putIfAbsent(Objects.requireNonNull(value.data()), index);
      }
    }
    return invalid;
  }

  boolean contains(Command.Op op) {
    return this != NONE && byOp.containsKey(op);
  }

  /**
   * Returns the rejection of an operation that this set {@link #contains}, or null if it only
   * creates or keeps an empty znode that no pattern names. Such a znode serves as a folder.
   *
   * @param before the znode that the operation replaced, if any
   */
  @Nullable Rejected check(Command.Op op, @Nullable Znode before, CommandContext context) {
    int index = Objects.requireNonNull(byOp.get(op));
    WrittenValue value = values.get(index);
    // ZooKeeper's protocol has no parents=true, so its clients create each parent like a value.
    boolean isParent =
        context.level() >= FormatLevel.ZOOKEEPER_PARENTS
            && context.author().isZooKeeperClient()
            && value.mayCreateParent();
    return isParent || value.isFolder(before) ? null : Rejected.invalidValue(op.path(), index);
  }

  /** Returns a rejection if a revision after {@code revision} put an invalid value, else null. */
  @Nullable Rejected check(KeySpace keys, long revision) {
    if (byKeyAndValue.isEmpty()) {
      return null;
    }
    KeySpace.RevisionCursor revisions = keys.eventsFrom(revision + 1);
    while (revisions.next()) {
      for (KeyEvent event : revisions.events()) {
        Map<Bytes, Integer> byValue =
            event instanceof KeyEvent.Put ? byKeyAndValue.get(event.key()) : null;
        Integer index = byValue == null ? null : byValue.get(event.keyValue().value());
        if (index != null) {
          return Rejected.invalidValue(null, index);
        }
      }
    }
    return null;
  }
}
