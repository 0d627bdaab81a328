package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests creating and listing children, and the lists of elections and service instances. */
@Tag("campaign")
class ConsoleListsIT extends ConsoleTestBase {
  @ParameterizedTest
  @ValueSource(strings = {"persistent", "ephemeral"})
  void newChildAcceptsAPath(String mode) throws Exception {
    openNewChild("/nested/" + mode, "a/b/c");
    type("#new-value", "deep");
    browser.click("input[value=" + mode + "]");

    browser.click("#new-create");

    browser.await("location.hash === '#/nested/" + mode + "/a/b/c'");
    assertThat(send(request("/nested/" + mode + "/a/b/c")).body()).isEqualTo("deep");
  }

  @Test
  void newChildRejectsAPathOutsideItsParent() throws Exception {
    openNewChild("/nested/inside", "../outside");

    browser.click("#new-create");

    browser.await(
        "document.querySelector('dialog .problem').innerText.includes('below the parent')");
    assertThat(send(request("/nested/outside")).statusCode()).isEqualTo(404);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "10.0.0.7"})
  void childNameStaysOnOneLine(String value) throws Exception {
    String parent = "/names/" + value.length();
    put(parent + "/payment-service-eu-west-1-canary", value);

    open("#" + parent);

    String name = "document.querySelector('.folder .path bdi')";
    assertThat(browser.text(name + ".getClientRects().length")).isEqualTo("1");
    captureAndCheckLayout("names-" + value.length());
  }

  @OnBothClusters("/elected/reporters=read")
  void electionIsListedWithItsLeader() throws Exception {
    for (String id : new String[] {"host1", "host2"}) {
      send(post("/groups/elected/reporters", "{\"id\":\"" + id + "\",\"ttl\":\"40s\"}"));
    }

    open("#locks");

    String row = "document.querySelector('#locks tr:has([title=\"/elected/reporters\"])')";
    assertThat(browser.text("[..." + row + ".cells].map((cell) => cell.textContent).join('|')"))
        .isEqualTo("/elected/reporters|host1|2: host1, host2");
    captureAndCheckLayout("elections");
  }

  @OnBothClusters("/services/api=read,write")
  void failingInstanceIsShownAndTheLastDrainNeedsConfirmation() throws Exception {
    String session = send(post("/sessions", "{\"timeout\":\"60s\"}")).body();
    String token = session.replaceAll(".*\"token\":\"([^\"]*)\".*", "$1");
    String failure = "{\"port\":8081,\"output\":\"status 503: <b>no database</b>\"}";
    send(post("/services/api/one", "").PUT(HttpRequest.BodyPublishers.ofString("{\"port\":8080}")));
    send(
        post("/services/api/two/failure", "")
            .header("Quorate-Session", token)
            .header("Quorate-Process", "p")
            .PUT(HttpRequest.BodyPublishers.ofString(failure)));
    HttpRequest.Builder lookup = HttpRequest.newBuilder(member.uri("/services/api"));
    open("#services?api");

    browser.await("document.querySelector(\"[aria-label='Drain two']\")");
    assertThat(browser.text("document.querySelector('#service-instances').textContent"))
        .contains("failing", "status 503: <b>no database</b>");
    captureAndCheckLayout("services-failing");
    browser.click("[aria-label='Drain two']");
    browser.await("document.querySelector(\"[aria-label='Enable two']\")");

    browser.click("[aria-label='Drain one']");
    browser.await("document.querySelector('#drain-now')");
    assertThat(send(lookup).body()).contains("\"one\"");
    captureAndCheckLayout("services-last");
    browser.click("#drain-now");

    browser.await("document.querySelector(\"[aria-label='Enable one']\")");
    assertThat(send(lookup).body()).doesNotContain("\"one\"");
  }

  @Test
  void maintenanceOutlastsTheInstanceUntilItIsEnabled() throws Exception {
    String session = send(post("/sessions", "{\"timeout\":\"60s\"}")).body();
    String token = session.replaceAll(".*\"token\":\"([^\"]*)\".*", "$1");
    String id = session.replaceAll(".*\"id\":\"([^\"]*)\".*", "$1");
    var instance = HttpRequest.BodyPublishers.ofString("{\"port\":8080}");
    send(post("/services/repair/one", "").PUT(instance));
    send(post("/services/repair/two", "").header("Quorate-Session", token).PUT(instance));
    String instances = "document.querySelector('#service-instances').textContent";
    open("#services?repair");

    browser.click("[aria-label='Drain two']");
    browser.await(instances + ".includes('drained for maintenance')");
    send(post("/sessions/" + id, "").header("Quorate-Session", token).DELETE());
    browser.await(instances + ".includes('absent')");
    captureAndCheckLayout("maintenance");
    browser.click("[aria-label='Enable two']");

    browser.await("!" + instances + ".includes('two')");
  }

  @Test
  void plainDrainIsOfferedIfMaintenanceCannotBeRecorded() throws Exception {
    for (String id : new String[] {"one", "two"}) {
      send(
          post("/services/plain/" + id, "")
              .PUT(HttpRequest.BodyPublishers.ofString("{\"port\":8080}")));
    }
    open("#services?plain");
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = async (url, options) => String(url).endsWith('two?maintenance=true')
          ? Response.json({ code: 'CONFLICT', detail: 'the drain cannot be stored' }, { status: 409 }) : realFetch(url, options);
        """);

    browser.click("[aria-label='Drain two']");
    browser.click("#drain-plain");

    browser.await("document.querySelector(\"[aria-label='Enable two']\")");
    assertThat(send(HttpRequest.newBuilder(member.uri("/services/plain"))).body())
        .contains("\"one\"")
        .doesNotContain("\"two\"");
  }

  private static void openNewChild(String parent, String name) throws Exception {
    put(parent, "");
    open("#" + parent);
    browser.click("#create");
    type("#new-name", name);
  }
}
