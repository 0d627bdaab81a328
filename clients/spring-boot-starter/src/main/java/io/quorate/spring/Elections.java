package io.quorate.spring;

import java.util.List;

/**
 * A bean that reports this instance's role in the elections of {@code quorate.lead}. Thread-safe.
 */
public interface Elections {
  /** Returns the paths in {@code quorate.lead}. */
  List<String> groups();

  /**
   * Returns whether this instance is guaranteed to lead the group now. Sends no request, and is
   * also correct right after a process pause.
   *
   * @throws IllegalArgumentException if the group is not in {@code quorate.lead}
   */
  boolean isLeader(String group);
}
