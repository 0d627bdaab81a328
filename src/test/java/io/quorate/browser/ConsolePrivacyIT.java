package io.quorate.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import java.util.Base64;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that loaded content is removed when the caller, its permissions or the rules change. */
@Tag("campaign")
class ConsolePrivacyIT extends ConsoleTestBase {
  private static final String MARKER = "tr0ub4dor";
  private static final String HTML = "document.documentElement.outerHTML";

  @Test
  void signOutRemovesEventsSearchResultsAndTheDraft() throws Exception {
    String hidden = "/signed/" + MARKER;
    put(hidden, "1");
    putAsOwner(hidden + "?view=acl&recursive=false", "[{\"scheme\":\"auth\",\"perms\":[\"all\"]}]");
    putAsOwner("/signed?view=acl&recursive=false", "[{\"scheme\":\"auth\",\"perms\":[\"all\"]}]");
    open("#/signed");
    browser.await("document.querySelector('#node .absent h1')");
    browser.click("#credentials");
    type("#user", "owner");
    type("#password", "pw");
    browser.click("dialog button[type=submit]");
    browser.await("document.querySelector('.folder .path')");
    putAsOwner(hidden, "2");
    browser.await("document.querySelector('#feed .changed')");
    type("#path", "signed");
    browser.await("document.querySelector('#found').textContent.includes('" + MARKER + "')");
    browser.click("#edit");
    type("#draft", MARKER);

    browser.click("#credentials");
    browser.click("#sign-out");

    browser.await("document.querySelector('#credentials').textContent === 'Sign in'");
    browser.await("!document.querySelector('dialog')");
    assertThat(browser.text("document.querySelector('#feed').textContent")).isEmpty();
    browser.await("document.querySelector('#node .absent h1').textContent === 'Permission denied'");
    browser.await("!" + HTML + ".includes('" + MARKER + "')");
    browser.run("location.hash = '#/shop';");
    browser.await("document.querySelector('#node').dataset.path === '/shop'");
    assertThat(browser.text("sessionStorage.length")).isEqualTo("0");
  }

  @Test
  void signOutRemovesTheSqlFromThePageAndTheAddress() throws Exception {
    open("#query");
    browser.click("#credentials");
    type("#user", "owner");
    type("#password", "pw");
    browser.click("dialog button[type=submit]");
    browser.await("!document.querySelector('dialog')");
    browser.run("location.hash = `#query?SELECT '" + MARKER + "' AS word`;");
    browser.await("document.querySelector('#result').textContent.includes('" + MARKER + "')");

    browser.click("#credentials");
    browser.click("#sign-out");

    browser.await("!document.querySelector('dialog') && document.querySelector('#result .card')");
    assertThat(browser.text("location.href")).contains("#query").doesNotContain(MARKER);
    assertThat(browser.text("document.querySelector('#sql').value")).doesNotContain(MARKER);
    assertThat(browser.text("JSON.stringify(sessionStorage) + " + HTML)).doesNotContain(MARKER);
  }

  @Test
  void editedRuleMasksTheValueAndItsOpenDiff() throws Exception {
    putRule("/turned", "{\"keepVersions\":1}");
    put("/turned/value", MARKER + "-old");
    put("/turned/value", MARKER + "-new");
    open("#/turned/value");
    browser.click(".timeline summary");
    browser.click(".timeline [aria-expanded]");
    browser.await("document.querySelector('.timeline .conflict-sides')");

    markSecret("/turned");
    browser.run("location.hash = '#rules';");
    browser.await("document.querySelector('.rule-set .secret')");
    browser.click(".page-links [data-page=tree]");

    awaitMasked(".value-card .reveal");
  }

  @Test
  void newSecretRuleMasksTheOpenPage() throws Exception {
    put("/latest/value", MARKER);
    open("#overview");
    browser.await("document.querySelector('#latest').textContent.includes('" + MARKER + "')");

    markSecret("/latest");

    awaitMasked("#latest .secret");
  }

  /** The rule is on a znode that the client may not read. */
  @Test
  @ExtendWith(SecureConsole.Selector.class)
  void restrictedClientSeesOnlyItsOwnSecretsAndOnlyWhileItIsGranted() throws Exception {
    put("/tenants/own/db/login", MARKER + "-own");
    put("/tenants/foreign/login", MARKER + "-foreign");
    secure.grant("/tenants/own=read", "/team=read");
    open("#/tenants/own/db");
    browser.await("document.querySelector('.folder').textContent.includes('" + MARKER + "')");

    markSecret("/tenants");
    awaitMasked(".folder .secret");

    browser.run("location.hash = '#/';");
    browser.await("document.querySelector('#node .paths')");
    type("#path", MARKER.substring(1));
    browser.await("document.querySelector('#found').innerText.match(/No matches/g).length === 2");
    browser.run("location.hash = '#/tenants/foreign/login';");
    browser.await("document.querySelector('#node .absent h1').textContent === 'Permission denied'");
    browser.run("location.hash = '#/tenants/own/db/login';");
    awaitMasked(".value-card .reveal");
    browser.click(".value-card .reveal");
    browser.await("document.querySelector('.value').textContent === '" + MARKER + "-own'");
    browser.run("location.hash = `#query?SELECT text FROM znodes WHERE name = 'login'`;");
    browser.await("document.querySelector('#result .null')");
    browser.click("#run-revealed");
    browser.await("document.querySelector('#result').textContent.includes('" + MARKER + "-own')");
    assertThat(browser.text(HTML)).doesNotContain(MARKER + "-foreign");

    assertThat(send(post("/policies?path=/tenants/own", "").DELETE()).statusCode()).isEqualTo(204);

    awaitMasked("#result .card");
    assertThat(send(post("/rules?path=/tenants", "").DELETE()).statusCode()).isEqualTo(204);
  }

  @Test
  @ExtendWith(SecureConsole.Selector.class)
  void eventsOfAnUnreadableRootAreThoseOfTheReadableSubtrees() throws Exception {
    put("/watched/own/deep/leaf", "0");
    secure.grant("/watched/own=read");
    open("#/");
    browser.await("document.querySelector('#connection').textContent === 'live'");

    // The watch has no start position, so it may begin after the first writes.
    String event = "document.querySelector('#feed [data-path=\"/watched/own/deep/leaf\"]')";
    Awaitility.await()
        .until(
            () -> {
              put("/watched/" + MARKER, "1");
              put("/watched/own/deep/leaf", "1");
              return browser.run("return " + event + " !== null;").asBoolean();
            });

    assertThat(browser.text(HTML)).doesNotContain(MARKER);
  }

  private static void awaitMasked(String placeholder) {
    browser.await(
        "document.querySelector('%s') && !%s.includes('%s')".formatted(placeholder, HTML, MARKER));
  }

  private static void markSecret(String path) throws Exception {
    putRule(path, "{\"secret\":true}");
  }

  private static void putRule(String path, String json) throws Exception {
    var rule = HttpRequest.BodyPublishers.ofString(json);
    assertThat(send(post("/rules?path=" + path, "").PUT(rule)).statusCode()).isEqualTo(200);
  }

  private static void putAsOwner(String target, String body) throws Exception {
    String credentials = Base64.getEncoder().encodeToString("owner:pw".getBytes(UTF_8));
    HttpRequest.Builder put =
        request(target)
            .header("Authorization", "Basic " + credentials)
            .PUT(HttpRequest.BodyPublishers.ofString(body));
    assertThat(send(put).statusCode()).isEqualTo(200);
  }
}
