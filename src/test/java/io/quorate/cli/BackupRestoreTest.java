package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.backup.BackupFile;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.testing.ClusterFixture;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** {@code restore PATH --from-backup}. */
class BackupRestoreTest extends RecipeTestBase {
  private static final String OPERATOR = " --user=admin:secret";

  @Test
  void subtreeEqualsTheBackupAndTheUndoReturnsToThePresent() throws IOException {
    set("/shop/colour", "blue");
    set("/shop/db/url", "old");
    ok(server.http().put("/znodes/shop/offer?ttl=1h", "10 %"));
    ok(server.http().put("/znodes/shop/pool?mode=container", ""));
    send("PUT", "/znodes/shop/json", "{'a':1}");
    send("POST", "/txn", "{'then':[{'sequence':'/shop/db','next':7}]}");
    send("POST", "/txn", "{'then':[{'create':'/shop/binary','dataBase64':'AP/+'}]}");
    runOk("acl", "/shop/db/url", "world:anyone:rwa");
    set("/team/size", "1");
    String exported = exportBelow("/shop");
    backUp();
    for (String name : "db offer pool json binary".split(" ")) {
      runOk("delete", "-r", "/shop/" + name);
    }
    set("/shop/colour", "green");
    set("/shop/new", "x");
    set("/team/size", "2");

    Result restored = restoreOk("/shop --yes");

    assertThat(restored.out())
        .contains("~ /shop/colour \"green\" → \"blue\"", "- /shop/new", "+ /shop/db/url");
    assertThat(restored.err()).contains("has 8 znodes at and below /shop, at zxid 0x");
    assertThat(exportBelow("/shop")).isEqualTo(exported);
    assertThat(valueOf("/team/size")).isEqualTo("2");
    assertThat(restoreOk("/shop").out()).doesNotContain("/shop");

    undo(restored.out());

    assertThat(valueOf("/shop/colour")).isEqualTo("green");
    assertThat(exists("/shop/new")).isTrue();
    assertThat(exists("/shop/db")).isFalse();
  }

  @Test
  void nothingIsWrittenWithoutConfirmationOrFromAnUnusableSource() throws IOException {
    set("/shop/colour", "blue");
    backUp();
    set("/team/size", "1");
    set("/shop/colour", "green");
    long zxid = state().zxid();

    assertThat(restoreOk("/shop --dry-run --yes").out()).contains("~ /shop/colour");
    assertThat(restoreFailing("/shop")).contains("use --yes");
    assertThat(restoreFailing("/team --yes")).contains("/team does not exist in");
    byte[] intact = Files.readAllBytes(backup());
    Files.write(backup(), Arrays.copyOf(intact, intact.length - 1));
    assertThat(restoreFailing("/shop --yes")).contains("is truncated or corrupt");

    assertThat(state().zxid()).isEqualTo(zxid);
  }

  @ParameterizedTest
  @CsvSource({
    "/shop/, ends with a slash",
    "shop, must begin with a slash",
    "/shop/../team, is not a name",
    "--yes, requires a znode path",
    "/shop --at 0x1, --at requires an archive",
    "/shop --changed-in 0x2, --from-backup restores",
    "--prefix app/, --from-backup restores",
    "--all-keys, --from-backup restores",
    "/shop --data-dir data, --from-backup restores"
  })
  void invalidArgumentsAreRejected(String arguments, String error) throws IOException {
    backUp();

    assertThat(restoreFailing(arguments)).contains(error);
  }

  @Test
  void valueThatAnAclRestrictedStaysRestricted() throws IOException {
    set("/acl/deleted", "password");
    set("/acl/opened", "password");
    asOperator("acl /acl/deleted auth::all");
    asOperator("acl /acl/opened auth::all");
    backUp();
    asOperator("delete -r /acl");
    set("/acl/opened", "public");

    assertThat(restoreFailing("/acl --yes" + OPERATOR)).contains("WIDERACCESS");
    assertThat(exists("/acl/deleted")).isFalse();
    restoreOk("/acl --yes --restore-acls" + OPERATOR);

    assertRestricted("/acl/deleted");
    assertRestricted("/acl/opened");
  }

  @Test
  void valueThatAPolicyRestrictedNeedsAPolicyAgain() throws IOException {
    set("/policy/app/password", "password");
    asOperator("policy /policy auth::all");
    backUp();
    asOperator("delete -r /policy/app");
    ok(operator().delete("/policies?path=/policy&allow-wider-access=true"));

    assertThat(restoreFailing("/policy/app --yes" + OPERATOR)).contains("WIDERACCESS");
    assertThat(restoreFailing("/policy/app --dry-run" + OPERATOR)).contains("WIDERACCESS");
    asOperator("policy /policy auth::all");
    restoreOk("/policy/app --yes" + OPERATOR);

    assertRestricted("/policy/app/password");
  }

  @Test
  void valueOfAClosedClusterIsPublishedOnlyOnRequest() throws IOException {
    set("/shop/password", "password");
    var closed = new StateBuilder(state());
    closed.settings = closed.settings.withAccess(ClusterSettings.Access.CLOSED);
    write(closed.assemble(state().tree()));
    runOk("delete", "-r", "/shop");

    assertThat(restoreFailing("/shop --yes")).contains("WIDERACCESS");
    assertThat(exists("/shop")).isFalse();
    restoreOk("/shop --yes --allow-wider-access");

    assertThat(valueOf("/shop/password")).isEqualTo("password");
  }

  @Test
  void secretIsNeitherPrintedNorUnmasked() throws IOException {
    set("/masked/token", "hunter2");
    asOperator("rule /masked --secret");
    backUp();
    runOk("delete", "/masked/token");
    ok(operator().delete("/rules?path=/masked"));

    Result result = restore("/masked --yes");

    assertThat(result.err()).contains("WIDERACCESS").doesNotContain("hunter2");
    assertThat(result.out()).contains("/masked/token").doesNotContain("hunter2");
    assertThat(exists("/masked/token")).isFalse();
  }

  @Test
  void deletedAncestorReturnsWithItsAclButWithoutItsOtherChildren() throws IOException {
    set("/outer/app/value", "password");
    set("/outer/other", "x");
    asOperator("acl --no-recursive /outer auth::all");
    backUp();
    asOperator("delete -r /outer");

    restoreOk("/outer/app --yes" + OPERATOR);

    assertThat(server.http().get("/znodes/outer?view=children").status()).isEqualTo(401);
    assertThat(operator().get("/znodes/outer/app/value").text()).isEqualTo("password");
    assertThat(operator().get("/znodes/outer/other").status()).isEqualTo(404);
  }

  @Test
  void recipesBelowThePathStayAndADeletedQueueReturnsOnlyByItsOwnPath() throws IOException {
    runOk("put", "/shop/live", "old");
    runOk("put", "/shop/gone", "letter");
    set("/shop/gone/note", "would recreate its parent");
    send("POST", "/counters/shop/invoices", "{'add':1}");
    set("/shop/colour", "blue");
    Lock released = lock("/shop/lock");
    backUp();
    released.release();
    runOk("delete", "-r", "/shop/gone");
    runOk("put", "/shop/live", "new");
    send("POST", "/counters/shop/invoices", "{'add':1}");
    set("/shop/colour", "green");

    Result restored = restoreOk("/shop --yes");

    assertThat(restored.err())
        .contains(
            "/shop/gone is a queue that no longer exists", "/shop/live is", "/shop/invoices is");
    assertThat(valueOf("/shop/colour")).isEqualTo("blue");
    assertThat(valueOf("/shop/invoices")).isEqualTo("2");
    assertThat(childCount("/shop/live/ready")).isEqualTo(2);
    assertThat(childCount("/shop/lock")).isZero();
    assertThat(exists("/shop/gone")).isFalse();

    restoreOk("/shop/gone --yes");

    assertThat(runOk("take", "/shop/gone")).endsWith("letter");
  }

  @Test
  void queueThatSpansPagesOfThePlanReturnsWholeOrNotAtAll() throws IOException {
    createQueue("/paged/mail", 2_499);
    createFolder("/paged/mail/sent", 2_100);
    set("/paged/zone", "eu");
    backUp();
    assertThat(runLine("delete -r /paged --in-batches").status()).isZero();

    restoreOk("/paged --yes");

    assertThat(valueOf("/paged/zone")).isEqualTo("eu");
    assertThat(exists("/paged/mail")).isFalse();

    restoreOk("/paged/mail --yes");

    assertThat(childCount("/paged/mail/ready")).isEqualTo(2_500);
    assertThat(runOk("take", "/paged/mail")).endsWith("first");
  }

  @Test
  void previewNamesAChangeOfLifetimeOrContentType() throws IOException {
    set("/shop/lifetime", "v");
    send("POST", "/txn", "{'then':[{'create':'/shop/type','data':'v','contentType':'text/csv'}]}");
    backUp();
    send("POST", "/txn", "{'then':[{'set':'/shop/lifetime','data':'v','ttl':'1h'}]}");
    send("POST", "/txn", "{'then':[{'set':'/shop/type','data':'v','contentType':'text/xml'}]}");

    assertThat(restoreOk("/shop --dry-run").out())
        .contains(
            "~ /shop/lifetime (mode: persistent)\n", "~ /shop/type (content type: text/csv)\n");
  }

  @Test
  void etcdKeysAtThePathStayAndAreNamed() throws IOException {
    set("/keyed/colour", "blue");
    send("POST", "/txn", "{'then':[{'put':'/keyed/size','value':'old'}]}");
    backUp();
    set("/keyed/colour", "green");
    send("POST", "/txn", "{'then':[{'put':'/keyed/size','value':'new'}]}");

    Result restored = restoreOk("/keyed --yes");

    assertThat(restored.err()).contains("those with the prefix /keyed/ stay as they are");
    assertThat(restored.out()).contains("restored the znodes only");
    assertThat(server.http().get("/keys/entry?key=/keyed/size").json().path("value").asString())
        .isEqualTo("new");
  }

  @Test
  void largeSubtreeNeedsBatchesAndPrintsItsUndoFirst() throws IOException {
    createFolder("/large", 10_100);
    backUp();
    assertThat(runLine("delete -r /large --in-batches").status()).isZero();

    assertThat(restoreFailing("/large --yes")).contains("--in-batches");
    assertThat(exists("/large")).isFalse();
    Result restored = restoreOk("/large --yes --in-batches");

    assertThat(restored.err())
        .containsSubsequence("quorate restore /large --at 0x", "1 of 3 transactions");
    assertThat(childCount("/large")).isEqualTo(10_100);

    Result undone = runLine(restored.out().split("to undo: quorate ", 2)[1].strip() + " --yes");

    assertThat(undone.status()).as(undone.err()).isZero();
    assertThat(exists("/large")).isFalse();
  }

  @ParameterizedTest
  @MethodSource("io.quorate.testing.ClusterFixture#withBackups")
  void subtreeOfEveryReleaseIsRestored(ClusterFixture fixture) {
    Path source =
        fixture.directory().resolve(fixture.hasEncryption() ? "encrypted.backup" : "archive");
    String keys = fixture.hasEncryption() ? " --key-file " + fixture.keyFile() : "";
    asOperator("policy /log/salaries auth::all");

    asOperator("restore /log --yes --from-backup " + source + keys);

    assertThat(valueOf("/log/value")).isEqualTo("second");
    assertThat(server.http().get("/znodes/log/private").status()).isEqualTo(401);
    assertThat(server.http().as("alice:secret").get("/znodes/log/private").text())
        .isEqualTo("for alice");
    assertThat(exists("/log/workers/one")).isFalse();
    asOperator("delete -r /log");
  }

  private static State state() {
    return server.member.coordinator().state();
  }

  private Path backup() {
    return dir.resolve("quorate.backup");
  }

  private void backUp() throws IOException {
    write(state());
  }

  private void write(State state) throws IOException {
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(backup()))) {
      BackupFile.write(state, "a-cluster", out);
    }
  }

  /** Omits the root, whose sequence counter grows with each child that is created again. */
  private static String exportBelow(String path) {
    return runOk("export", path, "-").split("\n", 2)[1];
  }

  private Result restore(String arguments) {
    return runLine("restore " + arguments + " --from-backup " + backup());
  }

  private Result restoreOk(String arguments) {
    Result result = restore(arguments);
    assertThat(result.status()).as(result.err()).isZero();
    return result;
  }

  private String restoreFailing(String arguments) {
    Result result = restore(arguments);
    assertThat(result.status()).as(result.err()).isEqualTo(1);
    return result.err();
  }

  private static void asOperator(String line) {
    Result result = runLine(line + OPERATOR);
    assertThat(result.status()).as(result.err()).isZero();
  }

  private static RawHttpClient operator() {
    return server.http().as("admin:secret");
  }

  private static void assertRestricted(String path) {
    assertThat(server.http().get("/znodes" + path).status()).isEqualTo(401);
    assertThat(operator().get("/znodes" + path).text()).isEqualTo("password");
  }
}
