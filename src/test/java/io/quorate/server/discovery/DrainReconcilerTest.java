package io.quorate.server.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.migration.zookeeper.ZooKeeperExport;
import io.quorate.security.auth.SecretMask;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Migration;
import io.quorate.state.MirroredTree;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DrainReconcilerTest {
  private static final ZPath INSTANCE = ZPath.of("/services/50%2F/a");
  private static final DrainRecord DRAIN = DrainRecord.of(false, Optional.of("curator:1"), false);
  private static final DrainRecord ENABLE = DrainRecord.of(true, Optional.empty(), false);

  private State state = State.initial(ClusterSettings.DEFAULT);
  private long nowMs = 1;

  @Test
  void operatorsEnableOutlastsReconnectsUntilTheInstanceDrainsItself() {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    put(INSTANCE, instance(1, false));
    setStatus(ENABLE);
    setStatus(DRAIN);
    setStatus(ENABLE);
    elapseDays(30);

    assertThat(isListedAfterRecreation(1, false)).isTrue();
    assertThat(isListedAfterRecreation(1, false)).isTrue();
    put(INSTANCE, instance(1, false));
    assertThat(isListed()).isFalse();
    reconcile();
    assertThat(isListedAfterRecreation(1, false)).isFalse();
    setStatus(ENABLE);
    assertThat(isListedAfterRecreation(1, false)).isTrue();
    assertThat(isListedAfterRecreation(2, false)).isFalse();
  }

  @Test
  void endOfADrainDoesNotOverrideADrainDuringAnOutage() {
    registerAndDrain();
    setStatus(ENABLE);

    assertThat(isListedAfterRecreation(1, false)).isFalse();
  }

  @Test
  void maintenanceOutlastsEveryWriteAndExpiresAfterAbsence() {
    registerAndDrain();
    setStatus(DrainRecord.ofMaintenance(false, new InstanceSnapshot(storedInstance(), Acl.OPEN)));

    put(INSTANCE, instance(1, true));
    assertThat(isListed()).isFalse();
    assertThat(isListedAfterRecreation(2, true)).isFalse();
    elapseDays(30);
    apply(new Command.Delete(INSTANCE, Precondition.NONE));
    elapseDays(7);
    assertThat(DrainRecord.findMaintenance(state, INSTANCE)).isPresent();
    elapseDays(1);
    assertThat(isListedAfterRecreation(3, true)).isTrue();
  }

  @Test
  void updateThatEnablesTheInstanceEndsTheDrain() {
    registerAndDrain();
    put(INSTANCE, instance(1, false));
    reconcile();
    assertThat(DrainRecord.find(state, INSTANCE))
        .map(DrainRecord::drainedProcess)
        .contains("curator:1");

    put(INSTANCE, instance(1, true));

    assertThat(isListed()).isTrue();
    reconcile();
    apply(new Command.Delete(INSTANCE, Precondition.NONE));
    put(INSTANCE, instance(1, true));
    reconcile();
    assertThat(isListed()).isTrue();
  }

  @Test
  void recreatedInstanceIsHiddenAtOnceAndDrainedAgain() {
    registerAndDrain();

    apply(new Command.Delete(INSTANCE, Precondition.NONE));
    put(INSTANCE, instance(1, true));

    assertThat(isListed()).isFalse();
    assertThat(isEnabledInZnode()).isTrue();
    assertThat(DiscoveryTree.DRAINS.services(state)).containsExactly(INSTANCE.parent());
    reconcile();
    assertThat(isEnabledInZnode()).isFalse();
  }

  @Test
  void newProcessEndsTheDrainEvenIfItStartsOutOfService() {
    registerAndDrain();

    put(INSTANCE, instance(2, false));
    reconcile();
    put(INSTANCE, instance(2, true));
    reconcile();

    assertThat(isListed()).isTrue();
  }

  @Test
  void recordIsDeleted7To8DaysAfterItsInstance() {
    registerAndDrain();
    elapseDays(30);
    apply(new Command.Delete(INSTANCE, Precondition.NONE));

    elapseDays(7);
    assertThat(DrainRecord.find(state, INSTANCE)).contains(DRAIN);
    elapseDays(1);
    assertThat(DrainRecord.find(state, INSTANCE)).isEmpty();
  }

  @Test
  void drainLastsAsLongAsItsInstanceIsFailing() {
    registerAndDrain();
    long session = 7;
    var report =
        new FailureReport(
            storedInstance(), Optional.of("curator:1"), true, OptionalLong.empty(), "", Acl.OPEN);
    apply(new Command.OpenSession(session, Bytes.EMPTY, 30_000, 1));
    apply(
        new Author(session, Author.ANY_GENERATION, Author.CLUSTER.identities()),
        report.store(state, INSTANCE, session).orElseThrow());
    apply(new Command.Delete(INSTANCE, Precondition.NONE));

    elapseDays(30);

    assertThat(DrainRecord.find(state, INSTANCE)).contains(DRAIN);
  }

  @Test
  void clusterThatBecomesAStandbyDeletesItsRecords() {
    registerAndDrain();

    apply(
        new Command.Put(
            MirroredTree.MIRROR,
            Bytes.utf8("/\n"),
            MirroredTree.CONTENT_TYPE,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
    reconcile();

    assertThat(DrainRecord.find(state, INSTANCE)).isEmpty();
  }

  @Test
  void subtreeThatAClientHasCreatedIsIgnored() {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    put(INSTANCE, instance(1, true));

    put(DrainRecord.path(INSTANCE), "{\"process\":\"curator:1\"}");
    var noAccess = new Acl(List.of(new Acl.Entry(0, "world", "anyone")));
    apply(new Command.SetAcl(DiscoveryTree.root(), noAccess, Precondition.NONE));

    assertThat(isListed()).isTrue();
    assertThat(DrainRecord.isSupported(state)).isFalse();
  }

  @Test
  void recordsOfAllServicesShareOneLimit() {
    registerAndDrain();
    var large = DrainRecord.of(false, Optional.of("p".repeat(DiscoveryTree.MAX_BYTES / 32)), false);
    for (int i = 0; i < 32; i++) {
      ZPath other = ZPath.of("/services/s" + i + "/a");
      assertThat(DrainRecord.hasCapacityFor(state, other)).isTrue();
      apply(large.store(state, other, List.of()));
    }

    assertThat(DrainRecord.hasCapacityFor(state, ZPath.of("/services/new/a"))).isFalse();
    assertThat(DrainRecord.hasCapacityFor(state, INSTANCE)).isTrue();
    assertThat(DiscoveryTree.DRAINS.usageRatio(state)).isBetween(1.0, 1.05);
    assertThat(DiscoveryTree.FAILURES.usageRatio(state)).isZero();
  }

  @Test
  void exportToZooKeeperOmitsTheRecords() throws IOException {
    registerAndDrain();
    var archive = new ByteArrayOutputStream();

    ZooKeeperExport.write(state, archive);

    assertThat(archive.toString(StandardCharsets.ISO_8859_1))
        .contains(INSTANCE.toString(), "/zookeeper/quota")
        .doesNotContain(DiscoveryTree.root().toString());
  }

  @Test
  void recordsDoNotPreventAMigrationFromLevel8() {
    apply(new Command.RaiseLevel(7));
    apply(DRAIN.store(state, INSTANCE, List.of()));
    assertThat(canStartMigration()).isFalse();

    apply(new Command.RaiseLevel(8));
    assertThat(canStartMigration()).isTrue();

    put(ZPath.of("/data"), "");
    assertThat(canStartMigration()).isFalse();
  }

  private boolean canStartMigration() {
    var source = new Migration.Source("zk:2181", "zk:2888", false, "", "");
    var start =
        Submission.of(Author.CLUSTER, new Command.Migrate(new Migration.Step.Start(source)));
    return !StateMachine.apply(state, start, new LeaderStamp(nowMs))
        .result()
        .outcome()
        .isRejection();
  }

  private void registerAndDrain() {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    put(INSTANCE, instance(1, false));
    apply(DRAIN.store(state, INSTANCE, List.of()));
  }

  private void setStatus(DrainRecord drain) {
    var write =
        InstanceCodec.setEnabled(
            INSTANCE, Objects.requireNonNull(state.find(INSTANCE)), drain.hasEnded());
    apply(drain.updatedFrom(state, INSTANCE).store(state, INSTANCE, write));
  }

  /** Also checks that the leader then writes the listed status to the znode. */
  private boolean isListedAfterRecreation(long process, boolean enabled) {
    if (state.find(INSTANCE) != null) {
      apply(new Command.Delete(INSTANCE, Precondition.NONE));
    }
    put(INSTANCE, instance(process, enabled));
    boolean wasListed = isListed();
    reconcile();
    assertThat(List.of(isListed(), isEnabledInZnode())).containsOnly(wasListed);
    return wasListed;
  }

  private void elapseDays(int days) {
    for (int i = 0; i < days; i++) {
      nowMs += Duration.ofDays(1).toMillis();
      reconcile();
    }
  }

  /** One round must suffice. */
  private void reconcile() {
    DrainReconciler.reconcile(state, INSTANCE, nowMs).ifPresent(this::apply);
    assertThat(DrainReconciler.reconcile(state, INSTANCE, nowMs)).isEmpty();
  }

  private boolean isListed() {
    return new ServiceCatalog(state, List.of(), SecretMask.ALL)
        .instance(INSTANCE)
        .orElseThrow()
        .enabled();
  }

  private boolean isEnabledInZnode() {
    return storedInstance().enabled();
  }

  private ServiceInstance storedInstance() {
    return InstanceCodec.decode("a", Objects.requireNonNull(state.find(INSTANCE))).orElseThrow();
  }

  private static String instance(long registrationTime, boolean enabled) {
    return "{\"address\":\"h\",\"port\":1,\"registrationTimeUTC\":"
        + registrationTime
        + ",\"enabled\":"
        + enabled
        + "}";
  }

  private void put(ZPath path, String data) {
    apply(
        new Command.Put(
            path,
            Bytes.utf8(data),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.CREATED));
  }

  private void apply(Command command) {
    apply(Author.CLUSTER, command);
  }

  private void apply(Author author, Command command) {
    var applied = StateMachine.apply(state, Submission.of(author, command), new LeaderStamp(nowMs));
    assertThat(applied.result().outcome().isRejection()).isFalse();
    state = applied.state();
  }
}
