package io.quorate.cluster;

import io.quorate.cluster.check.RecipeChecker;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The recipe workload of {@link FaultInjectionRun}: clients of 1 lock, 2 queues and 1 counter. Some
 * clients pause for longer than their session timeout or lease and then continue unaware. {@link
 * RecipeChecker} verifies the results.
 */
final class RecipeLoad {
  private static final int SESSION_MS = 6_000;
  private static final int LEASE_MS = 3_000;
  private static final int LOCKERS = 3;
  private static final int WORKERS = 2;
  private static final long STALL_MS = 60_000;
  private static final Map<String, String> JSON = Map.of("Content-Type", "application/json");

  private final Sender sender;
  private final int members;
  private final List<Thread> producers = new ArrayList<>();
  private final List<Thread> workers = new ArrayList<>();
  private final ConcurrentLinkedQueue<String> exactlyOnceItems = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> atLeastOnceItems = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> processedItems = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<String> unexpectedResponses = new ConcurrentLinkedQueue<>();
  private final AtomicInteger acquisitions = new AtomicInteger();
  private final AtomicInteger fencedWrites = new AtomicInteger();
  private final AtomicInteger increments = new AtomicInteger();

  /** Whether the lock, enqueue and counter clients keep sending requests. */
  private volatile boolean running = true;

  /** Whether the queue workers keep processing items. */
  private volatile boolean working = true;

  /** Sends a request to a member. */
  interface Sender {
    HttpResponse<String> send(
        int member, String method, String path, String body, Map<String, String> headers)
        throws IOException, InterruptedException;
  }

  private interface Step {
    void run(Random rng) throws IOException, InterruptedException;
  }

  RecipeLoad(Sender sender, int members) {
    this.sender = sender;
    this.members = members;
  }

  void start(Random random) throws IOException, InterruptedException {
    for (String node : List.of("ledger", "results")) {
      sender.send(1, "PUT", "/znodes/faults/" + node, "", Map.of());
    }
    for (int i = 0; i < LOCKERS; i++) {
      String owner = "locker-" + i;
      startProducer(random, rng -> lock(owner, rng));
    }
    for (int i = 0; i < WORKERS; i++) {
      workers.add(startLoop(() -> working, random, this::processExactlyOnce));
      workers.add(startLoop(() -> working, random, this::processAtLeastOnce));
    }
    startProducer(random, rng -> enqueue("once", exactlyOnceItems, rng));
    startProducer(random, rng -> enqueue("each", atLeastOnceItems, rng));
    startProducer(random, this::increment);
  }

  private void startProducer(Random random, Step step) {
    producers.add(startLoop(() -> running, random, step));
  }

  private static Thread startLoop(BooleanSupplier keepRunning, Random random, Step step) {
    var rng = new Random(random.nextLong());
    return Thread.ofPlatform()
        .start(
            () -> {
              while (keepRunning.getAsBoolean()) {
                try {
                  step.run(rng);
                } catch (IOException e) {
                  sleep(50);
                } catch (InterruptedException e) {
                  return;
                }
              }
            });
  }

  private static void sleep(long ms) {
    try {
      TimeUnit.MILLISECONDS.sleep(ms);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private int randomMember(Random rng) {
    return 1 + rng.nextInt(members);
  }

  // Lock

  private void lock(String owner, Random rng) throws IOException, InterruptedException {
    HttpResponse<String> response =
        sender.send(
            randomMember(rng),
            "POST",
            "/locks/faults/lock",
            "{\"owner\":\"" + owner + "\",\"ttl\":\"" + SESSION_MS + "ms\"}",
            Map.of("Content-Type", "application/json", "Prefer", "wait=3"));
    if (response.statusCode() != 201 && response.statusCode() != 202) {
      sleep(50);
      return;
    }
    Map<String, String> session =
        Map.of(
            "Quorate-Session", field(response.body(), "token"), "Content-Type", "application/json");
    Map<String, String> waiting = new TreeMap<>(session);
    waiting.put("Prefer", "wait=3");
    for (int i = 0; i < 5 && response.statusCode() == 202; i++) {
      response = sender.send(randomMember(rng), "POST", "/locks/faults/lock", "{}", waiting);
    }
    if (response.statusCode() == 201) {
      acquisitions.incrementAndGet();
      writeWhileHeld(owner, field(response.body(), "fence"), rng);
    }
    sender.send(randomMember(rng), "DELETE", "/locks/faults/lock", "", session);
  }

  private void writeWhileHeld(String owner, String fencingToken, Random rng)
      throws IOException, InterruptedException {
    Map<String, String> holding = Map.of("Quorate-Holding", "/faults/lock@" + fencingToken);
    for (int i = rng.nextInt(4); i >= 0; i--) {
      if (rng.nextInt(12) == 0) {
        // Simulates a long GC pause, during which the lock passes to another client.
        sleep(SESSION_MS + 3_000);
      }
      HttpResponse<String> written =
          sender.send(
              randomMember(rng),
              "POST",
              "/znodes/faults/ledger?name=w-&sequential=true",
              fencingToken + " " + owner,
              holding);
      if (written.statusCode() == 412) {
        fencedWrites.incrementAndGet();
        return;
      }
    }
  }

  // Queues

  private void enqueue(String queue, ConcurrentLinkedQueue<String> added, Random rng)
      throws InterruptedException {
    String item = queue + "-" + rng.nextLong();
    if (sendUntilAcknowledged(rng, "POST", "/queues/faults/" + queue, item, item, 201)) {
      added.add(item);
    }
    sleep(20);
  }

  /**
   * Retries a request until it is acknowledged, which happens soon after the faults stop. The
   * idempotency key ensures that it is applied once.
   */
  private boolean sendUntilAcknowledged(
      Random rng, String method, String path, String body, String idempotencyKey, int successStatus)
      throws InterruptedException {
    while (true) {
      try {
        HttpResponse<String> response =
            sender.send(
                randomMember(rng), method, path, body, Map.of("Idempotency-Key", idempotencyKey));
        if (response.statusCode() == successStatus) {
          return true;
        }
        if (response.statusCode() < 429) {
          unexpectedResponses.add(method + " " + path + " returned " + response.body());
          return false;
        }
      } catch (IOException e) {
        // Retry with the same idempotency key.
      }
      sleep(50);
    }
  }

  private record LeasedItem(String item, String fencingToken, String data) {}

  private List<LeasedItem> take(String queue, Random rng) throws IOException, InterruptedException {
    HttpResponse<String> response =
        sender.send(
            randomMember(rng),
            "POST",
            "/queues/faults/" + queue + "?take=1&lease=" + LEASE_MS + "ms",
            "",
            Map.of("Prefer", "wait=1"));
    if (response.statusCode() != 200) {
      sleep(20);
      return List.of();
    }
    // These stalls make the workers slower than the producers, so they end for the final drain.
    if (running && rng.nextInt(30) == 0) {
      sleep(LEASE_MS + 2_000);
    }
    return List.of(
        new LeasedItem(
            response.headers().firstValue("Quorate-Item").orElseThrow(),
            response.headers().firstValue("Quorate-Fence").orElseThrow(),
            response.body()));
  }

  /** Stores an item's result and acknowledges the item in one transaction. */
  private void processExactlyOnce(Random rng) throws IOException, InterruptedException {
    for (LeasedItem leased : take("once", rng)) {
      String transaction =
          "{\"then\":[{\"create\":\"/faults/results/r-\",\"sequential\":true,\"data\":\""
              + leased.data
              + "\"},{\"done\":\"/faults/once\",\"item\":\""
              + leased.item
              + "\",\"fence\":\""
              + leased.fencingToken
              + "\"}]}";
      sender.send(randomMember(rng), "POST", "/txn", transaction, JSON);
    }
  }

  /**
   * Processes an item, then acknowledges it. A lost or late acknowledgement causes a redelivery.
   */
  private void processAtLeastOnce(Random rng) throws IOException, InterruptedException {
    for (LeasedItem leased : take("each", rng)) {
      processedItems.add(leased.data);
      String query = "?item=" + leased.item + "&fence=" + leased.fencingToken;
      sender.send(randomMember(rng), "DELETE", "/queues/faults/each" + query, "", Map.of());
    }
  }

  // Counter

  private void increment(Random rng) throws InterruptedException {
    String idempotencyKey = "hit-" + rng.nextLong();
    if (sendUntilAcknowledged(
        rng, "POST", "/counters/faults/hits", "{\"add\":1}", idempotencyKey, 200)) {
      increments.incrementAndGet();
    }
    sleep(10);
  }

  // Verification

  /**
   * Stops the producers, lets the workers drain the queues, and returns the violations. All members
   * must be available.
   */
  List<String> finish() throws IOException, InterruptedException {
    running = false;
    for (Thread producer : producers) {
      producer.join();
    }
    var violations = new ArrayList<String>();
    if (!drain()) {
      violations.add("the queues stopped draining: " + depth("once") + depth("each"));
    }
    working = false;
    for (Thread worker : workers) {
      worker.join();
    }
    violations.addAll(unexpectedResponses);
    violations.addAll(RecipeChecker.mutualExclusion(children("ledger")));
    violations.addAll(
        RecipeChecker.exactlyOnce(List.copyOf(exactlyOnceItems), children("results")));
    violations.addAll(
        RecipeChecker.atLeastOnce(List.copyOf(atLeastOnceItems), List.copyOf(processedItems)));
    String hits = sender.send(1, "GET", "/counters/faults/hits", "", Map.of()).body();
    violations.addAll(RecipeChecker.counter(increments.get(), hits));
    return violations;
  }

  /**
   * Waits until both queues are empty, or returns false once they stop shrinking. The backlog grows
   * with the length of the run, so no fixed deadline fits.
   */
  private boolean drain() throws IOException, InterruptedException {
    long smallest = Long.MAX_VALUE;
    long lastProgress = System.nanoTime();
    while (!isEmpty("once") || !isEmpty("each")) {
      long ready = readyItems("once") + readyItems("each");
      if (ready < smallest) {
        smallest = ready;
        lastProgress = System.nanoTime();
      } else if (System.nanoTime() - lastProgress > TimeUnit.MILLISECONDS.toNanos(STALL_MS)) {
        return false;
      }
      sleep(200);
    }
    return true;
  }

  /** Returns the number of ready items; an error response never counts as progress. */
  private long readyItems(String queue) throws IOException, InterruptedException {
    Matcher ready = Pattern.compile("\"ready\":(\\d+)").matcher(depth(queue));
    return ready.find() ? Long.parseLong(ready.group(1)) : Integer.MAX_VALUE;
  }

  private boolean isEmpty(String queue) throws IOException, InterruptedException {
    return depth(queue).contains("\"ready\":0,\"taken\":0");
  }

  private String depth(String queue) throws IOException, InterruptedException {
    return sender.send(1, "GET", "/queues/faults/" + queue, "", Map.of()).body();
  }

  /** Returns the data of all children, ordered by name. */
  private List<String> children(String node) throws IOException, InterruptedException {
    var data = new ArrayList<String>();
    Pattern child = Pattern.compile("\"name\":\"([^\"]*)\",\"data\":\"([^\"]*)\"");
    String after = "";
    while (true) {
      String path =
          "/znodes/faults/" + node + "?view=children&include=data&limit=1000&after=" + after;
      Matcher matcher = child.matcher(sender.send(1, "GET", path, "", Map.of()).body());
      int before = data.size();
      while (matcher.find()) {
        after = matcher.group(1);
        data.add(matcher.group(2));
      }
      if (data.size() == before) {
        return data;
      }
    }
  }

  /** Returns the operation counts for the report. */
  Map<String, Integer> counts() {
    var counts = new TreeMap<String, Integer>();
    counts.put("lock acquisitions", acquisitions.get());
    counts.put("writes rejected for a stale fencing token", fencedWrites.get());
    counts.put("queue items acknowledged atomically with their result", exactlyOnceItems.size());
    counts.put("queue items acknowledged after processing", atLeastOnceItems.size());
    counts.put("counter increments", increments.get());
    return counts;
  }

  private static String field(String json, String name) {
    Matcher matcher = Pattern.compile("\"" + name + "\"\\s*:\\s*\"([^\"]*)\"").matcher(json);
    if (!matcher.find()) {
      throw new IllegalStateException("no " + name + " in " + json);
    }
    return matcher.group(1);
  }
}
