package io.quorate.migration.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.quorate.migration.MigrationMonitor;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Change;
import io.quorate.state.EtcdMigration.Step;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration.DigestCheck;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.codec.SnapshotCodec;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.EtcdAccounts;
import io.quorate.testing.TestServer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a member that migrates from a {@link FakeEtcd}. A new follower stands for a new leader. */
class EtcdFollowerTest {
  @TempDir Path dir;
  private final FakeEtcd etcd = new FakeEtcd();
  private final EtcdConnector connector = (source, tls, clusterId) -> etcd;
  private TestServer server;
  private EtcdMigrationService migrations;
  private EtcdFollower follower;

  @BeforeEach
  void setUp() {
    server = TestServer.start();
    migrations = new EtcdMigrationService(server.coordinator(), connector, connector, () -> "own");
    startFollower();
    etcd.write(put("a"));
    etcd.write(put("b"));
  }

  @AfterEach
  void tearDown() {
    follower.close();
    server.close();
  }

  private void startFollower() {
    follower = new EtcdFollower(server.coordinator(), connector, dir);
    follower.start();
  }

  private static KeyCommand put(String... keys) {
    return new KeyCommand.Transact(
        Txn.of(
            Arrays.stream(keys)
                .map(key -> Txn.Put.of(Bytes.utf8(key), Bytes.utf8("v")))
                .toArray(Txn.Op[]::new)));
  }

  private static KeyCommand addRole(String name) {
    return new KeyCommand.ChangeAccounts(new AccountChange.AddRole(name), true);
  }

  private State state() {
    return server.coordinator().state();
  }

  private EtcdMigration etcdState() {
    return Objects.requireNonNull(state().migration().etcd());
  }

  private void awaitFollower(BooleanSupplier condition) {
    await()
        .untilAsserted(
            () ->
                assertThat(condition.getAsBoolean())
                    .as("%s %s", state().migration(), follower.problems())
                    .isTrue());
  }

  private void awaitStage(Stage stage) throws InterruptedException {
    awaitFollower(() -> state().migration().stage() == stage);
  }

  private void awaitProblem(String text) throws InterruptedException {
    awaitFollower(() -> follower.problems().toString().contains(text));
  }

  private WriteResult start(String urls) throws IOException {
    return migrations.start(migrations.check(urls, "root:s3cr3t", TlsPaths.NONE)).join();
  }

  private void follow() throws Exception {
    assertThat(start(FakeEtcd.URLS).outcome().isRejection()).isFalse();
    awaitFollower(() -> state().migration().digestCheck() == DigestCheck.EQUAL);
  }

  private void freeze() throws InterruptedException {
    assertThat(migrations.startCutover().join().outcome().isRejection()).isFalse();
    awaitProblem("frozen and verified");
  }

  private void stopEtcd() throws InterruptedException {
    etcd.stopped.addAll(FakeEtcd.MEMBER_IDS);
    awaitStage(Stage.DONE);
  }

  private void awaitCancellation(String reason) throws InterruptedException {
    awaitFollower(
        () ->
            state().migration().stage() == Stage.FOLLOWING && !etcdState().freeze().mayBeActive());
    assertThat(etcdState().cancelReason()).contains(reason);
  }

  private void assertKeysAreReadOnly() {
    assertThat(server.server.keys().isServing()).isFalse();
    assertThatThrownBy(() -> server.submit(new Command.OfKeys(put("x"))))
        .hasMessageContaining("has not taken over from etcd");
  }

  @Test
  void takeoverKeepsRevisionsHistoryLeasesRolesAndZnodes() throws Exception {
    follow();
    ZPath path = ZPath.of("/app");
    server.submit(
        new Command.Put(
            path,
            Bytes.EMPTY,
            null,
            Precondition.ABSENT,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
    etcd.write(new KeyCommand.Grant(7, 600));
    etcd.write(new KeyCommand.Grant(8, 900));
    etcd.write(
        new KeyCommand.Transact(
            Txn.of(
                new Txn.Put(
                    Bytes.utf8("lock"),
                    Optional.of(Bytes.EMPTY),
                    OptionalLong.of(7),
                    Txn.Previous.INCLUDE))));
    etcd.write(addRole("late"));
    assertKeysAreReadOnly();

    freeze();
    assertThat(etcd.write(put("rejected"))).isFalse();
    assertKeysAreReadOnly();
    assertThat(state().migration().toString()).doesNotContain("s3cr3t");
    stopEtcd();

    assertThat(state().keys().digest()).isEqualTo(etcd.keys().digest());
    assertThat(state().keys().digestAt(2)).isEqualTo(etcd.keys().digestAt(2));
    assertThat(state().keys().leases().get(7L)).isEqualTo(Lease.granted(7, 600));
    assertThat(state().keys().leases().get(8L)).isEqualTo(Lease.granted(8, 900));
    assertThat(state().keys().accounts().roleNames()).contains("late");
    assertThat(state().find(path)).isNotNull();
    assertThat(state().migration().source().password()).isEmpty();
    assertThat(server.submit(new Command.OfKeys(put("next"))).state().keys().revision())
        .isEqualTo(etcd.keys().revision() + 1);
    assertThat(etcd.alarms).hasSize(1);
    assertThat(migrations.abandon().join().outcome().isRejection()).isTrue();
    assertThat(dir).isEmptyDirectory();
  }

  @Test
  void largeDeleteIsReplicatedWithoutTheKeysBetween() throws Exception {
    follow();
    etcd.write(
        put(
            IntStream.range(0, 3_000)
                .mapToObj(i -> "k/" + i % 3 + "/" + i)
                .toArray(String[]::new)));
    etcd.write(
        new KeyCommand.Transact(
            Txn.of(
                new Txn.DeleteRange(KeyRange.ofPrefix(Bytes.utf8("k/0")), Txn.Previous.INCLUDE),
                new Txn.DeleteRange(KeyRange.ofPrefix(Bytes.utf8("k/2")), Txn.Previous.INCLUDE))));

    freeze();

    assertThat(state().keys().keys().size()).isEqualTo(1_002);
  }

  @Test
  void compactionPastTheCopyCausesNewSnapshot() throws Exception {
    follow();
    follower.close();
    List.of("c", "d", "e").forEach(key -> etcd.write(put(key)));
    etcd.write(new KeyCommand.Compact(etcd.keys().revision()));

    startFollower();

    awaitFollower(() -> state().keys().digest() == etcd.keys().digest());
    assertThat(etcd.snapshots).hasValue(2);
  }

  @Test
  void newLeaderCompletesCutoverWithoutEtcd() throws Exception {
    follow();
    freeze();
    follower.close();
    etcd.stopped.addAll(FakeEtcd.MEMBER_IDS);

    startFollower();

    awaitStage(Stage.DONE);
  }

  @Test
  void abandoningUnfreezesEtcdAndKeepsClientsOutUntilRelease() throws Exception {
    follow();
    freeze();
    etcd.stopped.addAll(List.of(1L, 2L));
    migrations.abandon().join();
    awaitProblem("etcd may still be frozen");
    etcd.stopped.clear();

    awaitFollower(() -> !etcdState().freeze().mayBeActive());
    assertThat(etcd.write(put("c"))).isTrue();
    assertThat(state().keys().isEmpty()).isTrue();
    assertKeysAreReadOnly();

    migrations.release().join();
    assertThat(server.server.keys().isServing()).isTrue();
  }

  @Test
  void takeoverProposedBeforeAbandonIsRejected() throws Exception {
    follow();
    freeze();
    var takeOver =
        new Step.Advance(
            state().migration().attempt(), state().migration().parts() + 1, new Change.TakeOver());

    migrations.abandon().join();

    assertThat(
            server
                .coordinator()
                .submit(MigrationLog.submissionOf(takeOver))
                .join()
                .outcome()
                .isRejection())
        .isTrue();
    assertKeysAreReadOnly();
  }

  @Test
  void hashMismatchCancelsCutoverAndUnfreezesEtcd() throws Exception {
    follow();
    etcd.corruptsFrozenHash = true;

    migrations.startCutover().join();

    awaitCancellation("differ");
    assertThat(etcd.alarms).isEmpty();
    assertThat(migrations.startCutover().join().outcome().isRejection()).isTrue();
  }

  @Test
  void disarmedAlarmCancelsCutover() throws Exception {
    follow();
    freeze();

    etcd.alarms.clear();

    awaitCancellation("disarmed");
    etcd.write(put("after"));
    freeze();
    stopEtcd();
    assertThat(state().keys().digest()).isEqualTo(etcd.keys().digest());
  }

  @Test
  void authenticationThatIsEnabledLaterPrecedesTheNextKey() throws Exception {
    follow();

    EtcdAccounts.enable().forEach(command -> etcd.write(((Command.OfKeys) command).change()));
    etcd.write(put("secret"));
    awaitFollower(() -> state().keys().keys().get(Bytes.utf8("secret")) != null);

    assertThat(state().keys().accounts().enabled()).isTrue();
  }

  @Test
  void accountChangeWhileFrozenCancelsCutover() throws Exception {
    follow();
    freeze();

    etcd.write(addRole("late"));

    awaitCancellation("users or roles changed");
  }

  @Test
  void alarmOfAnotherMigrationCancelsCutover() throws Exception {
    follow();
    etcd.alarms.add(99L);

    migrations.startCutover().join();

    awaitCancellation("did not raise");
    assertThat(etcd.alarms).containsExactly(99L);
  }

  @Test
  void aliasesOfOneMemberDoNotStandForTheOthers() throws Exception {
    etcd.membersByUrl.put("http://alias:2379", 1L);
    etcd.membersByUrl.remove("http://e3:2379"); // runs, but not at its advertised URL
    start("e1,alias");
    awaitStage(Stage.FOLLOWING);
    freeze();

    etcd.stopped.add(1L);
    follower.confirmStopped(2);
    awaitProblem("stop e2 (http://e2:2379) now");
    etcd.unreachable.add(2L);
    awaitFollower(() -> follower.problems().size() == 1);

    assertThat(follower.problems().getFirst()).contains("whether etcd member e3 has stopped");
    assertKeysAreReadOnly();
    follower.confirmStopped(3);
    awaitStage(Stage.DONE);
  }

  @Test
  void serviceUrlThatRefusesConnectionsDoesNotStandForRunningMember() throws Exception {
    etcd.sharedUrls = List.of("http://service:2379");
    etcd.membersByUrl.put("http://service:2379", 2L);
    follow();
    freeze();

    etcd.membersByUrl.remove("http://service:2379"); // frozen members are not ready
    etcd.stopped.addAll(List.of(1L, 3L));

    awaitProblem("stop e2 (http://e2:2379) now");
    assertKeysAreReadOnly();
  }

  @Test
  void loadBalancerThatLedToTwoMembersStandsForNeither() throws Exception {
    String balancer = "http://balancer:2379";
    var members = new SourceMembers(etcd, List.of(balancer));
    etcd.membersByUrl.clear();
    List<EtcdMigration.Member> known = List.of();

    for (long id : FakeEtcd.MEMBER_IDS) {
      etcd.membersByUrl.put(balancer, id);
      known = members.discover(etcd.endpoint(balancer), known);
    }

    assertThat(known).map(EtcdMigration.Member::url).containsExactly("", "", "");
  }

  @Test
  @Tag("campaign")
  void revisionThatNoWatchDeliversIsReportedAndThenCopied() throws Exception {
    follow();
    etcd.undeliverableRevision = etcd.keys().revision() + 1;

    etcd.write(put("c"));

    awaitProblem("stalled at revision " + etcd.undeliverableRevision);
    awaitFollower(() -> state().keys().digest() == etcd.keys().digest());
    assertThat(etcd.snapshots).hasValue(2);
    assertThat(follower.problems()).isEmpty();
  }

  @Test
  void v2ApiIsReportedAsWarning() throws Exception {
    var monitor = new MigrationMonitor(server.server);
    monitor.register(follower);
    etcd.servesV2 = true;

    follow();

    MigrationMonitor.Status status = monitor.status().join();
    assertThat(status.warnings()).singleElement().asString().contains("v2 keys are not migrated");
    assertThat(status.problems()).isEmpty();
  }

  @Test
  void clusterWithKeysRejectsMigration() throws Exception {
    server.submit(new Command.OfKeys(put("own")));

    assertThat(start(FakeEtcd.URLS).outcome().toString()).contains("of its own");
  }

  @Test
  void frozenStateSurvivesSnapshot() throws Exception {
    follow();
    freeze();
    var bytes = new ByteArrayOutputStream();

    SnapshotCodec.write(state(), bytes);
    State read = SnapshotCodec.read(new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(read.migration()).isEqualTo(state().migration());
    assertThat(read.keys().digest()).isEqualTo(etcd.keys().digest());
  }
}
