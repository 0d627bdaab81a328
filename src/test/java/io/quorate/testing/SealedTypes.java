package io.quorate.testing;

import java.util.List;
import java.util.stream.Stream;

/** Lets a test fail when a sealed type gains a case that the test does not cover. */
public final class SealedTypes {
  private SealedTypes() {}

  /** Returns the final classes below {@code type}. */
  public static List<Class<?>> casesOf(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses())
            .flatMap(subtype -> casesOf(subtype).stream())
            .distinct()
            .toList()
        : List.of(type);
  }
}
