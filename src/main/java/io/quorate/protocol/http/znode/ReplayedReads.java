package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.server.WriteResult;
import io.quorate.server.overload.WorkAdmission;
import io.quorate.state.ApplyResult;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.History;
import io.quorate.state.history.HistoryEntry;
import io.quorate.state.history.PurgedValues;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the data that a replayed transaction has read, from the tree and its history. The
 * idempotency cache keeps none, so values neither fill it nor outlive a purge. Not thread-safe.
 */
final class ReplayedReads {
  private record Version(ZPath path, long czxid, long mzxid, int version, int dataLength) {
    static Version of(ZPath path, Stat stat) {
      return new Version(path, stat.czxid(), stat.mzxid(), stat.version(), stat.dataLength());
    }
  }

  /** A version, and a position at which its znode existed. */
  private record Recovered(Znode node, EventPosition position) {}

  private final WriteResult replay;
  private final String branch;
  private final HttpCaller caller;
  private final Set<Version> wanted = new HashSet<>();
  private final Map<Version, Recovered> recovered = new HashMap<>();

  private ReplayedReads(WriteResult replay, boolean succeeded, HttpCaller caller) {
    this.replay = replay;
    this.branch = succeeded ? "then" : "else";
    this.caller = caller;
  }

  /**
   * Returns the result as the first attempt got it.
   *
   * @throws Problem 409 if a value is no longer retained, or the caller may no longer read it
   */
  static WriteResult withData(WriteResult result, HttpCaller caller) {
    return result.duplicate() && result.outcome() instanceof Outcome.MultiResult multi
        ? new WriteResult(
            new ApplyResult(
                new ReplayedReads(result, multi.succeeded(), caller).recover(multi), result.zxid()),
            result.state(),
            true)
        : result;
  }

  private Outcome recover(Outcome.MultiResult multi) {
    for (Outcome outcome : multi.results()) {
      if (outcome instanceof Outcome.Found found) {
        wanted.add(Version.of(found.path(), found.stat()));
        offer(
            found.path(),
            replay.state().find(found.path()),
            EventPosition.after(replay.state().zxid()));
      }
    }
    if (isComplete() && wanted.stream().noneMatch(version -> version.czxid == replay.zxid())) {
      return fill(multi);
    }
    History history = replay.state().history();
    // The write was applied, so its result must not be rejected.
    return WorkAdmission.compute(
        () -> {
          search(history);
          return fill(multi);
        });
  }

  private boolean isComplete() {
    return recovered.size() == wanted.size();
  }

  private void search(History history) {
    long after = Math.max(replay.zxid() - 1, history.retainedAfter());
    try (History.Pin pin = history.pin(after + 1)) {
      if (pin == null) {
        return;
      }
      for (History.Entries entries = history.from(after + 1); entries.nextOffset(); ) {
        HistoryEntry entry = entries.value();
        for (int i = 0; i < entry.changes().size(); i++) {
          Change change = entry.changes().get(i);
          offer(change.path(), change.before(), new EventPosition(entry.zxid(), 2 * i));
        }
        if (isComplete()) {
          return;
        }
      }
    }
  }

  private void offer(ZPath path, @Nullable Znode node, EventPosition position) {
    if (node == null || PurgedValues.isPurged(node)) {
      return;
    }
    Version version = Version.of(path, node.stat());
    Recovered other =
        wanted.contains(version)
            ? recovered.putIfAbsent(version, new Recovered(node, position))
            : null;
    if (other != null && !other.node.data().equals(node.data())) {
      throw gone(path); // one transaction has created the znode twice
    }
  }

  private Outcome fill(Outcome.MultiResult multi) {
    return new Outcome.MultiResult(
        multi.succeeded(),
        multi.results().stream()
            .map(outcome -> outcome instanceof Outcome.Found found ? fill(found) : outcome)
            .toList());
  }

  private Outcome fill(Outcome.Found found) {
    ZPath path = found.path();
    State state = replay.state();
    Recovered read = recovered.get(Version.of(path, found.stat()));
    // Callers with different addresses or groups share their keys.
    if (read == null || !caller.view(state).mayRead(path, read.node, read.position)) {
      throw gone(path);
    }
    return new Outcome.Found(
        path, read.node.data().orElse(null), found.contentType(), found.stat());
  }

  private Problem gone(ZPath path) {
    return new Problem(
            409,
            "CONFLICT",
            "the transaction with this Idempotency-Key ran its \""
                + branch
                + "\" branch, but the value that it read from "
                + path
                + " is no longer available; do not repeat its writes with a new key")
        .with("path", path.toString())
        .with("branch", branch)
        .markCommitted(replay)
        .markAppliedEarlier();
  }
}
