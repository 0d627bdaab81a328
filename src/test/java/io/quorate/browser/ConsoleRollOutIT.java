package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.backup.BackupFile;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests applying folders, point-in-time restores, backups and ACL editing in a real browser. */
@Tag("campaign")
class ConsoleRollOutIT extends ConsoleTestBase {
  private static final String PLAN = "document.querySelector('#roll-plan')?.textContent";

  @TempDir Path folder;

  @OnBothClusters("/roll=read,write,create,delete")
  void folderIsAppliedWithCliRulesAndRolledBack() throws Exception {
    put("/roll/tint", "pale");
    put("/roll/old", "gone soon");
    put("/roll/caf%C3%A9", "open");
    writeFile("tint", "dark");
    writeFile("limits/rate", "10");
    writeFile("cafe\u0301", "open"); // decomposed (NFD), as on macOS
    for (String ignored : new String[] {"tint~", "Thumbs.db", ".git/HEAD", ".hidden"}) {
      writeFile(ignored, "x");
    }
    String item = "/roll/mail/ready/5-0000000000000001";
    put(item, "queued");
    openRollOut("#/roll");

    browser.selectFile("#roll-folder", folder);
    browser.await(PLAN + ".includes('2 to create, 1 to change, 0 to delete')");
    assertThat(browser.text(PLAN))
        .contains("/roll/tint “pale” → “dark”", "/roll/limits/rate “10”")
        .contains("2 editor or system files ignored: /roll/Thumbs.db, /roll/tint~")
        .contains("Skipped hidden files: /roll/.hidden.")
        .doesNotContain("/roll/.git", "caf");
    browser.click("#roll-delete");
    browser.await(PLAN + ".includes('1 to change, 1 to delete')");
    captureAndCheckLayout("roll-out");
    put("/roll/tint", "grey");
    browser.click("#roll-now");
    browser.await(PLAN + ".includes('“grey” → “dark”')");
    assertThat(browser.text("document.querySelector('dialog .problem').textContent"))
        .startsWith("Another client changed a znode concurrently, so nothing was applied");
    assertThat(read("/roll/old")).isEqualTo("gone soon");
    browser.click("#roll-now");

    browser.await("document.querySelector('#roll-back')");
    assertThat(read("/roll/tint")).isEqualTo("dark");
    assertThat(read("/roll/limits/rate")).isEqualTo("10");
    assertThat(send(request("/roll/old").GET()).statusCode()).isEqualTo(404);
    captureAndCheckLayout("applied");
    put("/roll/later", "kept");
    browser.click("#roll-back");
    browser.await(
        "document.querySelector('dialog .plan')?.textContent.includes('“dark” → “grey”')");
    browser.click("#restore-now");
    browser.await("!document.querySelector('dialog')");
    assertThat(read("/roll/tint")).isEqualTo("grey");
    assertThat(read("/roll/later")).isEqualTo("kept");
    assertThat(read(item)).isEqualTo("queued");
    assertThat(read("/roll/old")).isEqualTo("gone soon");
    assertThat(send(request("/roll/limits").GET()).statusCode()).isEqualTo(404);
  }

  @Test
  void droppedFolderWithoutFilesDeletesNothing() throws Exception {
    put("/dropped/here", "1");
    Files.createDirectory(folder.resolve("empty"));
    openRollOut("#/dropped");

    browser.drop(".drop", folder);
    browser.await(PLAN + ".includes('1 to create, 0 to change, 0 to delete')");
    assertThat(browser.text(PLAN)).contains("/dropped/empty");
    browser.click("#roll-delete");

    browser.await("document.querySelector('dialog .problem').textContent.includes('no files')");
    assertThat(browser.text("document.querySelector('#roll-now').disabled")).isEqualTo("true");
  }

  @OnBothClusters("/menus=read,write,delete")
  void subtreeHistoryShowsAndRollsBackChanges() throws Exception {
    put("/menus/today", "soup\nbread\ncheese and a glass of water for whoever is thirsty");
    put("/menus/today", "soup\nfish\ncheese and a glass of water for whoever is thirsty");
    put("/menus/later", "cake");
    open("#/menus");
    browser.await("document.querySelector('.timeline')");
    browser.run("document.querySelector('.timeline').open = true;");

    browser.await("document.querySelectorAll('.change').length === 4");
    assertThat(browser.text("document.querySelector('.change').textContent"))
        .contains(
            "/menus/later", "created", secure == null ? "by ip:127.0.0.1" : "by x509:CN=admin");
    browser.click(".change.changed button");
    browser.await("document.querySelector('.yours .differs')?.textContent === 'bread\\n'");
    captureAndCheckLayout("history-below");
    browser.click(".change.changed .change-end button:last-child");
    browser.await("document.querySelectorAll('dialog .plan li').length === 2");
    browser.run("document.querySelector('#state-then').open = true;");
    browser.await("document.querySelector('#state-then').textContent.includes('/menus/today')");
    browser.run("document.querySelector('dialog .plan .changed details').open = true;");
    browser.await("document.querySelector('dialog .theirs .differs')?.textContent === 'bread\\n'");
    captureAndCheckLayout("state-then");
    browser.click("#restore-now");
    browser.await("!document.querySelector('dialog')");

    assertThat(read("/menus/today")).contains("bread");
    assertThat(send(request("/menus/later").GET()).statusCode()).isEqualTo(404);
    browser.run(
        """
        const moment = document.querySelector('#moment');
        moment.value = '1999-01-01T10:00:00';
        document.querySelector('#moment-look').click();\
        """);
    browser.await(
        "document.querySelector('#notices').textContent.includes('Older states are in the"
            + " archive')");
  }

  @Test
  void deletedZnodeIsRestoredAfterItsCreationLeftTheHistory() throws Exception {
    put("/aged/wine", "red");
    assertThat(setHistoryLimit(2)).isEqualTo(200);
    put("/aged/other", "1");
    put("/aged/other", "2");
    send(request("/aged/wine").DELETE());
    open("#/aged/wine");
    browser.await("document.querySelectorAll('.change').length === 1");

    browser.click(".change.deleted button");
    browser.await("document.querySelector('.change .side')?.textContent.includes('red')");
    browser.click(".change.deleted .change-end button:last-child");
    browser.click("#restore-now");

    browser.await("document.querySelector('pre.value')?.textContent === 'red'");
    put("/aged/other", "3");
    put("/aged/other", "4");
    open("#/aged/never");
    browser.await(
        "document.querySelector('.timeline')?.textContent.includes('in the archive and in"
            + " backups')");
    assertThat(setHistoryLimit(100_000)).isEqualTo(200);
  }

  /** On the shared member, the private znodes of other tests deny a default operator's backup. */
  @Test
  void backupButtonDownloadsValidBackup(@TempDir Path home) throws Exception {
    browser.setDownloadDirectory(folder);
    try (MemberProcess own =
        MemberProcess.start(home.resolve("data"), MemberProcess.freePort(), List.of())) {
      var write = HttpRequest.newBuilder(own.awaitReady().uri("/znodes/saved"));
      send(write.PUT(HttpRequest.BodyPublishers.noBody()));
      browser.open(own.uri("/#cluster"));

      browser.click("#backup");

      browser.await(
          "document.querySelector('#notices').textContent.includes('Backup downloaded: ')");
      assertBackupIsSaved();
      open("#query"); // the old page would log connection errors
    }
  }

  private void assertBackupIsSaved() throws IOException {
    Path saved =
        await()
            .until(
                () -> {
                  try (Stream<Path> files = Files.list(folder)) {
                    return files
                        .filter(file -> file.toString().endsWith(".backup"))
                        .findFirst()
                        .orElse(null);
                  }
                },
                Objects::nonNull);
    try (InputStream in = Files.newInputStream(saved)) {
      assertThat(BackupFile.verify(in).zxid()).isPositive();
    }
  }

  @Test
  void digestAclEntryIsAddedAndPermissionsAreLookedUpByName() throws Exception {
    put("/ledger", "x");
    open("#/ledger");
    browser.click("#access");
    browser.click("#access-add");
    browser.run(
        """
        const kind = document.querySelector('.entry:last-child .entry-scheme');
        kind.value = 'digest';
        kind.dispatchEvent(new Event('change'));\
        """);
    type(".entry:last-child .entry-id", "carol");
    browser.click("#access-set");
    browser.await(
        "document.querySelector('dialog .problem').textContent === 'carol requires a user name and"
            + " a password.'");
    type(".entry:last-child .entry-password", "secret");
    browser.click(".entry:last-child input[value=delete]");
    captureAndCheckLayout("access");
    for (String perm : new String[] {"write", "create", "delete", "admin"}) {
      browser.click(".entry:first-child input[value=" + perm + "]");
    }
    browser.click("#access-set");

    browser.await("document.querySelector('.acl')?.textContent.includes('carol')");
    browser.run("document.querySelector('#who').scrollIntoView();");
    type("#who", "carol");
    browser.run("document.querySelector('.look-up').requestSubmit();");
    browser.await(
        "document.querySelector('#who-may').textContent.startsWith('carol has read, write, create,"
            + " admin permissions')");
    captureAndCheckLayout("rights");
    HttpRequest.Builder asCarol =
        request("/ledger")
            .header("Authorization", "Basic " + base64("carol:secret"))
            .PUT(HttpRequest.BodyPublishers.ofString("hers"));
    assertThat(send(asCarol).statusCode()).isEqualTo(200);
    assertThat(send(request("/ledger").DELETE()).statusCode())
        .isEqualTo(204); // delete is authorized by the parent's ACL
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  private static int setHistoryLimit(int events) throws IOException, InterruptedException {
    return send(post("/cluster/settings", "")
            .method(
                "PATCH", HttpRequest.BodyPublishers.ofString("{\"historyEvents\":" + events + "}")))
        .statusCode();
  }

  private static void openRollOut(String hash) {
    open(hash);
    browser.click("#roll-out");
    browser.await("document.querySelector('#roll-folder')");
  }

  private void writeFile(String name, String text) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }

  private static String read(String path) throws IOException, InterruptedException {
    return send(request(path).GET()).body();
  }
}
