package io.quorate.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.query.Query.Result;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.history.History;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The change with zxid N is made at 10:00:0N, and now() is 12:00. Zxids 1 to 5 get dropped. */
class HistoryGapTest {
  private final QueryFixture fixture = new QueryFixture();

  @BeforeEach
  void write() {
    for (int i = 1; i <= 9; i++) {
      fixture.put("/a", "v" + i);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "zxid > 4",
        "zxid >= 5",
        "zxid > 0",
        "zxid = 2",
        "4 < zxid",
        "zxid > '4'",
        "zxid > 4.5",
        "zxid IN (2, 8)",
        "zxid BETWEEN 2 AND 3",
        "zxid NOT BETWEEN 1 AND 2",
        "NOT zxid < 5",
        "NOT (zxid <= 4 OR path = '/b')",
        "zxid + 1 > 5",
        "time::bigint > 5",
        "CAST(zxid AS double) > 4",
        "zxid > (SELECT max(zxid) - 5 FROM changes)",
        "time > '2026-12-01T10:00:04Z'",
        "time = '2026-12-01T10:00:02Z'",
        "time > now() - interval '3 hours' AND path LIKE '/other/%'",
        "now() - interval '3 hours' <= time",
        "now() - time < interval '3 hours'",
        "date_trunc('hour', time) = '2026-12-01T10:00:00Z'",
        "zxid > 2 AND zxid > 3",
        "zxid > 7 OR zxid > 2",
        "(zxid > 2 AND path = '/b') OR path = '/c'"
      })
  void boundThatAdmitsDroppedChangesTruncates(String condition) {
    assertThat(run("SELECT path FROM changes WHERE " + condition).truncated()).isFalse();

    dropThrough(5);

    for (String table : List.of("changes", "described_changes")) {
      assertThat(run("SELECT count(*) FROM " + table + " WHERE " + condition).truncated()).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "path = '/a'",
        "zxid > 5",
        "zxid >= 6",
        "zxid = 6",
        "zxid IN (6, 8)",
        "zxid BETWEEN 6 AND 7",
        "zxid < 8",
        "8 > zxid",
        "zxid <> 2",
        "zxid NOT IN (2, 3)",
        "zxid % 2 = 0",
        "zxid::double > 5",
        "zxid::text > '1'",
        "zxid > NULL",
        "zxid > version",
        "version > 0",
        "NOT zxid > 2",
        "time > '2026-12-01T10:00:06Z'",
        "time > now() - interval '15 minutes'",
        "now() - time < interval '15 minutes'",
        "now() - time > interval '15 minutes'",
        "zxid > 6 AND time > now() - interval '3 hours'",
        "zxid > 7 OR zxid > 6",
        "zxid > 7 OR path = '/a'"
      })
  void conditionWithoutSuchBoundIsComplete(String condition) {
    dropThrough(5);

    Result result = run("SELECT path FROM changes WHERE " + condition);

    assertThat(result.truncated()).isFalse();
    assertThat(result.historyGap()).isNull();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT * FROM changes WHERE zxid > ? ORDER BY zxid DESC",
        "WITH c AS (SELECT zxid AS z FROM changes ORDER BY path) SELECT * FROM c WHERE z > ?",
        "SELECT * FROM (SELECT czxid z FROM znodes UNION SELECT zxid FROM changes) c WHERE z > ?",
        "SELECT * FROM (SELECT * FROM changes WHERE zxid > ?) c WHERE zxid > 0",
        "SELECT 1 FROM znodes WHERE path NOT IN (SELECT path FROM changes WHERE zxid > ?)",
        "SELECT 1 FROM znodes z JOIN changes c ON c.path = z.path WHERE c.zxid > ?",
        "SELECT 1 FROM znodes z LEFT JOIN changes c ON c.path = z.path AND c.zxid > ?",
        "SELECT 1 FROM znodes z LEFT JOIN changes c ON c.path = z.path WHERE c.zxid > ?",
        "SELECT 1 FROM changes c JOIN znodes z ON c.path = z.path AND c.zxid > ?",
        "SELECT zxid FROM changes GROUP BY zxid HAVING zxid > ?",
        "SELECT path FROM changes GROUP BY path HAVING max(zxid) > ? AND count(*) > 0",
        "SELECT path FROM changes WHERE zxid > ? GROUP BY path HAVING max(zxid) > 8",
        "SELECT path FROM changes WHERE zxid > ? GROUP BY path HAVING max(zxid) > count(*)",
        "SELECT 1 FROM (SELECT ? AS since) s JOIN changes c ON c.zxid > s.since"
      })
  void boundIsFoundInSubqueriesAndJoins(String sql) {
    dropThrough(5);

    assertThat(run(sql, 4L).truncated()).isTrue();
    assertThat(run(sql, 5L).truncated()).isFalse();
  }

  @Test
  void ageOfChangeComparesWithInterval() {
    assertThat(
            fixture.rows("SELECT zxid FROM changes WHERE now() - time < interval '7193 seconds'"))
        .containsExactly("[8]", "[9]");
  }

  @Test
  void joinKeysAndCurrentTablesHaveNoBound() {
    dropThrough(5);

    assertThat(run("SELECT 1 FROM znodes z JOIN changes c ON c.zxid = z.czxid").truncated())
        .isFalse();
    assertThat(run("SELECT 1 FROM znodes WHERE mzxid > 0").truncated()).isFalse();
    assertThat(run("SELECT 1 FROM keys WHERE modified > 0").truncated()).isFalse();
  }

  @Test
  void gapIsReportedWithRetainedRowsAfterRestart() throws IOException {
    dropThrough(5);
    var snapshot = new ByteArrayOutputStream();
    SnapshotCodec.write(fixture.state, snapshot);
    fixture.state = SnapshotCodec.read(new ByteArrayInputStream(snapshot.toByteArray()));

    Result result = run("SELECT zxid FROM changes WHERE time >= ?", "2026-12-01T10:00:00Z");

    assertThat(result.rows()).hasSize(4);
    assertThat(result.historyGap()).contains("after zxid 0x5 (since 2026-12-01T10:00:06Z)");
  }

  @Test
  void emptyHistoryOfRestoredBackupHasGapUntilItsLogTime() {
    fixture.state = fixture.state.withHistory(History.startingAfter(9));
    String sql = "SELECT zxid FROM changes WHERE time > ?";

    assertThat(run(sql, "2026-12-01T10:00:08Z").truncated()).isTrue();
    assertThat(run(sql, "2026-12-01T10:00:09Z").truncated()).isFalse();
  }

  private void dropThrough(long zxid) {
    fixture.state = fixture.state.withHistory(fixture.state.history().trimmedThrough(zxid));
  }

  private Result run(String sql, Object... parameters) {
    return fixture.execute(List.of(), QueryFixture.LIMITS, sql, parameters);
  }
}
