package io.quorate.state.apply;

import io.quorate.state.ClusterSettings;
import io.quorate.state.ClusterSettings.Access;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.LeaderStamp;
import io.quorate.state.LockNode;
import io.quorate.state.Precondition;
import io.quorate.state.SeededSessions;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Digest;
import io.quorate.state.tree.DigestFunction;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates random commands for the model, replay and codec tests. Names, sessions and idempotency
 * keys come from small sets, so they collide often. Deterministic for a given seed.
 */
public final class RandomCommands {
  /** Settings small enough that a few hundred commands reach every limit. */
  public static final ClusterSettings TIGHT_LIMITS =
      new ClusterSettings(40, 60, 12_000, 4_000, 40_000, 5, 2_000, 6, 1L << 20, false);

  private static final List<String> NAMES = List.of("a", "b", "c", "a-", "ä", "0");
  private static final List<Identity> IDENTITIES =
      List.of(
          new Identity("digest", "web:x"),
          new Identity("digest", "job:y"),
          new Identity("ip", "10.0.0.7"),
          new Identity("x509", "CN=bot"),
          Identity.SUPER);
  private static final List<Acl> ACLS =
      List.of(
          Acl.OPEN,
          Acl.OPEN,
          Acl.OPEN,
          Acl.OPEN,
          Acl.OPEN,
          Acl.OPEN,
          new Acl(List.of(new Acl.Entry(Acl.ALL, "auth", ""))),
          new Acl(List.of(new Acl.Entry(Acl.READ, "world", "anyone"))),
          new Acl(
              List.of(
                  new Acl.Entry(Acl.READ | Acl.CREATE | Acl.DELETE, "world", "anyone"),
                  new Acl.Entry(Acl.ALL, "digest", "web:x"))),
          new Acl(List.of(new Acl.Entry(Acl.ALL, "ip", "10.0.0.0/8"))),
          new Acl(
              List.of(
                  new Acl.Entry(Acl.ALL, "x509", "CN=bot"),
                  new Acl.Entry(Acl.ALL, "x509", "CN=bot"))),
          new Acl(List.of()),
          new Acl(List.of(new Acl.Entry(Acl.ALL, "world", "nobody"))),
          new Acl(List.of(new Acl.Entry(32, "world", "anyone"))));
  private static final Bytes SECRET = Bytes.utf8("secret");

  private final Random random;
  private int grantCount;
  private int openAclCount;
  private int aclChangeCount;
  private long nowMs = 1_000_000;

  private final boolean recipes;

  public RandomCommands(long seed) {
    this(seed, false);
  }

  private RandomCommands(long seed, boolean recipes) {
    this.random = new Random(seed);
    this.recipes = recipes;
  }

  /** Returns a generator that also emits lock, group, barrier, queue and counter commands. */
  public static RandomCommands withRecipes(long seed) {
    return new RandomCommands(seed, true);
  }

  /** Returns the next stamp: usually slightly later, sometimes much later, sometimes earlier. */
  public LeaderStamp stamp() {
    nowMs += random.nextInt(20) == 0 ? random.nextInt(3_000) : random.nextInt(40);
    if (random.nextInt(500) == 0) {
      nowMs -= 100_000; // a clock that ran ahead is corrected
    }
    return new LeaderStamp(random.nextInt(15) == 0 ? nowMs - 500 : nowMs);
  }

  public Submission submission() {
    List<Identity> identities = new ArrayList<>();
    while (random.nextInt(3) == 0) {
      identities.add(pick(IDENTITIES));
    }
    long session = random.nextInt(3) == 0 ? session() : 0;
    var author =
        new Submission.Author(
            session,
            session == 0 || random.nextInt(4) != 0
                ? Submission.Author.ANY_GENERATION
                : 1 + random.nextInt(2),
            identities);
    Submission.IdempotencyKey key =
        random.nextInt(6) == 0
            ? new Submission.IdempotencyKey(
                "s" + random.nextInt(2), "k" + random.nextInt(8), "f" + random.nextInt(2))
            : null;
    return new Submission(author, key, command(session));
  }

  /** Returns an operator's command that closes or opens the cluster, or changes a policy. */
  Submission accessChange() {
    var settings =
        new ClusterSettings(40, 60, 12_000, 4_000, 40_000, 5, 20_000, 8, 1L << 20, false);
    ZPath path = random.nextInt(4) == 0 ? ZPath.ROOT : ZPath.ROOT.child(segment());
    return Submission.of(
        Submission.Author.CLUSTER,
        switch (random.nextInt(6)) {
          case 0 -> new Command.Configure(settings.withAccess(pick(List.of(Access.values()))));
          case 1 -> new Command.RaiseLevel(FormatLevel.NEWEST);
          case 2, 3 -> new Command.RemovePolicy(path);
          default -> grant(path, pick(ACLS));
        });
  }

  private Command command(long session) {
    return recipes && random.nextInt(2) == 0 ? recipe(session) : coreCommand(session);
  }

  private Command recipe(long session) {
    return switch (random.nextInt(15)) {
      case 0, 1, 2 ->
          new Command.Enter(
              path(),
              lockMode(),
              Bytes.wrap(new byte[random.nextInt(3)]),
              contentType(),
              random.nextBoolean() ? Command.WaitMode.WAITS : Command.WaitMode.NONE);
      case 3 -> new Command.Leave(path());
      case 4 -> new Command.Meet(path(), 1 + random.nextInt(2));
      case 5, 6 ->
          new Command.AddItem(
              path(),
              Bytes.wrap(new byte[random.nextInt(45)]),
              contentType(),
              random.nextInt(10),
              random.nextInt(3) == 0 ? random.nextInt(300) : 0);
      case 7, 8 ->
          random.nextInt(4) == 0
              ? new Command.Requeue(path(), path(), allItems(), random.nextInt(800))
              : new Command.TakeItems(path(), 1 + random.nextInt(3), 1 + random.nextInt(500));
      case 9 ->
          random.nextInt(4) == 0
              ? new Command.ReturnItem(path(), item(), random.nextInt(400))
              : new Command.Lend(path(), item(), random.nextInt(400), random.nextInt(3) * 100);
      case 10 ->
          new Command.EndLease(
              path().child(random.nextBoolean() ? "taken" : "delayed").child(item()));
      case 11 ->
          new Command.SetQueue(
              path(), random.nextInt(3), random.nextBoolean() ? null : path(), random.nextInt(9));
      case 12 -> new Command.EnterOnce(path(), Bytes.utf8("host"), 1 + random.nextInt(200));
      case 13 ->
          new Command.Guarded(List.of(new Command.Condition(path(), holding())), recipeOp(session));
      default ->
          new Command.Transaction(
              List.of(new Command.Condition(path(), holding())),
              List.of(recipeOp(session), recipeOp(session)),
              List.of(recipeOp(session)));
    };
  }

  /** Returns the names of one priority for many zxids, so that some of them exist. */
  private List<String> allItems() {
    int priority = random.nextInt(ItemQueue.PRIORITIES);
    return IntStream.range(0, 300).mapToObj(zxid -> ItemQueue.itemName(priority, zxid)).toList();
  }

  private Command.Op recipeOp(long session) {
    return switch (random.nextInt(4)) {
      case 0 -> new Command.Done(path(), item(), random.nextInt(400));
      case 1, 2 ->
          new Command.Count(
              path(),
              random.nextLong(),
              random.nextBoolean() ? Command.CountMode.ADD : Command.CountMode.SET);
      default -> op(session);
    };
  }

  private Precondition holding() {
    return random.nextInt(4) == 0 ? precondition() : new Precondition.Holding(random.nextInt(400));
  }

  private String item() {
    return ItemQueue.itemName(random.nextInt(10), random.nextInt(400));
  }

  private LockNode.Mode lockMode() {
    LockNode.Kind kind = pick(List.of(LockNode.Kind.values()));
    return new LockNode.Mode(kind, kind.hasLimit() ? 1 + random.nextInt(3) : 1);
  }

  private Command coreCommand(long session) {
    return switch (random.nextInt(40)) {
      case 0, 1 -> new Command.Multi(ops(session));
      case 2 -> new Command.Transaction(conditions(), ops(session), ops(session));
      case 3, 4, 5 ->
          new Command.OpenSession(
              sessionToOpen(), SECRET, random.nextInt(60_000), 1 + random.nextInt(3));
      case 6 ->
          new Command.AttachSession(
              session(),
              random.nextInt(4) == 0 ? Bytes.utf8("guess") : SECRET,
              random.nextBoolean() ? 0 : random.nextInt(60_000),
              1 + random.nextInt(3));
      case 7 -> new Command.CloseSession(session());
      case 8 -> new Command.ExpireSession(session(), 1 + random.nextInt(2), random.nextInt(5));
      case 9, 10, 11 -> new Command.Reap(path());
      case 12 -> random.nextInt(5) == 0 ? configure() : new Command.Read(path());
      case 13 -> new Command.NewTerm(random.nextInt(5), 1);
      case 14 -> new Command.Fence(1 + random.nextInt(3), random.nextInt(3), random.nextInt(9));
      case 15 -> {
        var audit =
            new Command.Audit(
                random.nextInt(99), DigestFunction.XXH3, new Digest(random.nextLong(), 7));
        yield audit.zxid() < 9 ? new Command.RaiseLevel(FormatLevel.NEWEST) : audit;
      }
      case 16 -> random.nextInt(4) == 0 ? grant(path(), pick(ACLS)) : removePolicy();
      default -> op(session);
    };
  }

  private Command grant(ZPath path, Acl grants) {
    var none = new Acl(List.of());
    return switch (grantCount++ % 6) {
      case 1 -> new Command.ChangeGrants(path, grants, none);
      case 3 -> new Command.ChangeGrants(path, grants, Acl.OPEN);
      case 5 -> new Command.ChangeGrants(path, none, grants);
      default -> new Command.SetPolicy(path, grants);
    };
  }

  private Command removePolicy() {
    return new Command.RemovePolicy(path());
  }

  private Command configure() {
    return new Command.Configure(
        new ClusterSettings(
            20 + random.nextInt(40),
            random.nextInt(80),
            4_000 + random.nextInt(10_000),
            4_000,
            40_000,
            1 + random.nextInt(7),
            2_000,
            random.nextInt(6),
            1L << 20,
            false));
  }

  private List<Command.Op> ops(long session) {
    var ops = new ArrayList<Command.Op>();
    for (int i = random.nextInt(5); i > 0; i--) {
      ops.add(op(session));
    }
    return ops;
  }

  private Command.Op op(long session) {
    return switch (random.nextInt(20)) {
      case 0, 1, 2, 3, 4, 5 -> create(session);
      case 6, 7, 8 ->
          new Command.Put(
              path(),
              Bytes.wrap(new byte[random.nextInt(45)]),
              contentType(),
              precondition(),
              requestedAcl(),
              lifetime(session),
              parents(),
              pick(List.of(Command.LifetimeScope.values())));
      case 9, 10, 11 -> new Command.SetData(path(), data(), contentType(), precondition());
      case 12, 13, 14 -> new Command.Delete(path(), precondition());
      case 15 -> new Command.DeleteTree(path(), precondition());
      // Never on the root: a restrictive ACL there would block the rest of the run.
      case 16 ->
          new Command.SetAcl(
              parent().child(segment()), pick(ACLS), precondition(), aclChangeCount++ % 2 == 0);
      case 17 -> new Command.Check(path(), version());
      case 18 ->
          new Command.Sequence(
              path(), random.nextInt(9) == 0 ? random.nextInt() : random.nextInt(12));
      default -> new Command.Read(path());
    };
  }

  private Command.Op create(long session) {
    boolean sequential = random.nextInt(4) == 0;
    String name = sequential && random.nextInt(3) == 0 ? "" : pick(NAMES);
    if (random.nextInt(30) == 0) {
      name = pick(List.of("", ".", "..", "x/y"));
    }
    return new Command.Create(
        parent(),
        name,
        sequential ? Command.Naming.SEQUENTIAL : Command.Naming.EXACT,
        data(),
        contentType(),
        requestedAcl(),
        lifetime(session),
        parents());
  }

  private Acl requestedAcl() {
    Acl acl = pick(ACLS);
    return acl.equals(Acl.OPEN) && openAclCount++ % 2 == 0 ? Acl.UNSPECIFIED : acl;
  }

  private Lifetime lifetime(long session) {
    return switch (random.nextInt(8)) {
      case 0, 1 ->
          session == 0 && random.nextInt(8) != 0
              ? Lifetime.PERSISTENT
              : new Lifetime.Ephemeral(random.nextInt(8) == 0 ? session() : session);
      case 2 -> Lifetime.CONTAINER;
      case 3 -> new Lifetime.Ttl(1 + random.nextInt(600));
      default -> Lifetime.PERSISTENT;
    };
  }

  private Command.Parents parents() {
    return switch (random.nextInt(12)) {
      case 0 -> Command.Parents.OWNED;
      case 1, 2 -> Command.Parents.CREATED;
      case 3 -> Command.Parents.PROTECTIVE;
      case 4 -> Command.Parents.OPEN;
      default -> Command.Parents.REQUIRED;
    };
  }

  private @Nullable Bytes data() {
    return random.nextInt(5) == 0 ? null : Bytes.wrap(new byte[random.nextInt(45)]);
  }

  private @Nullable String contentType() {
    return random.nextInt(3) == 0 ? pick(List.of("text/plain", "application/json")) : null;
  }

  private List<Command.Condition> conditions() {
    var conditions = new ArrayList<Command.Condition>();
    for (int i = random.nextInt(3); i > 0; i--) {
      conditions.add(new Command.Condition(path(), precondition()));
    }
    return conditions;
  }

  private Precondition precondition() {
    return switch (random.nextInt(12)) {
      case 0 -> Precondition.ABSENT;
      case 1 -> Precondition.PRESENT;
      case 2, 3, 4 -> new Precondition.Version(version());
      case 5 -> {
        var etags = new ArrayList<String>();
        for (int i = 0; i < 40; i++) {
          String zxid = "0x" + Integer.toHexString(random.nextInt(400));
          etags.add(zxid + List.of("", "", ".children", "+a0-" + zxid + "+0").get(i % 4));
          etags.add("a" + random.nextInt(3) + "-0x" + Integer.toHexString(random.nextInt(400)));
        }
        yield new Precondition.OneOf(etags);
      }
      case 6 ->
          new Precondition.CheckedAcl(
              pick(List.of("", "a0-")) + "0x" + Integer.toHexString(random.nextInt(400)),
              pick(ACLS));
      default -> Precondition.NONE;
    };
  }

  private int version() {
    return random.nextInt(5) - 1;
  }

  private ZPath parent() {
    int depth = random.nextInt(8) == 0 ? 3 : random.nextInt(3);
    ZPath path = ZPath.ROOT;
    for (int i = 0; i < depth; i++) {
      path = path.child(segment());
    }
    return path;
  }

  private ZPath path() {
    if (random.nextInt(40) == 0) {
      return pick(
          List.of(
              ZPath.ROOT,
              ZPath.of("/zookeeper"),
              ZPath.of("/zookeeper/config"),
              ZPath.of("/zookeeper/quota")));
    }
    return parent().child(segment());
  }

  /** Usually returns one of two names, so that the target of a command often exists. */
  private String segment() {
    if (random.nextInt(10) == 0) {
      return pick(NAMES) + "000000000" + random.nextInt(10);
    }
    return random.nextInt(3) == 0 ? pick(NAMES) : pick(NAMES.subList(0, 2));
  }

  /**
   * Returns one of a few IDs, so that they collide. Some are negative, like the session IDs from
   * ZooKeeper servers with an ID above 127.
   */
  /** Some IDs share the range of a seed. */
  private long sessionToOpen() {
    return switch (random.nextInt(10)) {
      case 0 -> 0;
      case 1 -> SeededSessions.id(0, session());
      default -> session();
    };
  }

  private long session() {
    return random.nextInt(4) - 2 == 0 ? 77 : random.nextInt(4) - 2;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
