package io.quorate.client;

import java.util.Map;

/**
 * Follows the events of an instance's znode, to distinguish a takeover by another process from a
 * deletion. A registration returns after the first, but not after an operator's delete. Not
 * thread-safe.
 *
 * <p>A takeover is a deletion and a creation with the same zxid. If the watch has missed it, the
 * field {@code process} shows it. Other writers of the znode may omit that field.
 */
final class InstanceOwnership {
  private enum State {
    OWNED,
    DELETED,
    REPLACED
  }

  private final String process;
  private State state = State.OWNED;
  private long deletionZxid = -1;

  InstanceOwnership(String process) {
    this.process = process;
  }

  boolean isOwned() {
    return state == State.OWNED;
  }

  boolean isReplaced() {
    return state == State.REPLACED;
  }

  void onDeleted(long zxid) {
    if (state != State.DELETED) {
      deletionZxid = zxid;
    }
    if (state == State.OWNED) {
      state = State.DELETED;
    }
  }

  void onCreated(long zxid, Map<String, Object> data) {
    if (zxid == deletionZxid) {
      state = State.REPLACED;
    } else if (!data.containsKey("process")) {
      state = State.OWNED;
    }
    onData(data);
  }

  void onData(Map<String, Object> data) {
    if (process.equals(data.get("process"))) {
      state = State.OWNED;
    } else if (data.containsKey("process") && state == State.OWNED) {
      state = State.REPLACED;
    }
  }
}
