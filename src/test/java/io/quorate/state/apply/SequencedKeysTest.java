package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.simulation.SequencedClient;
import io.quorate.simulation.SequencedClient.Write;
import io.quorate.state.ClientRecord;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome;
import io.quorate.state.RetentionTable;
import io.quorate.state.SequencedKey;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.Submission.IdempotencyKey;
import io.quorate.state.codec.InMemoryCheckpoint;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SequencedKeysTest {
  private static final int MAX_KEYS = 128;
  private static final long MAX_KEY_BYTES = 1 << 20;
  private static final long MIN_AGE_MS = ClusterSettings.DEFAULT.keyMinAgeMs();
  private static final String CLIENT = "0123456789abcdef01234567";
  private static final String RANDOM = "0123456789abcdef";
  private static final ZPath COUNTER = ZPath.of("/n");
  private static final Command INCREMENT = new Command.Count(COUNTER, 1, Command.CountMode.ADD);

  private final StateMachineFixture machine = new StateMachineFixture();
  private final SequencedClient client = new SequencedClient(0);
  private long randomPart;

  @Test
  void keyNamesItsOpenNumbers() {
    SequencedKey key = SequencedKey.parse("qseq1." + CLIENT + ".1a.1-4." + RANDOM).orElseThrow();

    assertThat(key.clientId()).isEqualTo(CLIENT);
    assertThat(key.number()).isEqualTo(26);
    assertThat(key.openNumbers()).containsExactly(26L, 25L, 22L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0.",
        "01.",
        "A.",
        "1",
        "1000000000000.",
        "5.5",
        "5.0",
        "5.2-1",
        "5.1-1",
        "5.1-",
        "5.-1",
        "ff.1-2-3-4-5-6-7-8-9-a-b-c-d-e-f-10",
        "ffffffffff.100000000"
      })
  void malformedKeyIsPlain(String numbers) {
    assertThat(SequencedKey.parse("qseq1." + CLIENT + "." + numbers + "." + RANDOM)).isEmpty();
  }

  @Test
  void clientWritesFarBeyondCapacityBesideSlowCall() {
    prepare(FormatLevel.NEWEST);
    Write slow = begin(client);
    Outcome slowResult = apply(slow);

    for (int i = 0; i < 20 * MAX_KEYS; i++) {
      assertThat(complete(client)).isInstanceOf(Outcome.Counted.class);
    }

    assertThat(records().find("scope", "0".repeat(24)).orElseThrow().results()).hasSize(2);
    assertThat(machine.state.idempotencyCache().results().size()).isZero();
    assertThat(apply(slow)).isEqualTo(slowResult);
    assertThat(machine.dataAsString(COUNTER)).isEqualTo(String.valueOf(20 * MAX_KEYS + 1));
  }

  @Test
  void lateDuplicateOfAcknowledgedWriteIsNotApplied() {
    prepare(FormatLevel.NEWEST);
    Write applied = begin(client);
    Write abandoned = begin(client);
    apply(applied);
    client.finish(applied.number());
    client.finish(abandoned.number());
    complete(client);
    machine.nowMs += 10 * MIN_AGE_MS;

    assertThat(errorOf(apply(applied))).isEqualTo(ErrorCode.KEYSTALE);
    assertThat(errorOf(apply(abandoned))).isEqualTo(ErrorCode.KEYSTALE);
    assertThat(machine.dataAsString(COUNTER)).isEqualTo("2");
  }

  @Test
  void writesOfOneClientMayArriveInAnyOrder() {
    prepare(FormatLevel.NEWEST);
    var writes = new ArrayList<Write>();
    for (int i = 0; i < SequencedKey.MAX_OPEN_WRITES; i++) {
      writes.addFirst(begin(client));
    }

    List<Outcome> results = writes.stream().map(this::apply).toList();

    assertThat(results).noneMatch(Outcome::isRejection);
    assertThat(writes.stream().map(this::apply)).containsExactlyElementsOf(results);
  }

  @Test
  void cloneDoesNotGetTheResultOfTheOriginal() {
    prepare(FormatLevel.NEWEST);
    SequencedClient clone = client.fork();
    complete(client);

    assertThat(errorOf(complete(clone))).isEqualTo(ErrorCode.KEYSTALE);
    assertThat(machine.dataAsString(COUNTER)).isEqualTo("1");
  }

  @Test
  void cloneCannotReopenAcknowledgedNumber() {
    prepare(FormatLevel.NEWEST);
    Write first = begin(client);
    apply(first);
    SequencedClient clone = client.fork();
    client.finish(first.number());
    complete(client);
    complete(clone);

    assertThat(complete(clone).isRejection()).as("a write that lists the first").isFalse();
    assertThat(errorOf(apply(first))).isEqualTo(ErrorCode.KEYSTALE);
  }

  @Test
  void keyOfAnotherRequestIsRejectedAsReused() {
    prepare(FormatLevel.NEWEST);
    Write write = begin(client);
    apply(write);

    Outcome other = apply(new IdempotencyKey("scope", write.key(), "other"), Author.ANYONE);

    assertThat(errorOf(other)).isEqualTo(ErrorCode.KEYREUSED);
  }

  @Test
  void stepsOfOneRequestShareItsNumber() {
    prepare(FormatLevel.NEWEST);
    Write write = begin(client);
    IdempotencyKey step = keyOf("scope", write).forStep(1);
    List<Outcome> results = List.of(apply(write), apply(step, Author.ANYONE));

    assertThat(List.of(apply(write), apply(step, Author.ANYONE))).isEqualTo(results);
    client.finish(write.number());
    complete(client);
    assertThat(errorOf(apply(step, Author.ANYONE))).isEqualTo(ErrorCode.KEYSTALE);
    assertThat(machine.dataAsString(COUNTER)).isEqualTo("3");
  }

  @Test
  void retryAcrossFinalizationIsReplayed() {
    prepare(FormatLevel.SEQUENCED_KEYS - 1);
    Write write = begin(client);
    Outcome result = apply(write);
    assertThat(records().size()).isZero();

    machine.apply(new Command.RaiseLevel(FormatLevel.SEQUENCED_KEYS));
    complete(client);

    assertThat(apply(write)).isEqualTo(result);
    assertThat(machine.dataAsString(COUNTER)).isEqualTo("2");
  }

  @Test
  void abandonedLockRequestCreatesNoLockNode() {
    prepare(FormatLevel.NEWEST);
    machine.openSessions(1);
    Write abandoned = begin(client);
    client.finish(abandoned.number());
    complete(client);
    var enter =
        new Command.Enter(ZPath.of("/lock"), LockNode.Mode.LOCK, null, null, Command.WaitMode.NONE);
    var holder = new Author(1, Author.ANY_GENERATION, List.of());

    Outcome outcome = machine.apply(new Submission(holder, keyOf("scope", abandoned), enter));

    assertThat(errorOf(outcome)).isEqualTo(ErrorCode.KEYSTALE);
  }

  @Test
  void fullTableRejectsOnlyNewClientsOfLargeScope() {
    prepare(FormatLevel.NEWEST);
    complete(client);

    for (int id = 1; id < 4 * MAX_KEYS; id++) {
      ErrorCode expected = id < MAX_KEYS * 3 / 4 ? null : ErrorCode.KEYSFULL;
      assertThat(errorOf(complete(new SequencedClient(id)))).isEqualTo(expected);
      assertThat(errorOf(complete(client))).isNull();
    }

    assertThat(records().size()).isEqualTo(MAX_KEYS * 3 / 4);
    assertThat(errorOf(apply(keyOf("another", begin(client)), Author.ANYONE))).isNull();
    assertThat(errorOf(apply(new IdempotencyKey("scope", "plain", ""), Author.ANYONE))).isNull();
  }

  @Test
  void recordIsEvictedOnlyForSpaceAndAtMinAge() {
    prepare(FormatLevel.NEWEST);
    Write first = begin(client);
    Outcome result = apply(first);
    machine.nowMs += MIN_AGE_MS;
    for (int id = 1; id < MAX_KEYS * 3 / 4; id++) {
      complete(new SequencedClient(id));
    }
    assertThat(apply(first)).isEqualTo(result);

    assertThat(errorOf(complete(new SequencedClient(1_000)))).isNull();
    assertThat(errorOf(complete(new SequencedClient(1_001)))).isEqualTo(ErrorCode.KEYSFULL);
    assertThat(machine.state.idempotencyCache().find(keyOf("scope", first))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"10, 13", "11, 12"})
  void growthOfRecordsIsLimitedUntilClientsAcknowledge(int level, int sixteenths) {
    prepare(level);
    var clients = new ArrayList<SequencedClient>();
    for (int id = 0; id < 10; id++) {
      clients.add(new SequencedClient(id));
      complete(clients.getLast());
    }
    var largeResult =
        new Command.Count(ZPath.ROOT.child("x".repeat(7_000)), 1, Command.CountMode.ADD);
    var errors = new ArrayList<ErrorCode>();

    for (SequencedClient each : clients) {
      for (int i = 0; i < SequencedKey.MAX_OPEN_WRITES; i++) {
        IdempotencyKey key = keyOf("scope", begin(each));
        errors.add(errorOf(machine.apply(new Submission(Author.ANYONE, key, largeResult))));
      }
    }

    assertThat(errors).contains(ErrorCode.KEYSFULL);
    assertThat(records().weightBytes())
        .isBetween(MAX_KEY_BYTES * sixteenths / 16, MAX_KEY_BYTES * (sixteenths + 1) / 16);
    for (SequencedClient each : clients) {
      for (long number = 1; number <= 1 + SequencedKey.MAX_OPEN_WRITES; number++) {
        each.finish(number);
      }
      assertThat(errorOf(complete(each))).isNull();
    }
  }

  @ParameterizedTest
  @CsvSource({"10, 1", "10, 7000", "11, 1", "11, 7000"})
  void unacknowledgedBurstDoesNotBlockSteadyClientOfSameScope(int level, int nameLength) {
    machine.apply(new Command.RaiseLevel(level));
    machine.apply(
        new Command.Configure(ClusterSettings.DEFAULT.withKeyCapacity(10_000, MAX_KEY_BYTES)));
    complete(client);
    var add = new Command.Count(ZPath.ROOT.child("x".repeat(nameLength)), 1, Command.CountMode.ADD);
    List<SequencedClient> burst = LongStream.range(1, 400).mapToObj(SequencedClient::new).toList();

    for (int i = 0; i < SequencedKey.MAX_OPEN_WRITES; i++) {
      for (SequencedClient each : burst) {
        machine.apply(new Submission(Author.ANYONE, keyOf("scope", begin(each)), add));
      }
    }

    machine.apply(new Command.RaiseLevel(FormatLevel.NEWEST));

    assertThat(records().weightBytes()).isGreaterThanOrEqualTo(MAX_KEY_BYTES * 3 / 4);
    assertThat(errorOf(complete(new SequencedClient(1_000)))).isEqualTo(ErrorCode.KEYSFULL);
    for (int i = 0; i < 100; i++) {
      assertThat(errorOf(complete(client))).isNull();
    }
  }

  @ParameterizedTest
  @CsvSource({"10", "11"})
  void largeLastWritesOfManyClientsDoNotBlockSteadyClient(int level) {
    prepare(level);
    List<SequencedClient> others = LongStream.range(1, 90).mapToObj(SequencedClient::new).toList();
    complete(client);
    others.forEach(this::complete);
    var check = new Command.Check(ZPath.ROOT, -1);
    var large = new Command.Multi(Collections.nCopies(100, check));

    for (SequencedClient each : others) {
      machine.apply(new Submission(Author.ANYONE, keyOf("scope", begin(each)), large));
      machine.apply(new Submission(Author.ANYONE, keyOf("scope", begin(each)), large));
    }

    assertThat(records().weightBytes()).isBetween(MAX_KEY_BYTES * 13 / 16, MAX_KEY_BYTES * 14 / 16);
    assertThat(errorOf(complete(client))).isNull();
  }

  @Test
  void inventedUsersDoNotBlockOperator() {
    prepare(FormatLevel.NEWEST);

    for (int user = 0; user < 2 * MAX_KEYS; user++) {
      apply(keyOf("guest" + user, begin(new SequencedClient(user))), Author.ANYONE);
    }

    assertThat(records().size()).isEqualTo(MAX_KEYS);
    var operator = new Author(0, Author.ANY_GENERATION, List.of(Identity.SUPER));
    assertThat(errorOf(apply(keyOf("operator", begin(client)), operator))).isNull();
  }

  @Test
  void denialCreatesNoRecord() {
    prepare(FormatLevel.NEWEST);
    var readOnly = new Acl(List.of(new Acl.Entry(Acl.READ, "world", "anyone")));
    machine.apply(Submission.of(Author.CLUSTER, new Command.SetPolicy(ZPath.ROOT, readOnly)));

    assertThat(errorOf(complete(client))).isEqualTo(ErrorCode.NOAUTH);
    assertThat(records().size()).isZero();
  }

  @Test
  void checkpointKeepsResultsAndAcknowledgements() {
    prepare(FormatLevel.NEWEST);
    Write acknowledged = begin(client);
    Write open = begin(client);
    apply(acknowledged);
    Outcome result = apply(open);
    State baseline = machine.state;
    var checkpoint = new InMemoryCheckpoint();
    checkpoint.write(baseline, null);
    client.finish(acknowledged.number());
    complete(client);
    checkpoint.write(machine.state, baseline);

    machine.state = checkpoint.restore();

    assertThat(apply(open)).isEqualTo(result);
    assertThat(errorOf(apply(acknowledged))).isEqualTo(ErrorCode.KEYSTALE);
  }

  private void prepare(int level) {
    machine.apply(new Command.RaiseLevel(level));
    machine.apply(
        new Command.Configure(ClusterSettings.DEFAULT.withKeyCapacity(MAX_KEYS, MAX_KEY_BYTES)));
  }

  private Write begin(SequencedClient writer) {
    return writer.begin(randomPart++);
  }

  private Outcome complete(SequencedClient writer) {
    Write write = begin(writer);
    writer.finish(write.number());
    return apply(write);
  }

  private Outcome apply(Write write) {
    return apply(keyOf("scope", write), Author.ANYONE);
  }

  private Outcome apply(IdempotencyKey key, Author author) {
    return machine.apply(new Submission(author, key, INCREMENT));
  }

  private static IdempotencyKey keyOf(String scope, Write write) {
    return new IdempotencyKey(scope, write.key(), "");
  }

  private RetentionTable<ClientRecord> records() {
    return machine.state.idempotencyCache().clients();
  }

  private static @Nullable ErrorCode errorOf(Outcome outcome) {
    return outcome instanceof Outcome.Rejected rejected ? rejected.code() : null;
  }
}
