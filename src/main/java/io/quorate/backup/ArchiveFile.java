package io.quorate.backup;

import io.quorate.backup.ArchiveLocation.MemberSource;
import io.quorate.backup.ChangesFile.ChangeRecord;
import io.quorate.state.codec.CorruptSnapshotException;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** A listed file of one member's archive, for a reader that does not own the archive. */
record ArchiveFile(ArchiveStore store, ArchiveFileName name) {

  /**
   * Returns the member archives at a location, by cluster.
   *
   * @throws IOException if there is none
   */
  static SortedMap<String, List<ArchiveStore>> storesByCluster(
      ArchiveLocation location, Encryption encryption) throws IOException {
    var clusters = new TreeMap<String, List<ArchiveStore>>();
    for (MemberSource source : location.sources()) {
      clusters
          .computeIfAbsent(source.cluster(), cluster -> new ArrayList<>())
          .add(new EncryptedArchiveStore(source.store(), encryption));
    }
    if (clusters.isEmpty()) {
      throw new IOException(location + " contains no archive");
    }
    return clusters;
  }

  /** Lists the files store by store, each in sort order. */
  static List<ArchiveFile> listAll(List<ArchiveStore> stores) throws IOException {
    var files = new ArrayList<ArchiveFile>();
    for (ArchiveStore store : stores) {
      store.list().keySet().forEach(name -> files.add(new ArchiveFile(store, name)));
    }
    return files;
  }

  /** Consumes a file from its start. */
  interface Decoder<T> {
    T decode(InputStream in) throws IOException;
  }

  /**
   * Reads the file. A first failure is retried, because the archiving member may have re-encrypted
   * the file meanwhile.
   */
  <T> T read(Decoder<T> decoder) throws IOException {
    try (InputStream in = store.read(name)) {
      return decoder.decode(in);
    } catch (CorruptSnapshotException | NoSuchFileException first) {
      try (InputStream in = store.read(name)) {
        return decoder.decode(in);
      }
    }
  }

  /** Receives a changes file's records, and returns whether to continue. */
  interface Visitor {
    boolean visit(ChangeRecord item) throws IOException;
  }

  /** Passes the records to {@code visitor}. After a retry, it receives the first ones again. */
  void visit(Visitor visitor) throws IOException {
    read(
        in -> {
          var reader = new ChangesFile.Reader(in);
          ChangeRecord item = reader.next();
          if (item instanceof ChangeRecord.SyncPoint header
              && header.point().index() != name.index()) {
            throw new CorruptSnapshotException("its header does not match its name");
          }
          while (item != null && visitor.visit(item)) {
            item = reader.next();
          }
          return this;
        });
  }

  boolean isInSpanOf(ArchiveFile other) {
    return store.equals(other.store) && name.span() == other.name.span();
  }

  /** Describes a failure to read this file, as a sentence without a full stop. */
  String describe(IOException failure) {
    return failure instanceof NoSuchFileException
        ? this + " is missing"
        : this + " cannot be read: " + failure.getMessage();
  }

  @Override
  public String toString() {
    return store + "/" + name.name();
  }
}
