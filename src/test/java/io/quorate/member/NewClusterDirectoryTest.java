package io.quorate.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.EtcdMigration;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Migration;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewClusterDirectoryTest {
  private static final State BACKUP = State.initial(ClusterSettings.DEFAULT);

  @TempDir Path dir;

  /** Otherwise clients of the first cluster would miss writes to the second. */
  @Test
  void restoreDuringAMigrationFromEtcdKeepsItsClientsLockedOut() {
    var etcd =
        new EtcdMigration(
            1,
            EtcdMigration.TlsPaths.NONE,
            List.of(),
            -1,
            new EtcdMigration.Freeze(7, 1, false),
            "");
    var source = new Migration.Source("http://e1:2379", "", false, "root", "s3cr3t");
    State backup =
        State.initial(ClusterSettings.DEFAULT).withMigration(Migration.NONE.started(source, etcd));

    Migration restored = NewClusterDirectory.initialState(backup, 1_000).migration();

    assertThat(restored.stage()).isEqualTo(Migration.Stage.ABANDONED);
    assertThat(restored.locksOutEtcdClients()).isTrue();
    assertThat(restored.source().password()).isEmpty();
  }

  @Test
  void secondRestoreStartsAboveZxidsOfFirst() throws Exception {
    NewClusterDirectory.create(dir.resolve("first"), 1, BACKUP);
    Thread.sleep(1_000);
    NewClusterDirectory.create(dir.resolve("second"), 1, BACKUP);

    assertThat(zxid(dir.resolve("second"))).isGreaterThan(zxid(dir.resolve("first")) + 100_000);
  }

  /** The backup may have no keys yet, or come from a cluster that was itself just restored. */
  @Test
  void restoresOfOneBackupShareNoRevisionsOrZxids() {
    long nowMs = 1_800_000_000_000L;
    var raise = Submission.of(Author.CLUSTER, new Command.RaiseLevel(FormatLevel.NEWEST));
    State withoutKeys = StateMachine.apply(BACKUP, raise, new LeaderStamp(1)).state();

    for (State backup :
        List.of(withoutKeys, NewClusterDirectory.initialState(withoutKeys, nowMs - 5_000))) {
      State first = NewClusterDirectory.initialState(backup, nowMs);
      State second = NewClusterDirectory.initialState(backup, nowMs + 200);

      assertThat(first.keys().compactRevision()).isGreaterThan(backup.keys().revision() + 100_000);
      assertThat(second.keys().compactRevision()).isGreaterThan(first.keys().revision() + 100_000);
      assertThat(second.zxid()).isGreaterThan(first.zxid() + 100_000);
      assertThat(second.keys().revision()).as("exact in JavaScript").isLessThan(1L << 53);
    }
  }

  @Test
  void restoreWithSlowClockStillStartsAboveBackup() {
    var raise = Submission.of(Author.CLUSTER, new Command.RaiseLevel(FormatLevel.NEWEST));
    State backup =
        NewClusterDirectory.initialState(
            StateMachine.apply(BACKUP, raise, new LeaderStamp(1)).state(), 1_800_000_000_000L);

    State restored = NewClusterDirectory.initialState(backup, 1_000);

    assertThat(restored.zxid()).isGreaterThan(backup.zxid());
    assertThat(restored.keys().revision()).isEqualTo(backup.keys().revision() + 1_000_000_000);
  }

  private static long zxid(Path dataDir) {
    var prompt = new StringBuilder();
    assertThatThrownBy(
            () ->
                new QuorumLossRecovery(dataDir)
                    .run(
                        text -> {
                          prompt.append(text);
                          return false;
                        }))
        .isInstanceOf(IOException.class)
        .hasMessage("nothing was changed");
    Matcher zxid = Pattern.compile("zxid 0x([0-9a-f]+)").matcher(prompt);
    assertThat(zxid.find()).as(prompt.toString()).isTrue();
    return Long.parseLong(zxid.group(1), 16);
  }

  @Test
  void restoreOnFullDiskNamesDirectoryToDelete() throws Exception {
    Path disk = Files.createDirectory(dir.resolve("disk"));
    assumeTrue(
        run("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", disk) == 0,
        "needs permission to mount a tmpfs");
    Path data = disk.resolve("data");
    try {
      assertThatThrownBy(() -> NewClusterDirectory.create(data, 1, BACKUP))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(data + " is incomplete; delete it")
          .hasMessageContaining("No space left");

      assertThat(data.resolve(NewClusterDirectory.UNFINISHED))
          .content()
          .contains("restore the backup again");
    } finally {
      run("umount", disk);
    }
  }

  private static int run(Object... command) throws Exception {
    return new ProcessBuilder(Stream.of(command).map(Object::toString).toList()).start().waitFor();
  }

  /** Only root can move {@code lost+found}. */
  @Test
  void recoveryLeavesLostAndFoundInPlace() throws Exception {
    Path lostAndFound = Files.createDirectory(dir.resolve("lost+found"));

    NewClusterDirectory.create(dir, 1, BACKUP);
    new QuorumLossRecovery(dir).run(text -> true);

    assertThat(lostAndFound).isDirectory();
    assertThat(dir.resolve("before-recovery/log")).isDirectory();
  }
}
