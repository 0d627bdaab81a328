package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.TransferCase;
import io.quorate.testing.TransferCase.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the cases of apply, import and export that the console shares with the CLI. */
@Tag("campaign")
class ConsoleTransferIT extends ConsoleTestBase {
  private static final String PROBLEM = "document.querySelector('dialog .problem:not([hidden])')";

  @TempDir Path directory;

  /** The cases leave large and undeletable znodes, which the shared member must not have. */
  @BeforeAll
  static void startOwnMember(@TempDir Path home) throws Exception {
    member =
        MemberProcess.start(
            home.resolve("data"), MemberProcess.freePort(), List.of(CACHE_STATIC_FILES));
    browser.open(member.awaitReady().uri("/#/"));
    browser.await("document.querySelector('#node').dataset.path === '/'");
  }

  @AfterAll
  static void stopOwnMember() {
    MemberProcess own = member;
    useOpenMember();
    try (own) {
      open("#query"); // the old page would log connection errors
    }
  }

  /** Avoids a page load, which takes longer than a case. */
  private static void select(String root) {
    browser.run(
        """
        document.querySelectorAll('dialog, .notice').forEach((element) => element.remove());
        location.hash = '%s';
        """
            .formatted(root));
    browser.await("document.querySelector('#node').dataset.path === '" + root + "'");
  }

  @ParameterizedTest
  @MethodSource("io.quorate.testing.TransferCase#all")
  void consoleFollowsTheSharedRules(TransferCase test) throws Exception {
    test.verify(
        member.uri("/"),
        directory,
        (root, local) -> {
          select(root);
          if (test.has("apply")) {
            return apply(test, () -> browser.selectFile("#roll-folder", local));
          }
          return test.has("import") ? importFile(test, local) : export(local);
        });
  }

  static Stream<TransferCase> deletingCases() throws IOException {
    return TransferCase.all().stream().filter(test -> test.has("delete"));
  }

  @ParameterizedTest
  @MethodSource("deletingCases")
  void droppedFolderFollowsTheSharedRules(TransferCase test) throws Exception {
    test.verify(
        member.uri("/"),
        directory,
        (root, local) -> {
          select(root);
          return apply(test, () -> browser.drop(".drop", local));
        });
  }

  @Test
  void interruptedImportContinuesWhenRepeated() throws Exception {
    put("/resumed/z", "old");
    String readOnly = "[{'scheme':'world','id':'anyone','perms':['read']}]".replace('\'', '"');
    var lines = new ArrayList<String>();
    lines.add("{\"path\":\"/a\",\"sequence\":7,\"acl\":" + readOnly + "}");
    for (int i = 0; i < 3; i++) {
      lines.add("{\"path\":\"/a/%d\",\"data\":\"%s\"}".formatted(i, "x".repeat(800_000)));
    }
    lines.add("{\"path\":\"/z\",\"data\":\"new\"}");
    select("/resumed");
    browser.click("#import");
    browser.click("#import-over");
    browser.selectFile("#import-file", Files.write(directory.resolve("export"), lines));
    browser.await("!document.querySelector('#import-now').disabled");
    put("/resumed/z", "concurrent");

    browser.click("#import-now");
    assertThat(browser.text(PROBLEM + ".textContent"))
        .startsWith("1 of 2 transactions were written");
    assertThat(browser.text("document.querySelector('#import-plan p').textContent"))
        .startsWith("1 to create, 1 to change");
    captureAndCheckLayout("import-interrupted");
    browser.click("#import-now");

    browser.await("!document.querySelector('dialog')");
    assertThat(send(request("/resumed/z").GET()).body()).isEqualTo("new");
    assertThat(send(request("/resumed/a/2").GET()).body()).hasSize(800_000);
    assertThat(send(request("/resumed/a?view=tree&depth=0&include=acl").GET()).body())
        .contains("\"acl\":" + readOnly, "\"sequence\":7}");
  }

  @Test
  void folderOfSeveralPagesIsAppliedInOneTransaction() throws Exception {
    Path many = Files.createDirectories(directory.resolve("many"));
    for (int i = 0; i < 1_010; i++) {
      Files.writeString(many.resolve("n" + i), "v");
    }
    Files.writeString(many.resolve("..value"), "folder");
    Files.writeString(directory.resolve("Icon\r"), "ignored, and no valid name");
    Files.writeString(directory.resolve("many-more"), "v"); // a hyphen sorts before a slash
    for (String name : List.of("a", "many/n1x", "many/n999x", "z")) {
      put("/paged/" + name, "gone");
    }
    select("/paged");
    browser.click("#roll-out");
    browser.click("#roll-delete");
    browser.selectFile("#roll-folder", directory);

    Outcome outcome = submit("#roll-plan .strong", "#roll-now");

    assertThat(outcome.messages()).contains("1011 to create, 1 to change, 4 to delete");
    assertThat(send(request("/paged/many").GET()).body()).isEqualTo("folder");
    assertThat(send(request("/paged/many?view=stat").GET()).body())
        .contains("\"numChildren\":1010");
  }

  private static Outcome apply(TransferCase test, Runnable chooseFolder) {
    browser.click("#roll-out");
    if (test.has("delete")) {
      browser.click("#roll-delete");
    }
    chooseFolder.run();
    return submit("#roll-plan .strong", "#roll-now");
  }

  private static Outcome importFile(TransferCase test, Path file) {
    browser.click("#import");
    if (!test.has("keep")) {
      browser.click("#import-over");
    }
    browser.selectFile("#import-file", file);
    return submit("#import-plan p", "#import-now");
  }

  /** An error must appear with the plan, before anything can be submitted. */
  private static Outcome submit(String plan, String button) {
    browser.await(PROBLEM + " || document.querySelector('" + plan + "')");
    String messages = browser.text("document.querySelector('dialog').innerText");
    String submit = "document.querySelector('" + button + "')";
    boolean isDisabled = browser.run("return " + submit + ".disabled;").asBoolean();
    if (browser.run("return Boolean(" + PROBLEM + ");").asBoolean()) {
      assertThat(isDisabled).isTrue();
      assertThat(browser.drainErrors())
          .allMatch(error -> error.contains("/txn") || error.contains("/plan"));
      return new Outcome(false, messages);
    }
    if (!isDisabled) {
      browser.click(button);
      browser.await("!" + submit);
    }
    return new Outcome(true, messages);
  }

  private Outcome export(Path file) {
    browser.setDownloadDirectory(directory);
    browser.click("#export");
    String messages =
        browser
            .await(
                "document.body.innerText.includes('exported to a file') && document.body.innerText")
            .asString();
    await().until(() -> file.toFile().length() > 0);
    return new Outcome(true, messages);
  }
}
