package io.quorate.migration.mirror;

import io.quorate.state.State;
import java.util.Optional;

/** The conditions on the standby that prevent mirroring of keys, as messages for operators. */
final class KeyMirroringReasons {
  static final String NOT_EMPTY =
      "this cluster already has etcd keys, leases, users or roles, which a mirror of / would"
          + " replace: delete them, or mirror a subtree";

  private KeyMirroringReasons() {}

  /** Returns why the mirror's paths rule out keys, or empty. */
  static Optional<String> unsupportedReason(Mirror mirror) {
    return mirror.coversWholeCluster()
        ? Optional.empty()
        : Optional.of("only a mirror of / into / includes keys");
  }

  /** Like {@link #unsupportedReason}, but also requires that this cluster has no keys yet. */
  static Optional<String> cannotStartReason(Mirror mirror, State state) {
    return unsupportedReason(mirror)
        .or(() -> state.keys().isEmpty() ? Optional.empty() : Optional.of(NOT_EMPTY));
  }
}
