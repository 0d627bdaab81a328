package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.security.auth.CallerView;
import io.quorate.server.DryRun;
import io.quorate.server.access.AccessChange;
import io.quorate.server.access.GainReport;
import io.quorate.server.access.GainReport.Gain;
import io.quorate.server.access.ReadGains;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.KeyPermissions;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.history.Change;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.History;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Compares {@link ReadGains} with the reads of 24 clients, of every znode at every zxid and in
 * every event, before and after random copies, moves, restores, transactions and policy changes.
 */
class ReadGainsPropertyTest {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", 40);
  private static final int STEPS = 40;

  private static final Identity ANYONE = new Identity("world", "anyone");
  private static final Identity NETWORK = new Identity("ip", "10.0.0.0/8");
  private static final Identity HOST = new Identity("ip", "10.0.0.1");
  private static final Identity OTHER_HOST = new Identity("ip", "10.9.9.9");
  private static final Identity OUTSIDE = new Identity("ip", "192.0.2.1");
  private static final List<Identity> LOGINS =
      List.of(
          new Identity("digest", "a:hash"),
          new Identity("x509", "CN=b"),
          new Identity("x509", "CN=c"));
  private static final List<Identity> GRANTEES =
      Stream.concat(LOGINS.stream(), Stream.of(ANYONE, NETWORK, HOST)).toList();
  private static final List<List<Identity>> CLIENTS = clients();
  private static final HttpCaller OPERATOR = new HttpCaller(List.of(Identity.SUPER), true);

  private static final List<ZPath> ROOTS = paths("/a", "/b", "/a/x", "/b/x");
  private static final List<ZPath> PATHS =
      paths("/a", "/b", "/a/x", "/b/x", "/a/x/y", "/a/ready", "/a/ready/5-0000000000000001");

  private final long seed = Long.getLong("quorate.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final Map<Long, ZnodeTree> trees = new HashMap<>();
  private final List<Command> trace = new ArrayList<>();
  private final Set<Kind> seenKinds = EnumSet.noneOf(Kind.class);
  private State state = State.initial(ClusterSettings.DEFAULT);

  private @Nullable ZPath copyTarget;

  private enum Kind {
    ZNODE,
    OLD_VALUE,
    KEY
  }

  /** Whether a client could read the original of the value that is now at a path. */
  private interface Original extends BiPredicate<List<Identity>, ZPath> {}

  @Test
  void reportEqualsTheReadsThatStartToSucceed() {
    System.out.println("seed " + seed);
    for (int round = 0; round < ROUNDS; round++) {
      reset();
      for (int step = 0; step < STEPS; step++) {
        try {
          change();
        } catch (Problem impossible) {
          // The planner has rejected it, for example because the source is missing.
        }
      }
    }
    assertThat(seenKinds).as("seed %d", seed).containsExactly(Kind.values());
  }

  private void reset() {
    trace.clear();
    trees.clear();
    state = State.initial(ClusterSettings.DEFAULT);
    apply(new Command.RaiseLevel(FormatLevel.NEWEST));
    apply(
        new Command.OfKeys(
            new KeyCommand.Transact(Txn.of(Txn.Put.of(Bytes.utf8("k"), Bytes.utf8("v"))))));
    if (random.nextInt(4) == 0) {
      state = state.closedLocally();
    }
  }

  private void change() {
    ZPath path = pick(PATHS);
    copyTarget = null;
    switch (random.nextInt(12)) {
      case 0, 1, 2, 3 -> apply(put(path));
      case 4, 5 -> transact(new Command.SetAcl(path, acl(), Precondition.NONE));
      case 6 -> transact(new Command.DeleteTree(path, Precondition.NONE));
      case 7 -> changePolicy(new Command.SetPolicy(policyPath(), acl()));
      case 8 -> changePolicy(new Command.RemovePolicy(policyPath()));
      case 9 -> copy(pick(ROOTS), pick(ROOTS));
      default -> restore(pick(ROOTS), pick(trees.keySet().stream().sorted().toList()));
    }
  }

  private Command put(ZPath path) {
    boolean isFolder = path.name().equals("ready");
    return new Command.Put(
        path,
        isFolder ? Bytes.EMPTY : Bytes.utf8("v" + trace.size()),
        null,
        Precondition.NONE,
        acl(),
        isFolder ? Lifetime.CONTAINER : Lifetime.PERSISTENT,
        Command.Parents.CREATED,
        Command.LifetimeScope.NEW_ZNODE);
  }

  private void transact(Command.Op operation) {
    List<Command.Op> operations = List.of(operation);
    check(
        new Command.Multi(operations),
        AccessChange.OfZnodes.of(operations, Map.of()),
        inPlace(state));
  }

  private void changePolicy(Command.OfPolicy command) {
    check(command, new AccessChange.OfPolicy(command.path()), inPlace(state));
  }

  private void copy(ZPath from, ZPath to) {
    var planner =
        new CopyPlanner(
            OPERATOR.view(state),
            from,
            to,
            RestorePlan.Mode.ATOMIC,
            OPERATOR,
            (acl, lifetime) -> Command.Parents.REQUIRED,
            0);
    AccessChange.OfZnodes change = random.nextBoolean() ? planner.move() : planner.copy();
    Original source = inPlace(state);
    copyTarget = to;
    check(
        new Command.Multi(change.operations()),
        change,
        (client, path) -> source.test(client, sourceOf(path, from, to)));
  }

  private void restore(ZPath root, long zxid) {
    CallerView target = viewAt(state, zxid);
    RestoreScope scope =
        random.nextBoolean()
            ? RestoreScope.SUBTREE
            : new RestoreScope.KeepingAcls(RestoreScope.SUBTREE);
    RestorePlan plan = RestorePlan.of(target, root, scope, RestorePlan.Mode.ATOMIC, OPERATOR, 0);
    State before = state;
    check(
        new Command.Multi(plan.operations()),
        plan.accessChange(target, root),
        (client, path) ->
            state.find(path) instanceof Znode node
                    && node.mzxid() > before.zxid()
                    && (node.dataLength() > 0 || before.find(path) == null)
                ? reads(target, client, path)
                : reads(OPERATOR.view(before), client, path));
    if (scope instanceof RestoreScope.KeepingAcls) {
      before
          .tree()
          .forEach(
              (path, old) -> {
                if (state.find(path) instanceof Znode node) {
                  assertThat(node.acl()).as(context()).isEqualTo(old.acl());
                }
              });
    }
  }

  private static Original inPlace(State before) {
    return (client, path) -> reads(OPERATOR.view(before), client, path);
  }

  private void check(Command command, AccessChange change, Original original) {
    State before = state;
    State predicted =
        DryRun.stateAfter(Submission.of(Author.CLUSTER, command), before).orElse(before);
    apply(command);
    if (state.zxid() == before.zxid()) {
      return;
    }
    GainReport report = ReadGains.of(before, state, change, OPERATOR.identities());

    assertThat(report.isComplete() && !report.hasUnlisted()).as(context()).isTrue();
    assertThat(ReadGains.of(before, predicted, change, OPERATOR.identities()))
        .as("prediction, " + context())
        .isEqualTo(report);
    for (List<Identity> client : CLIENTS) {
      Set<Kind> reported = EnumSet.noneOf(Kind.class);
      report.gains().stream()
          .filter(gain -> applies(gain, client))
          .forEach(gain -> reported.addAll(kindsOf(gain)));
      Set<Kind> gained = gainsOf(client, before, original);
      seenKinds.addAll(gained);
      if (!reported.containsAll(gained)) {
        assertThat(reported).as(client + ", " + report + ", " + context()).containsAll(gained);
      }
    }
    for (Gain gain : report.gains()) {
      assertThat(gainsOf(weakestClient(gain), before, original))
          .as(gain + ", " + context())
          .containsAll(kindsOf(gain));
    }
    assertThat(report.publishes()).as(context()).isEqualTo(publishes(before, change, original));
    checkDisclosure(before, change, report);
  }

  /** Whether everyone now reads a value whose original was under a policy that denies that. */
  private boolean publishes(State before, AccessChange change, Original original) {
    List<Identity> anonymous = List.of();
    var published = new ArrayList<ZPath>();
    state
        .tree()
        .forEach(
            (path, node) -> {
              ZPath source =
                  before.find(path) == null && copyTarget != null
                      ? sourceOf(path, change.root(), copyTarget)
                      : path;
              if (node.dataLength() > 0
                  && reads(OPERATOR.view(state), anonymous, path)
                  && !original.test(anonymous, path)
                  && !before.policies().isAllowed(Acl.READ, anonymous, source, Acl.OPEN)) {
                published.add(path);
              }
            });
    return !published.isEmpty();
  }

  private static ZPath sourceOf(ZPath path, ZPath from, ZPath to) {
    return path.isWithin(to)
        ? ZPath.of(from + path.toString().substring(to.toString().length()))
        : path;
  }

  /** A client learns only identities that it can look up, and that there are more. */
  private void checkDisclosure(State before, AccessChange change, GainReport full) {
    boolean administersKeys = change instanceof AccessChange.OfPolicy && change.root().isRoot();
    List<Identity> author = pick(CLIENTS);
    if (administersKeys && !before.mayListPolicy(author, ZPath.ROOT)) {
      return; // it cannot be the author
    }
    GainReport report = ReadGains.of(before, state, change, author);
    Set<Identity> visible = visibleGrantees(before, author);
    visible.addAll(visibleGrantees(state, author));
    if (administersKeys && state.policies().at(ZPath.ROOT) != null) {
      addGrantees(state.policies().all().getFirst().grants(), visible);
    }
    for (Gain gain : report.gains()) {
      assertThat(visible).as(author + ", " + context()).containsAll(gain.identities());
    }
    if (report.gains().size() < full.gains().size()) {
      assertThat(report.hasUnlisted()).as(context()).isTrue();
    }
  }

  private Set<Identity> visibleGrantees(State current, List<Identity> client) {
    var visible = new HashSet<>(Set.of(ANYONE));
    for (var policy : state.policies().all()) {
      if (current.mayListPolicy(client, policy.path())) {
        addGrantees(policy.grants(), visible);
      }
    }
    // A client that may read a znode may also see the ACLs that admit it.
    trees
        .values()
        .forEach(
            tree ->
                tree.forEach(
                    (path, node) -> {
                      if (node.acl().allows(Acl.READ, client)
                          || node.acl().allows(Acl.ADMIN, client)) {
                        addGrantees(node.acl(), visible);
                      } else if (current.find(path) instanceof Znode now
                          && (current.isAllowed(Acl.READ, client, path, now)
                              || current.isAllowed(Acl.ADMIN, client, path, now))) {
                        addGrantees(node.acl(), visible);
                      }
                    }));
    // view=acl of a queue's item shows the entries that its queue and folder have in common.
    current
        .tree()
        .forEach(
            (path, node) -> {
              if (current.isAllowed(Acl.READ, client, path, node)) {
                addGrantees(current.effectiveAcl(path, node), visible);
              }
            });
    return visible;
  }

  private static void addGrantees(Acl acl, Set<Identity> grantees) {
    acl.entries().forEach(entry -> grantees.add(new Identity(entry.scheme(), entry.id())));
  }

  /** Returns the kinds of values that {@code client} can read now, and could not before. */
  private Set<Kind> gainsOf(List<Identity> client, State before, Original original) {
    Set<Kind> gained = EnumSet.noneOf(Kind.class);
    state
        .tree()
        .forEach(
            (path, node) -> {
              if (reads(OPERATOR.view(state), client, path) && !original.test(client, path)) {
                gained.add(Kind.ZNODE);
              }
            });
    for (long zxid : trees.keySet()) {
      if (zxid > before.zxid()) {
        continue;
      }
      CallerView then = viewAt(before, zxid);
      CallerView now = viewAt(state, zxid);
      now.unfilteredTree()
          .forEach(
              (path, old) -> {
                if (isOldValue(path, old)
                    && reads(now, client, path)
                    && !reads(then, client, path)) {
                  gained.add(Kind.OLD_VALUE);
                }
              });
    }
    if (gainsValueInEvent(client, before)) {
      gained.add(Kind.OLD_VALUE);
    }
    if (KeyPermissions.of(state, client).mayRead(KeyRange.ALL)
        && !KeyPermissions.of(before, client).mayRead(KeyRange.ALL)) {
      gained.add(Kind.KEY);
    }
    return gained;
  }

  /** An event may have a version that no tree has, because its own transaction replaced it. */
  private boolean gainsValueInEvent(List<Identity> client, State before) {
    for (History.Entries entries = before.history().entries(); entries.nextOffset(); ) {
      var position = new EventPosition(entries.zxid(), 0);
      for (Change change : entries.value().changes()) {
        ZPath path = change.path();
        if (change.after() instanceof Znode written
            && isOldValue(path, written)
            && state.isAllowedInHistory(Acl.READ, client, path, written, position)
            && !before.isAllowedInHistory(Acl.READ, client, path, written, position)) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean isOldValue(ZPath path, Znode version) {
    boolean isCurrent = state.find(path) instanceof Znode node && node.mzxid() == version.mzxid();
    return version.dataLength() > 0 && !isCurrent;
  }

  private CallerView viewAt(State current, long zxid) {
    return OPERATOR.view(current).at(Objects.requireNonNull(trees.get(zxid)), zxid);
  }

  private static boolean reads(CallerView view, List<Identity> client, ZPath path) {
    return view.as(client).find(path) != null;
  }

  private static boolean applies(Gain gain, List<Identity> client) {
    return gain.identities().stream()
        .allMatch(
            each ->
                new Acl(List.of(new Acl.Entry(Acl.READ, each.scheme(), each.id())))
                    .allows(Acl.READ, client));
  }

  private static List<Identity> weakestClient(Gain gain) {
    return gain.identities().stream()
        .map(each -> each.equals(NETWORK) ? OTHER_HOST : each)
        .toList();
  }

  private static Set<Kind> kindsOf(Gain gain) {
    Set<Kind> kinds = EnumSet.noneOf(Kind.class);
    Map.of(Kind.ZNODE, gain.znodes(), Kind.OLD_VALUE, gain.oldValues(), Kind.KEY, gain.keys())
        .forEach(
            (kind, count) -> {
              if (count > 0) {
                kinds.add(kind);
              }
            });
    return kinds;
  }

  private void apply(Command command) {
    trace.add(command);
    boolean isClosed = state.policies().isClosed();
    state =
        StateMachine.apply(state, Submission.of(Author.CLUSTER, command), new LeaderStamp(0))
            .state();
    state = isClosed ? state.closedLocally() : state;
    trees.put(state.zxid(), state.tree());
  }

  private Acl acl() {
    if (random.nextInt(4) == 0) {
      return Acl.OPEN;
    }
    return new Acl(
        IntStream.rangeClosed(0, random.nextInt(3))
            .mapToObj(unused -> pick(GRANTEES))
            .map(
                who ->
                    new Acl.Entry(
                        pick(List.of(Acl.ALL, Acl.READ, Acl.WRITE)), who.scheme(), who.id()))
            .toList());
  }

  private ZPath policyPath() {
    return random.nextInt(4) == 0 ? ZPath.ROOT : pick(ROOTS);
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String context() {
    return "seed " + seed + " at step " + trace.size() + ": " + trace.getLast();
  }

  private static List<ZPath> paths(String... paths) {
    return Stream.of(paths).map(ZPath::of).toList();
  }

  /** Returns every combination of logins, from each of 3 addresses. */
  private static List<List<Identity>> clients() {
    var clients = new ArrayList<>(Stream.of(HOST, OTHER_HOST, OUTSIDE).map(List::of).toList());
    for (Identity login : LOGINS) {
      clients.addAll(
          clients.stream()
              .map(client -> Stream.concat(client.stream(), Stream.of(login)).toList())
              .toList());
    }
    return clients;
  }
}
