package io.quorate.state.codec;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeyMap;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeySpaceBuilder;
import io.quorate.state.mvcc.KeySpaceBuilder.PreviousValues;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZooVector;
import java.util.Arrays;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the {@link KeySpace} in a checkpoint: the latest keys, the leases and, for each
 * retained revision, the previous values of the keys it changed. The entries are stored in the map
 * {@link CheckpointCodec#ZNODES}, after the znodes. An unused key space has no entries.
 *
 * <p>Writing is stateless. An instance reads one checkpoint and is not thread-safe.
 */
final class KeyCheckpointCodec {
  // Key prefixes in the map. Znode keys are empty or start with a slash, so they cannot collide.
  private static final byte KEY_PREFIX = (byte) 0xf0;
  private static final byte LEASE_PREFIX = (byte) 0xf1;
  private static final byte REVISION_PREFIX = (byte) 0xf2;

  /** Typical encoded size of an event, excluding the key and value that it replaced. */
  private static final long EVENT_BYTES = 64;

  private final KeySpaceBuilder builder = new KeySpaceBuilder();
  private int keyCount;

  /**
   * The key space data that a sink already holds.
   *
   * @param oldest the first stored revision; all revisions up to {@code newest} are stored
   * @param newestZxid the zxid that created {@code newest}
   */
  record KeyBaseline(
      KeyMap keys, ZooVector<Long, Lease> leases, long oldest, long newest, long newestZxid) {
    static final KeyBaseline EMPTY =
        new KeyBaseline(KeySpace.EMPTY.keys(), KeySpace.EMPTY.leases(), 1, 0, 0);

    static KeyBaseline of(KeySpace keys) {
      return keys.isUnused()
          ? EMPTY
          : new KeyBaseline(
              keys.keys(),
              keys.leases(),
              oldestOf(keys),
              keys.revision(),
              keys.zxidOf(keys.revision()));
    }

    /**
     * Returns whether {@code later} extends the stored history. False after a standby has reloaded
     * its keys, because the same numbers may then denote different revisions.
     */
    private boolean isContinuedBy(KeySpace later) {
      return oldest <= oldestOf(later)
          && oldestOf(later) <= newest
          && newest <= later.revision()
          && later.zxidOf(newest) == newestZxid;
    }

    private static long oldestOf(KeySpace keys) {
      return Math.max(1, keys.compactRevision());
    }
  }

  static boolean isKeySpaceEntry(byte[] key) {
    return key.length > 0 && key[0] >= KEY_PREFIX && key[0] <= REVISION_PREFIX;
  }

  /** Puts and removes the differences in {@code sink}, in key order. */
  static void write(
      KeyBaseline current, KeySpace keys, KeyBaseline since, CheckpointCodec.Sink sink) {
    current
        .keys()
        .diff(
            since.keys(),
            (key, after) ->
                putOrRemove(
                    sink,
                    withPrefix(KEY_PREFIX, key.backingArray()),
                    after == null ? null : encodeValue(after)));
    current
        .leases()
        .diff(
            since.leases(),
            (id, before, after) ->
                putOrRemove(
                    sink,
                    numericKey(LEASE_PREFIX, id),
                    after == null
                        ? null
                        : new ByteWriter(20)
                            .writeSigned(after.ttlSeconds())
                            .writeSigned(after.remainingSeconds())));
    long firstToWrite = since.isContinuedBy(keys) ? since.newest() + 1 : current.oldest();
    for (long revision = since.oldest(); revision <= since.newest(); revision++) {
      if (revision < current.oldest() || revision > current.newest()) {
        sink.remove(CheckpointCodec.ZNODES, numericKey(REVISION_PREFIX, revision));
      }
    }
    if (current.newest() < firstToWrite) {
      return;
    }
    KeySpace.RevisionCursor events = keys.eventsFrom(firstToWrite);
    while (events.next()) {
      long bytes = events.replacedBytes() + EVENT_BYTES * events.events().size();
      StreamedValue.put(
          sink,
          CheckpointCodec.ZNODES,
          numericKey(REVISION_PREFIX, events.revision()),
          bytes,
          Math.min(bytes, (long) ByteWriter.MIN_REFERENCED_BYTES * events.events().size()),
          out -> writePreviousValues(out, events));
    }
  }

  private static void putOrRemove(
      CheckpointCodec.Sink sink, byte[] key, @Nullable ByteWriter value) {
    if (value == null) {
      sink.remove(CheckpointCodec.ZNODES, key);
    } else {
      sink.put(CheckpointCodec.ZNODES, key, value.finishWithChecksum(key));
    }
  }

  private static byte[] withPrefix(byte prefix, byte[] name) {
    var key = new byte[name.length + 1];
    key[0] = prefix;
    System.arraycopy(name, 0, key, 1, name.length);
    return key;
  }

  private static byte[] numericKey(byte prefix, long number) {
    return new ByteWriter(9).writeByte(prefix).writeFixed64(number ^ Long.MIN_VALUE).toArray();
  }

  private static ByteWriter encodeValue(KeyValue key) {
    var out = new ByteWriter(48 + Math.min(key.valueBytes(), ByteWriter.MIN_REFERENCED_BYTES));
    KeyCodec.write(out, key);
    return out;
  }

  private static void writePreviousValues(ByteWriter out, KeySpace.RevisionCursor events) {
    out.writeVarint(events.events().size());
    for (KeyEvent event : events.events()) {
      out.writeBytes(event.key()).writeByte(event.previous().isPresent() ? 1 : 0);
      event.previous().ifPresent(value -> KeyCodec.write(out, value));
    }
    if (events.zxid() != 0) { // only at format level 5 and above
      out.writeSigned(events.zxid()).writeSigned(events.timeMs());
    }
  }

  static ByteWriter encodeHeader(KeySpace keys) {
    return new ByteWriter(64)
        .writeSigned(keys.revision())
        .writeSigned(keys.compactRevision())
        .writeSigned(keys.retention().revisions())
        .writeSigned(keys.retention().bytes())
        .writeVarint(keys.keys().size())
        .writeFixed64(keys.digest())
        .writeBytes(keys.accounts().encoded());
  }

  // Reading

  void readEntry(byte[] key, ByteReader in) throws MalformedException {
    byte[] name = Arrays.copyOfRange(key, 1, key.length);
    switch (key[0]) {
      case KEY_PREFIX -> {
        keyCount++;
        builder.add(KeyCodec.readKeyValue(Bytes.wrap(name), in));
      }
      case LEASE_PREFIX ->
          builder.add(new Lease(decodeNumericKey(name), in.readSigned(), in.readSigned()));
      case REVISION_PREFIX -> {
        int count = in.readNonNegativeInt();
        var previousValues = new PreviousValues();
        for (int i = 0; i < count; i++) {
          Bytes changed = ValueCodec.readRequiredBytes(in);
          previousValues.add(
              changed,
              in.readBoolean() ? builder.deduplicate(KeyCodec.readKeyValue(changed, in)) : null);
        }
        boolean hasZxid = !in.isAtEnd();
        builder.add(
            decodeNumericKey(name),
            hasZxid ? in.readSigned() : 0,
            hasZxid ? in.readSigned() : 0,
            previousValues);
      }
      default -> throw new MalformedException("unknown entry type " + key[0]);
    }
  }

  private static long decodeNumericKey(byte[] name) throws MalformedException {
    ByteReader in = ByteReader.wrap(name, 0, name.length);
    long number = in.readFixed64() ^ Long.MIN_VALUE;
    in.expectEnd();
    return number;
  }

  /**
   * Builds the key space from the entries read so far and verifies it against the header.
   *
   * @param header as written by {@link #encodeHeader}
   */
  KeySpace build(ByteReader header) throws MalformedException {
    long revision = header.readSigned();
    long compacted = header.readSigned();
    var retention = new RevisionRetention(header.readSigned(), header.readSigned());
    int size = header.readNonNegativeInt();
    long digest = header.readFixed64();
    Accounts accounts = Accounts.decode(ValueCodec.readRequiredBytes(header));
    header.expectEnd();
    try {
      KeySpace keys = builder.build(revision, compacted, accounts, retention);
      if (size != keyCount || keys.digest() != digest) {
        throw new MalformedException(
            "key count or digest does not match the header: keys="
                + keyCount
                + ", expectedKeys="
                + size);
      }
      return keys;
    } catch (IllegalArgumentException | NoSuchElementException e) {
      throw new MalformedException("keys: " + e.getMessage());
    }
  }
}
