package io.quorate.protocol.http.recipe.model;

import io.quorate.protocol.http.recipe.model.Operation.Acknowledge;
import io.quorate.protocol.http.recipe.model.Operation.Acquire;
import io.quorate.protocol.http.recipe.model.Operation.Configure;
import io.quorate.protocol.http.recipe.model.Operation.Copy;
import io.quorate.protocol.http.recipe.model.Operation.CreateChild;
import io.quorate.protocol.http.recipe.model.Operation.Delete;
import io.quorate.protocol.http.recipe.model.Operation.Enqueue;
import io.quorate.protocol.http.recipe.model.Operation.Entry;
import io.quorate.protocol.http.recipe.model.Operation.FencedPut;
import io.quorate.protocol.http.recipe.model.Operation.Increment;
import io.quorate.protocol.http.recipe.model.Operation.Join;
import io.quorate.protocol.http.recipe.model.Operation.Leave;
import io.quorate.protocol.http.recipe.model.Operation.ListAll;
import io.quorate.protocol.http.recipe.model.Operation.Meet;
import io.quorate.protocol.http.recipe.model.Operation.Put;
import io.quorate.protocol.http.recipe.model.Operation.Read;
import io.quorate.protocol.http.recipe.model.Operation.Renew;
import io.quorate.protocol.http.recipe.model.Operation.Restore;
import io.quorate.protocol.http.recipe.model.Operation.RestrictedPut;
import io.quorate.protocol.http.recipe.model.Operation.SetAcl;
import io.quorate.protocol.http.recipe.model.Operation.SetCounter;
import io.quorate.protocol.http.recipe.model.Operation.Take;
import io.quorate.protocol.http.recipe.model.Operation.Transact;
import io.quorate.protocol.http.recipe.model.Snapshot.Node;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.InMemoryReplicator.ProposalOutcome;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Turns a seed into steps, and a step into an action. A step draws its arguments from a seed of its
 * own, so it keeps its meaning when shrinking removes others.
 */
final class Traffic {
  private static final int STEPS = 80;

  /** Outlasts every session, lease, delay and TTL, and then the containers above them. */
  static final int ALL_TIMERS_SECONDS = Client.SESSION_SECONDS + 5;

  private static final List<ZPath> PATHS =
      Stream.of("/a", "/a/b", "/a/b/c", "/d").map(path -> ZPath.of(Snapshot.ROOT + path)).toList();

  /** A kind of step, and its relative frequency. */
  enum Kind {
    LOCK(5),
    CONTEND(4),
    GROUP(4),
    BARRIER(4),
    LEAVE(3),
    QUEUE(16),
    CONFIGURE(3),
    COUNTER(2),
    WRITE(4),
    FENCED_WRITE(3),
    RESTRICTED_WRITE(3),
    LIFETIME(2),
    DELETE(3),
    ACL(3),
    TRANSFER(3),
    RECIPE_ZNODE(4),
    READ(6),
    RETRY(3),
    LATE_RETRY(8),
    RELEASE(3),
    HANG_UP(1),
    DEPART(1),
    CROWD(2),
    KEY_CAPACITY(2),
    TIMERS(3);

    private final int weight;

    Kind(int weight) {
      this.weight = weight;
    }
  }

  record Step(Kind kind, ZPath path, long seed) {}

  /** Each seed omits some kinds and favours one path, so that the rest interact more often. */
  static List<Step> draw(long seed) {
    var random = new SplittableRandom(seed);
    var kinds = new ArrayList<Kind>();
    for (Kind kind : Kind.values()) {
      if (kind == Kind.TIMERS || random.nextInt(5) < 3) {
        kinds.addAll(Collections.nCopies(kind.weight, kind));
      }
    }
    var paths = new ArrayList<>(PATHS);
    paths.addAll(Collections.nCopies(random.nextInt(8), pick(random, PATHS)));
    return Stream.generate(
            () -> new Step(pick(random, kinds), pick(random, paths), random.nextLong()))
        .limit(STEPS)
        .toList();
  }

  static void execute(Step step, Run run) {
    new Traffic(run, step).execute(step.kind);
  }

  private final Run run;
  private final SplittableRandom random;
  private final Client client;
  private final ZPath path;
  private final String value;

  private Traffic(Run run, Step step) {
    this.run = run;
    random = new SplittableRandom(step.seed);
    client = pick(random, run.clients);
    path = step.path;
    value = "v" + run.sent.size();
  }

  private void execute(Kind kind) {
    switch (kind) {
      case LOCK ->
          send(
              new Acquire(
                  path,
                  oneOf(
                      "'owner':'x'",
                      "'mode':'exclusive'",
                      "'mode':'shared'",
                      "'mode':'write'",
                      "'permits':" + Snapshot.PERMITS,
                      "'every':'3s'")));
      case GROUP -> {
        send(new Join(path, !oneIn(3), oneIn(2), value));
        send(new Read(path, "groups"));
      }
      case BARRIER -> send(new Meet(path));
      case LEAVE -> send(new Leave(path, oneOf("locks", "groups", "barriers")));
      case QUEUE -> useQueue();
      case CONFIGURE -> send(new Configure(path, oneOf(1, 1, 2), disjointPath()));
      case COUNTER -> send(oneIn(4) ? new SetCounter(path, "5") : new Increment(path));
      case WRITE ->
          send(
              oneOf(
                  new Put(path, value, ""),
                  new Put(path, oneOf("", "7"), ""),
                  new Transact(path, value, oneOf("set", "create")),
                  new CreateChild(path)));
      case FENCED_WRITE ->
          withAny(
              recentState().select(node -> node.isLockNode() && !node.isParty()),
              node -> send(new FencedPut(path, value, node)));
      case RESTRICTED_WRITE -> send(new RestrictedPut(path, value));
      case LIFETIME ->
          send(
              new Put(
                  path,
                  oneOf("", value),
                  oneOf("&mode=container", "&mode=ephemeral", "&mode=persistent", "&ttl=3s")));
      case DELETE -> send(new Delete(pick(random, PATHS), !oneIn(3)));
      case ACL -> send(new SetAcl(path, !oneIn(3)));
      case TRANSFER ->
          send(
              oneIn(2)
                  ? new Copy(path, disjointPath(), oneIn(2))
                  : new Restore(path, pick(random, run.history)));
      case RECIPE_ZNODE ->
          withAny(
              run.state().select(node -> node.isItem() || node.isLockNode()), this::bypassRecipe);
      case READ ->
          send(
              oneIn(2)
                  ? new ListAll(oneOf("locks", "groups", "queues"))
                  : new Read(path, oneOf("znodes", "counters", "locks", "groups", "queues")));
      case RETRY -> retry();
      case LATE_RETRY ->
          withAny(
              run.sent.stream().filter(call -> !call.options.key().isEmpty()).toList(),
              call -> run.send(call.repeat(run.sent)));
      case RELEASE ->
          withAny(run.openCalls().stream().filter(this::isReleasable).toList(), run::release);
      case HANG_UP -> hangUp();
      case CONTEND -> withAny(entriesInUse(), this::send);
      case DEPART ->
          this.<Consumer<Client>>oneOf(run::crash, run::closeSession, run::closeWebSocket)
              .accept(client);
      case CROWD -> run.addCrowd();
      case KEY_CAPACITY -> run.setKeyCacheFull(oneIn(2));
      case TIMERS -> run.elapse(oneOf(1, 2, ALL_TIMERS_SECONDS));
    }
  }

  /** Excludes a call whose {@code lost} frame may or may not have arrived yet. */
  private boolean isReleasable(Call call) {
    return call.options.webSocket()
        && (call.status == 0
            || run.state()
                .lockNode(call.operation.path(), call.session)
                .filter(node -> node.fencingToken() <= call.zxid)
                .isPresent());
  }

  /** Returns the earlier requests that still have their lock nodes. */
  private List<Operation> entriesInUse() {
    return run.sent.stream()
        .filter(call -> call.operation instanceof Entry && !call.isRejected())
        .filter(call -> run.state().lockNode(call.operation.path(), call.session).isPresent())
        .map(call -> call.operation)
        .toList();
  }

  /** First adds a contender, because few requests are waiting at any time. */
  private void hangUp() {
    if (oneIn(2)) {
      var lock = new Acquire(path, oneOf("'owner':'x'", "'mode':'write'"));
      send(lock);
      sendOverHttp(lock, true);
    } else {
      withAny(entriesInUse(), entry -> sendOverHttp(entry, true));
    }
    withAny(
        run.pending().stream().filter(call -> !call.options.webSocket()).toList(),
        call -> run.hangUp(call, oneOf(Client.HangUp.values())));
  }

  private void useQueue() {
    switch (random.nextInt(4)) {
      case 0, 1 -> send(new Enqueue(path, value, oneOf("0s", "0s", "0s", "0s", "3s", "60ms")));
      case 2 -> send(new Take(path, oneOf(1, 2), oneOf("3s", "3s", "3s", "60ms")));
      default ->
          withAny(
              recentState().select(node -> node.isIn("taken")),
              item -> send(oneOf(new Acknowledge(item), new Renew(item, 0), new Renew(item, 3))));
    }
  }

  /**
   * Uses {@code /znodes} on an item or lock node. Only a client without permission forges items.
   */
  private void bypassRecipe(Node node) {
    if (oneIn(3) && node.isItem() && run.state().denies(client.user, node.object())) {
      send(
          new Put(oneOf(node.path(), node.path().parent().child("0-0000000000000001")), value, ""));
    } else {
      send(oneIn(3) ? new Delete(node.path(), false) : new Read(node.path(), "znodes"));
    }
  }

  /** Repeats the latest request, which may be pending, answered or abandoned. */
  private void retry() {
    if (!run.sent.isEmpty()) {
      run.send(run.sent.getLast().repeat(run.sent));
    }
  }

  private void send(Operation operation) {
    boolean canWait = operation instanceof Entry || operation instanceof Take;
    if (!operation.frame().isEmpty() && oneIn(2)) {
      var call = new Call(client, operation, Call.Options.WEB_SOCKET);
      if (canWait && oneIn(4)) {
        run.sendAndRelease(call);
      } else {
        run.send(call);
      }
    } else {
      sendOverHttp(operation, canWait && !oneIn(3));
    }
  }

  private void sendOverHttp(Operation operation, boolean waits) {
    String ttl = operation instanceof Entry ? oneOf("", "", "", "'5s'", "'5s'", "'60ms'") : "";
    // A periodic lock waits without a lock node, so a key would have nothing to recover.
    boolean canHaveKey =
        !(operation instanceof Acquire lock && lock.isPeriodic() && waits)
            && !operation.http().startsWith("GET");
    String key = canHaveKey && oneIn(2) ? newKey() : "";
    Condition condition = oneIn(5) ? conditionFor(operation) : Condition.NONE;
    var call = new Call(client, operation, new Call.Options(false, waits, ttl, key, condition));
    if (!key.isEmpty() && oneIn(8)) {
      run.sendWithFailover(call, oneIn(2) ? List.of(fault()) : List.of(fault(), fault()));
    } else {
      run.send(call);
    }
  }

  private String newKey() {
    long runId = run.history.getFirst().zxid();
    return oneIn(2) ? client.nextSequencedKey(runId) : runId + "-" + run.sent.size();
  }

  private ProposalOutcome fault() {
    return oneOf(
        ProposalOutcome.REJECTED,
        ProposalOutcome.LOST_UNKNOWN,
        ProposalOutcome.COMMITTED_UNKNOWN,
        ProposalOutcome.COMMITTED_UNKNOWN);
  }

  private Condition conditionFor(Operation operation) {
    if (operation instanceof FencedPut || operation.http().startsWith("GET")) {
      return Condition.NONE;
    }
    Snapshot state = recentState();
    var conditions = new ArrayList<Condition>();
    state
        .select(node -> node.isLockNode() && !node.isParty())
        .forEach(node -> conditions.add(new Condition.Holding(node)));
    if (operation instanceof Put || operation instanceof RestrictedPut) {
      conditions.add(new Condition.Absent(operation.path()));
    }
    if (operation instanceof Put
        || operation instanceof RestrictedPut
        || operation instanceof Delete) {
      state.find(operation.path()).ifPresent(node -> conditions.add(new Condition.Unchanged(node)));
    }
    return conditions.isEmpty() ? Condition.NONE : pick(random, conditions);
  }

  /** Is sometimes an earlier state, whose fencing tokens may be stale. */
  private Snapshot recentState() {
    return oneIn(4) ? pick(random, run.history) : run.state();
  }

  private ZPath disjointPath() {
    return pick(
        random,
        PATHS.stream().filter(other -> !other.isWithin(path) && !path.isWithin(other)).toList());
  }

  private <T> void withAny(List<T> candidates, Consumer<T> action) {
    if (!candidates.isEmpty()) {
      action.accept(pick(random, candidates));
    }
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  @SafeVarargs
  private <T> T oneOf(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static <T> T pick(SplittableRandom random, List<T> choices) {
    return choices.get((int) (random.nextDouble() * choices.size()));
  }
}
