package io.quorate.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Quorate;
import io.quorate.client.Transaction;
import io.quorate.cluster.LocalCluster;
import io.quorate.state.ClusterSettings;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each client library writes more than the idempotency cache of a 3-member cluster can hold, well
 * within the retention of a key. That succeeds only if members forget the acknowledged results.
 */
class SustainedWritesIT {
  private static final int LOWERED_MAX_KEYS = 100;
  private static final int WRITES = 5 * LOWERED_MAX_KEYS;

  /** More than the 16 writes that one client ID can have in flight. */
  private static final int THREADS = 24;

  private static final double MAX_USAGE_RATIO = 0.25;

  @TempDir static Path directory;
  private static LocalCluster cluster;

  @BeforeAll
  static void startCluster() throws InterruptedException {
    cluster = new LocalCluster(3, directory, List.of());
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @Test
  void javaClientWritesPastTheKeyCapacity() throws Exception {
    setMaxKeys(LOWERED_MAX_KEYS);

    try (Quorate q = connect()) {
      runConcurrently(WRITES, () -> q.counter("/java").add(1));

      assertThat(q.counter("/java").get()).isEqualTo(WRITES);
    }
    assertUsageIsLow();
  }

  @Test
  @Requires({Prerequisite.UNIX_TOOLS, Prerequisite.PYTHON})
  void pythonClientWritesPastTheKeyCapacity() throws Exception {
    assertPlayerWritesPastTheKeyCapacity("python");
  }

  @Test
  @Requires({Prerequisite.UNIX_TOOLS, Prerequisite.JAVASCRIPT_CLIENT})
  void javaScriptClientWritesPastTheKeyCapacity() throws Exception {
    assertPlayerWritesPastTheKeyCapacity("javascript");
  }

  @Test
  @Tag("campaign")
  @Tag("scheduled")
  void transactionsWritePastTheDefaultCapacityInBytes() throws Exception {
    setMaxKeys(ClusterSettings.DEFAULT.maxKeys());
    // A result includes its paths. More or longer ones would make it too large for a key.
    List<String> paths = IntStream.range(0, 7).mapToObj(n -> "/" + n + "x".repeat(1_000)).toList();
    int resultBytes = paths.stream().mapToInt(String::length).sum();
    int count = Math.toIntExact(ClusterSettings.DEFAULT.maxKeyBytes() / resultBytes + 1);

    try (Quorate q = connect()) {
      paths.forEach(path -> q.set(path, ""));
      q.counter("/transactions").set(0);
      runConcurrently(
          count,
          () -> {
            Transaction transaction = q.transaction().add("/transactions", 1);
            paths.forEach(path -> transaction.set(path, new byte[0]));
            assertThat(transaction.commit()).isTrue();
          });

      assertThat(q.counter("/transactions").get()).isEqualTo(count);
    }
    assertUsageIsLow();
  }

  private static void assertPlayerWritesPastTheKeyCapacity(String language) throws Exception {
    setMaxKeys(LOWERED_MAX_KEYS);
    Path program = Path.of("clients", language, "player").toAbsolutePath();
    List<Integer> ports = memberIds().map(cluster::httpPort).boxed().toList();

    try (var player = new Player(language, program, ports, "15s", directory)) {
      for (int count = 1; count <= WRITES; count++) {
        player.send("add /" + language + " 1");

        assertThat(player.readResponse()).isEqualTo(String.valueOf(count));
      }
    }
    assertUsageIsLow();
  }

  private static void setMaxKeys(int maxKeys) throws IOException, InterruptedException {
    String patch = "{\"idempotencyKeys\":" + maxKeys + "}";
    String settings = cluster.send(cluster.leader(), "PATCH", "/cluster/settings", patch).body();
    assertThat(settings).containsPattern("\"idempotencyKeys\"\\s*:\\s*" + maxKeys + "\\b");
  }

  private static Quorate connect() {
    return Quorate.connect(
        memberIds().mapToObj(id -> cluster.uri(id, "").toString()).toArray(String[]::new));
  }

  private static IntStream memberIds() {
    return IntStream.rangeClosed(1, cluster.size());
  }

  /** Throws at the first write that fails. */
  private static void runConcurrently(int count, Runnable write)
      throws ExecutionException, InterruptedException {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      var writes = new ArrayList<Future<?>>();
      for (int i = 0; i < count; i++) {
        writes.add(threads.submit(write));
      }
      for (Future<?> each : writes) {
        each.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }

  private static void assertUsageIsLow() throws IOException, InterruptedException {
    for (int id = 1; id <= cluster.size(); id++) {
      String metrics = cluster.send(id, "GET", "/actuator/prometheus", "").body();
      for (String table : List.of("keys", "clients")) {
        Matcher ratio =
            Pattern.compile("quorate_idempotency_usage_ratio\\{.*table=\"" + table + "\".*} (\\S+)")
                .matcher(metrics);
        assertThat(ratio.find()).as("member %d reports the usage of %s", id, table).isTrue();
        assertThat(Double.parseDouble(ratio.group(1)))
            .as("usage of %s on member %d", table, id)
            .isLessThan(MAX_USAGE_RATIO);
      }
    }
  }
}
