package io.quorate.spring;

import io.quorate.client.Quorate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Runs one {@link Candidate} for each group in {@code quorate.lead}, from application startup to
 * shutdown. Thread-safe.
 */
final class Candidacies implements Elections, SmartLifecycle {
  private static final long STOP_TIMEOUT_MS = 10_000;

  private final Quorate client;
  private final List<String> groups;
  private final ApplicationContext context;

  /** By group. Read without the lock, because {@link #stop} holds it while listeners run. */
  private final Map<String, Candidate> candidates = new ConcurrentHashMap<>();

  Candidacies(Quorate client, List<String> groups, ApplicationContext context) {
    this.client = client;
    this.groups = groups.stream().distinct().toList();
    this.context = context;
  }

  @Override
  public List<String> groups() {
    return groups;
  }

  @Override
  public boolean isLeader(String group) {
    if (!groups.contains(group)) {
      throw new IllegalArgumentException(
          "this application is no candidate in "
              + group
              + "; add it to quorate.lead="
              + String.join(",", groups));
    }
    Candidate candidate = candidates.get(group);
    return candidate != null && candidate.isLeader();
  }

  @Override
  public synchronized void start() {
    for (String group : groups) {
      // Resolved only now, when the web server has set local.server.port.
      String address = context.getEnvironment().getProperty("quorate.lead-address", "");
      var candidate = new Candidate(client, group, address, context);
      candidates.put(group, candidate);
      candidate.start();
    }
  }

  @Override
  public synchronized void stop() {
    candidates.values().forEach(Candidate::stop);
    try {
      for (Candidate candidate : candidates.values()) {
        candidate.awaitStop(STOP_TIMEOUT_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    candidates.clear();
  }

  @Override
  public synchronized boolean isRunning() {
    return !candidates.isEmpty();
  }
}
