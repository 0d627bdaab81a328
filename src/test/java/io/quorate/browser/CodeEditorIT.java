package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the console's code editor. A violation of the Content-Security-Policy fails any test. */
@Tag("campaign")
class CodeEditorIT extends ConsoleTestBase {
  private static final String DRAFT = "document.querySelector('#draft')";

  @AfterEach
  void discardDrafts() {
    open("#overview");
    browser.run("sessionStorage.clear();");
  }

  @Test
  void tabIndentsAndEnterKeepsTheIndentation() throws Exception {
    edit("/code/indented.yml", "");

    browser.type("pool:");
    browser.type("\n");
    browser.press("Tab");
    browser.type("min: 1");
    browser.type("\n");
    browser.type("max: 2");
    browser.await(DRAFT + ".querySelector('.ace_tag').textContent === 'pool'");
    assertThat(browser.text(DRAFT + ".querySelector('.ace_gutter').innerText")).contains("3");
    browser.click("#save");

    browser.await("!" + DRAFT);
    var saved = send(request("/code/indented.yml"));
    assertThat(saved.body()).isEqualTo("pool:\n  min: 1\n  max: 2");
    assertThat(saved.headers().firstValue("Content-Type")).hasValue("application/octet-stream");
  }

  @Test
  void keyboardLeavesAndEntersTheText() throws Exception {
    edit("/code/keyboard", "text");

    browser.press("Escape");
    browser.press("Enter");
    browser.type("con");
    browser.press("Escape");
    browser.press("Delete"); // outside the editor, this offers to delete the znode
    browser.press("Tab");

    assertThat(browser.text("document.activeElement.id")).isEqualTo("draft-type");
    assertThat(browser.text(DRAFT + ".value")).isEqualTo("context");
  }

  @Test
  void violationIsMarkedInItsLineUntilItIsCorrected() throws Exception {
    String rule = "{\"format\":\"yaml\",\"schema\":{\"properties\":{\"pool\":{\"maximum\":100}}}}";
    send(
        HttpRequest.newBuilder(member.uri("/rules?path=/code/ruled.yml"))
            .PUT(HttpRequest.BodyPublishers.ofString(rule)));
    edit("/code/ruled.yml", "pool: 1");

    type("#draft", "# The shop\nname: \"shop\"\npool: 500\nopen: true");

    assertThat(browser.text(DRAFT + ".querySelector('.ace_gutter-cell.ace_error').innerText"))
        .isEqualToIgnoringWhitespace("3");
    browser.await(DRAFT + ".querySelector('.invalid-line')");
    browser.run(ConsoleAccessibilityIT.axeScript() + "\nwindow.axe = axe;");
    for (boolean dark : new boolean[] {false, true}) {
      browser.setViewport(1440, 900, false, dark);
      assertThat(browser.run(ConsoleAccessibilityIT.FIND_VIOLATIONS).asString()).isEmpty();
    }
    browser.setViewport(1440, 900, false, false);
    captureAndCheckLayout("code-editor");
    browser.click(".go-to-line");
    browser.type("# ");
    browser.await("document.querySelector('.validation').textContent.includes('satisfies')");
    browser.await("!" + DRAFT + ".querySelector('.invalid-line, .ace_gutter-cell.ace_error')");
    assertThat(browser.text(DRAFT + ".value")).contains("\n# pool: 500\n");
    send(HttpRequest.newBuilder(member.uri("/rules?path=/code/ruled.yml")).DELETE());
  }

  @Test
  void lineEndsTabsAndUnusualCharactersSurviveAnEdit() throws Exception {
    String value = "\ta\u00a0 \r\n\r\n\uD83D\uDE00\r\n";
    edit("/code/exact", value);

    browser.press("Tab");
    browser.click("#save");

    browser.await("!" + DRAFT);
    assertThat(send(request("/code/exact")).body()).isEqualTo("\t" + value);
  }

  @Test
  void textThatIsTypedBeforeTheEditorHasLoadedIsKept() throws Exception {
    put("/code/early", "ly");
    open("#/code/early");
    browser.await("document.querySelector('#edit')");

    browser.run(
        "document.querySelector('#edit').click(); document.execCommand('insertText', false, 'ea');");
    browser.await("document.querySelector('.ace_editor')");
    browser.type("r");

    browser.await(DRAFT + ".value === 'early'");
  }

  private static void edit(String path, String value) throws Exception {
    put(path, value);
    open("#" + path);
    browser.click("#edit");
    browser.await("document.activeElement.closest('.ace_editor') !== null");
    if (path.endsWith(".yml")) {
      browser.await("ace.require('ace/mode/yaml') !== undefined");
    }
  }
}
