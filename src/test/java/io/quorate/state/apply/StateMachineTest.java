package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for the state machine. The scenario files and the model test cover its
 * semantics.
 */
class StateMachineTest {
  @Test
  void multiThatSetsZnodeTwiceEmitsTwoEvents() {
    var set = new Command.SetData(ZPath.of("/zookeeper"), Bytes.utf8("x"), null, Precondition.NONE);

    var applied =
        apply(State.initial(ClusterSettings.DEFAULT), new Command.Multi(List.of(set, set)));

    assertThat(Objects.requireNonNull(applied.change()).events())
        .extracting(TreeEvent::kind)
        .containsExactly(TreeEvent.Kind.CHANGED, TreeEvent.Kind.CHANGED);
  }

  @Test
  void sequentialZnodeAcceptsDotsAsPrefix() {
    var applied =
        apply(
            State.initial(ClusterSettings.DEFAULT),
            create("..", Command.Naming.SEQUENTIAL, Command.Parents.REQUIRED));

    assertThat(applied.state().find(ZPath.of("/..0000000000"))).isNotNull();
  }

  @Test
  void invalidZnodeNameIsRejectedWithoutThrowing() {
    for (String name : List.of("..", ".", "a/b", "a\0", "/")) {
      var applied =
          apply(
              State.initial(ClusterSettings.DEFAULT),
              create(name, Command.Naming.EXACT, Command.Parents.REQUIRED));

      assertThat(applied.result().outcome())
          .isInstanceOfSatisfying(
              Outcome.Rejected.class,
              rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.BADARGUMENTS));
    }
  }

  @Test
  void createsAtMost100MissingParents() {
    assertThat(deepPut(101).state().find(ZPath.of("/a".repeat(101)))).isNotNull();

    assertThat(deepPut(102).result().outcome())
        .isInstanceOfSatisfying(
            Outcome.Rejected.class,
            rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.BADARGUMENTS));
    assertThat(deepPut(30_000).result().outcome()).isInstanceOf(Outcome.Rejected.class);
  }

  private static StateMachine.Applied deepPut(int depth) {
    return apply(
        State.initial(ClusterSettings.DEFAULT),
        new Command.Put(
            ZPath.of("/a".repeat(depth)),
            Bytes.EMPTY,
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.CREATED));
  }

  @Test
  void idempotencyCacheCanBeDisabledWhileNonEmpty() {
    var state = State.initial(limits(4));
    var keyed =
        new Submission(
            Submission.Author.ANYONE,
            new Submission.IdempotencyKey("s", "k", "f"),
            new Command.Read(ZPath.ROOT));
    state = StateMachine.apply(state, keyed, new LeaderStamp(1)).state();
    state = apply(state, new Command.Configure(limits(0))).state();
    var other =
        new Submission(
            Submission.Author.ANYONE,
            new Submission.IdempotencyKey("s", "k2", "f"),
            new Command.Read(ZPath.ROOT));

    var applied = StateMachine.apply(state, other, new LeaderStamp(1_000_000));

    assertThat(applied.result().outcome()).isInstanceOf(Outcome.Found.class);
  }

  @Test
  void guardedConfigureTakesEffectFromLevel4() {
    var present = new Command.Condition(ZPath.ROOT, Precondition.PRESENT);
    var set = new Command.Guarded(List.of(present), new Command.Configure(limits(7)));
    State older = apply(State.initial(limits(4)), new Command.RaiseLevel(3)).state();
    State raised = apply(older, new Command.RaiseLevel(4)).state();

    assertThat(apply(raised, set).state().settings().maxKeys()).isEqualTo(7);
    assertThat(apply(older, set).state().settings().maxKeys()).isEqualTo(4);
  }

  @Test
  void guardedPolicyChangeIsRejectedAfterAnotherChange() {
    State empty = apply(State.initial(limits(4)), new Command.RaiseLevel(12)).state();
    var ifAbsent = new Command.Condition(ZPath.ROOT, new Precondition.CheckedPolicy(Acl.NONE));
    var ifOpen = new Command.Condition(ZPath.ROOT, new Precondition.CheckedPolicy(Acl.OPEN));
    var set = new Command.Guarded(List.of(ifAbsent), new Command.SetPolicy(ZPath.ROOT, Acl.OPEN));
    var remove = new Command.Guarded(List.of(ifOpen), new Command.RemovePolicy(ZPath.ROOT));
    var other = new Acl(List.of(new Acl.Entry(Acl.ADMIN, "world", "anyone")));

    State open = apply(empty, set).state();
    State changed = apply(open, new Command.SetPolicy(ZPath.ROOT, other)).state();

    assertThat(apply(open, remove).state().policies().isEmpty()).isTrue();
    assertThat(apply(changed, set).state().policies()).isEqualTo(changed.policies());
    assertThat(apply(changed, remove).state().policies()).isEqualTo(changed.policies());
  }

  @Test
  void outdatedSettingsAreRejectedFromLevel12AndLeaveTheKeyUnused() {
    State older = apply(State.initial(limits(4)), new Command.RaiseLevel(11)).state();
    older = apply(older, new Command.Configure(limits(5))).state();
    older = apply(older, new Command.Configure(limits(100))).state();
    State raised = apply(older, new Command.RaiseLevel(12)).state();
    int revision = raised.settings().revision();
    var outdated = new Command.Configure(limits(7).withRevision(revision - 1));
    var current = new Command.Configure(limits(8).withRevision(revision));
    var key = new Submission.IdempotencyKey("s", "k", "f");
    var stamp = new LeaderStamp(1);

    var rejected =
        StateMachine.apply(raised, new Submission(Submission.Author.CLUSTER, key, outdated), stamp);
    var repeated =
        StateMachine.apply(
            rejected.state(), new Submission(Submission.Author.CLUSTER, key, current), stamp);

    assertThat(rejected.result().outcome().isRejection()).isTrue();
    assertThat(rejected.state().settings()).isEqualTo(raised.settings());
    assertThat(repeated.state().settings().maxKeys()).isEqualTo(8);
    assertThat(apply(older, outdated).state().settings().maxKeys()).isEqualTo(7);
  }

  @Test
  void largeBackwardClockCorrectionResetsLogTime() {
    long year = 365L * 86_400_000;
    var read = Submission.of(Submission.Author.ANYONE, new Command.Read(ZPath.ROOT));
    State old = StateMachine.apply(State.initial(limits(4)), read, new LeaderStamp(year)).state();
    State raised = apply(old, new Command.RaiseLevel(1)).state();

    assertThat(StateMachine.apply(old, read, new LeaderStamp(5_000)).state().timeMs())
        .isEqualTo(year);
    assertThat(StateMachine.apply(raised, read, new LeaderStamp(5_000)).state().timeMs())
        .isEqualTo(5_000);
    assertThat(StateMachine.apply(raised, read, new LeaderStamp(year - 5_000)).state().timeMs())
        .isEqualTo(year);
  }

  private static ClusterSettings limits(int maxKeys) {
    return new ClusterSettings(
        1024, 100, 1 << 20, 4_000, 40_000, 100, 1_000, maxKeys, 4_000, false);
  }

  private static Command create(String name, Command.Naming naming, Command.Parents parents) {
    return new Command.Create(
        ZPath.ROOT, name, naming, null, null, Acl.OPEN, Lifetime.PERSISTENT, parents);
  }

  private static StateMachine.Applied apply(State state, Command command) {
    return StateMachine.apply(
        state, Submission.of(Submission.Author.ANYONE, command), new LeaderStamp(1));
  }
}
