package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests common operator tasks in the console: checking health, locks, changes and history. */
@Tag("campaign")
class ConsoleWorkflowsIT extends ConsoleTestBase {
  private static final int LOCK_COUNT = 60;

  /** Stubs the response for one resource. All other requests still reach the member. */
  private static void stubResponse(String resource, int status, String json) {
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => new URL(target, document.baseURI).pathname === '%s'
          ? Promise.resolve(new Response(`%s`, {status: 200, headers: {'Quorate-Status': %d}}))
          : realFetch(target, options);\
        """
            .formatted(resource, json, status));
  }

  @Test
  void overviewReportsUnreachableAndLaggingMembers() {
    open("#overview");
    browser.await("document.querySelector('#health h1')");

    stubResponse(
        "/cluster",
        200,
        """
        {"members": [{"id": 1, "role": "leader", "health": "ok", "lag": 0},
          {"id": 2, "role": "follower", "health": "ok", "lag": 1234},
          {"id": 3, "role": "follower", "health": "unreachable", "lag": 0}]}\
        """);

    browser.await(
        "document.querySelector('#health h1').textContent === 'Degraded: one more failure stops"
            + " writes'");
    assertThat(browser.text("document.querySelector('#health p').textContent"))
        .isEqualTo(
            "Member 3 is unreachable. Member 2 lags by 1,234 log entries. Member 1 is the leader.");
  }

  @OnBothClusters("/crowd=read,delete")
  void locksPageListsWaitersAndOffersReleaseOnlyWithPermission() throws Exception {
    String session = send(post("/sessions", "{\"timeout\":\"60s\"}")).body();
    String token = session.replaceAll(".*\"token\":\"([^\"]*)\".*", "$1");
    String id = session.replaceAll(".*\"id\":\"([^\"]*)\".*", "$1");
    for (int i = 0; i < LOCK_COUNT; i++) {
      lock("/crowd/lock-%02d".formatted(i), "host-" + i, token);
    }
    put("/crowd/lock-closed", "");
    lock("/crowd/lock-closed", "owner", token);
    HttpRequest.Builder restrictAcl =
        request("/crowd/lock-closed?view=acl&recursive=false&allow-lockout=true")
            .PUT(
                HttpRequest.BodyPublishers.ofString(
                    "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"read\",\"create\"]}]"));
    assertThat(send(restrictAcl).statusCode()).isEqualTo(200);
    String waiter = "{\"owner\":\"host-late\",\"ttl\":\"60s\"}";
    send(post("/locks/crowd/lock-07", waiter).header("Prefer", "wait=1"));
    for (String text : new String[] {"one", "two"}) {
      send(post("/queues/crowd/mail", text));
    }

    open("#locks");

    browser.await("document.querySelector('#locks')?.textContent.includes('/crowd/lock-closed')");
    assertThat(row("/crowd/lock-59")).startsWith("/crowd/lock-59|host-59|").endsWith("|Release");
    assertThat(row("/crowd/lock-07")).contains("|host-7|", "|1: host-late|");
    assertThat(row("/crowd/lock-closed")).startsWith("/crowd/lock-closed|owner|").endsWith("|");
    assertThat(row("/crowd/mail")).startsWith("/crowd/mail|2|0|0|");
    open("#/crowd/lock-07");
    browser.await("document.querySelector('.folder tbody tr')");
    assertThat(browser.text("document.querySelector('.folder thead').textContent"))
        .isEqualTo("NameValueSizeModifiedOwner");
    assertThat(browser.text("document.querySelector('.folder tbody').textContent"))
        .contains("host-7", id);
    HttpRequest.Builder closeSession =
        HttpRequest.newBuilder(member.uri("/sessions/" + id)).header("Quorate-Session", token);
    assertThat(send(closeSession.DELETE()).statusCode()).isEqualTo(204);
  }

  private static void lock(String path, String owner, String token) throws Exception {
    HttpRequest.Builder acquire =
        post("/locks" + path, "{\"owner\":\"" + owner + "\"}").header("Quorate-Session", token);
    assertThat(send(acquire).statusCode()).isEqualTo(201);
  }

  /** Returns the cells of the row for a path, joined by {@code |}. */
  private static String row(String path) {
    return browser.text(
        "[...[...document.querySelectorAll('#locks tbody tr')].find((row) =>"
            + " row.cells[0].textContent === '"
            + path
            + "').cells].map((cell) => cell.textContent).join('|')");
  }

  @Test
  void deniedPageOffersSignIn() {
    open("#overview");
    browser.await("document.querySelector('#health h1')");
    stubResponse("/sessions", 401, "{\"code\": \"NOAUTH\", \"detail\": \"this is for operators\"}");

    browser.run("location.hash = '#sessions';");
    browser.await("document.querySelector('.absent h1')?.textContent === 'Permission denied'");
    browser.click(".absent button");

    browser.await("document.querySelector('dialog #password')");
  }

  @Test
  void exampleQueryListsLargestZnodes() throws Exception {
    put("/heavy", "x".repeat(900_000));
    open("#query");
    browser.await("document.querySelector('#examples')");

    browser.run(
        """
        const examples = document.querySelector('#examples');
        examples.value = [...examples.options].find(({text}) => text === 'Largest znodes').value;
        examples.dispatchEvent(new Event('change'));\
        """);

    browser.await("document.querySelector('#result tbody').textContent.includes('/heavy900000')");
    send(request("/heavy").DELETE());
  }

  @OnBothClusters("/rollout=read")
  void eventFeedShowsChangesDeepInSelectedSubtree() throws Exception {
    put("/rollout/eu/web/1", "starting");
    open("#/rollout");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    browser.await("document.querySelector('#node').dataset.path === '/rollout'");
    browser.await("document.querySelector('#node .folder tbody tr')");

    put("/rollout/eu/web/1", "ready");

    browser.await("document.querySelector('#feed .changed[data-path=\"/rollout/eu/web/1\"]')");
  }

  @Test
  void editorPreviewsChangesAsDiff() throws Exception {
    put("/differing", "host=a\nport=1\n");
    open("#/differing");

    browser.click("#edit");
    type("#draft", "host=a\nport=2\n");

    browser.await("document.querySelector('.changes .differs')?.textContent.includes('port=1')");
    browser.await("document.querySelector('.changes').textContent.includes('port=2')");
    browser.run("sessionStorage.clear();");
  }

  @OnBothClusters("/dated=read,write")
  void historyShowsSubtreeAtPointInTime() throws Exception {
    put("/dated/menu", "soup");
    // The time input has a resolution of 1 s.
    browser.run("await new Promise((later) => setTimeout(later, 1_100));");
    String timestamp =
        browser
            .run(
                """
                const now = new Date();
                return new Date(now - now.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);\
                """)
            .asString();
    browser.run("await new Promise((later) => setTimeout(later, 1_100));");
    put("/dated/menu", "fish");
    open("#/dated");
    browser.await("document.querySelector('.timeline')");
    browser.run("document.querySelector('.timeline').open = true;");

    browser.run("document.querySelector('#moment').value = '" + timestamp + "';");
    browser.click("#moment-look");

    browser.await("document.querySelector('dialog .plan')?.textContent.includes('soup')");
  }

  @Test
  void quorumLossShowsLocalStateAndRejectsWrites() throws Exception {
    put("/alone/note", "kept");
    open("#/alone");
    browser.await("document.querySelector('#node').dataset.path === '/alone'");
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => /\\/znodes.*consistency=session|\\/policies|\\/cluster$/.test(target)
          ? realFetch(target, options)
          : Promise.resolve(new Response('{"code":"CONNECTIONLOSS","detail":"no majority","outcome":"not-applied"}',
            {status: 503}));\
        """);

    browser.run("location.hash = '#/alone/note';");
    browser.await("document.querySelector('.value')?.textContent === 'kept'");
    browser.await("document.querySelector('#stale').checkVisibility()");
    browser.click("#edit");
    type("#draft", "new");
    browser.click("#save");

    browser.await(
        "document.querySelector('.editor .problem').textContent.startsWith('no majority')");
    browser.run("sessionStorage.clear();");
  }
}
