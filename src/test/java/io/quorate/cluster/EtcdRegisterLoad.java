package io.quorate.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cluster.check.LinearizabilityChecker;
import io.quorate.cluster.check.Operation;
import io.quorate.cluster.check.Operation.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Clients of an {@link EtcdLoad} that put, compare-and-set and read one shared key, whose history
 * must be linearizable.
 */
final class EtcdRegisterLoad {
  /** The key is then replaced, so that its history stays small enough to check. */
  private static final int OPERATIONS_PER_KEY = 500;

  private final EtcdLoad load;
  private final AtomicInteger sequence = new AtomicInteger();
  private final Map<String, Queue<Operation>> histories = new ConcurrentHashMap<>();

  /** Starts one client for each member. */
  EtcdRegisterLoad(EtcdLoad load, int members, Random seeds) {
    this.load = load;
    for (int member = 0; member < members; member++) {
      load.startWriter("register " + member, new Client(member, new Random(seeds.nextLong())));
    }
  }

  /** Returns the number of operations with a known outcome. */
  int completedCount() {
    return (int)
        histories.values().stream()
            .flatMap(Queue::stream)
            .filter(operation -> !operation.isPending())
            .count();
  }

  /** Returns the violations. The writers must have been stopped. */
  List<String> check() {
    var violations = new ArrayList<String>();
    histories.forEach(
        (key, all) -> {
          // Values are unique, so a pending write that no client has read explains nothing.
          var read = new HashSet<@Nullable String>();
          all.stream()
              .filter(operation -> operation.kind() == Kind.READ)
              .forEach(operation -> read.add(operation.value()));
          List<Operation> history =
              all.stream()
                  .filter(operation -> !operation.isPending() || read.contains(operation.value()))
                  .toList();
          if (!LinearizabilityChecker.isLinearizable(history, null)) {
            violations.add("etcd key " + key + " is not linearizable: " + history);
          }
        });
    return violations;
  }

  private final class Client implements EtcdLoad.Step {
    private final int member;
    private final Random random;
    private @Nullable String lastRead;

    Client(int member, Random random) {
      this.member = member;
      this.random = random;
    }

    @Override
    public void run() throws IOException, InterruptedException {
      int number = sequence.getAndIncrement();
      String key = "r/" + number / OPERATIONS_PER_KEY;
      Queue<Operation> history =
          histories.computeIfAbsent(key, name -> new ConcurrentLinkedQueue<>());
      String keyField = "\"key\":\"" + EtcdLoad.base64(key) + "\"";
      long invokedNs = System.nanoTime();
      if (random.nextBoolean()) {
        history.add(toRead(invokedNs, load.call(member, "kv/range", "{" + keyField + "}")));
        return;
      }
      String expected = random.nextBoolean() ? lastRead : null;
      String value = Integer.toString(number);
      Kind kind = expected == null ? Kind.WRITE : Kind.COMPARE_AND_SET;
      Operation operation =
          new Operation(member, invokedNs, Operation.NEVER, kind, value, expected, false);
      try {
        JsonNode response = write(keyField, value, expected);
        if (expected == null || response.has("succeeded")) {
          operation =
              new Operation(member, invokedNs, System.nanoTime(), kind, value, expected, true);
        } else {
          operation = toRead(invokedNs, response.get("responses").get(0).get("response_range"));
          if (expected.equals(operation.value())) {
            load.violations.add("a comparison with the current value of " + key + " failed");
          }
        }
      } finally {
        history.add(operation);
      }
    }

    /** A failed comparison reads the key. */
    private JsonNode write(String keyField, String value, @Nullable String expected)
        throws IOException, InterruptedException {
      String put = "{%s,\"value\":\"%s\"}".formatted(keyField, EtcdLoad.base64(value));
      if (expected == null) {
        return load.call(member, "kv/put", put);
      }
      String txn =
          """
          {"compare":[{%s,"target":"VALUE","value":"%s"}],
           "success":[{"request_put":%s}],"failure":[{"request_range":{%s}}]}"""
              .formatted(keyField, EtcdLoad.base64(expected), put, keyField);
      return load.call(member, "kv/txn", txn);
    }

    private Operation toRead(long invokedNs, JsonNode range) {
      lastRead =
          range.has("kvs")
              ? new String(
                  Base64.getDecoder().decode(range.get("kvs").get(0).get("value").asString()),
                  UTF_8)
              : null;
      return new Operation(member, invokedNs, System.nanoTime(), Kind.READ, lastRead, null, true);
    }
  }
}
