package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.Seeds;
import io.quorate.backup.ArchiveReader.RecoveryTarget;
import io.quorate.state.State;
import io.quorate.state.codec.CorruptEntryException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveTest {
  private static final long MAX_PENDING_BYTES = 1 << 20;

  @TempDir Path dir;

  /** Includes restarts from older checkpoints, pauses of hours and delayed flushes. */
  @Test
  void restoresAnyPointInTimeSinceFirstBackup() {
    Seeds.each(
        20,
        seed -> {
          var random = new Random(seed);
          try (var member = new ArchivedMember(dir.resolve("s" + seed), MAX_PENDING_BYTES)) {
            member.write("/a", "first");
            member.flushTwice();
            long first = member.state().zxid();
            for (int i = 0; i < 150; i++) {
              member.clock.nowMs += random.nextInt(20) == 0 ? 3_600_000 : 1 + random.nextInt(500);
              var values = new String[1 + random.nextInt(4)];
              Arrays.setAll(values, value -> "value " + random.nextInt());
              member.write("/n" + random.nextInt(20), values);
              if (random.nextInt(3) == 0) {
                member.flush();
              }
              if (random.nextInt(40) == 0) {
                member.restart(Math.max(1, member.flushedEntries() - random.nextInt(10)));
              }
            }
            member.flushTwice();

            for (int i = 0; i < 20; i++) {
              long zxid = first + random.nextInt((int) (member.state().zxid() - first) + 1);
              State restored = member.restore(new RecoveryTarget(zxid, Long.MAX_VALUE));
              assertThat(restored.zxid()).isEqualTo(zxid);
              assertThat(restored.tree().digest()).isEqualTo(member.digests.get(zxid));
              long time = member.zxidsByTime.ceilingKey(restored.timeMs());
              assertThat(member.restore(new RecoveryTarget(Long.MAX_VALUE, time)).zxid())
                  .isEqualTo(member.zxidsByTime.get(time));
            }
            assertThat(member.restore(RecoveryTarget.NEWEST).zxid())
                .isEqualTo(member.state().zxid());
            assertThat(member.status.gaps()).isZero();
            assertThat(spanCount(member)).isEqualTo(1);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          } catch (CorruptEntryException e) {
            throw new AssertionError(e);
          }
        });
  }

  /** File times mislead: a copy resets them, and a stray restored member archives an old state. */
  @Test
  void clustersAreListedByTheirLastArchivedChange() throws Exception {
    Path shared = Files.createDirectory(dir.resolve("shared"));
    Instant current = archiveCluster(shared.resolve("current"), Duration.ofMinutes(30));
    Instant stray = archiveCluster(shared.resolve("stray"), Duration.ofMinutes(1));
    archiveCluster(shared.resolve("corrupt"), Duration.ofMinutes(2));
    try (Stream<Path> files = Files.list(shared.resolve("corrupt/member-1"))) {
      for (Path file : files.toList()) {
        Files.writeString(file, "overwritten");
      }
    }

    assertThatThrownBy(
            () -> ArchiveReader.recover(shared.toString(), RecoveryTarget.NEWEST, warning -> {}))
        .message()
        .containsSubsequence(
            "current, up to " + current, "stray, up to " + stray, "corrupt, up to an unknown time");
  }

  /** Archives a backup and, after {@code delay}, a change, whose time it returns. */
  private Instant archiveCluster(Path target, Duration delay) throws Exception {
    Instant last;
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      member.write("/a", "first");
      member.flushTwice();
      member.clock.nowMs += delay.toMillis();
      member.write("/a", "last");
      member.flushTwice();
      last = Instant.ofEpochMilli(member.state().timeMs());
    }
    Files.move(dir.resolve("archive/a-cluster"), target);
    return last;
  }

  @Test
  void bufferOverflowDropsChangesAndStartsNewBackup() throws Exception {
    try (var member = new ArchivedMember(dir, 1_000)) {
      member.write("/a", "0");
      member.flushTwice();
      for (int i = 1; i < 100; i++) {
        member.write("/a", "value " + i);
      }
      member.flush();
      assertThat(member.status.gaps()).isEqualTo(1);

      member.clock.nowMs += Duration.ofMinutes(1).toMillis();
      member.flushTwice();
      member.write("/a", "after");
      member.flushTwice();

      assertThat(spanCount(member)).isEqualTo(2);
      assertThat(member.status.lag()).isZero();
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
    }
  }

  @Test
  void backupStartedBeforeGapDoesNotCloseGap() throws Exception {
    try (var member = new ArchivedMember(dir, 1_000)) {
      member.deferredTasks = new ArrayDeque<>();
      member.write("/a", "0");
      member.flush();
      for (int i = 1; i < 100; i++) {
        member.write("/a", "value " + i);
      }
      member.flush();
      member.deferredTasks.remove().run();
      member.clock.nowMs += Duration.ofMinutes(2).toMillis();
      member.flushTwice();

      assertThat(member.deferredTasks).as("the next backup").hasSize(1);
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isLessThan(member.state().zxid());
      assertThat(member.status.lag()).isEqualTo(Duration.ofMinutes(2));
    }
  }

  /**
   * A single-member cluster may be started from an older copy of its data directory, after which
   * its log diverges from the archived one.
   */
  @Test
  void divergedLogWithSameIndexesStartsNewSpan() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      for (int i = 0; i < 10; i++) {
        member.write("/a", "old " + i);
        member.flushTwice();
      }
      member.truncateLog(5);
      member.restart(3);
      for (int i = 0; i < 10; i++) {
        member.write("/a", "new " + i);
        member.flushTwice();
      }

      assertThat(spanCount(member)).isEqualTo(2);
      assertThat(member.restore(RecoveryTarget.NEWEST).tree().digest())
          .isEqualTo(member.state().tree().digest());
    }
  }

  @Test
  void corruptChangesFileIsDetectedAndStartsNewBackup() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      for (int hour = 0; hour < 3; hour++) {
        member.write("/a", "hour " + hour);
        member.flushTwice();
        member.write("/a", "later in hour " + hour);
        member.flushTwice();
        member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis();
      }
      Path corrupted =
          files(member).stream()
              .filter(file -> file.toString().endsWith(".changes"))
              .findFirst()
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(corrupted);
      bytes[bytes.length - 20] ^= 1;
      Files.write(corrupted, bytes);
      for (int minute = 0; minute < 10; minute++) {
        member.clock.nowMs += Duration.ofMinutes(1).toMillis();
        member.flushTwice();
      }

      assertThat(member.status.damagedFiles()).isEqualTo(1);
      assertThat(spanCount(member)).isEqualTo(2);
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
    }
  }

  @Test
  void restoreFallsBackToOlderBackupWhenNewestIsCorrupt() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      for (int hour = 0; hour < 3; hour++) {
        member.write("/a", "hour " + hour);
        member.flushTwice();
        member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis();
      }
      Path newest =
          files(member).stream()
              .filter(file -> file.toString().endsWith(".backup"))
              .reduce((first, second) -> second)
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(newest);
      bytes[bytes.length / 2] ^= 1;
      Files.write(newest, bytes);

      assertThat(member.restore(RecoveryTarget.NEWEST).tree().digest())
          .isEqualTo(member.state().tree().digest());
    }
  }

  @Test
  void missingArchiveDirectoryIsNotCreated() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      member.write("/a", "1");
      member.flushTwice();
      Path unmounted = Files.move(Path.of(member.archive), dir.resolve("unmounted"));
      member.write("/a", "2");

      assertThatThrownBy(member::flush).hasMessageContaining("mount or create it");
      member.closeChangesFile();
      Files.move(unmounted, Path.of(member.archive));
      member.flushTwice();

      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
      assertThat(spanCount(member)).isEqualTo(1);
    }
  }

  /** A power failure or a full disk can leave such a file. */
  @Test
  void emptyChangesFileDoesNotHideEarlierChanges() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      for (int hour = 0; hour < 3; hour++) {
        member.write("/a", "hour " + hour);
        member.flushTwice();
        member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis();
      }
      member.write("/a", "newest");
      member.flushTwice();
      long newest = member.state().zxid();
      member.closeChangesFile();
      member.write("/a", "not archived");
      member.flushTwice();
      Path last =
          files(member).stream()
              .filter(file -> file.toString().endsWith(".changes"))
              .reduce((first, second) -> second)
              .orElseThrow();
      Files.write(last, new byte[0]);

      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(newest);
    }
  }

  /** Models a restart after a power failure in which the other members stay down. */
  @Test
  void restartWithoutQuorumDoesNotHideNewestChanges() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      for (int i = 0; i < 10; i++) {
        member.write("/a", "value " + i);
        member.flushTwice();
      }
      member.restartWithoutQuorum(3);
      for (int minute = 0; minute < 3; minute++) {
        member.flushTwice();
        member.clock.nowMs += Duration.ofMinutes(1).toMillis();
      }
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());

      member.catchUp(3);
      member.flushTwice();
      member.write("/a", "with a majority");
      member.flushTwice();
      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
      assertThat(spanCount(member)).isEqualTo(1);
    }
  }

  @Test
  void restoreFollowsSymlinkAndIgnoresLostAndFound() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      member.write("/a", "1");
      member.flushTwice();
      Files.createDirectory(
          Path.of(member.archive, "lost+found"),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("---------")));
      Path link = Files.createSymbolicLink(dir.resolve("link"), Path.of(member.archive));

      assertThat(
              ArchiveReader.recover(link.toString(), RecoveryTarget.NEWEST, note -> {})
                  .state()
                  .zxid())
          .isEqualTo(member.state().zxid());
    }
  }

  @Test
  void archivingContinuesAfterFilesAreDeletedManually() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      for (int hour = 0; hour < 12; hour++) {
        member.write("/a", "hour " + hour);
        member.flushTwice();
        member.clock.nowMs += ArchivedMember.BACKUP_INTERVAL.toMillis();
      }
      for (Path old : files(member).subList(0, 12)) {
        Files.delete(old);
      }
      for (int minute = 0; minute < 30; minute++) {
        member.clock.nowMs += Duration.ofMinutes(1).toMillis();
        member.write("/a", "minute " + minute);
        member.flushTwice();
      }

      assertThat(member.restore(RecoveryTarget.NEWEST).zxid()).isEqualTo(member.state().zxid());
      assertThat(spanCount(member)).isEqualTo(2);
    }
  }

  @Test
  void forwardClockJumpDoesNotExpireFiles() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      member.write("/a", "first");
      member.flushTwice();
      long first = member.state().timeMs();
      member.clock.nowMs += Duration.ofDays(2).toMillis();
      member.write("/a", "two days later");
      member.flushTwice();

      member.clock.skewMs = Duration.ofDays(400).toMillis();
      member.clock.nowMs += Duration.ofMinutes(2).toMillis();
      member.flushTwice();

      assertThat(member.restore(new RecoveryTarget(Long.MAX_VALUE, first)).timeMs())
          .isEqualTo(first);
    }
  }

  @Test
  void rejectsRecoveryTargetBeforeOldestBackup() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      member.write("/a", "1");
      member.flushTwice();

      assertThatThrownBy(() -> member.restore(new RecoveryTarget(Long.MAX_VALUE, 1)))
          .hasMessageContaining("oldest backup: 20");
    }
  }

  /** No recovery target was requested, so the error must not mention one. */
  @Test
  void restoreFailsWhenAllBackupsAreCorrupt() throws Exception {
    try (var member = new ArchivedMember(dir, MAX_PENDING_BYTES)) {
      member.write("/a", "1");
      member.flushTwice();
      for (Path file : files(member)) {
        Files.write(file, new byte[0]);
      }

      assertThatThrownBy(() -> member.restore(RecoveryTarget.NEWEST))
          .hasMessageContaining("has no intact backup; nothing was written");
    }
  }

  private static List<Path> files(ArchivedMember member) throws IOException {
    try (Stream<Path> files = Files.list(member.directory())) {
      return files.sorted().toList();
    }
  }

  private static long spanCount(ArchivedMember member) throws IOException {
    return files(member).stream()
        .flatMap(file -> ArchiveFileName.parse(file.getFileName().toString()).stream())
        .map(ArchiveFileName::span)
        .distinct()
        .count();
  }
}
