package io.quorate.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the console's tree view and editor in a real browser while other clients modify the same
 * tree. The tests share one browser and one member.
 */
@ExtendWith(ConsoleTestBase.SharedFixtureExtension.class)
@Requires(Prerequisite.BROWSER)
class ConsoleIT {
  private static final JsonMapper JSON = JsonMapper.shared();
  private static final Duration LONG_TIMEOUT = Duration.ofSeconds(90);

  private Chromium browser;

  @BeforeEach
  void useSharedBrowser() {
    browser = ConsoleTestBase.browser;
    browser.setViewport(1440, 900, false, false);
  }

  @AfterEach
  void assertNoBrowserErrors() {
    assertThat(browser.drainErrors()).isEmpty();
  }

  @OnBothClusters("/shop=read")
  void treeShowsZnodesAndTheirValues() throws Exception {
    put("/shop", "{\"name\":\"shop\",\"serial\":12345678901234567890}");
    put("/shop/colour", "blue");

    open("/shop");
    browser.click(expander("/shop"));
    browser.await(row("/shop/colour"));

    assertThat(browser.text("document.querySelector('.value').textContent"))
        .isEqualTo("{\n  \"name\": \"shop\",\n  \"serial\": 12345678901234567890\n}");
    assertThat(browser.text("document.querySelector('#members').textContent")).contains("leader");
    assertThat(browser.text("document.querySelector('.acl').textContent")).contains("anyone");
    assertThat(browser.text("document.querySelector('.stat').textContent")).contains("mzxid");
    browser.click(row("/shop/colour", ""));
    browser.await("document.querySelector('.value')?.textContent === 'blue'");
    assertThat(browser.text("location.hash")).isEqualTo("#/shop/colour");
  }

  @Test
  @Tag("campaign")
  void policyThatWidensReadAccessNeedsSecondConfirmation() throws Exception {
    put("/sealed", "x");
    String grants = "{\"grants\":[{\"who\":\"ip:127.0.0.1\",\"perms\":[\"all\"]}]}";
    send(
        HttpRequest.newBuilder(ConsoleTestBase.member.uri("/policies?path=/sealed"))
            .PUT(HttpRequest.BodyPublishers.ofString(grants)));
    open("/sealed");
    String reasons = "document.querySelector('#policy-card').textContent";
    browser.await(reasons + ".includes('the policy of /sealed')");

    browser.click("#policy");
    browser.click("#policy-remove");

    browser.await(
        "document.querySelector('#policy-warnings').textContent.includes('world:anyone gains')");
    browser.click("#policy-remove");
    browser.await(reasons + ".includes('no policy applies to /sealed')");
  }

  @Test
  @Tag("campaign")
  void removedGranteeIsNamedIfAPolicyBelowStillGrantsToIt() throws Exception {
    String grants =
        """
        {"grants":[{"who":"ip:127.0.0.1","perms":["all"]},{"who":"group:temp","perms":["read"]}]}
        """;
    for (String path : List.of("/granted", "/granted/billing")) {
      ConsoleTestBase.put(path, "");
      ConsoleTestBase.send(
          HttpRequest.newBuilder(ConsoleTestBase.member.uri("/policies?path=" + path))
              .PUT(HttpRequest.BodyPublishers.ofString(grants)));
    }
    open("/granted");
    browser.await("document.querySelector('#policy')?.checkVisibility()");
    browser.click("#policy");
    browser.click("dialog .entry:last-child .entry-perms > button");

    browser.click("#policy-set");

    browser.await(
        "document.querySelector('#notices').textContent.includes('group:temp keeps its grant at"
            + " /granted/billing')");
  }

  @Test
  @Tag("campaign")
  void policyIsSetExplainedAndRemoved() throws Exception {
    put("/ruled", "x");
    open("/ruled");
    String reasons = "document.querySelector('#policy-card').textContent";
    browser.await(reasons + ".includes('no policy applies to /ruled')");

    browser.click("#policy");
    browser.click(".entry-perms input[value=delete]");
    browser.click("#policy-set");

    browser.await(reasons + ".includes('the policy of /ruled grants read, write, create, admin')");
    browser.await(reasons + ".includes('has read, write, create, admin permissions here')");
    browser.click("#policy");
    browser.click("#policy-remove");
    browser.await(reasons + ".includes('no policy applies to /ruled')");
  }

  @Test
  @Tag("campaign")
  void lockoutPolicyRequiresConfirmation() throws Exception {
    put("/frozen", "x");
    open("/frozen");
    String reasons = "document.querySelector('#policy-card').textContent";
    browser.await(reasons + ".includes('no policy applies to /frozen')");

    browser.click("#policy");
    browser.click(".entry-perms input[value=admin]");
    browser.click("#policy-set");
    browser.await("document.querySelector('#allow-lockout')?.checkVisibility()");
    browser.click("#allow-lockout");
    browser.await(
        "document.querySelector('dialog .command-lines').textContent.includes(' --allow')");
    browser.click("#policy-set");

    browser.await(reasons + ".includes('the policy of /frozen grants read, write, create')");
  }

  @OnBothClusters("/live=read")
  void changesByOtherClientsAppearWithoutReload() throws Exception {
    put("/live", "");
    put("/live/lamp", "off");
    open("/live/lamp");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    browser.run("window.sameDocument = true;");

    put("/live/lamp", "on");
    browser.await("document.querySelector('.value').textContent === 'on'");
    put("/live/second", "");
    browser.await(row("/live/second"));
    delete("/live/second");
    browser.await("!(" + row("/live/second") + ")");

    browser.await("document.querySelectorAll('#feed .event').length >= 3");
    assertThat(
            browser.text(
                "[...document.querySelectorAll('#feed .event:not(.remark)')]"
                    + ".map((e) => e.classList[1] + ' ' + e.dataset.path).reverse().join(', ')"))
        .isEqualTo("changed /live/lamp, created /live/second, deleted /live/second");
    assertThat(browser.run("return window.sameDocument;").asBoolean()).isTrue();
  }

  @Test
  @Tag("campaign")
  void lockShowsHolderAndWaiterAndCanBeReleased() throws Exception {
    postText("/locks/till", "{\"owner\":\"web-1\",\"ttl\":\"60s\"}");
    ConsoleTestBase.operator()
        .sendAsync(
            HttpRequest.newBuilder(ConsoleTestBase.member.uri("/locks/till"))
                .header("Prefer", "wait=30")
                .POST(HttpRequest.BodyPublishers.ofString("{\"owner\":\"web-2\",\"ttl\":\"60s\"}"))
                .build(),
            HttpResponse.BodyHandlers.discarding());
    open("/till");
    browser.await(
        "document.querySelector('.why')?.textContent.startsWith('web-1 has held the lock')");
    browser.await("document.querySelector('.places').textContent.includes('web-2waiter')");
    browser.await("document.querySelector('.places')?.textContent.includes('web-1')");
    assertThat(browser.text("document.querySelector('.places thead').textContent"))
        .as("client liveness columns")
        .contains("client", "last heartbeat");

    browser.click(".places button");
    browser.await("document.querySelector('#confirm-release')");
    browser.click("#confirm-release");

    browser.await("!document.querySelector('.places')?.textContent.includes('web-1')");
  }

  @OnBothClusters("/parcels=read")
  @Tag("campaign")
  void queueShowsItsDepth() throws Exception {
    postText("/queues/parcels", "two pens");
    postText("/queues/parcels", "ink");
    open("/parcels");

    browser.await("document.querySelector('.recipe')?.textContent.includes('2 ready')");
    postText("/queues/parcels?take=1", "");
    browser.await("document.querySelector('.recipe').textContent.includes('1 ready')");
  }

  @Test
  @Tag("campaign")
  void missingZnodeAppearsWhenCreated() throws Exception {
    open("/expected");
    browser.await("document.querySelector('.absent h1')?.textContent === 'Znode not found'");
    browser.await("document.querySelector('#connection').textContent === 'live'");

    put("/expected", "at last");

    browser.await("document.querySelector('.value')?.textContent === 'at last'");
  }

  @OnBothClusters("/deep=read,create")
  @Tag("campaign")
  void missingZnodeIsCreatedWithItsParents() throws Exception {
    open("/deep/down/here");

    browser.click(".absent button");
    browser.click("#new-create");

    browser.await("document.querySelector('h1').textContent === 'here'");
    assertThat(status("/deep/down/here")).isEqualTo(200);
  }

  @OnBothClusters("/note=read,write")
  void editReplacesTheLoadedVersion() throws Exception {
    put("/note", "draft");
    open("/note");

    editValue("final");
    browser.click("#save");

    browser.await("document.querySelector('pre.value')?.textContent === 'final'");
    assertThat(get("/note")).isEqualTo("final");
  }

  @OnBothClusters("/contested=read,write")
  @Tag("campaign")
  void conflictingEditShowsBothVersions() throws Exception {
    put("/contested", "one\ntwo\nthree");
    open("/contested");
    editValue("one\nmine\nthree");

    put("/contested", "one\ntheirs\nthree");
    browser.click("#save");
    browser.await("document.querySelector('.conflict')?.textContent.includes('rejected')");

    assertThat(browser.text("document.querySelector('.theirs .differs').textContent"))
        .isEqualTo("theirs\n");
    assertThat(browser.text("document.querySelector('.yours .differs').textContent"))
        .isEqualTo("mine\n");
    assertThat(get("/contested")).isEqualTo("one\ntheirs\nthree");
    browser.screenshot(Path.of("target/console-conflict.png"));
    browser.click("#overwrite");
    browser.await("document.querySelector('pre.value')?.textContent.includes('mine')");
    assertThat(get("/contested")).isEqualTo("one\nmine\nthree");
  }

  @Test
  @Tag("campaign")
  void concurrentChangeIsMergedWithConflictMarkers() throws Exception {
    put("/shared", "host=a\nport=1\nzone=x\n");
    open("/shared");
    editValue("host=mine\nport=1\nzone=mine\n");

    put("/shared", "host=a\nport=2\nzone=theirs\n");
    browser.click("#merge");

    String draft = "document.querySelector('#draft').value";
    assertThat(browser.text(draft))
        .isEqualTo(
            "host=mine\nport=2\n<<<<<<< yours\nzone=mine\n=======\nzone=theirs\n>>>>>>> theirs\n");
    browser.click("#save");
    browser.await(
        "document.querySelector('.editor .problem').textContent.includes('still contains conflict"
            + " markers')");
    assertThat(get("/shared")).isEqualTo("host=a\nport=2\nzone=theirs\n");
    browser.screenshot(Path.of("target/console-merge.png"));
    fill("#draft", "host=mine\nport=2\nzone=mine\nzone=theirs\n>>>>>>> theirs\n");
    browser.click("#save");
    browser.await(
        "document.querySelector('.editor .problem').textContent.includes('still contains conflict"
            + " markers')");
    fill("#draft", "host=mine\nport=2\nzone=both\n");
    browser.click("#save");
    browser.await("document.querySelector('pre.value')?.textContent.includes('both')");
    assertThat(get("/shared")).isEqualTo("host=mine\nport=2\nzone=both\n");
  }

  @Test
  @Tag("campaign")
  void concurrentlySetPolicyIsNotOverwritten() throws Exception {
    put("/ruled-twice", "x");
    open("/ruled-twice");
    browser.click("#policy");
    browser.await("document.querySelector('#policy-set')");

    String grants = "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"read\",\"admin\"]}]}";
    HttpRequest.Builder concurrentUpdate =
        HttpRequest.newBuilder(ConsoleTestBase.member.uri("/policies?path=/ruled-twice"))
            .PUT(HttpRequest.BodyPublishers.ofString(grants));
    assertThat(send(concurrentUpdate).statusCode()).isEqualTo(200);
    browser.click("#policy-set");

    browser.await(
        "document.querySelector('dialog .problem').textContent.includes('Another client changed')");
    browser.click("#policy-set");
    browser.await(
        "document.querySelector('dialog .problem').textContent.includes('Another client changed')");
  }

  /** A terminal interprets pasted control characters as keystrokes. */
  @Test
  @Tag("campaign")
  void copyableCommandsEscapeControlCharacters() throws Exception {
    put("/pasted", "a\u0003\nrm -r b");
    open("/pasted");

    browser.click("#edit");
    browser.click(".as-curl summary");

    browser.await("document.querySelector('.command-line code')");
    assertThat(browser.text("document.querySelector('.command-lines').textContent"))
        .contains("/pasted $'a\\u0003\nrm -r b'", "--data-raw $'a\\u0003\nrm -r b'")
        .doesNotContain("\u0003");
  }

  @Test
  @Tag("campaign")
  void bytesAreShownAndWrittenAsHex() throws Exception {
    put("/bytes", "");
    open("/bytes");
    browser.click("#edit");
    browser.click("[data-form=hex]");

    fill("#draft", "ff 00 0a");
    browser.click("#save");

    browser.await(
        "document.querySelector('.hex-line')?.textContent.startsWith('000000  ff 00 0a')");
  }

  @Test
  @Tag("campaign")
  void childrenAreCreatedAndSubtreesDeleted() throws Exception {
    put("/made", "");
    open("/made");
    browser.click("#create");
    fill("#new-name", "by hand 100%");
    fill("#new-value", "yes");
    browser.click("#new-create");
    browser.await("document.querySelector('.value')?.textContent === 'yes'");
    assertThat(get("/made/by hand 100%")).isEqualTo("yes");
    browser.click(row("/made", ""));
    browser.await("document.querySelector('#node').dataset.path === '/made'");

    browser.click("#delete");
    browser.await("document.querySelector('#delete-now').disabled");
    assertThat(browser.text("document.querySelector('dialog').innerText"))
        .contains("This znode has 1 child")
        .doesNotContain("false", "null", "undefined");
    browser.click("#delete-sure");
    browser.click("#delete-now");

    browser.await("!(" + row("/made") + ")");
    assertThat(status("/made")).isEqualTo(404);
  }

  @OnBothClusters("/here=read,create")
  @Tag("campaign")
  void ephemeralChildIsDeletedWhenPageCloses() throws Exception {
    put("/here", "");
    open("/here");
    browser.click("#create");
    fill("#new-name", "console");
    browser.click("input[value=ephemeral]");
    browser.click("#new-create");
    browser.await("document.querySelector('.badge.ephemeral')");
    assertThat(status("/here/console")).isEqualTo(200);

    browser.open(URI.create("about:blank#gone"));
    open("/here");
    browser.click(expander("/here"));

    browser.await("!(" + row("/here/console") + ")", LONG_TIMEOUT);
    assertThat(status("/here/console")).isEqualTo(404);
  }

  @OnBothClusters("/odd=read,write")
  @Tag("campaign")
  void namesWithSpecialCharactersAreShownAndEdited() throws Exception {
    List<String> names =
        List.of("100%", "a;b", "a+b", "%2F", "two words", "what?#now", "設定", "<b>bold", "it's");
    put("/odd", "");
    for (String name : names) {
      put("/odd/" + name, "value of " + name);
    }
    open("/odd");
    browser.click(expander("/odd"));

    for (String name : names) {
      browser.await(row("/odd/" + name));
      browser.click(row("/odd/" + name, ""));
      browser.await(
          "document.querySelector('.value')?.textContent === " + quoted("value of " + name));
      assertThat(browser.text("document.querySelector('h1').textContent")).isEqualTo(name);
    }
    open("/odd/what?#now");
    browser.await("document.querySelector('.value')?.textContent === 'value of what?#now'");
    editValue("written");
    browser.click("#save");
    browser.await("document.querySelector('pre.value')?.textContent === 'written'");
    assertThat(get("/odd/what?#now")).isEqualTo("written");
  }

  @Test
  void dataIsNeverRenderedAsHtml() throws Exception {
    String markup = "<img src=x onerror=window.hacked=1><script>window.hacked=1</script>";
    put("/evil", markup);
    put("/evil/<img src=x onerror=window.hacked=1>", "{\"<b>\":\"<img src=x>\"}");

    open("/evil");
    browser.await("document.querySelector('.value')?.textContent === " + quoted(markup));
    browser.click(expander("/evil"));
    browser.click(row("/evil/<img src=x onerror=window.hacked=1>", ""));
    browser.await("document.querySelector('h1').textContent.startsWith('<img')");

    assertThat(browser.text("document.images.length")).isEqualTo("1");
    assertThat(browser.text("window.hacked")).isEqualTo("undefined");
  }

  @Test
  @Tag("campaign")
  void treeExpandsAndScrollsHundredThousandChildren() throws Exception {
    put("/many", "");
    for (int start = 0; start < 100_000; start += 5_000) {
      var operations = new ArrayList<Map<String, Object>>();
      for (int i = start; i < start + 5_000; i++) {
        operations.add(Map.of("create", "/many/n%06d".formatted(i), "data", ""));
      }
      assertThat(postJson("/txn", Map.of("then", operations))).isEqualTo(200);
    }
    open("/many");
    Duration cpuAtStart = browser.cpuTime();

    browser.click(expander("/many"));
    browser.await(row("/many/n000000"), LONG_TIMEOUT);
    Duration opened = browser.cpuTime().minus(cpuAtStart);
    browser.run(
        """
        const tree = document.querySelector('#tree');
        tree.scrollTop = 50000 * tree.querySelector('.row').offsetHeight;\
        """);
    browser.await(row("/many/n050000"), LONG_TIMEOUT);
    browser.run("document.querySelector('#tree').scrollTop = 1e9;");
    browser.await(row("/many/n099999"), LONG_TIMEOUT);
    Duration scrolled = browser.cpuTime().minus(cpuAtStart);

    System.out.println(
        "100 000 children, CPU time: opened " + opened + ", scrolled to the end " + scrolled);
    assertThat(opened).isPositive().isLessThan(Duration.ofSeconds(10));
    assertThat(scrolled).isPositive().isLessThan(Duration.ofSeconds(30));
    assertThat(browser.run("return document.querySelectorAll('.row').length;").asInt())
        .isLessThan(120);
    put("/many/n099998x", "");
    browser.await(row("/many/n099998x"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"json", "text", "hex"})
  @Tag("campaign")
  void megabyteValueIsPreviewedQuicklyAndExpandedOnRequest(String kind) throws Exception {
    var value = new StringBuilder(kind.equals("json") ? "[" : kind.equals("text") ? "" : "\u0001");
    while (value.length() < 1_000_000) {
      value.append("{\"name\":\"entry \\\"").append(value.length()).append("\\\"\",\"on\":true},");
    }
    value.append(kind.equals("json") ? "0]" : "");
    put("/large", "");
    put("/large/" + kind, value.toString());
    open("/large");
    browser.await("document.querySelector('.value')");
    Duration cpuAtStart = browser.cpuTime();

    browser.run("location.hash = '#/large/" + kind + "';");
    browser.await("document.querySelector('h1')?.textContent === '" + kind + "'");
    browser.await("document.querySelector('.value')?.textContent.includes('name')");
    browser.run("await new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)));");
    Duration shown = browser.cpuTime().minus(cpuAtStart);
    browser.screenshot(Path.of("target", "console-large-" + kind + ".png"));

    System.out.println("1 MB of " + kind + ": shown after CPU time " + shown);
    assertThat(shown).isPositive().isLessThan(Duration.ofSeconds(5));
    if (!kind.equals("hex")) {
      assertThat(browser.run("return document.querySelector('.value').textContent.length;").asInt())
          .isLessThan(200_000);
      cpuAtStart = browser.cpuTime();
      browser.click("#show-all");
      browser.await(
          "document.querySelector('.value').textContent.length >= 1_000_000"
              + " && !document.querySelector('#show-all')",
          LONG_TIMEOUT);
      browser.run("await new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn)));");
      Duration shownInFull = browser.cpuTime().minus(cpuAtStart);
      System.out.println("full value shown after CPU time " + shownInFull);
      assertThat(shownInFull).isPositive().isLessThan(Duration.ofSeconds(20));
    }
  }

  @Test
  void protectedZnodeIsShownAndWatchedAfterSignIn() throws Exception {
    put("/private", "hidden");
    assertThat(
            send(asWebUser(request("/private", "?view=acl"))
                    .PUT(
                        HttpRequest.BodyPublishers.ofString(
                            "[{\"scheme\":\"auth\",\"perms\":[\"all\"]}]")))
                .statusCode())
        .isEqualTo(200);
    open("/private");
    browser.await("document.querySelector('.absent h1')?.textContent === 'Permission denied'");

    browser.click("#credentials");
    fill("#user", "web");
    fill("#password", "päss:word");
    browser.click("dialog button[type=submit]");
    browser.await("document.querySelector('.value')?.textContent === 'hidden'");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    send(asWebUser(request("/private", "")).PUT(HttpRequest.BodyPublishers.ofString("seen")));

    browser.await("document.querySelector('.value').textContent === 'seen'");
    browser.click("#credentials");
    browser.click("#sign-out");
    browser.await("document.querySelector('.absent h1')?.textContent === 'Permission denied'");
  }

  @Test
  @Tag("campaign")
  void expiredTokenPromptsForSignIn() throws Exception {
    put("/tokens", "x");
    open("/tokens");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    // This member accepts no token. Stripping the header from fetch makes sign-in succeed, so that
    // only the watch is rejected.
    browser.run(
        """
        const real = window.fetch;
        window.fetch = (target, { headers: { Authorization, ...others }, ...options }) =>
          real(target, { ...options, headers: others });\
        """);

    browser.click("#credentials");
    fill("#token", "expired");
    browser.click("dialog button[type=submit]");

    browser.await("document.querySelector('#connection').textContent === 'not watching'");
    assertThat(browser.text("document.querySelector('#credentials').textContent"))
        .isEqualTo("token: sign in again");
    browser.run("sessionStorage.clear();");
  }

  @OnBothClusters("/guarded=read,admin")
  @Tag("campaign")
  void aclEditReplacesTheLoadedVersion() throws Exception {
    put("/guarded", "");
    open("/guarded");
    browser.click("#access");
    browser.click(".entry-perms input[value=delete]");
    browser.click("#access-set");

    browser.await("document.querySelector('.acl .perm.off')?.textContent === 'delete'");
    assertThat(send(request("/guarded", "?view=acl")).body())
        .contains("\"perms\":[\"read\",\"write\",\"create\",\"admin\"]", "\"aversion\":1");
  }

  @Test
  @Tag("campaign")
  void aclEditAsksWhetherToRestrictTheZnodesBelow() throws Exception {
    put("/narrowed", "");
    put("/narrowed/child", "x");
    open("/narrowed");
    browser.click("#access");
    browser.click(".entry-perms input[value=write]");
    browser.click("#access-set");

    browser.await("document.querySelector('#recursive').checkVisibility()");
    browser.run("document.querySelector('#recursive').value = 'true';");
    browser.click("#access-set");

    browser.await("document.querySelector('.acl .perm.off')?.textContent === 'write'");
    assertThat(send(request("/narrowed/child", "?view=acl")).body()).doesNotContain("write");
  }

  private static HttpRequest.Builder asWebUser(HttpRequest.Builder request) {
    return request.header(
        "Authorization",
        "Basic " + Base64.getEncoder().encodeToString("web:päss:word".getBytes(UTF_8)));
  }

  @OnBothClusters("/keys=read,write")
  @Tag("campaign")
  void keyboardAloneNavigatesAndEdits() throws Exception {
    put("/keys", "");
    put("/keys/a", "first");
    put("/keys/b", "second");
    open("/keys");
    browser.await("document.querySelector('#node').dataset.path === '/keys'");
    browser.run("document.querySelector('#tree').focus();");

    browser.press("ArrowRight");
    browser.await(row("/keys/b"));
    browser.press("ArrowDown");
    browser.press("ArrowDown");
    browser.await("document.querySelector('.value')?.textContent === 'second'");
    browser.press("F2");
    browser.await("document.activeElement.closest('#draft') !== null");
    browser.type("the ");
    browser.run(
        """
        document.activeElement.dispatchEvent(
          new KeyboardEvent('keydown', {key: 'Enter', ctrlKey: true, bubbles: true}));\
        """);

    browser.await("document.querySelector('pre.value')?.textContent === 'the second'");
    assertThat(get("/keys/b")).isEqualTo("the second");
    browser.await("document.activeElement.id === 'tree'");
  }

  @Test
  @Tag("campaign")
  void menuStaysOpenWhenChildIsCreated() throws Exception {
    put("/busy", "");
    open("/busy");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    browser.click("#more");

    put("/busy/a", "");

    browser.await("document.querySelector('.badges').textContent.includes('1 child')");
    assertThat(browser.text("document.querySelector('.menu').open")).isEqualTo("true");
  }

  @OnBothClusters("/steady=read")
  @Tag("campaign")
  void watchResumesAfterMemberRestart() throws Exception {
    put("/steady", "");
    put("/steady/before", "");
    put("/steady/kept", "kept");
    open("/steady");
    browser.click(expander("/steady"));
    browser.await(row("/steady/before"));
    browser.await("document.querySelector('#connection').textContent === 'live'");

    ConsoleTestBase.whileMemberIsDown(
        () -> {
          browser.await("document.querySelector('#connection').dataset.state === 'lost'");
          browser.run("location.hash = '#/steady/kept';");
          browser.await("document.querySelector('.absent h1').textContent === 'Request failed'");
        });
    put("/steady/meanwhile", "");
    delete("/steady/before");

    browser.await(row("/steady/meanwhile"), LONG_TIMEOUT);
    browser.await("!(" + row("/steady/before") + ")");
    browser.await("document.querySelector('#connection').textContent === 'live'");
    browser.await("document.querySelector('.value')?.textContent === 'kept'");
  }

  @Test
  @Tag("campaign")
  void layoutFitsPhoneViewport() throws Exception {
    put("/atlas", "{\"scale\":1000,\"title\":\"Atlas\",\"sheets\":[\"north\",\"south\"]}");
    for (String name : List.of("north", "south", "legend")) {
      put("/atlas/" + name, name);
    }
    open("/atlas");
    browser.click(expander("/atlas"));
    browser.await(row("/atlas/south"));
    browser.await("document.querySelector('#connection').textContent === 'live'");
    put("/atlas/legend", "new");
    put("/atlas/index", "");
    browser.await(row("/atlas/index"));
    browser.await("document.querySelectorAll('#feed .event').length >= 2");
    browser.await("document.querySelector('#feed').getAnimations({subtree: true}).length === 0");

    browser.screenshot(Path.of("target/console.png"));
    browser.setViewport(390, 844, true, true);
    browser.click(".tabs [data-pane=node]");
    browser.screenshot(Path.of("target/console-phone.png"));

    assertThat(browser.run("return document.documentElement.scrollWidth;").asInt())
        .isLessThanOrEqualTo(390);
  }

  // Console helpers

  private void open(String path) {
    browser.open(ConsoleTestBase.member.uri("/#" + encoded(path)));
    // Wait for any row, not the root's: the tree renders only the rows around the selection.
    browser.await("document.querySelector('.row[data-path]')");
  }

  /** Opens the editor and types over its text. */
  private void editValue(String text) {
    browser.click("#edit");
    fill("#draft", text);
  }

  private void fill(String selector, String text) {
    browser.await("document.querySelector('" + selector + "')");
    browser.run(
        "const field = document.querySelector('" + selector + "'); field.focus(); field.select();");
    browser.type(text);
  }

  /** Returns a JavaScript expression that is true when the tree shows {@code path}. */
  private static String row(String path) {
    return "document.querySelector(" + quoted(row(path, "")) + ") !== null";
  }

  private static String row(String path, String part) {
    return ".row[data-path=" + quoted(path) + "]" + part;
  }

  private static String expander(String path) {
    return row(path, " .twist");
  }

  private static String quoted(String text) {
    return JSON.writeValueAsString(text);
  }

  // HTTP client helpers

  private static String encoded(String path) {
    var out = new StringBuilder();
    for (String segment : path.split("/")) {
      if (!segment.isEmpty()) {
        out.append('/').append(URLEncoder.encode(segment, UTF_8).replace("+", "%20"));
      }
    }
    return out.toString();
  }

  private void put(String path, String value) throws IOException, InterruptedException {
    assertThat(send(request(path).PUT(HttpRequest.BodyPublishers.ofString(value))).statusCode())
        .isIn(200, 201);
  }

  private void delete(String path) throws IOException, InterruptedException {
    assertThat(send(request(path).DELETE()).statusCode()).isEqualTo(204);
  }

  private String get(String path) throws IOException, InterruptedException {
    return send(request(path)).body();
  }

  private int status(String path) throws IOException, InterruptedException {
    return send(request(path)).statusCode();
  }

  private void postText(String resource, String body) throws IOException, InterruptedException {
    URI uri = ConsoleTestBase.member.uri(resource);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.ofString(body));
    assertThat(send(request).statusCode()).isIn(200, 201);
  }

  private int postJson(String resource, Map<String, ?> document)
      throws IOException, InterruptedException {
    return send(HttpRequest.newBuilder(ConsoleTestBase.member.uri(resource))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(document))))
        .statusCode();
  }

  private HttpRequest.Builder request(String path) {
    return request(path, "");
  }

  private HttpRequest.Builder request(String path, String query) {
    return HttpRequest.newBuilder(ConsoleTestBase.member.uri("/znodes" + encoded(path) + query));
  }

  private HttpResponse<String> send(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return ConsoleTestBase.operator()
        .send(
            request.timeout(Duration.ofSeconds(30)).build(), HttpResponse.BodyHandlers.ofString());
  }
}
