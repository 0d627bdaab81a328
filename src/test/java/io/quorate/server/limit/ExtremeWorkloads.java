package io.quorate.server.limit;

import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.Command.Parents;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.LockNode;
import io.quorate.state.Migration;
import io.quorate.state.Precondition;
import io.quorate.state.ReadyItems;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.Lease;
import io.quorate.state.mvcc.RangeQuery;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.rules.Glob;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.testing.Setups;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/**
 * Sequences of commands with extreme shapes: tiny and huge values, long names, wide transactions.
 */
final class ExtremeWorkloads {
  private static final long SESSION = 1;
  private static final Author OWNER =
      new Author(SESSION, Author.ANY_GENERATION, List.of(Identity.SUPER));
  private static final Precondition ALWAYS = Precondition.NONE;
  private static final Bytes PASSWORD = Bytes.wrap(new byte[32]);
  private static final ZPath TOP = ZPath.of("/t");
  private static final Rule KEEP = new Rule(null, null, null, false, 10);

  private static final List<Shape> SHAPES =
      List.of(
          new Shape("tiny", 400, "", 0, 0),
          new Shape("large values", 8, "", 200_000, 0),
          new Shape("long names", 20, "n".repeat(10_000), 0, 0),
          new Shape("long UTF-16 names", 20, "n".repeat(10_000) + "€", 0, 0),
          new Shape("deep paths", 10, "/d".repeat(90), 0, 0),
          new Shape("short ACLs", 300, "", 0, 1),
          new Shape("long ACLs", 5, "", 0, Acl.MAX_ENTRIES));

  private final Shape shape;

  /** The items of a workload: their number, the end of their names, and their sizes. */
  private record Shape(String name, int count, String suffix, int valueBytes, int aclEntries) {}

  /** Submissions of one kind, which are measured together. */
  interface Step {
    List<Submission> submissions(State state);
  }

  /** Steps that start from an empty state. */
  record Workload(String name, List<Step> steps) {}

  private ExtremeWorkloads(Shape shape) {
    this.shape = shape;
  }

  static List<Workload> all() {
    var all = new ArrayList<Workload>();
    for (Shape shape : SHAPES) {
      var of = new ExtremeWorkloads(shape);
      all.addAll(
          List.of(
              of.znodes(),
              of.transactions(),
              of.lifetimes(),
              of.keptZnodes(),
              of.policies(),
              of.cachedResults(),
              of.clientRecords(),
              of.migration()));
      if (shape.aclEntries == 0) {
        all.addAll(List.of(of.locks(), of.queues(), of.keys(), of.keptKeys(), of.mirroredKeys()));
      }
    }
    var tiny = new ExtremeWorkloads(SHAPES.getFirst());
    all.addAll(List.of(tiny.sessions(), tiny.rules(), tiny.accounts(), tiny.cluster()));
    return all;
  }

  private Workload znodes() {
    return workload(
        "znodes",
        each(i -> put(i, Lifetime.PERSISTENT).creation()),
        each(i -> new Command.SetData(path(i), value(), "t".repeat(128), ALWAYS)),
        each(i -> new Command.SetAcl(path(i), acl(-i), ALWAYS)),
        each(i -> new Command.Check(path(i), -1)),
        each(i -> new Command.Read(path(i))),
        each(i -> new Command.Advance(path(i), 1)),
        each(i -> new Command.Sequence(path(i), 9)),
        each(i -> new Command.Delete(path(i), ALWAYS)),
        once(new Command.PurgeZnodes(TOP)),
        each(i -> new Command.Count(path(-1 - i), 1, Command.CountMode.ADD)));
  }

  private Workload transactions() {
    List<Command.Op> puts = list(i -> put(i, Lifetime.PERSISTENT));
    var transaction = new Command.Transaction(List.of(), puts, List.of());
    Step delete = once(new Command.DeleteTree(TOP, ALWAYS));
    return workload(
        "transactions",
        once(new Command.Multi(puts)),
        delete,
        once(transaction),
        delete,
        once(new Command.Guarded(List.of(), transaction)),
        delete,
        once(new Command.Joint(transaction, txn(this::putKey))));
  }

  private Workload lifetimes() {
    return workload(
        "lifetimes",
        each(i -> put(i, new Lifetime.Ttl(1))),
        each(i -> put(i, new Lifetime.Ttl(1))),
        each(i -> new Command.Reap(path(i))),
        each(i -> put(i, Lifetime.CONTAINER)),
        once(new Command.Multi(list(i -> new Command.SetLifetime(path(i), Lifetime.PERSISTENT)))),
        once(new Command.SetLifetime(path(0), Lifetime.CONTAINER)),
        each(i -> put(-1 - i, new Lifetime.Ephemeral(SESSION))),
        once(new Command.CloseSession(SESSION)));
  }

  private Workload keptZnodes() {
    var scope = new RuleScope.Subtree(TOP);
    return workload(
        "kept znodes",
        each(i -> put(i, Lifetime.PERSISTENT)),
        once(new Command.SetRules(scope, List.of(KEEP))),
        once(new Command.Multi(list(i -> put(i, Lifetime.PERSISTENT)))),
        once(new Command.DeleteTree(TOP, ALWAYS)),
        once(new Command.PurgeZnodes(TOP)),
        once(new Command.RemoveRules(scope)));
  }

  private Workload policies() {
    return workload(
        "policies",
        each(i -> new Command.SetPolicy(path(i), acl(i))),
        each(i -> new Command.ChangeGrants(path(i), Acl.OPEN, acl(i))),
        each(i -> new Command.RemovePolicy(path(i))),
        once(
            Setups.of(
                Command.SetupMode.STRICT, list(i -> new Command.SetPolicy(path(i), acl(i))))));
  }

  /** Fenced writes, because their results may have any size. */
  private Workload cachedResults() {
    IntFunction<Command> reads =
        i ->
            new Command.Guarded(
                List.of(),
                new Command.Multi(Collections.nCopies(1 + i % 4, new Command.Read(path(0)))));
    return workload(
        "cached results",
        once(put(0, Lifetime.PERSISTENT)),
        state ->
            list(
                i ->
                    new Submission(
                        OWNER,
                        new Submission.IdempotencyKey("s" + i, "k".repeat(256), "f"),
                        reads.apply(i))));
  }

  /** Each record has one small result and the most open numbers, which its weight omits. */
  private Workload clientRecords() {
    return workload(
        "client records",
        once(put(0, Lifetime.PERSISTENT)),
        state ->
            list(
                i ->
                    new Submission(
                        OWNER,
                        new Submission.IdempotencyKey(
                            "s" + i,
                            "qseq1.%024x.ffff.1-2-3-4-5-6-7-8-9-a-b-c-d-e-f.%016x".formatted(i, i),
                            "f"),
                        new Command.Multi(List.of()))));
  }

  private Workload migration() {
    var root =
        new Migration.Node(
            ZPath.ROOT, Znode.create(null, null, Acl.OPEN, Lifetime.PERSISTENT, 0, 0));
    List<Migration.Node> nodes =
        list(
            i ->
                new Migration.Node(
                    ZPath.ROOT.child(i + shape.suffix.replace('/', '-')),
                    Znode.create(value(), null, acl(i), Lifetime.CONTAINER, 1, 1)));
    return workload(
        "migration",
        once(new Command.CloseSession(SESSION)),
        once(
            new Command.Migrate(
                new Migration.Step.Start(new Migration.Source("a:1", "a:2", false, "", "")))),
        once(new Command.Migrate(new Migration.Step.BeginSnapshot(1, 100))),
        once(new Command.Migrate(new Migration.Step.SnapshotPart(1, 1, List.of(), List.of(root)))),
        once(new Command.Migrate(new Migration.Step.SnapshotPart(1, 2, List.of(), nodes))));
  }

  private Workload locks() {
    return workload(
        "locks",
        each(
            i ->
                new Command.Enter(
                    path(i), LockNode.Mode.LOCK, value(), null, Command.WaitMode.WAITS)),
        each(i -> new Command.Leave(path(i))),
        each(i -> new Command.EnterOnce(path(i), Bytes.EMPTY, 1)),
        each(i -> new Command.Meet(path(-1 - i), 2)));
  }

  private Workload queues() {
    Step take = each(i -> new Command.TakeItems(path(i), 1, 1));
    return workload(
        "queues",
        each(i -> new Command.AddItem(path(i), value(), null, 0, 0)),
        each(i -> new Command.SetQueue(path(i), 9, path(-1 - i), 9)),
        requeue(i -> i, i -> -1 - i),
        requeue(i -> -1 - i, i -> i),
        take,
        eachTaken((item, token) -> new Command.Lend(item.parent().parent(), item.name(), token, 2)),
        eachTaken((item, token) -> new Command.EndLease(item)),
        take,
        eachTaken(
            (item, token) -> new Command.ReturnItem(item.parent().parent(), item.name(), token)),
        take,
        eachTaken((item, token) -> new Command.Done(item.parent().parent(), item.name(), token)));
  }

  private Step requeue(IntUnaryOperator from, IntUnaryOperator to) {
    return state ->
        list(
            i ->
                Submission.of(
                    OWNER,
                    ReadyItems.nextBatch(
                        state, path(from.applyAsInt(i)), path(to.applyAsInt(i)), state.zxid())));
  }

  private Step eachTaken(BiFunction<ZPath, Long, Command> command) {
    return state ->
        list(
            i -> {
              ZPath folder = path(i).child(ItemQueue.TAKEN);
              var items = state.tree().children(folder);
              items.next();
              return Submission.of(
                  OWNER, command.apply(folder.child(items.name()), items.node().czxid()));
            });
  }

  private Workload keys() {
    var listing = new Txn.Range(RangeQuery.of(KeyRange.ALL));
    return workload(
        "keys",
        once(transact(txn(this::putKey))),
        each(i -> new Command.OfKeys(new KeyCommand.Grant(1 + i, 60))),
        each(i -> transact(Txn.of(keepValue(i, 1 + i)))),
        compact(),
        each(i -> transact(Txn.of(Txn.Put.of(PASSWORD, Bytes.EMPTY), listing))),
        once(
            new Command.OfKeys(
                new KeyCommand.CheckpointLeases(list(i -> new KeyCommand.RemainingTtl(1 + i, 9))))),
        each(
            i ->
                new Command.OfKeys(
                    i % 2 == 0 ? new KeyCommand.Revoke(1 + i) : new KeyCommand.Expire(1 + i, 0))),
        once(new Command.OfKeys(new KeyCommand.SetRetention(new RevisionRetention(1, 1)))));
  }

  private Workload keptKeys() {
    return workload(
        "kept keys",
        each(i -> transact(Txn.of(putKey(i)))),
        once(new Command.SetRules(new RuleScope.KeyPrefix(Bytes.utf8("/t")), List.of(KEEP))),
        once(transact(txn(i -> keepValue(i, 0)))),
        once(transact(Txn.of(new Txn.DeleteRange(KeyRange.ALL, Txn.Previous.INCLUDE)))),
        compact(),
        once(new Command.PurgeKeys(KeyRange.ALL)));
  }

  private static Step compact() {
    return state ->
        once(new Command.OfKeys(new KeyCommand.Compact(state.keys().revision())))
            .submissions(state);
  }

  private Workload mirroredKeys() {
    List<KeyValue> loaded = list(i -> new KeyValue(key(1_000 + i), value(), 2, 2, 1, 1));
    List<KeyStep.Write> writes =
        list(i -> new KeyStep.Put(new KeyValue(key(i), value(), 3, 3, 1, 1)));
    return workload(
        "mirrored keys",
        keySteps(new KeyStep.PutLeases(list(i -> Lease.granted(1 + i, 60)))),
        keySteps(
            new KeyStep.Load(KeyRange.ALL, loaded), new KeyStep.Loaded(2, OptionalLong.empty())),
        keySteps(new KeyStep.Revision(3, writes, OptionalLong.empty())),
        keySteps(new KeyStep.DropHistory(3)));
  }

  private Workload sessions() {
    return workload(
        "sessions",
        each(i -> new Command.OpenSession(2 + i, PASSWORD, 9_000, 1)),
        each(i -> new Command.AttachSession(2 + i, PASSWORD, 0, 2)),
        each(i -> new Command.ExpireSession(2 + i, 2, 0)));
  }

  private Workload rules() {
    Rule quota = Rule.of(new Quota(9, 9));
    var pattern = new Rule(Glob.parse("{a,b}".repeat(4) + "x".repeat(230)), null, null, true, 0);
    var schema = new Rule(null, null, "{\"title\":\"€" + "x".repeat(200_000) + "\"}", false, 0);
    return workload(
        "rules",
        each(i -> new Command.SetRules(new RuleScope.Subtree(path(i)), List.of(KEEP))),
        each(i -> new Command.SetRules(new RuleScope.KeyPrefix(key(i)), List.of(quota))),
        once(
            new Command.SetRules(new RuleScope.Subtree(path(0)), Collections.nCopies(32, pattern))),
        once(new Command.SetRules(new RuleScope.Subtree(path(0)), List.of(schema))));
  }

  private Workload accounts() {
    IntFunction<Permission> permission =
        i -> new Permission(Permission.Type.READWRITE, key(i), Bytes.EMPTY);
    return workload(
        "accounts",
        each(i -> change(new AccountChange.AddRole("r" + i))),
        each(i -> change(new AccountChange.AddUser("u" + i, new PasswordHash(PASSWORD, PASSWORD)))),
        each(i -> change(new AccountChange.GrantRole("u" + i % 50, "r" + i))),
        each(i -> change(new AccountChange.GrantPermission("r" + i % 50, permission.apply(i)))));
  }

  private Workload cluster() {
    return workload(
        "cluster",
        once(new Command.Configure(ClusterSettings.DEFAULT)),
        each(i -> new Command.NewTerm(1 + i, 1)),
        each(i -> new Command.Fence(1 + i % 255, 1, i)),
        state -> once(Command.Audit.of(state)).submissions(state),
        once(put(0, Lifetime.PERSISTENT)),
        once(new Command.Promote(1L << 40, new Command.Delete(path(0), ALWAYS))));
  }

  private Workload workload(String name, Step... steps) {
    var all = new ArrayList<Step>();
    all.add(once(new Command.RaiseLevel(FormatLevel.NEWEST)));
    all.add(once(new Command.OpenSession(SESSION, PASSWORD, 9_000, 1)));
    Collections.addAll(all, steps);
    return new Workload(name + ", " + shape.name, all);
  }

  private static Step once(Command command) {
    return state -> List.of(Submission.of(Author.CLUSTER, command));
  }

  private Step each(IntFunction<Command> command) {
    return state -> list(i -> Submission.of(OWNER, command.apply(i)));
  }

  private static Step keySteps(KeyStep... steps) {
    return once(new Command.KeySteps(List.of(), List.of(steps)));
  }

  private <T> List<T> list(IntFunction<T> item) {
    return IntStream.range(0, shape.count).mapToObj(item).toList();
  }

  private Command.Put put(int index, Lifetime lifetime) {
    return new Command.Put(
        path(index), value(), null, ALWAYS, acl(index), lifetime, Parents.CREATED);
  }

  private Txn.Op putKey(int index) {
    return Txn.Put.of(key(index), value());
  }

  private Txn.Op keepValue(int index, long lease) {
    return new Txn.Put(key(index), Optional.empty(), OptionalLong.of(lease), Txn.Previous.INCLUDE);
  }

  private Txn txn(IntFunction<Txn.Op> op) {
    return new Txn(List.of(), list(op), List.of());
  }

  private static Command transact(Txn txn) {
    return new Command.OfKeys(new KeyCommand.Transact(txn));
  }

  private static Command change(AccountChange change) {
    return new Command.OfKeys(new KeyCommand.ChangeAccounts(change, true));
  }

  private ZPath path(int index) {
    return ZPath.of(TOP + "/" + index + shape.suffix);
  }

  private Bytes key(int index) {
    return Bytes.utf8(path(index).toString());
  }

  private Bytes value() {
    return Bytes.wrap(new byte[shape.valueBytes]);
  }

  private Acl acl(int index) {
    return shape.aclEntries == 0
        ? Acl.OPEN
        : new Acl(
            IntStream.range(0, shape.aclEntries)
                .mapToObj(i -> new Acl.Entry(Acl.ALL, "jwt", index + "." + i))
                .toList());
  }
}
