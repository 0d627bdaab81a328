package io.quorate.backup;

import io.quorate.state.State;
import java.io.IOException;
import java.time.Instant;

/** An archive cannot be restored to the recovery target, but to an earlier point. */
final class UnreachableTargetException extends IOException {
  private static final long serialVersionUID = 1L;

  private final long lastZxid;

  /**
   * @param reason a clause that the last point completes
   * @param last the last state before the target that can be restored
   */
  UnreachableTargetException(String reason, State last) {
    super(
        "%s zxid 0x%x (%s); nothing was written. To restore that point, use --to=0x%x"
            .formatted(reason, last.zxid(), Instant.ofEpochMilli(last.timeMs()), last.zxid()));
    lastZxid = last.zxid();
  }

  long lastZxid() {
    return lastZxid;
  }
}
