package io.quorate.migration.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.MirroredTree;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.history.Change;
import io.quorate.state.history.History;
import io.quorate.state.kept.KeptVersions;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class MirrorBatchTest {
  private static final ZPath LEASE = ZPath.of("/lease");

  private State state = State.initial(ClusterSettings.DEFAULT);
  private long nowMs = 1_000;

  @BeforeEach
  void mirrorOneTtlZnode() throws IOException {
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    Mirror mirror =
        Mirror.initial(URI.create("http://source"), ZPath.of("/app"), ZPath.ROOT, "")
            .withPosition("0x1");
    apply(
        new Command.Create(
            MirroredTree.MIRROR.parent(),
            MirroredTree.MIRROR.name(),
            Command.Naming.EXACT,
            mirror.serialize(),
            MirroredTree.CONTENT_TYPE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
    replicate("created", 500);
  }

  @Test
  @Tag("campaign")
  void ruleIsCopiedAlthoughItsLimitDropsTooManyVersionsForOneCommand() throws IOException {
    copyRule("{\"keepVersions\":500}");
    for (int round = 0; round < KeptVersions.MAX_DROPPED_VERSIONS / 500 + 3; round++) {
      MirrorBatch batch = newBatch();
      for (int i = 0; i < 500; i++) {
        var event =
            Map.of(
                "event",
                round == 0 ? "created" : "changed",
                "path",
                "/app/" + i,
                "pos",
                "0x2.0",
                "data",
                "v" + round,
                "acl",
                Json.acl(Acl.OPEN));
        assertThat(batch.add(new SourceEvent(Json.parse(Json.bytes(event))))).isTrue();
      }
      apply(batch.toCommand());
    }
    assertThat(keptBytes()).isGreaterThan(KeptVersions.SAFE_DROPPED_BYTES);

    copyRule("{\"keepVersions\":500,\"maxKeptBytes\":1}");

    assertThat(keptBytes()).isZero();
  }

  @Test
  void teamIsCopied() throws IOException {
    copyRule("{\"secret\":true,\"team\":\"shop\"}");

    assertThat(state.rules().all().getFirst().team()).contains("shop");
  }

  private void copyRule(String rule) throws IOException {
    var rules = Json.MAPPER.readTree("{\"rules\":[{\"path\":\"/app\",\"rules\":[" + rule + "]}]}");
    Mirror mirror = Mirror.of(state).orElseThrow();
    var wanted = MirroredRules.read(mirror, rules);
    MirroredRules.narrowingChanges(wanted, state).forEach(this::apply);
    MirroredRules.changes(mirror, wanted, state).forEach(this::apply);
  }

  private long keptBytes() {
    return state.kept().znodes().keptBytes(KeptVersions.rangesOf(ZPath.ROOT));
  }

  /** They can be ahead of the data, and disable authentication that a new policy has replaced. */
  @Test
  void usersAndRolesNeedTheLatestPolicies() {
    MirrorBatch batch = newBatch();
    assertThat(batch.hasUnorderedKeys()).isFalse();

    batch.add(new KeyStep.SetAccounts(Bytes.utf8("changed")), 0);

    assertThat(batch.hasUnorderedKeys()).isTrue();
  }

  @Test
  void emptySnapshotDeletesTheMirroredZnodes() {
    MirrorBatch batch = newBatch().resetForResync();

    batch.advanceTo("0x9");
    apply(batch.toCommand());

    assertThat(state.find(LEASE)).isNull();
  }

  @Test
  void bookmarkWithinASnapshotDeletesNothing() {
    MirrorBatch batch = newBatch().resetForResync();

    batch.advanceTo("0x9.5");
    apply(batch.toCommand());

    assertThat(state.find(LEASE)).isNotNull();
    assertThat(batch.mirror().followsZnodes()).isFalse();
  }

  @Test
  void writeOfTheSameDataRenewsTheTtl() throws IOException {
    nowMs = 2_000;

    replicate("changed", 500);

    assertThat(state.find(LEASE)).extracting(Znode::mtime).isEqualTo(2_000L);
  }

  @Test
  void newTtlIsAppliedInPlace() throws IOException {
    long czxid = state.zxid();

    replicate("changed", 900);

    assertThat(state.find(LEASE))
        .extracting(Znode::lifetime, Znode::czxid)
        .containsExactly(new Lifetime.Ttl(900), czxid);
  }

  @Test
  void valueIsWrittenAfterTheNarrowerAclThatItArrivesWith() throws IOException {
    var narrow = new Acl(List.of(new Acl.Entry(Acl.ALL, "x509", "CN=ann")));
    Map<String, Object> fields =
        Map.of(
            "event",
            "changed",
            "path",
            "/app/lease",
            "pos",
            "0x3.0",
            "data",
            "secret",
            "ttlMs",
            500,
            "acl",
            Json.acl(narrow));
    MirrorBatch batch = newBatch();
    batch.add(new SourceEvent(Json.parse(Json.bytes(fields))));

    apply(batch.toCommand());

    var aclsOfSecret = new ArrayList<Acl>();
    for (History.Entries entries = state.history().entries(); entries.nextOffset(); ) {
      for (Change change : entries.value().changes()) {
        if (change.after() instanceof Znode version
            && version.data().filter(Bytes.utf8("secret")::equals).isPresent()) {
          aclsOfSecret.add(version.acl());
        }
      }
    }
    assertThat(aclsOfSecret).containsOnly(narrow);
  }

  /** A watch omits the deletion of a child that its user may no longer read. */
  @Test
  void childIsRecreatedAfterOnlyItsParentWasReportedDeleted() throws IOException {
    MirrorBatch batch = newBatch();
    batch.add(event("created", "/app/lease/child", 500));
    batch.add(event("deleted", "/app/lease", 500));
    batch.add(event("created", "/app/lease", 500));
    batch.add(event("created", "/app/lease/child", 500));

    apply(batch.toCommand());

    assertThat(state.find(LEASE.child("child"))).isNotNull();
  }

  private MirrorBatch newBatch() {
    return new MirrorBatch(state, Mirror.of(state).orElseThrow());
  }

  private void replicate(String kind, long ttlMs) throws IOException {
    MirrorBatch batch = newBatch();
    batch.add(event(kind, "/app/lease", ttlMs));
    apply(batch.toCommand());
  }

  private static SourceEvent event(String kind, String path, long ttlMs) {
    Map<String, Object> event =
        Map.of(
            "event",
            kind,
            "path",
            path,
            "pos",
            "0x2.0",
            "data",
            "same",
            "ttlMs",
            ttlMs,
            "acl",
            Json.acl(Acl.OPEN));
    return new SourceEvent(Json.parse(Json.bytes(event)));
  }

  private void apply(Command command) {
    StateMachine.Applied applied =
        StateMachine.apply(
            state, Submission.of(Submission.Author.CLUSTER, command), new LeaderStamp(nowMs));
    assertThat(applied.result().outcome()).matches(outcome -> !outcome.isRejection());
    state = applied.state();
  }
}
