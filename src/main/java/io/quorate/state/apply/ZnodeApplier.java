package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.LockNode;
import io.quorate.state.MirroredTree;
import io.quorate.state.Outcome;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Precondition;
import io.quorate.state.ProtectiveAcl;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.apply.AclInheritance.Role;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies operations on single znodes and subtrees.
 *
 * <p>Checks run in the same order as in ZooKeeper's {@code PrepRequestProcessor}.
 */
final class ZnodeApplier {
  /**
   * Every tree key holds a full path, so the cost of a chain of znodes is quadratic in its depth.
   */
  private static final int MAX_DEPTH = 500;

  /** Half of an HTTP request's head, so that every znode has a URL that a member accepts. */
  private static final int MAX_URL_PATH_BYTES = 16 << 10;

  private static final int MAX_NEW_PARENTS = 100;
  private static final ZPath ZOOKEEPER = ZPath.of("/zookeeper");
  private static final List<ZPath> UNDELETABLE =
      List.of(ZPath.ROOT, ZOOKEEPER, ZOOKEEPER.child("quota"), ZOOKEEPER.child("config"));

  private final CommandContext context;
  private final PreconditionChecker preconditions;
  private final RecipeContainers containers;
  private final AclInheritance inheritance;
  private final ContainerClaims claims;

  ZnodeApplier(CommandContext context, PreconditionChecker preconditions) {
    this.context = context;
    this.preconditions = preconditions;
    this.containers = new RecipeContainers(context, preconditions);
    this.inheritance = new AclInheritance(context, containers);
    this.claims = new ContainerClaims(context, containers, inheritance);
  }

  /** Returns the unresolved ACL of a write that names none. */
  Acl defaultAcl() {
    return claims.defaultAcl();
  }

  /** See {@link ContainerClaims#claimForQueue}. */
  @Nullable Rejected claimForQueue(ZPath path, Znode node) {
    return claims.claimForQueue(path, node);
  }

  /** Returns the content type for the last grant of the periodic lock at {@code path}. */
  @Nullable String lastGrantType(ZPath path, Znode lock) {
    return containers.isContainer(path, lock) ? RecipeZnodes.MARKER : null;
  }

  Outcome apply(Command.OfZnode command) {
    return switch (command) {
      case Command.Create create -> create(create);
      case Command.Put put -> put(put);
      case Command.SetData set -> setData(set);
      case Command.Delete delete -> delete(delete);
      case Command.DeleteTree delete -> deleteTree(delete);
      case Command.SetAcl set -> setAcl(set);
      case Command.Check check -> check(check);
      case Command.Read read -> read(read.path());
      case Command.Advance advance -> advance(advance);
      case Command.Sequence sequence -> setNextSequence(sequence);
    };
  }

  Outcome create(Command.Create create) {
    return create(create, Role.VALUE, 0);
  }

  private Outcome create(Command.Create create, Role role, int version) {
    ZPath requested = create.path();
    if (requested.equals(MirroredTree.MIRROR)
        && context.level() >= FormatLevel.MIRROR
        && !context.author().identities().contains(Identity.SUPER)) {
      return Rejections.noAuth(requested, "create");
    }
    Rejected rejection = validateNew(requested, create.data(), create.lifetime());
    if (rejection != null) {
      return rejection;
    }
    ZPath parentPath = create.parent();
    List<Acl.Entry> acl =
        create.acl().isUnspecified()
            ? inheritance.ofChild(parentPath, role).entries()
            : context.resolveAcl(create.acl());
    if (acl.isEmpty()) {
      return Rejections.invalidAcl(requested, create.acl(), context.level());
    }
    rejection = createParents(create, acl);
    if (rejection != null) {
      return rejection;
    }
    Znode parent = context.find(parentPath);
    if (parent == null) {
      return Rejections.noNode(parentPath);
    }
    if (!context.isAllowed(Acl.CREATE, parentPath, parent)) {
      return Rejections.noAuth(parentPath, "create children of");
    }
    ZPath path;
    try {
      path = parentPath.child(name(create, parent));
    } catch (IllegalPathException e) {
      return Rejected.of(ErrorCode.BADARGUMENTS, parentPath, String.valueOf(e.getMessage()));
    }
    rejection = validateTarget(path, parent, create.data());
    if (rejection != null) {
      return rejection;
    }
    ZPath quotaPath = ZooKeeperQuotas.trackedPath(path);
    Bytes usage = quotaPath == null ? null : context.measureQuotaUsage(quotaPath);
    Rejected overBudget = context.checkBudget();
    if (overBudget != null) {
      return overBudget;
    }
    Znode node =
        Znode.create(
                create.data(),
                create.contentType(),
                internAcl(acl, parent),
                create.lifetime(),
                context.zxid(),
                context.timeMs())
            .withVersion(version);
    context.insert(path, node, parentPath, parent);
    if (usage != null) {
      context.setDataSilently(path, node, usage);
    }
    claims.onCreated(path, node);
    containers.onCreated(path, parent);
    return new Outcome.Created(path, node.stat());
  }

  /**
   * @param acl the resolved ACL of the new znode
   */
  private @Nullable Rejected createParents(Command.Create create, List<Acl.Entry> acl) {
    ZPath parent = create.parent();
    return switch (create.parents()) {
      case REQUIRED -> null;
      case CREATED -> createMissing(parent, Lifetime.PERSISTENT, Acl.UNSPECIFIED, null);
      case OPEN -> createMissing(parent, Lifetime.PERSISTENT, Acl.OPEN, null);
      case OWNED -> createMissing(parent, Lifetime.PERSISTENT, Acl.CREATOR, null);
      case PROTECTIVE -> context.contains(parent) ? null : createProtective(parent, acl);
    };
  }

  private @Nullable Rejected createProtective(ZPath folder, List<Acl.Entry> childAcl) {
    if (!inheritance.ofChild(folder.parent(), Role.PARENT).equals(Acl.OPEN)) {
      return createMissing(folder, Lifetime.PERSISTENT, Acl.UNSPECIFIED, null);
    }
    Rejected rejection = createMissing(folder.parent(), Lifetime.PERSISTENT, Acl.OPEN, null);
    Acl acl = ProtectiveAcl.of(childAcl, context.resolveAcl(Acl.CREATOR));
    return rejection != null ? rejection : createMissing(folder, Lifetime.PERSISTENT, acl, null);
  }

  private static String name(Command.Create create, Znode parent) {
    return create.naming() == Command.Naming.EXACT
        ? create.name()
        : create.name() + formatSequence(parent.childCreations());
  }

  /** ZooKeeper formats the counter as a signed int, so on overflow it turns negative. */
  private static String formatSequence(int number) {
    String digits = Integer.toString(number);
    return number < 0
        ? String.format(Locale.ROOT, "%010d", number)
        : "0000000000".substring(digits.length()) + digits;
  }

  private @Nullable Rejected validateTarget(ZPath path, Znode parent, @Nullable Bytes data) {
    Rejected denial = RecipeProtection.authorizeItem(context, Acl.CREATE, path);
    if (denial != null) {
      return denial;
    }
    if (context.contains(path)) {
      return Rejected.of(ErrorCode.NODEEXISTS, path, path + " exists");
    }
    if (context.limitsPathLength() && path.exceedsInUrl(MAX_URL_PATH_BYTES)) {
      return Rejected.of(
          ErrorCode.BADARGUMENTS,
          null,
          "a path has at most "
              + MAX_URL_PATH_BYTES
              + " bytes when it is percent-encoded; store long text in the znode's data");
    }
    if (parent.isEphemeral()) {
      return Rejected.of(
          ErrorCode.NOCHILDRENFOREPHEMERALS,
          path,
          path.parent() + " is ephemeral and has no children");
    }
    return context.isOverQuota(path, 1, data == null ? 0 : data.size())
        ? Rejections.overQuota(path)
        : null;
  }

  /**
   * Runs the checks on a new znode that do not depend on its parent. Returns the rejection or null.
   */
  @Nullable Rejected validateNew(ZPath path, @Nullable Bytes data, Lifetime lifetime) {
    if (path.depth() > MAX_DEPTH) {
      return Rejected.of(
          ErrorCode.BADARGUMENTS, null, "a path has at most " + MAX_DEPTH + " segments");
    }
    if (data != null && data.size() > context.settings().maxDataBytes()) {
      return Rejections.tooLarge(path, data.size(), context.settings());
    }
    if (lifetime instanceof Lifetime.Ephemeral ephemeral
        && (ephemeral.sessionId() == 0 || ephemeral.sessionId() != context.author().sessionId())) {
      return Rejected.of(
          ErrorCode.BADARGUMENTS,
          path,
          "an ephemeral znode can be created only by its owning session");
    }
    return null;
  }

  /** Interns an ACL, so that all znodes with equal ACLs share one instance. */
  private Acl internAcl(List<Acl.Entry> entries, Znode parent) {
    if (entries.equals(Acl.OPEN.entries())) {
      return Acl.OPEN;
    }
    return entries.equals(parent.acl().entries())
        ? parent.acl()
        : context.internAcl(new Acl(entries));
  }

  /** Creates {@code path} and its ancestors where missing, as containers with the open ACL. */
  @Nullable Rejected createRecipePath(ZPath path) {
    return createContainers(path, Acl.OPEN);
  }

  /**
   * Like {@link #createRecipePath}, with the ACL of a private folder. The creator's ACL reaches
   * them through {@link ContainerClaims} instead.
   */
  @Nullable Rejected createInheritingPath(ZPath path) {
    return createContainers(path, defaultAcl().isUnspecified() ? Acl.UNSPECIFIED : Acl.OPEN);
  }

  private @Nullable Rejected createContainers(ZPath path, Acl acl) {
    claims.onRecipeOperation();
    return createMissing(path, Lifetime.CONTAINER, acl, context.marker(RecipeZnodes.MARKER));
  }

  /** Creates an empty folder and its ancestors where missing. The ancestors inherit their ACL. */
  @Nullable Rejected createFolder(ZPath path, Acl acl) {
    String type = FolderType.CONTENT_TYPE;
    Rejected rejection = createMissing(path.parent(), Lifetime.PERSISTENT, Acl.UNSPECIFIED, type);
    return rejection != null ? rejection : createMissing(path, Lifetime.PERSISTENT, acl, type);
  }

  private @Nullable Rejected createMissing(
      ZPath path, Lifetime lifetime, Acl acl, @Nullable String contentType) {
    // Iterative, because a deep path could overflow the stack.
    var missing = new ArrayList<ZPath>();
    for (ZPath ancestor = path; !context.contains(ancestor); ancestor = ancestor.parent()) {
      if (missing.size() >= MAX_NEW_PARENTS) {
        return Rejected.of(
            ErrorCode.BADARGUMENTS, path, "more than " + MAX_NEW_PARENTS + " parents are missing");
      }
      missing.add(ancestor);
    }
    if (!missing.isEmpty()) {
      context.setSavepoint();
      context.spend((long) missing.size() * 2 * CommandContext.costOf(path));
      Rejected overBudget = context.checkBudget();
      if (overBudget != null) {
        return overBudget;
      }
    }
    for (int i = missing.size() - 1; i >= 0; i--) {
      ZPath ancestor = missing.get(i);
      Outcome outcome =
          create(
              new Command.Create(
                  ancestor.parent(),
                  ancestor.name(),
                  Command.Naming.EXACT,
                  Bytes.EMPTY,
                  contentType,
                  acl,
                  lifetime,
                  Command.Parents.REQUIRED),
              Role.PARENT,
              0);
      if (outcome instanceof Rejected rejected) {
        return rejected;
      }
    }
    return null;
  }

  Outcome put(Command.Put put) {
    Znode node = context.find(put.path());
    if (node == null) {
      if (put.precondition() instanceof Precondition.Absent
          || put.precondition() instanceof Precondition.None) {
        return put.path().isRoot() ? Rejections.noNode(put.path()) : create(put.creation());
      }
      Rejected missing = preconditions.check(put.path(), null, put.precondition());
      return missing == null ? Rejections.noNode(put.path()) : missing;
    }
    var set = new Command.SetData(put.path(), put.data(), put.contentType(), put.precondition());
    if (!put.changesLifetimeOf(node) || put.precondition() instanceof Precondition.Absent) {
      boolean namesLifetime = put.lifetimeScope() == Command.LifetimeScope.ANY_ZNODE;
      return setData(set, put.acl(), namesLifetime ? node.lifetime() : null);
    }
    if (node.lifetime() instanceof Lifetime.Ttl old
        && put.lifetime() instanceof Lifetime.Ttl ttl
        && !ItemQueue.isItem(put.path())) {
      // A short TTL deletes the znode, which the permission to write does not allow.
      Rejected rejection =
          ttl.ttlMs() < old.ttlMs() ? validateDelete(put.path(), Precondition.NONE) : null;
      return rejection != null ? rejection : setData(set, put.acl(), ttl);
    }
    return takeOver(put, set, node);
  }

  /** Gives {@code node} another kind of lifetime, or another owner. */
  private Outcome takeOver(Command.Put put, Command.SetData set, Znode node) {
    ZPath path = put.path();
    if (UNDELETABLE.contains(path) || path.equals(MirroredTree.MIRROR)) {
      return Rejected.of(ErrorCode.BADARGUMENTS, path, path + " is always persistent");
    }
    Rejected rejection = validateDelete(path, put.precondition());
    if (rejection != null) {
      return rejection;
    }
    if (!context.isAllowed(Acl.WRITE, path, node)) {
      return Rejections.noAuth(path, "write");
    }
    if (node.numChildren() > 0) {
      if (context.level() >= FormatLevel.LIFETIME_CHANGES
          && !(put.lifetime() instanceof Lifetime.Ephemeral)) {
        return context.isAllowed(Acl.CREATE, path.parent(), context.existing(path.parent()))
            ? setData(set, put.acl(), put.lifetime())
            : Rejections.noAuth(path.parent(), "create children of");
      }
      return Rejected.of(
          ErrorCode.NOTEMPTY,
          path,
          path + " has children, so its mode cannot change; omit mode and ttl, or delete them");
    }
    if (ItemQueue.isItem(path) || node.isEphemeral() && LockNode.of(path, node.czxid()) != null) {
      return Rejected.of(
          ErrorCode.CONFLICT,
          path,
          path + " is a lock node or a queue item, whose lifetime is fixed; omit mode and ttl");
    }
    rejection =
        RecipeProtection.checkData(
            context, path, node, node.withData(put.data(), put.contentType(), 0, 0));
    return rejection != null ? rejection : recreate(put, node);
  }

  /** Replaces {@code node} with a znode that has the put's lifetime. */
  private Outcome recreate(Command.Put put, Znode node) {
    ZPath path = put.path();
    // At version 0 again, the znode would satisfy the same condition for a second writer.
    preconditions.recordCondition(path, put.precondition());
    boolean continuesVersion =
        context.level() >= FormatLevel.LIFETIME_CHANGES && preconditions.hasVersionCondition(path);
    List<Acl.Entry> claimed = claims.claimedAcl(put.acl(), path, node, Role.VALUE);
    Acl acl = claimed == null ? node.acl() : new Acl(claimed);
    context.setSavepoint();
    context.remove(path, node);
    Outcome outcome =
        create(
            new Command.Create(
                path.parent(),
                path.name(),
                Command.Naming.EXACT,
                put.data(),
                put.contentType(),
                acl,
                put.lifetime(),
                Command.Parents.REQUIRED),
            Role.VALUE,
            continuesVersion ? node.version() + 1 : 0);
    return outcome instanceof Outcome.Created created
        ? new Outcome.Updated(path, created.stat())
        : outcome;
  }

  Outcome setData(Command.SetData set) {
    return setData(set, defaultAcl(), null);
  }

  /** Changes the data of a lock node that belongs to the author's session. */
  Outcome setOwnData(LockNode lockNode, Command.SetData set) {
    Znode node = context.existing(lockNode.path());
    return !isTooLarge(set.data()) && claims.mayChangeOwner(lockNode, node)
        ? storeData(set, node, defaultAcl(), null)
        : setData(set);
  }

  private boolean isTooLarge(@Nullable Bytes data) {
    return data != null && data.size() > context.settings().maxDataBytes();
  }

  /**
   * @param acl the write's ACL, which only the container of a lock or counter gets
   * @param lifetime the lifetime that the client named, or null
   */
  private Outcome setData(Command.SetData set, Acl acl, @Nullable Lifetime lifetime) {
    Bytes data = set.data();
    if (data != null && data.size() > context.settings().maxDataBytes()) {
      return Rejections.tooLarge(set.path(), data.size(), context.settings());
    }
    Znode node = context.find(set.path());
    if (node == null) {
      return Rejections.missing(set.path(), set.precondition());
    }
    if (!context.isAllowed(Acl.WRITE, set.path(), node)) {
      return Rejections.noAuth(set.path(), "write");
    }
    return storeData(set, node, acl, lifetime);
  }

  /** Applies a write whose size and permission have been checked. */
  private Outcome storeData(Command.SetData set, Znode node, Acl acl, @Nullable Lifetime lifetime) {
    Bytes data = set.data();
    if (context.isOverQuota(set.path(), 0, (data == null ? 0 : data.size()) - node.dataLength())) {
      return Rejections.overQuota(set.path());
    }
    Rejected rejection = preconditions.check(set.path(), node, set.precondition());
    if (rejection != null) {
      return rejection;
    }
    String contentType = set.contentType();
    String internedType =
        node.contentType().filter(old -> old.equals(contentType)).orElse(contentType);
    Znode after = node.withData(data, internedType, context.zxid(), context.timeMs());
    rejection = RecipeProtection.checkData(context, set.path(), node, after);
    boolean endsContainer = after.dataLength() > 0 || lifetime != null;
    if (rejection == null && endsContainer) {
      rejection =
          claims.checkUnclaimable(
              acl, set.path(), node, "use another path, or name the open ACL with acl=");
    }
    if (rejection != null) {
      return rejection;
    }
    boolean keepsValue =
        lifetime == null && after.dataLength() > 0 && containers.isCurators(set.path(), node);
    List<Acl.Entry> restricted = claims.claimedAcl(acl, set.path(), node, Role.VALUE);
    if (restricted != null) {
      if (restricted.isEmpty()) {
        return Rejections.invalidAcl(set.path(), acl, context.level());
      }
      node = claims.claim(set.path(), node, restricted);
      after = node.withData(data, internedType, context.zxid(), context.timeMs());
    }
    if (lifetime == null && after.dataLength() == 0 && containers.needsMarker(set.path(), node)) {
      after = after.withContentType(RecipeZnodes.MARKER);
    }
    after =
        RecipeProtection.afterWrite(
            context, node, after, keepsValue ? Lifetime.PERSISTENT : lifetime);
    context.replace(set.path(), node, after);
    return new Outcome.Updated(set.path(), after.stat());
  }

  private Outcome setAcl(Command.SetAcl set) {
    List<Acl.Entry> acl = context.resolveAcl(set.acl());
    if (acl.isEmpty()) {
      return Rejections.invalidAcl(set.path(), set.acl(), context.level());
    }
    Znode node = context.find(set.path());
    if (node == null) {
      return Rejections.missing(set.path(), set.precondition());
    }
    boolean isAdmin = context.isAllowed(Acl.ADMIN, set.path(), node);
    if (!isAdmin && !RecipeProtection.hasInherited(context, set.path(), node, acl)) {
      return Rejections.noAuth(set.path(), "administer");
    }
    Rejected rejection = preconditions.checkAcl(set.path(), node, set.precondition());
    if (rejection != null) {
      return rejection;
    }
    if (set.recursive()) {
      context.setSavepoint();
    }
    Znode after =
        isAdmin ? RecipeProtection.setAcl(context, set.path(), node, internAcl(acl, node)) : node;
    rejection = set.recursive() ? SubtreeAcls.restrict(context, set.path(), new Acl(acl)) : null;
    return rejection != null ? rejection : new Outcome.Updated(set.path(), after.stat());
  }

  private Outcome delete(Command.Delete delete) {
    ZPath path = delete.path();
    if (UNDELETABLE.contains(path)) {
      return Rejected.of(ErrorCode.BADARGUMENTS, path, path + " cannot be deleted");
    }
    Rejected rejection = validateDelete(path, delete.precondition());
    if (rejection != null) {
      return rejection;
    }
    Znode node = context.find(path);
    if (node == null) {
      return Rejections.missing(path, delete.precondition());
    }
    if (node.numChildren() > 0) {
      return Rejected.of(
          ErrorCode.NOTEMPTY, path, path + " has " + node.numChildren() + " children");
    }
    context.remove(path, node);
    return new Outcome.Deleted(path, 1);
  }

  /** Checks in ZooKeeper's order: parent exists, DELETE on the parent, znode exists, version. */
  private @Nullable Rejected validateDelete(ZPath path, Precondition precondition) {
    Znode parent = context.find(path.parent());
    if (parent == null) {
      return Rejections.missing(path, precondition);
    }
    if (!context.isAllowed(Acl.DELETE, path.parent(), parent)) {
      return Rejections.noAuth(path.parent(), "delete children of");
    }
    Rejected denial = RecipeProtection.authorizeItem(context, Acl.DELETE, path);
    return denial != null ? denial : preconditions.check(path, context.find(path), precondition);
  }

  private Outcome deleteTree(Command.DeleteTree delete) {
    ZPath root = delete.path();
    for (ZPath undeletable : UNDELETABLE) {
      if (undeletable.isWithin(root)) {
        return Rejected.of(ErrorCode.BADARGUMENTS, root, undeletable + " cannot be deleted");
      }
    }
    Rejected rejection = validateDelete(root, delete.precondition());
    if (rejection != null) {
      return rejection;
    }
    Znode node = context.find(root);
    if (node == null) {
      return Rejections.missing(root, delete.precondition());
    }
    int limit = context.settings().maxDeleteTree();
    int count = context.countBelow(root, limit);
    context.spend(count / WorkBudget.VISITS_PER_UNIT);
    if (count + 1 > limit) {
      return Rejected.of(
          ErrorCode.TOOLARGE, root, "more than " + limit + " nodes: delete in smaller parts");
    }
    context.spend((long) count * WorkBudget.UNITS_PER_ZNODE);
    Rejected overBudget = context.checkBudget();
    return overBudget == null ? removeTree(root, node) : overBudget;
  }

  private Outcome removeTree(ZPath root, Znode rootNode) {
    var descendants = new ArrayList<CommandContext.PathAndZnode>();
    context.forEachBelow(
        root, (path, node) -> descendants.add(new CommandContext.PathAndZnode(path, node)));
    if (rootNode.numChildren() > 0 && !context.isAllowed(Acl.DELETE, root, rootNode)) {
      return Rejections.noAuth(root, "delete children of");
    }
    for (CommandContext.PathAndZnode descendant : descendants) {
      if (descendant.node().numChildren() > 0
          && !context.isAllowed(Acl.DELETE, descendant.path(), descendant.node())) {
        return Rejections.noAuth(descendant.path(), "delete children of");
      }
    }
    context.removeTree(root, rootNode, descendants);
    return new Outcome.Deleted(root, descendants.size() + 1);
  }

  private Outcome check(Command.Check check) {
    Znode node = context.find(check.path());
    if (node == null) {
      return Rejections.noNode(check.path());
    }
    if (!context.isAllowed(Acl.READ, check.path(), node)) {
      return Rejections.noAuth(check.path(), "read");
    }
    Rejected rejection =
        preconditions.check(check.path(), node, new Precondition.Version(check.version()));
    return rejection == null ? new Outcome.Checked(check.path()) : rejection;
  }

  private Outcome read(ZPath path) {
    Znode node = context.find(path);
    if (node == null) {
      return Rejections.noNode(path);
    }
    if (!context.isAllowed(Acl.READ, path, node)) {
      return Rejections.noAuth(path, "read");
    }
    Optional<String> type = RecipeZnodes.valueType(node, context.level());
    return new Outcome.Found(path, node.data().orElse(null), type.orElse(null), node.stat());
  }

  private Outcome advance(Command.Advance advance) {
    ZPath path = advance.path();
    Znode node = context.find(path);
    if (node == null) {
      return Rejections.noNode(path);
    }
    if (!context.author().identities().contains(Identity.SUPER)) {
      return Rejections.noAuth(path, "advance the sequence counter of");
    }
    Znode after = withCreations(node, node.childCreations() + advance.creations());
    context.put(path, node, after);
    return new Outcome.Updated(path, after.stat());
  }

  private static Znode withCreations(Znode node, int creations) {
    return Znode.restore(
        node.data().orElse(null),
        node.contentType().orElse(null),
        node.acl(),
        node.lifetime(),
        node.stat(),
        creations);
  }

  private Outcome setNextSequence(Command.Sequence sequence) {
    ZPath path = sequence.path();
    Znode node = context.find(path);
    if (node == null) {
      return Rejections.noNode(path);
    }
    boolean isNew = node.czxid() == context.zxid(); // if so, no client relies on its numbering yet
    if (!isNew && !context.isAllowed(Acl.CREATE, path, node)) {
      return Rejections.noAuth(path, "create children of");
    }
    int max = isNew ? Integer.MAX_VALUE : Command.Sequence.MAX_EXPLICIT_NEXT;
    if (sequence.next() < 0 || sequence.next() > max) {
      return Rejected.of(
          ErrorCode.BADARGUMENTS, path, "the next sequence number must be 0 to " + max);
    }
    int previous = node.childCreations();
    // A negative counter has overflowed, so it is past any requested value.
    if (previous < 0 || previous >= sequence.next()) {
      return new Outcome.Counted(path, previous, previous);
    }
    Znode after = withCreations(node, sequence.next());
    context.put(path, node, after);
    return new Outcome.Counted(path, sequence.next(), previous);
  }

  Outcome reap(ZPath path) {
    Znode node = context.find(path);
    if (node != null && State.isDueForReaping(node, context.timeMs())) {
      context.remove(path, node);
    }
    return Outcome.DONE;
  }
}
