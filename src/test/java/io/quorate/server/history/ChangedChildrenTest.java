package io.quorate.server.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ChangedChildrenTest {
  private static final int RETAINED_CHANGES = 200;
  private static final ZPath PARENT = ZPath.of("/parent");
  private static final ZPath CHILD = PARENT.child("child");
  private static final Identity OWNER = new Identity("digest", "owner:hash");

  private State state =
      State.initial(
          new ClusterSettings(1 << 20, RETAINED_CHANGES, 64 << 20, 1, 1, 1, 1, 1, 1, false));

  @Test
  void recycledHistoryIsNotRead() {
    put(PARENT, Acl.OPEN);
    long zxid = state.zxid();
    put(CHILD, Acl.OPEN);
    State old = state;
    assertThat(ChangedChildren.since(zxid, old, 0, PARENT, List.of())).contains(List.of(CHILD));

    for (int i = 0; i < 2 * RETAINED_CHANGES; i++) {
      put(ZPath.of("/other"), Acl.OPEN);
    }

    assertThat(ChangedChildren.since(zxid, old, 0, PARENT, List.of())).isEmpty();
  }

  @Test
  void updateOfAnUnreadableChildIsHidden() {
    put(PARENT, Acl.OPEN);
    long beforeCreation = state.zxid();
    put(CHILD, Acl.CREATOR);
    long beforeUpdate = state.zxid();
    put(CHILD, Acl.CREATOR);

    assertThat(anonymousChanges(beforeCreation)).contains(List.of(CHILD));
    assertThat(anonymousChanges(beforeUpdate)).contains(List.of());
    assertThat(ChangedChildren.since(beforeUpdate, state, 0, PARENT, List.of(OWNER)))
        .contains(List.of(CHILD));
  }

  @Test
  void gainAndLossOfReadAccessAreChanges() {
    put(PARENT, Acl.OPEN);
    put(CHILD, Acl.OPEN);

    for (Acl acl : List.of(Acl.CREATOR, Acl.OPEN)) {
      long zxid = state.zxid();
      apply(new Command.SetAcl(CHILD, acl, Precondition.NONE));

      assertThat(anonymousChanges(zxid)).contains(List.of(CHILD));
    }
  }

  private Optional<List<ZPath>> anonymousChanges(long zxid) {
    return ChangedChildren.since(zxid, state, 0, PARENT, List.of());
  }

  private void put(ZPath path, Acl acl) {
    apply(
        new Command.Put(
            path,
            Bytes.wrap(new byte[10_000]),
            null,
            Precondition.NONE,
            acl,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
  }

  /** Retires the previous history, as publishing a state does. */
  private void apply(Command command) {
    var author = new Submission.Author(0, Submission.Author.ANY_GENERATION, List.of(OWNER));
    State next =
        StateMachine.apply(state, Submission.of(author, command), new LeaderStamp(1)).state();
    state.history().retire(next.history());
    state = next;
  }
}
