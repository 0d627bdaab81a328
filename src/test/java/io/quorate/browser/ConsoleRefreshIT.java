package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that open parts of the console follow changes, and keep what the user has opened. */
@Tag("campaign")
class ConsoleRefreshIT extends ConsoleTestBase {
  private static final String CHANGE_COUNT = "document.querySelectorAll('.timeline li').length";

  @Test
  void subtreeHistoryFollowsTheValuesOfDescendants() throws Exception {
    put("/followed/child/leaf", "1");
    openHistory("/followed", 3);

    put("/followed/child", "2");
    browser.await(CHANGE_COUNT + " === 4");
    put("/followed/child/leaf", "3");

    browser.await(CHANGE_COUNT + " === 5");
  }

  @Test
  void openDiffKeepsItsFocusAndFollowsTheCurrentValue() throws Exception {
    put("/diffed", "first");
    put("/diffed", "second");
    openHistory("/diffed", 2);
    browser.run("document.querySelector('.change.created [aria-expanded]').focus();");
    browser.click(".change.created [aria-expanded]");
    String diff = "document.querySelector('.change.created .conflict-sides')?.innerText";
    browser.await(diff + ".includes('second')");

    put("/diffed", "third");

    browser.await(CHANGE_COUNT + " === 3 && " + diff + ".includes('third')");
    assertThat(browser.text("document.activeElement.matches('.created [aria-expanded=true]')"))
        .isEqualTo("true");
    captureAndCheckLayout("open-diff");
  }

  @Test
  void focusStaysInItsRowWhenAChildIsAddedAbove() throws Exception {
    put("/focused/b", "1");
    open("#/focused");
    browser.await("document.querySelector('.folder .path')");
    browser.run("document.querySelector('.folder .path').focus();");

    put("/focused/a", "2");

    browser.await("document.querySelectorAll('.folder .path').length === 2");
    assertThat(browser.text("document.activeElement.title")).isEqualTo("/focused/b");
  }

  @Test
  void serviceListKeepsItsScrollPosition() throws Exception {
    for (int i = 0; i < 12; i++) {
      putJson("/services/scrolled-" + i + "/one", "{'port':80}");
    }
    open("#services");
    String list = "document.querySelector('#service-list .scroll')";
    browser.await(list);
    browser.run(list + ".scrollTop = 100;");

    putJson("/services/scrolled-12/one", "{'port':80}");

    browser.await(list + ".textContent.includes('scrolled-12')");
    assertThat(browser.text(list + ".scrollTop")).isEqualTo("100");
    for (int i = 0; i <= 12; i++) {
      send(request("/services/scrolled-" + i + "?recursive=true").DELETE());
    }
  }

  @Test
  void permissionCheckFollowsThePolicy() throws Exception {
    put("/checked", "");
    String alice = "digest:alice:" + "A".repeat(27) + "=";
    String policy =
        "{'grants':[{'who':'world:anyone','perms':['read','admin']},{'who':'%s','perms':['%s']}]}";
    putJson("/policies?path=/checked", policy.formatted(alice, "write"));
    open("#/checked");
    type("#who", "digest:alice");
    browser.click(".look-up button");
    String result = "document.querySelector('#who-may').textContent";
    browser.await(result + ".startsWith('digest:alice has read, write, admin permissions')");

    putJson("/policies?path=/checked", policy.formatted(alice, "delete"));

    browser.await(result + ".startsWith('digest:alice has read, delete, admin permissions')");
    send(post("/policies?path=/checked", "").DELETE());
  }

  private static void openHistory(String path, int changeCount) {
    open("#" + path);
    browser.click(".timeline summary");
    browser.await(CHANGE_COUNT + " === " + changeCount);
  }

  private static void putJson(String target, String json) throws Exception {
    var body = HttpRequest.BodyPublishers.ofString(json.replace('\'', '"'));
    assertThat(send(post(target, "").PUT(body)).statusCode()).isIn(200, 201);
  }
}
