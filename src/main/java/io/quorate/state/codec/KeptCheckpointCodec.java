package io.quorate.state.codec;

import io.quorate.state.bytes.ByteReader;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.bytes.ValueCodec;
import io.quorate.state.history.ChangedBy;
import io.quorate.state.kept.Coverage;
import io.quorate.state.kept.KeptVersion;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.kept.PurgeRecord;
import io.quorate.state.kept.Timeline;
import io.quorate.state.kept.VersionStore;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the {@link KeptVersions} in a checkpoint, one entry per version. The entries are
 * stored in the map {@link CheckpointCodec#ZNODES}, after those of the key space.
 *
 * <p>Writing is stateless. An instance reads one checkpoint and is not thread-safe.
 */
final class KeptCheckpointCodec {
  private static final byte ZNODE_PREFIX = (byte) 0xf8;
  private static final byte KEY_PREFIX = (byte) 0xf9;

  /** The index of a kind is persisted. */
  private static final List<KeptVersion.Kind> KINDS =
      List.of(KeptVersion.Kind.CREATED, KeptVersion.Kind.CHANGED, KeptVersion.Kind.DELETED);

  private final StoreReader<Znode> znodes;
  private final StoreReader<KeyValue> keys =
      new StoreReader<>(KeptVersions.NONE.keys(), KeyCodec::readKeyValue);

  KeptCheckpointCodec(ValueCodec.ZnodeReader znodeReader) {
    znodes = new StoreReader<>(KeptVersions.NONE.znodes(), (name, in) -> znodeReader.read(in));
  }

  static boolean isKeptEntry(byte[] key) {
    return key.length > 0 && (key[0] == ZNODE_PREFIX || key[0] == KEY_PREFIX);
  }

  static ByteWriter encodeHeader(KeptVersions kept) {
    ByteWriter out =
        new ByteWriter(24).writeSigned(kept.lastPurgeZxid()).writeFixed64(kept.digest());
    if (kept.usesLevel6()) {
      for (Coverage coverage : List.of(kept.znodes().coverage(), kept.keys().coverage())) {
        writeMarks(out, coverage.starts());
        writeMarks(out, coverage.gaps());
      }
      writePurges(out, kept.purges());
      out.writeSigned(kept.promotionZxid());
    }
    return out;
  }

  private static void writeMarks(ByteWriter out, List<Coverage.Mark> marks) {
    out.writeVarint(marks.size());
    for (Coverage.Mark mark : marks) {
      out.writeBytes(mark.prefix())
          .writeSigned(mark.position())
          .writeSigned(mark.zxid())
          .writeSigned(mark.timeMs());
    }
  }

  private static void writePurges(ByteWriter out, List<PurgeRecord> purges) {
    out.writeVarint(purges.size());
    for (PurgeRecord purge : purges) {
      switch (purge) {
        case PurgeRecord.OfZnodes(long zxid, ZPath root) ->
            ValueCodec.write(out.writeByte(1).writeSigned(zxid), root);
        case PurgeRecord.OfKeys(long zxid, KeyRange range) ->
            out.writeByte(0)
                .writeSigned(zxid)
                .writeBytes(range.from())
                .writeBytes(range.end().orElse(null));
      }
    }
  }

  /** Puts and removes the differences in {@code sink}, in key order. */
  static void write(KeptVersions kept, KeptVersions since, CheckpointCodec.Sink sink) {
    write(ZNODE_PREFIX, kept.znodes(), since.znodes(), ValueCodec::write, sink);
    write(KEY_PREFIX, kept.keys(), since.keys(), KeyCodec::write, sink);
  }

  private static <V> void write(
      byte prefix,
      VersionStore<V> store,
      VersionStore<V> since,
      BiConsumer<ByteWriter, V> valueWriter,
      CheckpointCodec.Sink sink) {
    store
        .timelines()
        .diff(
            since.timelines(),
            (name, before, after) -> {
              TreeMap<Long, KeptVersion<V>> stored = byPosition(before);
              TreeMap<Long, KeptVersion<V>> current = byPosition(after);
              var positions = new TreeMap<>(stored);
              positions.putAll(current);
              for (long position : positions.keySet()) {
                KeptVersion<V> version = current.get(position);
                if (after == null || version == null) {
                  sink.remove(CheckpointCodec.ZNODES, encodeKey(prefix, name, position));
                } else if (version != stored.get(position)) {
                  byte[] key = encodeKey(prefix, name, position);
                  ByteWriter value = encode(after.firstCreated(), version, valueWriter);
                  sink.put(CheckpointCodec.ZNODES, key, value.finishWithChecksum(key));
                }
              }
            });
  }

  private static <V> TreeMap<Long, KeptVersion<V>> byPosition(@Nullable Timeline<V> timeline) {
    var versions = new TreeMap<Long, KeptVersion<V>>();
    if (timeline != null) {
      timeline.versions().forEach(version -> versions.put(version.position(), version));
    }
    return versions;
  }

  /**
   * Encodes a key that sorts by name, then by position. A zero byte of the name is followed by 1,
   * and the name ends in 2 zero bytes.
   */
  private static byte[] encodeKey(byte prefix, Bytes name, long position) {
    var out = new ByteWriter(name.size() + 16).writeByte(prefix);
    for (byte b : name.backingArray()) {
      out.writeByte(b);
      if (b == 0) {
        out.writeByte(1);
      }
    }
    return out.writeByte(0).writeByte(0).writeFixed64(position).toArray();
  }

  private static <V> ByteWriter encode(
      long firstCreated, KeptVersion<V> version, BiConsumer<ByteWriter, V> valueWriter) {
    ChangedBy changedBy = version.changedBy();
    var out =
        new ByteWriter(128)
            .writeSigned(firstCreated)
            .writeSigned(version.zxid())
            .writeSigned(version.timeMs())
            .writeByte(KINDS.indexOf(version.kind()))
            .writeByte(changedBy == null ? 0 : 1);
    if (changedBy != null) {
      ValueCodec.write(out, changedBy.identity());
      out.writeFixed64(changedBy.sessionId());
    }
    V value = version.value();
    if (value != null) {
      valueWriter.accept(out, value);
    }
    return out;
  }

  // Reading

  void readEntry(byte[] key, ByteReader in) throws MalformedException {
    ByteReader keyReader = ByteReader.wrap(key, 1, key.length);
    var name = new ByteWriter(key.length);
    for (int b = keyReader.readByte();
        b != 0 || keyReader.readBoolean();
        b = keyReader.readByte()) {
      name.writeByte(b);
    }
    long position = keyReader.readFixed64();
    keyReader.expectEnd();
    (key[0] == ZNODE_PREFIX ? znodes : keys).read(Bytes.wrap(name.toArray()), position, in);
  }

  /**
   * Builds the kept versions from the entries read so far and verifies them against the header.
   *
   * @param header as written by {@link #encodeHeader}
   */
  KeptVersions build(ByteReader header) throws MalformedException {
    long lastPurgeZxid = header.readSigned();
    long digest = header.readFixed64();
    KeptVersions kept =
        header.isAtEnd()
            ? new KeptVersions(znodes.finish(), keys.finish(), lastPurgeZxid)
            : new KeptVersions(
                znodes.finish().withCoverage(new Coverage(readMarks(header), readMarks(header))),
                keys.finish().withCoverage(new Coverage(readMarks(header), readMarks(header))),
                lastPurgeZxid,
                readPurges(header),
                header.readSigned());
    if (kept.digest() != digest) {
      throw new MalformedException("the kept versions do not match the digest in the header");
    }
    header.expectEnd();
    return kept;
  }

  private static List<Coverage.Mark> readMarks(ByteReader in) throws MalformedException {
    var marks = new ArrayList<Coverage.Mark>();
    for (int left = in.readCount(); left > 0; left--) {
      marks.add(
          new Coverage.Mark(
              ValueCodec.readRequiredBytes(in), in.readSigned(), in.readSigned(), in.readSigned()));
    }
    return marks;
  }

  private static List<PurgeRecord> readPurges(ByteReader in) throws MalformedException {
    var purges = new ArrayList<PurgeRecord>();
    for (int left = in.readCount(); left > 0; left--) {
      purges.add(
          in.readBoolean()
              ? new PurgeRecord.OfZnodes(in.readSigned(), ValueCodec.readPath(in))
              : new PurgeRecord.OfKeys(
                  in.readSigned(),
                  new KeyRange(
                      ValueCodec.readRequiredBytes(in), Optional.ofNullable(in.readBytes()))));
    }
    return purges;
  }

  @FunctionalInterface
  private interface ValueReader<V> {
    V read(Bytes name, ByteReader in) throws MalformedException;
  }

  /** Collects consecutive entries with the same name into a timeline. */
  private static final class StoreReader<V> {
    private final ValueReader<V> valueReader;
    private final List<KeptVersion<V>> versions = new ArrayList<>();
    private VersionStore<V> store;
    private Bytes currentName = Bytes.EMPTY;
    private long firstCreated;

    StoreReader(VersionStore<V> empty, ValueReader<V> valueReader) {
      this.store = empty;
      this.valueReader = valueReader;
    }

    void read(Bytes name, long position, ByteReader in) throws MalformedException {
      if (!name.equals(currentName)) {
        finish();
        currentName = name;
      }
      firstCreated = in.readSigned();
      long zxid = in.readSigned();
      long timeMs = in.readSigned();
      int kind = in.readByte();
      if (kind >= KINDS.size()) {
        throw new MalformedException("unknown kind of kept version " + kind);
      }
      ChangedBy changedBy =
          in.readBoolean() ? new ChangedBy(ValueCodec.readIdentity(in), in.readFixed64()) : null;
      V value = in.isAtEnd() ? null : valueReader.read(name, in);
      versions.add(new KeptVersion<>(position, zxid, timeMs, changedBy, KINDS.get(kind), value));
    }

    VersionStore<V> finish() {
      if (!versions.isEmpty()) {
        store = store.with(currentName, new Timeline<>(firstCreated, versions));
        versions.clear();
      }
      return store;
    }
  }
}
