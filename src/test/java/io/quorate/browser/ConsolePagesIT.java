package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the console's pages other than the tree, and its subtree operations, in a real browser. */
@Tag("campaign")
@Tag("scheduled")
class ConsolePagesIT extends ConsoleTestBase {
  @OnBothClusters("/fleet=read")
  void queryResultIsShownAsTableAndChart() throws Exception {
    open("#query");
    browser.await("document.querySelector('#result td')");
    type("#sql", "SELECT path, size FROM znodes WHERE parent = '/fleet' ORDER BY size DESC");
    browser.click("#run");
    browser.await("document.querySelectorAll('#result tbody tr').length === 12");
    browser.await("document.querySelector('#result td').textContent === '/fleet/host-11'");
    assertThat(browser.text("document.querySelector('.command-line code').textContent"))
        .startsWith("quorate query 'SELECT path, size");
    captureAndCheckLayout("query");

    browser.click("#chart");
    browser.await("document.querySelectorAll('.bar').length === 12");
    captureAndCheckLayout("chart");
    type("#sql", "SELECT path FORM znodes");
    browser.click("#run");
    browser.await("document.querySelector('.problem').textContent.includes('found znodes')");
  }

  @OnBothClusters("/fleet=read")
  void childrenTableSortsFiltersAndUpdates() throws Exception {
    open("#/fleet");
    browser.await("document.querySelectorAll('.folder tbody tr').length === 12");
    assertThat(browser.text("document.querySelector('.folder tbody').textContent"))
        .startsWith("host-00");
    captureAndCheckLayout("folder");

    browser.click("#folder-by-size");
    browser.await("document.querySelector('.folder .path').textContent === 'host-11'");
    type("#folder-filter", "HOST-1");
    browser.await("document.querySelectorAll('.folder tbody tr').length === 3");
    put("/fleet/host-12", "new");
    browser.await("document.querySelectorAll('.folder tbody tr').length === 4");
    browser.click(".folder tbody tr:last-child .path");

    browser.await("document.querySelector('pre.value')?.textContent === 'new'");
    assertThat(browser.text("document.querySelector('.folder').hidden")).isEqualTo("true");
    send(request("/fleet/host-12").DELETE());
  }

  @Test
  void overviewNamesOverloadedMembers() {
    open("");
    browser.await("document.querySelector('#health h1')");

    browser.run(
        """
        const realFetch = window.fetch;
        const overload = { members: [{ id: 2, causes: ['connections'] }, { id: 3, causes: ['starting'] }], expirySuspended: 1400 };
        window.fetch = (target, options) => target.endsWith('diagnostics/overload')
          ? Promise.resolve(Response.json(overload)) : realFetch(target, options);\
        """);

    browser.await("document.querySelector('#overload').textContent.includes('Member 2')");
    assertThat(browser.text("document.querySelector('#overload').textContent"))
        .isEqualTo(
            "Member 2 is overloaded (connections). Member 3 is starting. Expiry is suspended for"
                + " 1,400 sessions and leases.");
    captureAndCheckLayout("overview-overload");
  }

  @Test
  void overviewShowsHealthLatestChangesAndLocks() throws Exception {
    put("/shop/colour", "red");
    send(post("/locks/shop/till", "{\"owner\":\"cashier\",\"ttl\":\"60s\"}"));

    open("");

    browser.await("document.querySelector('#health h1')");
    browser.await(
        "document.querySelector('#latest')?.textContent.includes('/shop/colour set to red')");
    browser.run(
        """
        const realFetch = window.fetch;
        window.fetch = (target, options) => {
          window.lastSql = target.endsWith('/query') ? JSON.parse(options.body).sql : window.lastSql;
          return realFetch(target, options);
        };\
        """);
    put("/shop/colour", "green");
    browser.await(
        "document.querySelector('#latest').textContent.includes('/shop/colour set to green')");
    assertThat(browser.text("document.querySelector('#latest').textContent"))
        .as("one line per path, and earlier changes stay listed")
        .doesNotContain("set to red")
        .containsPattern("/shop/colour.*/");
    assertThat(browser.text("window.lastSql"))
        .as("later queries read only new changes")
        .containsPattern("zxid > 0x[1-9a-f]");
    browser.await("document.querySelector('#held')?.textContent.includes('/shop/tillcashier')");
    browser.await("document.querySelectorAll('#hour .measure').length === 3");
    captureAndCheckLayout("overview");
    browser.click("#held .card-end a");
    browser.await("document.querySelector('#locks')?.textContent.includes('cashier')");
    captureAndCheckLayout("locks");
    browser.click("#locks [aria-label='Release cashier']");
    browser.await(
        "document.querySelector('#release-effect')?.textContent.startsWith('cashier is removed')");
    browser.click("#confirm-release");
    browser.await("!document.querySelector('#locks').textContent.includes('cashier')");
  }

  @OnBothClusters({"/shop=read", "/team=read"})
  void znodesAreFoundByNameAndByValue() throws Exception {
    put("/shop/colour", "blue");
    open("#/");
    browser.await("document.querySelector('.row')");
    type("#path", "BLUE");

    browser.await("document.querySelector('#found')?.textContent.includes('/team/notes')");
    browser.await("document.querySelector('#found').textContent.includes('/shop/colour')");
    captureAndCheckLayout("search");
    type("#path", "burst");
    browser.await("document.querySelector('#found a')?.textContent === '/shop/limits/burst'");
    browser.run("document.querySelector('#goto').requestSubmit();");

    browser.await("document.querySelector('#node').dataset.path === '/shop/limits/burst'");
    browser.await("!document.querySelector('#tree').hidden");
  }

  @Test
  void historyShowsAndRestoresEarlierVersions() throws Exception {
    put("/menu", "soup\nbread\ncheese");
    put("/menu", "soup\nfish\ncheese");
    open("#/menu");
    browser.await("document.querySelector('.timeline')");
    browser.run("document.querySelector('.timeline').open = true;");
    browser.await("document.querySelectorAll('.change').length === 2");
    browser.await("document.querySelector('.change').textContent.includes('by ip:127.0.0.1')");

    browser.click(".change.changed button");
    browser.await("document.querySelector('.yours').textContent.startsWith('Beforesoup\\nbread')");
    browser.click(".change.changed button");
    browser.await("!document.querySelector('.yours')");
    browser.click(".change.created button");
    browser.await("document.querySelector('.yours .differs')?.textContent === 'bread\\n'");
    captureAndCheckLayout("history");
    browser.click(".change.created button:last-child");
    browser.await("document.querySelector('.plan')?.textContent.includes('/menu')");
    captureAndCheckLayout("restore");
    browser.click("#restore-now");

    browser.await("document.querySelector('pre.value')?.textContent.includes('bread')");
    send(request("/menu").DELETE());
    browser.await("document.querySelector('.absent h1')?.textContent === 'Znode not found'");
    browser.await("document.querySelector('.change.deleted')");
  }

  @Test
  void restoreNamesTheQueueThatItSkips() throws Exception {
    put("/bakery", "bread");
    send(post("/queues/bakery/orders", "1"));
    put("/bakery", "cake");
    send(post("/queues/bakery/orders", "2"));
    put("/bakery", "typo");
    open("#/bakery");
    browser.await("document.querySelector('.timeline')");
    browser.run("document.querySelector('.timeline').open = true;");
    browser.await("document.querySelector('.change.changed')");
    browser.run(
        "[...document.querySelectorAll('.change.changed .change-end button:last-child')].at(-1).click();");

    browser.await("document.querySelector('#restore-skipped')");

    assertThat(browser.text("document.querySelector('#restore-skipped').textContent"))
        .endsWith("are not restored: /bakery/orders");
    captureAndCheckLayout("restore-skipped");
  }

  @Test
  void deadLettersAreRequeued() throws Exception {
    put("/letters", "");
    put("/letters-dead", "maxItems=9\nfrom=/letters");
    send(post("/queues/letters-dead", "undeliverable"));
    open("#/letters-dead");
    browser.await("document.querySelector('#requeue')");

    browser.run("document.querySelector('#requeue').click();");
    browser.await("document.querySelector('#requeue-to')?.value === '/letters'");
    captureAndCheckLayout("requeue");
    browser.run("document.querySelector('#confirm-requeue').click();");

    browser.await("document.body.textContent.includes('1 item requeued')");
    open("#/letters");
    browser.await("document.querySelector('.recipe')?.textContent.includes('1 ready')");
  }

  @Test
  void subtreeIsMovedAndImported() throws Exception {
    put("/old/a/b", "deep");
    open("#/old");
    browser.await("document.querySelector('#more')");
    browser.run("document.querySelector('.menu').open = true;");
    captureAndCheckLayout("subtree");
    browser.click("#move");
    type("#copy-to", "/new/place");
    captureAndCheckLayout("move");
    browser.click("#copy-now");

    browser.await("document.querySelector('#node').dataset.path === '/new/place'");
    assertThat(send(request("/new/place/a/b").GET()).body()).isEqualTo("deep");
    assertThat(send(request("/old").GET()).statusCode()).isEqualTo(404);

    browser.click("#import");
    browser.run(
        """
        const file = new File(['{"path":"","data":"top"}\\n{"path":"/c","dataBase64":"/wA="}\\n'], 'x.jsonl');
        const files = new DataTransfer();
        files.items.add(file);
        const input = document.querySelector('#import-file');
        input.files = files.files;
        input.dispatchEvent(new Event('change'));\
        """);
    browser.await(
        "document.querySelector('#import-plan').textContent.startsWith('1 to create, 1 to"
            + " change')");
    captureAndCheckLayout("import");
    browser.click("#import-now");
    browser.await("!document.querySelector('dialog')");
    assertThat(send(request("/new/place/c").GET()).headers().firstValue("Content-Length"))
        .contains("2");
    assertThat(send(request("/new/place").GET()).body()).isEqualTo("top");
  }

  @Test
  void znodePageShowsTtlAndContainerMode() throws Exception {
    send(request("/lifetimes?mode=container").PUT(HttpRequest.BodyPublishers.noBody()));
    send(request("/lifetimes/offer?ttl=90m").PUT(HttpRequest.BodyPublishers.ofString("10 %")));
    String badges = "document.querySelector('.node-head .badges').textContent";

    open("#/lifetimes");
    assertThat(browser.text(badges)).contains("container").doesNotContain("TTL");
    open("#/lifetimes/offer");
    assertThat(browser.text(badges)).contains("TTL 90 min").doesNotContain("container");
    captureAndCheckLayout("ttl");
  }

  @Test
  void exportOfOnlyEtcdKeysFails() throws Exception {
    put("/registry", "");
    send(post("/txn", "{\"then\":[{\"put\":\"/registry/pods\",\"value\":\"1\"}]}"));
    open("#/registry");
    browser.await("document.querySelector('#more')");
    browser.run("document.querySelector('.menu').open = true;");

    browser.click("#export");

    browser.await("document.querySelector('#notices').textContent.includes('only etcd keys')");
    assertThat(browser.text("document.querySelector('#notices').textContent"))
        .doesNotContain("exported to a file");
  }

  @Test
  void subtreeIsCopiedAndExported() throws Exception {
    put("/pantry/bread/rye", "dark");
    open("#/pantry");
    browser.await("document.querySelector('#more')");
    browser.run(
        """
        const keep = URL.createObjectURL;
        URL.createObjectURL = (blob) => {
          blob.text().then((text) => { window.exported = text; });
          return keep.call(URL, blob);
        };
        document.querySelector('.menu').open = true;\
        """);
    browser.click("#export");
    browser.await("window.exported");
    assertThat(browser.run("return window.exported;").asString().lines())
        .hasSize(3)
        .anySatisfy(line -> assertThat(line).contains("/bread/rye", "\"data\":\"dark\""));

    browser.run("document.querySelector('.menu').open = true;");
    browser.click("#copy");
    type("#copy-to", "/pantry-2");
    browser.click("#copy-now");
    browser.await("document.querySelector('#node').dataset.path === '/pantry-2'");
    assertThat(send(request("/pantry-2/bread/rye").GET()).body()).isEqualTo("dark");
    assertThat(send(request("/pantry/bread/rye").GET()).body()).isEqualTo("dark");
  }

  @OnBothClusters("/services/web=read,write")
  void serviceInstanceIsDrainedAndEnabled() throws Exception {
    String body = "{\"port\":8080,\"metadata\":{\"zone\":\"eu-1\",\"version\":\"<b>2</b>\"}}";
    for (String instance : List.of("mail/mail-1", "web/web-1", "web/web%232")) {
      send(
          HttpRequest.newBuilder(member.uri("/services/" + instance))
              .PUT(HttpRequest.BodyPublishers.ofString(body)));
    }
    HttpRequest.Builder lookup = HttpRequest.newBuilder(member.uri("/services/web"));
    open("#services");

    String web =
        "[...document.querySelectorAll('#service-list button')]"
            + ".find((button) => button.textContent === 'web')";
    browser.await(web);
    browser.run(web + ".click();");
    browser.click("[aria-label='Drain web#2']");

    browser.await("document.querySelector(\"[aria-label='Enable web#2']\")");
    assertThat(send(lookup).body()).contains("web-1").doesNotContain("web#2");
    assertThat(browser.text("document.querySelector('#service-instances').textContent"))
        .contains("127.0.0.1:8080", "version=<b>2</b>", "drained");
    captureAndCheckLayout("services");

    browser.click("[aria-label='Enable web#2']");

    browser.await("document.querySelector(\"[aria-label='Drain web#2']\")");
    assertThat(send(lookup).body()).contains("web#2");
  }

  @Test
  void sessionsActivityAndTheClusterAreShown() throws Exception {
    String session = send(post("/sessions", "{\"timeout\":\"60s\"}")).body();
    String token = session.replaceAll(".*\"token\":\"([^\"]*)\".*", "$1");
    send(
        request("/fleet/leader?mode=ephemeral")
            .header("Quorate-Session", token)
            .PUT(HttpRequest.BodyPublishers.ofString("")));
    open("#sessions");
    String id = session.replaceAll(".*\"id\":\"([^\"]*)\".*", "$1");
    String sessionRow =
        "[...document.querySelectorAll('#open-sessions tr')].find((row) =>"
            + " row.textContent.includes('"
            + id
            + "'))";
    browser.await(sessionRow + "?.querySelector('.number button')");
    captureAndCheckLayout("sessions");
    browser.run(sessionRow + ".querySelector('.number button').click();");
    browser.await("document.querySelector('.paths')?.textContent === '/fleet/leader'");
    browser.click("dialog .primary");
    browser.run(sessionRow + ".querySelector('.danger').click();");
    browser.click("#end-session");
    browser.await(
        "document.querySelector('#ended-sessions').textContent.includes('/fleet/leader')");

    for (int i = 0; i < 50; i++) {
      send(request("/shop/colour").GET());
    }
    open("#activity");
    browser.await("document.querySelector('#activity')?.textContent.includes('/shop/colour')");
    captureAndCheckLayout("activity");
    open("#cluster");
    browser.await("document.querySelector('#cluster-members')?.textContent.includes('leader')");
    browser.await("document.querySelector('#writes')?.textContent.includes('ms')");
    browser.await("document.querySelector('#settings')?.textContent.includes('maxDataSize')");
    captureAndCheckLayout("cluster");
  }

  @Test
  void migrationPageShowsNextServerToStop() {
    open("#migration");
    type("#migration-from", "127.0.0.1:1");
    browser.click("#migration-start");
    browser.await("document.querySelector('#migration .problem:not([hidden])')");

    browser.run(
        """
        const status = {phase: 'taking-over', from: 'zk1:2181,zk2:2181,zk3:2181', zxid: '0x50000002a',
          lagTransactions: 0, znodes: 41230, sessions: 112, digest: 'equal',
          problems: ['stop the follower zk2:2181', 'then zk1:2181 and zk3:2181, the leader last']};
        const realFetch = window.fetch;
        window.fetch = (target, options) => new URL(target, document.baseURI).pathname === '/migration'
          ? Promise.resolve(new Response(JSON.stringify(status))) : realFetch(target, options);\
        """);

    browser.await("document.querySelector('#migration-problems')?.textContent.includes('zk2')");
    assertThat(browser.text("document.querySelector('.steps .now b').textContent"))
        .isEqualTo("Cutover");
    captureAndCheckLayout("migration");
  }

  @Test
  void deletedZnodeShowsTheDeletingClient() throws Exception {
    put("/gone/soon", "important");
    send(request("/gone/soon").DELETE());

    open("#/gone/soon");

    browser.await(
        "document.querySelector('.change.deleted')?.textContent.includes('ip:127.0.0.1')");
  }
}
