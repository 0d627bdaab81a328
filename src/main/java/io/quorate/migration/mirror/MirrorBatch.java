package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.MirroredTree;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Collects znode and key changes from the source into one transaction on the standby. The
 * transaction also stores the replication position, so that no event is applied twice and a new
 * leader resumes where the previous one stopped.
 *
 * <p>Only the mirror writes to the mirrored data, so the latest state reflects exactly what has
 * been replicated.
 */
final class MirrorBatch {
  private static final int MAX_OPERATIONS = 256;
  private static final int MAX_BYTES = 256 << 10;

  /** A source transaction with more operations is split, to fit the work budget of one command. */
  private static final int MAX_ATOMIC_OPERATIONS = 24_000;

  private final State state;
  private final int expectedVersion;
  private final List<Command.Op> ops = new ArrayList<>();

  /** Whether a znode exists after {@link #ops}, for the paths that they create or delete. */
  private final NavigableMap<String, Boolean> pendingExistence = new TreeMap<>();

  /** The roots of the subtrees that {@link #ops} delete. */
  private final Set<ZPath> deletedSubtrees = new HashSet<>();

  /** The existing znodes that this batch has updated, and their new ACLs. */
  private final Set<ZPath> updatedPaths = new HashSet<>();

  private final Map<ZPath, Acl> pendingAcls = new HashMap<>();

  private final List<KeyStep> steps = new ArrayList<>();
  private boolean hasRevisions;

  private final Mirror initialMirror;
  private Mirror mirror;
  private long bytes;

  /**
   * @param state the standby's latest state
   */
  MirrorBatch(State state, Mirror mirror) {
    this.state = state;
    this.initialMirror = mirror;
    this.mirror = mirror;
    Znode node = state.find(MirroredTree.MIRROR);
    expectedVersion =
        node == null ? -2 : node.version(); // matches no version, so the command is rejected
  }

  Mirror mirror() {
    return mirror;
  }

  /** Returns whether the batch contains changes, rather than only a new position. */
  boolean hasChanges() {
    return !ops.isEmpty()
        || !steps.isEmpty()
        || mirror.keys() != initialMirror.keys()
        || mirror.purgeZxid() != initialMirror.purgeZxid()
        || mirror.initialSyncDone() != initialMirror.initialSyncDone()
        || !mirror.lastSnapshotPath().equals(initialMirror.lastSnapshotPath());
  }

  boolean isFull() {
    return ops.size() + steps.size() >= MAX_OPERATIONS || bytes >= MAX_BYTES;
  }

  /** Returns whether the batch must be committed even in the middle of a source transaction. */
  boolean isOverLimit() {
    return ops.size() >= MAX_ATOMIC_OPERATIONS
        || bytes >= MAX_BYTES + KeyFeed.maxRevisionBytes(state.settings().maxDataBytes());
  }

  /** Records that this batch completes {@code zxid}, unless a later zxid is already complete. */
  void markComplete(long zxid) {
    mirror = mirror.withZxid(Math.max(mirror.zxid(), zxid));
  }

  void markPurged(long sourceZxid) {
    mirror = mirror.withPurgeZxid(sourceZxid);
  }

  /** Discards the batch's changes and requests a new snapshot of the znodes. */
  void resetForResync() {
    ops.clear();
    steps.clear();
    mirror = initialMirror.resetForResync();
  }

  /** Adds a step from the source's key feed, unless the standby already reflects it. */
  void add(KeyStep step, int sizeBytes) {
    if (step instanceof KeyStep.Load) {
      mirror = mirror.withKeyPhase(Mirror.KeyPhase.COPYING);
    }
    // The state is a valid basis for comparison only if no pending step can have changed the same
    // data. The chunks of one snapshot never overlap.
    boolean isComparable = steps.isEmpty() || step instanceof KeyStep.Load && !hasRevisions;
    if (isComparable && isApplied(step)) {
      return;
    }
    hasRevisions |= step instanceof KeyStep.Revision || step instanceof KeyStep.Loaded;
    steps.add(step);
    bytes += sizeBytes;
  }

  private boolean isApplied(KeyStep step) {
    KeySpace localKeys = state.keys();
    return switch (step) {
      case KeyStep.PutLeases put ->
          put.leases().stream().allMatch(lease -> lease.equals(localKeys.leases().get(lease.id())));
      case KeyStep.SetAccounts set -> set.encoded().equals(localKeys.accounts().encoded());
      case KeyStep.Load load -> {
        KeyCursor cursor = localKeys.keys().cursor(load.range());
        yield load.keys().stream().allMatch(key -> Objects.equals(key, cursor.next()))
            && cursor.next() == null;
      }
      default -> false;
    };
  }

  /** Records that the key feed has caught up with the source. */
  void markKeysCaughtUp() {
    mirror = mirror.withKeyPhase(Mirror.KeyPhase.FOLLOWING);
  }

  /** Starts mirroring keys. The command is rejected if this cluster already has any. */
  void startKeyMirroring() {
    mirror = mirror.withKeyPhase(Mirror.KeyPhase.COPYING).withZxid(0);
    steps.add(new KeyStep.RequireEmpty());
  }

  /**
   * Builds the transaction. It is rejected if another writer has updated the mirror znode since.
   */
  Command toCommand() {
    var allOps = new ArrayList<Command.Op>(ops.size() + 1);
    allOps.add(
        new Command.SetData(
            MirroredTree.MIRROR,
            mirror.serialize(),
            MirroredTree.CONTENT_TYPE,
            new Precondition.Version(expectedVersion)));
    allOps.addAll(ops);
    return mirror.hasKeys() ? new Command.KeySteps(allOps, steps) : new Command.Multi(allOps);
  }

  /**
   * Records that everything up to {@code pos} has been added.
   *
   * @return false if this batch must be committed first, and the call repeated on the next batch
   */
  boolean advanceTo(String pos) {
    boolean withinSnapshot = pos.contains(".") && !mirror.followsZnodes();
    if (withinSnapshot) {
      return true;
    }
    if (!finishSnapshot()) {
      return false;
    }
    mirror = mirror.withPosition(pos);
    return true;
  }

  /**
   * Adds a znode event from the source.
   *
   * @return false if this batch must be committed first, and the call repeated on the next batch
   */
  boolean add(JsonNode event) throws IOException {
    ZPath source = ZPath.of(event.path("path").asString(""));
    String pos = event.path("pos").asString("");
    boolean initial = event.path("initial").asBoolean(false);
    boolean isMirrored =
        source.isWithin(mirror.path())
            && MirroredTree.isMirrored(ZPath.ROOT, source)
            && MirroredTree.isMirrored(mirror.into(), mirror.toLocalPath(source));
    if (initial
        ? isMirrored && !deleteStaleBefore(mirror.toLocalPath(source))
        : !finishSnapshot()) {
      return false;
    }
    if (isMirrored) {
      bytes += source.toString().length();
      String kind = event.path("event").asString("");
      if (kind.equals("deleted")) {
        delete(mirror.toLocalPath(source));
      } else {
        put(mirror.toLocalPath(source), event, kind.equals("created"));
      }
    }
    mirror =
        initial ? mirror.withSnapshotProgress(pos, source.toString()) : mirror.withPosition(pos);
    return true;
  }

  private boolean exists(ZPath path) {
    Boolean pending = pendingExistence.get(path.toString());
    return pending != null ? pending : state.find(path) != null && !isInDeletedSubtree(path);
  }

  private boolean isInDeletedSubtree(ZPath path) {
    for (ZPath ancestor = path; !ancestor.isRoot(); ancestor = ancestor.parent()) {
      if (deletedSubtrees.contains(ancestor)) {
        return true;
      }
    }
    return false;
  }

  private void put(ZPath path, JsonNode event, boolean created) throws IOException {
    if (event.path("initial").asBoolean(false) && hasDifferentLifetime(path, event)) {
      delete(path); // the snapshot delivers the descendants next
    }
    if (event.path("mode").asString("").equals("ephemeral")) {
      if (created) {
        // Ephemeral znodes belong to the source's sessions and are not mirrored. Only the parent's
        // sequence counter advances.
        ops.add(new Command.Advance(path.parent(), 1));
      }
      return;
    }
    Acl acl = acl(event);
    Bytes data = data(event);
    String type = event.path("contentType").asString(null);
    bytes += data == null ? 0 : data.size();
    if (exists(path)) {
      Znode node = pendingExistence.containsKey(path.toString()) ? null : state.find(path);
      boolean isRepeated = !updatedPaths.add(path); // if so, the state is stale for this znode
      if (node == null || isRepeated || !hasSameContent(node, data, type)) {
        ops.add(new Command.SetData(path, data, type, Precondition.NONE));
      }
      if (node == null || !acl.equals(pendingAcls.getOrDefault(path, node.acl()))) {
        pendingAcls.put(path, acl);
        ops.add(new Command.SetAcl(path, acl, Precondition.NONE));
      }
      int creations = event.path("creations").asInt(0);
      if (node != null
          && creations > node.childCreations()
          && !event.path("initial").asBoolean(false)
          && state.level() >= FormatLevel.SEQUENCES) {
        ops.add(new Command.Sequence(path, creations));
      }
      return;
    }
    ops.add(
        new Command.Create(
            path.parent(),
            path.name(),
            Command.Naming.EXACT,
            data,
            type,
            acl,
            lifetime(event),
            Command.Parents.REQUIRED));
    pendingExistence.put(path.toString(), true);
    int deletedChildren = event.path("creations").asInt(0) - event.path("children").asInt(0);
    if (deletedChildren > 0) {
      ops.add(new Command.Advance(path, deletedChildren));
    }
  }

  /**
   * Returns whether the source has recreated the znode with a different lifetime, which cannot be
   * changed in place.
   */
  private boolean hasDifferentLifetime(ZPath path, JsonNode event) {
    Znode node = state.find(path);
    return node != null
        && (event.path("mode").asString("").equals("ephemeral")
            || !node.lifetime().equals(lifetime(event)));
  }

  private static boolean hasSameContent(Znode node, @Nullable Bytes data, @Nullable String type) {
    return node.data().equals(Optional.ofNullable(data))
        && node.contentType().equals(Optional.ofNullable(type));
  }

  private static Acl acl(JsonNode event) throws IOException {
    Acl acl = Json.readStoredAcl(event.path("acl"));
    for (Acl.Entry entry : acl.entries()) {
      if (entry.scheme().equals("digest") && entry.id().endsWith(":x")) {
        throw new IOException(
            "the source redacts its ACLs: \"user\" must be an operator of the source");
      }
    }
    return acl;
  }

  private static @Nullable Bytes data(JsonNode event) {
    if (event.has("dataBase64")) {
      return Bytes.wrap(Base64.getDecoder().decode(event.path("dataBase64").asString("")));
    }
    return event.has("data") ? Bytes.utf8(event.path("data").asString("")) : null;
  }

  private static Lifetime lifetime(JsonNode event) {
    if (event.has("ttlMs")) {
      return new Lifetime.Ttl(event.path("ttlMs").asLong());
    }
    return JsonFields.text(event, "mode", "").equals("container")
        ? Lifetime.CONTAINER
        : Lifetime.PERSISTENT;
  }

  private void delete(ZPath path) {
    if (!path.equals(mirror.into()) && exists(path)) {
      ops.add(new Command.DeleteTree(path, Precondition.NONE));
      pendingExistence.subMap(path + "/", path + "0").clear(); // "0" sorts right after "/"
      pendingExistence.put(path.toString(), false);
      deletedSubtrees.add(path);
    }
  }

  // A snapshot arrives in tree order, so a local znode that sorts between two consecutive snapshot
  // events has been deleted on the source.

  private boolean deleteStaleBefore(ZPath next) {
    if (next.equals(mirror.into())) {
      return true;
    }
    boolean isFirst = mirror.lastSnapshotPath().isEmpty();
    return deleteStaleBetween(
        isFirst ? mirror.into() : mirror.toLocalPath(ZPath.of(mirror.lastSnapshotPath())), next);
  }

  private boolean finishSnapshot() {
    return mirror.followsZnodes()
        || mirror.lastSnapshotPath().isEmpty()
        || deleteStaleBetween(mirror.toLocalPath(ZPath.of(mirror.lastSnapshotPath())), null);
  }

  /** Returns false if there are more znodes to delete than fit in one batch. */
  private boolean deleteStaleBetween(ZPath last, @Nullable ZPath next) {
    var stalePaths = new ArrayList<ZPath>();
    state
        .tree()
        .forEachBelow(
            mirror.into(),
            last.equals(mirror.into()) ? null : last,
            (path, node) -> {
              if (next != null && Arrays.compareUnsigned(path.key(), next.key()) >= 0) {
                return false;
              }
              if (MirroredTree.isMirrored(mirror.into(), path) && exists(path)) {
                stalePaths.add(path);
              }
              return stalePaths.size() < MAX_OPERATIONS;
            });
    stalePaths.forEach(this::delete);
    return stalePaths.size() < MAX_OPERATIONS;
  }
}
