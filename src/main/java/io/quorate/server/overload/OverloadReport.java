package io.quorate.server.overload;

import java.util.Collection;
import java.util.EnumSet;
import java.util.Set;

/**
 * A member's {@link OverloadState}, as it reports it to the leader.
 *
 * @param overloaded whether it is overloaded or starting, so that heartbeats may be waiting there
 * @param causes empty if it is not overloaded
 * @param protocols those that it offers, or will offer once it has started
 * @param serving false while it sends its clients away, because it is stalled or has diverged
 */
public record OverloadReport(
    boolean overloaded, Set<OverloadCause> causes, Set<ClientProtocol> protocols, boolean serving) {
  /** Stands for a member that has not reported yet. */
  public static final OverloadReport HEALTHY =
      new OverloadReport(false, Set.of(), Set.of(ClientProtocol.values()), true);

  /** Encodes causes or protocols for a peer message, with 1 bit per ordinal. */
  public static int toBits(Collection<? extends Enum<?>> values) {
    int bits = 0;
    for (Enum<?> value : values) {
      bits |= 1 << value.ordinal();
    }
    return bits;
  }

  /** Reverses {@link #toBits}, and ignores the values of later releases. */
  public static <E extends Enum<E>> Set<E> fromBits(Class<E> type, int bits) {
    Set<E> values = EnumSet.allOf(type);
    values.removeIf(value -> (bits & (1 << value.ordinal())) == 0);
    return values;
  }
}
