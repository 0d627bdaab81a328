package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.Seeds;
import io.quorate.backup.BackupFile;
import io.quorate.cli.client.CliClient;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** {@code copy --at} and {@code copy --from-backup}, and what transfers leave alone. */
class EarlierCopyTest extends RecipeTestBase {
  private static String zxid() {
    return server.http().get("/znodes").header("Quorate-Zxid");
  }

  private Path backUp() {
    Path file = dir.resolve("quorate.backup");
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      BackupFile.write(server.member.coordinator().state(), "a-cluster", out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return file;
  }

  /** Returns the option that names the present state as a copy's source. */
  private String sourceOption(boolean isBackup) {
    return isBackup ? "--from-backup=" + backUp() : "--at=" + zxid();
  }

  /** Unlike {@link #runOk}, allows warnings. */
  private static String succeed(String... arguments) {
    Result result = run(arguments);
    assertThat(result.status()).as(result.err()).isZero();
    return result.out();
  }

  private static long add(String counter, int amount) {
    return send("POST", "/counters" + counter, "{'add':" + amount + "}")
        .json()
        .path("value")
        .asLong();
  }

  private static List<String> takeAll(String queue) {
    var jobs = new ArrayList<String>();
    for (int count = -1; count < jobs.size(); ) {
      count = jobs.size();
      for (JsonNode item :
          server.http().post("/queues" + queue + "?take=100&lease=1h", "").json()) {
        jobs.add(item.path("data").asString());
      }
    }
    return jobs;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedSubtreeIsMergedBesideALiveProducer(boolean isBackup) throws Exception {
    String shop = "/incident-" + isBackup;
    var jobs = new ArrayList<String>();
    set(shop + "/colour", "blue");
    set(shop + "/size", "10");
    add(shop + "/invoice", 100);
    for (int i = 0; i < 40; i++) {
      jobs.add("day-" + i);
      ok(server.http().post("/queues" + shop + "/jobs", jobs.getLast()));
    }
    String source = sourceOption(isBackup);
    runOk("delete", "--recursive", shop);
    set(shop + "/colour", "green");
    add(shop + "/invoice", 3);
    var isMerged = new AtomicBoolean();
    var producer =
        CompletableFuture.runAsync(
            () -> {
              for (int i = 0; i < 2_000 && !isMerged.get(); i++) {
                jobs.add("night-" + i);
                ok(server.http().post("/queues" + shop + "/jobs", jobs.getLast()));
              }
            },
            Thread::startVirtualThread);
    await().until(() -> exists(shop + "/jobs"));

    succeed("copy", shop, shop + "-old", source);
    runOk("requeue", shop + "-old/jobs", shop + "/jobs");
    runOk("export", shop + "-old", dir.resolve("old.jsonl").toString());
    Result merged = run("import", dir.resolve("old.jsonl").toString(), shop, "--keep");
    isMerged.set(true);
    producer.get();

    assertThat(merged.status()).as(merged.err()).isZero();
    assertThat(merged.err()).contains(shop + "/invoice", "it is 3, and 100 in the source");
    assertThat(List.of(valueOf(shop + "/colour"), valueOf(shop + "/size")))
        .containsExactly("green", "10");
    assertThat(takeAll(shop + "/jobs")).containsExactlyInAnyOrderElementsOf(jobs);
    assertThat(runFailing("copy", shop, shop + "-old", source)).contains("NODEEXISTS");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeCopyNeedsBatches(boolean isBackup) {
    String folder = "/large-" + isBackup;
    for (int i = 0; i < 6; i++) {
      set(folder + "/" + i, Integer.toString(i).repeat(900_000));
    }
    String source = sourceOption(isBackup);
    runOk("delete", "--recursive", folder);

    assertThat(runFailing("copy", folder, folder + "-old", source)).contains("--in-batches");
    succeed("copy", folder, folder + "-old", source, "--in-batches", "--dry-run");
    assertThat(exists(folder + "-old")).isFalse();
    assertThat(succeed("copy", folder, folder + "-old", source, "--in-batches"))
        .startsWith("7 znodes");
    assertThat(valueOf(folder + "-old/5")).isEqualTo("5".repeat(900_000));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void earlierValueOfARestrictedSubtreeIsNotPublished(boolean isBackup) {
    String folder = "/vault-" + isBackup;
    String operator = "--user=admin:secret";
    set(folder + "/password", "old");
    String source = sourceOption(isBackup);
    runOk("policy", folder, "group:vault:all", operator);
    runOk("delete", "--recursive", folder, operator);

    assertThat(runFailing("copy", folder, folder + "-old", source, operator))
        .contains("WIDERACCESS");
    assertThat(runFailing("copy", folder, folder + "-old", source))
        .containsAnyOf("NOAUTH", "WIDERACCESS");
    assertThat(exists(folder + "-old")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void openZnodeOfAnEarlierStateGetsTheAclOfAPrivateFolder(boolean isBackup) {
    String template = "/template-" + isBackup;
    String owner = "--user=ann:pw";
    set(template + "/password", "");
    runOk("acl", template, "--no-recursive", "auth::all", owner);
    ok(server.http().as("ann:pw").put("/znodes" + template + "-private?acl=creator", ""));

    succeed("copy", template, template + "-private/app", sourceOption(isBackup), owner);

    assertThat(server.http().get("/znodes" + template + "-private/app/password").status())
        .isEqualTo(401);
  }

  @Test
  void planOfAnIncompleteQueueFailsUnlessItsClientExpectsThat() {
    ok(server.http().post("/queues/half/jobs", "first"));
    String plan =
        """
        {"path":"/half","mode":"import","records":[{"path":"/half/jobs/ready/5-00000000000000ff","data":"second"}]}""";

    assertThat(server.http().with("Content-Type", "application/json").post("/plan", plan).text())
        .contains("BADARGUMENTS", "requeue");
  }

  @Test
  void applyDeletesNoShedLock() throws IOException {
    Path files = Files.createDirectory(dir.resolve("scheduled"));
    Files.writeString(files.resolve("colour"), "blue");
    ok(
        server
            .http()
            .with("Content-Type", "application/vnd.quorate.shedlock")
            .put("/znodes/scheduled/job?parents=true", "{}"));

    succeed("apply", files.toString(), "/scheduled", "--delete", "--yes");

    assertThat(exists("/scheduled/job")).isTrue();
  }

  @Test
  void moveTakesNoEarlierState() {
    assertThat(
            server
                .http()
                .with("Content-Type", "application/json")
                .post("/copy", "{\"from\":\"/a\",\"to\":\"/b\",\"move\":true,\"at\":\"0x1\"}")
                .status())
        .isEqualTo(400);
  }

  @Test
  void importAndApplyRepeatNoNumberJobOrWorker() throws IOException {
    String export = dir.resolve("live.jsonl").toString();
    Path files = dir.resolve("live");
    set("/live/colour", "blue");
    add("/live/invoice", 1);
    ok(server.http().post("/queues/live/jobs", "charge"));
    JsonNode session = send("POST", "/sessions", "{'timeout':'30s'}").json();
    RawHttpClient worker = server.http().with("Quorate-Session", session.path("token").asString());
    ok(worker.put("/znodes/live/workers/one?mode=ephemeral&parents=true", "10.0.0.7"));
    runOk("export", "/live", export);
    runOk("pull", "/live", files.toString());
    String before = zxid();
    add("/live/invoice", 1);
    JsonNode job = server.http().post("/queues/live/jobs?take=10", "").json().get(0);
    ok(
        server
            .http()
            .delete(
                "/queues/live/jobs?item=%s&fence=%s"
                    .formatted(job.path("item").asString(), job.path("fence").asString())));
    ok(worker.delete("/sessions/" + session.path("id").asString()));
    set("/live/colour", "bad");
    String bothValues = "it is 2, and 1 in the source";

    assertThat(run("restore", "/live", "--at", before, "--dry-run").err()).contains(bothValues);
    assertThat(runFailing("import", export, "/live")).contains(bothValues, "/live/jobs", "requeue");
    assertThat(valueOf("/live/colour")).isEqualTo("blue");
    Result applied = run("apply", files.toString(), "/live", "--yes");
    Result appliedBelow =
        run("apply", files.resolve("workers").toString(), "/live/workers", "--yes");

    assertThat(List.of(applied.status(), appliedBelow.status())).containsOnly(0);
    assertThat(applied.err()).contains(bothValues, "/live/workers/one");
    assertThat(exists("/live/workers/one")).isFalse();
    assertThat(add("/live/invoice", 1)).isEqualTo(3);
    assertThat(takeAll("/live/jobs")).isEmpty();
  }

  @Test
  void deployThatExceedsItsQuotaHalfwayWritesNothing() throws IOException {
    Path files = Files.createDirectory(dir.resolve("release"));
    set("/team", "");
    send("PUT", "/rules?path=/team", "{'maxBytes':8000000}");
    for (int i = 0; i < 6; i++) {
      set("/team/app/old-" + i, "x".repeat(900_000));
      Files.writeString(files.resolve("new-" + i), "y".repeat(900_000));
    }
    String[] deploy = {"apply", files.toString(), "/team/app", "--delete", "--in-batches", "--yes"};
    String before = zxid();

    assertThat(runFailing(deploy))
        .contains("QUOTAEXCEEDED", "nothing was written", "delete the old znodes first");
    assertThat(zxid()).isEqualTo(before);

    send("PUT", "/rules?path=/team", "{'maxBytes':10800000}");
    assertThat(run(deploy).status()).isZero();
  }

  @Test
  void exportIsNoBackup() {
    set("/exported/a", "1");
    String export = dir.resolve("export.jsonl").toString();
    runOk("export", "/exported", export);

    assertThat(runFailing("copy", "/a", "/b", "--from-backup", export))
        .contains("is an export", "quorate import");
  }

  private static final List<String> VALUES =
      List.of(
          "",
          "7",
          "007",
          " 7\n",
          "maxItems=10",
          "a\r\nb",
          "\uFEFFtext",
          "\u0085\u2028",
          "\0",
          "{\"price\":19.90}",
          "x".repeat(5_000));

  private static final List<String> TYPES =
      List.of("text/plain; charset=ISO-8859-1", "application/json", "application/octet-stream");

  private static void createRandomSubtree(String root, Random random) {
    var folders = new ArrayList<>(List.of(root));
    set(root, VALUES.get(random.nextInt(VALUES.size())));
    for (int i = 0; i < 25; i++) {
      String path =
          folders.get(random.nextInt(folders.size()))
              + "/"
              + List.of("n", "é ", "a.b", "ready-").get(random.nextInt(4))
              + i;
      byte[] value = VALUES.get(random.nextInt(VALUES.size())).getBytes(StandardCharsets.UTF_8);
      if (random.nextInt(4) == 0) {
        random.nextBytes(value);
      }
      RawHttpClient client =
          server.http().with("Content-Type", TYPES.get(random.nextInt(TYPES.size())));
      switch (random.nextInt(8)) {
        case 0 ->
            send("POST", CliClient.target("/counters", path), "{'add':" + random.nextInt() + "}");
        case 1 -> ok(client.send("POST", CliClient.target("/queues", path), value));
        case 2 -> ok(client.send("PUT", CliClient.target("/znodes", path, "ttl", "1h"), value));
        case 3 ->
            ok(client.send("PUT", CliClient.target("/znodes", path, "mode", "container"), value));
        default -> {
          ok(client.send("PUT", CliClient.target("/znodes", path), value));
          folders.add(path);
        }
      }
    }
  }

  /** Returns the data, the content type and the lifetime of each znode, by its relative path. */
  private static Map<String, List<Object>> contentOf(String root) {
    var content = new TreeMap<String, List<Object>>();
    server
        .member
        .coordinator()
        .state()
        .tree()
        .forEach(
            (path, node) -> {
              if (path.isWithin(ZPath.of(root))) {
                String data = HexFormat.of().formatHex(node.data().orElse(Bytes.EMPTY).toArray());
                content.put(
                    path.toString().substring(root.length()),
                    List.of(data, node.contentType(), node.lifetime()));
              }
            });
    return content;
  }

  @Test
  void everyTransferReturnsEveryValueUnchanged() {
    Seeds.each(
        5,
        seed -> {
          String root = "/random" + seed;
          createRandomSubtree(root, new Random(seed));
          Map<String, List<Object>> original = contentOf(root);
          String at = sourceOption(false);
          String backup = sourceOption(true);
          String export = dir.resolve("random.jsonl").toString();
          runOk("export", root, export);

          succeed("copy", root, root + "-copy");
          runOk("move", root, root + "-moved");
          succeed("copy", root, root + "-at", at);
          succeed("copy", root, root + "-backup", backup);
          runOk("import", export, root + "-import");
          succeed("restore", root, at, "--yes");

          for (String suffix : List.of("", "-copy", "-moved", "-at", "-backup", "-import")) {
            assertThat(contentOf(root + suffix)).as(root + suffix).isEqualTo(original);
          }
        });
  }
}
