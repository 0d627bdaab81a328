package io.quorate.config;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;

/**
 * Settings of the etcd protocol.
 *
 * @param port 0 for any free port, -1 to disable; empty for {@link #DEFAULT_PORT}, if it is free
 * @param retention the old revisions that are retained if no client compacts them
 * @param isRetentionSet false if {@code retention} is the default, which recent revisions may
 *     exceed
 * @param snapshotFormat the file that the Snapshot RPC streams
 * @param progressInterval the interval between progress notifications to idle watches
 * @param metricsAddress the plaintext port for health checks and metrics; empty for none
 */
public record EtcdConfiguration(
    Optional<Integer> port,
    RetentionLimit retention,
    boolean isRetentionSet,
    SnapshotFormat snapshotFormat,
    Duration progressInterval,
    Optional<InetSocketAddress> metricsAddress) {
  /** etcd's standard client port. */
  public static final int DEFAULT_PORT = 2379;

  /** Parses a port alone to an unresolved address without a host. */
  static final ValueFormat<InetSocketAddress> METRICS_PORT_FORMAT =
      ValueFormat.of(
          "1 to 65535, or a local `address:port`",
          (key, text) ->
              text.contains(":")
                  ? ValueFormats.localSocketAddress().parser().parse(key, text)
                  : InetSocketAddress.createUnresolved(
                      "", ValueFormats.number(1, 65_535).parser().parse(key, text)));

  static EtcdConfiguration from(ConfigValues values) {
    Optional<Integer> port = values.get(ConfigKeys.ETCD_PORT);
    return new EtcdConfiguration(
        port,
        values.get(ConfigKeys.ETCD_RETENTION),
        values.rawValues().containsKey(ConfigKeys.ETCD_RETENTION.name()),
        values.get(ConfigKeys.ETCD_SNAPSHOT_FORMAT),
        values.get(ConfigKeys.ETCD_PROGRESS_INTERVAL),
        values
            .get(ConfigKeys.ETCD_METRICS_PORT)
            .map(address -> metricsAddress(values, address, port.orElse(DEFAULT_PORT))));
  }

  private static InetSocketAddress metricsAddress(
      ConfigValues values, InetSocketAddress parsed, int clientPort) {
    if (clientPort < 0) {
      throw values.invalid(
          ConfigKeys.ETCD_METRICS_PORT, "an empty value, because quorate.etcd.port is disabled");
    }
    if (clientPort == parsed.getPort()) {
      throw values.invalid(ConfigKeys.ETCD_METRICS_PORT, "another port than quorate.etcd.port");
    }
    return parsed.isUnresolved()
        ? new InetSocketAddress(values.get(ConfigKeys.LISTEN), parsed.getPort())
        : parsed;
  }
}
