package io.quorate.simulation;

import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import java.util.stream.Stream;

/** The clients of one feature, and the model of its state. A failed check throws. */
interface Workload {
  /** Sends a random request. Runs on the member's request thread. */
  void act(Node node);

  /**
   * Applies a committed command to the model, and checks its outcome. Called once, in log order.
   */
  default void onCommand(Submission submission, Outcome outcome) {}

  /** Compares the state after a log entry with the model. */
  default void onEntry(State after) {}

  /** Describes what still has to happen after the faults and the clients have stopped. */
  default Stream<String> unfinished() {
    return Stream.empty();
  }
}
