package io.quorate.backup;

import java.io.IOException;
import java.util.NavigableMap;
import java.util.TreeMap;

/** An archive location in memory, with hooks for faults. Not thread-safe. */
abstract class SimulatedStorage implements ArchiveLocation {
  /** The contents, by {@code CLUSTER/member-N/FILE} and, in a bucket, the name of the part. */
  final NavigableMap<String, byte[]> objects = new TreeMap<>();

  /** Runs before each request, which fails if it throws. */
  Hook beforeRequest = () -> {};

  /** Runs after a request has changed an object. The response is lost if it throws. */
  Hook afterChange = () -> {};

  interface Hook {
    void run() throws IOException;
  }

  static String parentOf(String key) {
    return key.substring(0, key.lastIndexOf('/'));
  }

  NavigableMap<String, byte[]> objectsUnder(String prefix) {
    return objects.subMap(prefix, true, prefix + Character.MAX_VALUE, false);
  }

  @Override
  public void close() {}
}
