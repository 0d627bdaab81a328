package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests what temporary data may do at a full quota. */
class QuotaReserveTest {
  private static final long SESSION = 1;
  private static final long LEASE = 7;
  private static final Lifetime EPHEMERAL = new Lifetime.Ephemeral(SESSION);
  private static final RuleScope TEAM = new RuleScope.Subtree(ZPath.of("/team"));
  private static final Command LOCK = lock("/team/shards/1");

  /** More than any reserve of a small quota. */
  private static final int QUEUES = 201;

  private final StateMachineFixture machine = new StateMachineFixture();

  @Test
  void lockIsRejectedBelowTheFormatLevel() {
    fill(FormatLevel.QUOTA_RESERVE - 1, 4);

    assertExceeded(LOCK);
  }

  @Test
  void lockIsGrantedEvenIfValuesFarExceedTheQuota() {
    fill(FormatLevel.NEWEST, 100_000);

    assertApplied(LOCK);
    assertExceeded(put("/team/value", 0, Lifetime.PERSISTENT));
    assertExceeded(put("/team/ttl", 0, new Lifetime.Ttl(1_000)));
    assertExceeded(put("/team/container", 1, Lifetime.CONTAINER));
  }

  @Test
  void reserveIsLimited() {
    fill(FormatLevel.NEWEST, 4);

    assertExceeded(put("/team/large", 65_537, EPHEMERAL));
    assertApplied(put("/team/large", 65_536, EPHEMERAL));
    for (int i = 1; i < 100; i++) {
      assertApplied(put("/team/" + i, 0, EPHEMERAL));
    }
    assertExceeded(put("/team/100", 0, EPHEMERAL));
  }

  @Test
  void reserveCannotBecomePermanent() {
    fill(FormatLevel.NEWEST, 4);
    assertApplied(LOCK);
    assertApplied(put("/team/a", 9, EPHEMERAL));
    var delete = new Command.Delete(ZPath.of("/team/a"), Precondition.NONE);

    assertExceeded(put("/team/a", 9, Lifetime.PERSISTENT));
    assertExceeded(put("/team/shards", 0, Lifetime.PERSISTENT));
    assertExceeded(new Command.Multi(List.of(delete, put("/team/b", 9, Lifetime.PERSISTENT))));
    assertExceeded(new Command.SetAcl(ZPath.of("/team/shards"), Acl.CREATOR, Precondition.NONE));
  }

  @Test
  void rejectedClaimOfContainerAlsoUndoesTheCreation() {
    fill(FormatLevel.NEWEST, 4);
    assertApplied(LOCK);

    assertExceeded(create("/team/shards", "private", Acl.CREATOR, EPHEMERAL));
  }

  @Test
  void queuesAboveALoweredQuotaLeaveBothReserves() {
    fillWithQueues();
    limit(TEAM);

    assertApplied(put("/team/curator", 0, Lifetime.CONTAINER));
    assertApplied(LOCK);
  }

  @Test
  void takesAtAFullQuotaLeaveBothReserves() {
    fillWithQueues();
    for (int i = 0; i < QUEUES; i++) {
      assertApplied(put("/team/worker" + i, 0, EPHEMERAL));
    }
    limit(TEAM, new Quota(1 + 4 * QUEUES, Quota.UNLIMITED));
    for (int i = 0; i < QUEUES; i++) {
      assertApplied(new Command.TakeItems(ZPath.of("/team/q" + i), 1, 60_000));
    }

    assertExceeded(put("/team/value", 0, Lifetime.PERSISTENT));
    assertApplied(put("/team/curator", 0, Lifetime.CONTAINER));
    assertApplied(LOCK);
  }

  @Test
  void containersHaveALimitedReserveOfTheirOwn() {
    fill(FormatLevel.NEWEST, 4);
    for (int i = 0; i < 100; i++) {
      assertApplied(put("/team/" + i, 0, Lifetime.CONTAINER));
    }

    assertExceeded(put("/team/100", 0, Lifetime.CONTAINER));
    assertApplied(lock("/team" + "/a".repeat(97)));
    assertExceeded(lock("/team/b/c/d/e"));
    assertApplied(LOCK);
    assertApplied(lock("/team/0"));
    assertApplied(put("/team/1/member", 0, EPHEMERAL));
  }

  @Test
  void replacingContainersDoesNotExtendTheReserve() {
    fill(FormatLevel.NEWEST, 4);
    for (int i = 0; i < 100; i++) {
      assertApplied(put("/team/" + i, 0, EPHEMERAL));
    }
    assertApplied(put("/team/container", 0, Lifetime.CONTAINER));
    var delete = new Command.Delete(ZPath.of("/team/container"), Precondition.NONE);

    assertExceeded(new Command.Multi(List.of(delete, put("/team/100", 0, EPHEMERAL))));
  }

  @Test
  void kazooKeepsAnOpenContainer() {
    assertThat(lifetimeAfterKazooLock(Acl.OPEN)).isEqualTo(Lifetime.PERSISTENT);
    assertExceeded(put("/team/lock", 1, Lifetime.PERSISTENT));
  }

  @Test
  void kazooLocksInRestrictedContainerWithoutMakingItPersistent() {
    assertThat(lifetimeAfterKazooLock(Acl.CREATOR)).isEqualTo(Lifetime.CONTAINER);
  }

  private Lifetime lifetimeAfterKazooLock(Acl acl) {
    fill(FormatLevel.NEWEST, 4);
    assertApplied(create("/team", "lock", acl, Lifetime.CONTAINER));
    assertApplied(create("/team/lock", "0".repeat(32) + "__lock__1", acl, EPHEMERAL));
    return Objects.requireNonNull(machine.state.find(ZPath.of("/team/lock"))).lifetime();
  }

  @Test
  void leasedKeyUsesTheReserveAndKeepsItsLease() {
    fill(FormatLevel.NEWEST, 4);
    assertApplied(putKey("k/a", 0));
    limit(new RuleScope.KeyPrefix(Bytes.utf8("k/")));
    assertApplied(new Command.OfKeys(new KeyCommand.Grant(LEASE, 10)));

    assertApplied(putKey("k/lock", LEASE));
    assertExceeded(putKey("k/lock", 0));
  }

  private void fill(int level, int bytes) {
    machine.apply(new Command.RaiseLevel(level));
    machine.openSessions(SESSION);
    assertApplied(put("/team", bytes, Lifetime.PERSISTENT));
    limit(TEAM);
  }

  /** Adds open queues of one item, which are containers. */
  private void fillWithQueues() {
    machine.apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    machine.openSessions(SESSION);
    assertApplied(put("/team", 0, Lifetime.PERSISTENT));
    for (int i = 0; i < QUEUES; i++) {
      var add = new Command.AddItem(ZPath.of("/team/q" + i), Bytes.EMPTY, null, 5, 0);
      assertThat(machine.apply(add)).isInstanceOf(Outcome.Created.class);
    }
  }

  private void limit(RuleScope scope) {
    limit(scope, new Quota(1, 4));
  }

  private void limit(RuleScope scope, Quota quota) {
    var rules = new Command.SetRules(scope, List.of(Rule.of(quota)));
    machine.apply(Submission.of(Submission.Author.CLUSTER, rules));
  }

  private static Command lock(String path) {
    return new Command.Enter(
        ZPath.of(path), LockNode.Mode.LOCK, Bytes.utf8("host"), null, Command.WaitMode.WAITS);
  }

  private static Command.Put put(String path, int bytes, Lifetime lifetime) {
    return new Command.Put(
        ZPath.of(path),
        Bytes.wrap(new byte[bytes]),
        null,
        Precondition.NONE,
        Acl.OPEN,
        lifetime,
        Command.Parents.REQUIRED,
        Command.LifetimeScope.ANY_ZNODE);
  }

  private static Command create(String parent, String name, Acl acl, Lifetime lifetime) {
    return new Command.Create(
        ZPath.of(parent),
        name,
        Command.Naming.EXACT,
        Bytes.EMPTY,
        null,
        acl,
        lifetime,
        Command.Parents.REQUIRED);
  }

  private static Command putKey(String key, long lease) {
    var put =
        new Txn.Put(
            Bytes.utf8(key),
            Optional.of(Bytes.utf8("1")),
            OptionalLong.of(lease),
            Txn.Previous.OMIT);
    return new Command.OfKeys(new KeyCommand.Transact(Txn.of(put)));
  }

  private Outcome apply(Command command) {
    var author =
        new Submission.Author(
            SESSION,
            Submission.Author.ANY_GENERATION,
            List.of(new Identity("x509", "shop")),
            Submission.DefaultAcl.CREATOR);
    return machine.apply(Submission.of(author, command));
  }

  private void assertApplied(Command command) {
    assertThat(apply(command)).matches(outcome -> !outcome.isRejection());
  }

  private void assertExceeded(Command command) {
    State before = machine.state;

    assertThat(apply(command).toString()).contains("QUOTAEXCEEDED");
    assertThat(machine.state.digest()).isEqualTo(before.digest());
  }
}
