package io.quorate.server.cluster;

import io.quorate.state.FormatLevel;
import java.util.Map;

/**
 * The status report of a member.
 *
 * @param applied its applied index
 * @param committed its commit index
 * @param hasDiskSpace whether it has enough free disk space for writes that grow the data
 * @param level the highest {@link FormatLevel} that it supports
 * @param stalled whether it cannot sync or apply the log, or its state has diverged
 */
public record StatusReport(
    int id,
    long term,
    long applied,
    long committed,
    boolean hasDiskSpace,
    Ports ports,
    int level,
    Location location,
    boolean stalled,
    UpgradeStatus upgrade) {
  boolean canLead() {
    return hasDiskSpace && !stalled;
  }

  StatusReport withPorts(Ports newPorts) {
    return new StatusReport(
        id, term, applied, committed, hasDiskSpace, newPorts, level, location, stalled, upgrade);
  }

  StatusReport withExtension(byte[] extension) {
    boolean isStalled = extension.length > 1 && extension[1] != 0;
    return new StatusReport(
        id,
        term,
        applied,
        committed,
        hasDiskSpace,
        ports,
        extension[0],
        location,
        isStalled,
        UpgradeStatus.decode(extension, 2));
  }

  StatusReport withLocation(Location newLocation) {
    return new StatusReport(
        id, term, applied, committed, hasDiskSpace, ports, level, newLocation, stalled, upgrade);
  }

  /** A member's client ports; -1 for a port that is not open or not reported. */
  public record Ports(int http, int zookeeper, int etcd) {
    static final Ports UNKNOWN = new Ports(-1, -1, -1);

    Ports withEtcd(int port) {
      return new Ports(http, zookeeper, port);
    }
  }

  /**
   * The location of a member in the network.
   *
   * @param zone empty if none was reported
   * @param roundTripMicros round-trip time to other members, by member ID
   */
  public record Location(String zone, Map<Integer, Integer> roundTripMicros) {
    static final Location UNKNOWN = new Location("", Map.of());
  }
}
