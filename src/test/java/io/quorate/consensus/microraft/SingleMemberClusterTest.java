package io.quorate.consensus.microraft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.ReplicatorStartupException;
import io.quorate.consensus.microraft.node.ConsensusConfig;
import io.quorate.consensus.microraft.store.CheckpointSchedule;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link MicroRaftReplicator} as a single-member cluster on a real disk. */
class SingleMemberClusterTest {
  @TempDir Path directory;

  private final List<MicroRaftReplicator> opened = new ArrayList<>();
  private final List<Throwable> failures = new ArrayList<>();

  @AfterEach
  void closeAll() {
    opened.forEach(MicroRaftReplicator::close);
    assertThat(failures).isEmpty();
  }

  @Test
  void becomesLeaderImmediatelyAndCommits() throws Exception {
    RecordingLogConsumer consumer = new RecordingLogConsumer();
    MicroRaftReplicator replicator = start(consumer);

    ProposalResult result = propose(replicator, "a");

    assertThat(result).isInstanceOf(ProposalResult.Committed.class);
    assertThat(consumer.state()).containsExactly("a");
    assertThat(consumer.newTerms()).containsExactly(1L);
    assertThat(readIndex(replicator)).isEqualTo(((ProposalResult.Committed) result).index());
    assertThat(replicator.membership().progress()).hasSize(1);
    assertThat(replicator.membership().clusterId()).isNotEmpty();
  }

  /** Otherwise a read that follows an entry's watch event could miss that entry. */
  @Test
  void readIndexIncludesEntryBeforeConsumerReceivesIt() throws Exception {
    var started = new CompletableFuture<MicroRaftReplicator>();
    var readDuringDelivery = new CompletableFuture<Long>();
    MicroRaftReplicator replicator =
        start(
            new RecordingLogConsumer() {
              @Override
              public synchronized void onCommitted(long index, long stampMs, ByteBuffer entry) {
                started.join().readIndex().thenAccept(readDuringDelivery::complete);
                super.onCommitted(index, stampMs, entry);
              }
            });
    started.complete(replicator);

    var committed = (ProposalResult.Committed) propose(replicator, "a");

    assertThat(readDuringDelivery.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .isEqualTo(committed.index());
  }

  @Test
  void restartReplaysEachEntryOnce() throws Exception {
    List<String> expected = new ArrayList<>();
    for (int run = 1; run <= 4; run++) {
      RecordingLogConsumer consumer = new RecordingLogConsumer();
      MicroRaftReplicator replicator = start(consumer);
      assertThat(readIndex(replicator)).isEqualTo(consumer.lastIndex());
      assertThat(consumer.state()).isEqualTo(expected);
      for (int i = 0; i < 50; i++) {
        String entry = run + ":" + i;
        assertThat(propose(replicator, entry)).isInstanceOf(ProposalResult.Committed.class);
        expected.add(entry);
      }
      assertThat(consumer.newTerms()).hasSize(run);
      replicator.close();
    }
  }

  @Test
  void addMemberFailsFastWithoutReplicationPort() throws Exception {
    MicroRaftReplicator replicator =
        start(new RecordingLogConsumer(new RecordingLogConsumer.Checkpoint()));

    var added = replicator.addMember(new Member(2, "host2:9641", Role.VOTER)).toCompletableFuture();

    assertThatThrownBy(() -> added.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .hasMessageContaining("quorate.members");
  }

  @Test
  void copyOfLiveDirectoryContainsAcknowledgedEntries() throws Exception {
    RecordingLogConsumer.Checkpoint checkpoint = new RecordingLogConsumer.Checkpoint();
    RecordingLogConsumer consumer = new RecordingLogConsumer(checkpoint);
    MicroRaftReplicator replicator = start(consumer);
    consumer.onCheckpointDurable(replicator::checkpointDurable);
    for (int round = 0; round < 5; round++) {
      for (int i = 0; i < 20; i++) {
        propose(replicator, round + ":" + i);
      }
      if (round % 2 == 1) {
        replicator.requestCheckpoint();
        awaitCheckpoint(checkpoint, consumer.lastIndex());
      }
      Path copy = Files.createTempDirectory(directory, "copy");
      copy(directory.resolve("log"), copy.resolve("log"));
      RecordingLogConsumer secondConsumer = new RecordingLogConsumer(checkpoint);
      MicroRaftReplicator other = open(copy);
      other.start(secondConsumer);
      awaitLeader(other);
      readIndex(other);
      assertThat(secondConsumer.state()).isEqualTo(consumer.state());
      other.close();
    }
  }

  @Test
  void checkpointCompactsLogAndRestartResumesFromIt() throws Exception {
    RecordingLogConsumer.Checkpoint checkpoint = new RecordingLogConsumer.Checkpoint();
    RecordingLogConsumer consumer = new RecordingLogConsumer(checkpoint);
    MicroRaftReplicator replicator = open(directory, builder().snapshotTriggerBytes(100_000));
    consumer.onCheckpointDurable(replicator::checkpointDurable);
    replicator.start(consumer);
    awaitLeader(replicator);
    String kilobyte = "x".repeat(1000);
    for (int i = 0; i < 1000; i++) {
      propose(replicator, i + kilobyte);
    }
    assertThat(consumer.checkpoints()).isGreaterThan(5);
    replicator.close();
    assertThat(sizeOfLog()).isLessThan(600_000);

    RecordingLogConsumer secondConsumer = new RecordingLogConsumer(checkpoint);
    MicroRaftReplicator restarted = start(secondConsumer);
    readIndex(restarted);

    assertThat(secondConsumer.state()).isEqualTo(consumer.state());
    propose(restarted, "more");
    assertThat(secondConsumer.state()).hasSize(1001);
  }

  @Test
  @Tag("campaign")
  void entryCountTriggersCheckpointBeforeProposalsBlock() throws Exception {
    RecordingLogConsumer.Checkpoint checkpoint = new RecordingLogConsumer.Checkpoint();
    RecordingLogConsumer consumer = new RecordingLogConsumer(checkpoint);
    MicroRaftReplicator replicator = start(consumer);
    consumer.onCheckpointDurable(replicator::checkpointDurable);

    for (int sent = 0; sent < CheckpointSchedule.ENTRIES_PER_CHECKPOINT; sent += 500) {
      List<CompletableFuture<ProposalResult>> results = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        results.add(replicator.propose("x".getBytes(UTF_8)).toCompletableFuture());
      }
      for (CompletableFuture<ProposalResult> result : results) {
        assertThat(result.get(20, TimeUnit.SECONDS)).isInstanceOf(ProposalResult.Committed.class);
      }
    }

    assertThat(consumer.checkpoints()).isEqualTo(1);
  }

  @Test
  void proposalsBlockUntilCheckpointIsDurable() throws Exception {
    RecordingLogConsumer.Checkpoint checkpoint = new RecordingLogConsumer.Checkpoint();
    RecordingLogConsumer consumer = new RecordingLogConsumer(checkpoint);
    consumer.setCheckpointing(false);
    MicroRaftReplicator replicator = open(directory, builder().snapshotTriggerBytes(10_000));
    consumer.onCheckpointDurable(replicator::checkpointDurable);
    replicator.start(consumer);
    awaitLeader(replicator);
    String kilobyte = "x".repeat(1000);
    for (int i = 0; i < 27; i++) {
      propose(replicator, kilobyte);
    }

    propose(replicator, kilobyte.repeat(14));

    var waiting = replicator.propose(kilobyte.getBytes(UTF_8)).toCompletableFuture();
    readIndex(replicator);
    replicator.transferLeadership(1).toCompletableFuture().get();
    assertThat(waiting).isNotDone();

    consumer.setCheckpointing(true);
    replicator.checkpointDurable(consumer.lastIndex());
    assertThat(waiting.get(60, TimeUnit.SECONDS)).isInstanceOf(ProposalResult.Committed.class);
  }

  @Test
  void missingCheckpointFailsStartup() throws Exception {
    RecordingLogConsumer.Checkpoint checkpoint = new RecordingLogConsumer.Checkpoint();
    RecordingLogConsumer consumer = new RecordingLogConsumer(checkpoint);
    MicroRaftReplicator replicator = open(directory, builder().snapshotTriggerBytes(50_000));
    consumer.onCheckpointDurable(replicator::checkpointDurable);
    replicator.start(consumer);
    awaitLeader(replicator);
    for (int i = 0; i < 300; i++) {
      propose(replicator, "x".repeat(1000));
    }
    replicator.close();

    MicroRaftReplicator restarted = open(directory);
    restarted.start(new RecordingLogConsumer());
    awaitFailure();

    assertThat(failures.getFirst()).hasMessageContaining("checkpointIndex=0,");
    failures.clear();
  }

  @Test
  void missingLogFailsEveryStartup() throws Exception {
    RecordingLogConsumer.Checkpoint checkpoint = new RecordingLogConsumer.Checkpoint();
    RecordingLogConsumer consumer = new RecordingLogConsumer(checkpoint);
    MicroRaftReplicator replicator = start(consumer);
    consumer.onCheckpointDurable(replicator::checkpointDurable);
    propose(replicator, "in the checkpoint");
    replicator.requestCheckpoint();
    awaitCheckpoint(checkpoint, consumer.lastIndex());
    propose(replicator, "in the log");
    replicator.close();
    Files.move(directory.resolve("log"), directory.resolve("not mounted"));

    for (int attempt = 0; attempt < 2; attempt++) {
      MicroRaftReplicator restarted = open(directory);
      restarted.start(new RecordingLogConsumer(checkpoint));
      awaitFailure();
      assertThat(failures.getFirst())
          .isInstanceOf(ReplicatorStartupException.class)
          .hasMessageContaining("has no log")
          .hasMessageContaining("mount");
      failures.clear();
      restarted.close();
    }
  }

  @Test
  void applyFailureStopsMember() throws Exception {
    RecordingLogConsumer consumer =
        new RecordingLogConsumer() {
          @Override
          public void onCommitted(long index, long stampMs, ByteBuffer entry) {
            throw new IllegalStateException("zxid went backwards");
          }
        };
    MicroRaftReplicator replicator = start(consumer);

    ProposalResult result = propose(replicator, "a");

    assertThat(result).isInstanceOf(ProposalResult.Unknown.class);
    awaitFailure();
    assertThat(failures.getFirst()).hasMessageContaining("zxid went backwards");
    assertThat(propose(replicator, "b")).isInstanceOf(ProposalResult.Rejected.class);
    failures.clear();
  }

  @Test
  void rejectsIncompleteDataDirectory() throws Exception {
    start(new RecordingLogConsumer()).close();
    Path log = directory.resolve("log");
    for (String missingFile : List.of("member", "term", "0000000000000001.log")) {
      Path aside = directory.resolve("aside");
      Files.move(log.resolve(missingFile), aside);

      assertThatThrownBy(() -> open(directory)).as(missingFile).hasMessageContaining("this member");

      Files.move(aside, log.resolve(missingFile));
    }
    start(new RecordingLogConsumer());
  }

  @Test
  void rejectsSecondMemberOnSameDirectory() throws Exception {
    start(new RecordingLogConsumer());

    assertThatThrownBy(() -> open(directory)).hasMessageContaining("in use by another process");
  }

  @Test
  void rejectsDirectoryOfDifferentMemberId() throws Exception {
    start(new RecordingLogConsumer()).close();

    assertThatThrownBy(
            () -> MicroRaftReplicator.open(ConsensusConfig.builder(2, directory).build()))
        .hasMessageContaining("belongs to member 1");
  }

  @Test
  void notifiesLeadershipChangesInOrder() throws Exception {
    List<Leadership> notifications = new ArrayList<>();
    MicroRaftReplicator replicator = open(directory);
    replicator.addLeadershipListener(
        leadership -> {
          synchronized (notifications) {
            notifications.add(leadership);
          }
        });
    replicator.start(new RecordingLogConsumer());
    awaitLeader(replicator);
    propose(replicator, "a");

    synchronized (notifications) {
      assertThat(notifications.getLast()).isEqualTo(new Leadership(1, 1, true));
      assertThat(notifications).doesNotHaveDuplicates();
    }
  }

  @Test
  void rejectsRequestsAfterClose() throws Exception {
    MicroRaftReplicator replicator = start(new RecordingLogConsumer());
    replicator.close();

    assertThat(propose(replicator, "a")).isInstanceOf(ProposalResult.Rejected.class);
    assertThatThrownBy(() -> readIndex(replicator))
        .hasMessageContaining("consensus is not running");
  }

  private MicroRaftReplicator start(RecordingLogConsumer consumer) throws Exception {
    MicroRaftReplicator replicator = open(directory);
    replicator.start(consumer);
    awaitLeader(replicator);
    return replicator;
  }

  private MicroRaftReplicator open(Path dataDir) throws IOException {
    return open(dataDir, builder());
  }

  private ConsensusConfig.Builder builder() {
    return ConsensusConfig.builder(1, directory)
        .segmentBytes(64 * 1024)
        .diskReserveBytes(0)
        .fatalHandler(
            failure -> {
              synchronized (failures) {
                failures.add(failure);
                failures.notifyAll();
              }
            });
  }

  private MicroRaftReplicator open(Path dataDir, ConsensusConfig.Builder builder)
      throws IOException {
    ConsensusConfig config = builder.build();
    MicroRaftReplicator replicator =
        MicroRaftReplicator.open(
            new ConsensusConfig(
                config.id(),
                dataDir,
                config.voters(),
                config.observers(),
                config.bootstrap(),
                config.listen(),
                config.zone(),
                config.followsZone(),
                config.electionTimeout(),
                config.proposalTimeout(),
                config.segmentBytes(),
                config.snapshotTriggerBytes(),
                config.diskReserveBytes(),
                config.clockMs(),
                config.fatalHandler(),
                config.metrics(),
                config.peerAuthentication()));
    opened.add(replicator);
    return replicator;
  }

  private void awaitFailure() throws InterruptedException {
    synchronized (failures) {
      if (failures.isEmpty()) {
        failures.wait(10_000);
      }
      assertThat(failures).isNotEmpty();
    }
  }

  private static void awaitLeader(MicroRaftReplicator replicator) throws Exception {
    CompletableFuture<Void> elected = new CompletableFuture<>();
    replicator.addLeadershipListener(
        leadership -> {
          if (leadership.localLeader()) {
            elected.complete(null);
          }
        });
    if (!replicator.leadership().localLeader()) {
      elected.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
  }

  private static void awaitCheckpoint(RecordingLogConsumer.Checkpoint checkpoint, long index) {
    await().until(() -> checkpoint.point().index() >= index);
  }

  private static ProposalResult propose(MicroRaftReplicator replicator, String entry)
      throws Exception {
    return replicator
        .propose(entry.getBytes(UTF_8))
        .toCompletableFuture()
        .get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private static long readIndex(MicroRaftReplicator replicator) throws Exception {
    return replicator
        .readIndex()
        .toCompletableFuture()
        .get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  private long sizeOfLog() throws IOException {
    long total = 0;
    try (Stream<Path> files = Files.list(directory.resolve("log"))) {
      for (Path file : files.filter(p -> p.toString().endsWith(".log")).toList()) {
        total += Files.size(file);
      }
    }
    return total;
  }

  private static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to);
    try (Stream<Path> files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }
}
