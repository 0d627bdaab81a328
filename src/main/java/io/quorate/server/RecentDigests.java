package io.quorate.server;

import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.State;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.DigestFunction;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A ring buffer of the state digests at recent zxids, used to verify the leader's consistency
 * checks. Not thread-safe.
 */
final class RecentDigests {
  private final long[] zxids;
  private final @Nullable Digest[] digests;
  private final long[] keyMetadataDigests;
  private int nextSlot;
  private DigestFunction function = DigestFunction.FIRST;

  /**
   * @param capacity the number of digests to retain
   */
  RecentDigests(int capacity) {
    zxids = new long[capacity];
    keyMetadataDigests = new long[capacity];
    digests = new Digest[capacity];
  }

  /** Records the digests of {@code state}, evicting the oldest entry. */
  void add(State state) {
    keyMetadataDigests[nextSlot] = state.metadataDigest();
    add(state.zxid(), FormatLevel.digestFunction(state.level()), state.digest());
  }

  void add(long zxid, DigestFunction digestFunction, Digest digest) {
    if (digestFunction != function) {
      clear(); // a cluster changes its digest function once; see FormatLevel
      function = digestFunction;
    }
    zxids[nextSlot] = zxid;
    digests[nextSlot] = digest;
    nextSlot = (nextSlot + 1) % zxids.length;
  }

  /** Discards all digests. Called when the tree is replaced. */
  void clear() {
    Arrays.fill(digests, null);
  }

  /**
   * Returns whether the digests recorded for the check's zxid differ from the leader's. Returns
   * false if none are recorded.
   */
  boolean conflictsWith(Command.Audit check) {
    int slot = indexOf(check.zxid(), check.function());
    return slot >= 0
        && (!check.digest().equals(digests[slot])
            || check.keyMetadata().orElse(keyMetadataDigests[slot]) != keyMetadataDigests[slot]);
  }

  /**
   * Returns the latest digest recorded for {@code zxid} with the given function, or null if there
   * is none.
   */
  @Nullable Digest find(long zxid, DigestFunction digestFunction) {
    int slot = indexOf(zxid, digestFunction);
    return slot < 0 ? null : digests[slot];
  }

  private int indexOf(long zxid, DigestFunction digestFunction) {
    if (digestFunction != function) {
      return -1;
    }
    for (int age = 1; age <= zxids.length; age++) { // linear search: lookups are rare
      int slot = Math.floorMod(nextSlot - age, zxids.length);
      if (zxids[slot] == zxid && digests[slot] != null) {
        return slot;
      }
    }
    return -1;
  }
}
