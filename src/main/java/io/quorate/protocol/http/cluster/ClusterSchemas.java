package io.quorate.protocol.http.cluster;

import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.JsonRecords.OrInteger;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Request and response bodies of the cluster endpoints. */
final class ClusterSchemas {
  private ClusterSchemas() {}

  @Schema(name = "Busy")
  record Busy(String name, double readsPerSecond, double writesPerSecond) {}

  @Schema(name = "SlowRequest")
  record SlowRequest(
      String time,
      long tookMs,
      @Schema(allowableValues = {"read", "write"}) String kind,
      String path,
      String client) {}

  @Api.Sample(
      name = "activity",
      value =
          "{\"paths\":[{\"name\":\"/app/config\",\"readsPerSecond\":120.5,\"writesPerSecond\":0.2}],"
              + "\"clients\":[{\"name\":\"10.0.0.7\",\"readsPerSecond\":120.5,\"writesPerSecond\":0.2}],"
              + "\"slow\":[{\"time\":\"2026-12-01T10:00:00Z\",\"tookMs\":210,\"kind\":\"write\",\"path\":"
              + "\"/app/config\",\"client\":\"10.0.0.7\"}],\"hour\":[{\"time\":\"2026-12-01T10:00:00Z\","
              + "\"readsPerSecond\":120.5,\"writesPerSecond\":0.2,\"writeMs\":1.4,\"slowestWriteMs\":9.8}],"
              + "\"largest\":[{\"path\":\"/app\",\"heapBytes\":52428800}]}")
  @Schema(name = "Activity")
  record ActivityDocument(
      List<Busy> paths,
      List<Busy> clients,
      List<SlowRequest> slow,
      @Schema(description = "The last hour in 30 s intervals, oldest first.") List<RecentSpan> hour,
      @Schema(description = "The largest subtrees and key prefixes that the caller may read.")
          List<LargeScope> largest) {}

  @Schema(name = "LargeScope")
  record LargeScope(
      @Nullable String path,
      @Nullable String prefix,
      @Nullable String prefixBase64,
      @Schema(description = "Heap usage of the current data, estimated from a sample.")
          long heapBytes) {}

  @Schema(name = "RecentSpan")
  record RecentSpan(
      @Schema(format = "date-time") String time,
      double readsPerSecond,
      double writesPerSecond,
      @Schema(description = "Mean write latency in ms; 0 if there were no writes.") double writeMs,
      @Schema(description = "Maximum write latency in ms.") double slowestWriteMs) {}

  @Api.Sample(
      name = "defaults",
      value =
          "{\"maxDataSize\":\"1MB\",\"historyEvents\":100000,\"historySize\":\"64MB\","
              + "\"minSessionTimeout\":\"4s\",\"maxSessionTimeout\":\"40s\",\"enforceQuota\":false,"
              + "\"closed\":false,\"idempotencyKeys\":100000,\"idempotencySize\":\"32MB\"}")
  @Schema(name = "ClusterSettings")
  record ClusterSettings(
      @Schema(example = "1MB") @OrInteger @Nullable String maxDataSize,
      @Schema(minimum = "0") @Nullable Integer historyEvents,
      @Schema(example = "64MB") @OrInteger @Nullable String historySize,
      @Schema(example = "4s") @OrInteger @Nullable String minSessionTimeout,
      @Schema(example = "40s") @OrInteger @Nullable String maxSessionTimeout,
      @Nullable Boolean enforceQuota,
      @Schema(description = "Whether the cluster is closed.") @Nullable Boolean closed,
      @Schema(
              description =
                  "The most idempotency keys, and separately client records, that are kept.",
              minimum = "100",
              maximum = "10000000")
          @Nullable Integer idempotencyKeys,
      @Schema(
              description =
                  "The total size of the idempotency keys with their results, and separately of the"
                      + " client records.",
              example = "32MB")
          @OrInteger
          @Nullable String idempotencySize) {}

  @Schema(name = "Addresses")
  record Addresses(
      @Schema(description = "The last known one if the member is unreachable.")
          @Nullable String http,
      @Nullable String zookeeper,
      @Nullable String etcd,
      @Nullable String replication) {}

  @Schema(name = "Member")
  record Member(
      int id,
      @Schema(allowableValues = {"leader", "follower", "observer"}) String role,
      long term,
      long applied,
      long committed,
      long lag,
      Addresses addresses,
      String health,
      @Schema(description = "The member's quorate.zone; empty if not set.", example = "eu-west")
          String zone,
      @Schema(description = "Round-trip time in ms from this member to the others, by member ID.")
          Map<String, Double> roundTripMs,
      @Nullable Heap heap,
      @Schema(description = "Absent if the member is unreachable; `unknown` if it reports none.")
          @Nullable String version,
      @Schema(description = "The highest format level that it supports; absent if unreachable.")
          @Nullable Integer formatLevel) {}

  @Schema(
      name = "Heap",
      description = "In bytes. Absent if the member has never reported its heap.")
  record Heap(
      @Schema(description = "The estimated sum of data, history and keptVersions.") long used,
      @Schema(description = "On a voter, the usage at which the cluster rejects new data.")
          long budget,
      long data,
      long history,
      long keptVersions) {}

  @Api.Sample(
      name = "one member",
      value =
          "{\"clusterId\":\"456f32a2-80f1-a30e-6321-887f668ac8de\",\"members\":[{\"id\":1,"
              + "\"role\":\"leader\",\"term\":3,\"applied\":130,\"committed\":130,\"lag\":0,"
              + "\"addresses\":{\"http\":\"host1:8080\",\"zookeeper\":\"host1:2181\","
              + "\"replication\":\"host1:9641\"},\"health\":\"ok\",\"zone\":\"eu-west\","
              + "\"roundTripMs\":{\"2\":0.4,\"3\":61.2},\"heap\":{\"used\":3000,"
              + "\"budget\":268435456,\"data\":2000,\"history\":1000,\"keptVersions\":0},"
              + "\"version\":\"0.13.0\",\"formatLevel\":13}],\"formatLevel\":13}")
  @Schema(name = "Cluster")
  record ClusterDocument(
      String clusterId,
      @Schema(description = "The format level in use.") int formatLevel,
      List<Member> members) {}

  @Api.Sample(name = "voter", value = "{\"id\":4,\"address\":\"host4:9641\",\"role\":\"voter\"}")
  @Schema(name = "NewMember")
  record NewMember(
      @Schema(implementation = int.class) JsonNode id,
      @Schema(example = "host3:9641") String address,
      @Schema(allowableValues = {"voter", "observer"}) @Nullable String role) {}

  @Api.Sample(name = "to another host", value = "{\"address\":\"host5:9641\"}")
  @Schema(name = "MemberUpdate")
  record MemberUpdate(@Schema(example = "host5:9641") String address) {}

  @Api.Sample(name = "to member 1", value = "{\"id\":1}")
  @Schema(name = "Leader")
  record Leader(@Schema(example = "1", implementation = int.class) JsonNode id) {}
}
