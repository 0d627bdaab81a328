package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.ArgumentMatchers.argThat;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.spy;

import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.state.State;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore reaches its target, or fails and names a point that it does reach. */
class DamagedArchiveTest {
  private static final Pattern LAST_POINT = Pattern.compile("zxid 0x(\\p{XDigit}+) \\((\\S+)\\)");
  private static final long PENDING_BYTES = 1_000;

  @TempDir Path dir;

  private ArchivedMember member(int id, boolean isEncrypted) throws Exception {
    Path archive = Files.createDirectories(dir.resolve("archive"));
    var member = new ArchivedMember(ArchiveLocation.of(archive + ""), dir, PENDING_BYTES, id);
    if (isEncrypted) {
      member.encryption = TestKeys.create(dir).encryption();
      member.restart(0);
    }
    write(member, 1);
    return member;
  }

  private static void write(ArchivedMember member, int count) throws Exception {
    for (int i = 0; i < count; i++) {
      member.clock.nowMs += 1_000;
      member.write("/a", "value " + member.state().zxid());
      member.flushTwice();
    }
  }

  private static List<Path> files(ArchivedMember member, String suffix) throws IOException {
    try (Stream<Path> files = Files.list(member.directory())) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    }
  }

  private static void flipBit(Path file, double position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[(int) (bytes.length * position)] ^= 1;
    Files.write(file, bytes);
  }

  private static ArchiveVerifier.Report verify(ArchivedMember member) throws IOException {
    return ArchiveVerifier.verify(member.archive, member.encryption);
  }

  @Test
  void downloadedBucketNamesTheRemedy() throws Exception {
    try (ArchivedMember member = member(1, false)) {
      write(member, 3);
      Path changes = files(member, ".changes").getLast();
      Path part = Files.move(changes, dir.resolve("part"));
      Files.move(part, Files.createDirectory(changes).resolve("1-0-" + Files.size(part)));

      assertThatThrownBy(() -> member.restore(RecoveryTarget.NEWEST))
          .hasMessageContaining("is a copy of a bucket");
    }
  }

  private static RecoveryTarget time(long timeMs) {
    return new RecoveryTarget(Long.MAX_VALUE, timeMs);
  }

  /** Returns the zxid that the failure names, after restoring it by zxid and by time. */
  private static long lastPoint(ArchivedMember member, Throwable failure) throws IOException {
    Matcher point = LAST_POINT.matcher(String.valueOf(failure.getMessage()));
    assertThat(point.find()).as(failure.toString()).isTrue();
    long zxid = Long.parseLong(point.group(1), 16);
    for (RecoveryTarget target :
        List.of(
            new RecoveryTarget(zxid, Long.MAX_VALUE),
            time(Instant.parse(point.group(2)).toEpochMilli()))) {
      assertThat(member.restore(target).tree().digest()).isEqualTo(member.digests.get(zxid));
    }
    return zxid;
  }

  private static void assertFailsAt(ArchivedMember member, RecoveryTarget target, long zxid) {
    assertThatThrownBy(() -> member.restore(target))
        .satisfies(failure -> assertThat(lastPoint(member, failure)).isEqualTo(zxid));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("campaign")
  void noFlippedBitInTheNewestFileLosesWritesSilently(boolean isEncrypted) throws Exception {
    try (var member = member(1, isEncrypted)) {
      write(member, 2);
      Path changes = files(member, ".changes").getLast();
      byte[] intact = Files.readAllBytes(changes);

      for (int bit = 0; bit < 8 * intact.length; bit += 3) {
        byte[] bytes = intact.clone();
        bytes[bit / 8] ^= (byte) (1 << bit % 8);
        Files.write(changes, bytes);
        try {
          State restored = member.restore(RecoveryTarget.NEWEST);
          assertThat(restored.zxid()).as("bit %d", bit).isEqualTo(member.state().zxid());
        } catch (IOException e) {
          assertThat(e).hasMessageContaining("later changes are missing or corrupt");
          assertThat(lastPoint(member, e)).isLessThan(member.state().zxid());
        }
      }
    }
  }

  /** A power failure truncates the last sync anywhere, and may leave zeros in place of the rest. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unfinishedLastRecordIsNoError(boolean isEncrypted) throws Exception {
    try (var member = member(1, isEncrypted)) {
      write(member, 1);
      Path changes = files(member, ".changes").getLast();
      int syncedBytes = (int) Files.size(changes);
      long synced = member.state().zxid();
      write(member, 1);
      byte[] intact = Files.readAllBytes(changes);

      for (int length = syncedBytes; length < intact.length; length++) {
        Files.write(changes, Arrays.copyOf(intact, length));
        assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isGreaterThanOrEqualTo(synced);
      }
      for (int length : List.of(syncedBytes, syncedBytes + 3, syncedBytes + 50)) {
        Files.write(changes, Arrays.copyOf(Arrays.copyOf(intact, length), intact.length + 4096));
        assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isGreaterThanOrEqualTo(synced);
      }
    }
  }

  @Test
  void timeInAGapOrAfterTheEndFails() throws Exception {
    try (var member = member(1, false)) {
      write(member, 2);
      long beforeGap = member.state().zxid();
      long inGapMs = member.clock.nowMs + 50;
      for (int i = 0; i < 100; i++) {
        member.clock.nowMs++;
        member.write("/a", "dropped");
      }
      member.clock.nowMs += Duration.ofMinutes(2).toMillis();
      member.flushTwice();
      write(member, 1);

      assertFailsAt(member, time(inGapMs), beforeGap);
      assertFailsAt(member, new RecoveryTarget(beforeGap + 50, Long.MAX_VALUE), beforeGap);
      assertFailsAt(member, time(member.clock.nowMs + 1), member.state().zxid());
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
      assertThat(verify(member).spans())
          .map(ArchiveVerifier.Span::toZxid)
          .containsExactly(beforeGap, member.state().zxid());
      assertThat(verify(member).problems()).isEmpty();

      Files.delete(files(member, ".backup").getLast());
      assertThat(verify(member).problems()).singleElement().asString().contains("newest changes");
      assertFailsAt(member, RecoveryTarget.NEWEST, beforeGap);
    }
  }

  @Test
  void missingChangesFileBeforeACorruptBackupFails() throws Exception {
    try (var member = member(1, false)) {
      long first = member.state().zxid();
      write(member, 2);
      member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis();
      member.flushTwice();

      Files.delete(files(member, ".changes").getLast());
      assertThat(verify(member).problems()).singleElement().asString().contains("are missing");
      flipBit(files(member, ".backup").getLast(), 0.5);

      assertFailsAt(member, RecoveryTarget.NEWEST, first);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void otherMemberReplacesADamagedFileOnlyIfItReachesAsFar(boolean isEncrypted) throws Exception {
    try (var damaged = member(1, isEncrypted);
        var other = member(2, false)) {
      write(damaged, 10);
      write(other, 8);
      flipBit(files(damaged, ".changes").getLast(), 0.3);
      assertFailsAt(damaged, RecoveryTarget.NEWEST, other.state().zxid());

      write(other, 2);

      assertThat(damaged.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(damaged.state().zxid());
    }
  }

  /** The member cannot resume, and without a quorum it starts a span at its old checkpoint. */
  @Test
  void spanFromAnOldCheckpointDoesNotHideNewerChanges() throws Exception {
    try (var member = member(1, false)) {
      write(member, 9);
      long archived = member.state().zxid();
      member.closeChangesFile();
      write(member, 1);
      Files.write(files(member, ".changes").getLast(), new byte[0]);

      member.restartWithoutQuorum(3);
      member.flushTwice();

      assertThat(files(member, ".backup")).hasSize(2);
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(archived);
    }
  }

  @Test
  void shorterHistoryFromAnOlderCopyReplacesTheLongerOne() throws Exception {
    try (var member = member(1, false)) {
      write(member, 9);
      member.truncateLog(3);
      member.restart(1);
      member.clock.nowMs += Duration.ofMinutes(1).toMillis();

      write(member, 2);

      assertThat(member.restore(RecoveryTarget.NEWEST).digest()).isEqualTo(member.state().digest());
    }
  }

  @Test
  void fileWithAFailedSyncCoversItsTruncatedSuccessor() throws Exception {
    try (var member = member(1, false)) {
      write(member, 2);
      Path backup = files(member, ".backup").getLast();
      Path changes = files(member, ".changes").getLast();
      Path other = Files.createDirectory(member.directory().resolveSibling("member-2"));
      Files.copy(changes, other.resolve(changes.getFileName()));
      RecoveryPoint synced =
          ChangesFile.findLastSyncPoint(Files.readAllBytes(changes)).orElseThrow().point();
      write(member, 1);
      Files.move(backup, other.resolve(backup.getFileName()));
      var successor = ArchiveFileName.of(1, synced, ArchiveFileName.Kind.CHANGES);
      Files.write(changes.resolveSibling(successor.name()), ChangesFile.encodeHeader(synced));

      assertThat(verify(member).spans().getLast().toZxid()).isEqualTo(member.state().zxid());
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
    }
  }

  @Test
  void ioErrorInAFileBeforeTheNewestBackupIsOnlyAWarning() throws Exception {
    try (var member = member(1, false)) {
      write(member, 2);
      member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis();
      write(member, 3);
      List<Path> changes = files(member, ".changes");
      String unreadable = changes.get(changes.size() - 2).getFileName().toString();
      ArchiveLocation location = spy(ArchiveLocation.of(member.archive));
      ArchiveStore store = spy(location.sources().getFirst().store());
      doReturn(List.of(new ArchiveLocation.MemberSource(store, "cluster")))
          .when(location)
          .sources();
      doThrow(new IOException("Input/output error"))
          .when(store)
          .read(argThat(file -> file.name().equals(unreadable)));
      var warnings = new ArrayList<String>();

      State restored =
          ArchiveReader.recover(location, RecoveryTarget.NEWEST, member.encryption, warnings::add)
              .state();

      assertThat(restored.digest()).isEqualTo(member.state().digest());
      assertThat(warnings).singleElement().asString().contains(unreadable, "Input/output error");
    }
  }

  @Test
  void damageInTheNewestFileStartsANewBackup() throws Exception {
    try (var member = member(1, false)) {
      write(member, 5);
      flipBit(files(member, ".changes").getLast(), 0.5);

      for (int minute = 0; minute < 3; minute++) {
        member.clock.nowMs += Duration.ofMinutes(1).toMillis();
        member.flushTwice();
      }

      assertThat(member.status.damagedFiles()).isEqualTo(1);
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
    }
  }

  @Test
  void keyRotationKeepsTheEvidenceOfDamage() throws Exception {
    TestKeys keys = TestKeys.create(dir);
    try (var member = member(1, false)) {
      member.encryption = keys.encryption();
      member.restart(0);
      write(member, 5);
      Path changes = files(member, ".changes").getLast();
      flipBit(changes, 0.5);
      byte[] damaged = Files.readAllBytes(changes);

      keys.rotate();
      member.flushTwice();

      assertThat(changes).hasBinaryContent(damaged);
    }
  }
}
