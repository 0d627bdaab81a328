package io.quorate.backup;

import io.quorate.server.CommittedEntry;
import io.quorate.state.LeaderStamp;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.codec.CorruptEntryException;
import io.quorate.state.codec.EntryCodec;
import io.quorate.state.history.History;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** The states that the members of a simulated cluster had, by log index: the model for restores. */
final class ClusterHistory {
  private final NavigableMap<Long, State> states = new TreeMap<>();
  private final Map<Long, CommittedEntry> entries = new HashMap<>();

  void onState(long index, State state) {
    states.putIfAbsent(index, state);
  }

  void onApplied(CommittedEntry entry, State after) {
    entries.putIfAbsent(entry.index(), entry);
    onState(entry.index(), after);
  }

  long lastIndex() {
    return states.isEmpty() ? 0 : states.lastKey();
  }

  State stateAt(long index) {
    return states.floorEntry(index).getValue();
  }

  private static List<Object> summary(State state) {
    return List.of(
        state.zxid(),
        state.digest(),
        state.metadataDigest(),
        state.keys().revision(),
        state.sessions().size(),
        state.rules().version(),
        state.kept().weightBytes());
  }

  /** Returns whether the cluster had this state, after an entry or between two of its writes. */
  boolean contains(State restored) {
    State before = null;
    for (var next : states.entrySet()) {
      State state = next.getValue();
      if (state.zxid() == restored.zxid()
          && state.timeMs() == restored.timeMs()
          && summary(state).equals(summary(restored))) {
        return true;
      }
      if (before != null && before.zxid() < restored.zxid() && state.zxid() > restored.zxid()) {
        return summary(applyUpTo(before, next.getKey(), restored.zxid())).equals(summary(restored));
      }
      before = state;
    }
    return false;
  }

  private State applyUpTo(State before, long index, long zxid) {
    var entry = (CommittedEntry.Entry) Objects.requireNonNull(entries.get(index));
    // Only the applier may append to the history that its states share.
    State state = before.withHistory(History.startingAfter(before.zxid()));
    try {
      for (Submission submission : EntryCodec.decode(entry.bytes()).readSubmissions()) {
        if (state.zxid() < zxid) {
          state =
              StateMachine.apply(state, submission, new LeaderStamp(entry.timestampMs())).state();
        }
      }
    } catch (CorruptEntryException e) {
      throw new AssertionError(e);
    }
    return state;
  }

  /**
   * Returns whether {@code zxid} was the last one at some moment within the millisecond {@code
   * timeMs}. There can be several such moments, because log time can move back.
   */
  boolean wasCurrentAt(long zxid, long timeMs) {
    boolean hasBegun = false;
    for (var next : states.entrySet()) {
      State state = next.getValue();
      CommittedEntry entry = entries.get(next.getKey());
      if (hasBegun && entry != null && entry.timestampMs() > timeMs) {
        return true;
      }
      if (state.zxid() == zxid && state.timeMs() == timeMs) {
        return true;
      }
      hasBegun = state.zxid() == zxid && (hasBegun || state.timeMs() < timeMs);
    }
    return false;
  }
}
