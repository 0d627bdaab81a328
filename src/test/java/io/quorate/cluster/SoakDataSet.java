package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooDefs;

/**
 * Values of one size under one prefix, written through one protocol. Small values are written in
 * atomic groups, so that they can fill a heap. Thread-safe.
 */
final class SoakDataSet {
  /** The largest value that all 3 protocols accept, with its name. */
  static final int MAX_VALUE_BYTES = 1_048_000;

  private static final int GROUP_BYTES = 128 << 10;
  private static final int MAX_GROUP_VALUES = 128;

  /** Stays below the limit of a recursive delete. */
  private static final int MAX_ZNODES = 95_000;

  private static final int MAX_HTTP_VALUES = 2_000;
  private static final int OVERHEAD_BYTES = 120;

  private final SoakCluster cluster;
  private final String name;
  private final Protocol protocol;
  private final int valueBytes;
  private final boolean keepsVersions;
  private final int groupValues;
  private final AtomicInteger nextGroup = new AtomicInteger();

  /** The acknowledged generation of each group's values. */
  private final Map<Integer, Integer> generations = new ConcurrentSkipListMap<>();

  enum Protocol {
    HTTP,
    ZOOKEEPER,
    ETCD
  }

  SoakDataSet(
      SoakCluster cluster, String name, Protocol protocol, int valueBytes, boolean keepsVersions) {
    this.cluster = cluster;
    this.name = name;
    this.protocol = protocol;
    this.valueBytes = valueBytes;
    this.keepsVersions = keepsVersions;
    groupValues =
        protocol == Protocol.HTTP ? 1 : Math.clamp(GROUP_BYTES / valueBytes, 1, MAX_GROUP_VALUES);
  }

  /** Creates the parent znode and the rule. Returns false if the cluster is full. */
  boolean prepare() {
    return isAdmitted(() -> isAdmitted(cluster.send(1, "PUT", "/znodes/" + name, "")))
        && (!keepsVersions
            || isAdmitted(
                () -> isAdmitted(cluster.send(1, "PUT", rulePath(), "{\"keepVersions\":3}"))));
  }

  private String rulePath() {
    return protocol == Protocol.ETCD ? "/rules?prefix=" + name + "/" : "/rules?path=/" + name;
  }

  /** Adds values until they take about {@code heapBytes}. Returns false if the cluster is full. */
  boolean growTo(long heapBytes, int member) {
    long maxValues =
        Math.min(
            Math.ceilDiv(heapBytes, valueBytes + OVERHEAD_BYTES),
            switch (protocol) {
              case HTTP -> MAX_HTTP_VALUES;
              case ZOOKEEPER -> MAX_ZNODES;
              case ETCD -> Integer.MAX_VALUE;
            });
    while ((long) generations.size() * groupValues < maxValues) {
      int group = nextGroup.getAndIncrement();
      if (!isAdmitted(() -> write(member, group, 0))) {
        return false;
      }
      generations.put(group, 0);
      // The same value again, so the outcome does not matter for verification.
      if (keepsVersions && !isAdmitted(() -> write(member, group, 0))) {
        return false;
      }
    }
    return true;
  }

  /** Overwrites every value with one of the same size, which a full cluster must admit. */
  void update(int member) {
    generations.forEach(
        (group, generation) -> {
          cluster.eventually("update of " + this, () -> write(member, group, generation + 1));
          generations.put(group, generation + 1);
        });
  }

  private boolean isAdmitted(SoakCluster.Attempt write) {
    var admitted = new AtomicBoolean();
    cluster.eventually(
        "write to " + this,
        () -> {
          admitted.set(write.succeeds());
          return true;
        });
    return admitted.get();
  }

  private static boolean isAdmitted(HttpResponse<String> response) throws IOException {
    if (response.statusCode() == 507 || response.body().contains("space exceeded")) {
      return false;
    }
    requireSuccess(response);
    return true;
  }

  static String requireSuccess(HttpResponse<String> response) throws IOException {
    if (response.statusCode() / 100 != 2) {
      throw new IOException(response + ": " + response.body());
    }
    return response.body();
  }

  private boolean write(int member, int group, int generation) throws Exception {
    String value = value(group, generation);
    List<String> keys = IntStream.range(0, groupValues).mapToObj(i -> key(group, i)).toList();
    return switch (protocol) {
      case HTTP -> isAdmitted(cluster.send(member, "PUT", "/znodes/" + keys.getFirst(), value));
      case ZOOKEEPER ->
          writeZnodes(
              member, keys, value.getBytes(StandardCharsets.UTF_8), generations.containsKey(group));
      case ETCD -> {
        String encoded = base64(value);
        String txn =
            keys.stream()
                .map(
                    key ->
                        "{\"request_put\":{\"key\":\""
                            + base64(key)
                            + "\",\"value\":\""
                            + encoded
                            + "\"}}")
                .collect(Collectors.joining(",", "{\"success\":[", "]}"));
        yield isAdmitted(cluster.send(member, "POST", "/v3/kv/txn", txn));
      }
    };
  }

  private boolean writeZnodes(int member, List<String> keys, byte[] value, boolean exist)
      throws Exception {
    try {
      if (exist && keys.size() == 1) {
        cluster.zooKeeper(member).setData("/" + keys.getFirst(), value, -1);
      } else {
        cluster
            .zooKeeper(member)
            .multi(
                keys.stream()
                    .map(
                        key ->
                            exist
                                ? Op.setData("/" + key, value, -1)
                                : Op.create(
                                    "/" + key,
                                    value,
                                    ZooDefs.Ids.OPEN_ACL_UNSAFE,
                                    CreateMode.PERSISTENT))
                    .toList());
      }
      return true;
    } catch (KeeperException.NodeExistsException earlierAttemptSucceeded) {
      return true;
    } catch (KeeperException.QuotaExceededException full) {
      return false;
    }
  }

  /** Checks that a member has the last value of every acknowledged group. */
  void verify(int member) {
    generations.forEach(
        (group, generation) ->
            cluster.eventually(
                "read of " + this,
                () -> {
                  String key = key(group, groupValues - 1);
                  assertThat(hasValue(member, key, value(group, generation)))
                      .as("member %d has the acknowledged value of %s", member, key)
                      .isTrue();
                  return true;
                }));
  }

  private boolean hasValue(int member, String key, String value) throws Exception {
    if (protocol == Protocol.ETCD) {
      return requireSuccess(
              cluster.send(member, "POST", "/v3/kv/range", "{\"key\":\"" + base64(key) + "\"}"))
          .contains('"' + base64(value) + '"');
    }
    HttpResponse<String> response = cluster.send(member, "GET", "/znodes/" + key, "");
    return response.statusCode() != 404 && requireSuccess(response).equals(value);
  }

  /** Deletes all values with one request, and then their kept versions. */
  void delete(int member) {
    if (protocol == Protocol.ETCD) {
      String range =
          "{\"key\":\"" + base64(name + "/") + "\",\"range_end\":\"" + base64(name + "0") + "\"}";
      cluster.eventually(
          "delete of " + this,
          () -> isAdmitted(cluster.send(member, "POST", "/v3/kv/deleterange", range)));
    }
    delete(member, "/znodes/" + name + "?recursive=true");
    if (keepsVersions) {
      delete(member, rulePath());
    }
  }

  private void delete(int member, String path) {
    cluster.eventually(
        "DELETE " + path,
        () -> {
          HttpResponse<String> response = cluster.send(member, "DELETE", path, "");
          return response.statusCode() == 404 || isAdmitted(response);
        });
  }

  private String key(int group, int index) {
    return name + "/" + (group * groupValues + index);
  }

  private String value(int group, int generation) {
    String unit = generation + ":" + group + ";";
    return unit.repeat(valueBytes / unit.length() + 1).substring(0, valueBytes);
  }

  static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  long sizeBytes() {
    return (long) generations.size() * groupValues * valueBytes;
  }

  @Override
  public String toString() {
    return "%s (%s, %d x %d bytes%s)"
        .formatted(
            name,
            protocol,
            generations.size() * groupValues,
            valueBytes,
            keepsVersions ? ", kept" : "");
  }
}
