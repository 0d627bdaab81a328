package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.subtree.TransactionBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Tracks the transactions of a command that may need several, and reports its progress, its result
 * or its interruption. Such a command plans from the current state, so a second run continues the
 * first. Not thread-safe.
 */
final class BatchProgress {
  private final CliCommand command;
  private final String remedy;
  private final List<String> zxids = new ArrayList<>();

  BatchProgress(CliCommand command) {
    this(command, "Run the command again to continue");
  }

  /**
   * @param remedy what to do after an interruption
   */
  BatchProgress(CliCommand command, String remedy) {
    this.command = command;
    this.remedy = remedy;
  }

  /**
   * Commits the transactions of a plan, and prints the result with its undo.
   *
   * @param isBatched whether the user has asked for batches, so that even a single transaction may
   *     be the rest of an interrupted run
   * @param undoOptions further options of the undo command, each after a space
   */
  void commitWithUndo(
      List<TransactionBuilder> batches,
      boolean isBatched,
      String verb,
      String path,
      String undoOptions) {
    long undoZxid = 0;
    if (isBatched || batches.size() > 1) {
      undoZxid = currentZxid(path);
      announceUndo(undoZxid, path, undoOptions);
    }
    commitAll(batches, 0);
    if (batches.size() > 1) {
      printWithUndoTo(undoZxid, verb, path, undoOptions);
    } else {
      printWithUndo(verb, path, undoOptions);
    }
  }

  /** Requests the latest zxid. The error for a missing or unreadable znode has it too. */
  long currentZxid(String path) {
    Response stat = command.client().sendUnchecked(Request.znode("GET", path, "view", "stat"));
    String zxid = stat.header("Quorate-Zxid");
    return Long.decode(zxid.isEmpty() ? stat.requireSuccess().header("Quorate-Zxid") : zxid);
  }

  /**
   * Prints the command that restores the whole subtree to {@code zxid}. Call it before the first
   * write: an interrupted run may print nothing more, and the next one cannot know where it began.
   */
  void announceUndo(long zxid, String path, String undoOptions) {
    if (zxid > 0) {
      command.warn("to undo: " + undoCommand(path, zxid, "--in-batches" + undoOptions));
    }
    command.warn(
        "an undo covers only its own run; if this one continues an interrupted run, use the undo"
            + " that the first run printed");
  }

  /**
   * Commits {@code batches} in order, and shows the progress.
   *
   * @param followingCount the number of transactions that the caller commits afterwards
   */
  void commitAll(List<TransactionBuilder> batches, int followingCount) {
    int remaining = batches.size() + followingCount;
    for (TransactionBuilder batch : batches) {
      try {
        add(batch.commit(command.client()));
      } catch (CliException e) {
        throw interruptedBy(e);
      }
      show(--remaining);
    }
  }

  /** Records a committed transaction. */
  void add(String zxid) {
    zxids.add(zxid);
  }

  String lastZxid() {
    return zxids.getLast();
  }

  int count() {
    return zxids.size();
  }

  /** Draws a bar on a terminal, and otherwise prints a line. A single transaction has neither. */
  void show(int remaining) {
    int total = count() + remaining;
    if (total <= 1) {
      return;
    }
    if (command.printer().isInteractive()) {
      command.printer().progress(count(), total, "transactions");
    } else {
      command.warn("%d of %d transactions committed".formatted(count(), total));
    }
  }

  /** Returns {@code failure}, with the transactions that precede it. */
  CliException interruptedBy(CliException failure) {
    if (zxids.isEmpty()) {
      return failure;
    }
    String advice = failure.httpStatus() == 410 ? "" : ". " + remedy;
    return new CliException(
        failure.exitStatus(),
        "stopped after %d transactions from zxid %s on, which stay applied: %s%s"
            .formatted(count(), zxids.getFirst(), failure.getMessage(), advice));
  }

  /** Prints the result of several transactions. */
  void print(String verb) {
    print(verb, "");
  }

  private void print(String verb, String suffix) {
    command.print(
        Map.of("zxid", zxids.getLast()),
        "%s, in %d transactions%s".formatted(verb, count(), suffix));
  }

  /**
   * Prints the result and, unless it has the first zxid, the command that undoes it. The undo of
   * several transactions restores the whole subtree.
   *
   * @param undoOptions further options of that command, each after a space
   */
  void printWithUndo(String verb, String path, String undoOptions) {
    String zxid = zxids.getFirst();
    long previousZxid = Long.decode(zxid) - 1;
    if (count() == 1) {
      String hint = undoHint(path, previousZxid, "--changed-in " + zxid + undoOptions);
      command.print(Map.of("zxid", zxid), "%s at zxid %s%s".formatted(verb, zxid, hint));
    } else {
      printWithUndoTo(previousZxid, verb, path, undoOptions);
    }
  }

  /** Prints the result, and the command that restores the whole subtree to {@code zxid}. */
  void printWithUndoTo(long zxid, String verb, String path, String undoOptions) {
    print(verb, undoHint(path, zxid, "--in-batches" + undoOptions));
  }

  private static String undoHint(String path, long zxid, String options) {
    return zxid == 0 ? "" : "; to undo: " + undoCommand(path, zxid, options);
  }

  private static String undoCommand(String path, long zxid, String options) {
    return "quorate restore %s --at 0x%x %s"
        .formatted(SubtreePlan.shellQuote(RemoteZnode.requirePath(path)), zxid, options);
  }
}
