package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.Submission.DefaultAcl;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullUnmarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that the items of a restricted queue stay restricted, also as dead letters. */
@NullUnmarked // a missing node fails the test
class PrivateQueueTest {
  private static final ZPath MAIL = ZPath.of("/app/mail");
  private static final ZPath DEAD = ZPath.of("/failed/mail");
  private static final Author ANN = author("ann", DefaultAcl.OPEN);
  private static final Author ANN_AS_CREATOR = author("ann", DefaultAcl.CREATOR);
  private static final Author BOB = author("bob", DefaultAcl.OPEN);
  private static final Author OPERATOR =
      new Author(0, Author.ANY_GENERATION, List.of(Identity.SUPER));
  private static final Command.SetQueue CONFIGURE = new Command.SetQueue(MAIL, 1, DEAD, 9);

  private final StateMachineFixture machine = new StateMachineFixture();

  private enum Restriction {
    ACL,
    POLICY;

    Command of(ZPath path, Acl acl) {
      return this == ACL
          ? new Command.SetAcl(path, acl, Precondition.NONE)
          : new Command.SetPolicy(path, acl);
    }
  }

  @BeforeEach
  void startBelowTheFormatLevel() {
    machine.apply(new Command.RaiseLevel(FormatLevel.PRIVATE_QUEUES - 1));
  }

  @ParameterizedTest
  @EnumSource
  void deadLetterOfAConfiguredQueueIsPrivateOnceFinalized(Restriction restriction) {
    succeed(ANN, CONFIGURE);
    succeed(ANN, restriction.of(MAIL, grantAll("ann")));
    ZPath earlier = failOneItem();
    assertThat(errorOf(BOB, new Command.Read(earlier))).as("as released").isNull();
    finalizeUpgrade();

    ZPath deadLetter = failOneItem();

    assertOnlyAnnGets(DEAD, deadLetter);
    assertThat(errorOf(BOB, new Command.Read(earlier))).isEqualTo(ErrorCode.NOAUTH);
    assertThat(machine.state.find(deadLetter.parent()).acl()).isEqualTo(grantAll("ann"));
  }

  @ParameterizedTest
  @EnumSource
  void configurationRestrictsTheDeadLetterQueue(Restriction restriction) {
    finalizeUpgrade();
    add(ANN, MAIL);
    succeed(ANN, restriction.of(MAIL, grantAll("ann")));

    succeed(ANN, CONFIGURE);

    assertThat(machine.state.find(DEAD).acl()).isEqualTo(grantAll("ann"));
  }

  @ParameterizedTest
  @EnumSource
  void revokedConsumerGetsNoLaterDeadLetter(Restriction restriction) {
    finalizeUpgrade();
    succeed(ANN, CONFIGURE);
    succeed(ANN, restriction.of(MAIL, grantAll("ann", "bob")));
    assertThat(errorOf(BOB, new Command.Read(failOneItem()))).isNull();

    succeed(ANN, restriction.of(MAIL, grantAll("ann")));

    assertOnlyAnnGets(DEAD, failOneItem());
  }

  @Test
  void secretItemWaitsUntilTheDeadLetterQueueMasksIt() {
    succeed(ANN, CONFIGURE);
    markSecret(MAIL);
    assertThat(failOneItem().isWithin(DEAD)).as("as released").isTrue();
    finalizeUpgrade();

    ZPath waiting = failOneItem();

    assertThat(waiting.parent()).isEqualTo(MAIL.child(ItemQueue.DELAYED));
    markSecret(DEAD);
    assertThat(expire(waiting).parent()).isEqualTo(ItemQueue.readyFolder(DEAD));
  }

  @Test
  void secretQueueNeedsASecretDeadLetterQueue() {
    finalizeUpgrade();
    markSecret(MAIL);

    assertThat(errorOf(ANN, CONFIGURE)).isEqualTo(ErrorCode.CONFLICT);

    markSecret(DEAD);
    succeed(ANN, CONFIGURE);
  }

  @Test
  void deadLetterQueueUnderTheSamePolicyKeepsItsAcl() {
    finalizeUpgrade();
    succeed(ANN, new Command.SetPolicy(ZPath.ROOT, grantAll("ann")));
    succeed(ANN, CONFIGURE);

    assertOnlyAnnGets(DEAD, failOneItem());
    assertThat(machine.state.find(DEAD).acl()).isEqualTo(Acl.OPEN);
  }

  @Test
  void widerPolicyOnAnItemFolderExposesNoDeadLetter() {
    finalizeUpgrade();
    succeed(ANN, new Command.SetPolicy(ZPath.ROOT, grantAll("ann")));
    succeed(ANN, CONFIGURE);
    succeed(ANN, new Command.SetPolicy(ItemQueue.readyFolder(DEAD), Acl.OPEN));

    assertOnlyAnnGets(DEAD, failOneItem());
  }

  @ParameterizedTest
  @EnumSource
  void itemWaitsIfNoConsumerCouldReadItAsADeadLetter(Restriction restriction) {
    finalizeUpgrade();
    succeed(ANN, CONFIGURE);
    succeed(ANN, new Command.SetAcl(MAIL, grantAll("ann"), Precondition.NONE));
    succeed(BOB, restriction.of(DEAD, grantAll("bob")));

    ZPath waiting = failOneItem();

    assertThat(waiting.parent()).isEqualTo(MAIL.child(ItemQueue.DELAYED));
    assertThat(errorOf(BOB, new Command.Read(DEAD))).isNull();
    succeed(BOB, restriction.of(DEAD, grantAll("ann", "bob")));
    assertOnlyAnnGets(DEAD, expire(waiting));
  }

  @ParameterizedTest
  @EnumSource
  void permissionToWriteCannotLockOutTheConsumersOfAnotherQueue(Restriction restriction) {
    finalizeUpgrade();
    add(BOB, DEAD);
    var annWrites = new Acl.Entry(Acl.READ | Acl.WRITE, "x509", "ann");
    succeed(
        BOB,
        restriction.of(DEAD, new Acl(List.of(new Acl.Entry(Acl.ALL, "x509", "bob"), annWrites))));
    add(ANN_AS_CREATOR, MAIL);
    var before = machine.state.tree().digest();

    assertThat(errorOf(ANN, CONFIGURE)).isEqualTo(ErrorCode.CONFLICT);
    assertThat(machine.state.tree().digest()).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void administratorOfTheDeadLetterQueueCannotGrantItselfTheItems(Restriction restriction) {
    finalizeUpgrade();
    ZPath item = add(ANN, DEAD);
    var bobAdministers = new Acl.Entry(Acl.ADMIN, "x509", "bob");
    succeed(
        ANN,
        restriction.of(
            DEAD, new Acl(List.of(new Acl.Entry(Acl.ALL, "x509", "ann"), bobAdministers))));
    add(ANN_AS_CREATOR, MAIL);

    succeed(ANN, CONFIGURE);

    assertOnlyAnnGets(DEAD, item);
  }

  @Test
  void newQueueGetsTheCreatorsAclOnceFinalized() {
    ZPath earlier = add(ANN_AS_CREATOR, DEAD);
    finalizeUpgrade();

    ZPath item = add(ANN_AS_CREATOR, MAIL);
    add(ANN_AS_CREATOR, DEAD);

    assertOnlyAnnGets(MAIL, item);
    assertThat(machine.state.find(MAIL).lifetime()).isEqualTo(Lifetime.PERSISTENT);
    assertThat(errorOf(BOB, new Command.Read(earlier))).as("an existing queue").isNull();
  }

  @Test
  void configurationCreatesBothQueuesWithTheCreatorsAcl() {
    finalizeUpgrade();

    succeed(ANN_AS_CREATOR, CONFIGURE);

    assertThat(List.of(MAIL, DEAD))
        .extracting(path -> machine.state.find(path).acl())
        .containsOnly(grantAll("ann"));
  }

  @Test
  void newQueueAtThePathOfALockGetsTheCreatorsAcl() {
    finalizeUpgrade();
    machine.openSessions(1);
    machine.applyAs(
        1, new Command.Enter(MAIL, LockNode.Mode.LOCK, null, null, Command.WaitMode.WAITS));

    assertOnlyAnnGets(MAIL, add(ANN_AS_CREATOR, MAIL));
  }

  private void assertOnlyAnnGets(ZPath queue, ZPath item) {
    var take = new Command.TakeItems(queue, 9, 1_000);
    assertThat(item.parent()).isEqualTo(ItemQueue.readyFolder(queue));
    for (Command command :
        List.of(new Command.Read(item), take, Restriction.ACL.of(queue, Acl.OPEN))) {
      assertThat(errorOf(BOB, command)).as("%s", command).isEqualTo(ErrorCode.NOAUTH);
    }
    succeed(ANN, new Command.Read(item));
    assertThat(machine.state.isAllowedAt(Acl.DELETE, ANN.identities(), queue)).isTrue();
  }

  private void markSecret(ZPath path) {
    var secret = new Rule(null, null, null, true, 0);
    succeed(OPERATOR, new Command.SetRules(new RuleScope.Subtree(path), List.of(secret)));
  }

  private void finalizeUpgrade() {
    machine.apply(new Command.RaiseLevel(FormatLevel.PRIVATE_QUEUES));
  }

  private ZPath add(Author author, ZPath queue) {
    var add = new Command.AddItem(queue, Bytes.utf8("secret"), null, 5, 0);
    return ((Outcome.Created) succeed(author, add)).path();
  }

  /** Returns the item's path after its only attempt. */
  private ZPath failOneItem() {
    ZPath added = add(OPERATOR, MAIL);
    succeed(OPERATOR, new Command.TakeItems(MAIL, 1, 1_000));
    return expire(MAIL.child(ItemQueue.TAKEN).child(added.name()));
  }

  private ZPath expire(ZPath item) {
    machine.nowMs += 60_000;
    return ((Outcome.Created) succeed(Author.CLUSTER, new Command.EndLease(item))).path();
  }

  private Outcome succeed(Author author, Command command) {
    Outcome outcome = machine.apply(Submission.of(author, command));
    assertThat(outcome.isRejection()).as("%s", outcome).isFalse();
    return outcome;
  }

  private ErrorCode errorOf(Author author, Command command) {
    return machine.apply(Submission.of(author, command)) instanceof Outcome.Rejected rejected
        ? rejected.code()
        : null;
  }

  private static Acl grantAll(String... names) {
    return new Acl(Stream.of(names).map(name -> new Acl.Entry(Acl.ALL, "x509", name)).toList());
  }

  private static Author author(String name, DefaultAcl acl) {
    return new Author(0, Author.ANY_GENERATION, List.of(new Identity("x509", name)), acl);
  }
}
