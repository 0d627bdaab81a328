package io.quorate.cluster;

import static io.quorate.testing.MemberProcess.command;
import static io.quorate.testing.TestKeys.filesContaining;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.storage.encryption.KeyFile;
import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches all files of a packaged member for marked paths, keys and values. */
@Tag("campaign")
class EncryptionIT {
  private static final String MARKER = "top-secret";
  private static final List<String> PROTOCOLS = List.of("http", "zookeeper", "etcd");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final HttpClient client = HttpClient.newHttpClient();
  private final int httpPort = MemberProcess.freePort();
  private final int zooKeeperPort = MemberProcess.freePort();
  private final int etcdPort = MemberProcess.freePort();

  @TempDir Path dir;
  private Path data;
  private Path archive;
  private Path backup;
  private Path keyFile;
  private String keyOption;

  @BeforeEach
  void choosePaths() throws IOException {
    data = dir.resolve("data");
    archive = Files.createDirectory(dir.resolve("archive"));
    backup = dir.resolve("quorate.backup");
    keyFile = dir.resolve("keys.json");
    keyOption = "--quorate.encryption.key-file=" + keyFile;
  }

  private MemberProcess start(Path dataDir, String... extraOptions) {
    var options = new ArrayList<>(List.of(extraOptions));
    options.add("--quorate.zookeeper.port=" + zooKeeperPort);
    options.add("--quorate.etcd.port=" + etcdPort);
    options.add("--quorate.archive.directory=" + archive);
    options.add("--quorate.audit=writes");
    options.add("--quorate.log.segment-size=256KB");
    options.add("--quorate.log.checkpoint-after=512KB");
    return MemberProcess.start(dataDir, httpPort, options);
  }

  private String send(MemberProcess member, String method, String path, String body)
      throws Exception {
    HttpResponse<String> response =
        client.send(
            HttpRequest.newBuilder(member.uri(path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isLessThan(300);
    return response.body();
  }

  private static String name(String protocol, String round) {
    return MARKER + "-name-" + protocol + "-" + round;
  }

  private static String value(String protocol) {
    return MARKER + "-value-" + protocol;
  }

  private void writeMarkers(MemberProcess member, String round) throws Exception {
    send(member, "PUT", "/znodes/" + name("http", round), value("http"));
    var zooKeeper = new ZooKeeper("127.0.0.1:" + zooKeeperPort, 30_000, event -> {});
    try {
      zooKeeper.create(
          "/" + name("zookeeper", round),
          value("zookeeper").getBytes(UTF_8),
          ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT);
    } finally {
      zooKeeper.close();
    }
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> EtcdGateway.at(etcdPort).put(name("etcd", round), value("etcd")) > 0);
  }

  private void assertServesMarkers(MemberProcess member, String round) throws Exception {
    for (String protocol : List.of("http", "zookeeper")) {
      assertThat(send(member, "GET", "/znodes/" + name(protocol, round), ""))
          .isEqualTo(value(protocol));
    }
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> EtcdGateway.at(etcdPort).get(name("etcd", round)).equals(value("etcd")));
  }

  /** Puts markers in a checkpoint, the log, the audit log, a backup and the archive, then kills. */
  private void runWorkload(String... options) throws Exception {
    try (MemberProcess member = start(data, options).awaitReady()) {
      await().atMost(TIMEOUT).until(() -> bytesIn(archive, ".backup") > 0);
      writeMarkers(member, "first");
      for (int i = 0; i < 12; i++) {
        send(member, "PUT", "/znodes/large", MARKER.repeat(10_000));
      }
      await().atMost(TIMEOUT).until(() -> bytesIn(data, "checkpoint.current") > 0);
      await().atMost(TIMEOUT).until(() -> bytesIn(archive, ".changes") > 1_200_000);
      writeMarkers(member, "last");
      assertThat(command("backup", backup.toString(), "--server", member.uri("").toString()))
          .contains("contains the state up to zxid 0x");
      member.kill();
    }
  }

  private static long bytesIn(Path root, String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .filter(file -> file.toString().endsWith(suffix))
          .mapToLong(file -> file.toFile().length())
          .sum();
    } catch (UncheckedIOException deletedDuringTheWalk) {
      return 0;
    }
  }

  private long metric(MemberProcess member, String name) throws Exception {
    Matcher sample =
        Pattern.compile("(?m)^quorate_encryption_" + name + "(?:\\{.*})? (\\S+)$")
            .matcher(send(member, "GET", "/actuator/prometheus", ""));
    return sample.find() ? (long) Double.parseDouble(sample.group(1)) : -1;
  }

  private void awaitNoStaleFiles(MemberProcess member, long keyId) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .until(() -> metric(member, "key") == keyId && metric(member, "stale_files") == 0);
  }

  private static Map<Path, String> contents(Path root) throws IOException {
    var contents = new TreeMap<Path, String>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.toList()) {
        int hash = Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file));
        contents.put(file, hash + " " + Files.getLastModifiedTime(file));
      }
    }
    return contents;
  }

  private void assertStartFails(String message, String... options) throws Exception {
    Map<Path, String> before = contents(data);
    try (MemberProcess member = start(data, options)) {
      assertThat(member.awaitExit(TIMEOUT)).isNotZero();
      assertThat(member.output()).contains(message, "Nothing on disk was changed");
    }
    assertThat(contents(data)).isEqualTo(before);
  }

  @Test
  void noFileHoldsAMarkerAndOnlyTheKeyRecoversThem() throws Exception {
    assertThat(command("encryption-key", keyFile.toString())).contains("primary key");
    runWorkload(keyOption);

    assertThat(filesContaining(dir, MARKER)).isEmpty();

    assertStartFails("quorate.encryption.key-file is not set");
    Path otherKeys = TestKeys.create(dir).file();
    assertStartFails(otherKeys + " holds only", "--quorate.encryption.key-file=" + otherKeys);
    try (Stream<Path> auditFiles = Files.list(data.resolve("audit"))) {
      String file =
          auditFiles
              .map(Path::toString)
              .filter(path -> path.endsWith(".jsonl"))
              .findAny()
              .orElseThrow();
      assertThat(command("decrypt", file, keyOption))
          .contains(PROTOCOLS.stream().map(protocol -> name(protocol, "first")).toList());
    }
    Path restored = dir.resolve("restored");
    assertThatThrownBy(() -> command("restore", backup.toString(), "--data-dir=" + restored))
        .hasMessageContaining("quorate.encryption.key-file is not set");
    assertThat(restored).doesNotExist();
    command("restore", backup.toString(), "--data-dir=" + restored, keyOption);
    assertThat(command("restore", archive.toString(), "--data-dir=" + dir.resolve("b"), keyOption))
        .contains("znodes");
    command("recover", "--yes", "--data-dir=" + restored, keyOption);
    assertThat(filesContaining(dir, MARKER)).isEmpty();
    try (MemberProcess member = start(restored, keyOption).awaitReady()) {
      assertServesMarkers(member, "last");
    }
  }

  /** The control of the test above, followed by the life cycle of a key on an idle member. */
  @Test
  void plainFilesHoldTheMarkersUntilEncryptionIsSwitchedOn() throws Exception {
    runWorkload();

    for (String protocol : PROTOCOLS) {
      for (String marker : List.of(name(protocol, "first"), value(protocol))) {
        assertThat(String.join(" ", filesContaining(dir, marker)))
            .contains(".mv", ".changes", "quorate.backup");
      }
      assertThat(String.join(" ", filesContaining(data, name(protocol, "last"))))
          .contains(".log", ".jsonl");
    }
    Files.delete(backup);

    KeyFile.generate().create(keyFile);
    long firstKey = KeyFile.read(keyFile).primary().id();
    try (MemberProcess member = start(data, keyOption).awaitReady()) {
      awaitNoStaleFiles(member, firstKey);
      assertThat(filesContaining(dir, MARKER)).isEmpty();

      writeMarkers(member, "encrypted");
      command("encryption-key", keyFile.toString(), "--rotate");
      long secondKey = KeyFile.read(keyFile).primary().id();
      awaitNoStaleFiles(member, secondKey);
      command("encryption-key", keyFile.toString(), "--retire", Long.toString(firstKey));
      assertThat(KeyFile.read(keyFile).ids()).containsExactly(secondKey);
      assertThat(doctor(member)).contains("has encrypted all files with key " + secondKey);
      assertThat(metric(member, "reload_rejected")).isZero();
      member.kill();
    }
    try (MemberProcess member =
        start(data, keyOption, "--quorate.encryption.decrypt=true").awaitReady()) {
      awaitNoStaleFiles(member, 0);
      member.kill();
    }
    assertThat(String.join(" ", filesContaining(dir, name("etcd", "encrypted"))))
        .contains(".jsonl", ".changes");
    try (MemberProcess member = start(data).awaitReady()) {
      assertServesMarkers(member, "first");
      assertServesMarkers(member, "encrypted");
    }
  }

  /** Returns the output even if the machine has unrelated findings. */
  private static String doctor(MemberProcess member) throws Exception {
    try {
      return command("doctor", "--server", member.uri("").toString());
    } catch (IllegalStateException findings) {
      return String.valueOf(findings.getMessage());
    }
  }
}
