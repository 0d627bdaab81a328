package io.quorate.cluster;

import static io.quorate.cluster.SoakDataSet.base64;
import static io.quorate.cluster.SoakDataSet.requireSuccess;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.zookeeper.Op;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The requests of {@link SoakIT} whose cost in memory is unrelated to their size. */
final class SoakRequests {
  private static final String LARGE_KEY = base64("bundle");
  private static final String LARGE_VALUE = base64("b".repeat(1_000_000));
  private static final int ATTACHING_CLIENTS = 200;
  private static final int LISTING_CLIENTS = 100;
  private static final long LISTED_HEAP_BYTES = 6 << 20;
  private static final String UPDATED_ZNODE = "/same-size";
  private static final int UPDATED_BYTES = 200_000;

  private final SoakCluster cluster;
  private final String lease;
  private final JsonNode lock;

  /** Creates the data that the requests refer to. The cluster must not be full. */
  SoakRequests(SoakCluster cluster) {
    this.cluster = cluster;
    var listed = new SoakDataSet(cluster, "listed", SoakDataSet.Protocol.ETCD, 10, false);
    assertThat(listed.growTo(LISTED_HEAP_BYTES, 1)).isTrue();
    sendUntilAccepted(
        1,
        "POST",
        "/v3/kv/put",
        "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(LARGE_KEY, LARGE_VALUE));
    sendUntilAccepted(1, "POST", "/v3/kv/put", "{\"key\":\"%s\"}".formatted(base64("cursor")));
    sendUntilAccepted(1, "PUT", "/znodes" + UPDATED_ZNODE, "a".repeat(UPDATED_BYTES));
    lease =
        parse(sendUntilAccepted(1, "POST", "/v3/lease/grant", "{\"TTL\":86400}"))
            .required("ID")
            .asString();
    lock =
        parse(
            sendUntilAccepted(
                1,
                "POST",
                "/locks/soak",
                "{\"ttl\":\"1h\"}",
                "Idempotency-Key",
                "lock-of-the-soak-test"));
  }

  /** Many clients attach a lease to one large key. Returns the number of responses by status. */
  Map<Integer, Integer> attachLeases() throws InterruptedException, ExecutionException {
    Map<Integer, Integer> statuses =
        sendAtOnce(
            ATTACHING_CLIENTS,
            "/v3/kv/put",
            "{\"key\":\"%s\",\"lease\":\"%s\",\"ignore_value\":true}".formatted(LARGE_KEY, lease));
    for (int member : SoakCluster.IDS) {
      String range =
          sendUntilAccepted(
              member, "POST", "/v3/kv/range", "{\"key\":\"%s\"}".formatted(LARGE_KEY));
      assertThat(range.contains(LARGE_VALUE)).as("member %d has kept the value", member).isTrue();
    }
    return statuses;
  }

  /** Many clients put a key and list all keys. Returns the number of responses by status. */
  Map<Integer, Integer> putAndList() throws InterruptedException, ExecutionException {
    String txn =
        """
        {"success":[{"request_put":{"key":"%s"}},
          {"request_range":{"key":"AA==","range_end":"AA==","keys_only":true}}]}
        """
            .formatted(base64("cursor"));
    Map<Integer, Integer> statuses = sendAtOnce(LISTING_CLIENTS, "/v3/kv/txn", txn);
    cluster.eventually("put and list", () -> statusOf(1, "/v3/kv/txn", txn) == 200);
    return statuses;
  }

  /** Overwrites a znode with a fenced write and in a multi, which a full cluster must admit. */
  void updateInPlace(int member) {
    String token = lock.findPath("token").asString();
    sendUntilAccepted(
        member,
        "PUT",
        "/sessions/" + lock.findParent("token").required("id").asString(),
        "",
        "Quorate-Session",
        token);
    sendUntilAccepted(
        member,
        "PUT",
        "/znodes" + UPDATED_ZNODE,
        "b".repeat(UPDATED_BYTES),
        "Quorate-Holding",
        "/soak@" + lock.required("fence").asString());
    List<Op> multi =
        List.of(
            Op.check(UPDATED_ZNODE, -1), Op.setData(UPDATED_ZNODE, new byte[UPDATED_BYTES], -1));
    cluster.eventually(
        "update in a multi", () -> cluster.zooKeeper(member).multi(multi).size() == multi.size());
  }

  /** Any request may be rejected, but every member must survive. */
  private Map<Integer, Integer> sendAtOnce(int clients, String path, String body)
      throws InterruptedException, ExecutionException {
    var responses = new ArrayList<Future<Integer>>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < clients; i++) {
        int member = SoakCluster.IDS.get(i % SoakCluster.IDS.size());
        responses.add(threads.submit(() -> statusOf(member, path, body)));
      }
    }
    SoakCluster.IDS.forEach(cluster::awaitCaughtUp);
    var statuses = new TreeMap<Integer, Integer>();
    for (Future<Integer> response : responses) {
      statuses.merge(response.get(), 1, Integer::sum);
    }
    assertThat(statuses).as("statuses of %s", path).doesNotContainKeys(400, 404, 500);
    return statuses;
  }

  /** Discards the body, which can have hundreds of megabytes. Returns 0 without a response. */
  private int statusOf(int member, String path, String body) throws InterruptedException {
    try {
      HttpResponse<InputStream> response = cluster.open(member, "POST", path, body);
      response.body().close();
      return response.statusCode();
    } catch (IOException e) {
      return 0;
    }
  }

  private String sendUntilAccepted(
      int member, String method, String path, String body, String... headers) {
    var accepted = new ArrayList<String>();
    cluster.eventually(
        method + " " + path,
        () -> accepted.add(requireSuccess(cluster.send(member, method, path, body, headers))));
    return accepted.getFirst();
  }

  private static JsonNode parse(String json) {
    return JsonMapper.shared().readTree(json);
  }
}
