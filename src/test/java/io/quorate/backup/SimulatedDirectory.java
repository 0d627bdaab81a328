package io.quorate.backup;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/** Behaves like {@link DirectoryArchiveStore} on a disk where a failed sync tears its write. */
final class SimulatedDirectory extends SimulatedStorage {
  private final Random random;

  boolean isFull;

  SimulatedDirectory(Random random) {
    this.random = random;
  }

  @Override
  public ArchiveStore open(String clusterId, int member, Path dataDir) throws IOException {
    beforeRequest.run();
    return new Store(clusterId + "/member-" + member);
  }

  @Override
  public List<MemberSource> sources() {
    return objects.keySet().stream()
        .map(SimulatedStorage::parentOf)
        .distinct()
        .map(folder -> new MemberSource(new Store(folder), parentOf(folder)))
        .toList();
  }

  @Override
  public String toString() {
    return "directory";
  }

  private final class Store implements ArchiveStore {
    private final String folder;

    Store(String folder) {
      this.folder = folder + "/";
    }

    @Override
    public SortedMap<ArchiveFileName, Long> list() throws IOException {
      beforeRequest.run();
      var sizes = new TreeMap<ArchiveFileName, Long>();
      objectsUnder(folder)
          .forEach(
              (key, bytes) ->
                  sizes.put(
                      ArchiveFileName.parse(key.substring(folder.length())).orElseThrow(),
                      (long) bytes.length));
      return sizes;
    }

    @Override
    public InputStream read(ArchiveFileName file) throws IOException {
      beforeRequest.run();
      byte[] bytes = objects.get(folder + file.name());
      if (bytes == null) {
        throw new NoSuchFileException(folder + file.name());
      }
      return new ByteArrayInputStream(bytes);
    }

    @Override
    public void write(ArchiveFileName file, Contents contents) throws IOException {
      var out = new ByteArrayOutputStream();
      contents.writeTo(out);
      beforeRequest.run();
      objects.put(folder + file.name(), out.toByteArray());
      afterChange.run();
    }

    @Override
    public AppendableFile createAppendable(ArchiveFileName file) throws IOException {
      write(file, out -> {});
      return new Appendable(folder + file.name());
    }

    @Override
    public void delete(ArchiveFileName file) throws IOException {
      beforeRequest.run();
      objects.remove(folder + file.name());
      afterChange.run();
    }

    @Override
    public long availableBytes(long reservedBytes) {
      return isFull ? 0 : Long.MAX_VALUE;
    }

    @Override
    public String toString() {
      return parentOf(folder);
    }

    @Override
    public void close() {}
  }

  private final class Appendable implements ArchiveStore.AppendableFile {
    private final String key;
    private final ByteArrayOutputStream unsynced = new ByteArrayOutputStream();
    private int syncedBytes;

    Appendable(String key) {
      this.key = key;
    }

    @Override
    public void append(byte[] bytes) {
      unsynced.writeBytes(bytes);
    }

    @Override
    public void force() throws IOException {
      try {
        beforeRequest.run();
      } catch (IOException e) {
        store(random.nextInt(unsynced.size() + 1));
        throw e;
      }
      store(unsynced.size());
      syncedBytes += unsynced.size();
      unsynced.reset();
      afterChange.run();
    }

    /** Writes to a deleted file are lost, and those to a truncated one leave a hole. */
    private void store(int length) {
      objects.computeIfPresent(
          key,
          (name, old) -> {
            byte[] bytes = Arrays.copyOf(old, syncedBytes + length);
            System.arraycopy(unsynced.toByteArray(), 0, bytes, syncedBytes, length);
            return bytes;
          });
    }

    @Override
    public long sizeBytes() {
      return syncedBytes + unsynced.size();
    }

    @Override
    public void close() {}
  }
}
