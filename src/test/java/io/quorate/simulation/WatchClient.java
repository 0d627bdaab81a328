package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A watch that moves between members, and must receive exactly the model's updates. */
abstract class WatchClient implements Workload {
  final Requests requests;
  final Registers model;

  /** The member that serves the watch; null if there is none. */
  @Nullable Node node;

  int nextUpdate;

  WatchClient(Requests requests, Registers model) {
    this.requests = requests;
    this.model = model;
  }

  /** Closes the previous watch, and resumes on {@code target}. */
  abstract void open(Node target);

  @Override
  public void act(Node target) {
    if (node == null || !node.isAlive() || requests.oneIn(10)) {
      requests.trace.add(getClass().getSimpleName() + " moves to member " + target.id());
      node = target;
      open(target);
    }
  }

  /** Returns the time until the client reads again. It is occasionally slow. */
  long readDelayMs() {
    return requests.random.nextInt(requests.oneIn(30) ? 3_000 : 60);
  }

  void onUpdate(String name, String value) {
    assertThat(nextUpdate).as("events before %s=%s", name, value).isLessThan(model.updates.size());
    assertThat(new Registers.Update(name, value))
        .as("watch event")
        .isEqualTo(model.updates.get(nextUpdate++));
  }

  void onProgress(long position) {
    assertThat(nextUpdate)
        .as("events before the progress to %d", position)
        .isGreaterThanOrEqualTo(model.updateCountAt(position));
  }

  void onGone() {
    requests.trace.count(RareBranch.WATCH_LAGGED);
    node = null;
  }

  @Override
  public Stream<String> unfinished() {
    return node != null && node.isAlive() && nextUpdate < model.updates.size()
        ? Stream.of("events of " + getClass().getSimpleName())
        : Stream.empty();
  }
}
