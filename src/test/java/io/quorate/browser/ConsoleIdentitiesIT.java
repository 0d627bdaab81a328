package io.quorate.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.testing.MemberProcess;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the console shows identities: without password hashes, and by name in an error. */
class ConsoleIdentitiesIT extends ConsoleActionTestBase {
  /** Of the user alice with the password secret. */
  private static final String HASH = "aYXlLOpEooaV1cRAvUL1fp9Qt7E=";

  private static final String OTHER_HASH = "A".repeat(27) + "=";

  /** The shared member has only default operators, whose responses have no hashes of authors. */
  @BeforeAll
  static void startMemberWithAnOperator(@TempDir Path dir) throws InterruptedException {
    List<String> options = List.of(CACHE_STATIC_FILES, "--quorate.operators=digest:alice:" + HASH);
    member =
        MemberProcess.start(dir.resolve("data"), MemberProcess.freePort(), options).awaitReady();
    open("#query");
    // A console that is still starting would clear the credentials.
    browser.await("document.querySelector('#result .card')");
    browser.run(
        "sessionStorage.setItem('signed in', JSON.stringify({user: 'alice', password: 'secret'}));");
  }

  @AfterAll
  static void stopMember() {
    MemberProcess dedicated = member;
    useOpenMember();
    open("#query");
    if (!dedicated.equals(member)) {
      dedicated.close();
    }
  }

  @Test
  void overviewShowsNoPasswordHash() throws Exception {
    putAsAlice("/hashed-overview");

    open("#overview");

    awaitText("#latest", "by alice");
    assertNoHash();
  }

  @Test
  void historyOfAZnodeShowsNoPasswordHash() throws Exception {
    putAsAlice("/hashed-history");
    open("#/hashed-history");

    browser.click(".timeline summary");

    awaitText(".timeline", "by digest:alice");
    assertNoHash();
  }

  @Test
  void historyOfAKeyShowsNoPasswordHash() throws Exception {
    send(
        asAlice(
            post("/rules?prefix=hashed", "").PUT(BodyPublishers.ofString("{\"keepVersions\":2}"))));
    send(asAlice(post("/txn", "{\"then\":[{\"put\":\"hashed\",\"value\":\"1\"}]}")));

    open("#etcd?key=hashed");

    awaitText("#key", "by digest:alice");
    assertNoHash();
  }

  @Test
  void aclAndItsRestoreShowNoPasswordHash() throws Exception {
    put("/hashed-acl", "1");
    String zxid = setAcl("/hashed-acl", OTHER_HASH);
    setAcl("/hashed-acl", HASH);
    open("#/hashed-acl");
    awaitText(".acl", "alice");
    assertNoHash();

    browser.run(
        """
        const { Client } = await import('./console/client.js');
        const { goBack } = await import('./console/restore.js');
        await goBack(await Client.begin(), '/hashed-acl', '%s', undefined, true);"""
            .formatted(zxid));
    browser.run("document.querySelector('.plan details').open = true;");

    awaitText(".plan", "digest:alice (another password)");
    assertNoHash();
  }

  @Test
  void queryShowsPasswordHashesOnlyIfRevealed() throws Exception {
    putAsAlice("/hashed-query");
    setAcl("/hashed-query", HASH);
    String sql =
        "SELECT c.by, c.by AS author, a.id FROM changes c, acls a WHERE c.path = '/hashed-query' AND a.path = c.path";

    open("#query?" + sql.replace(" ", "%20"));

    awaitText("#result", "digest:alice");
    assertNoHash();
    browser.click("#run-revealed");
    awaitText("#result", HASH);
  }

  @Test
  void errorOfAPolicyOrAnAclNamesTheWrongEntry() throws Exception {
    put("/misgranted", "1");
    for (String[] buttons :
        new String[][] {{"#policy", "#policy-add"}, {"#access", "#access-add"}}) {
      select("/misgranted");
      browser.await("!document.querySelector('#policy').hidden");
      browser.click(buttons[0]);
      browser.click(buttons[1]);
      browser.run(
          """
          const entry = document.querySelector('.entry:last-child');
          entry.querySelector('select').value = 'ip';
          entry.querySelector('.entry-id').value = '10.0.0.0/99';""");

      browser.click("dialog [type=submit]");

      assertThat(browser.text("document.querySelector('dialog " + PROBLEM + "').textContent"))
          .contains("\"ip:10.0.0.0/99\"", "such as 10.0.0.0/8");
    }
  }

  private static void assertNoHash() {
    awaitText("#credentials", "alice");
    assertThat(browser.text("document.body.outerHTML")).doesNotContain(HASH, OTHER_HASH);
  }

  private static void putAsAlice(String path) throws Exception {
    send(asAlice(request(path).PUT(BodyPublishers.ofString("1"))));
    assertThat(send(asAlice(request(path + "?view=history"))).body()).contains(HASH);
  }

  private static HttpRequest.Builder asAlice(HttpRequest.Builder request) {
    String credentials = Base64.getEncoder().encodeToString("alice:secret".getBytes(UTF_8));
    return request.header("Authorization", "Basic " + credentials);
  }

  /** Returns the zxid of the change. */
  private static String setAcl(String path, String hash) throws Exception {
    String acl =
        "[{'scheme':'world','perms':['all']},{'scheme':'digest','id':'alice:%s','perms':['read']}]"
            .formatted(hash)
            .replace('\'', '"');
    var response = send(asAlice(request(path + "?view=acl").PUT(BodyPublishers.ofString(acl))));
    assertThat(response.statusCode()).as(response.body()).isLessThan(300);
    return response.headers().firstValue("Quorate-Zxid").orElseThrow();
  }
}
