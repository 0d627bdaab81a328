package io.quorate.simulation;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;

/** Creates and deletes znodes at and above the limit on paths. */
final class PathLengthWorkload implements Workload {
  private static final ZPath FOLDER = ZPath.of("/long");
  private static final int MAX_PATH_CHARS = 16_384;

  private final Requests requests;

  PathLengthWorkload(Requests requests) {
    this.requests = requests;
  }

  @Override
  public void act(Node node) {
    int length = MAX_PATH_CHARS + requests.random.nextInt(2);
    ZPath path = FOLDER.child("n".repeat(length - (FOLDER + "/").length()));
    // The trace names a transaction by its first path, so that one is short.
    List<Command.Op> ops =
        List.of(
            ZnodeWorkload.put(FOLDER, Bytes.EMPTY, Lifetime.PERSISTENT),
            ZnodeWorkload.put(path, Bytes.EMPTY, Lifetime.PERSISTENT),
            new Command.Delete(path, Precondition.NONE));
    requests.write(node, Author.ANYONE, new Command.Multi(ops));
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    Command command = submission.command();
    List<Command.Op> ops = ZnodeWorkload.opsWithin(FOLDER, command);
    if (!ops.isEmpty()) {
      boolean isTooLong = ops.getLast().path().toString().length() > MAX_PATH_CHARS;
      Requests.checkError(command, outcome, isTooLong ? ErrorCode.BADARGUMENTS : null);
    }
  }
}
