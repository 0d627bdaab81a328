package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.simulation.RecipeTree.Content;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.Outcome;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds to and sets a counter and its parent, with idempotent retries. No addition is lost or
 * repeated, and none replaces data that is not a number.
 */
final class CounterWorkload implements Workload {
  private final Requests requests;
  private final RecipeTree tree;
  private final ZPath counter;
  private final List<Submission> retriable = new ArrayList<>();

  CounterWorkload(Requests requests, RecipeTree tree) {
    this.requests = requests;
    this.tree = tree;
    counter = RecipeTree.pickPath(requests);
  }

  @Override
  public void act(Node node) {
    var count =
        new Command.Count(
            counter.depth() > 1 && requests.oneIn(8) ? counter.parent() : counter,
            requests.random.nextInt(-3, 10),
            requests.oneIn(8) ? Command.CountMode.SET : Command.CountMode.ADD);
    if (!requests.oneIn(3)) {
      requests.write(node, Author.ANYONE, count);
      return;
    }
    var key = new Submission.IdempotencyKey("counter", "k" + retriable.size(), "");
    Submission keyed =
        requests.newOrRetried(retriable, () -> new Submission(Author.ANYONE, key, count));
    requests.write(node, keyed, result -> {});
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    if (!(submission.command() instanceof Command.Count count)
        || !count.path().isWithin(RecipeTree.ROOT)) {
      return;
    }
    ZPath path = count.path();
    Long stored = numberAt(path);
    boolean adds = count.mode() == Command.CountMode.ADD;
    boolean conflicts = (adds && stored == null) || tree.rejectsValues(path);
    Requests.checkError(count, outcome, conflicts ? ErrorCode.CONFLICT : null);
    if (!conflicts) {
      long previous = Objects.requireNonNullElse(stored, 0L);
      long value = count.amount() + (adds ? previous : 0);
      assertThat(outcome)
          .as("result of %s", count)
          .isEqualTo(new Outcome.Counted(path, value, previous));
      tree.createContainers(path.parent());
      tree.createPersistent(path);
      tree.store(path, Content.VALUE, Bytes.utf8(Long.toString(value)));
    }
  }

  /** Returns null if the znode is not a counter. */
  private @Nullable Long numberAt(ZPath path) {
    if (!tree.exists(path) || tree.content(path) == Content.EMPTY) {
      return 0L;
    }
    String text = Registers.text(tree.data(path));
    return text.matches("-?\\d+") ? Long.valueOf(text) : null;
  }
}
