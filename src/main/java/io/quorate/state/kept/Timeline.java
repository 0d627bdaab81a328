package io.quorate.state.kept;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The kept versions of one znode or key, oldest first and without gaps. Immutable.
 *
 * @param firstCreated the position of the first known creation, even if that version is dropped
 */
public record Timeline<V>(long firstCreated, List<KeptVersion<V>> versions) {
  public Timeline {
    versions = List.copyOf(versions);
  }

  /** Returns the version in effect at {@code position}; null if all are newer. */
  public @Nullable KeptVersion<V> at(long position) {
    for (KeptVersion<V> version : versions.reversed()) {
      if (version.position() <= position) {
        return version;
      }
    }
    return null;
  }

  /**
   * Appends a version. Of several changes at one position, only the last is a version.
   *
   * @param replaced the value of the current version, if there is one
   */
  Timeline<V> append(KeptVersion<V> version, @Nullable V replaced) {
    var changed = new ArrayList<>(versions);
    if (!changed.isEmpty() && changed.getLast().position() == version.position()) {
      changed.removeLast();
    } else if (replaced != null) {
      changed.add(changed.removeLast().withValue(replaced));
    }
    boolean wasAbsent = changed.isEmpty() || changed.getLast().kind() == KeptVersion.Kind.DELETED;
    if (!wasAbsent || version.kind() != KeptVersion.Kind.DELETED) {
      changed.add(version);
    }
    return new Timeline<>(firstCreated, changed);
  }

  /** Keeps the newest {@code limit} versions. Deletions do not count. */
  Timeline<V> trimmedTo(int limit) {
    int first = versions.size();
    for (int count = 0; first > 0 && count < limit; first--) {
      count += versions.get(first - 1).kind() == KeptVersion.Kind.DELETED ? 0 : 1;
    }
    return first == 0
        ? this
        : new Timeline<>(firstCreated, versions.subList(first, versions.size()));
  }
}
