package io.quorate.protocol.zookeeper;

import java.io.IOException;
import java.time.Duration;
import org.apache.zookeeper.ZooKeeper;

/**
 * The initially empty server that stock clients are tested against: an in-process member, or an
 * external cluster whose addresses are in the system property {@code quorate.compat.zookeeper}.
 */
public interface ClientRig extends AutoCloseable {
  /** Returns the connect string for clients. */
  String address();

  /** Returns a connected client that is closed with the rig. */
  ZooKeeper client() throws IOException, InterruptedException;

  /** Closes a client's connection without closing its session. */
  void dropConnection(ZooKeeper client) throws IOException;

  /** Returns the minimum session timeout that the server negotiates. */
  int minTimeoutMs();

  /** Returns the maximum session timeout that the server negotiates. */
  int maxTimeoutMs();

  /** Advances the server's clock. An external cluster follows real time and ignores this. */
  default void elapse(Duration time) {}

  @Override
  void close() throws InterruptedException;

  static ClientRig start() throws Exception {
    String externalAddresses = System.getProperty("quorate.compat.zookeeper", "");
    return externalAddresses.isEmpty()
        ? ZooKeeperPortRig.start(ZooKeeperPortRig.settings(10_000, 40_000, false), 0)
        : ExternalClusterRig.connectAndClear(externalAddresses);
  }

  /** Starts a rig that enforces quotas. An external cluster must already be configured to do so. */
  static ClientRig startEnforcingQuota() throws Exception {
    String externalAddresses = System.getProperty("quorate.compat.zookeeper", "");
    return externalAddresses.isEmpty()
        ? ZooKeeperPortRig.start(ZooKeeperPortRig.settings(400, 40_000, true), 0)
        : ExternalClusterRig.connectAndClear(externalAddresses);
  }
}
