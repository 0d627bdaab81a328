package io.quorate.bench;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * Measures backup time, backup size and restore time, each time as the median of 3 runs. Arguments:
 * the number of znodes and an empty directory.
 *
 * <p>Compares a single Quorate member over HTTP, the {@code etcd} on the PATH with {@code etcdctl}
 * and {@code etcdutl}, and a snapshot written and read by ZooKeeper's own classes.
 */
final class BackupSpeed {
  private static final int BATCH_SIZE = 1_000;
  private static final String DATA = "x".repeat(100);
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin/java").toString();
  private static final String JAR = System.getProperty("quorate.jar", "target/quorate.jar");

  private final HttpClient http = HttpClient.newHttpClient();
  private final int znodes;
  private final Path workDir;

  private BackupSpeed(int znodes, Path workDir) {
    this.znodes = znodes;
    this.workDir = workDir;
  }

  public static void main(String[] arguments) throws Exception {
    var benchmark = new BackupSpeed(Integer.parseInt(arguments[0]), Path.of(arguments[1]));
    System.out.println("| system | backup, s | size, MB | restore, s | startup after restore, s |");
    System.out.println("| --- | ---: | ---: | ---: | ---: |");
    benchmark.measureQuorate();
    benchmark.measureZooKeeper();
    benchmark.etcd();
  }

  private interface Step {
    void run() throws Exception;
  }

  private static double timeSeconds(Step step) throws Exception {
    long startNanos = System.nanoTime();
    step.run();
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /** Returns the median duration of 3 runs, in seconds. */
  private static double medianSeconds(Step step) throws Exception {
    double[] runs = {timeSeconds(step), timeSeconds(step), timeSeconds(step)};
    Arrays.sort(runs);
    return runs[1];
  }

  private static void printRow(
      String name, double backup, long bytes, double restore, double start) {
    System.out.printf(
        "| %s | %.1f | %.0f | %.1f | %.1f |%n", name, backup, bytes / 1e6, restore, start);
  }

  private static String path(int index) {
    return "/p%06d/node-%04d".formatted(index / BATCH_SIZE, index % BATCH_SIZE);
  }

  // Quorate

  private void measureQuorate() throws Exception {
    Path backup = workDir.resolve("quorate.backup");
    int port = 20_000 + (int) (System.nanoTime() % 10_000);
    ServerProcess member = startMember(workDir.resolve("quorate"), port);
    awaitOk("http://127.0.0.1:" + port + "/actuator/health/readiness");
    for (int from = 0; from < znodes; from += BATCH_SIZE) {
      var body = new StringBuilder("{\"then\":[{\"create\":\"");
      body.append(path(from), 0, path(from).lastIndexOf('/')).append("\"}");
      for (int i = from; i < from + BATCH_SIZE; i++) {
        body.append(",{\"create\":\"").append(path(i));
        body.append("\",\"data\":\"").append(DATA).append("\"}");
      }
      post("http://127.0.0.1:" + port + "/txn", body.append("]}").toString());
    }
    double backupSeconds =
        medianSeconds(() -> download("http://127.0.0.1:" + port + "/backup", backup));
    member.stop();

    Path restored = workDir.resolve("quorate-restored");
    double restoreSeconds =
        medianSeconds(
            () -> {
              delete(restored);
              run(JAVA, "-Xmx3g", "-jar", JAR, "restore", backup + "", "--data-dir=" + restored);
            });
    var restarted = new ArrayList<ServerProcess>();
    double startupSeconds =
        timeSeconds(
            () -> {
              restarted.add(startMember(restored, port));
              awaitOk("http://127.0.0.1:" + port + "/actuator/health/readiness");
            });
    restarted.getFirst().stop();
    printRow("Quorate", backupSeconds, Files.size(backup), restoreSeconds, startupSeconds);
  }

  private ServerProcess startMember(Path directory, int port) throws IOException {
    return ServerProcess.start(
        List.of(
            JAVA,
            "-Xmx3g",
            "-jar",
            Path.of(JAR).toAbsolutePath().toString(),
            "--server.port=" + port,
            "--quorate.zookeeper.port=-1",
            "--quorate.etcd.port=-1",
            "--quorate.data-dir=" + directory),
        Map.of(),
        workDir,
        workDir.resolve("pids"));
  }

  // ZooKeeper

  private void measureZooKeeper() throws Exception {
    Path directory = Files.createDirectory(workDir.resolve("zookeeper"));
    var files = new FileTxnSnapLog(directory.toFile(), directory.toFile());
    var tree = new DataTree();
    byte[] data = DATA.getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < znodes; i++) {
      if (i % BATCH_SIZE == 0) {
        String parent = path(i).substring(0, path(i).lastIndexOf('/'));
        tree.createNode(parent, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, -1, i + 1, 1);
      }
      tree.createNode(path(i), data, ZooDefs.Ids.OPEN_ACL_UNSAFE, 0, -1, i + 1, 1);
    }
    tree.lastProcessedZxid = znodes;
    var sessions = new ConcurrentHashMap<Long, Integer>();
    double backupSeconds = medianSeconds(() -> files.save(tree, sessions, true));
    long bytes = size(directory);
    double loadSeconds =
        medianSeconds(
            () -> files.restore(new DataTree(), new HashMap<>(), (header, txn, digest) -> {}));
    files.close();
    printRow("ZooKeeper, snapshot only", backupSeconds, bytes, 0, loadSeconds);
  }

  // etcd

  private void etcd() throws Exception {
    Path snapshot = workDir.resolve("etcd.snapshot");
    String url = "http://127.0.0.1:" + (20_000 + (int) (System.nanoTime() % 10_000));
    ServerProcess member = etcd(workDir.resolve("etcd"), url);
    awaitOk(url + "/health");
    String data = base64(DATA);
    for (int from = 0; from < znodes; from += BATCH_SIZE) {
      var body = new StringBuilder("{\"success\":[");
      for (int i = from; i < from + BATCH_SIZE; i++) {
        body.append(i == from ? "" : ",").append("{\"requestPut\":{\"key\":\"");
        body.append(base64(path(i))).append("\",\"value\":\"").append(data).append("\"}}");
      }
      post(url + "/v3/kv/txn", body.append("]}").toString());
    }
    double backupSeconds =
        medianSeconds(
            () -> run("etcdctl", "--endpoints=" + url, "snapshot", "save", snapshot + ""));
    member.stop();
    Path restored = workDir.resolve("etcd-restored");
    double restoreSeconds =
        medianSeconds(
            () -> {
              delete(restored);
              run("etcdutl", "snapshot", "restore", snapshot + "", "--data-dir=" + restored);
            });
    var restarted = new ArrayList<ServerProcess>();
    double startupSeconds =
        timeSeconds(
            () -> {
              restarted.add(etcd(restored, url));
              awaitOk(url + "/health");
            });
    restarted.getFirst().stop();
    printRow(
        "etcd, `etcdctl snapshot`",
        backupSeconds,
        Files.size(snapshot),
        restoreSeconds,
        startupSeconds);
  }

  private ServerProcess etcd(Path directory, String url) throws IOException {
    return ServerProcess.start(
        List.of(
            "etcd",
            "--data-dir=" + directory,
            "--max-txn-ops=" + BATCH_SIZE,
            "--listen-client-urls=" + url,
            "--advertise-client-urls=" + url,
            "--listen-peer-urls=http://127.0.0.1:0"),
        Map.of(),
        workDir,
        workDir.resolve("pids"));
  }

  // Shared helpers

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private void download(String url, Path file) throws IOException, InterruptedException {
    HttpResponse<Path> response =
        http.send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.ofFile(file));
    if (response.statusCode() != 200) {
      throw new IOException(url + " returned status " + response.statusCode());
    }
  }

  private void post(String url, String body) throws IOException, InterruptedException {
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create(url))
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(
          url + " returned status " + response.statusCode() + ": " + response.body());
    }
  }

  private void awaitOk(String url) throws InterruptedException {
    while (true) {
      try {
        if (http.send(HttpRequest.newBuilder(URI.create(url)).build(), BodyHandlers.discarding())
                .statusCode()
            == 200) {
          return;
        }
      } catch (IOException e) {
        // Not listening yet.
      }
      TimeUnit.MILLISECONDS.sleep(20);
    }
  }

  private void run(String... command) throws IOException, InterruptedException {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(workDir.resolve("output").toFile()));
    int status = builder.start().waitFor();
    if (status != 0) {
      throw new IOException(String.join(" ", command) + " exited with status " + status);
    }
  }

  private static void delete(Path directory) throws IOException {
    if (Files.exists(directory)) {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  private static long size(Path directory) throws IOException {
    long sum = 0;
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        sum += Files.size(file);
      }
    }
    return sum;
  }
}
