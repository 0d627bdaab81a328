package io.quorate.migration.etcd.snapshot;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Snapshots that real etcd servers wrote after seeded random workloads, with what their clients
 * saw. {@code tools/compat/etcd/snapshots record} creates them; a name is version, seed, scenario.
 */
public final class RecordedSnapshots {
  public static final String WITH_AUTH = "3.7.5-1-compacted";
  public static final String MEMBER_DATABASE = "3.7.5-4-member-database";
  static final String UNCOMPACTED = "3.7.5-0-uncompacted";

  private RecordedSnapshots() {}

  static List<String> names() {
    return List.of(
        UNCOMPACTED,
        WITH_AUTH,
        "3.7.5-2-compacted-at-delete",
        "3.7.5-3-bumped",
        MEMBER_DATABASE,
        "3.7.5-5-emptied",
        "3.4.16-6-uncompacted",
        "3.4.16-7-compacted",
        "3.4.16-8-compacted-at-delete",
        "3.5.36-18-uncompacted",
        "3.5.36-19-compacted",
        "3.5.36-20-compacted-at-delete",
        "3.6.17-12-uncompacted",
        "3.6.17-13-compacted",
        "3.6.17-14-compacted-at-delete");
  }

  public static Path copy(String name, Path target) throws IOException {
    return Files.write(target, bytes(name));
  }

  static byte[] bytes(String name) throws IOException {
    return read(name + ".db.gz");
  }

  public static JsonNode responses(String name) throws IOException {
    return JsonMapper.shared().readTree(read(name + ".json.gz"));
  }

  private static byte[] read(String file) throws IOException {
    try (InputStream in =
        new GZIPInputStream(
            requireNonNull(
                RecordedSnapshots.class.getResourceAsStream("/etcd-snapshots/" + file)))) {
      return in.readAllBytes();
    }
  }
}
