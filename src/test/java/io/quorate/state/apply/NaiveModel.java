package io.quorate.state.apply;

import io.quorate.state.ApplyResult;
import io.quorate.state.ClusterSettings;
import io.quorate.state.ClusterSettings.Access;
import io.quorate.state.Command;
import io.quorate.state.CommandTraversal;
import io.quorate.state.ErrorCode;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Outcome;
import io.quorate.state.Policies;
import io.quorate.state.Precondition;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reference model of ZooKeeper's semantics, kept as simple as possible: mutable nodes in a hash map
 * by path, and full scans instead of indexes. Results are strings. Not thread-safe.
 *
 * <p>The model deliberately shares no code with the state machine.
 */
final class NaiveModel {
  /** A znode. {@code childCreations} is the value that ZooKeeper stores as cversion. */
  private static final class Node {
    byte @Nullable [] data;
    @Nullable String contentType;
    List<Acl.Entry> acl = List.of(new Acl.Entry(31, "world", "anyone"));
    Lifetime lifetime = Lifetime.PERSISTENT;
    long czxid;
    long mzxid;
    long pzxid;
    long ctime;
    long mtime;
    int version;
    int childCreations;
    int aversion;

    Node copy() {
      var copy = new Node();
      copy.data = data;
      copy.contentType = contentType;
      copy.acl = acl;
      copy.lifetime = lifetime;
      copy.czxid = czxid;
      copy.mzxid = mzxid;
      copy.pzxid = pzxid;
      copy.ctime = ctime;
      copy.mtime = mtime;
      copy.version = version;
      copy.childCreations = childCreations;
      copy.aversion = aversion;
      return copy;
    }
  }

  private static final class ModelSession {
    Bytes password = Bytes.EMPTY;
    int timeoutMs;
    int member;
    long generation;
  }

  private record CachedResult(String fingerprint, String result, long timeMs) {}

  /** Aborts the current command, whose changes are then rolled back. */
  private static final class Rejection extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Rejection(ErrorCode code, boolean precondition) {
      super(code + (precondition ? " of a precondition" : ""));
    }

    Rejection(ErrorCode code) {
      this(code, false);
    }

    /** Creates the rejection of a multi from that of its failed operation. */
    Rejection(boolean succeeded, int index, int count, Rejection cause) {
      super(
          "rejected " + succeeded + " " + index + " of " + count + " " + cause.getMessage(), cause);
    }
  }

  private static final String MARKER = "application/octet-stream;quorate=recipe";

  private Map<String, Node> nodes = new HashMap<>();
  private TreeMap<Long, ModelSession> sessions = new TreeMap<>();
  private final TreeMap<Integer, List<Long>> nextBatches = new TreeMap<>();
  private final LinkedHashMap<String, CachedResult> idempotencyCache = new LinkedHashMap<>();
  private ClusterSettings settings;
  private long zxid;
  private long timeMs;
  private long term;
  private int level;
  private boolean isTransaction;
  private Access access = Access.UNSET;
  private final TreeSet<String> versionConditions = new TreeSet<>();
  private final TreeMap<String, List<Acl.Entry>> policies = new TreeMap<>();
  private List<String> events = new ArrayList<>();
  private boolean changed;
  private Submission.Author author = Submission.Author.ANYONE;

  NaiveModel(ClusterSettings settings) {
    this.settings = settings;
    for (String path : List.of("/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota")) {
      var node = new Node();
      node.data = new byte[0];
      nodes.put(path, node);
    }
    node("/zookeeper/config").aversion = -1;
    node("/zookeeper/config").acl = List.of(new Acl.Entry(1, "world", "anyone"));
  }

  /** Returns the watch events of the last command, in order. */
  List<String> events() {
    return events;
  }

  String apply(Submission submission, LeaderStamp stamp) {
    boolean clockCorrected = level >= 1 && stamp.timeMs() < timeMs - 60_000;
    timeMs = clockCorrected ? stamp.timeMs() : Math.max(timeMs, stamp.timeMs());
    events = new ArrayList<>();
    author = submission.author();
    Submission.IdempotencyKey key = submission.idempotencyKey();
    if (key == null) {
      return run(submission);
    }
    String name = key.scope() + " " + key.key();
    CachedResult cached = idempotencyCache.get(name);
    if (cached != null) {
      return cached.fingerprint.equals(key.fingerprint()) ? cached.result : "KEYREUSED at " + zxid;
    }
    ClusterSettings limits = settings;
    long keysInScope = keysIn(key.scope());
    boolean scopeOverQuota = level > 0 && exceedsFairShare(key.scope(), limits);
    boolean evictsFirst = level >= 11;
    if (evictsFirst) {
      if (!admitsAfterEviction(key.scope())) {
        return "KEYSFULL at " + zxid;
      }
    } else if (idempotencyCache.size() >= limits.maxKeys() || scopeOverQuota) {
      Optional<CachedResult> oldest = idempotencyCache.values().stream().findFirst();
      if ((oldest.isEmpty() || isBelowMinAge(oldest.get()))
          && !(level >= 8 && 64 * keysInScope < limits.maxKeys() && mayUseHeadroom())) {
        return "KEYSFULL at " + zxid;
      }
    }
    long zxidBefore = zxid;
    String result = run(submission);
    if (level >= 8
        && zxid == zxidBefore
        && !(submission.command() instanceof Command.OfCluster)
        && (result.contains("NOAUTH") || !mayWriteSomewhere())) {
      return result;
    }
    while (!evictsFirst
        && !idempotencyCache.isEmpty()
        && (idempotencyCache.size() >= limits.maxKeys()
            || (level >= 10 && exceedsFairShare(key.scope(), limits)))) {
      Map.Entry<String, CachedResult> oldest = idempotencyCache.entrySet().iterator().next();
      if (isBelowMinAge(oldest.getValue())) {
        break;
      }
      idempotencyCache.remove(oldest.getKey());
    }
    idempotencyCache.put(
        name, new CachedResult(key.fingerprint(), withoutReadData(result), timeMs));
    return result;
  }

  private boolean admitsAfterEviction(String scope) {
    int capacity = settings.maxKeys();
    while (keysIn(scope) >= 3L * (capacity - idempotencyCache.size())) {
      var oldest = idempotencyCache.entrySet().stream().findFirst();
      if (oldest.isEmpty() || isBelowMinAge(oldest.get().getValue())) {
        return author.identities().contains(Identity.SUPER)
            ? 64 * keysIn(scope) < capacity
            : mayUseHeadroom() && 8 * keysIn(scope) < capacity * 9 / 8 - idempotencyCache.size();
      }
      idempotencyCache.remove(oldest.get().getKey());
    }
    return true;
  }

  private long keysIn(String scope) {
    return idempotencyCache.keySet().stream().filter(each -> each.startsWith(scope + " ")).count();
  }

  private boolean exceedsFairShare(String scope, ClusterSettings limits) {
    return 4 * idempotencyCache.size() >= 3 * limits.maxKeys()
        && 64 * keysIn(scope) >= limits.maxKeys();
  }

  private boolean hasSeededTwin(Command.OpenSession open) {
    return level >= 9
        && (open.id() >> 45) == 255
        && sessions.entrySet().stream()
            .anyMatch(
                each ->
                    (each.getKey() >> 26) == (open.id() >> 26)
                        && each.getValue().password.equals(open.passwordHash()));
  }

  private boolean mayWriteSomewhere() {
    return Stream.concat(Stream.of("/"), policies.keySet().stream())
        .anyMatch(path -> policyAllows(Acl.ALL & ~Acl.READ, path));
  }

  private boolean mayUseHeadroom() {
    List<Identity> identities = author.identities();
    return identities.contains(Identity.SUPER)
        || (idempotencyCache.size() < settings.maxKeys() * 9 / 8
            && identities.stream().anyMatch(this::isNamed)
            && identities.stream()
                .noneMatch(each -> each.scheme().equals("digest") && !isNamed(each)));
  }

  private boolean isNamed(Identity identity) {
    return policies.values().stream()
        .flatMap(List::stream)
        .anyMatch(
            grant ->
                grant.scheme().equals(identity.scheme())
                    && (grant.scheme().equals("ip") || grant.id().equals(identity.id())));
  }

  private void rejectHiddenPaths(Command command) {
    if (command instanceof Command.Transaction transaction) {
      transaction.conditions().forEach(condition -> rejectIfHidden(condition.path()));
      rejectHiddenOps(true, transaction.then());
      rejectHiddenOps(false, transaction.otherwise());
    } else if (command instanceof Command.Multi multi) {
      rejectHiddenOps(true, multi.ops());
    } else {
      rejectIfHidden(command.path());
    }
  }

  private void rejectHiddenOps(boolean succeeded, List<Command.Op> ops) {
    for (int i = 0; i < ops.size(); i++) {
      try {
        rejectIfHidden(ops.get(i).path());
      } catch (Rejection rejection) {
        throw new Rejection(succeeded, i, ops.size(), rejection);
      }
    }
  }

  private void rejectIfHidden(@Nullable ZPath path) {
    if (access == Access.CLOSED
        && path != null
        && !policyAllows(Acl.ALL, path.toString())
        && !policyAllows(Acl.ALL, parent(path.toString()))) {
      throw new Rejection(ErrorCode.NOAUTH);
    }
  }

  private boolean isBelowMinAge(CachedResult cached) {
    return timeMs >= cached.timeMs && timeMs - cached.timeMs < settings.keyMinAgeMs();
  }

  /**
   * Strips the data of reads from a multi result, because the idempotency cache does not keep it.
   */
  private static String withoutReadData(String result) {
    return result.startsWith("multi")
        ? result.replaceAll("data \\[[^\\]]*\\]", "data null")
        : result;
  }

  private String run(Submission submission) {
    Map<String, Node> nodesBefore = new HashMap<>();
    nodes.forEach((path, node) -> nodesBefore.put(path, node.copy()));
    var sessionsBefore = new TreeMap<>(sessions);
    versionConditions.clear();
    isTransaction = !(CommandTraversal.unguarded(submission.command()) instanceof Command.Op);
    changed = false;
    zxid++;
    try {
      validateSession();
      rejectHiddenPaths(submission.command());
      String result = perform(submission.command());
      if (!changed) {
        zxid--;
      }
      return result + " at " + zxid;
    } catch (Rejection rejection) {
      nodes = nodesBefore;
      sessions = sessionsBefore;
      events = new ArrayList<>();
      zxid--;
      return rejection.getMessage() + " at " + zxid;
    }
  }

  private void validateSession() {
    if (author.sessionId() != 0) {
      ModelSession client = sessions.get(author.sessionId());
      if (client == null) {
        throw new Rejection(ErrorCode.SESSIONEXPIRED);
      }
      if (author.generation() != -1 && author.generation() != client.generation) {
        throw new Rejection(ErrorCode.SESSIONMOVED);
      }
    }
  }

  private String perform(Command command) {
    switch (command) {
      case Command.Op op -> {
        return perform(op);
      }
      case Command.Multi multi -> {
        return performMulti(true, multi.ops());
      }
      case Command.Transaction transaction -> {
        boolean holds = true;
        for (Command.Condition condition : transaction.conditions()) {
          String path = condition.path().toString();
          recordCondition(path, condition.precondition());
          boolean needsRead = !(condition.precondition() instanceof Precondition.CheckedAcl);
          if (needsRead && nodes.containsKey(path) && !isAllowed(1, path)) {
            throw new Rejection(ErrorCode.NOAUTH);
          }
          try {
            checkPrecondition(path, condition.precondition(), false);
          } catch (Rejection rejection) {
            holds = false;
          }
        }
        return performMulti(holds, holds ? transaction.then() : transaction.otherwise());
      }
      case Command.OpenSession open -> {
        if (open.id() == 0 || sessions.containsKey(open.id()) || hasSeededTwin(open)) {
          throw new Rejection(ErrorCode.SESSIONEXISTS);
        }
        return attachSession(open.id(), open.passwordHash(), open.timeoutMs(), open.member(), 1);
      }
      case Command.AttachSession attach -> {
        ModelSession client = sessions.get(attach.id());
        if (client == null || !client.password.equals(attach.passwordHash())) {
          throw new Rejection(ErrorCode.SESSIONEXPIRED);
        }
        int timeoutMs = attach.timeoutMs() == 0 ? client.timeoutMs : attach.timeoutMs();
        // An unchanged timeout is not clamped, even if the allowed range has changed since.
        if (attach.timeoutMs() == 0) {
          var reattached = new ModelSession();
          reattached.password = client.password;
          reattached.timeoutMs = timeoutMs;
          reattached.member = attach.member();
          reattached.generation = client.generation + 1;
          sessions.put(attach.id(), reattached);
          changed = true;
          return "session " + attach.id() + " " + timeoutMs + " " + reattached.generation;
        }
        return attachSession(
            attach.id(), client.password, timeoutMs, attach.member(), client.generation + 1);
      }
      case Command.CloseSession close -> {
        if (!sessions.containsKey(close.id())) {
          throw new Rejection(ErrorCode.SESSIONEXPIRED);
        }
        closeSession(close.id());
        return "done";
      }
      case Command.ExpireSession expire -> {
        ModelSession client = sessions.get(expire.id());
        if (client != null && client.generation == expire.generation() && term == expire.term()) {
          closeSession(expire.id());
        }
        return "done";
      }
      case Command.Reap reap -> {
        String path = reap.path().toString();
        Node node = nodes.get(path);
        if (node != null && children(path).isEmpty()) {
          boolean due =
              node.lifetime instanceof Lifetime.Container && node.childCreations > 0
                  || node.lifetime instanceof Lifetime.Ttl ttl && timeMs > node.mtime + ttl.ttlMs();
          if (due) {
            remove(path);
          }
        }
        return "done";
      }
      case Command.Configure configure -> {
        settings = configure.settings();
        if (settings.access() != Access.UNSET) {
          changed = settings.isClosed() != (access == Access.CLOSED);
          access = settings.access();
        }
        return "done";
      }
      case Command.NewTerm newTerm -> {
        term = Math.max(term, newTerm.term());
        return "done";
      }
      case Command.Fence fence -> {
        List<Long> nextBatch = nextBatches.getOrDefault(fence.member(), List.of(-1L, -1L));
        if (fence.boot() > nextBatch.get(0)
            || fence.boot() == nextBatch.get(0) && fence.next() > nextBatch.get(1)) {
          nextBatches.put(fence.member(), List.of(fence.boot(), fence.next()));
        }
        return "done";
      }
      case Command.SetPolicy set -> {
        requireAdmin(set.path().toString());
        policies.put(set.path().toString(), resolveAcl(set.grants().entries()));
        changed = true;
        return "done";
      }
      case Command.ChangeGrants change -> {
        requireAdmin(change.path().toString());
        policies.put(change.path().toString(), resolveAcl(changedGrants(change)));
        changed = true;
        return "done";
      }
      case Command.RemovePolicy remove -> {
        requireAdmin(remove.path().toString());
        if (policies.remove(remove.path().toString()) == null) {
          throw new Rejection(ErrorCode.NONODE);
        }
        changed = true;
        return "done";
      }
      case Command.RaiseLevel raise -> {
        level = Math.max(level, raise.level());
        return "done";
      }
      case Command.Audit audit -> {
        return "done";
      }
      // Locks, groups, barriers and queues have a separate model.
      default -> throw new IllegalArgumentException(command.toString());
    }
  }

  private String performMulti(boolean succeeded, List<Command.Op> ops) {
    var results = new ArrayList<String>();
    for (Command.Op op : ops) {
      try {
        results.add(perform(op));
      } catch (Rejection rejection) {
        throw new Rejection(succeeded, results.size(), ops.size(), rejection);
      }
    }
    return "multi " + succeeded + " " + results;
  }

  private String attachSession(
      long id, Bytes password, int timeoutMs, int member, long generation) {
    var client = new ModelSession();
    client.password = password;
    client.timeoutMs =
        Math.max(
            settings.minSessionTimeoutMs(), Math.min(settings.maxSessionTimeoutMs(), timeoutMs));
    client.member = member;
    client.generation = generation;
    sessions.put(id, client);
    changed = true;
    return "session " + id + " " + client.timeoutMs + " " + generation;
  }

  private void closeSession(long id) {
    for (String path : new TreeSet<>(nodes.keySet())) {
      if (node(path).lifetime instanceof Lifetime.Ephemeral e && e.sessionId() == id) {
        remove(path);
      }
    }
    sessions.remove(id);
    changed = true;
  }

  private String perform(Command.Op op) {
    switch (op) {
      case Command.Create c -> {
        return create(
            c.parent().toString(),
            c.name(),
            c.naming(),
            c.data(),
            c.contentType(),
            c.acl(),
            c.lifetime(),
            c.parents());
      }
      case Command.Put put -> {
        String path = put.path().toString();
        boolean mayCreate =
            put.precondition() instanceof Precondition.None
                || put.precondition() instanceof Precondition.Absent;
        if (!nodes.containsKey(path) && mayCreate) {
          return create(
              parent(path),
              path.substring(path.lastIndexOf('/') + 1),
              Command.Naming.EXACT,
              put.data(),
              put.contentType(),
              put.acl(),
              put.lifetime(),
              put.parents());
        }
        requireExists(path, put.precondition());
        if (isTransaction && put.precondition() instanceof Precondition.Present) {
          versionConditions.add(path);
        }
        boolean namesLifetime = put.lifetimeScope() == Command.LifetimeScope.ANY_ZNODE;
        if (!namesLifetime || put.precondition() instanceof Precondition.Absent) {
          return setValue(path, put.data(), put.contentType(), put.precondition(), put.acl());
        }
        return put.lifetime().equals(node(path).lifetime)
            ? setDataAndLifetime(path, put)
            : changeLifetime(path, put);
      }
      case Command.SetData s -> {
        return setValue(
            s.path().toString(), s.data(), s.contentType(), s.precondition(), defaultAcl());
      }
      case Command.Delete delete -> {
        String path = delete.path().toString();
        validateDelete(path, delete.precondition());
        if (!children(path).isEmpty()) {
          throw new Rejection(ErrorCode.NOTEMPTY);
        }
        remove(path);
        return "deleted " + path + " 1";
      }
      case Command.DeleteTree delete -> {
        String path = delete.path().toString();
        if (path.equals("/")) {
          throw new Rejection(ErrorCode.BADARGUMENTS);
        }
        validateDelete(path, delete.precondition());
        var subtree = new TreeSet<String>();
        for (String each : nodes.keySet()) {
          if (each.equals(path) || each.startsWith(path + "/")) {
            subtree.add(each);
          }
        }
        if (subtree.size() > settings.maxDeleteTree()) {
          throw new Rejection(ErrorCode.TOOLARGE);
        }
        for (String each : subtree) {
          if (!children(each).isEmpty() && !isAllowed(8, each)) {
            throw new Rejection(ErrorCode.NOAUTH);
          }
        }
        for (String each : subtree.descendingSet()) {
          if (!each.equals(path)) {
            events.add("DELETED " + each + " v" + node(each).version);
            nodes.remove(each);
          }
        }
        remove(path);
        return "deleted " + path + " " + subtree.size();
      }
      case Command.SetAcl setAcl -> {
        String path = setAcl.path().toString();
        List<Acl.Entry> acl = resolveAcl(setAcl.acl().entries());
        requireExists(path, setAcl.precondition());
        if (!isAllowed(16, path)) {
          throw new Rejection(ErrorCode.NOAUTH);
        }
        checkPrecondition(path, setAcl.precondition(), true);
        Node node = node(path);
        boolean restrictsContainer =
            level >= 9 && isRecipeContainer(path) && isOpen(node(path).acl) && !isOpen(acl);
        if (restrictsContainer && !author.equals(Submission.Author.CLUSTER)) {
          node(path).lifetime = Lifetime.PERSISTENT;
        }
        node.acl = acl;
        node.aversion++;
        changed = true;
        events.add("ACL " + path + " v" + node.version);
        if (setAcl.recursive()) {
          restrictBelow(path, new Acl(acl));
        }
        return "updated " + path + " " + stat(path);
      }
      case Command.Check check -> {
        String path = check.path().toString();
        requireExists(path, Precondition.NONE);
        if (!isAllowed(1, path)) {
          throw new Rejection(ErrorCode.NOAUTH);
        }
        checkPrecondition(path, new Precondition.Version(check.version()), false);
        recordCondition(path, new Precondition.Version(check.version()));
        return "checked " + path;
      }
      case Command.Done done -> throw new IllegalArgumentException(done.toString());
      case Command.Count count -> throw new IllegalArgumentException(count.toString());
      case Command.SetLifetime set -> throw new IllegalArgumentException(set.toString());
      case Command.Advance advance -> throw new IllegalArgumentException(advance.toString());
      case Command.Sequence sequence -> {
        String path = sequence.path().toString();
        requireExists(path, Precondition.NONE);
        Node node = node(path);
        boolean isNew = node.czxid == zxid;
        if (!isNew && !isAllowed(4, path)) {
          throw new Rejection(ErrorCode.NOAUTH);
        }
        if (sequence.next() < 0 || !isNew && sequence.next() > 1_000_000_000) {
          throw new Rejection(ErrorCode.BADARGUMENTS);
        }
        int previous = node.childCreations;
        if (previous < sequence.next()) {
          node.childCreations = sequence.next();
          changed = true;
          events.add("ACL " + path + " v" + node.version);
        }
        return "counted " + previous + " to " + node.childCreations;
      }
      case Command.Read read -> {
        String path = read.path().toString();
        requireExists(path, Precondition.NONE);
        if (!isAllowed(1, path)) {
          throw new Rejection(ErrorCode.NOAUTH);
        }
        Node node = node(path);
        return "found " + path + " " + content(node.data, node.contentType) + " " + stat(path);
      }
    }
  }

  private String create(
      String parent,
      String name,
      Command.Naming naming,
      @Nullable Bytes data,
      @Nullable String contentType,
      Acl acl,
      Lifetime lifetime,
      Command.Parents parents) {
    if (data != null && data.size() > settings.maxDataBytes()) {
      throw new Rejection(ErrorCode.TOOLARGE);
    }
    if (lifetime instanceof Lifetime.Ephemeral e
        && (author.sessionId() == 0 || e.sessionId() != author.sessionId())) {
      throw new Rejection(ErrorCode.BADARGUMENTS);
    }
    List<Acl.Entry> resolved =
        acl.isUnspecified() ? inheritedAcl(parent) : resolveAcl(acl.entries());
    if (parents != Command.Parents.REQUIRED && !nodes.containsKey(parent)) {
      create(
          parent(parent),
          parent.substring(parent.lastIndexOf('/') + 1),
          Command.Naming.EXACT,
          Bytes.EMPTY,
          null,
          switch (parents) {
            case OWNED -> new Acl(List.of(new Acl.Entry(31, "auth", "")));
            case PROTECTIVE ->
                isOpen(folderAcl(parent)) ? protectiveAcl(resolved) : new Acl(folderAcl(parent));
            case OPEN -> Acl.OPEN;
            default -> new Acl(folderAcl(parent));
          },
          Lifetime.PERSISTENT,
          parents == Command.Parents.PROTECTIVE ? Command.Parents.CREATED : parents);
    }
    requireExists(parent, Precondition.NONE);
    if (!isAllowed(4, parent)) {
      throw new Rejection(ErrorCode.NOAUTH);
    }
    Node parentNode = node(parent);
    String fullName =
        naming == Command.Naming.SEQUENTIAL
            ? name
                + ("0000000000" + parentNode.childCreations)
                    .substring(("" + parentNode.childCreations).length())
            : name;
    if (fullName.contains("/") || fullName.equals(".") || fullName.equals("..")) {
      throw new Rejection(ErrorCode.BADARGUMENTS);
    }
    String path = (parent.equals("/") ? "" : parent) + "/" + fullName;
    if (fullName.isEmpty() && !parent.equals("/")) {
      throw new Rejection(ErrorCode.BADARGUMENTS);
    }
    if (nodes.containsKey(path)) {
      throw new Rejection(ErrorCode.NODEEXISTS);
    }
    if (parentNode.lifetime instanceof Lifetime.Ephemeral) {
      throw new Rejection(ErrorCode.NOCHILDRENFOREPHEMERALS);
    }
    var node = new Node();
    node.data = data == null ? null : data.toArray();
    node.contentType = contentType;
    node.acl = resolved;
    node.lifetime = lifetime;
    node.czxid = zxid;
    node.mzxid = zxid;
    node.pzxid = zxid;
    node.ctime = timeMs;
    node.mtime = timeMs;
    nodes.put(path, node);
    parentNode.childCreations++;
    parentNode.pzxid = zxid;
    changed = true;
    events.add("CREATED " + path + " v0");
    events.add("CHILDREN " + parent + " v" + cversion(parent));
    if (!isOpen(resolved)) {
      restrictEnclosing(path);
    }
    boolean isKazooLock = fullName.matches(".{32}__r?lock__.*");
    if (isKazooLock && claimsApply() && (isRecipeContainer(parent) || isUnwritten(parent))) {
      storeAcl(parent, parentNode.acl);
      parentNode.contentType = MARKER;
    }
    return "created " + path + " " + stat(path);
  }

  /**
   * Returns the ACL of a missing parent or a container below {@code path}, which may be missing.
   */
  private List<Acl.Entry> folderAcl(String path) {
    if (level < 12 || !claimsApply()) {
      return Acl.OPEN.entries();
    }
    if (!nodes.containsKey(path)
        || (isContainerOfRecipe(path) && new Acl(node(path).acl).allows(4, List.of()))) {
      return folderAcl(parent(path));
    }
    var acl = new ArrayList<>(node(path).acl);
    if (new Acl(acl).allows(1, List.of()) && (level < 13 || new Acl(acl).allows(4, List.of()))) {
      return Acl.OPEN.entries();
    }
    return acl;
  }

  /** Returns the ACL of a new value below {@code path}, which may be missing. */
  private List<Acl.Entry> inheritedAcl(String path) {
    var folder = new Acl(folderAcl(path));
    if (!folder.allows(4, author.identities())) {
      return folder.entries();
    }
    int gained =
        (folder.allows(1, author.identities()) ? 0 : 1)
            + (folder.allows(2, author.identities()) ? 0 : 2);
    var acl = new ArrayList<>(folder.entries());
    author.identities().stream()
        .filter(each -> gained != 0 && each.scheme().matches("digest|x509"))
        .distinct()
        .forEach(each -> acl.add(new Acl.Entry(gained, each.scheme(), each.id())));
    return acl;
  }

  private boolean isContainerOfRecipe(String path) {
    return MARKER.equals(node(path).contentType) || isCuratorContainer(path);
  }

  private boolean claimsApply() {
    return level >= 10 && !author.equals(Submission.Author.CLUSTER);
  }

  private Acl defaultAcl() {
    boolean isCreator =
        author.defaultAcl() == Submission.DefaultAcl.CREATOR
            && author.identities().stream().anyMatch(each -> each.scheme().matches("digest|x509"));
    return isCreator ? Acl.CREATOR : author.generation() == -1 ? Acl.UNSPECIFIED : Acl.OPEN;
  }

  private static boolean isOpen(List<Acl.Entry> acl) {
    return acl.contains(new Acl.Entry(31, "world", "anyone"));
  }

  private boolean isEmpty(String path) {
    return stat(path).dataLength() == 0;
  }

  private boolean isRecipeContainer(String path) {
    return node(path).lifetime instanceof Lifetime.Container
        && MARKER.equals(node(path).contentType);
  }

  private boolean isUnwritten(String path) {
    Node node = node(path);
    return node.lifetime instanceof Lifetime.Container
        && node.version == 0
        && node.contentType == null
        && isEmpty(path);
  }

  private boolean isCuratorContainer(String path) {
    return claimsApply()
        && isUnwritten(path)
        && author.generation() == -1
        && children(path).stream()
            .filter(child -> node(child).lifetime instanceof Lifetime.Ephemeral)
            .anyMatch(child -> child.matches(".*(lock-|__lock__)\\d{10}"));
  }

  private boolean restricts(Acl acl, String path) {
    if (!claimsApply() || !isEmpty(path) || !isOpen(node(path).acl) || !isContainerOfRecipe(path)) {
      return false;
    }
    return acl.isUnspecified()
        ? !isOpen(inheritedAcl(parent(path)))
        : !isOpen(acl.entries()) && (isAllowed(16, path) || isAllowed(4, parent(path)));
  }

  private List<Acl.Entry> claimedAcl(Acl acl, String path) {
    if (acl.isUnspecified()) {
      return inheritedAcl(parent(path));
    }
    var entries = new ArrayList<>(resolveAcl(acl.entries()));
    if (entries.stream()
        .noneMatch(each -> each.scheme().equals("world") && (each.perms() & 4) != 0)) {
      entries.add(new Acl.Entry(4, "world", "anyone"));
    }
    return entries;
  }

  private void restrictEnclosing(String path) {
    for (String at = parent(path);
        node(at).czxid != zxid && restricts(defaultAcl(), at);
        at = parent(at)) {
      Acl acl = defaultAcl();
      storeAcl(at, acl.isUnspecified() ? folderAcl(parent(at)) : claimedAcl(acl, at));
    }
  }

  private void storeAcl(String path, List<Acl.Entry> acl) {
    Node node = node(path);
    node.acl = acl;
    node.aversion++;
    if (node.lifetime instanceof Lifetime.Container) {
      node.lifetime = Lifetime.PERSISTENT;
    }
    events.add("ACL " + path + " v" + node.version);
  }

  /** Writes data without naming a lifetime. */
  private String setValue(
      String path,
      @Nullable Bytes data,
      @Nullable String type,
      Precondition precondition,
      Acl acl) {
    requireWritable(path, data, precondition);
    boolean isCuratorContainer = isCuratorContainer(path);
    restrict(path, acl);
    boolean isRecipeContainer =
        level >= 9 && !author.equals(Submission.Author.CLUSTER) && isRecipeContainer(path);
    boolean isValue = data != null && data.size() > 0;
    if (isValue && (isRecipeContainer || isCuratorContainer)) {
      node(path).lifetime = Lifetime.PERSISTENT;
    }
    boolean isKeptForKazoo =
        claimsApply()
            && node(path).lifetime.equals(Lifetime.PERSISTENT)
            && MARKER.equals(node(path).contentType)
            && isEmpty(path)
            && isOpen(node(path).acl);
    boolean isMarked =
        isRecipeContainer
            || isKeptForKazoo
            || (isCuratorContainer && node(path).lifetime instanceof Lifetime.Container);
    return store(path, data, isMarked && !isValue ? MARKER : type);
  }

  private String setDataAndLifetime(String path, Command.Put put) {
    requireWritable(path, put.data(), put.precondition());
    restrict(path, put.acl());
    node(path).lifetime = put.lifetime();
    return store(path, put.data(), put.contentType());
  }

  private void restrict(String path, Acl acl) {
    if (restricts(acl, path)) {
      storeAcl(path, claimedAcl(acl, path));
      restrictEnclosing(path);
    }
  }

  private String changeLifetime(String path, Command.Put put) {
    Node old = node(path);
    if (old.lifetime instanceof Lifetime.Ttl before && put.lifetime() instanceof Lifetime.Ttl ttl) {
      if (ttl.ttlMs() < before.ttlMs()) {
        validateDelete(path, Precondition.NONE);
      }
      return setDataAndLifetime(path, put);
    }
    validateDelete(path, put.precondition());
    if (!isAllowed(2, path)) {
      throw new Rejection(ErrorCode.NOAUTH);
    }
    if (!children(path).isEmpty()) {
      if (level < 8 || put.lifetime() instanceof Lifetime.Ephemeral) {
        throw new Rejection(ErrorCode.NOTEMPTY);
      }
      if (!isAllowed(4, parent(path))) {
        throw new Rejection(ErrorCode.NOAUTH);
      }
      return setDataAndLifetime(path, put);
    }
    List<Acl.Entry> acl = restricts(put.acl(), path) ? claimedAcl(put.acl(), path) : old.acl;
    remove(path);
    create(
        parent(path),
        path.substring(path.lastIndexOf('/') + 1),
        Command.Naming.EXACT,
        put.data(),
        put.contentType(),
        new Acl(acl),
        put.lifetime(),
        Command.Parents.REQUIRED);
    recordCondition(path, put.precondition());
    if (level >= 8 && versionConditions.contains(path)) {
      node(path).version = old.version + 1;
      events.set(
          events.lastIndexOf("CREATED " + path + " v0"),
          "CREATED " + path + " v" + node(path).version);
    }
    return "updated " + path + " " + stat(path);
  }

  private void recordCondition(String path, Precondition precondition) {
    if (precondition instanceof Precondition.Version(int version) && version != -1) {
      versionConditions.add(path);
    }
  }

  private void requireWritable(String path, @Nullable Bytes data, Precondition precondition) {
    recordCondition(path, precondition);
    if (data != null && data.size() > settings.maxDataBytes()) {
      throw new Rejection(ErrorCode.TOOLARGE);
    }
    requireExists(path, precondition);
    if (!isAllowed(2, path)) {
      throw new Rejection(ErrorCode.NOAUTH);
    }
    checkPrecondition(path, precondition, false);
  }

  private String store(String path, @Nullable Bytes data, @Nullable String contentType) {
    Node node = node(path);
    node.data = data == null ? null : data.toArray();
    node.contentType = contentType;
    node.version++;
    node.mzxid = zxid;
    node.mtime = timeMs;
    changed = true;
    events.add("CHANGED " + path + " v" + node.version);
    return "updated " + path + " " + stat(path);
  }

  private void validateDelete(String path, Precondition precondition) {
    if (path.equals("/")
        || path.equals("/zookeeper")
        || path.equals("/zookeeper/config")
        || path.equals("/zookeeper/quota")) {
      throw new Rejection(ErrorCode.BADARGUMENTS);
    }
    requireExists(parent(path), precondition);
    if (!isAllowed(8, parent(path))) {
      throw new Rejection(ErrorCode.NOAUTH);
    }
    requireExists(path, precondition);
    checkPrecondition(path, precondition, false);
  }

  private void restrictBelow(String root, Acl limit) {
    var below = new TreeSet<String>();
    nodes.keySet().stream().filter(path -> path.startsWith(root + "/")).forEach(below::add);
    if (below.size() + 1 > settings.maxDeleteTree()) {
      throw new Rejection(ErrorCode.TOOLARGE);
    }
    for (String path : below.descendingSet()) {
      Node node = node(path);
      if (!new Acl(node.acl).isWithin(limit)) {
        if (!isAllowed(16, path)) {
          throw new Rejection(ErrorCode.NOAUTH);
        }
        node.acl = new Acl(node.acl).intersect(limit).entries();
        node.aversion++;
        events.add("ACL " + path + " v" + node.version);
      }
    }
  }

  private void remove(String path) {
    String parent = parent(path);
    int version = node(path).version;
    nodes.remove(path);
    node(parent).pzxid = zxid;
    changed = true;
    events.add("DELETED " + path + " v" + version);
    events.add("CHILDREN " + parent + " v" + cversion(parent));
  }

  /**
   * Throws NONODE if the znode is missing, as a failed precondition if the precondition requires
   * the znode.
   */
  private void requireExists(String path, Precondition precondition) {
    if (!nodes.containsKey(path)) {
      throw new Rejection(
          ErrorCode.NONODE,
          precondition instanceof Precondition.OneOf
              || precondition instanceof Precondition.Present);
    }
  }

  private Acl protectiveAcl(List<Acl.Entry> child) {
    var acl = new ArrayList<>(List.of(new Acl.Entry(7, "world", "anyone")));
    try {
      acl.addAll(resolveAcl(Acl.CREATOR.entries()));
    } catch (Rejection anonymous) {
      // The owners then come only from the child's ACL.
    }
    for (int perms : List.of(2 | 8 | 16, 1)) {
      for (Acl.Entry entry : child) {
        if (!entry.scheme().equals("world") && (entry.perms() & perms) != 0) {
          acl.add(new Acl.Entry(31, entry.scheme(), entry.id()));
        }
      }
      if (acl.size() > 1) {
        acl.replaceAll(
            entry ->
                acl.stream().anyMatch(other -> isMaskedFor(entry, other, child))
                    ? new Acl.Entry(entry.perms() & ~16, entry.scheme(), entry.id())
                    : entry);
        return new Acl(acl);
      }
    }
    return Acl.OPEN;
  }

  /** Whether {@code other} has a password hash that {@code viewer} cannot see in {@code child}. */
  private static boolean isMaskedFor(Acl.Entry viewer, Acl.Entry other, List<Acl.Entry> child) {
    boolean isAdmin =
        child.stream()
            .filter(each -> (each.perms() & 16) != 0)
            .anyMatch(each -> each.scheme().equals("world") || hasSameIdentity(each, viewer));
    return other.scheme().equals("digest")
        && !hasSameIdentity(viewer, other)
        && !(isAdmin && child.stream().anyMatch(each -> hasSameIdentity(each, other)));
  }

  private static boolean hasSameIdentity(Acl.Entry first, Acl.Entry second) {
    return first.scheme().equals(second.scheme()) && first.id().equals(second.id());
  }

  private void checkPrecondition(String path, Precondition precondition, boolean acl) {
    Node node = nodes.get(path);
    switch (precondition) {
      case Precondition.None none -> {}
      case Precondition.Absent absent -> {
        if (node != null) {
          throw new Rejection(ErrorCode.NODEEXISTS, true);
        }
      }
      case Precondition.Present present -> requireExists(path, precondition);
      case Precondition.OneOf oneOf -> {
        requireExists(path, precondition);
        Node existing = node(path);
        String etag =
            acl
                ? String.format("a%d-0x%x", existing.aversion, existing.czxid)
                : String.format("0x%x", existing.mzxid);
        boolean matchesCompound =
            level >= 9
                && !acl
                && ((existing.pzxid == existing.mzxid && oneOf.etags().contains(etag + ".children"))
                    || oneOf
                        .etags()
                        .contains(
                            String.format(
                                "%s+a%d-0x%x+%d",
                                etag, existing.aversion, existing.czxid, existing.childCreations)));
        if (!oneOf.etags().contains(etag) && !matchesCompound) {
          throw new Rejection(ErrorCode.BADVERSION, true);
        }
      }
      case Precondition.Holding holding -> throw new IllegalArgumentException(holding.toString());
      case Precondition.CheckedPolicy policy ->
          throw new IllegalArgumentException(policy.toString());
      case Precondition.CheckedAcl checked -> {
        if (node != null
            && !node.acl.equals(checked.requested().entries())
            && !checked.etag().equals(String.format("a%d-0x%x", node.aversion, node.czxid))
            && !checked.etag().equals(String.format("0x%x", node.mzxid))) {
          throw new Rejection(ErrorCode.CONFLICT);
        }
      }
      case Precondition.Version version -> {
        requireExists(path, precondition);
        int actual = acl ? node(path).aversion : node(path).version;
        if (version.version() != -1 && version.version() != actual) {
          throw new Rejection(ErrorCode.BADVERSION, true);
        }
      }
    }
  }

  private void requireAdmin(String path) {
    if (level == 0) {
      throw new Rejection(ErrorCode.UNIMPLEMENTED);
    }
    String ancestor = path;
    while (!nodes.containsKey(ancestor)) {
      ancestor = parent(ancestor);
    }
    if (!isAllowed(Acl.ADMIN, node(ancestor).acl) || !policyAllows(Acl.ADMIN, path)) {
      throw new Rejection(ErrorCode.NOAUTH);
    }
  }

  private List<Acl.Entry> changedGrants(Command.ChangeGrants change) {
    String nearest = change.path().toString();
    while (!policies.containsKey(nearest) && !nearest.equals("/")) {
      nearest = parent(nearest);
    }
    var grants = new ArrayList<>(policies.getOrDefault(nearest, List.of()));
    if (!change.revoked().entries().stream().allMatch(new Acl(grants)::hasGranteeOf)) {
      throw new Rejection(ErrorCode.NONODE);
    }
    var nobody = new Acl.Entry(0, "world", "anyone");
    grants.remove(nobody);
    grants.removeIf(change.revoked()::hasGranteeOf);
    for (Acl.Entry added : change.added().entries()) {
      List<Acl.Entry> old = grants.stream().filter(new Acl(List.of(added))::hasGranteeOf).toList();
      grants.removeAll(old);
      int perms = old.stream().mapToInt(Acl.Entry::perms).reduce(added.perms(), (a, b) -> a | b);
      grants.add(new Acl.Entry(perms, added.scheme(), added.id()));
    }
    return grants.isEmpty() ? List.of(nobody) : grants;
  }

  private boolean policyAllows(int perm, String path) {
    for (String ancestor = path; ; ancestor = parent(ancestor)) {
      List<Acl.Entry> grants = policies.get(ancestor);
      if (grants != null) {
        return isAllowed(perm, grants);
      }
      if (ancestor.equals("/")) {
        return access != Access.CLOSED || author.identities().contains(Identity.SUPER);
      }
    }
  }

  private boolean isAllowed(int perm, String path) {
    return isAllowed(perm, node(path).acl) && policyAllows(perm, path);
  }

  private boolean isAllowed(int perm, List<Acl.Entry> entries) {
    for (Identity identity : author.identities()) {
      if (identity.scheme().equals("super")) {
        return true;
      }
    }
    for (Acl.Entry entry : entries) {
      if ((entry.perms() & perm) == 0) {
        continue;
      }
      if (entry.scheme().equals("world")) {
        return true;
      }
      for (Identity identity : author.identities()) {
        boolean matches =
            entry.scheme().equals(identity.scheme())
                && (entry.id().equals(identity.id())
                    || entry.id().equals("10.0.0.0/8") && identity.id().startsWith("10."));
        if (matches) {
          return true;
        }
      }
    }
    return false;
  }

  private List<Acl.Entry> resolveAcl(List<Acl.Entry> entries) {
    var resolved = new LinkedHashSet<Acl.Entry>();
    for (Acl.Entry entry : entries) {
      if (entry.perms() < 0 || entry.perms() > 31) {
        throw new Rejection(ErrorCode.INVALIDACL);
      }
      if (entry.scheme().equals("auth")) {
        boolean found = false;
        for (Identity identity : author.identities()) {
          if (identity.scheme().equals("digest") || identity.scheme().equals("x509")) {
            resolved.add(new Acl.Entry(entry.perms(), identity.scheme(), identity.id()));
            found = true;
          }
        }
        if (!found) {
          throw new Rejection(ErrorCode.INVALIDACL);
        }
      } else if (entry.scheme().equals("world") && !entry.id().equals("anyone")) {
        throw new Rejection(ErrorCode.INVALIDACL);
      } else {
        resolved.add(entry);
      }
    }
    if (resolved.isEmpty()) {
      throw new Rejection(ErrorCode.INVALIDACL);
    }
    return List.copyOf(resolved);
  }

  private Node node(String path) {
    return Objects.requireNonNull(nodes.get(path), path);
  }

  private static String parent(String path) {
    int slash = path.lastIndexOf('/');
    return slash == 0 ? "/" : path.substring(0, slash);
  }

  private List<String> children(String path) {
    var children = new ArrayList<String>();
    for (String each : nodes.keySet()) {
      if (!each.equals("/") && parent(each).equals(path)) {
        children.add(each);
      }
    }
    return children;
  }

  private int cversion(String path) {
    return node(path).childCreations * 2 - children(path).size();
  }

  private Stat stat(String path) {
    Node node = node(path);
    return new Stat(
        node.czxid,
        node.mzxid,
        node.ctime,
        node.mtime,
        node.version,
        cversion(path),
        node.aversion,
        node.lifetime instanceof Lifetime.Ephemeral e ? e.sessionId() : 0,
        node.data == null ? 0 : node.data.length,
        children(path).size(),
        node.pzxid);
  }

  private static String content(byte @Nullable [] data, @Nullable String contentType) {
    return "data " + Arrays.toString(data) + " type " + contentType;
  }

  /** Describes the state of the model, one line per item. */
  List<String> describe() {
    var lines = new ArrayList<String>();
    lines.add("zxid " + zxid + " time " + timeMs + " term " + term + " level " + level);
    for (String path : new TreeSet<>(nodes.keySet())) {
      Node node = node(path);
      lines.add(
          String.join(
              " ",
              path,
              stat(path).toString(),
              node.acl.toString(),
              node.lifetime.toString(),
              content(node.data, node.contentType),
              new TreeSet<>(children(path)).toString()));
    }
    sessions.forEach(
        (id, client) ->
            lines.add(
                "session "
                    + id
                    + " "
                    + client.timeoutMs
                    + " at "
                    + client.member
                    + " generation "
                    + client.generation));
    nextBatches.forEach((member, nextBatch) -> lines.add("batches " + member + " " + nextBatch));
    lines.add("keys " + idempotencyCache.keySet());
    policies.forEach((path, grants) -> lines.add("policy " + path + " " + grants));
    return lines;
  }

  /** Describes a real state in the format of {@link #describe()}. */
  static List<String> describe(State state) {
    var lines = new ArrayList<String>();
    lines.add(
        "zxid "
            + state.zxid()
            + " time "
            + state.timeMs()
            + " term "
            + state.term()
            + " level "
            + state.level());
    var byPath = new TreeMap<String, String>();
    state
        .tree()
        .forEach(
            (path, node) -> {
              var children = new ArrayList<String>();
              for (var each = state.tree().children(path); each.next(); ) {
                ZPath child = path.child(each.name());
                if (state.find(child) == each.node()) {
                  children.add(child.toString());
                }
              }
              byPath.put(
                  path.toString(),
                  String.join(
                      " ",
                      path.toString(),
                      node.stat().toString(),
                      node.acl().entries().toString(),
                      node.lifetime().toString(),
                      content(
                          node.data().map(Bytes::toArray).orElse(null),
                          node.contentType().orElse(null)),
                      children.toString()));
            });
    lines.addAll(byPath.values());
    for (var each = state.sessions().cursor(); each.next(); ) {
      Session session = each.value();
      lines.add(
          "session "
              + session.id()
              + " "
              + session.timeoutMs()
              + " at "
              + session.member()
              + " generation "
              + session.generation());
    }
    for (var each = state.nextBatches().cursor(); each.next(); ) {
      lines.add("batches " + each.key() + " " + List.of(each.value().boot(), each.value().next()));
    }
    var keys = new ArrayList<String>();
    for (var each = state.idempotencyCache().results().byAge().cursor(); each.next(); ) {
      keys.add(each.value().key().scope() + " " + each.value().key().key());
    }
    lines.add("keys " + keys);
    state.policies().all().stream()
        .sorted(Comparator.comparing(Policies.Policy::path))
        .forEach(each -> lines.add("policy " + each.path() + " " + each.grants().entries()));
    return lines;
  }

  /** Formats a result of the real state machine like a result of the model. */
  static String format(ApplyResult result) {
    return format(result.outcome()) + " at " + result.zxid();
  }

  private static String format(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Rejected rejection ->
          rejection.code() + (rejection.precondition() ? " of a precondition" : "");
      case Outcome.Created created -> "created " + created.path() + " " + created.stat();
      case Outcome.Updated updated -> "updated " + updated.path() + " " + updated.stat();
      case Outcome.Deleted deleted -> "deleted " + deleted.path() + " " + deleted.count();
      case Outcome.Checked checked -> "checked " + checked.path();
      case Outcome.Found found ->
          "found "
              + found.path()
              + " "
              + content(
                  Optional.ofNullable(found.data()).map(Bytes::toArray).orElse(null),
                  found.contentType())
              + " "
              + found.stat();
      case Outcome.MultiResult multi ->
          "multi "
              + multi.succeeded()
              + " "
              + multi.results().stream().map(NaiveModel::format).toList();
      case Outcome.MultiRejected rejection ->
          "rejected "
              + rejection.succeeded()
              + " "
              + rejection.failedIndex()
              + " of "
              + rejection.count()
              + " "
              + format(rejection.rejection());
      case Outcome.SessionAttached session ->
          "session " + session.id() + " " + session.timeoutMs() + " " + session.generation();
      case Outcome.OfKeys keys -> "keys " + keys.outcome();
      case Outcome.Counted counted -> "counted " + counted.previous() + " to " + counted.value();
      case Outcome.Done done -> "done";
    };
  }
}
