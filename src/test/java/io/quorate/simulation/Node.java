package io.quorate.simulation;

import io.quorate.server.QuorateServer;
import io.quorate.server.recipes.RecipeService;

/** One run of a member's process, as its clients see it. */
public interface Node {
  int id();

  boolean isAlive();

  QuorateServer server();

  RecipeService recipes();

  /** Runs a task on the member's request thread, unless the process dies first. */
  void schedule(Runnable task, long delayMs);
}
