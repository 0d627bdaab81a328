package io.quorate.server.access;

import io.quorate.server.access.GainReport.Kind;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyRange;
import java.util.List;

/** Finds the clients that gain read access when this cluster copies the data of another system. */
public final class MigrationGains {
  private MigrationGains() {}

  /**
   * Returns the gain of clients without credentials, for keys that the source denies to them. A
   * source without keys counts too, because its later writes are copied.
   */
  public static GainReport ofRestrictedKeys(State state, long keyCount) {
    var tally = new GainTally();
    if (KeyPermissions.of(state, List.of()).mayRead(KeyRange.ALL)) {
      tally.add(List.of(), Kind.KEY, Math.clamp(keyCount, 0, Integer.MAX_VALUE));
    }
    return tally.report(true);
  }
}
