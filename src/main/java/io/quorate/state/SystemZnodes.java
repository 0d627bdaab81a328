package io.quorate.state;

import io.quorate.state.tree.ZPath;

/**
 * Identifies the znodes below {@code /zookeeper} that the members write. Clients can create others
 * there, which their ACLs protect like any data.
 */
public final class SystemZnodes {
  /** Curator and Solr read the ensemble's addresses from it. */
  public static final ZPath CONFIG = ZPath.of("/zookeeper/config");

  private SystemZnodes() {}

  /** Whether {@code path} is for the record of a mirror or of service instances. */
  public static boolean isMembersRecord(State state, ZPath path) {
    return path.equals(MirroredTree.MIRROR)
        || (path.isWithin(DiscoveryRoot.PATH) && DiscoveryRoot.isTrusted(state.tree()));
  }

  /** Whether {@code path} is for a members' record, or for the ensemble's read-only addresses. */
  public static boolean isOwnedByMembers(State state, ZPath path) {
    return path.equals(CONFIG) || isMembersRecord(state, path);
  }
}
