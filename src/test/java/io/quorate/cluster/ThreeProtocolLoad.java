package io.quorate.cluster;

import static io.quorate.testing.EtcdGateway.base64;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.EtcdGateway;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * One client each of HTTP, ZooKeeper and etcd. Each holds a session or lease, and creates values
 * below {@code app} through any member.
 */
final class ThreeProtocolLoad implements AutoCloseable {
  private static final int SESSION_SECONDS = 40;
  private static final int LEASE = 7;
  private static final long PERIOD_MS = 100;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final ScheduledExecutorService executor = Executors.newScheduledThreadPool(3);
  private final List<Integer> httpPorts;
  private final List<Integer> etcdPorts;
  private final ZooKeeper zooKeeper;
  private final JsonNode session;
  private final Client httpClient = new Client("http", this::writeByHttp);
  private final Client zooKeeperClient =
      new Client("zk", (member, name) -> create("/app/" + name, CreateMode.PERSISTENT));
  private final Client etcdClient = new Client("etcd", this::writeByEtcd);
  private final List<Client> clients = List.of(httpClient, zooKeeperClient, etcdClient);

  private interface Write {
    void send(int member, String name) throws Exception;
  }

  private static final class Client implements Runnable {
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final String prefix;
    private final Write write;
    private int attempts;

    Client(String prefix, Write write) {
      this.prefix = prefix;
      this.write = write;
    }

    @Override
    public void run() {
      attempts++;
      try {
        write.send(attempts % 3, prefix + attempts);
        acknowledged.add(prefix + attempts);
      } catch (Exception e) {
        // The member is restarting, and the outcome is unknown.
      }
    }
  }

  /** Takes the ports of 3 running members. */
  ThreeProtocolLoad(List<Integer> httpPorts, List<Integer> zooKeeperPorts, List<Integer> etcdPorts)
      throws Exception {
    this.httpPorts = httpPorts;
    this.etcdPorts = etcdPorts;
    session =
        new JsonMapper()
            .readTree(
                send(
                    request(0, "POST", "/sessions", "{\"timeout\":\"" + SESSION_SECONDS + "s\"}")));
    zooKeeper =
        new ZooKeeper(
            zooKeeperPorts.stream()
                .map(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(",")),
            SESSION_SECONDS * 1_000,
            event -> {});
  }

  void start() throws Exception {
    putInSession(0, "/znodes/http-session?mode=ephemeral", "1");
    create("/zk-session", CreateMode.EPHEMERAL);
    etcd(0).call("lease/grant", Map.of("ID", LEASE, "TTL", SESSION_SECONDS));
    etcd(0).call("kv/put", Map.of("key", base64("leased"), "value", base64("1"), "lease", LEASE));
    clients.forEach(
        client -> executor.scheduleWithFixedDelay(client, 0, PERIOD_MS, TimeUnit.MILLISECONDS));
  }

  void awaitProgress() {
    clients.stream()
        .collect(Collectors.toMap(client -> client, client -> client.acknowledged.size()))
        .forEach(
            (client, before) ->
                await(client.prefix)
                    .until(client.acknowledged::size, count -> count >= before + 3));
  }

  /** Checks that every member has the sessions, the lease and the writes acknowledged so far. */
  void assertNothingLost() throws IOException, InterruptedException {
    for (int member = 0; member < 3; member++) {
      for (Client client : List.of(httpClient, zooKeeperClient)) {
        List<String> names = client.acknowledged.stream().map(name -> '"' + name + '"').toList();
        assertThat(send(request(member, "GET", "/znodes/app?view=tree", ""))).contains(names);
      }
      assertThat(send(request(member, "GET", "/znodes/?view=children", "")))
          .contains("http-session", "zk-session");
      EtcdGateway etcd = etcd(member);
      await().ignoreExceptions().until(() -> etcd.get("leased").equals("1"));
      List<String> keys =
          etcdClient.acknowledged.stream().map(name -> base64("app/" + name)).toList();
      assertThat(
              etcd.call("kv/range", Map.of("key", base64("app/"), "range_end", base64("app0")))
                  .findValuesAsString("key"))
          .containsAll(keys);
    }
  }

  @Override
  public void close() {
    executor.shutdownNow();
    http.shutdownNow();
    try {
      zooKeeper.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void writeByHttp(int member, String name) throws IOException, InterruptedException {
    putInSession(member, "/sessions/" + session.path("id").asString(), "");
    putInSession(member, "/znodes/app/" + name, "1");
  }

  private void writeByEtcd(int member, String name) {
    etcd(member).call("lease/keepalive", Map.of("ID", LEASE));
    etcd(member).put("app/" + name, "1");
  }

  private void create(String path, CreateMode mode) throws Exception {
    zooKeeper.create(path, new byte[] {'1'}, Ids.OPEN_ACL_UNSAFE, mode);
  }

  private EtcdGateway etcd(int member) {
    return EtcdGateway.at(etcdPorts.get(member));
  }

  private void putInSession(int member, String target, String body)
      throws IOException, InterruptedException {
    send(
        request(member, "PUT", target, body)
            .header("Quorate-Session", session.path("token").asString()));
  }

  private HttpRequest.Builder request(int member, String method, String target, String body) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPorts.get(member) + target))
        .header("Content-Type", "application/json")
        .timeout(Duration.ofSeconds(20))
        .method(method, HttpRequest.BodyPublishers.ofString(body));
  }

  private String send(HttpRequest.Builder request) throws IOException, InterruptedException {
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() >= 300) {
      throw new IOException(response.body());
    }
    return response.body();
  }
}
