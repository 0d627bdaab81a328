package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.MirroredTree;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.junit.jupiter.api.Test;

class MirroredTreeTest {
  private static final ZPath MIRROR_ROOT = ZPath.of("/copy");
  private State state =
      apply(
              State.initial(ClusterSettings.DEFAULT),
              Author.CLUSTER,
              new Command.RaiseLevel(FormatLevel.NEWEST))
          .state();

  private static StateMachine.Applied apply(State before, Author author, Command command) {
    return StateMachine.apply(before, Submission.of(author, command), new LeaderStamp(1_000));
  }

  private Outcome applyAsClient(Command command) {
    StateMachine.Applied applied = apply(state, Author.ANYONE, command);
    state = applied.state();
    return applied.result().outcome();
  }

  private Outcome applyAsCluster(Command command) {
    StateMachine.Applied applied = apply(state, Author.CLUSTER, command);
    state = applied.state();
    return applied.result().outcome();
  }

  private static Command.Create create(ZPath path, String data, Command.Naming naming) {
    return new Command.Create(
        path.parent(),
        path.name(),
        naming,
        Bytes.utf8(data),
        path.equals(MirroredTree.MIRROR) ? MirroredTree.CONTENT_TYPE : null,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.REQUIRED);
  }

  private static Command.Create create(ZPath path, String data) {
    return create(path, data, Command.Naming.EXACT);
  }

  private void startMirror() {
    applyAsClient(create(MIRROR_ROOT, ""));
    applyAsClient(create(ZPath.of("/own"), ""));
    assertThat(
            applyAsCluster(new Command.Multi(List.of(create(MirroredTree.MIRROR, "/copy\nrest")))))
        .isInstanceOf(Outcome.MultiResult.class);
  }

  @Test
  void onlyTheClusterChangesALifetimeInPlace() {
    ZPath path = ZPath.of("/lease");
    applyAsClient(create(path, ""));
    var set = new Command.SetLifetime(path, new Lifetime.Ttl(5));

    assertThat(applyAsClient(set).isRejection()).isTrue();
    assertThat(
            applyAsCluster(new Command.SetLifetime(path, new Lifetime.Ephemeral(1))).isRejection())
        .isTrue();
    assertThat(state.reapable().size()).isZero();
    applyAsCluster(set);

    assertThat(state.find(path)).extracting(Znode::lifetime).isEqualTo(set.lifetime());
    assertThat(state.reapable().size()).isOne();
    applyAsCluster(new Command.SetLifetime(path, Lifetime.PERSISTENT));
    assertThat(state.reapable().size()).isZero();
  }

  private static void assertRejectedAsReadOnly(Outcome outcome) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.NOTREADONLY));
  }

  @Test
  void clientWritesAreRejectedOnlyInMirroredSubtree() {
    startMirror();

    assertRejectedAsReadOnly(applyAsClient(create(MIRROR_ROOT.child("a"), "x")));
    assertRejectedAsReadOnly(
        applyAsClient(new Command.SetData(MIRROR_ROOT, Bytes.EMPTY, null, Precondition.NONE)));
    assertRejectedAsReadOnly(applyAsClient(new Command.DeleteTree(MIRROR_ROOT, Precondition.NONE)));
    assertRejectedAsReadOnly(
        applyAsClient(new Command.Count(MIRROR_ROOT.child("n"), 1, Command.CountMode.ADD)));
    assertRejectedAsReadOnly(
        applyAsClient(new Command.AddItem(MIRROR_ROOT, Bytes.EMPTY, null, 5, 0)));
    assertRejectedAsReadOnly(
        applyAsClient(
            new Command.Multi(
                List.of(create(ZPath.of("/x"), ""), create(MIRROR_ROOT.child("a"), "")))));
    assertThat(applyAsClient(create(ZPath.of("/own/a"), "x"))).isInstanceOf(Outcome.Created.class);
    assertThat(applyAsClient(create(ZPath.of("/copybook"), "x")))
        .isInstanceOf(Outcome.Created.class);
    assertThat(state.find(ZPath.of("/x"))).isNull();
  }

  @Test
  void mirrorWritesDataWithPositionAndPromotionUnblocksClients() {
    startMirror();

    Outcome outcome =
        applyAsCluster(
            new Command.Multi(
                List.of(
                    new Command.SetData(
                        MirroredTree.MIRROR,
                        Bytes.utf8("/copy\nmore"),
                        MirroredTree.CONTENT_TYPE,
                        Precondition.NONE),
                    create(MIRROR_ROOT.child("a"), "x"))));

    assertThat(outcome).isInstanceOf(Outcome.MultiResult.class);
    assertThat(state.find(MIRROR_ROOT.child("a"))).isNotNull();
    applyAsCluster(
        new Command.Multi(List.of(new Command.Delete(MirroredTree.MIRROR, Precondition.NONE))));
    assertThat(applyAsClient(create(MIRROR_ROOT.child("b"), "x")))
        .isInstanceOf(Outcome.Created.class);
  }

  @Test
  void clientCannotCreateMirrorMarker() {
    assertThat(applyAsClient(create(MirroredTree.MIRROR, "/\n")))
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.NOAUTH));
  }

  @Test
  void sequenceNumbersContinueAfterThoseOfSource() {
    applyAsClient(create(MIRROR_ROOT, ""));

    assertThat(applyAsClient(new Command.Advance(MIRROR_ROOT, 7)))
        .isInstanceOf(Outcome.Rejected.class);
    applyAsCluster(new Command.Advance(MIRROR_ROOT, 7));

    applyAsClient(create(MIRROR_ROOT.child("n-"), "", Command.Naming.SEQUENTIAL));
    assertThat(state.find(MIRROR_ROOT.child("n-0000000007"))).isNotNull();
  }

  /** Every command looks up the root of the mirrored subtree, so invalid data must not fail it. */
  @Test
  void markerWithInvalidPathIsIgnored() {
    applyAsCluster(new Command.Multi(List.of(create(MirroredTree.MIRROR, "no path\nrest"))));

    assertThat(applyAsClient(create(MIRROR_ROOT, ""))).isInstanceOf(Outcome.Created.class);
    assertThat(MirroredTree.root(state)).isEmpty();
  }

  @Test
  void markerWithoutContentTypeIsIgnored() {
    var untyped =
        new Command.Create(
            MirroredTree.MIRROR.parent(),
            MirroredTree.MIRROR.name(),
            Command.Naming.EXACT,
            Bytes.utf8("/\n{}"),
            null,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    applyAsCluster(new Command.Multi(List.of(untyped)));

    assertThat(applyAsClient(create(MIRROR_ROOT, ""))).isInstanceOf(Outcome.Created.class);
  }
}
