package io.quorate.backup;

import io.quorate.storage.encryption.FileCipher;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.LongSupplier;

/**
 * Records which bytes each sync wrote and which bytes were damaged, without parsing any file. A
 * sync whose bytes are intact is evidence of its writes, even if earlier damage makes them
 * unreachable.
 */
final class SyncLedger {
  private final Map<String, File> files = new HashMap<>();

  /** The bytes from {@code begin} to {@code end} show the log up to {@code index}. */
  private record Sync(long begin, long end, long index) {}

  private static final class File {
    final List<Sync> syncs = new ArrayList<>();

    /** Without these first bytes, an encrypted file shows nothing. */
    int headerBytes;

    boolean hasLostHeader;

    long visibleIndex() {
      return hasLostHeader || syncs.isEmpty() ? 0 : syncs.getLast().index;
    }
  }

  /** Returns the highest log index that a reader can still find evidence of. */
  long visibleIndex() {
    return files.values().stream().mapToLong(File::visibleIndex).max().orElse(0);
  }

  /** Returns what {@link #visibleIndex} would be if one more byte were damaged. */
  long visibleIndexWithout(String fileKey, long offset) {
    File file = files.get(fileKey);
    if (file == null) {
      return visibleIndex();
    }
    var copy = new File();
    copy.syncs.addAll(file.syncs);
    copy.headerBytes = file.headerBytes;
    copy.hasLostHeader = file.hasLostHeader;
    files.put(fileKey, copy);
    onDamaged(fileKey, offset, offset + 1);
    long index = visibleIndex();
    files.put(fileKey, file);
    return index;
  }

  void onDamaged(String fileKey, long begin, long end) {
    File file = files.get(fileKey);
    if (file != null) {
      file.syncs.removeIf(sync -> sync.begin < end && begin < sync.end);
      file.hasLostHeader |= begin < file.headerBytes;
    }
  }

  /** Returns whether a file was created, and its deletion has not begun. */
  boolean isLive(String fileKey) {
    return files.containsKey(fileKey);
  }

  void onDeleted(String fileKey) {
    files.remove(fileKey);
  }

  /**
   * @param folder the prefix of the keys of the store's files
   * @param appliedIndex supplies the log index that a sync reaches
   */
  ArchiveStore observe(ArchiveStore store, String folder, LongSupplier appliedIndex) {
    return new ArchiveStore() {
      @Override
      public void write(ArchiveFileName name, Contents contents) throws IOException {
        File rewritten = files.get(folder + name.name());
        if (rewritten != null && !name.isBackup()) { // frames and offsets change
          long index = rewritten.visibleIndex();
          rewritten.syncs.clear();
          rewritten.syncs.add(new Sync(0, Long.MAX_VALUE, index));
        }
        store.write(name, contents);
        if (name.isBackup()) { // its name is the evidence, so no damage to its bytes hides it
          var backup = new File();
          backup.syncs.add(new Sync(0, 0, name.index()));
          files.put(folder + name.name(), backup);
        }
      }

      @Override
      public AppendableFile createAppendable(ArchiveFileName name) throws IOException {
        var file = new File();
        files.put(folder + name.name(), file);
        return observe(store.createAppendable(name), file, appliedIndex);
      }

      @Override
      public void delete(ArchiveFileName name) throws IOException {
        onDeleted(folder + name.name());
        store.delete(name);
      }

      @Override
      public SortedMap<ArchiveFileName, Long> list() throws IOException {
        return store.list();
      }

      @Override
      public boolean mayHideOldCopy(ArchiveFileName name) {
        return store.mayHideOldCopy(name);
      }

      @Override
      public InputStream read(ArchiveFileName name) throws IOException {
        return store.read(name);
      }

      @Override
      public byte[] readHead(ArchiveFileName name, int length) throws IOException {
        return store.readHead(name, length);
      }

      @Override
      public long availableBytes(long reservedBytes) throws IOException {
        return store.availableBytes(reservedBytes);
      }

      @Override
      public void close() throws IOException {
        store.close();
      }
    };
  }

  private static ArchiveStore.AppendableFile observe(
      ArchiveStore.AppendableFile real, File file, LongSupplier appliedIndex) {
    return new ArchiveStore.AppendableFile() {
      private long syncedBytes;

      @Override
      public void append(byte[] bytes) throws IOException {
        if (sizeBytes() == 0 && FileCipher.isEncrypted(bytes)) {
          file.headerBytes = FileCipher.HEADER_BYTES;
        }
        real.append(bytes);
      }

      @Override
      public void force() throws IOException {
        real.force();
        file.syncs.add(new Sync(syncedBytes, sizeBytes(), appliedIndex.getAsLong()));
        syncedBytes = sizeBytes();
      }

      @Override
      public long sizeBytes() {
        return real.sizeBytes();
      }

      @Override
      public void close() throws IOException {
        real.close();
      }
    };
  }
}
