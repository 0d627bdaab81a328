package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.node.LongNode;

/**
 * Tests {@code POST /restore} for etcd keys, and for requests that do not specify what to restore.
 */
class KeyRestorerTest extends WebServerTestBase {
  private static RawResponse restore(String body, Object... values) {
    return restore(http(), body, values);
  }

  private static RawResponse restore(RawHttpClient client, String body, Object... values) {
    return client
        .with("Content-Type", "application/json")
        .post("/restore", body.replace('\'', '"').formatted(values));
  }

  private static KeySpace keys() {
    return server.member.coordinator().state().keys();
  }

  private static long submit(KeyCommand command) {
    server.member.submit(new Command.OfKeys(command));
    return keys().revision();
  }

  private static long transact(List<? extends Txn.Op> operations) {
    return submit(new KeyCommand.Transact(new Txn(List.of(), List.copyOf(operations), List.of())));
  }

  private static long put(String key, String value) {
    return put(key, value, 0);
  }

  private static long put(String key, String value, long lease) {
    return transact(
        List.of(
            new Txn.Put(
                Bytes.utf8(key),
                Optional.of(Bytes.utf8(value)),
                OptionalLong.of(lease),
                Txn.Previous.OMIT)));
  }

  private static long deletePrefix(String prefix) {
    return transact(
        List.of(new Txn.DeleteRange(KeyRange.ofPrefix(Bytes.utf8(prefix)), Txn.Previous.OMIT)));
  }

  private static @Nullable String valueOf(String key) {
    KeyValue found = keys().keys().get(Bytes.utf8(key));
    return found == null ? null : new String(found.value().toArray(), UTF_8);
  }

  private static List<String> changes(RawResponse response) {
    return response
        .json()
        .path("changes")
        .valueStream()
        .map(each -> each.path("change").asString() + " " + each.path("key").asString())
        .toList();
  }

  @Test
  void restoreWritesOldValuesAsOneNewRevision() {
    put("app/changed", "old");
    put("app/deleted", "old");
    put("app/same", "old");
    long good = put("apple", "old");
    put("app/changed", "new");
    deletePrefix("app/deleted");
    put("app/new", "new");
    put("app/same", "between");
    put("app/same", "old");
    long bad = put("apple", "new");

    RawResponse preview = restore("{'prefix':'app/','revision':%d,'dryRun':true}", good);
    assertThat(keys().revision()).isEqualTo(bad);
    RawResponse restored = restore("{'prefix':'app/','revision':%d}", good);

    assertThat(changes(preview))
        .containsExactly("set app/changed", "create app/deleted", "delete app/new")
        .isEqualTo(changes(restored));
    assertThat(restored.json().path("newRevision").asLong())
        .isEqualTo(bad + 1)
        .isEqualTo(keys().revision());
    assertThat(List.of("app/changed", "app/deleted", "app/new", "apple"))
        .map(KeyRestorerTest::valueOf)
        .containsExactly("old", "old", null, "new");

    restore("{'prefix':'app/','revision':'%d','path':null,'at':null}", bad);
    assertThat(valueOf("app/new")).as("the restore is undone").isEqualTo("new");
  }

  @Test
  void zxidOrTimestampSelectsRevision() {
    long good = put("at/a", "old");
    http().put("/znodes/between", "");
    String zxid = Json.hex(server.member.coordinator().state().zxid());
    put("at/a", "new");

    RawResponse byZxid = restore("{'prefix':'at/','at':'%s'}", zxid);
    RawResponse now = restore("{'prefix':'at/','at':'%s'}", Instant.now().plusSeconds(3_600));
    RawResponse wrongYear = restore("{'prefix':'at/','at':'1999-01-01T00:00:00Z'}");

    assertThat(byZxid.json().path("revision").asLong()).as(byZxid.text()).isEqualTo(good);
    assertThat(now.json().path("revision").asLong()).isEqualTo(keys().revision());
    assertThat(now.json().has("newRevision")).isFalse();
    assertThat(wrongYear.status()).isEqualTo(410);
    assertThat(valueOf("at/a")).isEqualTo("old");
  }

  @Test
  void leasedKeysAreSkippedAndCounted() {
    submit(new KeyCommand.Grant(7, 3_600));
    put("lease/permanent", "old");
    long good = put("lease/released", "holder", 7);
    deletePrefix("lease/released");
    put("lease/acquired", "holder", 7);
    put("lease/permanent", "new", 7);

    RawResponse restored = restore("{'prefix':'lease/','revision':%d}", good);

    assertThat(changes(restored)).containsExactly("set lease/permanent");
    assertThat(restored.json().path("leased").asInt()).isEqualTo(2);
    assertThat(keys().keysOf(7)).containsExactly(Bytes.utf8("lease/acquired"));
    assertThat(valueOf("lease/released")).isNull();
  }

  @Test
  void binaryKeysAreRestoredAndReportedInBase64() {
    Bytes key = Bytes.wrap(new byte[] {-1, -1});
    long good = transact(List.of(Txn.Put.of(key, key)));
    transact(List.of(new Txn.DeleteRange(KeyRange.of(key), Txn.Previous.OMIT)));

    RawResponse restored = restore("{'prefixBase64':'/w==','revision':%d}", good);

    assertThat(restored.json().at("/changes/0/keyBase64").asString()).isEqualTo("//8=");
    assertThat(keys().keys().get(key)).extracting(KeyValue::value).isEqualTo(key);
  }

  @Test
  void repeatedRequestIsAppliedOnce() {
    long good = put("once/a", "old");
    put("once/a", "new");
    String body = "{'prefix':'once/','revision':%d}";

    RawResponse first = restore(http().with("Idempotency-Key", "once"), body, good);
    put("once/a", "newer");
    RawResponse second = restore(http().with("Idempotency-Key", "once"), body, good);

    assertThat(second.header("Idempotency-Replayed")).isEqualTo("true");
    assertThat(second.json().path("newRevision")).isEqualTo(first.json().path("newRevision"));
    assertThat(changes(second)).containsExactly("set once/a");
    assertThat(valueOf("once/a")).isEqualTo("newer");
  }

  @Test
  void staleFencingTokenRejectsRestore() {
    long good = put("fenced/a", "old");
    put("fenced/a", "new");

    RawResponse fenced =
        restore(
            http().with("Quorate-Holding", "/locks/none@0x1"),
            "{'prefix':'fenced/','revision':%d}",
            good);

    assertThat(fenced.status()).isEqualTo(412);
    assertThat(valueOf("fenced/a")).isEqualTo("new");
  }

  @Test
  void writeBetweenPlanAndCommitAbortsRestore() {
    put("race/a", "old");
    long good = put("race/b", "old");
    deletePrefix("race/");
    var restore =
        new KeyRestorer(
            new RestoreApi.KeyRestoreRequest(
                "race/", "", false, LongNode.valueOf(good), "", null, false),
            new PreviewGuard(Precondition.NONE));

    assertThatThrownBy(
            () ->
                restore.apply(
                    server.member.coordinator().state(),
                    new HttpCaller(List.of(), false),
                    command -> {
                      put("race/b", "theirs");
                      return server.member.submit(command);
                    }))
        .isInstanceOfSatisfying(Problem.class, e -> assertThat(e.status()).isEqualTo(409));
    assertThat(valueOf("race/a")).isNull();
    assertThat(valueOf("race/b")).isEqualTo("theirs");
  }

  @Test
  void restoreIsLimitedToTenThousandChanges() {
    long all =
        transact(
            IntStream.rangeClosed(0, 10_000)
                .mapToObj(i -> Txn.Put.of(Bytes.utf8("many/%05d".formatted(i)), Bytes.EMPTY))
                .toList());
    deletePrefix("many/");

    assertThat(restore("{'prefix':'many/','revision':%d}", all).status()).isEqualTo(413);
    assertThat(changes(restore("{'prefix':'many/0','revision':%d}", all))).hasSize(10_000);
    assertThat(valueOf("many/09999")).isEmpty();
  }

  @Test
  void restoreIsLimitedToFourMegabytes() {
    IntStream.range(0, 5).forEach(i -> put("large/" + i, "x".repeat(1_000_000)));
    long good = deletePrefix("large/") - 1;

    assertThat(restore("{'prefix':'large/','revision':%d}", good).status()).isEqualTo(413);
    assertThat(restore("{'prefix':'large/0','revision':%d}", good).status()).isEqualTo(200);
    assertThat(restore("{'prefix':'large/','revision':%d}", good).status()).isEqualTo(200);
  }

  @Test
  void compactedRevisionReturns410() {
    long old = put("compacted/a", "1");
    long retained = put("compacted/a", "2");
    put("compacted/a", "3");
    submit(new KeyCommand.Compact(retained));

    RawResponse gone = restore("{'prefix':'compacted/','revision':%d}", old);
    restore("{'prefix':'compacted/','revision':%d}", retained);

    assertThat(gone.status()).isEqualTo(410);
    assertThat(gone.json().path("oldestRevision").asLong()).isEqualTo(retained);
    assertThat(valueOf("compacted/a")).isEqualTo("2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'at':'0x1'}",
        "{'path':null,'at':'0x1'}",
        "{'path':'','at':'0x1'}",
        "{'prefix':null,'at':'0x1'}",
        "{'prefix':'','at':'0x1'}",
        "{'prefix':'','allKeys':false,'revision':1}",
        "{'revision':1}",
        "{'prefix':'a'}",
        "{'prefix':'a','revision':0}",
        "{'prefix':'a','revision':null}",
        "{'prefix':'a','revision':1.5}",
        "{'prefix':'a','revision':999999999}",
        "{'prefix':'a','revision':1,'at':'0x1'}",
        "{'prefix':'a','path':'/','at':'0x1'}"
      })
  void unsetOrAmbiguousFieldIsRejected(String body) {
    http().put("/znodes/stays", "");
    long zxid = server.member.coordinator().state().zxid();

    assertThat(restore(body).status()).isEqualTo(400);
    assertThat(server.member.coordinator().state().zxid()).isEqualTo(zxid);
  }

  @Test
  void znodeRestoreReportsKeysAsNotRestored() {
    String at = http().put("/znodes/plain", "").header("Quorate-Zxid");
    put("/both/a", "1");
    String body = "{%s'at':'%s','dryRun':true}";

    assertThat(restore(body, "\"path\":\"/\",", at).json().path("keys").asString())
        .isEqualTo("not restored");
    assertThat(restore(body, "\"path\":\"/both\",", at).json().has("keys")).isTrue();
    assertThat(restore(body, "\"path\":\"/plain\",", at).json().has("keys")).isFalse();
  }
}
