package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.config.AuditConfiguration;
import io.quorate.config.AuditLevel;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.server.monitoring.AuditLog;
import io.quorate.state.Command;
import io.quorate.state.Submission;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class AuditLogWriterTest {
  private static final AuditLog.Event EVENT =
      new AuditLog.Event(
          AuditLog.Protocol.ZOOKEEPER,
          List.of(new Identity("ip", "10.0.0.7"), new Identity("digest", "web:2jmj7l5rSw0yVb=")),
          0x1f,
          "SetData",
          "/pay\"ments\n",
          0x2a,
          "OK");

  @TempDir Path directory;

  private AuditLogWriter writer(long maxBytes, BooleanSupplier hasDiskSpace) {
    var configuration = new AuditConfiguration(AuditLevel.ALL, 1, maxBytes, false);
    return new AuditLogWriter(directory, configuration, hasDiskSpace, Encryption.NONE);
  }

  private List<String> lines() throws IOException {
    var lines = new ArrayList<String>();
    try (var files = Files.list(directory.resolve("audit"))) {
      for (Path file : files.toList()) {
        assertThat(file.getFileName().toString()).matches("audit-\\d{4}-\\d\\d-\\d\\d\\.0\\.jsonl");
        lines.addAll(Files.readAllLines(file));
      }
    }
    return lines;
  }

  @Test
  void lineHasIdentityAndOperationButNoPasswordHash() throws IOException {
    try (var writer = writer(1 << 20, () -> true)) {
      writer.add(EVENT);
    }

    assertThat(lines())
        .singleElement()
        .asString()
        .matches("\\{\"time\":\"20\\d\\d-.*Z\",\"identities\":.*")
        .endsWith(
            "\"identities\":[\"digest:web\"],\"address\":\"10.0.0.7\",\"session\":\"0x1f\","
                + "\"door\":\"zookeeper\",\"operation\":\"SetData\",\"path\":\"/pay\\\"ments\\n\","
                + "\"zxid\":\"0x2a\",\"outcome\":\"OK\"}");
    assertThat(Files.getPosixFilePermissions(directory.resolve("audit")))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }

  @Test
  void fullDiskDropsAndCountsEvents() throws IOException {
    var hasDiskSpace = new AtomicBoolean(false);
    try (var writer = writer(1 << 20, hasDiskSpace::get)) {
      writer.add(EVENT);
      hasDiskSpace.set(true);
      writer.add(EVENT);

      assertThat(writer.droppedCount()).isEqualTo(1);
    }
    assertThat(lines()).hasSize(1);
  }

  /** Simulates logrotate, with and without its {@code create} option. */
  @Test
  void fileIsReopenedAfterMoveOrDelete() throws Exception {
    Path moved = directory.resolve("moved");
    try (var writer = writer(1 << 20, () -> true)) {
      writer.add(EVENT);
      Path file = awaitLine();
      Files.move(file, moved);
      Files.createFile(file);
      writer.add(EVENT);
      Files.delete(awaitLine());
      writer.add(EVENT);
    }

    assertThat(moved).content().hasLineCount(1);
    assertThat(lines()).hasSize(1);
  }

  private Path awaitLine() throws Exception {
    Path audit = directory.resolve("audit");
    await().until(() -> Files.isDirectory(audit) && !lines().isEmpty());
    try (var files = Files.list(audit)) {
      return files.findFirst().orElseThrow();
    }
  }

  @Test
  void longPathIsTruncated() {
    var event =
        new AuditLog.Event(
            AuditLog.Protocol.ZOOKEEPER,
            List.of(),
            0,
            "Create",
            "/" + "x".repeat(900_000),
            0,
            "NOAUTH");

    assertThat(event.path()).hasSize(1_001).startsWith("/xxx").endsWith("x…");
  }

  @Test
  void policyChangeHasOldAndNewGrantsButNoPasswordHash() throws IOException {
    try (var writer = writer(1 << 20, () -> true);
        WebServer server = WebServer.start()) {
      var coordinator = server.member.coordinator();
      coordinator.setAuditLog(new AuditLog(AuditLevel.REFUSED, writer));
      var author = new Submission.Author(0, -1, List.of(Identity.SUPER, new Identity("ip", "::1")));
      var web = new Acl(List.of(new Acl.Entry(Acl.READ, "digest", "web:hash")));
      var shop = new Acl(List.of(new Acl.Entry(Acl.WRITE, "group", "shop")));
      Stream.of(
              new Command.SetPolicy(ZPath.ROOT, web),
              new Command.ChangeGrants(ZPath.ROOT, shop, web),
              new Command.RemovePolicy(ZPath.ROOT))
          .map(command -> coordinator.submit(Submission.of(author, command)))
          .toList()
          .forEach(CompletableFuture::join);
      await().ignoreExceptions().until(() -> lines().size() == 3);
    }

    assertThat(String.join("\n", lines()).replace("\"", ""))
        .contains(
            "oldGrants:[],newGrants:[digest:web:read]",
            "oldGrants:[digest:web:read],newGrants:[group:shop:write]",
            "oldGrants:[group:shop:write],newGrants:[]");
  }

  @Test
  void setupIsLoggedChangeByChange() throws IOException {
    try (var writer = writer(1 << 20, () -> true);
        WebServer server = WebServer.start()) {
      server.member.coordinator().setAuditLog(new AuditLog(AuditLevel.REFUSED, writer));
      String setup =
          "{'/a':{'grants':{'group:a':['read']},'rules':{'secret':true}},'/a/b':{'grants':{}}}";
      server.http().as("admin:secret").post("/setup", setup.replace('\'', '"'));
      await().ignoreExceptions().until(() -> lines().size() == 3);
    }

    assertThat(lines().stream().map(line -> line.replace("\"", "")))
        .satisfiesExactly(
            line -> assertThat(line).contains("SetPolicy", "path:/a,", "newGrants:[group:a:read]"),
            line ->
                assertThat(line).contains("SetPolicy", "path:/a/b,", "newGrants:[group:a:read]"),
            line -> assertThat(line).contains("SetRules", "path:/a,", "secret:true"));
  }

  @Test
  void partialSetupLogsWhatItWroteAndWhatItOmitted() throws IOException {
    try (var writer = writer(1 << 20, () -> true);
        WebServer server = WebServer.start()) {
      var operator = server.http().as("admin:secret");
      String grants = "{'/a':{'grants':{'ip:127.0.0.1':'all','group:%s':'read'}%s}}";
      operator.post("/setup", grants.formatted("old", "").replace('\'', '"'));
      operator.put("/acl?path=/a", "[{\"scheme\":\"group\",\"id\":\"a\",\"perms\":[\"all\"]}]");
      server.member.coordinator().setAuditLog(new AuditLog(AuditLevel.REFUSED, writer));

      String setup = grants.formatted("new", ",'rules':{'maxCount':9}");
      server.http().post("/setup", setup.replace('\'', '"'));
      await().ignoreExceptions().until(() -> lines().size() == 3);
    }

    assertThat(lines().stream().map(line -> line.replace("\"", "")))
        .satisfiesExactly(
            line -> assertThat(line).contains("SetPolicy", "outcome:OK", "newGrants"),
            line -> assertThat(line).contains("SetPolicy", "outcome:NOAUTH"),
            line -> assertThat(line).contains("SetRules", "outcome:NOAUTH"));
  }

  /** The commands are pipelined, and the large schemas exceed the memory limit of the queue. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void ruleChangeHasTheReplacedAndTheNewRulesWithHashedSchemas(boolean isPrefix)
      throws IOException {
    RuleScope scope =
        isPrefix
            ? new RuleScope.KeyPrefix(Bytes.utf8("shop/"))
            : new RuleScope.Subtree(ZPath.of("/shop"));
    String largeSchema = "{\"title\":\"" + "x".repeat(250_000) + "\"}";
    try (var writer = writer(1 << 20, () -> true);
        WebServer server = WebServer.start()) {
      var coordinator = server.member.coordinator();
      coordinator.setAuditLog(new AuditLog(AuditLevel.REFUSED, writer));
      var author = new Submission.Author(0, -1, List.of(Identity.SUPER, new Identity("ip", "::1")));
      var large = new Rule(null, null, largeSchema, false, 0);
      Stream.of(
              new Command.SetRules(scope, List.of(new Rule(null, null, "{}", false, 20))),
              new Command.SetRules(scope, Collections.nCopies(10, large)),
              new Command.RemoveRules(scope),
              new Command.RemoveRules(scope))
          .map(command -> coordinator.submit(Submission.of(author, command)))
          .toList()
          .forEach(CompletableFuture::join);
      await().ignoreExceptions().until(() -> lines().size() == 3);
    }

    List<JsonNode> records =
        lines().stream()
            .map(line -> Json.MAPPER.readTree(line))
            .sorted(Comparator.comparing(line -> Long.decode(line.path("zxid").asString())))
            .toList();
    assertThat(records).hasSize(3).allMatch(line -> line.path("path").asString().contains("shop"));
    assertThat(records.get(0).path("oldRules")).hasToString("[]");
    assertThat(records.get(0).at("/newRules/0/keepVersions").asInt()).isEqualTo(20);
    assertThat(records.get(0).at("/newRules/0/schema").asString())
        .isEqualTo("sha256:44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a");
    assertThat(records.get(1).path("oldRules")).isEqualTo(records.get(0).path("newRules"));
    assertThat(records.get(2).path("oldRules"))
        .hasSize(10)
        .isEqualTo(records.get(1).path("newRules"));
    assertThat(records.get(2).path("newRules")).hasToString("[]");
    assertThat(allText()).hasSizeLessThan(10_000);
  }

  @Test
  void filesStayNearTheLimitOfASmallDisk() throws IOException {
    try (var writer = writer(20_000, () -> true)) {
      for (int i = 0; i < 500; i++) {
        writer.add(EVENT);
      }
      writer.add(new AuditLog.Event(EVENT.protocol(), List.of(), 0, "Last", "", 0, "OK"));

      await()
          .ignoreExceptions()
          .untilAsserted(() -> assertThat(allText()).contains("Last").hasSizeLessThan(30_000));
    }
  }

  @Test
  void explicitLimitIsNotReduced() throws IOException {
    var explicit = new AuditConfiguration(AuditLevel.ALL, 1, 500, false);

    assertThat(new AuditFiles(directory).sizeLimit(explicit, 1_000)).isEqualTo(500);
  }

  @Test
  void defaultLimitIsReducedOnceTheStoredFilesFit() throws IOException {
    var defaults = new AuditConfiguration(AuditLevel.ALL, 1, 500, true);
    Path stored = Files.write(directory.resolve("audit-2026-12-01.0.jsonl"), new byte[101]);
    assertThat(new AuditFiles(directory).sizeLimit(defaults, 1_000)).isEqualTo(500);

    Files.delete(stored);
    assertThat(new AuditFiles(directory).sizeLimit(defaults, 1_000)).isEqualTo(100);

    Files.write(stored, new byte[101]);
    assertThat(new AuditFiles(directory).sizeLimit(defaults, 1_000)).isEqualTo(100);
    assertThat(new AuditFiles(directory).sizeLimit(defaults, 9_000)).isEqualTo(500);
    assertThat(new AuditFiles(directory).sizeLimit(defaults, 0)).isEqualTo(500);
  }

  private String allText() throws IOException {
    var text = new StringBuilder();
    try (var files = Files.list(directory.resolve("audit"))) {
      for (Path file : files.toList()) {
        text.append(Files.readString(file));
      }
    }
    return text.toString();
  }
}
