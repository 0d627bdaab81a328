package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.protocol.http.recipe.RecipeSchemas.Group;
import io.quorate.protocol.http.recipe.RecipeSchemas.GroupLeader;
import io.quorate.protocol.http.recipe.RecipeSchemas.GroupMember;
import io.quorate.protocol.http.recipe.RecipeSchemas.LastTurn;
import io.quorate.protocol.http.recipe.RecipeSchemas.ListedGroup;
import io.quorate.protocol.http.recipe.RecipeSchemas.Lock;
import io.quorate.protocol.http.recipe.RecipeSchemas.Place;
import io.quorate.security.auth.CallerView;
import io.quorate.server.recipes.AcquisitionTimes;
import io.quorate.state.Command;
import io.quorate.state.LastGrant;
import io.quorate.state.LockNode;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Builds the JSON view of a lock's or group's lock nodes for one caller. Any client can create a
 * lock node directly, with arbitrary data and its own ACL; the data of a node that the caller may
 * not read is shown as an empty string.
 */
final class LockNodeDocuments {
  /** Maximum number of lock nodes in one response. */
  private static final int MAX_LISTED_NODES = 10_000;

  /** Maximum number of holders listed in an error response. */
  private static final int MAX_HOLDERS = 100;

  /**
   * Maximum number of characters shown of a lock node's data; the recipe endpoints accept no more
   * than this.
   */
  private static final int MAX_TEXT_CHARS = 1_000;

  private static final int MAX_BYTES_PER_CHAR = 3;

  /** Estimated JSON size of a lock node, excluding its data. */
  static final int LOCK_NODE_JSON_BYTES = 150;

  /** The heap of a lock node that a view retains. */
  private static final int LOCK_NODE_HEAP_BYTES = 200;

  /** The heap of a listed lock or group, without its lock nodes. */
  private static final int LISTED_PATH_BYTES = 400;

  /** Stands for the root of a listing that the caller may not read. */
  private static final String DENIED_ROOT_ETAG = "0";

  private final State state;
  private final ZPath path;
  private final WaitQueue waitQueue;
  private final CallerView callerView;

  private LockNodeDocuments(State state, ZPath path, HttpCaller caller) {
    this.state = state;
    this.path = path;
    this.waitQueue = WaitQueue.of(state, path);
    this.callerView = caller.view(state);
  }

  static LockNodeDocuments of(State state, ZPath path, HttpCaller caller) {
    return new LockNodeDocuments(state, path, caller);
  }

  // Locks

  ViewReader.View<Lock> lock(AcquisitionTimes acquisitionTimes) {
    List<LockNode> lockNodes = waitQueue.lockNodes(MAX_LISTED_NODES);
    var own = new EtagHash().add(mayRelease()).add(String.valueOf(lastGrantDocument()));
    ViewReader.View<Lock> view = view(lockNodes, () -> lock(lockNodes, acquisitionTimes));
    return markIfTruncated(
        new ViewReader.View<>(view.etag() + "-" + own, view.dataBytes(), view.document()),
        lockNodes,
        Lock::asTruncated);
  }

  /** Applies {@code mark} if the wait queue has more lock nodes than the {@code listed} ones. */
  private <T> ViewReader.View<T> markIfTruncated(
      ViewReader.View<T> view, List<LockNode> listed, UnaryOperator<T> mark) {
    boolean isTruncated =
        listed.size() == MAX_LISTED_NODES
            && waitQueue.lockNodes(MAX_LISTED_NODES + 1).size() > MAX_LISTED_NODES;
    return isTruncated ? view.with(List.of(), /* isTruncated= */ true, mark) : view;
  }

  /**
   * Returns the view of the lock at {@code root}, plus the locks below it that the caller may read.
   */
  static ViewReader.View<Lock> locks(
      State state, ZPath root, HttpCaller caller, AcquisitionTimes acquisitionTimes) {
    Listing listing = list(state, root, caller, lockNodes -> mode(lockNodes.getFirst()) != null);
    List<ViewReader.View<Lock>> locks =
        listing.below().stream().map(lock -> lock.lock(acquisitionTimes)).toList();
    var unused = new Lock(root.toString(), 1, List.of(), List.of(), false, null, null, null);
    ViewReader.View<Lock> own =
        !caller.view(state).isDenied(root)
            ? of(state, root, caller).lock(acquisitionTimes)
            : ViewReader.View.of(unused, DENIED_ROOT_ETAG);
    return own.with(
        locks,
        listing.isTruncated(),
        document -> {
          acquisitionTimes.prefetch(
              state,
              listing.below().stream().flatMap(lock -> lock.waitQueue.holders().stream()).toList());
          return document.withLocks(
              locks.stream().map(lock -> lock.document().get()).toList(), listing.isTruncated());
        });
  }

  /**
   * The locks or the groups below a path.
   *
   * @param isTruncated whether lock nodes at or below the path may be missing
   */
  private record Listing(List<LockNodeDocuments> below, boolean isTruncated) {}

  /**
   * @param isListed selects locks or groups by their lock nodes, of which there is at least one
   */
  private static Listing list(
      State state, ZPath root, HttpCaller caller, Predicate<List<LockNode>> isListed) {
    Predicate<ZPath> isReadable = Predicate.not(caller.view(state)::isDenied);
    List<ZPath> paths =
        RequestWork.compute(
            (long) state.lockNodes().size() * LOCK_NODE_JSON_BYTES,
            () -> WaitQueue.findBelow(state, root, isReadable, MAX_LISTED_NODES + 1));
    RequestWork.reserve((long) paths.size() * LISTED_PATH_BYTES);
    List<LockNode> own = WaitQueue.of(state, root).lockNodes(MAX_LISTED_NODES + 1);
    boolean isOwnTruncated =
        own.size() > MAX_LISTED_NODES && isListed.test(own) && isReadable.test(root);
    var below = new ArrayList<LockNodeDocuments>();
    int nodeCount = 0;
    for (ZPath path : paths) {
      LockNodeDocuments documents = of(state, path, caller);
      List<LockNode> lockNodes = documents.waitQueue.lockNodes(MAX_LISTED_NODES + 1);
      if (isListed.test(lockNodes)) {
        nodeCount += lockNodes.size();
        if (nodeCount <= MAX_LISTED_NODES || below.isEmpty()) {
          below.add(documents);
        }
        if (nodeCount > MAX_LISTED_NODES) {
          return new Listing(below, /* isTruncated= */ true);
        }
      }
    }
    return new Listing(below, isOwnTruncated || paths.size() > MAX_LISTED_NODES);
  }

  private Lock lock(List<LockNode> lockNodes, AcquisitionTimes acquisitionTimes) {
    var granted = new HashSet<>(waitQueue.holders());
    acquisitionTimes.prefetch(state, lockNodes.stream().filter(granted::contains).toList());
    var holders = new ArrayList<Place>();
    var waiting = new ArrayList<Place>();
    int permits = 1;
    for (LockNode lockNode : lockNodes) {
      if (mode(lockNode) != null) {
        permits = Math.max(permits, lockNode.mode().limit());
        if (granted.contains(lockNode)) {
          holders.add(describe(lockNode, acquisitionTimes.acquiredAtMs(state, lockNode)));
        } else {
          waiting.add(describe(lockNode, sinceMs(lockNode)));
        }
      }
    }
    return new Lock(
        path.toString(), permits, holders, waiting, mayRelease(), lastGrantDocument(), null, null);
  }

  /** Whether the caller may force-release the lock by deleting other clients' lock nodes. */
  private boolean mayRelease() {
    return callerView.find(Acl.DELETE, path) != null;
  }

  /** Returns the owner and time of the last once-per-period grant, or null if there was none. */
  @Nullable LastTurn lastGrantDocument() {
    return Optional.ofNullable(callerView.find(path))
        .flatMap(LastGrant::of)
        .map(
            grant ->
                new LastTurn(grant.owner(), Instant.ofEpochMilli(grant.grantedMs()).toString()))
        .orElse(null);
  }

  /** Returns the earliest time at which a once-per-period lock can be granted again. */
  static @Nullable String nextGrantTime(State state, Command.EnterOnce command) {
    return LastGrant.at(state, command.lockPath())
        .map(grant -> Instant.ofEpochMilli(grant.nextGrantMs(command.periodMs())).toString())
        .orElse(null);
  }

  List<Place> holders(AcquisitionTimes acquisitionTimes) {
    List<LockNode> holders =
        waitQueue.holders().stream()
            .filter(lockNode -> mode(lockNode) != null)
            .limit(MAX_HOLDERS)
            .toList();
    acquisitionTimes.prefetch(state, holders);
    return holders.stream()
        .map(lockNode -> describe(lockNode, acquisitionTimes.acquiredAtMs(state, lockNode)))
        .toList();
  }

  private Place describe(LockNode lockNode, long sinceMs) {
    Znode node = callerView.find(lockNode.path());
    String mode = Objects.requireNonNull(mode(lockNode));
    String fencingToken = Json.hex(lockNode.fencingToken());
    return new Place(text(node), mode, lockNode.name(), fencingToken, sinceMs, ownerSession(node));
  }

  private long sinceMs(LockNode lockNode) {
    Znode node = lockNode.znodeIn(state);
    return node == null ? 0 : node.ctime();
  }

  /**
   * Returns the ID of the session that owns a lock node, or 0x0 if the caller may not read the
   * node.
   */
  private static String ownerSession(@Nullable Znode node) {
    return Json.hex(node == null ? 0 : node.ephemeralOwner());
  }

  /** Returns the first {@link #MAX_TEXT_CHARS} characters of a znode's data, decoded as UTF-8. */
  static String text(@Nullable Znode node) {
    if (node == null) {
      return "";
    }
    ByteBuffer data = node.data().orElse(Bytes.EMPTY).buffer();
    data.limit(Math.min(data.limit(), MAX_BYTES_PER_CHAR * MAX_TEXT_CHARS));
    String text = StandardCharsets.UTF_8.decode(data).toString();
    return text.length() > MAX_TEXT_CHARS ? text.substring(0, MAX_TEXT_CHARS) : text;
  }

  /** Returns the lock mode as the API spells it, or null for the nodes of groups and barriers. */
  static @Nullable String mode(LockNode lockNode) {
    return switch (lockNode.mode().kind()) {
      case LOCK, PERMIT -> "exclusive";
      case READ -> "shared";
      case WRITE -> "write";
      case LATCH, MEMBER, PARTY -> null;
    };
  }

  // Groups

  /**
   * Returns the command that joins a group. The znode's data holds the member ID, as in Curator,
   * and its content type the member's data. A non-candidate has that type even without data,
   * because nothing else puts it under the ACL of its group.
   *
   * @param id null leaves an existing member unchanged
   */
  static Command.Enter joinCommand(ZPath group, boolean leads, @Nullable Bytes id, String data) {
    byte[] utf8 = data.getBytes(StandardCharsets.UTF_8);
    String contentType =
        leads && data.isEmpty()
            ? null
            : RecipeZnodes.MEMBER_TYPE
                + Base64.getUrlEncoder().withoutPadding().encodeToString(utf8);
    LockNode.Mode mode = leads ? LockNode.Mode.LATCH : LockNode.Mode.MEMBER;
    return new Command.Enter(group, mode, id, contentType, Command.WaitMode.WAITS);
  }

  private static String memberData(@Nullable Znode node) {
    String type = node == null ? "" : node.contentType().orElse("");
    if (!type.startsWith(RecipeZnodes.MEMBER_TYPE)) {
      return "";
    }
    try {
      return new String(
          Base64.getUrlDecoder().decode(type.substring(RecipeZnodes.MEMBER_TYPE.length())),
          StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return "";
    }
  }

  ViewReader.View<Group> group() {
    List<LockNode> lockNodes = waitQueue.lockNodes(MAX_LISTED_NODES);
    return markIfTruncated(
        view(lockNodes, () -> new Group(leader(), members(lockNodes), null, null, null)),
        lockNodes,
        Group::asTruncated);
  }

  /** Lists each of the {@code changed} children as a member or as removed. */
  ViewReader.View<Group> groupChanges(List<ZPath> changed) {
    var members = new ArrayList<LockNode>();
    var removed = new ArrayList<String>();
    for (ZPath child : changed) {
      LockNode lockNode = LockNode.findEphemeral(state, child);
      if (lockNode != null && isGroupMember(lockNode)) {
        members.add(lockNode);
      } else {
        removed.add(child.name());
      }
    }
    var document = new Group(leader(), members(members), null, removed, null);
    return ViewReader.View.of(document, LockRequests.contentEtag(document));
  }

  /**
   * Returns the view of the group at {@code root}, plus the groups below it that the caller may
   * read.
   */
  static ViewReader.View<Group> groups(State state, ZPath root, HttpCaller caller) {
    Listing listing =
        list(
            state,
            root,
            caller,
            lockNodes -> lockNodes.stream().anyMatch(LockNodeDocuments::isGroupMember));
    List<ViewReader.View<ListedGroup>> groups =
        listing.below().stream().map(LockNodeDocuments::listedGroup).toList();
    ViewReader.View<Group> own =
        !caller.view(state).isDenied(root)
            ? of(state, root, caller).group()
            : ViewReader.View.of(new Group(null, List.of(), null, null, null), DENIED_ROOT_ETAG);
    return own.with(
        groups,
        listing.isTruncated(),
        document ->
            document.withGroups(
                groups.stream().map(group -> group.document().get()).toList(),
                listing.isTruncated()));
  }

  private ViewReader.View<ListedGroup> listedGroup() {
    List<LockNode> lockNodes = waitQueue.lockNodes(MAX_LISTED_NODES);
    return view(lockNodes, () -> new ListedGroup(path.toString(), leader(), members(lockNodes)));
  }

  private static boolean isGroupMember(LockNode lockNode) {
    return lockNode.mode().family() == LockNode.Family.GROUP;
  }

  private List<GroupMember> members(List<LockNode> lockNodes) {
    var members = new ArrayList<GroupMember>();
    for (LockNode lockNode : lockNodes) {
      if (isGroupMember(lockNode)) {
        Znode node = callerView.find(lockNode.path());
        members.add(
            new GroupMember(
                text(node),
                memberData(node),
                lockNode.mode().kind() == LockNode.Kind.LATCH,
                lockNode.name(),
                sinceMs(lockNode),
                ownerSession(node)));
      }
    }
    return members;
  }

  /** Whether the member that owns this lock node is the leader of its group. */
  static boolean isLeader(State state, LockNode lockNode) {
    return lockNode.mode().kind() == LockNode.Kind.LATCH
        && WaitQueue.of(state, lockNode.lockPath()).isGranted(lockNode);
  }

  @Nullable GroupLeader leader() {
    GroupLeader leader = null;
    for (LockNode lockNode : leaders()) {
      Znode node = callerView.find(lockNode.path());
      leader = new GroupLeader(text(node), memberData(node), Json.hex(lockNode.fencingToken()));
    }
    return leader;
  }

  ViewReader.View<Group> leaderView() {
    return view(leaders(), () -> new Group(leader(), null, null, null, null));
  }

  private List<LockNode> leaders() {
    return waitQueue.holders().stream()
        .filter(lockNode -> lockNode.mode().kind() == LockNode.Kind.LATCH)
        .toList();
  }

  // ETags

  /**
   * Returns a lazily built view of {@code lockNodes}, with an ETag that changes whenever one of
   * them is added, removed or modified.
   */
  private <T> ViewReader.View<T> view(List<LockNode> lockNodes, Supplier<T> document) {
    var crc = new CRC32C();
    ByteBuffer buffer = ByteBuffer.allocate(3 * Long.BYTES);
    long maxZxid = 0;
    long dataBytes = 0;
    for (LockNode lockNode : lockNodes) {
      Znode node = callerView.find(lockNode.path());
      long mzxid = node == null ? 0 : node.mzxid();
      buffer
          .clear()
          .putLong(lockNode.fencingToken())
          .putLong(lockNode.sequence())
          .putLong(mzxid)
          .flip();
      crc.update(buffer);
      maxZxid = Math.max(maxZxid, Math.max(lockNode.fencingToken(), mzxid));
      dataBytes +=
          LOCK_NODE_JSON_BYTES + (node == null ? 0 : Math.min(node.dataLength(), MAX_TEXT_CHARS));
    }
    RequestWork.reserve((long) lockNodes.size() * LOCK_NODE_HEAP_BYTES);
    String etag =
        Long.toHexString(maxZxid) + "-" + Long.toHexString(crc.getValue()) + "-" + lockNodes.size();
    return new ViewReader.View<>(etag, dataBytes, document);
  }
}
