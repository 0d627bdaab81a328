package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the console shows neither outdated results nor unreadable znodes as empty. */
@Tag("campaign")
class ConsoleBrowsingIT extends ConsoleTestBase {
  @Test
  void repeatedSearchListsTheCurrentMatches() throws Exception {
    put("/searched/old", "db-legacy");
    open("#/");
    browser.await("document.querySelector('#node .folder')");
    type("#path", "db-legacy");
    awaitText("#found", "/searched/old");
    browser.press("Escape");
    assertThat(send(request("/searched/old").DELETE()).statusCode()).isEqualTo(204);
    put("/searched/new", "db-legacy");

    type("#path", "db-legacy");

    awaitText("#found", "/searched/new");
    assertThat(browser.text("document.querySelector('#found').textContent"))
        .doesNotContain("/searched/old");
  }

  @Test
  void enterDoesNotOpenAResultOfThePreviousSearch() {
    open("#/");
    browser.await("document.querySelector('#node .folder')");
    type("#path", "burst");
    awaitText("#found", "/shop/limits/burst");

    browser.run(
        """
        const field = document.querySelector('#path');
        field.value = 'team';
        field.dispatchEvent(new Event('input'));
        field.form.requestSubmit();""");

    browser.await("location.hash === '#/team'");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/", "/previewed/"})
  void childrenTableFollowsTheValueOfAChild(String prefix) throws Exception {
    put(prefix + "a-preview", "first value");
    open("#" + (prefix.equals("/") ? "/" : "/previewed"));
    awaitText(".folder", "first value");

    put(prefix + "a-preview", "second value");

    awaitText(".folder", "second value");
    send(request(prefix + "a-preview").DELETE());
  }

  @Test
  void failedQueryRemovesThePreviousResult() {
    open("#query");
    browser.await("document.querySelector('#result td')");
    type("#sql", "SELECT missing FROM znodes");

    browser.click("#run");

    awaitText(".query .problem", "missing");
    assertThat(browser.text("document.querySelector('#result').textContent")).isEmpty();
  }

  @Test
  void unreadableChildIsMarkedInTheTreeAndNamedInItsParent() throws Exception {
    put("/fenced/closed/inner", "x");
    String acl = "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"admin\",\"delete\"]}]";
    HttpRequest.Builder setAcl =
        post("/znodes/fenced/closed?view=acl&recursive=false", "")
            .PUT(HttpRequest.BodyPublishers.ofString(acl));
    assertThat(send(setAcl).statusCode()).isEqualTo(200);

    open("#/fenced");

    awaitText(".folder", "No permission to read: closed");
    assertThat(browser.text("document.querySelector('.folder').innerText"))
        .doesNotContain("no matches");
    browser.click(".row[data-path='/fenced'] .twist");
    awaitText(".row[data-path='/fenced/closed'] .mark", "no access");
    captureAndCheckLayout("unreadable");
    // Other tests read the whole tree.
    send(request("/fenced/closed/inner").DELETE());
    assertThat(send(request("/fenced/closed").DELETE()).statusCode()).isEqualTo(204);
  }

  private static void awaitText(String selector, String text) {
    browser.await(
        "document.querySelector(`%s`)?.textContent.includes('%s')".formatted(selector, text));
  }
}
