package io.quorate.state;

import io.quorate.state.Outcome.Rejected;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.TreeDraft;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the subtree that mirrors another cluster, and rejects client writes to it. The subtree
 * changes only together with the znode {@link #MIRROR}, which records the mirror's position.
 *
 * <p>That znode exists as long as the mirror does. The first line of its data is the root of the
 * mirrored subtree. If the second line is {@link #KEYS_LINE}, etcd keys, leases, users and roles
 * are mirrored too, and so are policies if the next is {@link #POLICIES_LINE}. The remaining lines
 * belong to the mirroring process.
 */
public final class MirroredTree {
  public static final ZPath MIRROR = ZPath.of("/zookeeper/mirror");

  /**
   * Content type of {@link #MIRROR}. ZooKeeper clients cannot set a content type, so a znode
   * migrated from an ensemble to this path is not mistaken for a mirror.
   */
  public static final String CONTENT_TYPE = "application/vnd.quorate.mirror";

  public static final String KEYS_LINE = "keys\n";

  public static final String POLICIES_LINE = "policies\n";

  private static final ByteBuffer KEYS_HEADER = Bytes.utf8("/\n" + KEYS_LINE).buffer();

  private static final Rejected KEYS_READ_ONLY =
      Rejected.of(
          ErrorCode.NOTREADONLY,
          null,
          "this cluster is a standby that mirrors the keys of another: write there, or promote"
              + " this one");

  private static final ZPath ZOOKEEPER = ZPath.of("/zookeeper");

  /** Starts the JSON field in the last line that has the user name and password for the source. */
  private static final String LOGIN_START = "\"user\":\"";

  private MirroredTree() {}

  /** Returns the root of the mirrored subtree; empty if there is no mirror. */
  public static Optional<ZPath> root(State state) {
    return Optional.ofNullable(root(state.find(MIRROR)));
  }

  public static @Nullable ZPath root(@Nullable Znode mirror) {
    if (mirror == null || !mirror.contentType().filter(CONTENT_TYPE::equals).isPresent()) {
      return null;
    }
    String text = textOf(mirror);
    int end = text.indexOf('\n');
    try {
      return end < 0 ? null : ZPath.of(text.substring(0, end));
    } catch (IllegalPathException e) {
      return null; // overwritten by an operator
    }
  }

  /** Returns {@code state} without the credentials with which its mirror reads the source. */
  public static State withoutLogin(State state) {
    Znode mirror = state.find(MIRROR);
    if (mirror == null || root(mirror) == null) {
      return state;
    }
    Bytes data = Bytes.utf8(withoutLogin(textOf(mirror)));
    var tree = new TreeDraft(state.tree());
    tree.put(MIRROR, mirror.withData(data, CONTENT_TYPE, mirror.mzxid(), mirror.mtime()));
    return new StateBuilder(state).build(tree.tree());
  }

  private static String withoutLogin(String text) {
    int field = text.indexOf(LOGIN_START, text.lastIndexOf('\n'));
    if (field < 0) {
      return text;
    }
    int start = field + LOGIN_START.length();
    for (int end = start; end < text.length(); end += text.charAt(end) == '\\' ? 2 : 1) {
      if (text.charAt(end) == '"') {
        return text.substring(0, start) + text.substring(end);
      }
    }
    return text.substring(0, start);
  }

  private static String textOf(Znode mirror) {
    return mirror
        .data()
        .map(data -> StandardCharsets.UTF_8.decode(data.buffer()).toString())
        .orElse("");
  }

  /** Whether the mirror replaces the policy at {@code path} with that of the source. */
  public static boolean isPolicyMirrored(State state, ZPath path) {
    Znode mirror = state.find(MIRROR);
    ZPath root = root(mirror);
    return mirror != null
        && root != null
        && isMirrored(root, path)
        && textOf(mirror).contains("\n" + POLICIES_LINE);
  }

  /** Whether the etcd keys of {@code state} mirror another cluster's. */
  public static boolean hasKeys(State state) {
    return state.level() >= FormatLevel.KEY_STEPS && hasKeys(state.find(MIRROR));
  }

  public static boolean hasKeys(@Nullable Znode mirror) {
    if (mirror == null || !mirror.contentType().filter(CONTENT_TYPE::equals).isPresent()) {
      return false;
    }
    int size = KEYS_HEADER.remaining();
    return mirror
        .data()
        .filter(data -> data.size() >= size && data.buffer().slice(0, size).equals(KEYS_HEADER))
        .isPresent();
  }

  /**
   * Returns the rejection of {@code command} on a standby that mirrors keys, or null if allowed.
   */
  public static @Nullable Rejected checkKeysWritable(Command command) {
    return switch (CommandTraversal.unguarded(command)) {
      case Command.OfKeys keys ->
          keys.change() instanceof KeyCommand.SetRetention ? null : KEYS_READ_ONLY;
      case Command.Joint joint -> joint.keys().isReadOnly() ? null : KEYS_READ_ONLY;
      default -> null;
    };
  }

  /** The detail with which a standby rejects key writes. */
  public static String keysReadOnlyDetail() {
    return KEYS_READ_ONLY.detail();
  }

  /** Whether {@code path} is mirrored. {@code /zookeeper} never is, even if the root is. */
  public static boolean isMirrored(ZPath root, ZPath path) {
    return path.isWithin(root) && !path.isWithin(ZOOKEEPER);
  }

  /** Whether the mirror replaces the rules of {@code scope} with those of the source. */
  public static boolean isMirrored(State state, RuleScope scope) {
    return scope instanceof RuleScope.Subtree(ZPath path)
        ? root(state).filter(root -> isMirrored(root, path)).isPresent()
        : hasKeys(state);
  }

  /** Returns the rejection of a client write to the mirrored subtree, or null if allowed. */
  public static @Nullable Rejected checkWritable(ZPath root, Submission submission) {
    return submission.isMirrorUpdate()
            || CommandTraversal.clientLeaves(submission.command()).stream()
                .noneMatch(leaf -> modifies(root, leaf))
        ? null
        : Rejected.of(
            ErrorCode.NOTREADONLY,
            root,
            "subtree "
                + root
                + " is a read-only mirror of another cluster: write to the source, or promote the"
                + " mirror");
  }

  private static boolean modifies(ZPath root, Command command) {
    return switch (command) {
      case Command.Check check -> false;
      case Command.Read read -> false;
      case Command.DeleteTree delete ->
          isMirrored(root, delete.path()) || root.isWithin(delete.path());
      case Command.SetAcl set ->
          isMirrored(root, set.path()) || (set.recursive() && root.isWithin(set.path()));
      case Command.Create create ->
          isMirrored(root, create.parent()) || isMirrored(root, create.path());
      case Command.SetQueue set ->
          isMirrored(root, set.queue())
              || (set.deadLetterQueue() != null && isMirrored(root, set.deadLetterQueue()));
      case Command.Requeue requeue ->
          isMirrored(root, requeue.queue()) || isMirrored(root, requeue.destination());
      case Command.OfPolicy policy -> false;
      case Command.OfRules rules -> false; // the mirror copies them separately
      case Command.OfKeys keys -> false;
      case Command.KeySteps steps -> false; // only the cluster itself proposes them
      case Command.Migrate migrate -> !(migrate.step() instanceof Migration.Step.OfEtcd);
      default -> {
        ZPath path = command.path();
        yield path != null && isMirrored(root, path);
      }
    };
  }
}
