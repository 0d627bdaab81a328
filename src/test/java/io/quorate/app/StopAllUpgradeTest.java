package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.backup.BackupFile;
import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.member.NewClusterDirectory;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.ClusterFixture;
import io.quorate.testing.FreePorts;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Releases;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The upgrade that stops all members: this build starts on the directories that a killed cluster of
 * each release left, at other addresses. Member 2 lacks the last write, member 3 is encrypted if
 * the release could do that, and member 4 is an observer.
 */
@Requires(Prerequisite.UNIX_TOOLS)
class StopAllUpgradeTest {
  private static final int OBSERVER = 4;
  private static final ZPath LAST_WRITE = ZPath.of("/late");
  private static final Bytes KEY = Bytes.utf8("upgraded");

  @TempDir Path directory;
  private final Map<Integer, RunningMember> members = new TreeMap<>();
  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "quorate.members",
              address(1) + "," + address(2) + "," + address(3),
              "quorate.observers",
              address(OBSERVER),
              "quorate.container-delay",
              "1d",
              "quorate.zookeeper.port",
              "-1"));

  @AfterEach
  void stopMembers() {
    members.values().forEach(RunningMember::close);
    members.clear();
  }

  @Test
  void everyReleaseHasAFixture() throws IOException {
    List<String> commits = Stream.of(ClusterFixture.values()).map(ClusterFixture::commit).toList();

    try (Stream<Path> entries = Files.list(Releases.fixture(""))) {
      assertThat(entries.filter(Files::isDirectory).map(entry -> entry.getFileName().toString()))
          .containsExactlyInAnyOrderElementsOf(commits);
    }
    assertThat(commits).endsWith(Releases.last());
  }

  @ParameterizedTest
  @EnumSource
  @Tag("campaign")
  void clusterKeepsAllDataAndAcceptsWrites(ClusterFixture fixture) throws Exception {
    unpack(fixture);

    start(fixture, OBSERVER);
    await().untilAsserted(() -> assertObserverHasItsOwnData(fixture));
    start(fixture, 1, 2, 3);

    awaitLevel(FormatLevel.NEWEST);
    assertAllMembersMatch(fixture);

    stopMembers();
    start(fixture, 1, 2, 3, OBSERVER);

    assertAllMembersMatch(fixture);
    assertWritesReachAllMembers();
  }

  /** Only member 3 then has the last write, so its log must open whole. */
  @ParameterizedTest
  @EnumSource
  @Tag("campaign")
  void majorityServesUntilTheAbsentVoterRejoins(ClusterFixture fixture) throws Exception {
    unpack(fixture);

    start(fixture, 2, 3);

    assertAllMembersMatch(fixture);
    assertThat(read(2).level()).isEqualTo(FormatLevel.MIN_SERVING);
    assertWritesReachAllMembers();

    start(fixture, 1, OBSERVER);

    awaitLevel(FormatLevel.NEWEST);
    assertWritesReachAllMembers();
  }

  @ParameterizedTest
  @EnumSource(names = {"LEVEL_0", "LEVEL_11"})
  void manualFinalizationStopsAtTheMinimumLevel(ClusterFixture fixture) throws Exception {
    unpack(fixture);
    settings.put("quorate.upgrade.finalize", "manual");

    start(fixture, 1, 2, 3, OBSERVER);

    assertAllMembersMatch(fixture);
    assertWritesReachAllMembers();
    assertThat(read(1).level()).isEqualTo(FormatLevel.MIN_SERVING);

    await("reports of all members")
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .untilAsserted(
            () -> running(1).member().server().cluster().upgrade().finalizeUpgrade().get());

    assertThat(read(2).level()).isEqualTo(FormatLevel.NEWEST);
    assertWritesReachAllMembers();
  }

  @ParameterizedTest
  @MethodSource("io.quorate.testing.ClusterFixture#withBackups")
  void restoredBackupServesAllData(ClusterFixture fixture) throws Exception {
    try (InputStream file = Files.newInputStream(fixture.directory().resolve("quorate.backup"))) {
      NewClusterDirectory.create(dataDirectory(1), 1, BackupFile.read(file).state());
    }
    settings.keySet().removeAll(List.of("quorate.members", "quorate.observers"));

    start(fixture, 1);

    awaitLevel(FormatLevel.NEWEST);
    assertAllMembersMatch(fixture);
    assertWritesReachAllMembers();
  }

  private void unpack(ClusterFixture fixture) throws IOException, InterruptedException {
    for (int id = 1; id <= OBSERVER; id++) {
      Releases.unpack(fixture.directory(), "member-" + id, directory);
    }
  }

  private void start(ClusterFixture fixture, int... ids) {
    for (int id : ids) {
      var values = new HashMap<>(settings);
      values.put("quorate.id", Integer.toString(id));
      values.put("quorate.data-dir", dataDirectory(id).toString());
      if (id == 3 && fixture.hasEncryption()) {
        values.put("quorate.encryption.key-file", fixture.keyFile().toString());
      }
      members.put(
          id, new RunningMember(MemberConfiguration.from(new ConfigValues(values))).start());
    }
  }

  /**
   * Checks the observer before it has peers. At level 0 it was a learner, whose log may have
   * uncommitted entries, so it keeps only its checkpoint.
   */
  private void assertObserverHasItsOwnData(ClusterFixture fixture) {
    State state = coordinator(OBSERVER).state();
    if (fixture == ClusterFixture.LEVEL_0) {
      assertThat(state.find(ZPath.of("/checkpoint/pair"))).isNotNull();
    } else {
      fixture.assertMatches(state);
    }
  }

  private void awaitLevel(int level) {
    await("format level").until(() -> read(1).level(), actual -> actual == level);
  }

  private void assertAllMembersMatch(ClusterFixture fixture) {
    members.keySet().forEach(id -> fixture.assertMatches(read(id)));
    assertMembersAgree();
  }

  /** Writes a znode and a key through each member. */
  private void assertWritesReachAllMembers() {
    for (int writer : members.keySet()) {
      Bytes value = Bytes.utf8("after zxid " + read(writer).zxid());

      write(writer, new Command.SetData(LAST_WRITE, value, null, Precondition.NONE));
      write(writer, new Command.OfKeys(new KeyCommand.Transact(Txn.of(Txn.Put.of(KEY, value)))));

      for (int reader : members.keySet()) {
        State state = read(reader);
        assertThat(Objects.requireNonNull(state.find(LAST_WRITE)).data()).contains(value);
        assertThat(Objects.requireNonNull(state.keys().keys().get(KEY)).value()).isEqualTo(value);
      }
    }
    assertMembersAgree();
  }

  private void assertMembersAgree() {
    List<State> states = members.keySet().stream().map(this::read).toList();
    State first = states.getFirst();
    for (State state : states) {
      assertThat(state.zxid()).isEqualTo(first.zxid());
      assertThat(state.digest()).isEqualTo(first.digest());
      assertThat(state.metadataDigest()).isEqualTo(first.metadataDigest());
    }
  }

  /** Retries during an election, so the command must be idempotent. */
  private void write(int id, Command command) {
    var submission = Submission.of(Submission.Author.ANYONE, command);
    WriteResult result =
        await("a write through member " + id)
            .ignoreExceptionsInstanceOf(ExecutionException.class)
            .until(() -> coordinator(id).submit(submission).get(), Objects::nonNull);
    assertThat(result.outcome().isRejection()).as("%s", result.outcome()).isFalse();
  }

  /** Waits until the member serves, and returns the result of a linearizable read. */
  private State read(int id) {
    return await("a read on member " + id)
        .ignoreExceptionsInstanceOf(ExecutionException.class)
        .until(() -> coordinator(id).read(Consistency.LINEARIZABLE).get(), Objects::nonNull);
  }

  private Coordinator coordinator(int id) {
    return running(id).member().server().coordinator();
  }

  private RunningMember running(int id) {
    return Objects.requireNonNull(members.get(id));
  }

  private Path dataDirectory(int id) {
    return directory.resolve("member-" + id);
  }

  private static String address(int id) {
    return id + "@127.0.0.1:" + FreePorts.take();
  }
}
