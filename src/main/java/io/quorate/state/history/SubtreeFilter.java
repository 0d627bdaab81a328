package io.quorate.state.history;

import io.quorate.state.tree.Hash64;
import io.quorate.state.tree.ZPath;
import java.util.BitSet;

/**
 * A Bloom filter of the subtrees that contain a changed path. It has no false negatives. Not
 * thread-safe while paths are added.
 *
 * <p>A history block gets its filter on the first search, so that writes maintain no index.
 */
final class SubtreeFilter {
  private static final int PROBES = 3;

  private final int bitCount;
  private final BitSet bits;

  SubtreeFilter(int bitCount) {
    this.bitCount = bitCount;
    this.bits = new BitSet(bitCount);
  }

  /** Adds {@code path} and its ancestors, in time that is linear in its length. */
  void add(ZPath path) {
    String text = path.toString();
    int prefixHash = 0;
    for (int i = 0; i < text.length(); i++) {
      prefixHash = 31 * prefixHash + text.charAt(i); // as String.hashCode specifies
      if (i + 1 == text.length() || text.charAt(i + 1) == '/') {
        for (int probe = 0; probe < PROBES; probe++) {
          bits.set(bitOf(prefixHash, probe));
        }
      }
    }
  }

  /** Returns false only if no added path is {@code root} or one of its descendants. */
  boolean mayContain(ZPath root) {
    if (root.isRoot()) {
      return true;
    }
    for (int probe = 0; probe < PROBES; probe++) {
      if (!bits.get(bitOf(root.toString().hashCode(), probe))) {
        return false;
      }
    }
    return true;
  }

  private int bitOf(int hash, int probe) {
    return Math.floorMod(Hash64.of(hash, probe, 0), bitCount);
  }
}
