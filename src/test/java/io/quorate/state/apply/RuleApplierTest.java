package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RuleApplierTest {
  private static final Rule SCHEMA = new Rule(null, Rule.Format.JSON, "{}", false, 0);

  private final StateMachineFixture machine = new StateMachineFixture();

  @BeforeEach
  void setRules() {
    machine.apply(new Command.RaiseLevel(FormatLevel.RULES));
    machine.apply(put("/c/a", "1"));
    machine.apply(set("/c", List.of(SCHEMA)));
    machine.apply(new Command.SetRules(new RuleScope.KeyPrefix(Bytes.utf8("c")), List.of(SCHEMA)));
  }

  private static Command set(String path, List<Rule> rules) {
    return new Command.SetRules(new RuleScope.Subtree(ZPath.of(path)), rules);
  }

  private static Command.Put put(String path, String value) {
    return new Command.Put(
        ZPath.of(path),
        Bytes.utf8(value),
        null,
        Precondition.NONE,
        Acl.OPEN,
        Lifetime.PERSISTENT,
        Command.Parents.CREATED);
  }

  private void assertRejected(Submission submission, ErrorCode code) {
    State before = machine.state;
    Outcome outcome = machine.apply(submission);
    assertThat(outcome instanceof Outcome.MultiRejected multi ? multi.rejection() : outcome)
        .isInstanceOfSatisfying(
            Outcome.Rejected.class, rejected -> assertThat(rejected.code()).isEqualTo(code));
    assertThat(machine.state.digest()).isEqualTo(before.digest());
    assertThat(machine.state.metadataDigest()).isEqualTo(before.metadataDigest());
  }

  private static Submission of(Command command) {
    return Submission.of(Author.ANYONE, command);
  }

  @Test
  void writeValidatedAgainstOlderRulesIsRejected() {
    Command key =
        new Command.OfKeys(
            new KeyCommand.Transact(Txn.of(Txn.Put.of(Bytes.utf8("c1"), Bytes.utf8("1")))));

    assertRejected(of(put("/c/a", "2")), ErrorCode.RULESCHANGED);
    assertRejected(of(key).validatedAt(1), ErrorCode.RULESCHANGED);
    assertRejected(of(key).validatedAt(2, List.of(0)), ErrorCode.INVALIDVALUE);
    assertThat(machine.apply(of(key).validatedAt(2)).isRejection()).isFalse();
    assertThat(machine.apply(of(put("/c/a", "2")).validatedAt(1)).isRejection()).isFalse();
    assertThat(machine.apply(put("/other", "x")).isRejection()).isFalse();
  }

  @Test
  void invalidValueRejectsOnlyTheBranchThatWritesIt() {
    List<Command.Op> invalid = List.of(put("/other", "x"), put("/c/a", "{"));
    var taken = new Command.Transaction(List.of(), invalid, List.of());
    var skipped = new Command.Transaction(List.of(), List.of(), invalid);

    assertRejected(of(taken).validatedAt(2, List.of(0)), ErrorCode.INVALIDVALUE);
    assertRejected(of(taken).validatedAt(1, List.of(0)), ErrorCode.RULESCHANGED);
    assertThat(machine.apply(of(skipped).validatedAt(2, List.of(0))).isRejection()).isFalse();
  }

  @Test
  void computedValuesAreRejected() {
    ZPath path = ZPath.of("/c/a");

    assertRejected(of(new Command.Count(path, 1, Command.CountMode.ADD)), ErrorCode.INVALIDVALUE);
    assertRejected(of(new Command.SetQueue(ZPath.of("/c/q"), 3, null, 10)), ErrorCode.INVALIDVALUE);
    assertRejected(
        of(new Command.AddItem(ZPath.of("/c/q"), Bytes.utf8("{"), null, 5, 0)),
        ErrorCode.INVALIDVALUE);
  }

  @Test
  void halfOfTheCapacityIsReservedForOperators() {
    List<Rule> full = Collections.nCopies(32, SCHEMA);
    for (int i = 0; machine.state.rules().count() + 32 <= Rules.MAX_COUNT / 2; i++) {
      assertThat(machine.apply(set("/n" + i, full))).isEqualTo(Outcome.DONE);
    }

    assertRejected(of(set("/more", full)), ErrorCode.TOOLARGE);
    assertThat(machine.apply(Submission.of(Author.CLUSTER, set("/more", full))))
        .isEqualTo(Outcome.DONE);
    var large = new Rule(null, null, " ".repeat(Rule.MAX_SCHEMA_CHARS), false, 0);
    assertRejected(
        Submission.of(Author.CLUSTER, set("/large", Collections.nCopies(16, large))),
        ErrorCode.TOOLARGE);
  }
}
