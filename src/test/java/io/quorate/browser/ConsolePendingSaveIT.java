package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a save that is still in flight when the user moves on. */
@Tag("campaign")
class ConsolePendingSaveIT extends ConsoleActionTestBase {
  private static final String FAILED = "did not complete";

  @AfterEach
  void forgetCredentials() {
    browser.run("sessionStorage.clear();");
  }

  @Test
  void saveOfAZnodeIsNotSentAsTheNextUser() throws Exception {
    put("/pending/signed-out", "old");
    select("/pending/signed-out");

    assertThat(noticesAfterSignOutDuringSave("#edit", "#save")).contains(FAILED);
    assertThat(get("/pending/signed-out")).isEqualTo("old");
  }

  @Test
  void saveOfAKeyIsNotSentAsTheNextUser() {
    open("#etcd?key=pending/signed-out");

    assertThat(noticesAfterSignOutDuringSave("#key-edit", "#key-save")).contains(FAILED);
  }

  /** A client with a session stays open after a sign-in, so its requests complete. */
  @Test
  void importDoesNotContinueAsTheNextUser(@TempDir Path dir) throws Exception {
    put("/pending/import", "");
    select("/pending/import");
    browser.click("#create");
    type("#new-name", "ephemeral");
    browser.click("input[value=ephemeral]");
    browser.click("#new-create");
    browser.await("document.querySelector('#node').dataset.path === '/pending/import/ephemeral'");
    browser.run("location.hash = '#/pending/import';");
    browser.await("document.querySelector('#node').dataset.path === '/pending/import'");
    String line = "{\"path\":\"/%s\",\"data\":\"" + "x".repeat(800_000) + "\"}";
    var lines = Stream.of("a", "b", "c").map(line::formatted).toList();
    browser.click("#import");
    browser.selectFile("#import-file", Files.write(dir.resolve("export"), lines));
    browser.await("!document.querySelector('#import-now').disabled");
    holdRequests("String(target).includes('/txn') && !window.release");
    browser.click("#import-now");
    browser.await("window.release !== undefined");
    browser.run("document.querySelector('dialog').close();");
    browser.await("!document.querySelector('dialog')");
    signIn();

    browser.run("window.release();");

    browser.await("document.querySelector('#notices').textContent.match(/imported|stopped/)");
    expectRejections("keys/login");
    assertThat(exists("/pending/import/a")).isTrue();
    assertThat(exists("/pending/import/c")).isFalse();
    awaitText("#notices", "The signed-in user changed");
    send(request("/pending/import?recursive=true").DELETE());
    expectRejections("/pending/import");
  }

  @Test
  void saveThatASignInAbortsHasAnUnknownOutcome() throws Exception {
    edit("/pending/aborted", "old", "new");
    holdRequests("options.method === 'PUT'");
    browser.click("#save");
    browser.await("window.release !== undefined");

    signIn();

    awaitText(".editor " + PROBLEM, "The signed-in user changed");
    expectRejections("keys/login");
    assertThat(browser.text("document.querySelector('.editor " + PROBLEM + "').textContent"))
        .contains("The outcome is unknown");
  }

  @Test
  void policySaveDoesNotOverwriteAChangeAfterItsDryRun() throws Exception {
    put("/pending/policy", "");
    select("/pending/policy");
    // The first save would create the policy, the second replace it.
    for (String perm : new String[] {"write", "create"}) {
      browser.click("#policy");
      browser.await("document.querySelector('#policy-set')");
      browser.run("window.release = undefined;");
      holdRequests(
          "options.method === 'PUT' && !String(target).includes('dryRun') && !window.release");
      browser.click("#policy-set");
      browser.await("window.release !== undefined");
      String grants =
          "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"read\",\"admin\",\"%s\"]}]}";
      var body = HttpRequest.BodyPublishers.ofString(grants.formatted(perm));
      assertThat(send(post("/policies?path=/pending/policy", "").PUT(body)).statusCode())
          .isEqualTo(200);

      browser.run("window.release();");

      assertThat(
              browser.text(
                  "document.querySelector('dialog %s, #notices .good').textContent"
                      .formatted(PROBLEM)))
          .startsWith("Another client changed the policy");
      browser.run("document.querySelector('dialog').close();");
      browser.await("!document.querySelector('dialog')");
    }
    send(post("/policies?path=/pending/policy", "").DELETE());
    expectRejections("/policies");
  }

  @Test
  void conflictIsReportedAfterTheUserHasLeftTheEditor() throws Exception {
    startSaveAndLeave("/pending/left");
    put("/pending/left", "theirs");

    browser.run("window.release();");

    awaitText("#notices", "Saving /pending/left " + FAILED);
    expectRejections("/pending/left");
  }

  @Test
  void lateSuccessKeepsALaterEdit() throws Exception {
    startSaveAndLeave("/pending/late");
    browser.run("location.hash = '#/pending/late';");
    browser.click("#go-on");
    typeValue("later");
    browser.await("sessionStorage.getItem('draft /pending/late').includes('later')");

    browser.run("window.release();");

    awaitText("#notices", "Saved");
    assertThat(browser.text("String(sessionStorage.getItem('draft /pending/late'))"))
        .contains("later");
    assertThat(editorText()).isEqualTo("later");
    browser.click("#take");
  }

  private static void startSaveAndLeave(String path) throws Exception {
    edit(path, "old", "new");
    holdRequests("options.method === 'PUT'");
    browser.click("#save");
    browser.await("window.release !== undefined");
    browser.run("location.hash = '#/shop';");
    browser.await("document.querySelector('#node').dataset.path === '/shop'");
  }

  private static void signIn() {
    browser.click("#credentials");
    type("#user", "alice");
    type("#password", "secret");
    browser.click("dialog [type=submit]");
    browser.await("!document.querySelector('dialog')");
  }

  private static String noticesAfterSignOutDuringSave(String editButton, String saveButton) {
    signIn();
    holdRequests("String(target).includes('rules/validate')");
    browser.click(editButton);
    typeValue("new");
    browser.click(saveButton);

    browser.click("#credentials");
    browser.click("#sign-out");

    String notices = "document.querySelector('#notices').textContent";
    browser.await(notices + ".match(/Saved|%s/)".formatted(FAILED));
    expectRejections("keys/login");
    return browser.text(notices);
  }

  /** Delays the matching requests. {@code window.release()} sends the latest one. */
  private static void holdRequests(String condition) {
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => (%s
          ? new Promise((resolve) => { window.release = () => resolve(realFetch(target, options)); }) : realFetch(target, options));"""
            .formatted(condition));
  }
}
