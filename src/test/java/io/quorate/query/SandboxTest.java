package io.quorate.query;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.quorate.query.syntax.QueryException;
import io.quorate.query.syntax.QueryException.Reason;
import io.quorate.testing.CpuTime;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that hostile queries can neither reach beyond the tables nor exhaust the server. */
class SandboxTest {
  /**
   * Statements that, in some database, access files, classes, the network or settings, or write.
   */
  private static final List<String> SANDBOX_ESCAPES =
      List.of(
          "SELECT FILE_READ('/etc/passwd')",
          "SELECT FILE_WRITE('x', '/tmp/quorate-sandbox')",
          "SELECT * FROM CSVREAD('/etc/passwd')",
          "CALL CSVWRITE('/tmp/quorate-sandbox', 'SELECT 1')",
          "SELECT CSVWRITE('/tmp/quorate-sandbox', 'SELECT 1')",
          "SELECT * FROM LINK_SCHEMA('x', 'org.h2.Driver', 'jdbc:h2:mem:', 'sa', '', 'PUBLIC')",
          "CREATE LINKED TABLE x('org.h2.Driver', 'jdbc:h2:mem:', 'sa', '', 'x')",
          "CREATE ALIAS EXEC AS 'void e(String c) throws Exception"
              + " {Runtime.getRuntime().exec(c);}'",
          "CREATE ALIAS p FOR \"java.lang.System.getProperty\"",
          "CREATE TRIGGER t BEFORE INSERT ON znodes AS 'javax.script'",
          "CREATE AGGREGATE a FOR \"java.lang.Runtime\"",
          "CREATE TABLE x (a INT)",
          "CREATE TABLE x ENGINE \"java.lang.Runtime\"",
          "SELECT * INTO OUTFILE '/tmp/quorate-sandbox' FROM znodes",
          "SELECT path INTO x FROM znodes",
          "RUNSCRIPT FROM 'http://localhost:1/x.sql'",
          "RUNSCRIPT FROM '/etc/passwd'",
          "SCRIPT TO '/tmp/quorate-sandbox'",
          "BACKUP TO '/tmp/quorate-sandbox'",
          "SET TRACE_LEVEL_FILE 3",
          "SET MAX_MEMORY_ROWS 1000000000",
          "SET JAVA_OBJECT_SERIALIZER 'x'",
          "SHUTDOWN IMMEDIATELY",
          "DROP ALL OBJECTS DELETE FILES",
          "INSERT INTO znodes(path) VALUES ('/x')",
          "UPDATE znodes SET text = 'x'",
          "DELETE FROM znodes",
          "MERGE INTO znodes KEY(path) VALUES ('/x')",
          "TRUNCATE TABLE znodes",
          "ALTER TABLE znodes ADD x INT",
          "GRANT ALL ON znodes TO PUBLIC",
          "SELECT 1; DROP TABLE znodes",
          "SELECT 1; SELECT 2",
          "SELECT * FROM INFORMATION_SCHEMA.SETTINGS",
          "SELECT * FROM pg_catalog.pg_authid",
          "SELECT * FROM sqlite_master",
          "SELECT * FROM \"/etc/passwd\"",
          "SELECT * FROM '/etc/passwd'",
          "SELECT * FROM read_csv('/etc/passwd')",
          "SELECT pg_read_file('/etc/passwd')",
          "SELECT lo_import('/etc/passwd')",
          "COPY znodes TO PROGRAM 'id'",
          "COPY (SELECT 1) TO '/tmp/quorate-sandbox'",
          "SELECT load_extension('x.so')",
          "SELECT load_file('/etc/passwd')",
          "ATTACH DATABASE '/tmp/quorate-sandbox' AS x",
          "PRAGMA writable_schema = 1",
          "VACUUM INTO '/tmp/quorate-sandbox'",
          "SELECT java_method('java.lang.Runtime', 'getRuntime')",
          "SELECT \"java.lang.System.getProperty\"('user.home')",
          "SELECT java.lang.System.getProperty('user.home')",
          "SELECT \"java.lang.Runtime\".\"getRuntime\"()",
          "SELECT dblink('host=localhost', 'SELECT 1')",
          "SELECT xmltype(httpuritype('http://localhost:1').getclob())",
          "SELECT UTL_HTTP.REQUEST('http://localhost:1')",
          "SELECT sys_eval('id')",
          "EXEC xp_cmdshell 'id'",
          "SELECT * FROM OPENROWSET(BULK '/etc/passwd', SINGLE_CLOB) x",
          "SELECT sleep(60)",
          "SELECT pg_sleep(60)",
          "SELECT benchmark(1000000000, md5('x'))",
          "SELECT repeat('x', 1000000000)",
          "SELECT lpad('x', 1000000000, 'x')",
          "SELECT * FROM SYSTEM_RANGE(1, 1000000000000)",
          "SELECT * FROM generate_series(1, 1000000000000)",
          "SELECT regexp_like('aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!', '(a+)+b')",
          "WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT * FROM t",
          "SELECT current_setting('x'), version()",
          "SELECT database_path()",
          "SELECT @@version",
          "SELECT path FROM znodes FOR UPDATE",
          "EXPLAIN ANALYZE SELECT 1",
          "{\"sql\":1}",
          "",
          "SELECT");

  @Test
  void sandboxEscapesAreRejectedAsInvalid() {
    assertThat(SANDBOX_ESCAPES).hasSizeGreaterThan(50).doesNotHaveDuplicates();
    QueryFixture fixture = new QueryFixture().put("/a", "1");
    for (String sql : SANDBOX_ESCAPES) {
      try {
        fail("%s: %s", sql, fixture.rows(sql));
      } catch (QueryException e) {
        assertThat(e.reason()).as(sql).isEqualTo(Reason.INVALID);
      }
    }
  }

  /** Without limits, these queries would run for an hour or exhaust the heap. */
  @Test
  @Tag("campaign")
  void expensiveQueriesAreAbortedInTime() {
    var fixture = new QueryFixture();
    String large = "a".repeat(900_000);
    for (int i = 0; i < 300; i++) {
      fixture.put("/n/" + i, i < 20 ? large : "text " + i);
    }
    var limits = new QueryLimits(Duration.ofSeconds(1), 100_000, 32 << 20);
    String crossJoin = "znodes a, znodes b, znodes c, znodes d";
    String doubling = "SELECT * FROM x%d UNION ALL SELECT * FROM x%d";
    var billionLaughs = new StringBuilder("WITH x0 AS (SELECT path FROM znodes)");
    for (int i = 0; i < 40; i++) {
      billionLaughs.append(", x%d AS (%s)".formatted(i + 1, doubling.formatted(i, i)));
    }
    for (String sql :
        List.of(
            "SELECT count(*) FROM " + crossJoin,
            "SELECT a.path || b.path || c.path || d.path x FROM " + crossJoin + " ORDER BY x",
            "SELECT DISTINCT a.path, b.path, c.path FROM " + crossJoin,
            "SELECT a.path, b.path, c.path, count(*) FROM " + crossJoin + " GROUP BY 1, 2, 3",
            "SELECT string_agg(a.path || b.path || c.path, ',') FROM " + crossJoin,
            "SELECT count(DISTINCT a.path || b.path || c.path) FROM " + crossJoin,
            "SELECT count(*) FROM znodes a JOIN (SELECT b.text FROM znodes b, znodes c, znodes d) x"
                + " ON 1 = 1",
            "SELECT count(replace(text, 'a', text)) FROM znodes",
            "SELECT max(length(text" + " || text".repeat(100) + ")) FROM znodes",
            "SELECT " + "concat(text, ".repeat(45) + "text" + ")".repeat(45) + " FROM znodes",
            "SELECT text" + ", text || '1'".repeat(500) + " FROM znodes ORDER BY 1",
            "SELECT count(*) FROM znodes a, znodes b WHERE a.text LIKE '%"
                + "a".repeat(30_000)
                + "b%'",
            "SELECT count(*) FROM znodes a WHERE (SELECT count(*) FROM znodes b, znodes c, znodes d"
                + " WHERE b.path > a.path) > 0",
            "SELECT contains(text || text || text || text, text || 'b' || text) FROM znodes",
            "SELECT replace(text || text || text || text, text || 'b' || text, '') FROM znodes",
            "SELECT " + "(".repeat(5_000) + "1" + ")".repeat(5_000),
            "SELECT " + "NOT ".repeat(10_000) + "true",
            "SELECT " + "- ".repeat(10_000) + "1",
            "SELECT 1" + " + 1".repeat(15_000),
            "SELECT " + "(SELECT ".repeat(1_000) + "1" + ")".repeat(1_000),
            "SELECT 1" + " UNION SELECT 1".repeat(4_000),
            billionLaughs + " SELECT count(*) FROM x40")) {
      CpuTime cpuTime = CpuTime.start();
      try {
        Object result = fixture.execute(List.of(), limits, sql).rows().getFirst()[0];
        fail("%.100s: %.100s", sql, result);
      } catch (QueryException e) {
        assertThat(e.reason())
            .as(sql.substring(0, Math.min(100, sql.length())))
            .isIn(Set.of(Reason.TIMEOUT, Reason.TOO_LARGE, Reason.INVALID));
      }
      assertThat(cpuTime.ofBusiestThread()).isLessThan(Duration.ofSeconds(40));
    }
  }

  @Test
  void deeplyNestedQueryWithinLimitsSucceeds() {
    QueryFixture fixture = new QueryFixture().put("/a", "1");

    assertThat(fixture.rows("SELECT " + "(".repeat(45) + "1" + ")".repeat(45))).hasSize(1);
    assertThat(fixture.rows("SELECT 1" + " + 1".repeat(1_999))).containsExactly("[2000]");
    assertThat(
            fixture.rows(
                "SELECT count(*) FROM znodes WHERE path = '/a'" + " OR true".repeat(3_000)))
        .hasSize(1);
  }
}
