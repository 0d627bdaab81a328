package io.quorate.state;

import io.quorate.state.mvcc.KeyOutcome;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outcome of a command. */
public sealed interface Outcome {
  Outcome DONE = new Done();

  /**
   * The command was rejected and changed nothing.
   *
   * @param path the znode that caused the rejection, if any
   * @param detail a human-readable message. It is cached in the replicated state, so rewording one
   *     that apply produces needs a new {@link FormatLevel}.
   * @param precondition whether a client-supplied precondition failed
   * @param valueIndex the index in {@link WrittenValue#of} of the value that the proposer found
   *     invalid, or -1. It is not serialized, because such a rejection is never cached.
   */
  record Rejected(
      ErrorCode code, @Nullable ZPath path, String detail, boolean precondition, int valueIndex)
      implements Outcome {
    public Rejected(ErrorCode code, @Nullable ZPath path, String detail, boolean precondition) {
      this(code, path, detail, precondition, -1);
    }

    public static Rejected invalidValue(@Nullable ZPath path, int valueIndex) {
      return new Rejected(
          ErrorCode.INVALIDVALUE, path, "the value violates a rule", false, valueIndex);
    }

    public static Rejected of(ErrorCode code, @Nullable ZPath path, String detail) {
      return new Rejected(code, path, detail, false);
    }
  }

  record Created(ZPath path, Stat stat) implements Outcome {}

  /** The data or the ACL was set. */
  record Updated(ZPath path, Stat stat) implements Outcome {}

  /**
   * A znode or subtree was deleted.
   *
   * @param count number of deleted znodes, at least 1
   */
  record Deleted(ZPath path, int count) implements Outcome {}

  record Checked(ZPath path) implements Outcome {}

  record Found(ZPath path, @Nullable Bytes data, @Nullable String contentType, Stat stat)
      implements Outcome {}

  /**
   * The results of a multi, or of the selected branch of a transaction.
   *
   * @param succeeded whether the conditions held
   */
  record MultiResult(boolean succeeded, List<Outcome> results) implements Outcome {
    public MultiResult {
      results = List.copyOf(results);
    }
  }

  /**
   * A multi in which one operation was rejected, so that none was applied.
   *
   * @param succeeded whether the conditions held, which identifies the branch
   * @param failedIndex index of the rejected operation
   * @param rejection the rejection of that operation
   */
  record MultiRejected(boolean succeeded, int failedIndex, int count, Rejected rejection)
      implements Outcome {}

  /** A session was opened or attached. */
  record SessionAttached(long id, int timeoutMs, long generation) implements Outcome {}

  /** A counter's new and previous values. */
  record Counted(ZPath path, long value, long previous) implements Outcome {}

  /**
   * The outcome of a {@link Command.OfKeys}.
   *
   * @param revision the key space revision that the command created or read
   */
  record OfKeys(long revision, KeyOutcome outcome) implements Outcome {}

  /** Success, with no further result. */
  record Done() implements Outcome {}

  /** Whether the command was rejected, so that nothing was applied. */
  default boolean isRejection() {
    return this instanceof Rejected
        || this instanceof MultiRejected
        || this instanceof OfKeys(long revision, KeyOutcome.Rejected failure);
  }
}
