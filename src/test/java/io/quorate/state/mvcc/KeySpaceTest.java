package io.quorate.state.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.mvcc.KeyOutcome.Rejected;
import io.quorate.state.mvcc.KeyOutcome.Transacted;
import io.quorate.state.mvcc.Txn.Compare;
import io.quorate.state.mvcc.Txn.DeleteRange;
import io.quorate.state.mvcc.Txn.Nested;
import io.quorate.state.mvcc.Txn.Op;
import io.quorate.state.mvcc.Txn.Operand;
import io.quorate.state.mvcc.Txn.Previous;
import io.quorate.state.mvcc.Txn.Put;
import io.quorate.state.mvcc.Txn.Range;
import io.quorate.state.mvcc.Txn.Relation;
import io.quorate.state.tree.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class KeySpaceTest {
  private static final int TRANSACTIONS = 3_000;

  private final long seed = Long.getLong("quorate.seed", System.nanoTime());
  private final Random random = new Random(seed);

  @Test
  void everyRevisionMatchesModel() {
    var model = new NaiveKeys();
    KeySpace keys = KeySpace.EMPTY;

    for (int i = 0; i < TRANSACTIONS; i++) {
      Txn txn = randomTxn(keys, 2);
      if (TxnValidator.validate(txn, 128).isPresent()) {
        continue;
      }
      KeySpace.Applied applied = keys.apply(new KeyCommand.Transact(txn));
      keys = applied.after();
      if (applied.outcome() instanceof Transacted(TxnResult result)) {
        assertThat(result).as("seed %d, %s", seed, txn).isEqualTo(model.apply(txn));
      }
    }

    assertThat(keys.revision()).as("seed %d", seed).isGreaterThan(TRANSACTIONS / 4);
    KeySpace.RevisionCursor events = keys.eventsFrom(1);
    for (int revision = 1; revision <= keys.revision(); revision++) {
      assertThat(new RangeReader(keys.keysAt(revision)).readAll(KeyRange.ALL))
          .as("seed %d, revision %d", seed, revision)
          .isEqualTo(List.copyOf(model.revisions.get(revision).values()));
      assertThat(events.next()).isTrue();
      assertThat(events.events().stream().map(KeySpaceTest::format))
          .as("seed %d, revision %d", seed, revision)
          .isEqualTo(model.events.get(revision));
    }
    assertThat(events.next()).isFalse();
  }

  @Test
  void retainedRevisionsSurviveCompactionAndRebuild() {
    var model = new NaiveKeys();
    KeySpace keys =
        apply(KeySpace.EMPTY, new KeyCommand.SetRetention(new RevisionRetention(150, 1 << 20)));

    for (int round = 0; round < 20; round++) {
      for (int i = 0; i < 300; i++) {
        Bytes key = random.nextBoolean() ? randomKey() : utf8("hot");
        Op op =
            random.nextInt(5) == 0
                ? new DeleteRange(KeyRange.ofPrefix(key), Previous.OMIT)
                : Put.of(key, randomKey());
        keys = apply(keys, transact(op));
        model.apply(Txn.of(op));
      }
      assertHistoryMatches(model, keys);
      keys = apply(keys, new KeyCommand.Compact(keys.revision() - random.nextInt(100)));
      assertHistoryMatches(model, keys);
      assertHistoryMatches(model, rebuilt(keys));
    }
  }

  private void assertHistoryMatches(NaiveKeys model, KeySpace keys) {
    for (int revision = (int) keys.compactRevision(); revision <= keys.revision(); revision++) {
      KeyRange range = random.nextBoolean() ? KeyRange.ALL : randomRange();
      List<KeyValue> expected =
          model.revisions.get(revision).values().stream().filter(range::contains).toList();
      var reader = new RangeReader(keys.keysAt(revision));
      assertThat(reader.readAll(range)).as("seed %d, at %d", seed, revision).isEqualTo(expected);
      assertThat(reader.count(range)).as("seed %d", seed).isEqualTo(expected.size());
      assertThat(keys.keysAt(revision).get(utf8("hot")))
          .as("seed %d, at %d", seed, revision)
          .isEqualTo(model.revisions.get(revision).get(utf8("hot")));
    }
    int indexedEvents = 0;
    for (KeySpace.RevisionCursor events = keys.eventsFrom(keys.compactRevision() + 1);
        events.next(); ) {
      indexedEvents += RevisionIndex.indexedEvents(events.events()).size();
    }
    assertThat(keys.index().size()).as("seed %d", seed).isEqualTo(indexedEvents);
  }

  private static KeySpace rebuilt(KeySpace keys) {
    var builder = new KeySpaceBuilder();
    new RangeReader(keys.keysAt(0)).readAll(KeyRange.ALL).forEach(builder::add);
    for (KeySpace.RevisionCursor events = keys.eventsFrom(1); events.next(); ) {
      builder.add(events.revision(), 0, 0, KeySpaceBuilder.previousValuesOf(events.events()));
    }
    return builder.build(
        keys.revision(), keys.compactRevision(), keys.accounts(), keys.retention());
  }

  /** A transaction blocks all other commands while it is applied. */
  @Test
  void txnIsAbortedAtScanLimit() {
    KeySpace keys = KeySpace.EMPTY;
    for (int i = 0; i < 3; i++) {
      var puts = new ArrayList<Op>();
      for (int j = 0; j < 1_000; j++) {
        puts.add(Put.of(Bytes.utf8(i + "/" + j), Bytes.EMPTY));
      }
      keys = keys.apply(new KeyCommand.Transact(new Txn(List.of(), puts, List.of()))).after();
    }
    Op put = Put.of(Bytes.utf8("a"), Bytes.EMPTY);
    var condition = new Compare(KeyRange.ALL, Relation.GREATER, new Operand.Version(0));
    Op range = new Range(RangeQuery.of(KeyRange.ALL));
    var conditions = new Txn(Collections.nCopies(1_000, condition), List.of(put), List.of());
    var ranges = new Txn(List.of(), Collections.nCopies(1_000, range), List.of(put));
    var withinLimit = new Txn(Collections.nCopies(300, condition), List.of(put, range), List.of());

    for (Txn each : List.of(conditions, ranges)) {
      KeySpace.Applied applied = keys.apply(new KeyCommand.Transact(each));

      assertThat(applied.outcome()).isEqualTo(new Rejected(KeyError.TOO_LARGE));
      assertThat(applied.after()).isSameAs(keys);
      assertThat(applied.keysScanned())
          .isLessThanOrEqualTo(TxnExecutor.BASE_SCAN_LIMIT + keys.keys().size());
    }
    assertThat(keys.apply(new KeyCommand.Transact(withinLimit)).outcome())
        .isInstanceOf(Transacted.class);
  }

  private static String format(KeyEvent event) {
    return switch (event) {
      case KeyEvent.Put put -> "put " + put.current() + " over " + put.previous().orElse(null);
      case KeyEvent.Deleted deleted -> "delete " + deleted.before();
    };
  }

  private Txn randomTxn(KeySpace keys, int depth) {
    var compares = new ArrayList<Compare>();
    for (int i = random.nextInt(3); i > 0; i--) {
      long number = random.nextLong(keys.revision() + 1);
      compares.add(
          new Compare(
              randomRange(),
              Relation.values()[random.nextInt(4)],
              switch (random.nextInt(4)) {
                case 0 -> new Operand.Version(random.nextInt(4));
                case 1 -> new Operand.CreateRevision(number);
                case 2 -> new Operand.ModRevision(number);
                default -> new Operand.Value(randomKey());
              }));
    }
    return new Txn(compares, randomOps(keys, depth), randomOps(keys, depth));
  }

  private List<Op> randomOps(KeySpace keys, int depth) {
    var ops = new ArrayList<Op>();
    for (int i = random.nextInt(4); i > 0; i--) {
      ops.add(
          switch (random.nextInt(depth > 0 ? 9 : 8)) {
            case 0, 1, 2, 3 ->
                new Put(randomKey(), Optional.of(randomValue()), noLease(), previous());
            case 4 -> new Put(randomKey(), Optional.empty(), noLease(), previous());
            case 5 -> new DeleteRange(randomRange(), previous());
            case 6, 7 -> new Range(randomQuery(keys));
            default -> new Nested(randomTxn(keys, depth - 1));
          });
    }
    return ops;
  }

  private RangeQuery randomQuery(KeySpace keys) {
    var sorting =
        switch (random.nextInt(3)) {
          case 0 ->
              new RangeQuery.Sorting(RangeQuery.SortTarget.CREATED, RangeQuery.SortOrder.ASCENDING);
          case 1 ->
              new RangeQuery.Sorting(RangeQuery.SortTarget.KEY, RangeQuery.SortOrder.DESCENDING);
          default -> RangeQuery.Sorting.BY_KEY;
        };
    return new RangeQuery(
        randomRange(),
        random.nextBoolean() ? 0 : random.nextLong(keys.revision()) + 1,
        random.nextInt(5),
        sorting,
        RangeQuery.Content.KEYS_AND_VALUES,
        RangeQuery.RevisionFilter.NONE);
  }

  private static OptionalLong noLease() {
    return OptionalLong.of(0);
  }

  private Previous previous() {
    return Previous.values()[random.nextInt(2)];
  }

  private KeyRange randomRange() {
    Bytes from = randomKey();
    return switch (random.nextInt(3)) {
      case 0 -> KeyRange.of(from);
      case 1 -> KeyRange.ofPrefix(from);
      default -> KeyRange.of(from, randomKey());
    };
  }

  /**
   * Returns a key of arbitrary bytes, including negative ones. Some keys are prefixes of others.
   */
  /** Some are large enough for versions to share them. */
  private Bytes randomValue() {
    return random.nextInt(8) == 0
        ? utf8(String.valueOf(random.nextInt(3)).repeat(600))
        : randomKey();
  }

  private Bytes randomKey() {
    byte[] key = new byte[1 + random.nextInt(2)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) (random.nextInt(8) * 36);
    }
    return Bytes.wrap(key);
  }

  @Test
  void retentionCompactsOldestRevisionsFirst() {
    KeySpace keys =
        apply(KeySpace.EMPTY, new KeyCommand.SetRetention(new RevisionRetention(10, 1 << 20)));
    for (int i = 0; i < 50; i++) {
      keys = apply(keys, put("a", "value " + i));
    }

    assertThat(keys.revision()).isEqualTo(51);
    assertThat(keys.compactRevision()).isEqualTo(41);
    assertThat(keys.history().size()).isEqualTo(11);
    assertThat(valueAt(keys, 41)).isEqualTo("value 39");
    assertThat(errorAt(keys, 40)).isEqualTo(KeyError.COMPACTED);
    assertThat(errorAt(keys, 52)).isEqualTo(KeyError.FUTURE_REVISION);
  }

  @Test
  void retentionBytesExcludeCurrentValues() {
    KeySpace keys =
        apply(KeySpace.EMPTY, new KeyCommand.SetRetention(new RevisionRetention(1_000, 20_000)));

    keys = apply(keys, put("large", "x".repeat(30_000)));
    assertThat(keys.compactRevision()).isZero();
    keys = apply(keys, put("large", ""));
    keys = apply(keys, put("small", ""));

    assertThat(keys.compactRevision()).isEqualTo(4);
    assertThat(keys.historyBytes()).isEqualTo(KeySpace.EVENT_OVERHEAD_BYTES);
  }

  /**
   * Otherwise transactions with many tiny keys would fill the heap with history that is not
   * accounted for.
   */
  @Test
  void everyEventOfTxnCountsTowardsRetention() {
    var retention = new RevisionRetention(1_000, 1_000 * KeySpace.EVENT_OVERHEAD_BYTES);
    KeySpace keys = apply(KeySpace.EMPTY, new KeyCommand.SetRetention(retention));
    var puts = new ArrayList<Op>();
    for (int i = 0; i < 100; i++) {
      puts.add(Put.of(utf8(Integer.toString(i)), Bytes.EMPTY));
    }

    for (int i = 0; i < 50; i++) {
      keys = apply(keys, new KeyCommand.Transact(new Txn(List.of(), puts, List.of())));
    }

    assertThat(keys.history().size()).isEqualTo(9);
  }

  @Test
  void txnThatScansTooMuchHistoryIsRejected() {
    KeySpace keys = KeySpace.EMPTY;
    for (int i = 0; i < 3_000; i++) {
      keys = apply(keys, put("a", "value " + i));
    }
    Op range = new Range(RangeQuery.of(KeyRange.ALL).atRevision(2));
    Op key = new Range(RangeQuery.of(KeyRange.of(utf8("a"))).atRevision(2));

    assertThat(keys.read(repeat(500, range)).outcome()).isInstanceOf(Transacted.class);
    assertThat(keys.read(repeat(1_000, key)).outcome()).isInstanceOf(Transacted.class);
    assertThat(keys.read(repeat(1_000, range)).outcome())
        .isEqualTo(new Rejected(KeyError.TOO_LARGE));
  }

  @Test
  @Tag("campaign")
  void txnThatUndoesTooManyPutsIsRejected() {
    KeySpace keys = KeySpace.EMPTY;
    for (int i = 0; i < 500 * RevisionIndex.VERSIONS_PER_ENTRY; i++) {
      keys = apply(keys, put("key " + i % 500, ""));
    }
    Op near = new Range(RangeQuery.of(KeyRange.ALL).atRevision(keys.revision() - 10));
    Op far = new Range(RangeQuery.of(KeyRange.ALL).atRevision(501));

    assertThat(keys.read(repeat(1_000, near)).outcome()).isInstanceOf(Transacted.class);
    assertThat(keys.read(repeat(100, far)).outcome()).isInstanceOf(Transacted.class);
    assertThat(keys.read(repeat(1_000, far)).outcome()).isEqualTo(new Rejected(KeyError.TOO_LARGE));
  }

  /** The index can be empty although old revisions are retained. */
  @Test
  void historicalReadUndoesUnindexedPuts() {
    KeySpace keys = apply(apply(KeySpace.EMPTY, put("a", "first")), new KeyCommand.Compact(2));
    keys = apply(apply(keys, put("a", "second")), put("a", "third"));

    assertThat(keys.index().size()).isZero();
    assertThat(new RangeReader(keys.keysAt(2)).readAll(KeyRange.ALL))
        .containsExactly(new KeyValue(utf8("a"), utf8("first"), 2, 2, 1, 0));
    assertThat(keys.keysAt(3).get(utf8("a")))
        .isEqualTo(new KeyValue(utf8("a"), utf8("second"), 2, 3, 2, 0));
  }

  @Test
  void historyMatchesModelForTxnsOfAnySize() {
    var model = new NaiveKeys();
    KeySpace keys =
        apply(KeySpace.EMPTY, new KeyCommand.SetRetention(new RevisionRetention(300, 1 << 20)));

    for (int i = 0; i < 1_000; i++) {
      var ops = new ArrayList<Op>();
      int percent = random.nextInt(60);
      for (String name : List.of("a", "b", "c", "d", "e", "f", "g", "hot")) {
        if (random.nextInt(100) < percent) {
          ops.add(
              random.nextInt(40) == 0
                  ? new DeleteRange(KeyRange.of(utf8(name)), Previous.OMIT)
                  : Put.of(utf8(name), utf8("value " + i)));
        }
      }
      var txn = new Txn(List.of(), ops, List.of());
      keys = apply(keys, new KeyCommand.Transact(txn));
      model.apply(txn);
    }

    assertHistoryMatches(model, keys);
    assertHistoryMatches(model, rebuilt(keys));
  }

  private static Txn repeat(int count, Op op) {
    return new Txn(List.of(), Collections.nCopies(count, op), List.of());
  }

  @Test
  void compactionKeepsItsOwnRevisionWithItsEvents() {
    KeySpace keys = apply(KeySpace.EMPTY, put("a", "1"));
    keys = apply(keys, transact(new DeleteRange(KeyRange.of(utf8("a")), Previous.OMIT)));
    keys = apply(keys, put("b", "2"));

    KeySpace compacted = apply(keys, new KeyCommand.Compact(3));

    KeySpace.RevisionCursor events = compacted.eventsFrom(3);
    assertThat(events.next()).isTrue();
    assertThat(events.events()).singleElement().isInstanceOf(KeyEvent.Deleted.class);
    assertThat(errorAt(compacted, 2)).isEqualTo(KeyError.COMPACTED);
    assertThat(errorOf(compacted, new KeyCommand.Compact(3))).isEqualTo(KeyError.COMPACTED);
    assertThat(errorOf(compacted, new KeyCommand.Compact(5))).isEqualTo(KeyError.FUTURE_REVISION);
    assertThat(errorOf(KeySpace.EMPTY, new KeyCommand.Compact(0))).isEqualTo(KeyError.COMPACTED);
  }

  @Test
  void revokeDeletesLeasedKeysInOneRevisionInKeyOrder() {
    KeySpace keys = apply(KeySpace.EMPTY, new KeyCommand.Grant(-7, 0));
    for (String key : List.of("b", "a", "moved", "gone")) {
      keys = apply(keys, transact(putWithLease(key, -7)));
    }
    keys = apply(keys, put("moved", "away"));
    keys = apply(keys, transact(new DeleteRange(KeyRange.of(utf8("gone")), Previous.OMIT)));

    KeySpace revoked = apply(keys, new KeyCommand.Revoke(-7));

    assertThat(revoked.revision()).isEqualTo(keys.revision() + 1);
    KeySpace.RevisionCursor events = revoked.eventsFrom(revoked.revision());
    assertThat(events.next()).isTrue();
    assertThat(events.events()).extracting(KeyEvent::key).containsExactly(utf8("a"), utf8("b"));
    assertThat(new RangeReader(revoked.keysAt(0)).readAll(KeyRange.ALL))
        .extracting(KeyValue::key)
        .containsExactly(utf8("moved"));
    assertThat(revoked.keysByLease().isEmpty()).isTrue();
    assertThat(errorOf(revoked, new KeyCommand.Revoke(-7))).isEqualTo(KeyError.LEASE_NOT_FOUND);
    assertThat(errorOf(revoked, transact(putWithLease("a", -7))))
        .isEqualTo(KeyError.LEASE_NOT_FOUND);
  }

  /** The lease index shares the array that contains both key and value. */
  @Test
  void leaseIndexDoesNotRetainReplacedValue() {
    KeySpace keys = apply(KeySpace.EMPTY, new KeyCommand.Grant(7, 60));
    keys = apply(apply(keys, transact(putWithLease("a", 7))), transact(putWithLease("a", 7)));

    var cursor = keys.keysByLease().cursor();

    assertThat(cursor.next()).isTrue();
    assertThat(cursor.key().key().version()).isEqualTo(2);
    assertThat(cursor.next()).isFalse();
  }

  @Test
  void grantEnforcesTtlLimitsAndUniqueId() {
    var granted = KeySpace.EMPTY.apply(new KeyCommand.Grant(1, -5));

    assertThat(granted.outcome()).isEqualTo(new KeyOutcome.Granted(Lease.granted(1, 2)));
    assertThat(errorOf(granted.after(), new KeyCommand.Grant(1, 5)))
        .isEqualTo(KeyError.LEASE_EXISTS);
    assertThat(errorOf(KeySpace.EMPTY, new KeyCommand.Grant(1, 9_000_000_001L)))
        .isEqualTo(KeyError.LEASE_TTL_TOO_LARGE);
  }

  @Test
  void txnRejectsDuplicateKeyExceptInExclusiveBranches() {
    Op put = Put.of(utf8("a"), utf8("1"));
    Op delete = new DeleteRange(KeyRange.ofPrefix(utf8("a")), Previous.OMIT);

    assertThat(TxnValidator.validate(Txn.of(put, put), 128)).contains(KeyError.DUPLICATE_KEY);
    assertThat(TxnValidator.validate(Txn.of(delete, put), 128)).contains(KeyError.DUPLICATE_KEY);
    assertThat(TxnValidator.validate(Txn.of(put, new Nested(Txn.of(delete))), 128))
        .contains(KeyError.DUPLICATE_KEY);
    assertThat(TxnValidator.validate(new Txn(List.of(), List.of(put), List.of(put, put)), 128))
        .contains(KeyError.DUPLICATE_KEY);
    var either = new Txn(List.of(), List.of(put), List.of(delete));
    assertThat(TxnValidator.validate(Txn.of(new Nested(either)), 128)).isEmpty();
    assertThat(TxnValidator.validate(Txn.of(new Nested(either), put), 128))
        .contains(KeyError.DUPLICATE_KEY);
    assertThat(TxnValidator.validate(Txn.of(put, delete), 1))
        .contains(KeyError.TOO_MANY_OPERATIONS);
    assertThat(TxnValidator.validate(Txn.of(Put.of(Bytes.EMPTY, Bytes.EMPTY)), 128))
        .contains(KeyError.KEY_MISSING);
  }

  @Test
  void ignoreValuePutOnMissingKeyRejectsTxn() {
    Txn txn =
        Txn.of(
            Put.of(utf8("a"), utf8("1")),
            new Put(utf8("b"), Optional.empty(), OptionalLong.of(0), Previous.OMIT));

    KeySpace.Applied applied = KeySpace.EMPTY.apply(new KeyCommand.Transact(txn));

    assertThat(applied.outcome()).isEqualTo(new Rejected(KeyError.KEY_NOT_FOUND));
    assertThat(applied.after()).isSameAs(KeySpace.EMPTY);
  }

  private static KeySpace apply(KeySpace keys, KeyCommand command) {
    KeySpace.Applied applied = keys.apply(command);
    assertThat(applied.outcome()).isNotInstanceOf(Rejected.class);
    return applied.after();
  }

  private static KeyError errorOf(KeySpace keys, KeyCommand command) {
    return ((Rejected) keys.apply(command).outcome()).error();
  }

  private static KeyError errorAt(KeySpace keys, long revision) {
    Txn txn = Txn.of(new Range(RangeQuery.of(KeyRange.ALL).atRevision(revision)));
    return ((Rejected) keys.read(txn).outcome()).error();
  }

  private static String valueAt(KeySpace keys, long revision) {
    return new String(
        new RangeReader(keys.keysAt(revision)).readAll(KeyRange.ALL).getFirst().value().toArray(),
        java.nio.charset.StandardCharsets.UTF_8);
  }

  private static KeyCommand put(String key, String value) {
    return transact(Put.of(utf8(key), utf8(value)));
  }

  private static Put putWithLease(String key, long lease) {
    return new Put(utf8(key), Optional.of(Bytes.EMPTY), OptionalLong.of(lease), Previous.OMIT);
  }

  private static KeyCommand transact(Op op) {
    return new KeyCommand.Transact(Txn.of(op));
  }

  private static Bytes utf8(String text) {
    return Bytes.utf8(text);
  }
}
