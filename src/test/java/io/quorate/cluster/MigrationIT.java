package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.ExternalEnsemble;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Live migration from an Apache ZooKeeper ensemble, including the cutover and a rollback, while
 * clients write.
 */
@Tag("campaign")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Requires(Prerequisite.UNIX_TOOLS)
class MigrationIT {
  private static final Pattern STOP_INSTRUCTION = Pattern.compile("stop server (\\d+) ");
  private static final Pattern START_INSTRUCTION = Pattern.compile("start server (\\d+) ");
  private static final int SESSION_MS = 30_000;

  @TempDir Path dir;

  @Test
  void sessionsAndWritesSurviveCutoverAndRollback() throws Exception {
    try (var ensemble = new ExternalEnsemble(3, dir);
        var cluster = new LocalCluster(3, dir, List.of());
        var writer = new Writer(ensemble.addresses());
        var holder = new Client(ensemble.addresses())) {
      holder.zk.create("/held", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      long session = holder.zk.getSessionId();
      holder.zk.create("/seen", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      var changed = new CountDownLatch(1);
      holder.zk.getData("/seen", event -> changed.countDown(), null);
      writer.awaitWrites(200);

      String allAddresses = ensemble.addresses() + "," + addresses(cluster);
      startMigration(ensemble, cluster);
      try (var migratedClient = new Client(addresses(cluster))) {
        writeAndAbandonMigration(migratedClient, cluster, allAddresses);
      }
      startMigration(ensemble, cluster);

      writer.zk.updateServerList(allAddresses);
      holder.zk.updateServerList(allAddresses);

      // Force a leader change in both the cluster and the ensemble.
      int clusterLeader = cluster.leader();
      cluster.member(clusterLeader).kill();
      cluster.start(clusterLeader);
      int ensembleLeader = ensemble.leader();
      ensemble.kill(ensembleLeader);
      ensemble.start(ensembleLeader);
      cluster.member(clusterLeader).awaitReady();
      ensemble.leader();
      writer.awaitWrites(200);
      awaitStatus(cluster, "\"phase\":\"following\"", "\"digest\":\"equal\"");

      // Writes of clients already connected to Quorate are forwarded to the ensemble, and the
      // cutover is transparent to those clients.
      var quorateWriter = new Writer(addresses(cluster));
      quorateWriter.zk.create("/early", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);
      quorateWriter.awaitWrites(50);
      HttpResponse<String> put = cluster.send(1, "PUT", "/znodes/mine", "x");
      assertThat(put.statusCode()).as(put.body()).isEqualTo(201);
      writer.zk.sync("/", (code, path, context) -> {}, null); // later reads wait for it
      assertThat(writer.zk.getData("/mine", false, null)).isEqualTo(new byte[] {'x'});

      CompletableFuture<HttpResponse<String>> finished =
          CompletableFuture.supplyAsync(() -> finishMigration(cluster));
      var stopped = new TreeSet<Integer>();
      boolean restartedServer = false;
      while (!finished.isDone()) { // act as an operator who follows the status
        String status = cluster.send(3, "GET", "/migration", "").body();
        Matcher next = STOP_INSTRUCTION.matcher(status);
        if (next.find()) {
          int id = Integer.parseInt(next.group(1));
          ensemble.kill(id);
          stopped.add(id);
        }
        next = START_INSTRUCTION.matcher(status);
        if (next.find() && stopped.remove(Integer.parseInt(next.group(1)))) {
          restartedServer = true;
          ensemble.start(Integer.parseInt(next.group(1)));
        }
        TimeUnit.MILLISECONDS.sleep(100);
      }
      HttpResponse<String> finishResponse = finished.get();
      assertThat(finishResponse.statusCode()).as(finishResponse.body()).isEqualTo(200);
      writer.awaitWrites(50);
      quorateWriter.awaitWrites(50);
      Map<String, Stat> written = writer.stop();
      written.putAll(quorateWriter.stop());
      if (!restartedServer) {
        assertThat(quorateWriter.states).containsExactly(Watcher.Event.KeeperState.SyncConnected);
      }
      assertThat(existsWithRetries(quorateWriter.zk, "/early").getEphemeralOwner())
          .isEqualTo(quorateWriter.zk.getSessionId());
      quorateWriter.close();

      existsWithRetries(holder.zk, "/held");
      holder.zk.sync("/", (code, path, context) -> {}, null);
      for (Map.Entry<String, Stat> entry : written.entrySet()) {
        assertThat(holder.zk.exists(entry.getKey(), false))
            .as(entry.getKey())
            .isEqualTo(entry.getValue());
      }
      assertThat(holder.zk.getSessionId()).isEqualTo(session);
      assertThat(holder.zk.exists("/held", false).getEphemeralOwner()).isEqualTo(session);
      assertThat(holder.states).doesNotContain(Watcher.Event.KeeperState.Expired);
      holder.zk.setData("/seen", new byte[1], -1);
      assertThat(changed.await(30, TimeUnit.SECONDS)).isTrue();

      Path rollbackDir = dir.resolve("back");
      for (int id = 1; id <= 3; id++) {
        Files.createDirectories(rollbackDir.resolve("zk" + id));
      }
      exportAndUnpack(cluster, rollbackDir);
      for (int id = 1; id <= 3; id++) {
        cluster.member(id).kill();
      }
      try (var restoredEnsemble = new ExternalEnsemble(3, rollbackDir, ensemble.clientPorts())) {
        restoredEnsemble.leader();
        assertThat(existsWithRetries(holder.zk, "/held").getEphemeralOwner()).isEqualTo(session);
        for (Map.Entry<String, Stat> entry : written.entrySet()) {
          assertThat(holder.zk.exists(entry.getKey(), false))
              .as(entry.getKey())
              .isEqualTo(entry.getValue());
        }
        assertThat(holder.states).doesNotContain(Watcher.Event.KeeperState.Expired);
      }
    }
  }

  private static void startMigration(ExternalEnsemble ensemble, LocalCluster cluster)
      throws Exception {
    HttpResponse<String> started =
        cluster.send(2, "POST", "/migration", "{\"from\":\"%s\"}".formatted(ensemble.addresses()));
    assertThat(started.statusCode()).as(started.body()).isEqualTo(202);
    awaitStatus(cluster, "\"phase\":\"following\"", "\"digest\":\"equal\"");
  }

  /**
   * Abandons the migration, and checks that a client that returns to the ensemble sees all its
   * writes from the first read on.
   */
  private static void writeAndAbandonMigration(
      Client migratedClient, LocalCluster cluster, String allAddresses) throws Exception {
    create(migratedClient.zk, "/visit", CreateMode.EPHEMERAL);
    for (int i = 0; i <= 100; i++) {
      create(migratedClient.zk, "/v" + i, CreateMode.PERSISTENT);
    }
    long session = migratedClient.zk.getSessionId();
    assertThat(migratedClient.zk.getConfig(false, null))
        .as("alternative servers in the config")
        .isEmpty();

    assertThat(cluster.send(1, "DELETE", "/migration", "").statusCode()).isEqualTo(204);
    migratedClient.zk.updateServerList(allAddresses);

    assertThat(existsWithRetries(migratedClient.zk, "/v100")).isNotNull();
    assertThat(existsWithRetries(migratedClient.zk, "/visit").getEphemeralOwner())
        .isEqualTo(session);
    assertThat(migratedClient.states).doesNotContain(Watcher.Event.KeeperState.Expired);
  }

  private static HttpResponse<String> finishMigration(LocalCluster cluster) {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(cluster.uri(1, "/migration/finish"))
              .POST(HttpRequest.BodyPublishers.noBody())
              .build(),
          HttpResponse.BodyHandlers.ofString());
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /**
   * Exports the cluster's state in ZooKeeper's format and unpacks it into 3 server data
   * directories.
   */
  private static void exportAndUnpack(LocalCluster cluster, Path directory) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      Path archive = directory.resolve("zookeeper.tar");
      HttpResponse<Path> exported =
          client.send(
              HttpRequest.newBuilder(cluster.uri(2, "/export?format=zookeeper"))
                  .POST(HttpRequest.BodyPublishers.noBody())
                  .build(),
              HttpResponse.BodyHandlers.ofFile(archive));
      assertThat(exported.statusCode()).isEqualTo(200);
      for (int id = 1; id <= 3; id++) {
        var tar =
            new ProcessBuilder("tar", "-xf", archive.toString(), "-C", directory + "/zk" + id);
        assertThat(tar.inheritIO().start().waitFor()).isZero();
      }
    }
  }

  /**
   * Retries as a client must, because the connection can be lost while a busy member forwards a
   * write.
   */
  private static void create(ZooKeeper zk, String path, CreateMode mode) throws Exception {
    try {
      zk.create(path, null, ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
    } catch (KeeperException.ConnectionLossException e) {
      boolean isApplied =
          await()
              .ignoreException(KeeperException.ConnectionLossException.class)
              .until(() -> zk.exists(path, false) != null, exists -> true);
      if (!isApplied) {
        create(zk, path, mode);
      }
    }
  }

  private static Stat existsWithRetries(ZooKeeper zk, String path) {
    return await()
        .ignoreException(KeeperException.ConnectionLossException.class)
        .until(() -> zk.exists(path, false), stat -> true);
  }

  private static String addresses(LocalCluster cluster) {
    var addresses = new ArrayList<String>();
    for (int id = 1; id <= cluster.size(); id++) {
      addresses.add("127.0.0.1:" + cluster.zooKeeperPort(id));
    }
    return String.join(",", addresses);
  }

  private static void awaitStatus(LocalCluster cluster, String... fragments) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Waits.SLOW_POLL)
        .untilAsserted(
            () -> assertThat(cluster.send(3, "GET", "/migration", "").body()).contains(fragments));
  }

  /** A session of the official ZooKeeper client that records its connection states. */
  private static class Client implements AutoCloseable {
    final ConcurrentLinkedQueue<Watcher.Event.KeeperState> states = new ConcurrentLinkedQueue<>();
    final ZooKeeper zk;

    Client(String addresses) throws IOException {
      zk = new ZooKeeper(addresses, SESSION_MS, event -> states.add(event.getState()));
    }

    @Override
    public void close() throws InterruptedException {
      zk.close(1_000);
    }
  }

  /** Creates znodes sequentially and records the acknowledged ones. */
  private static final class Writer extends Client {
    private final Map<String, Stat> acknowledged = new TreeMap<>(); // guarded by itself
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final Thread thread = new Thread(this::write, "writer");

    Writer(String addresses) throws IOException {
      super(addresses);
      thread.start();
    }

    private void write() {
      for (int i = 0; !stopped.get(); i++) {
        String path = "/w%x-%d".formatted(hashCode(), i);
        var stat = new Stat();
        try {
          byte[] data = path.getBytes(StandardCharsets.UTF_8);
          zk.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT, stat);
          synchronized (acknowledged) {
            acknowledged.put(path, stat);
          }
        } catch (KeeperException e) {
          // Not acknowledged; the next create uses a different name.
        } catch (InterruptedException e) {
          return;
        }
      }
    }

    void awaitWrites(int count) {
      int before = count();
      await("writes make progress")
          .atMost(Duration.ofMinutes(2))
          .until(() -> count() >= before + count);
    }

    private int count() {
      synchronized (acknowledged) {
        return acknowledged.size();
      }
    }

    Map<String, Stat> stop() throws InterruptedException {
      stopped.set(true);
      thread.join();
      return acknowledged;
    }

    @Override
    public void close() throws InterruptedException {
      stopped.set(true);
      thread.interrupt();
      super.close();
    }
  }
}
