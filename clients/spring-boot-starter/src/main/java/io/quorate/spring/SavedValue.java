package io.quorate.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A value at one point in time.
 *
 * @param contents a shallow copy of a map, a collection or a flag, and else the value
 */
record SavedValue(@Nullable Object reference, @Nullable Object contents) {
  static SavedValue of(@Nullable Object value) {
    return new SavedValue(
        value,
        switch (value) {
          case Map<?, ?> map -> new LinkedHashMap<>(map);
          case Collection<?> collection -> new ArrayList<>(collection);
          case AtomicBoolean flag -> flag.get();
          case null, default -> value;
        });
  }

  boolean isContainer() {
    return reference instanceof Map || reference instanceof Collection;
  }

  boolean matches(@Nullable Object value) {
    return Objects.equals(contents, of(value).contents);
  }

  /** Returns the value, with its saved contents. */
  @Nullable Object restored() {
    copyInto(reference);
    return reference;
  }

  /** Gives a map or collection the saved contents. A map never lacks an entry that remains. */
  @SuppressWarnings("unchecked") // the contents come from the same property
  void copyInto(@Nullable Object container) {
    if (matches(container)) {
      return;
    }
    if (container instanceof Map<?, ?> map && contents instanceof Map<?, ?> entries) {
      ((Map<Object, Object>) map).putAll(entries);
      map.keySet().retainAll(entries.keySet());
    } else if (container instanceof Collection<?> collection
        && contents instanceof Collection<?> items) {
      collection.clear();
      ((Collection<Object>) collection).addAll(items);
    }
  }
}
