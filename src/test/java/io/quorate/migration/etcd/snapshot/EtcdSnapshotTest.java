package io.quorate.migration.etcd.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.security.auth.EtcdPasswords;
import io.quorate.state.State;
import io.quorate.state.bytes.MalformedException;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.mvcc.rows.EtcdHash;
import io.quorate.state.mvcc.rows.RowLayout;
import io.quorate.state.tree.Bytes;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.TestKeys;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;

/** Compares imported snapshots with the responses of the etcd servers that wrote them. */
class EtcdSnapshotTest {
  @TempDir Path dir;

  static List<String> snapshots() {
    return RecordedSnapshots.names();
  }

  @Test
  void encryptedDownloadMatchesEtcd() throws IOException {
    Encryption encryption = TestKeys.create(dir).encryption();
    Path file = dir.resolve("encrypted");
    try (OutputStream out = Files.newOutputStream(file)) {
      encryption.write(
          out,
          plaintext -> plaintext.write(RecordedSnapshots.bytes(RecordedSnapshots.UNCOMPACTED)));
    }

    try (EtcdSnapshot snapshot = EtcdSnapshot.open(file, encryption)) {
      assertThat(snapshot.hasChecksum()).isTrue();
      assertMatches(snapshot.load(), RecordedSnapshots.UNCOMPACTED);
    }
  }

  @ParameterizedTest
  @MethodSource("snapshots")
  void importMatchesEtcdAfterCheckpoint(String name) throws IOException {
    State state = EtcdImport.read(copy(name), 1L << 30).state();
    var checkpoint = new ByteArrayOutputStream();
    SnapshotCodec.write(state, checkpoint);

    assertMatches(state.keys(), name);
    assertMatches(
        SnapshotCodec.read(new ByteArrayInputStream(checkpoint.toByteArray())).keys(), name);
  }

  @ParameterizedTest
  @MethodSource("snapshots")
  void hashMatchesEtcd(String name) throws IOException, MalformedException {
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(copy(name))) {
      KeySpace keys = snapshot.load();
      RowLayout layout = RowLayout.decode(snapshot.rowLayout().encoded());
      for (var hash : RecordedSnapshots.responses(name).path("hashes").properties()) {
        long revision = Long.parseLong(hash.getKey());
        assertThat(EtcdHash.of(keys, revision, snapshot.compactRevision(), layout))
            .as("revision %d", revision)
            .isEqualTo((int) hash.getValue().asLong());
      }
    }
  }

  @ParameterizedTest
  @MethodSource("snapshots")
  void exportOfImportMatchesEtcd(String name) throws IOException {
    Path exported = dir.resolve("exported.db");
    try (OutputStream out = Files.newOutputStream(exported)) {
      EtcdSnapshotWriter.write(load(copy(name)), out);
    }

    assertThat(EtcdSnapshot.verifyExport(exported)).isEmpty();
    assertMatches(load(exported), name);
  }

  @Test
  void layoutKeepsHashAcrossCompactions() throws IOException {
    KeySpace full = load(copy(RecordedSnapshots.UNCOMPACTED));
    KeySpace keys = full;
    RowLayout layout = RowLayout.NONE;
    for (long compacted = 10; compacted <= full.revision(); compacted += 9) {
      layout = layout.afterCompaction(keys, compacted);
      keys = keys.apply(new KeyCommand.Compact(compacted)).after();

      assertThat(EtcdHash.of(keys, full.revision(), compacted, layout))
          .isEqualTo(EtcdHash.of(full, full.revision(), compacted, RowLayout.NONE));
      assertThat(EtcdHash.isComputable(keys, full.revision(), compacted - 1)).isFalse();
    }
  }

  @Test
  void passwordsAndPermissionsAreImported() throws IOException {
    for (String name : List.of(RecordedSnapshots.WITH_AUTH, "3.4.16-7-compacted")) {
      Accounts accounts = load(copy(name)).accounts();

      var password = requireNonNull(accounts.user("app")).password();
      assertThat(EtcdPasswords.matches(password, "app-sécret")).isTrue();
      assertThat(EtcdPasswords.matches(password, "wrong")).isFalse();
      assertThat(requireNonNull(accounts.user("certificate")).password().isNone()).isTrue();
      assertThat(accounts.settings().secret().size()).isPositive();
      assertThat(requireNonNull(accounts.role("writer")).permissions())
          .containsExactly(
              new Permission(Permission.Type.READWRITE, Bytes.utf8("app/"), Bytes.utf8("app0")),
              new Permission(Permission.Type.READ, Bytes.utf8("one"), Bytes.EMPTY),
              new Permission(Permission.Type.WRITE, Bytes.utf8("z"), Bytes.utf8("\0")));
    }
  }

  private Path copy(String name) throws IOException {
    return RecordedSnapshots.copy(name, dir.resolve("snapshot.db"));
  }

  static KeySpace load(Path file) throws IOException {
    try (EtcdSnapshot snapshot = EtcdSnapshot.open(file)) {
      return snapshot.load();
    }
  }

  private static void assertMatches(KeySpace keys, String name) throws IOException {
    JsonNode etcd = RecordedSnapshots.responses(name);
    assertThat(keys.revision()).isEqualTo(etcd.path("revision").asLong());
    assertThat(keys.compactRevision()).isEqualTo(etcd.path("compactRevision").asLong());
    for (var expected : etcd.path("keys").properties()) {
      assertThat(keysAt(keys, Long.parseLong(expected.getKey())))
          .as("revision %s", expected.getKey())
          .isEqualTo(expected.getValue().asString());
    }
    assertThat(events(keys)).isEqualTo(strings(etcd.path("events")));
    assertThat(keys.leases().size()).isEqualTo(etcd.path("leases").size());
    for (var lease : etcd.path("leases").properties()) {
      assertThat(requireNonNull(keys.leases().get(Long.parseLong(lease.getKey()))).ttlSeconds())
          .isEqualTo(Long.parseLong(lease.getValue().asString()));
    }
    assertThat(keys.accounts().enabled()).isEqualTo(etcd.path("auth").asBoolean());
    assertThat(keys.accounts().userNames()).hasSameElementsAs(etcd.path("users").propertyNames());
    for (var user : etcd.path("users").properties()) {
      assertThat(requireNonNull(keys.accounts().user(user.getKey())).roles())
          .isEqualTo(strings(user.getValue()));
    }
  }

  private static List<String> strings(JsonNode array) {
    return array.valueStream().map(JsonNode::asString).toList();
  }

  /** Returns a digest of all keys at a revision. */
  static String keysAt(KeySpace keys, long revision) {
    var lines = new ArrayList<String>();
    KeyCursor cursor = keys.cursorAt(revision, KeyRange.ALL);
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      lines.add(describe(key));
    }
    return digest(String.join("\n", lines).getBytes(UTF_8));
  }

  /** Describes the events as etcd delivers them: without previous values that it has compacted. */
  static List<String> events(KeySpace keys) {
    var lines = new ArrayList<String>();
    for (KeySpace.RevisionCursor cursor = keys.eventsFrom(0); cursor.next(); ) {
      for (KeyEvent event : cursor.events()) {
        String change =
            event instanceof KeyEvent.Put put
                ? "PUT " + describe(put.current())
                : "DELETE "
                    + describe(new KeyValue(event.key(), Bytes.EMPTY, 0, event.revision(), 0, 0));
        lines.add(
            change
                + event
                    .previous()
                    .filter(previous -> event.revision() > keys.compactRevision())
                    .map(previous -> " after " + describe(previous))
                    .orElse(""));
      }
    }
    return lines;
  }

  private static String describe(KeyValue key) {
    return "%s %s %d %d %d %d"
        .formatted(
            Base64.getEncoder().encodeToString(key.key().backingArray()),
            digest(key.value().backingArray()),
            key.createRevision(),
            key.modRevision(),
            key.version(),
            key.lease());
  }

  private static String digest(byte[] bytes) {
    return HexFormat.of().formatHex(BoltFormat.newTrailerDigest().digest(bytes), 0, 6);
  }
}
