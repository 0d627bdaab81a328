package io.quorate.server.access;

import io.quorate.server.access.GainReport.Kind;
import io.quorate.state.Readers;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.List;

/**
 * Finds the clients that gain read access when ZooKeeper or etcd starts from an export. Neither has
 * policies or a closed mode. The report is for a client that may read every value.
 */
public final class ExportGains {
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");

  private ExportGains() {}

  /** ZooKeeper enforces only the effective ACL that the export gives to each znode. */
  public static GainReport ofZnodes(State state) {
    var comparison = new ReaderComparison();
    var tally = new GainTally();
    state
        .tree()
        .forEach(
            (path, node) -> {
              boolean isRestrictedByPolicy = !Readers.ofPolicy(state, path).isEveryone();
              if (isRestrictedByPolicy && node.dataLength() > 0 && !path.isWithin(SYSTEM_PATH)) {
                var exported = new Readers(Acl.OPEN, List.of(state.effectiveAcl(path, node)));
                for (List<Identity> gain :
                    comparison.gained(Readers.ofCurrent(state, path, node), exported)) {
                  tally.add(gain, Kind.ZNODE, 1);
                }
              }
            });
    return tally.report(!comparison.isExhausted());
  }

  /** etcd enforces only its users and roles, and only if its authentication is enabled. */
  public static GainReport ofKeys(State state) {
    var tally = new GainTally();
    int keyCount = state.keys().keys().size();
    boolean isRestrictedByPolicy =
        !state.keys().accounts().enabled() && !Readers.ofPolicy(state, ZPath.ROOT).isEveryone();
    if (isRestrictedByPolicy && keyCount > 0) {
      tally.add(List.of(), Kind.KEY, keyCount);
    }
    return tally.report(true);
  }
}
