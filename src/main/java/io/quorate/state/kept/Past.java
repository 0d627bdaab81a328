package io.quorate.state.kept;

/** What a znode or key was at an earlier position. */
public sealed interface Past<V> {
  /** It had this value. */
  record Present<V>(V value) implements Past<V> {}

  /** It did not exist. */
  record Absent<V>() implements Past<V> {}

  /** The kept versions do not show its value, or whether it existed. */
  record Unknown<V>() implements Past<V> {}
}
