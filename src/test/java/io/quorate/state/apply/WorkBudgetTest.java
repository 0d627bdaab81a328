package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the work budget with small commands that would otherwise stall every member's state machine
 * for seconds. Most multis end with a failing check, so they are rejected even within the budget.
 */
class WorkBudgetTest {
  private static final int ZNODE_COUNT = 20_000;
  private static final ZPath STATS = ZPath.of("/zookeeper/quota/many/zookeeper_stats");
  private static final Command.Op FAILING_CHECK = new Command.Check(ZPath.of("/none"), -1);
  private static State baseState;

  /** Creates a state with 20,000 znodes, at a format level that enforces the work budget. */
  @BeforeAll
  static void createBaseState() {
    baseState = State.initial(ClusterSettings.DEFAULT);
    baseState = applyToBaseState(new Command.RaiseLevel(FormatLevel.WORK_LIMITS));
    baseState = applyToBaseState(create("/many", Acl.OPEN));
    var ops =
        IntStream.range(0, ZNODE_COUNT).mapToObj(i -> create("/many/" + i, Acl.OPEN)).toList();
    baseState = applyToBaseState(new Command.Multi(ops));
    baseState = applyToBaseState(create("/zookeeper/quota/many", Acl.OPEN));
  }

  private static State applyToBaseState(Command command) {
    var applied =
        StateMachine.apply(baseState, Submission.of(Author.CLUSTER, command), new LeaderStamp(1));
    assertThat(applied.result().outcome().isRejection()).isFalse();
    return applied.state();
  }

  private static Command.Op create(String path, Acl acl) {
    ZPath znodePath = ZPath.of(path);
    return new Command.Create(
        znodePath.parent(),
        znodePath.name(),
        Command.Naming.EXACT,
        Bytes.EMPTY,
        null,
        acl,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private static ErrorCode rejectionCode(Author author, List<Command.Op> ops) {
    var allOps = new ArrayList<>(ops);
    allOps.add(FAILING_CHECK);
    var submission = Submission.of(author, new Command.Multi(allOps));
    return code(StateMachine.apply(baseState, submission, new LeaderStamp(1)).result().outcome());
  }

  private static ErrorCode code(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Rejected rejected -> rejected.code();
      case Outcome.MultiRejected rejected -> rejected.rejection().code();
      default -> throw new AssertionError("not rejected: " + outcome);
    };
  }

  @Test
  @Tag("campaign")
  void repeatedQuotaRecountsExceedBudget() {
    var ops = new ArrayList<Command.Op>();
    for (int i = 0; i < 4_900; i++) {
      ops.add(create(STATS.toString(), Acl.OPEN));
      ops.add(new Command.Delete(STATS, Precondition.NONE));
    }

    assertThat(rejectionCode(Author.ANYONE, ops)).isEqualTo(ErrorCode.TOOLARGE);
    assertThat(rejectionCode(Author.ANYONE, ops.subList(0, 20))).isEqualTo(ErrorCode.NONODE);
  }

  @Test
  @Tag("campaign")
  void longAclCheckedAgainstManyIdentitiesExceedsBudget() {
    var entries = new ArrayList<Acl.Entry>();
    for (int i = 0; i < 999; i++) {
      entries.add(new Acl.Entry(Acl.READ, "ip", "10.0." + i / 250 + "." + i % 250));
    }
    entries.add(new Acl.Entry(Acl.ALL, "world", "anyone"));
    var identities =
        IntStream.range(0, 1_000).mapToObj(i -> new Identity("digest", "u:" + i)).toList();
    var ops = new ArrayList<Command.Op>(List.of(create("/long", new Acl(entries))));
    ops.addAll(Collections.nCopies(10_000, new Command.Check(ZPath.of("/long"), -1)));

    assertThat(rejectionCode(new Author(0, Author.ANY_GENERATION, identities), ops))
        .isEqualTo(ErrorCode.TOOLARGE);
    assertThat(rejectionCode(Author.ANYONE, ops)).isEqualTo(ErrorCode.NONODE);
  }

  @Test
  void massParentCreationExceedsBudget() {
    var ops = new ArrayList<Command.Op>();
    for (int i = 0; i < 3_000; i++) {
      ops.add(create("/d" + i + "/a".repeat(99), Acl.OPEN));
    }

    assertThat(rejectionCode(Author.ANYONE, ops)).isEqualTo(ErrorCode.TOOLARGE);
    assertThat(rejectionCode(Author.ANYONE, ops.subList(0, 100))).isEqualTo(ErrorCode.NONODE);
  }

  @Test
  void repeatedSetAclOnLargeZnodeExceedsBudget() {
    var big =
        new Command.Put(
            ZPath.of("/big"),
            Bytes.wrap(new byte[1 << 20]),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED);
    var ops = new ArrayList<Command.Op>(List.of(big));
    ops.addAll(
        Collections.nCopies(
            2_000, new Command.SetAcl(ZPath.of("/big"), Acl.OPEN, Precondition.NONE)));

    assertThat(rejectionCode(Author.ANYONE, ops)).isEqualTo(ErrorCode.TOOLARGE);
  }

  @Test
  void commandsOfEntryShareBudgetAndSmallCommandsAlwaysApply() {
    var deleteAndFail =
        new Command.Multi(
            List.of(new Command.DeleteTree(ZPath.of("/many"), Precondition.NONE), FAILING_CHECK));
    var submissions =
        new ArrayList<>(Collections.nCopies(100, Submission.of(Author.ANYONE, deleteAndFail)));
    submissions.add(Submission.of(Author.ANYONE, create("/small", Acl.OPEN)));

    var results =
        StateMachine.applyAll(baseState, submissions, new LeaderStamp(1), new WorkBudget())
            .results();

    assertThat(code(results.getFirst().result().outcome())).isEqualTo(ErrorCode.NONODE);
    assertThat(code(results.get(99).result().outcome())).isEqualTo(ErrorCode.THROTTLEDOP);
    assertThat(results.get(100).result().outcome()).isInstanceOf(Outcome.Created.class);
  }

  @Test
  void throttledCommandIsRetriableWithSameIdempotencyKey() {
    var open = new Command.OpenSession(1, Bytes.EMPTY, 10_000, 1);
    State state =
        StateMachine.apply(baseState, Submission.of(Author.ANYONE, open), new LeaderStamp(1))
            .state();
    for (int level : List.of(FormatLevel.WORK_LIMITS, FormatLevel.RETRIABLE_REJECTIONS)) {
      state = apply(state, Submission.of(Author.CLUSTER, new Command.RaiseLevel(level))).state();
      var delete = new Command.DeleteTree(ZPath.of("/many"), Precondition.NONE);
      var keyed =
          new Submission(
              Author.ANYONE, new Submission.IdempotencyKey("me", "k" + level, "f"), delete);
      var exhausted = new WorkBudget();
      exhausted.beginCommand();
      exhausted.spend(2 * WorkBudget.SHARED_UNITS);

      var throttled = StateMachine.applyAll(state, List.of(keyed), new LeaderStamp(1), exhausted);
      assertThat(code(throttled.results().getFirst().result().outcome()))
          .isEqualTo(ErrorCode.THROTTLEDOP);

      Outcome retry = apply(throttled.state(), keyed).result().outcome();
      assertThat(retry.isRejection()).isEqualTo(level < FormatLevel.RETRIABLE_REJECTIONS);
    }
  }

  private static StateMachine.Applied apply(State state, Submission submission) {
    return StateMachine.apply(state, submission, new LeaderStamp(1));
  }

  @Test
  void largestRecursiveDeleteFitsBudget() {
    assertThat((long) ClusterSettings.DEFAULT.maxDeleteTree() * WorkBudget.UNITS_PER_ZNODE)
        .isLessThan(WorkBudget.SHARED_UNITS / 2);
  }

  @Test
  @Tag("campaign")
  void oversizedQuotaStatsAreNotParsed() {
    String small = "count=1,bytes=2";
    assertThat(quotaStatsAfterChange(small, FormatLevel.SETTINGS_SIZE_LIMITS))
        .isEqualTo("count=2,bytes=2");

    String large = small + ",x=y".repeat(250_000);
    assertThat(quotaStatsAfterChange(large, FormatLevel.SETTINGS_SIZE_LIMITS)).isEqualTo(large);
    assertThat(quotaStatsAfterChange(large, FormatLevel.WORK_LIMITS))
        .as("for members of an earlier release")
        .isEqualTo("count=2,bytes=2=;x=-1");
  }

  private static String quotaStatsAfterChange(String stats, int level) {
    var open = new Command.OpenSession(1, Bytes.EMPTY, 10_000, 1);
    State state =
        StateMachine.apply(baseState, Submission.of(Author.ANYONE, open), new LeaderStamp(1))
            .state();
    for (Command each :
        List.of(
            new Command.RaiseLevel(level),
            create("/zookeeper/quota/many/zookeeper_limits", Acl.OPEN),
            create(STATS.toString(), Acl.OPEN),
            new Command.SetData(STATS, Bytes.utf8(stats), null, Precondition.NONE),
            create("/many/more", Acl.OPEN))) {
      var applied =
          StateMachine.apply(state, Submission.of(Author.CLUSTER, each), new LeaderStamp(1));
      assertThat(applied.result().outcome().isRejection()).isFalse();
      state = applied.state();
    }
    return new String(
        Objects.requireNonNull(state.find(STATS)).data().orElseThrow().toArray(),
        StandardCharsets.UTF_8);
  }

  /** Evaluated naively, this 700 KB request keeps every member busy for a minute. */
  @Test
  void manyConditionsOnLastSemaphorePermitFinishInTime() {
    var open = new Command.OpenSession(1, Bytes.EMPTY, 10_000, 1);
    State state =
        StateMachine.apply(baseState, Submission.of(Author.ANYONE, open), new LeaderStamp(1))
            .state();
    for (Command command : permits(LockNode.MAX_LIMIT)) {
      state = StateMachine.apply(state, Submission.of(HOLDER, command), new LeaderStamp(1)).state();
    }
    var last = new Command.Condition(ZPath.of("/permits"), new Precondition.Holding(state.zxid()));
    var conditions = Collections.nCopies(20_000, last);
    var transaction = new Command.Transaction(conditions, List.of(), List.of());

    var applied =
        StateMachine.apply(state, Submission.of(Author.ANYONE, transaction), new LeaderStamp(1));

    assertThat(applied.result().outcome()).isEqualTo(new Outcome.MultiResult(true, List.of()));
  }

  /** Deleting a znode must not cost a quota lookup at each of its 480 ancestors. */
  @Test
  @Tag("campaign")
  void recursiveDeleteUnderDeepQuotaPathFinishesInTime() {
    ZPath deep = ZPath.of("/a".repeat(480));
    State state = baseState;
    for (int levels = 80; levels <= 480; levels += 80) { // at most 100 parents may be missing
      state = apply(state, create("/a".repeat(levels), Acl.OPEN));
      state = apply(state, create("/zookeeper/quota" + "/a".repeat(levels), Acl.OPEN));
    }
    for (int i = 0; i < 10_000; i += 1_000) {
      var children = new ArrayList<Command.Op>();
      for (int child = i; child < i + 1_000; child++) {
        children.add(create(deep + "/" + child, Acl.OPEN));
      }
      state = apply(state, new Command.Multi(children));
    }

    state = apply(state, new Command.DeleteTree(deep, Precondition.NONE));

    assertThat(state.find(deep)).isNull();
  }

  private static State apply(State state, Command command) {
    var applied =
        StateMachine.apply(state, Submission.of(Author.CLUSTER, command), new LeaderStamp(1));
    assertThat(applied.result().outcome().isRejection()).as(applied.result().toString()).isFalse();
    return applied.state();
  }

  private static final Author HOLDER = new Author(1, Author.ANY_GENERATION, List.of());

  private static List<Command> permits(int count) {
    var commands = new ArrayList<Command>();
    commands.add(create("/permits", Acl.OPEN));
    for (int i = 0; i < count; i++) {
      commands.add(
          new Command.Create(
              ZPath.of("/permits"),
              "permit" + LockNode.MAX_LIMIT + "-",
              Command.Naming.SEQUENTIAL,
              Bytes.EMPTY,
              null,
              Acl.OPEN,
              new Lifetime.Ephemeral(1),
              Command.Parents.REQUIRED));
    }
    return commands;
  }
}
