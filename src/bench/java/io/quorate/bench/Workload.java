package io.quorate.bench;

import java.util.EnumSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What {@code tools/bench} can measure. The command line uses the constants' names. */
enum Workload {
  REST_PUT("REST `PUT`", Protocol.HTTP),
  REST_GET("REST `GET`", Protocol.HTTP),
  PUT("gRPC put", Protocol.GRPC),
  RANGE("gRPC range", Protocol.GRPC),
  SET("`setData`", Protocol.ZOOKEEPER),
  SET_1K("`setData` of 1 KB", Protocol.ZOOKEEPER),
  CREATE("`create`", Protocol.ZOOKEEPER),
  GET("`getData`", Protocol.ZOOKEEPER),
  SYNC_GET("`sync` and `getData`", Protocol.ZOOKEEPER),
  EXISTS("`exists`", Protocol.ZOOKEEPER),
  MIX("90 % `getData`, 10 % `setData`", Protocol.ZOOKEEPER),
  WATCH("watch events", null),
  WATCH_ZK("ZooKeeper watch events", Protocol.ZOOKEEPER),
  WATCH_GRPC("gRPC watch events", Protocol.GRPC),
  LOCK("lock hand-overs", null),
  LOCK_SESSION("lock hand-overs in lasting sessions", null),
  LOCK_CURATOR("Curator lock hand-overs", Protocol.ZOOKEEPER),
  LEADER_KILL("write downtime after the leader's kill", null);

  enum Protocol {
    HTTP,
    GRPC,
    ZOOKEEPER
  }

  /** A workload with its number of requests in flight, watchers or contenders. */
  record Row(Workload workload, int clients) {
    String label() {
      String unit =
          workload.isWatch()
              ? (clients == 1 ? "watcher" : "watchers")
              : workload.isLock() ? "contenders" : "in flight";
      return "%s, %s %s".formatted(workload.title, Report.format(clients, 0), unit);
    }
  }

  final String title;

  /** Null if each system uses its own. */
  private final @Nullable Protocol protocol;

  Workload(String title, @Nullable Protocol protocol) {
    this.title = title;
    this.protocol = protocol;
  }

  Row at(int clients) {
    return new Row(this, clients);
  }

  Protocol protocolOn(SystemUnderTest system) {
    return protocol != null
        ? protocol
        : switch (system) {
          case QUORATE -> Protocol.HTTP;
          case ETCD -> Protocol.GRPC;
          case ZOOKEEPER -> Protocol.ZOOKEEPER;
        };
  }

  boolean isSupportedBy(SystemUnderTest system) {
    return protocolOn(system) == Protocol.ZOOKEEPER
        ? system.supportsZooKeeperProtocol()
        : system.supportsHttp();
  }

  boolean isRead() {
    return EnumSet.of(REST_GET, RANGE, GET, SYNC_GET, EXISTS, MIX).contains(this);
  }

  boolean isWatch() {
    return this == WATCH || this == WATCH_ZK || this == WATCH_GRPC;
  }

  boolean isLock() {
    return this == LOCK || this == LOCK_SESSION || this == LOCK_CURATOR;
  }

  List<Integer> defaultClients() {
    return isWatch()
        ? List.of(1, 1_000)
        : List.of(isLock() ? 16 : this == LEADER_KILL ? LeaderKillWorkload.WRITERS : 64);
  }
}
