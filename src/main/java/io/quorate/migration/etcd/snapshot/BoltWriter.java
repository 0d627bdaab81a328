package io.quorate.migration.etcd.snapshot;

import static io.quorate.migration.etcd.snapshot.BoltFormat.BUCKET_BYTES;
import static io.quorate.migration.etcd.snapshot.BoltFormat.ELEMENT_BYTES;
import static io.quorate.migration.etcd.snapshot.BoltFormat.META_PAGES;
import static io.quorate.migration.etcd.snapshot.BoltFormat.PAGE_HEADER_BYTES;

import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Writes a bbolt file without free pages, followed by its SHA-256, to a stream. Trees are built
 * bottom-up, with one node per level in memory.
 *
 * <p>The meta pages come first but describe the whole file, so the content is generated twice: once
 * to count the pages and once to write them.
 */
final class BoltWriter {
  private static final int PAGE_BYTES = 4096;

  /** The freelist page of a file whose free pages bbolt finds by a scan, as etcd configures it. */
  private static final long NO_FREELIST = -1;

  /** bbolt's rebalancing requires that a branch has at least 2 children. */
  private static final int MIN_CHILDREN = 2;

  private final OutputStream out;
  private long nextPage = META_PAGES;

  /** Receives the entries of a bucket in ascending key order. */
  @FunctionalInterface
  interface EntrySink {
    void put(Bytes key, Bytes value) throws IOException;
  }

  /** Generates the entries of a bucket; the same ones on every call. */
  @FunctionalInterface
  interface BucketContent {
    void writeTo(EntrySink sink) throws IOException;
  }

  /** A leaf's key and value, or a branch's child page and its first key. */
  private record Element(Bytes key, Bytes value, long child) {
    int sizeBytes() {
      return ELEMENT_BYTES + key.size() + value.size();
    }
  }

  private BoltWriter(OutputStream out) {
    this.out = out;
  }

  /**
   * Writes a file with the given top-level buckets, whose names must be ASCII.
   *
   * @param stream is not closed
   */
  static void write(SortedMap<String, BucketContent> buckets, OutputStream stream)
      throws IOException {
    var dryRun = new BoltWriter(OutputStream.nullOutputStream());
    long rootPage = dryRun.writeBuckets(buckets);
    MessageDigest digest = BoltFormat.newTrailerDigest();
    var out = new DigestOutputStream(stream, digest);
    for (int id = 0; id < META_PAGES; id++) {
      out.write(metaPage(id, rootPage, dryRun.nextPage).array());
    }
    new BoltWriter(out).writeBuckets(buckets);
    stream.write(digest.digest());
  }

  private static ByteBuffer metaPage(int id, long rootPage, long pageCount) {
    ByteBuffer page = newPage(id, BoltFormat.META_PAGE, 0, 1);
    page.putInt(BoltFormat.MAGIC).putInt(BoltFormat.VERSION).putInt(PAGE_BYTES).putInt(0);
    // A transaction writes the meta page whose ID is its own modulo 2.
    page.putLong(rootPage).putLong(0).putLong(NO_FREELIST).putLong(pageCount).putLong(id);
    return page.putLong(BoltFormat.metaChecksum(page));
  }

  private static ByteBuffer newPage(long id, int flags, int count, int pages) {
    return BoltFormat.allocate(pages * PAGE_BYTES)
        .putLong(id)
        .putShort((short) flags)
        .putShort((short) count)
        .putInt(pages - 1);
  }

  /** Returns the root page of the bucket of buckets. */
  private long writeBuckets(SortedMap<String, BucketContent> buckets) throws IOException {
    var root = new Tree(BoltFormat.BUCKET_ELEMENT);
    for (Map.Entry<String, BucketContent> bucket : buckets.entrySet()) {
      var tree = new Tree(0);
      bucket.getValue().writeTo(tree);
      byte[] header = BoltFormat.allocate(BUCKET_BYTES).putLong(tree.finish()).array();
      root.put(Bytes.utf8(bucket.getKey()), Bytes.wrap(header));
    }
    return root.finish();
  }

  /** The tree of one bucket. Level 0 holds the leaves. */
  private final class Tree implements EntrySink {
    private final int elementFlags;
    private final List<Level> levels = new ArrayList<>(List.of(new Level()));

    /** The elements of one level that are not written yet. */
    private static final class Level {
      final List<Element> elements = new ArrayList<>();
      long bytes = PAGE_HEADER_BYTES;
    }

    Tree(int elementFlags) {
      this.elementFlags = elementFlags;
    }

    @Override
    public void put(Bytes key, Bytes value) throws IOException {
      add(0, new Element(key, value, 0));
    }

    private void add(int height, Element element) throws IOException {
      if (height == levels.size()) {
        levels.add(new Level());
      }
      Level level = levels.get(height);
      // A branch keeps its last child back, so that the next one has 2 even if it is the last.
      int keptBack = height == 0 ? 0 : MIN_CHILDREN - 1;
      int minElements = height == 0 ? 1 : MIN_CHILDREN;
      if (level.elements.size() >= minElements + keptBack
          && level.bytes + element.sizeBytes() > PAGE_BYTES) {
        flush(height, level.elements.size() - keptBack);
      }
      level.elements.add(element);
      level.bytes += element.sizeBytes();
    }

    /** Writes the first {@code count} elements of a level as a node, and adds it to its parent. */
    private void flush(int height, int count) throws IOException {
      Level level = levels.get(height);
      List<Element> node = level.elements.subList(0, count);
      var reference = new Element(node.getFirst().key, Bytes.EMPTY, writeNode(height, node));
      node.forEach(element -> level.bytes -= element.sizeBytes());
      node.clear();
      add(height + 1, reference);
    }

    /** Writes the remaining nodes and returns the root page. */
    long finish() throws IOException {
      for (int height = 0; height < levels.size() - 1; height++) {
        flush(height, levels.get(height).elements.size());
      }
      return writeNode(levels.size() - 1, levels.getLast().elements);
    }

    private long writeNode(int height, List<Element> elements) throws IOException {
      int bytes = PAGE_HEADER_BYTES + elements.stream().mapToInt(Element::sizeBytes).sum();
      int pages = Math.ceilDiv(bytes, PAGE_BYTES);
      long id = nextPage;
      nextPage += pages;
      int flags = height == 0 ? BoltFormat.LEAF_PAGE : BoltFormat.BRANCH_PAGE;
      ByteBuffer page = newPage(id, flags, elements.size(), pages);
      int dataOffset = PAGE_HEADER_BYTES + elements.size() * ELEMENT_BYTES;
      for (Element element : elements) {
        int offset = dataOffset - page.position();
        if (height == 0) {
          page.putInt(elementFlags).putInt(offset);
          page.putInt(element.key.size()).putInt(element.value.size());
        } else {
          page.putInt(offset).putInt(element.key.size()).putLong(element.child);
        }
        page.put(dataOffset, element.key.backingArray());
        page.put(dataOffset + element.key.size(), element.value.backingArray());
        dataOffset += element.key.size() + element.value.size();
      }
      out.write(page.array());
      return id;
    }
  }
}
