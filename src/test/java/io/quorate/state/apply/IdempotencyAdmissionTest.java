package io.quorate.state.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.simulation.SequencedClient;
import io.quorate.state.CachedResult;
import io.quorate.state.ClientRecord;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.Outcome;
import io.quorate.state.RetentionTable;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.Submission.IdempotencyKey;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class IdempotencyAdmissionTest {
  private static final long MIN_AGE_MS = ClusterSettings.DEFAULT.keyMinAgeMs();
  private static final long CAPACITY_BYTES = 1 << 20;
  private static final Command SMALL = incrementOfName(1);
  private static final Command LARGE = incrementOfName(7_000);

  private final StateMachineFixture machine = new StateMachineFixture();
  private long keyCount;

  @ParameterizedTest
  @CsvSource({"0, 1000, 0", "1, 750, 16", "10, 750, 16", "11, 750, 188"})
  void firstScopeLeavesSpaceForSecond(int level, int firstCount, int secondCount) {
    prepare(level, 1_000, CAPACITY_BYTES);

    assertThat(fill("first", SMALL)).isEqualTo(firstCount);
    assertThat(fill("second", SMALL)).isEqualTo(secondCount);
  }

  @ParameterizedTest
  @CsvSource({"0, 100", "10, 75", "11, 75"})
  void bytesAreLimitedToo(int level, int percent) {
    prepare(level, 1_000, CAPACITY_BYTES);

    fill("scope", LARGE);

    assertThat(100 * results().weightBytes() / CAPACITY_BYTES).isEqualTo(percent);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 11})
  void oldKeyIsEvictedOnlyForSpaceAndOpensNoReserve(int level) {
    prepare(level, 100, CAPACITY_BYTES);
    IdempotencyKey old = plainKey("scope");
    write(old, SMALL);
    machine.nowMs += MIN_AGE_MS;
    write(plainKey("scope"), SMALL);
    assertThat(cache().find(old)).isPresent();

    fill("scope", SMALL);

    assertThat(cache().find(old)).isEmpty();
    assertThat(results().size()).isEqualTo(75);
  }

  @Test
  void competingScopesConvergeOnEqualShares() {
    prepare(FormatLevel.NEWEST, 140, CAPACITY_BYTES);
    fill("first", SMALL);

    for (int step = 0; step < 1_000; step++) {
      machine.nowMs += MIN_AGE_MS / 200;
      fill("first", SMALL);
      write(plainKey("second"), SMALL);
    }

    assertThat(results().sizeOf("second")).isBetween(45, 70);
    assertThat(results().sizeOf("first")).isBetween(50, 75);
  }

  @ParameterizedTest
  @CsvSource({"10, true", "11, false"})
  void expiryOfSmallResultsAdmitsAsManyLargeOnesOnlyBelowLevel11(int level, boolean overflows) {
    prepare(level, 10_000, CAPACITY_BYTES);
    long startMs = machine.nowMs;
    int count = fill("scope", SMALL);
    machine.nowMs = startMs + MIN_AGE_MS;

    for (int i = 0; i < count; i++) {
      write(plainKey("scope"), LARGE);
    }

    assertThat(results().weightBytes() > CAPACITY_BYTES).isEqualTo(overflows);
  }

  @Test
  void loweredCapacityBlocksNeitherOperatorNorWritesAfterMinAge() {
    prepare(FormatLevel.NEWEST, 4_000, 4 * CAPACITY_BYTES);
    int count = fill("scope", SMALL);
    prepare(FormatLevel.NEWEST, 100, CAPACITY_BYTES);
    var operator = new Author(0, Author.ANY_GENERATION, List.of(Identity.SUPER));

    Outcome outcome = machine.apply(new Submission(operator, plainKey("operator"), SMALL));
    machine.nowMs += MIN_AGE_MS;

    assertThat(outcome.isRejection()).isFalse();
    assertThat(write(plainKey("scope"), SMALL)).isTrue();
    assertThat(results().size()).as("after 1 024 evictions").isEqualTo(count + 2 - 1_024);
  }

  @Test
  void fleetWithOneIdentityKeepsWritingAfterNewClientsHaveUsedItsShare() {
    machine.apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    List<SequencedClient> fleet =
        LongStream.range(0, 1_000).mapToObj(SequencedClient::new).toList();
    fleet.forEach(client -> complete("fleet", client, SMALL));
    long nextId = fleet.size();
    while (complete("fleet", new SequencedClient(nextId), LARGE)) {
      nextId++;
    }

    assertThat(fleet).allMatch(client -> complete("fleet", client, SMALL));
    assertThat(fleet.subList(0, 100)).allMatch(client -> complete("fleet", client, LARGE));
    assertThat(complete("other", new SequencedClient(0), SMALL)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"10, 64", "11, 64", "10, 1024", "11, 1024", "11, 8192"})
  void establishedClientKeepsItsConcurrencyAtLoweredCapacity(int level, long capacityKb) {
    prepare(level, 100_000, capacityKb << 10);
    var established = new SequencedClient(0);
    complete("fleet", established, SMALL);
    long nextId = 1;
    while (complete("fleet", new SequencedClient(nextId), SMALL)) {
      nextId++;
    }

    for (int open = 1; open <= 16; open++) {
      var key = new IdempotencyKey("fleet", established.begin(keyCount++).key(), "");

      assertThat(write(key, SMALL)).as("concurrent write %d", open).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 11})
  void establishedClientsOfOneScopeLeaveHeadroomToGrantees(int level) {
    prepare(level, 100_000, 8 * CAPACITY_BYTES);
    var acl =
        new Acl(
            List.of(
                new Acl.Entry(Acl.ALL, "world", "anyone"), new Acl.Entry(Acl.ALL, "sasl", "app")));
    machine.apply(Submission.of(Author.CLUSTER, new Command.SetPolicy(ZPath.ROOT, acl)));
    var grantee = new Author(0, Author.ANY_GENERATION, List.of(new Identity("sasl", "app")));
    var flood = new ArrayList<SequencedClient>();
    do {
      flood.add(new SequencedClient(flood.size()));
    } while (complete("flood", flood.getLast(), SMALL));
    for (SequencedClient client : flood) {
      for (int open = 0; open < 2; open++) {
        write(new IdempotencyKey("flood", client.begin(keyCount++).key(), ""), SMALL);
      }
    }
    assertThat(cache().clients().weightBytes()).isGreaterThan(8 * CAPACITY_BYTES);

    for (int id = 0; id < 150; id++) {
      var key = new IdempotencyKey("app", new SequencedClient(id).begin(keyCount++).key(), "");
      Outcome outcome = machine.apply(new Submission(grantee, key, SMALL));

      assertThat(outcome.isRejection()).as("client %d of the grantee", id).isFalse();
    }
  }

  /** One scope sends any mix of writes, beside a steady client of its own and a modest scope. */
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void floodKeepsRetentionAndMemoryLimitAndStarvesNoOtherWriter(long seed) {
    var random = new Random(seed);
    int maxKeys = 200 + random.nextInt(400);
    int largePercent = random.nextInt(100);
    prepare(FormatLevel.NEWEST, maxKeys, CAPACITY_BYTES);
    var steady = new SequencedClient(0);
    var flood = new ArrayList<SequencedClient>();
    var retainedSinceMs = new HashMap<IdempotencyKey, Long>();
    int rejections = 0;

    for (int step = 0; step < 6_000; step++) {
      machine.nowMs += random.nextInt(600);
      Command command = random.nextInt(100) < largePercent ? LARGE : SMALL;
      IdempotencyKey key = random.nextBoolean() ? plainKey("flood") : floodKey(flood, random);
      if (!write(key, command)) {
        rejections++;
      } else if (cache().results().find(key.scope(), key.key()).isPresent()) {
        retainedSinceMs.put(key, machine.nowMs);
      }
      if (step % 200 == 0) {
        assertThat(complete("flood", steady, SMALL)).as("steady client, seed %d", seed).isTrue();
        assertThat(write(plainKey("modest"), SMALL)).as("plain key, seed %d", seed).isTrue();
        assertThat(complete("modest", new SequencedClient(step), SMALL)).isTrue();
        retainedSinceMs.values().removeIf(sinceMs -> machine.nowMs - sinceMs >= MIN_AGE_MS);
        assertThat(retainedSinceMs.keySet()).allMatch(young -> cache().find(young).isPresent());
      }
      RetentionTable<ClientRecord> clients = cache().clients();
      assertThat(Math.max(results().sizeOf("flood"), clients.sizeOf("flood")))
          .isLessThanOrEqualTo(maxKeys * 3 / 4 + 1);
      assertThat(results().weightBytesOf("flood"))
          .isLessThan(CAPACITY_BYTES * 3 / 4 + IdempotencyCache.MAX_RESULT_BYTES);
      assertThat(clients.weightBytes()).isLessThan(CAPACITY_BYTES);
    }

    assertThat(rejections).as("rejections, seed %d", seed).isPositive();
  }

  /** Returns the next key of a new or a recent client, which may acknowledge its earlier writes. */
  private IdempotencyKey floodKey(List<SequencedClient> clients, Random random) {
    if (clients.isEmpty() || random.nextInt(3) == 0) {
      clients.add(new SequencedClient(clients.size() + 1));
    }
    SequencedClient client =
        clients.get(clients.size() - 1 - random.nextInt(Math.min(clients.size(), 50)));
    SequencedClient.Write write = client.begin(keyCount++);
    if (write.openNumbers().size() == 8 || random.nextBoolean()) {
      write.openNumbers().forEach(client::finish);
    }
    return new IdempotencyKey("flood", write.key(), "");
  }

  private void prepare(int level, int maxKeys, long maxBytes) {
    machine.apply(new Command.RaiseLevel(level));
    machine.apply(
        new Command.Configure(ClusterSettings.DEFAULT.withKeyCapacity(maxKeys, maxBytes)));
  }

  /** Writes with plain keys until one is rejected, and returns the number of the others. */
  private int fill(String scope, Command command) {
    int count = 0;
    while (write(plainKey(scope), command)) {
      count++;
    }
    return count;
  }

  private boolean complete(String scope, SequencedClient client, Command command) {
    SequencedClient.Write write = client.begin(keyCount++);
    client.finish(write.number());
    return write(new IdempotencyKey(scope, write.key(), ""), command);
  }

  /** Returns whether the write was admitted. */
  private boolean write(IdempotencyKey key, Command command) {
    Outcome outcome = machine.apply(new Submission(Author.ANYONE, key, command));
    if (outcome instanceof Outcome.Rejected rejected) {
      assertThat(rejected.code()).isEqualTo(ErrorCode.KEYSFULL);
    }
    return !outcome.isRejection();
  }

  private IdempotencyKey plainKey(String scope) {
    return new IdempotencyKey(scope, "k" + keyCount++, "");
  }

  private IdempotencyCache cache() {
    return machine.state.idempotencyCache();
  }

  private RetentionTable<CachedResult> results() {
    return cache().results();
  }

  private static Command incrementOfName(int length) {
    return new Command.Count(ZPath.ROOT.child("x".repeat(length)), 1, Command.CountMode.ADD);
  }
}
