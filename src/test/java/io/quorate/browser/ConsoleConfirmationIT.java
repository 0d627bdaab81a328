package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that a confirmed action is the one that the console has shown, and happens once. */
@Tag("campaign")
class ConsoleConfirmationIT extends ConsoleActionTestBase {
  @Test
  void deleteOfNameWithTrailingSpaceSparesItsSibling() throws Exception {
    put("/spaced/db", "real");
    put("/spaced/db%20", "typo");
    select("/spaced/db%20");

    browser.click("#delete");
    String shown = browser.text("document.querySelector('dialog bdi').textContent");
    browser.click("#delete-now");

    awaitText("#notices", "Deleted");
    assertThat(get("/spaced/db")).isEqualTo("real");
    assertThat(exists("/spaced/db%20")).isFalse();
    assertThat(shown).isEqualTo("/spaced/db␣");
    expectRejections("/znodes/spaced");
  }

  @Test
  void outdatedRollbackGetsANewPreview() throws Exception {
    put("/undone/rate", "1");
    put("/undone/other", "1");
    put("/undone/rate", "2");
    select("/undone");
    browser.click(".timeline summary");
    browser.click(".timeline .change-end button:last-child");
    awaitText("dialog .plan", "/undone/rate");
    put("/undone/new", "theirs");
    put("/undone/other", "theirs");

    browser.click("#restore-now");

    browser.await("document.querySelector('#restore-outdated, .notice')");
    assertThat(get("/undone/new")).isEqualTo("theirs");
    assertThat(get("/undone/other")).isEqualTo("theirs");
    awaitText("dialog .plan", "/undone/new");
    captureAndCheckLayout("restore-outdated");

    browser.click("#restore-now");

    awaitText("#notices", "Restored");
    assertThat(exists("/undone/new")).isFalse();
    expectRejections("/restore");
  }

  @Test
  void outdatedRecursiveDeleteGetsANewPreview() throws Exception {
    put("/pruned/a/old%20", "1");
    send(post("/queues/pruned/jobs", "{}"));
    select("/pruned");
    browser.click("#delete");
    browser.click("#delete-sure");
    put("/pruned/a/new", "theirs");

    browser.click("#delete-now");

    browser.await("document.querySelector('dialog " + PROBLEM + ", .notice')");
    assertThat(get("/pruned/a/new")).isEqualTo("theirs");
    awaitText("#delete-plan", "/pruned/a/new");
    captureAndCheckLayout("delete-outdated");

    send(post("/queues/pruned/jobs", "{}")); // a queue in use does not outdate the preview
    browser.click("#delete-sure");
    browser.click("#delete-now");

    awaitText("#notices", "Deleted");
    assertThat(exists("/pruned")).isFalse();
    expectRejections("status of 40");
  }

  @Test
  void deleteOfAContainerSparesAValueWrittenAfterThePreview() throws Exception {
    send(request("/contained?mode=container").PUT(HttpRequest.BodyPublishers.noBody()));
    put("/contained/rate", "1");
    select("/contained");
    browser.click("#delete");
    browser.click("#delete-sure");
    put("/contained/new", "theirs");

    browser.click("#delete-now");

    browser.await("document.querySelector('dialog " + PROBLEM + ", .notice')");
    assertThat(get("/contained/new")).isEqualTo("theirs");
    expectRejections("/txn");
  }

  @Test
  void destinationEndsWithASpaceOnlyIfASlashFollows() throws Exception {
    put("/pasted/from", "1");
    select("/pasted/from");
    browser.click("#move");

    type("#copy-to", "/pasted/to ");
    awaitText("dialog", "ends with a space");
    type("#copy-to", "/pasted/to /");
    awaitText("dialog", "1 znode");
    browser.click("#copy-now");

    browser.await("!document.querySelector('dialog')");
    assertThat(exists("/pasted/to%20")).isTrue();
  }

  @Test
  void outdatedMoveGetsANewPreview() throws Exception {
    put("/moved/a", "1");
    select("/moved");
    browser.click("#move");
    type("#copy-to", "/moved-on");
    awaitText("dialog", "2 znodes");
    put("/moved/b", "theirs");

    browser.click("#copy-now");

    browser.await("document.querySelector('dialog " + PROBLEM + ", .notice')");
    assertThat(exists("/moved/b")).isTrue();
    awaitText("dialog", "3 znodes");
    expectRejections("/copy");
  }

  @Test
  void importFillsANewEmptyZnode(@TempDir Path dir) throws Exception {
    put("/filled", "");
    Path file = Files.writeString(dir.resolve("one.jsonl"), "{\"path\":\"\",\"data\":\"v\"}");
    select("/filled");
    browser.click("#import");

    browser.selectFile("#import-file", file);

    assertThat(browser.text("document.querySelector('#import-plan p').textContent"))
        .isEqualTo("0 to create, 1 to change, 0 unchanged.");
    browser.click("#import-now");
    awaitText("#notices", "imported");
    assertThat(get("/filled")).isEqualTo("v");
  }

  @Test
  void doubleClickOnDrainDoesNotEnable() throws Exception {
    var body = HttpRequest.BodyPublishers.ofString("{\"port\":80}");
    send(post("/services/twice/a", "").PUT(body));
    send(post("/services/twice/b", "").PUT(body));
    try {
      open("#services?twice");
      browser.await("document.querySelector(`[aria-label='Drain a']`)");
      browser.run("window.clicks = 0; addEventListener('click', () => window.clicks++);");

      browser.doubleClick(
          "[aria-label='Drain a']", "document.querySelector(`[aria-label='Enable a']`)");

      assertThat(browser.text("window.clicks")).isEqualTo("1");
    } finally {
      open("#query");
      send(request("/services/twice?recursive=true").DELETE());
    }
  }

  @Test
  void secondSubmissionDuringTheFirstIsIgnored() throws Exception {
    put("/once", "");
    select("/once");
    browser.click("#create");
    type("#new-name", "job-");
    browser.click("#new-sequential");

    JsonNode writes =
        browser.run(
            """
            const [realFetch, writes] = [window.fetch, []];
            window.fetch = (target, options) => options?.method === 'POST' && String(target).includes('/znodes')
              ? writes[writes.push(realFetch(target, options)) - 1] : realFetch(target, options);
            const form = document.querySelector('dialog form');
            form.requestSubmit();
            form.requestSubmit();
            while (!document.querySelector('.notice')) await new Promise((resolve) => setTimeout(resolve, 20));
            return writes.length;""");

    assertThat(writes.asInt()).isEqualTo(1);
  }

  @Test
  void emptySettingIsRejected() throws Exception {
    open("#cluster");
    browser.click("#change-setting");
    browser.run("document.querySelector('#setting-value').value = ' ';");

    browser.click("#setting-set");

    assertThat(
            browser.text("document.querySelector('dialog " + PROBLEM + ", .notice').textContent"))
        .contains("Enter a value for maxDataSize");
  }

  @Test
  void shortcutListFollowsThePageLinks() {
    open("#query");
    browser.await("document.querySelector('#sql')");

    browser.click("#keys");

    assertThat(browser.text("document.querySelector('dialog').textContent"))
        .contains("Keys, Services, Locks");
  }
}
