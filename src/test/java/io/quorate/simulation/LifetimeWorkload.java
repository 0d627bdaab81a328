package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.znode.RestorePlans;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Changes the lifetimes of a folder and a leaf, with version conditions, and restores them. */
final class LifetimeWorkload implements Workload {
  static final ZPath FOLDER = ZPath.of("/lifetimes");
  private static final ZPath LEAF = FOLDER.child("leaf");

  /** Keeps the folder from being reaped. */
  private static final ZPath FIXED_CHILD = FOLDER.child("fixed");

  private record Content(Bytes data, Lifetime lifetime) {}

  private record Entry(Content content, int version) {}

  private final Requests requests;
  private final SessionWorkload sessions;
  private final List<Long> changeZxids = new ArrayList<>();
  private Map<ZPath, Entry> model = new HashMap<>();
  private boolean hasChanged;

  LifetimeWorkload(Requests requests, SessionWorkload sessions) {
    this.requests = requests;
    this.sessions = sessions;
  }

  @Override
  public void act(Node node) {
    State state = node.server().coordinator().state();
    if (state.find(FIXED_CHILD) == null) {
      requests.write(
          node, Author.ANYONE, ZnodeWorkload.put(FIXED_CHILD, Bytes.EMPTY, Lifetime.PERSISTENT));
    } else if (requests.oneIn(4)) {
      long zxid = Math.min(state.zxid(), requests.pickRecent(changeZxids, 4));
      node.server()
          .pinnedStates()
          .at(zxid, CallerView.of(state, List.of(Identity.SUPER)))
          .ifPresent(past -> restore(node, past));
    } else {
      ZPath path = requests.oneIn(3) ? FOLDER : LEAF;
      Znode read = state.find(path);
      Precondition precondition =
          read == null || requests.oneIn(4)
              ? Precondition.NONE
              : new Precondition.Version(read.version());
      put(node, path, precondition);
      put(node, path, precondition); // a second writer has read the same version
    }
  }

  private void put(Node node, ZPath path, Precondition precondition) {
    long session = requests.oneIn(3) ? sessions.pick() : 0;
    var ttl = new Lifetime.Ttl(Lifetime.MAX_TTL_MS - requests.random.nextInt(2));
    Lifetime lifetime =
        session == 0
            ? requests.pickRecent(List.of(Lifetime.PERSISTENT, Lifetime.CONTAINER, ttl), 3)
            : new Lifetime.Ephemeral(session);
    requests.write(
        node,
        new Author(session, Author.ANY_GENERATION, List.of()),
        new Command.Put(
            path,
            Bytes.utf8("v" + requests.random.nextInt(2)),
            null,
            precondition,
            Acl.OPEN,
            lifetime,
            Command.Parents.REQUIRED,
            Command.LifetimeScope.ANY_ZNODE));
  }

  /** In the state from which it was planned, a restore must produce the past. */
  private void restore(Node node, CallerView past) {
    List<Command.Op> plan = RestorePlans.operations(past, FOLDER);
    Map<ZPath, Entry> restored = entriesOf(past.state().tree());
    plan.forEach(op -> assertThat(apply(op, restored)).as("success of %s", op).isTrue());
    assertThat(lastingContent(restored))
        .as("restored znodes")
        .isEqualTo(lastingContent(entriesOf(past.unfilteredTree())));
    if (plan.stream().anyMatch(Command.Put.class::isInstance)) {
      requests.trace.count(RareBranch.LIFETIME_RESTORED);
    }
    requests.write(node, Author.ANYONE, new Command.Multi(plan));
  }

  @Override
  public void onCommand(Submission submission, Outcome outcome) {
    model
        .values()
        .removeIf(
            entry ->
                entry.content.lifetime instanceof Lifetime.Ephemeral(long id)
                    && !sessions.exists(id));
    List<Command.Op> ops = ZnodeWorkload.opsWithin(FOLDER, submission.command());
    if (ops.isEmpty()) {
      return;
    }
    var next = new HashMap<>(model);
    next.putIfAbsent(FOLDER, new Entry(new Content(Bytes.EMPTY, Lifetime.PERSISTENT), 0));
    boolean succeeds = ops.stream().allMatch(op -> apply(op, next));
    assertThat(outcome.isRejection()).as("rejection of %s: %s", ops, outcome).isEqualTo(!succeeds);
    if (succeeds) {
      model = next;
      hasChanged = true;
    }
  }

  /** Returns whether the operation succeeds. */
  private static boolean apply(Command.Op op, Map<ZPath, Entry> entries) {
    Entry old = entries.get(op.path());
    if (op instanceof Command.Delete) {
      return entries.remove(op.path()) != null;
    }
    Entry written =
        switch (op) {
          case Command.Create create when old == null ->
              new Entry(new Content(Objects.requireNonNull(create.data()), create.lifetime()), 0);
          case Command.SetData set when old != null ->
              new Entry(
                  new Content(Objects.requireNonNull(set.data()), old.content.lifetime),
                  old.version + 1);
          case Command.Put put -> afterPut(put, old);
          default -> null;
        };
    if (written != null) {
      entries.put(op.path(), written);
    }
    return written != null;
  }

  private static @Nullable Entry afterPut(Command.Put put, @Nullable Entry old) {
    var content = new Content(put.data(), put.lifetime());
    boolean isConditional = put.precondition() instanceof Precondition.Version;
    if (old == null) {
      return put.precondition().equals(Precondition.NONE) ? new Entry(content, 0) : null;
    }
    boolean isFolder = put.path().equals(FOLDER);
    if ((isConditional && !put.precondition().equals(new Precondition.Version(old.version)))
        || (isFolder && put.lifetime() instanceof Lifetime.Ephemeral)) {
      return null;
    }
    boolean isInPlace =
        isFolder
            || put.lifetime().equals(old.content.lifetime)
            || (put.lifetime() instanceof Lifetime.Ttl
                && old.content.lifetime instanceof Lifetime.Ttl);
    boolean restarts = !isInPlace && put.precondition().equals(Precondition.NONE);
    return new Entry(content, restarts ? 0 : old.version + 1);
  }

  @Override
  public void onEntry(State after) {
    assertThat(entriesOf(after.tree())).as("lifetimes and versions").isEqualTo(model);
    if (hasChanged) {
      changeZxids.add(after.zxid());
      hasChanged = false;
    }
  }

  private static Map<ZPath, Entry> entriesOf(ZnodeTree tree) {
    var entries = new HashMap<ZPath, Entry>();
    for (ZPath path : List.of(FOLDER, LEAF, FIXED_CHILD)) {
      Znode node = tree.find(path);
      if (node != null) {
        entries.put(
            path,
            new Entry(new Content(node.data().orElseThrow(), node.lifetime()), node.version()));
      }
    }
    return entries;
  }

  private static Map<ZPath, Content> lastingContent(Map<ZPath, Entry> entries) {
    var contents = new HashMap<ZPath, Content>();
    entries.forEach((path, entry) -> contents.put(path, entry.content));
    contents.values().removeIf(content -> content.lifetime instanceof Lifetime.Ephemeral);
    return contents;
  }
}
