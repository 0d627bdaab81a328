package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the console shows and does while its member does not respond. */
@Tag("campaign")
@Tag("scheduled")
class ConsoleOutageIT extends ConsoleActionTestBase {
  private static final String BANNER = "document.querySelector('#other-members:not([hidden])')";

  /** The other classes expect no drained service. */
  @AfterAll
  static void deleteServices() throws Exception {
    var enable = BodyPublishers.ofString("{\"enabled\":true}");
    send(post("/services/hung/a?maintenance=true", "").method("PATCH", enable));
    for (String service : List.of("hung", "unread", "left")) {
      send(request("/services/" + service + "?recursive=true").DELETE());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          '#overview'        | /queues           | '#health .health, #held .card, #latest .card, #hour .card'
          '#locks'           | /queues           | '#locks .card'
          '#sessions'        | /sessions         | '#open-sessions .card, #ended-sessions .card'
          '#activity'        | /activity         | '#activity .card'
          '#cluster'         | /cluster/settings | '#cluster-members td, #settings td, #numbers td'
          '#migration'       | /migration        | '#migration-from'
          '#rules'           | /rules            | '#rule-sets > :is(.rule-set, .quiet)'
          '#etcd?key=outage' | /keys             | '#key-list .card, #key-value .value'
          """)
  void pageKeepsItsLastKnownState(String hash, String polledRoute, String parts) throws Exception {
    send(post("/txn", "{\"then\":[{\"put\":\"outage\",\"value\":\"1\"}]}"));
    String missing = "`%s`.split(/, (?=#)/).filter((part) => !document.querySelector(part))";
    open(hash);
    browser.await(missing.formatted(parts) + ".length === 0");

    failRequests(polledRoute);

    assertThat(browser.text(missing.formatted(parts))).isEmpty();
    assertThat(browser.text("document.body.innerText"))
        .contains("Showing the last known state")
        .doesNotContain("Request failed");
    if (hash.equals("#overview")) {
      captureAndCheckLayout("outage");
    }
    send(post("/txn", "{\"then\":[{\"deleteKey\":\"outage\"}]}"));
  }

  @Test
  void queueOfAZnodeKeepsItsLastKnownState() throws Exception {
    send(post("/queues/outage/mail", "1"));
    open("#/outage/mail");
    browser.await("!document.querySelector('.recipe').hidden");

    failRequests("/znodes/outage/mail");

    assertThat(browser.text("document.querySelector('.recipe').hidden")).isEqualTo("false");
    open("#query");
    send(request("/outage?recursive=true").DELETE());
  }

  @Test
  void bannerOmitsTheMembersThatTheLeaderCannotReach() {
    open("#query");
    browser.run(
        """
        const members = ['ok', 'unreachable', 'ok'].map((health, i) => ({ id: i + 1, role: i === 2 ? 'leader' : 'follower', health,
          addresses: { http: i === 0 ? location.host : `127.0.0.1:${i + 1}` } }));
        const realFetch = window.fetch;
        window.fetch = async (target, options) => (String(target).endsWith('/cluster') ? Response.json({ members }) : realFetch(target, options));""");
    browser.await("document.querySelectorAll('.member').length === 3");

    browser.run("window.fetch = () => Promise.reject(new TypeError('down'));");

    assertThat(browser.text(BANNER + ".textContent"))
        .contains("Member 3")
        .doesNotContain("Member 2");
  }

  @Test
  void secondDrainDuringAHangAsksAboutTheLastInstance() throws Exception {
    openServiceWithTwoInstances("hung");

    member.pause();
    try {
      browser.click("[aria-label='Drain a']");
      browser.click("[aria-label='Drain b']");
    } finally {
      member.resume();
    }

    awaitText("dialog", "b is the last passing instance");
    assertThat(lookUpService("hung")).contains("\"b\"").doesNotContain("\"a\"");
  }

  @Test
  void drainAsksIfTheOtherInstancesCannotBeRead() throws Exception {
    openServiceWithTwoInstances("unread");
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => (options.method === 'PATCH' ? realFetch(target, options) : Promise.reject(new TypeError('down')));""");

    browser.click("[aria-label='Drain a']");

    awaitText("dialog", "a may be the last passing instance");
    assertThat(lookUpService("unread")).contains("\"a\"");
  }

  @Test
  void drainThatWaitsDuringASignOutIsDropped() throws Exception {
    openServiceWithTwoInstances("left");
    browser.click("#credentials");
    type("#user", "alice");
    type("#password", "secret");
    browser.click("dialog [type=submit]");
    awaitText("#credentials", "alice");
    browser.await("document.querySelector(`[aria-label='Drain b']`)");
    browser.run(
        """
        const realFetch = window.fetch;
        window.patches = [];
        window.fetch = (target, options) => (options.method === 'PATCH' && window.patches.push(new URL(target).pathname) === 1
          ? new Promise(() => {}) : realFetch(target, options));""");
    browser.click("[aria-label='Drain a']");
    browser.await("window.patches.length === 1");
    browser.click("[aria-label='Drain b']");

    browser.click("#credentials");
    browser.click("#sign-out");

    browser.await(
        "document.querySelector('#notices').textContent.match(/Drained b|b was not changed/)");
    assertThat(browser.text("window.patches")).isEqualTo("/services/left/a");
    expectRejections("keys/login");
  }

  @Test
  void deniedServiceLosesItsInstancesAndTheListIsStillUpdated() throws Exception {
    openServiceWithTwoInstances("revoked");
    String acl = "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"admin\"]}]";

    send(request("/services/revoked?view=acl&recursive=false").PUT(BodyPublishers.ofString(acl)));

    try {
      browser.await("document.querySelector('#page " + PROBLEM + "')");
      assertThat(browser.text("document.querySelector('#service-instances').textContent"))
          .isEmpty();
      send(post("/services/later/a", "").PUT(BodyPublishers.ofString("{\"port\":80}")));
      awaitText("#service-list", "later");
    } finally {
      open("#query");
      send(
          request("/services/revoked?view=acl&recursive=false")
              .PUT(BodyPublishers.ofString(acl.replace("admin", "all"))));
      for (String service : List.of("revoked", "later")) {
        send(request("/services/" + service + "?recursive=true").DELETE());
      }
      expectRejections("revoked");
    }
  }

  private static void openServiceWithTwoInstances(String service) throws Exception {
    for (String id : new String[] {"a", "b"}) {
      send(
          post("/services/" + service + "/" + id, "")
              .PUT(BodyPublishers.ofString("{\"port\":80}")));
    }
    open("#services?" + service);
    browser.await("document.querySelector(`[aria-label='Drain b']`)");
  }

  private static String lookUpService(String service) throws Exception {
    return send(HttpRequest.newBuilder(member.uri("/services/" + service))).body();
  }

  /** Fails all requests, and waits until the page has handled one to the route and sent another. */
  private static void failRequests(String route) {
    browser.run(
        """
        window.failureCount = 0;
        window.fetch = async (target) => {
          window.failureCount += new URL(target, document.baseURI).pathname === '%s' && !String(target).includes('view=acl');
          throw new TypeError('down');
        };"""
            .formatted(route));
    browser.await("window.failureCount >= 2 && " + BANNER);
  }
}
