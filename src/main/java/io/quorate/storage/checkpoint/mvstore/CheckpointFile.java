package io.quorate.storage.checkpoint.mvstore;

import io.quorate.storage.checkpoint.CheckpointStore;
import io.quorate.storage.checkpoint.CheckpointStore.Meta;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.EncryptionKey;
import io.quorate.storage.encryption.FileCipher;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.zip.CRC32C;
import org.h2.mvstore.DataUtils;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.MVStoreException;
import org.jspecify.annotations.Nullable;

/**
 * An append-only MVStore file that holds checkpoints. Not thread-safe.
 *
 * <p>MVStore's space reuse is disabled, because it may overwrite pages of an older version before
 * the newer version is known to be durable. Truncating the file to its length after a {@link
 * #commit} restores that version.
 */
final class CheckpointFile implements AutoCloseable {
  private static final int FORMAT = 1;

  /** The format of a file with fragmented values. Releases that know only format 1 reject it. */
  private static final int FORMAT_WITH_FRAGMENTS = 2;

  private static final int CRC_BYTES = 4;
  private static final String META_MAP = "image";
  private static final byte[] META_KEY = {0};
  private static final int PAGE_BYTES = 4096;

  /** The unit of a chunk's offset and length in an MVStore file. */
  private static final int BLOCK_BYTES = 4096;

  private static final int HEADER_BYTES = 2 * BLOCK_BYTES;

  /**
   * Values longer than this are split into fragments. MVStore holds 3 copies of a value in memory
   * while writing it, and one session expiry can delete tens of megabytes, which form a single
   * history entry.
   */
  private static final int MAX_UNFRAGMENTED_BYTES = 4 << 20;

  /** Small enough for the GC to pack fragments tightly. Earlier releases wrote 4 MB. */
  private static final int FRAGMENT_BYTES = 60 << 10;

  private static final int MAX_UNSAVED_FRAGMENT_BYTES = 2 << 20;

  /**
   * The name suffix of the map that holds another map's fragments, keyed by key and fragment
   * number.
   */
  private static final String FRAGMENTS_SUFFIX = ".pieces";

  /**
   * The placeholder for a fragmented value. Any real value is longer, because it has a checksum.
   */
  private static final byte[] FRAGMENTED_MARKER = {0};

  private final Path path;
  private final CheckpointThrottle throttle;
  private final @Nullable FileCipher cipher;
  private final MVStore store;
  private final Map<String, MVMap<byte[], byte[]>> openMaps = new HashMap<>();
  private final SortedMap<String, Totals> totals = new TreeMap<>();
  private @Nullable Meta meta;
  private @Nullable IOException corruptBlock;

  private CheckpointFile(Path path, CheckpointThrottle throttle, @Nullable FileCipher cipher) {
    this.path = path;
    this.throttle = throttle;
    this.cipher = cipher;
    MVStore.Builder builder =
        new MVStore.Builder()
            .autoCommitDisabled()
            .autoCommitBufferSize(0)
            .autoCompactFillRate(0)
            .pageSplitSize(PAGE_BYTES)
            .cacheSize(1); // in MB; keys are accessed in order, so pages are rarely reread
    this.store =
        cipher == null
            ? builder.fileName(path.toString()).open()
            : EncryptedChannel.openStore(builder, path, cipher, error -> corruptBlock = error);
    store.setReuseSpace(false);
    store.setRetentionTime(Integer.MAX_VALUE);
    store.setVersionsToKeep(0);
  }

  static CheckpointFile create(Path path, CheckpointThrottle throttle) throws IOException {
    return create(path, throttle, null);
  }

  /** Creates a file under {@code key}, or in plain text if it is null. */
  static CheckpointFile create(Path path, CheckpointThrottle throttle, @Nullable EncryptionKey key)
      throws IOException {
    Files.deleteIfExists(path);
    FileCipher cipher = key == null ? null : FileCipher.create(key);
    try (FileChannel file =
        OwnerOnlyFiles.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      if (cipher != null) {
        Channels.newOutputStream(file)
            .write(Arrays.copyOf(cipher.header(), EncryptedChannel.BLOCK_BYTES));
      }
    }
    return new CheckpointFile(path, throttle, cipher);
  }

  /** Returns the cipher of an existing file, or null if it is in plain text. */
  private static @Nullable FileCipher cipherOf(Path path, Encryption encryption)
      throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] head = in.readNBytes(FileCipher.HEADER_BYTES);
      return FileCipher.isEncrypted(head)
          ? FileCipher.open(head, encryption, path.toString())
          : null;
    }
  }

  /**
   * Opens the checkpoint that was committed when the file had {@code lengthBytes} bytes, and
   * truncates anything after it.
   */
  static CheckpointFile open(
      Path path, long lengthBytes, CheckpointThrottle throttle, Encryption encryption)
      throws IOException {
    FileCipher cipher;
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
      cipher = cipherOf(path, encryption); // a wrong key must fail before the truncation
      if (file.size() < lengthBytes) {
        throw new IOException("the file has " + file.size() + " bytes, expected " + lengthBytes);
      }
      file.truncate(lengthBytes);
      file.force(true); // without a marker, the last process may have ended before its fsync
    }
    var checkpoint = new CheckpointFile(path, throttle, cipher);
    try {
      byte[] encodedMeta = checkpoint.map(META_MAP).get(META_KEY);
      if (encodedMeta == null) {
        throw checkpoint.missingCheckpoint("the file contains no committed checkpoint");
      }
      checkpoint.decode(verifyAndStripChecksum(META_KEY, encodedMeta));
      return checkpoint;
    } catch (IOException | RuntimeException e) {
      checkpoint.close();
      throw e;
    }
  }

  /**
   * Returns the file's length after its last {@link #commit}, or 0 if it has none. Only a commit
   * writes the metadata page, so the commit ends where that page's chunk ends.
   */
  static long committedBytes(Path path, CheckpointThrottle throttle, Encryption encryption)
      throws IOException {
    if (Files.size(path) < HEADER_BYTES) {
      return 0;
    }
    FileCipher cipher = cipherOf(path, encryption);
    if (cipher != null && Files.size(path) < EncryptedChannel.physicalOffset(HEADER_BYTES)) {
      return 0;
    }
    try (var file = new CheckpointFile(path, throttle, cipher)) {
      if (!file.store.hasMap(META_MAP)) {
        return 0;
      }
      int id = DataUtils.getPageChunkId(file.map(META_MAP).getRootPage().getPos());
      String chunkLayout =
          file.store.getLayoutMap().get(DataUtils.LAYOUT_CHUNK + Integer.toHexString(id));
      if (chunkLayout == null) {
        return Files.size(path); // the last chunk: only a later chunk records its location
      }
      Map<String, String> chunk = DataUtils.parseMap(chunkLayout);
      long end =
          BLOCK_BYTES
              * (DataUtils.parseHexLong(chunk.get("block"))
                  + DataUtils.parseHexLong(chunk.get("len")));
      return cipher == null ? end : EncryptedChannel.physicalOffset(end);
    } catch (MVStoreException e) {
      if (e.getErrorCode() == DataUtils.ERROR_FILE_CORRUPT) {
        return 0; // a crash left the first chunk incomplete
      }
      throw e;
    }
  }

  /**
   * Returns the error for a file without the expected checkpoint. MVStore silently opens an older
   * version if a chunk is unreadable, so a block that failed authentication is given as the cause.
   */
  IOException missingCheckpoint(String message) {
    return new IOException(message, corruptBlock);
  }

  Path path() {
    return path;
  }

  long keyId() {
    return cipher == null ? EncryptionKey.PLAIN_TEXT : cipher.keyId();
  }

  Meta meta() {
    if (meta == null) {
      throw new IllegalStateException("no committed checkpoint in " + path);
    }
    return meta;
  }

  void put(String map, byte[] key, byte[] value) throws IOException {
    if (value.length > MAX_UNFRAGMENTED_BYTES) {
      putStreamed(map, key, chunks -> chunks.accept(ByteBuffer.wrap(value)));
      return;
    }
    // Remove first, because MVStore splits a page on insert but not when a value grows: 40 small
    // values that grew to 1 MB each would be rewritten as a single page again and again.
    if (value.length > PAGE_BYTES) {
      remove(map, key);
    }
    releaseValue(map, key, map(map).put(key, appendChecksum(key, value)));
    addToTotals(map, 1, key.length + value.length + CRC_BYTES);
  }

  void putStreamed(String map, byte[] key, CheckpointStore.Content value) throws IOException {
    remove(map, key);
    var fragments = new FragmentWriter(map, key);
    try {
      value.writeTo(fragments::write);
    } catch (UncheckedIOException e) {
      throw Objects.requireNonNull(e.getCause());
    }
    fragments.finish();
  }

  /** Splits one value into fragments. A value that turns out to be short is stored whole. */
  private final class FragmentWriter {
    private final String map;
    private final byte[] key;
    private final Queue<ByteBuffer> unwritten = new ArrayDeque<>();
    private ByteBuffer last = ByteBuffer.allocate(0);
    private int writtenCount;
    private long sizeBytes;

    FragmentWriter(String map, byte[] key) {
      this.map = map;
      this.key = key;
    }

    void write(ByteBuffer chunk) {
      while (chunk.hasRemaining()) {
        if (!last.hasRemaining()) {
          startFragment();
        }
        int length = Math.min(chunk.remaining(), last.remaining());
        last.put(chunk.slice(chunk.position(), length));
        chunk.position(chunk.position() + length);
        sizeBytes += length;
      }
    }

    private void startFragment() {
      if (sizeBytes > MAX_UNFRAGMENTED_BYTES) {
        try {
          putUnwritten();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      last = ByteBuffer.allocate(FRAGMENT_BYTES);
      unwritten.add(last);
    }

    private void putUnwritten() throws IOException {
      while (!unwritten.isEmpty()) {
        ByteBuffer fragment = unwritten.remove();
        putFragment(map, key, writtenCount++, Arrays.copyOf(fragment.array(), fragment.position()));
      }
    }

    void finish() throws IOException {
      if (sizeBytes > MAX_UNFRAGMENTED_BYTES) {
        putUnwritten();
        map(map).put(key, FRAGMENTED_MARKER);
        addToTotals(map, 1, key.length + sizeBytes + CRC_BYTES);
      } else {
        ByteBuffer whole = ByteBuffer.allocate((int) sizeBytes);
        unwritten.forEach(fragment -> whole.put(fragment.flip()));
        put(map, key, whole.array());
      }
    }
  }

  void remove(String map, byte[] key) {
    releaseValue(map, key, map(map).remove(key));
  }

  /** Subtracts a replaced or removed value from the totals, and deletes its fragments. */
  private void releaseValue(String map, byte[] key, byte @Nullable [] oldValue) {
    if (oldValue == null) {
      return;
    }
    long bytes = oldValue.length;
    if (isFragmented(oldValue)) {
      bytes = CRC_BYTES;
      for (int i = 0; ; i++) {
        byte[] fragment = map(map + FRAGMENTS_SUFFIX).remove(fragmentKey(key, i));
        if (fragment == null) {
          break;
        }
        bytes += fragment.length - CRC_BYTES;
      }
    }
    addToTotals(map, -1, -key.length - bytes);
  }

  void clear(String map) {
    map(map).clear();
    if (hasFragments(map)) {
      map(map + FRAGMENTS_SUFFIX).clear();
    }
    totals.remove(map);
  }

  private static boolean isFragmented(byte[] value) {
    return value.length < CRC_BYTES;
  }

  private static byte[] fragmentKey(byte[] key, int number) {
    return ByteBuffer.allocate(key.length + Integer.BYTES).put(key).putInt(number).array();
  }

  private void putFragment(String map, byte[] key, int number, byte[] fragment) throws IOException {
    byte[] fragmentKey = fragmentKey(key, number);
    map(map + FRAGMENTS_SUFFIX).put(fragmentKey, appendChecksum(fragmentKey, fragment));
    if (unsavedBytes() > MAX_UNSAVED_FRAGMENT_BYTES) {
      flush();
    }
  }

  /** Returns the fragment with the given number, or null past the last one. */
  private byte @Nullable [] readFragment(String map, byte[] key, int number) throws IOException {
    byte[] fragmentKey = fragmentKey(key, number);
    byte[] stored = map(map + FRAGMENTS_SUFFIX).get(fragmentKey);
    return stored == null ? null : verifyAndStripChecksum(fragmentKey, stored);
  }

  private Queue<byte[]> readFragments(String map, byte[] key) throws IOException {
    var fragments = new ArrayDeque<byte[]>();
    byte[] fragment;
    while ((fragment = readFragment(map, key, fragments.size())) != null) {
      fragments.add(fragment);
    }
    return fragments;
  }

  private boolean hasFragments(String map) {
    return store.hasMap(mapName(map + FRAGMENTS_SUFFIX)) && !map(map + FRAGMENTS_SUFFIX).isEmpty();
  }

  private static String mapName(String map) {
    return map.equals(META_MAP) ? map : "map." + map;
  }

  void readChunked(
      String map,
      BiConsumer<byte[], byte[]> entries,
      BiConsumer<byte[], Queue<byte[]>> largeEntries)
      throws IOException {
    Totals total = totals.getOrDefault(map, Totals.NONE);
    long count =
        ParallelScan.scan(
            map(map),
            total.bytes,
            ParallelScan.threadsFor(total.entries, total.bytes),
            (key, value) -> {
              if (isFragmented(value)) {
                largeEntries.accept(key, readFragments(map, key));
              } else {
                entries.accept(key, verifyAndStripChecksum(key, value));
              }
            });
    long expected = total.entries;
    if (count != expected) {
      throw new IOException("map " + map + " has " + count + " entries, expected " + expected);
    }
  }

  /** Returns the total size of the keys and values. */
  long dataBytes() {
    return totals.values().stream().mapToLong(t -> t.bytes - CRC_BYTES * t.entries).sum();
  }

  /** Checks the checksum of every entry, in constant memory. */
  void verify() throws IOException {
    for (String map : totals.keySet()) {
      var cursor = map(map).cursor(null);
      while (cursor.hasNext()) {
        byte[] key = cursor.next();
        if (isFragmented(cursor.getValue())) {
          for (int i = 0; readFragment(map, key, i) != null; i++) {}
        } else {
          verifyAndStripChecksum(key, cursor.getValue());
        }
      }
    }
  }

  /**
   * Copies all entries, committed or not, flushing whenever about {@code maxUnsavedBytes} are
   * buffered.
   */
  void copyTo(CheckpointFile target, long maxUnsavedBytes) throws IOException {
    for (String map : totals.keySet()) {
      var cursor = map(map).cursor(null);
      while (cursor.hasNext()) {
        byte[] key = cursor.next();
        byte[] value = cursor.getValue();
        if (isFragmented(value)) {
          copyFragments(map, key, target);
        } else {
          target.put(map, key, verifyAndStripChecksum(key, value));
        }
        if (target.unsavedBytes() > maxUnsavedBytes) {
          target.flush();
        }
      }
    }
  }

  private void copyFragments(String map, byte[] key, CheckpointFile target) throws IOException {
    long bytes = 0;
    byte[] fragment;
    for (int i = 0; (fragment = readFragment(map, key, i)) != null; i++) {
      target.putFragment(map, key, i, fragment);
      bytes += fragment.length;
    }
    target.map(map).put(key, FRAGMENTED_MARKER);
    target.addToTotals(map, 1, key.length + bytes + CRC_BYTES);
  }

  /** Returns the estimated heap usage of the changes that are not on disk yet. */
  long unsavedBytes() {
    return store.getUnsavedMemory();
  }

  /** Writes and syncs all changes, without committing a checkpoint. */
  void flush() throws IOException {
    long lengthBefore = lengthBytes();
    store.commit();
    store.sync();
    throttle.onWritten(lengthBytes() - lengthBefore);
  }

  /** Writes and syncs a checkpoint. Afterwards, {@link #lengthBytes} identifies it. */
  void commit(Meta newMeta) throws IOException {
    map(META_MAP).put(META_KEY, appendChecksum(META_KEY, encode(newMeta)));
    flush();
    meta = newMeta;
  }

  long lengthBytes() throws IOException {
    return Files.size(path);
  }

  /** Returns the approximate size that the file would have after compaction. */
  long liveBytes() {
    return totals.values().stream().mapToLong(t -> t.bytes + 4 * t.entries).sum();
  }

  /** Closes without writing anything. */
  @Override
  public void close() {
    store.closeImmediately();
  }

  private MVMap<byte[], byte[]> map(String name) {
    return openMaps.computeIfAbsent(
        name,
        n ->
            store.openMap(
                mapName(n),
                new MVMap.Builder<byte[], byte[]>()
                    .keyType(ExactBytesType.INSTANCE)
                    .valueType(ExactBytesType.INSTANCE)));
  }

  private void addToTotals(String map, long entries, long bytes) {
    totals.merge(map, new Totals(entries, bytes), Totals::plus);
  }

  // MVStore validates the framing of the pages that it reads but not every byte, so each value
  // carries its own checksum.
  private static byte[] appendChecksum(byte[] key, byte[] value) {
    byte[] stored = Arrays.copyOf(value, value.length + CRC_BYTES);
    int crc = crc(key, value, value.length);
    for (int i = 0; i < CRC_BYTES; i++) {
      stored[value.length + i] = (byte) (crc >>> 8 * i);
    }
    return stored;
  }

  private static byte[] verifyAndStripChecksum(byte[] key, byte[] stored) throws IOException {
    int length = stored.length - CRC_BYTES;
    if (length < 0) {
      throw new IOException("an entry is shorter than its checksum");
    }
    int crc = crc(key, stored, length);
    for (int i = 0; i < CRC_BYTES; i++) {
      if (stored[length + i] != (byte) (crc >>> 8 * i)) {
        throw new IOException("checksum mismatch in an entry");
      }
    }
    return Arrays.copyOf(stored, length);
  }

  private static int crc(byte[] key, byte[] value, int length) {
    var crc = new CRC32C();
    crc.update(key, 0, key.length);
    crc.update(value, 0, length);
    return (int) crc.getValue();
  }

  private byte[] encode(Meta newMeta) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var out = new DataOutputStream(bytes);
    boolean isFragmented = totals.keySet().stream().anyMatch(this::hasFragments);
    out.writeInt(isFragmented ? FORMAT_WITH_FRAGMENTS : FORMAT);
    out.writeLong(newMeta.index());
    writeBytes(out, newMeta.logMeta());
    out.writeInt(newMeta.header().size());
    for (var entry : newMeta.header().entrySet()) {
      out.writeUTF(entry.getKey());
      writeBytes(out, entry.getValue());
    }
    out.writeInt(totals.size());
    for (var entry : totals.entrySet()) {
      out.writeUTF(entry.getKey());
      out.writeLong(entry.getValue().entries);
      out.writeLong(entry.getValue().bytes);
    }
    return bytes.toByteArray();
  }

  private void decode(byte[] bytes) throws IOException {
    var in = new DataInputStream(new ByteArrayInputStream(bytes));
    int format = in.readInt();
    if (format < FORMAT || format > FORMAT_WITH_FRAGMENTS) {
      throw new IOException(
          "unsupported checkpoint format "
              + format
              + "; this version supports formats up to "
              + FORMAT_WITH_FRAGMENTS);
    }
    long index = in.readLong();
    byte[] logMeta = readBytes(in);
    var header = new TreeMap<String, byte[]>();
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      header.put(in.readUTF(), readBytes(in));
    }
    for (int remaining = in.readInt(); remaining > 0; remaining--) {
      totals.put(in.readUTF(), new Totals(in.readLong(), in.readLong()));
    }
    meta = new Meta(index, logMeta, header);
  }

  private static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static byte[] readBytes(DataInputStream in) throws IOException {
    byte[] bytes = new byte[in.readInt()];
    in.readFully(bytes);
    return bytes;
  }

  /** The number of entries in a map, and their total size. */
  private record Totals(long entries, long bytes) {
    static final Totals NONE = new Totals(0, 0);

    Totals plus(Totals other) {
      return new Totals(entries + other.entries, bytes + other.bytes);
    }
  }
}
