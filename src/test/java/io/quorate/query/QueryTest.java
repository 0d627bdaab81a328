package io.quorate.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.query.syntax.QueryException.Reason;
import io.quorate.state.Command;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.FormatLevel;
import io.quorate.state.Precondition;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.EtcdAccounts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueryTest {
  private static final Identity JOB = new Identity("digest", "job:hash");
  private static final Acl JOB_ONLY =
      new Acl(List.of(new Acl.Entry(Acl.ALL, JOB.scheme(), JOB.id())));

  private static QueryFixture shop() {
    return new QueryFixture()
        .put("/shop", "")
        .put("/shop/a", "10")
        .put("/shop/b", "{\"port\":8080,\"hosts\":[\"x\",\"y\"],\"tls\":{\"on\":true}}")
        .put("/shop/b/deep", "blue")
        .put("/shopping", "9")
        .put("/other/c", "7");
  }

  @Test
  void conversionIgnoresSurroundingWhitespace() {
    for (String padded : List.of("%s", "%s\n", "%s\r\n", " \t%s ")) {
      QueryFixture fixture =
          new QueryFixture()
              .put("/n/a", padded.replace("%s", "42"))
              .put("/n/b", padded.replace("%s", "8"))
              .put("/n/c", padded.replace("%s", "4 2"))
              .put("/n/d", padded.replace("%s", ""))
              .put("/flag", padded.replace("%s", "true"))
              .put("/day", padded.replace("%s", "2026-12-01"))
              .put("/delay", padded.replace("%s", "5s"));

      assertThat(
              fixture.rows(
                  "SELECT sum(text), sum(text::bigint), max(abs(text)), sum(text + 1) FROM znodes"
                      + " WHERE parent = '/n'"))
          .containsExactly("[50, 50, 42, 52]");
      for (String condition :
          List.of(
              "text > 10",
              "text IN (42, 43)",
              "text = true",
              "text::boolean",
              "text < now()",
              "text = interval '5 seconds'")) {
        assertThat(fixture.rows("SELECT path FROM znodes WHERE " + condition))
            .as("%s of '%s'", condition, padded)
            .hasSize(1);
      }
    }
  }

  @Test
  void jsonPathKeepsWhitespaceInFieldNames() {
    QueryFixture fixture = new QueryFixture().put("/a", "{\"1\":\"bare\",\"1 \":\"padded\"}");

    assertThat(fixture.rows("SELECT json_value(json, '$.1 ') FROM znodes WHERE path = '/a'"))
        .containsExactly("[padded]");
  }

  @Test
  void pathPredicateLimitsScan() {
    QueryFixture fixture =
        new QueryFixture().put("/few/one", "1").put("/few/two", "2").put("/few2", "");
    for (int i = 0; i < 20_000; i++) {
      fixture.put("/many/n" + i, "x");
    }
    var limits = new QueryLimits(Duration.ofSeconds(60), 10, 64 << 10);

    for (String condition :
        List.of(
            "path = '/few/one' OR path = '/few/two'",
            "path IN ('/few/one', '/few/two', '/none', 'no path')",
            "path LIKE '/few/%'",
            "parent = '/few' AND text <> '3'",
            "'/few' = parent",
            "(path = '/few/one' OR path LIKE '/few/t%') AND size = 1")) {
      // A set of all paths would exceed the 64 KB limit; rows that are not scanned do not enter it.
      String sql = "SELECT count(DISTINCT path || 'x') FROM znodes WHERE " + condition;
      assertThat(fixture.execute(List.of(), limits, sql).rows().getFirst())
          .as(sql)
          .containsExactly(2L);
    }
    assertThat(
            fixture.rows(
                "SELECT a.path, b.path FROM znodes a JOIN znodes b ON b.parent = a.path WHERE"
                    + " a.path = '/few' ORDER BY b.path"))
        .containsExactly("[/few, /few/one]", "[/few, /few/two]");
  }

  @Test
  void selectsFiltersSortsAndGroups() {
    QueryFixture fixture = shop();

    assertThat(
            fixture.rows(
                "SELECT path, size FROM znodes WHERE path LIKE '/shop%' ORDER BY 2 DESC, 1"))
        .containsExactly(
            "[/shop/b, 49]", "[/shop/b/deep, 4]", "[/shop/a, 2]", "[/shopping, 1]", "[/shop, 0]");
    assertThat(
            fixture.rows(
                "SELECT parent, count(*) AS n, sum(size) s FROM znodes WHERE depth = 2 AND parent"
                    + " <> '/zookeeper' GROUP BY parent HAVING count(*) > 0 ORDER BY n DESC"))
        .containsExactly("[/shop, 2, 51]", "[/other, 1, 1]");
    assertThat(fixture.rows("SELECT name FROM znodes WHERE text::bigint > 8 ORDER BY text::bigint"))
        .containsExactly("[shopping]", "[a]");
    assertThat(fixture.rows("SELECT path FROM znodes ORDER BY path LIMIT 2 OFFSET 1"))
        .containsExactly("[/other]", "[/other/c]");
    assertThat(
            fixture.rows(
                "SELECT CASE WHEN size > 5 THEN 'large' ELSE 'small' END k, count(*) FROM"
                    + " znodes WHERE parent = '/shop' GROUP BY k ORDER BY k"))
        .containsExactly("[large, 1]", "[small, 1]");
    assertThat(
            fixture.rows("SELECT count(*), max(size), avg(size) FROM znodes WHERE path = '/none'"))
        .containsExactly("[0, null, null]");
  }

  @Test
  void jsonOperatorsExtractValues() {
    assertThat(
            shop()
                .rows(
                    "SELECT json->'port', json->'hosts'->1, json->'tls'->>'on', json_value(json,"
                        + " '$.hosts[0]'), json->'tls', json->'none' FROM znodes WHERE json->'port'"
                        + " > 8000"))
        .containsExactly("[8080, y, true, x, JsonDocument[text={\"on\":true}], null]");
    assertThat(shop().rows("SELECT json FROM znodes WHERE path = '/shop/b/deep'"))
        .containsExactly("[null]");
  }

  @Test
  void changesTableShowsPreviousValues() {
    QueryFixture fixture = shop().put("/shop/a", "11").delete("/shop/a");

    assertThat(
            fixture.rows(
                "SELECT kind, version, text_before, text_after, size_before FROM changes WHERE path"
                    + " = '/shop/a' ORDER BY zxid"))
        .containsExactly(
            "[created, 0, null, 10, null]",
            "[changed, 1, 10, 11, 2]",
            "[deleted, null, 11, null, 2]");
    assertThat(fixture.rows("SELECT path FROM changes WHERE zxid >= " + fixture.state.zxid()))
        .containsExactly("[/shop/a]");
    fixture.apply(new Command.RaiseLevel(FormatLevel.NEWEST)).put("/shop/a", "12");
    assertThat(
            fixture.rows(
                "SELECT DISTINCT by FROM changes WHERE time > now() - interval '1 day' ORDER BY"
                    + " by"))
        .containsExactly("[cluster]", "[null]");
  }

  @Test
  void unreadableRowsAreOmitted() {
    QueryFixture fixture =
        new QueryFixture().put("/open", "1").put("/closed", "2", JOB_ONLY).put("/was", "old");
    fixture.apply(new Command.SetAcl(ZPath.of("/was"), JOB_ONLY, Precondition.NONE));
    fixture.put("/gone", "secret", JOB_ONLY).delete("/gone");
    String znodes =
        "SELECT path FROM znodes WHERE depth = 1 AND path <> '/zookeeper' ORDER BY path";
    String changes = "SELECT text_after, text_before FROM changes WHERE path IN ('/was', '/gone')";

    assertThat(fixture.rows(znodes)).containsExactly("[/open]");
    assertThat(fixture.rowsAs(List.of(JOB), znodes))
        .containsExactly("[/closed]", "[/open]", "[/was]");
    assertThat(fixture.rows(changes)).isEmpty();
    assertThat(fixture.rowsAs(List.of(JOB), changes)).hasSize(4).contains("[null, secret]");
    assertThat(fixture.rows("SELECT id FROM acls WHERE path = '/closed'")).isEmpty();
    assertThat(fixture.rowsAs(List.of(JOB), "SELECT id, perms FROM acls WHERE path = '/closed'"))
        .containsExactly("[job:hash, read,write,create,delete,admin]");
    assertThat(fixture.rows("SELECT count(*) FROM znodes z JOIN znodes c ON c.path = '/closed'"))
        .containsExactly("[0]");
  }

  @Test
  void keysTableEnforcesEtcdPermissionsOnceAuthIsEnabled() {
    var fixture = new QueryFixture().apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    for (String key : List.of("b", "app/2", "app/1")) {
      fixture.apply(
          keys(new KeyCommand.Transact(Txn.of(Txn.Put.of(utf8(key), utf8("of " + key))))));
    }

    assertThat(fixture.rows("SELECT * FROM keys WHERE key LIKE 'app/%'"))
        .containsExactly(
            "[app/1, of app/1, 1, 4, 4, 0, false]", "[app/2, of app/2, 1, 3, 3, 0, false]");
    assertThat(fixture.rows("SELECT value FROM keys WHERE key = 'b'")).containsExactly("[of b]");

    EtcdAccounts.user("app", Permission.Type.READ, "app/", "app0").forEach(fixture::apply);
    assertThat(fixture.rows("SELECT count(*) FROM keys")).containsExactly("[3]");

    EtcdAccounts.enable().forEach(fixture::apply);
    List<Identity> app = List.of(EtcdIdentities.user("app"));
    assertThatThrownBy(() -> fixture.rows("SELECT count(*) FROM keys"))
        .hasMessageContaining("Authorization: Bearer");
    assertThatThrownBy(() -> fixture.rowsAs(app, "SELECT count(*) FROM keys"))
        .hasMessageContaining("WHERE key LIKE");
    assertThat(fixture.rowsAs(app, "SELECT key FROM keys WHERE key LIKE 'app/%'")).hasSize(2);
    assertThat(fixture.rowsAs(List.of(Identity.SUPER), "SELECT key FROM keys")).hasSize(3);
  }

  private static Command keys(KeyCommand change) {
    return new Command.OfKeys(change);
  }

  private static Bytes utf8(String text) {
    return Bytes.utf8(text);
  }

  @Test
  void joinsSessionsWithTheirEphemerals() {
    QueryFixture fixture = new QueryFixture();
    for (long id : new long[] {7, 8}) {
      fixture.apply(new Command.OpenSession(id, Bytes.EMPTY, 10_000, 1));
    }
    fixture.apply(
        7,
        new Command.Create(
            ZPath.ROOT,
            "worker",
            Command.Naming.EXACT,
            Bytes.EMPTY,
            null,
            Acl.OPEN,
            new Lifetime.Ephemeral(7),
            Command.Parents.REQUIRED));

    assertThat(
            fixture.rows(
                "SELECT s.id, s.address, z.path, s.ephemerals FROM sessions s LEFT JOIN znodes z ON"
                    + " z.owner = s.id ORDER BY s.id"))
        .containsExactly("[7, 10.0.0.7, /worker, 1]", "[8, null, null, 0]");
    assertThat(
            fixture.rows("SELECT path FROM znodes, sessions WHERE owner = id AND door IS NOT NULL"))
        .containsExactly("[/worker]");
    assertThat(fixture.rows("SELECT role FROM members")).containsExactly("[leader]");
  }

  @Test
  void supportsCtesSubqueriesAndSetOperations() {
    QueryFixture fixture = shop();

    assertThat(
            fixture.rows(
                "WITH big AS (SELECT path, size FROM znodes WHERE size > 1) SELECT b.path FROM big"
                    + " b WHERE NOT EXISTS (SELECT 1 FROM znodes c WHERE c.parent = b.path) ORDER"
                    + " BY 1"))
        .containsExactly("[/shop/a]", "[/shop/b/deep]");
    assertThat(
            fixture.rows(
                "SELECT path, (SELECT count(*) FROM znodes c WHERE c.parent = z.path) n FROM znodes"
                    + " z WHERE path IN (SELECT parent FROM znodes WHERE text = '7') "))
        .containsExactly("[/other, 1]");
    assertThat(
            fixture.rows(
                "SELECT name FROM znodes WHERE parent = '/shop' UNION SELECT name FROM znodes WHERE"
                    + " depth = 2 EXCEPT SELECT 'c' ORDER BY name DESC LIMIT 2"))
        .containsExactly("[quota]", "[config]");
  }

  @Test
  void parametersAreBoundAsValues() {
    QueryFixture fixture = shop();

    assertThat(fixture.rows("SELECT path FROM znodes WHERE path = ? LIMIT ?", "/shop/a", 5L))
        .containsExactly("[/shop/a]");
    assertThat(fixture.rows("SELECT path FROM znodes WHERE path = ?", "' OR 1=1 --")).isEmpty();
    assertThatThrownBy(() -> fixture.rows("SELECT ?"))
        .hasMessageContaining("more ? placeholders than the 0 parameters");
  }

  @Test
  void millisecondOverflowInTimeArithmeticYieldsNull() {
    assertThat(
            shop()
                .rows(
                    "SELECT INTERVAL '999999999999 weeks' + 1,"
                        + " CAST('+999999999-12-31T23:59:59Z' AS timestamp) + 1"))
        .containsExactly("[null, null]");
  }

  @Test
  void invalidQueryErrorDescribesProblem() {
    QueryFixture fixture = shop();

    assertThatThrownBy(() -> fixture.rows("SELECT path FORM znodes"))
        .hasMessage("expected the end of the statement, found znodes at character 18");
    assertThatThrownBy(() -> fixture.rows("SELECT nme FROM members"))
        .hasMessageStartingWith("unknown column nme; available columns: id, role, term");
    assertThatThrownBy(() -> fixture.rows("SELECT path, count(*) FROM znodes"))
        .hasMessageStartingWith("path must appear in GROUP BY");
    assertThatThrownBy(() -> fixture.rows("SELECT 1 FROM znodes WHERE created > 'yesterday'"))
        .hasMessage("'yesterday' is not a valid timestamp");
    assertThatThrownBy(() -> fixture.rows("SELECT path FROM znodes a, znodes b"))
        .hasMessageContaining("qualify it, for example b.path");
  }

  @Test
  void oversizedResultIsTruncatedAndFlagged() {
    QueryFixture fixture = new QueryFixture();
    for (int i = 0; i < 50; i++) {
      fixture.put("/n" + i, "x".repeat(1_000));
    }
    var fewRows = new QueryLimits(Duration.ofSeconds(60), 10, 32 << 20);
    var fewBytes = new QueryLimits(Duration.ofSeconds(60), 1_000, 20_000);

    for (String sql :
        List.of("SELECT path FROM znodes", "SELECT path FROM znodes ORDER BY size DESC LIMIT 40")) {
      assertThat(fixture.execute(List.of(), fewRows, sql).rows()).hasSize(10);
      assertThat(fixture.execute(List.of(), fewRows, sql).truncated()).isTrue();
    }
    assertThat(fixture.execute(List.of(), fewRows, "SELECT path FROM znodes LIMIT 10").truncated())
        .isFalse();
    assertThat(fixture.execute(List.of(), fewBytes, "SELECT text FROM znodes").rows().size())
        .isBetween(5, 15);
    assertThatThrownBy(
            () -> fixture.execute(List.of(), fewBytes, "SELECT text FROM znodes ORDER BY path"))
        .hasFieldOrPropertyWithValue("reason", Reason.TOO_LARGE);
  }

  @Test
  void textOfAJsonIntegerHasAllItsDigits() {
    assertThat(
            new QueryFixture().rows("SELECT '{\"a\":{\"id\":12345678901234567890}}'->'a'->>'id'"))
        .containsExactly("[12345678901234567890]");
  }
}
