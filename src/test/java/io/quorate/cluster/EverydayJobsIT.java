package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the manual's everyday jobs with the CLI, on a cluster from {@code quorate init}. None needs
 * {@code --allow-wider-access}, unless it gives a client new access.
 */
@Tag("campaign")
@Tag("scheduled")
class EverydayJobsIT {
  private static final String READ_AND_WRITE = ":create,read,write,delete";

  private static SecureCluster cluster;

  @TempDir Path directory;

  @BeforeAll
  static void start(@TempDir Path home) throws InterruptedException {
    cluster = SecureCluster.start(home, 1, List.of(), "pipeline", "billing", "web");
  }

  @AfterAll
  static void stop() throws Exception {
    cluster.close();
  }

  @Test
  void deploymentsAndTheirRollbackNeedNoOverride() throws Exception {
    createConfiguration("/config/deployed");
    writeFile("db/password", "first");
    writeFile("db/url", "db1");
    run("pipeline", "apply " + directory + " /config/deployed --yes");
    writeFile("db/password", "second");
    writeFile("limits/rate", "10");
    Files.delete(directory.resolve("db/url"));

    String applied = run("pipeline", "apply " + directory + " /config/deployed --yes --delete");

    assertThat(read("billing", "/config/deployed/db/password").body()).isEqualTo("second");

    run("pipeline", applied.split("to undo: quorate ")[1].strip() + " --yes");

    assertThat(read("billing", "/config/deployed/db/password").body()).isEqualTo("first");
    assertThat(read("billing", "/config/deployed/db/url").body()).isEqualTo("db1");
    assertThat(read("web", "/config/deployed/db/password").statusCode()).isEqualTo(403);
  }

  @Test
  void newServiceIsGrantedAndRolledBackWithoutOverride() throws Exception {
    createConfiguration("/config/granted");
    put("/config/granted/deleted", "old");
    String zxid = put("/config/granted/password", "first");
    put("/config/granted/password", "typo");
    run("admin", "delete /config/granted/deleted");

    run("admin", "policy /config/granted --add x509:CN=web:read");
    run("pipeline", "restore /config/granted --yes --at " + zxid);

    assertThat(read("web", "/config/granted/password").body()).isEqualTo("first");
    assertThat(read("web", "/config/granted/deleted").body()).isEqualTo("old");
  }

  @Test
  void serviceIsOpenedToDnsWithoutOverride() throws Exception {
    run("admin", "create /services/billing --parents");
    run("admin", "policy /services/billing x509:CN=billing" + READ_AND_WRITE);
    run("billing", "register billing --port 8000 -- true");

    run("admin", "policy /services/billing --add world:anyone:read");

    assertThat(read("web", "/services/billing").statusCode()).isEqualTo(200);
  }

  @Test
  void renameNeedsNoOverride() throws Exception {
    createConfiguration("/config/renamed");
    put("/config/renamed/db/password", "first");
    run("admin", "rule /config/renamed --secret");

    run("pipeline", "move /config/renamed/db /config/renamed/database");

    assertThat(read("billing", "/config/renamed/database/password").body()).isEqualTo("first");
  }

  @Test
  void exportAndImportNeedNoOverride() throws Exception {
    createConfiguration("/config/exported");
    createConfiguration("/config/imported");
    put("/config/exported/db/password", "first");
    put("/config/imported/db/password", "old");
    Path file = directory.resolve("export.jsonl");

    run("billing", "export /config/exported " + file);
    run("pipeline", "import " + file + " /config/imported");

    assertThat(file).content().contains("\"restricted\":true");
    assertThat(read("billing", "/config/imported/db/password").body()).isEqualTo("first");
  }

  @Test
  void promotionToOtherReadersNeedsTheirNames() throws Exception {
    createConfiguration("/config/staging");
    createConfiguration("/config/live");
    run("admin", "policy /config/live --add x509:CN=web:read");
    put("/config/staging/v2/password", "first");
    String copy = "copy /config/staging/v2 /config/live/v2";

    assertThatThrownBy(() -> run("pipeline", copy)).hasMessageContaining("x509:CN=web would gain");
    run("pipeline", copy + " --allow-wider-access=x509:CN=web");

    assertThat(read("web", "/config/live/v2/password").body()).isEqualTo("first");
  }

  private static void createConfiguration(String path) {
    cluster.grant("pipeline", path, "create", "read", "write", "delete");
    cluster.grant("billing", path, "read");
  }

  private void writeFile(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  /** Returns the zxid of the write. */
  private static String put(String path, String value) throws IOException, InterruptedException {
    return cluster
        .send(cluster.operator(), 1, "PUT", "/znodes" + path + "?parents=true", value)
        .headers()
        .firstValue("Quorate-Zxid")
        .orElseThrow();
  }

  private static HttpResponse<String> read(String client, String path)
      throws IOException, InterruptedException {
    return cluster.send(cluster.client(client), 1, "GET", "/znodes" + path, "");
  }

  /** Runs a command that must succeed, and returns its output. */
  private static String run(String client, String line) throws IOException, InterruptedException {
    var environment = new HashMap<>(cluster.client(client).environment());
    environment.put("QUORATE_SERVER", cluster.uri(1, "").toString());
    return MemberProcess.command(environment, line.split(" "));
  }
}
