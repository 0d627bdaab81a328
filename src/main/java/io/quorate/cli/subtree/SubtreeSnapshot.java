package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * A subtree at one zxid, with the values of secrets, and without the data of locks, barriers and
 * queues.
 *
 * @param root a folder whose name is empty
 * @param entries its descendants, parents first
 */
public record SubtreeSnapshot(Entry root, List<Entry> entries) {
  /** Of Quorate and Curator. Unlike kazoo, they create a missing lock path as a container. */
  private static final String CURATOR_PREFIX = "_c_";

  /**
   * One znode.
   *
   * @param name the path relative to the root, such as {@code db/url}
   * @param kind based on the children that the snapshot includes
   * @param isPrivate whether the value is a secret, or not everyone may read it
   */
  public record Entry(
      String path, String name, byte[] data, Kind kind, boolean isPrivate, boolean isEphemeral) {
    public boolean isFolder() {
      return kind != Kind.VALUE;
    }

    Entry as(Kind other) {
      return new Entry(path, name, data, other, isPrivate, isEphemeral);
    }
  }

  /** The role of a znode. */
  public enum Kind {
    VALUE,
    FOLDER,
    /** Has no value, and once had children. An empty value that was unlocked looks the same. */
    EMPTIED_FOLDER,
    /** An empty value that has replaced a folder, and probably awaits new children. */
    RECREATED_FOLDER
  }

  /**
   * Reads the subtree at the normalized path {@code root}.
   *
   * @throws CliException if the root is missing or any value is unknown
   */
  public static SubtreeSnapshot read(CliClient client, String root) {
    var all = new ArrayList<RemoteZnode>();
    SubtreeReader.walk(
        client,
        root,
        SubtreeReader.UNLIMITED_DEPTH,
        SubtreeReader.Detail.ALL,
        Secrets.REVEALED,
        all::add);
    RemoteZnode top = all.removeFirst();
    var parents = new HashSet<String>();
    var znodes = new ArrayDeque<RemoteZnode>();
    var lockNodeCounts = new HashMap<String, Integer>();
    Set<String> twins = composedTwins(all);
    for (RemoteZnode znode : all.reversed()) {
      if (parents.contains(znode.path())
          || twins.contains(znode.path())
          || !existsOnlyForRecipe(znode)) {
        znodes.addFirst(znode);
        parents.add(RemoteZnode.parentPath(znode.path()));
      } else if (znode.isLockNode() && znode.name().startsWith(CURATOR_PREFIX)) {
        lockNodeCounts.merge(RemoteZnode.parentPath(znode.path()), 1, Integer::sum);
      }
    }
    if (valueOf(top).length > 0 && znodes.isEmpty()) {
      throw CliException.failed(
          root + " is a single value, not a subtree; name its parent, or use quorate get");
    }
    znodes.addFirst(top);
    for (RemoteZnode znode : znodes) {
      if (!znode.isReadable() || znode.isMasked()) {
        throw CliException.failed(
            "%s cannot be read; grant read permission, or move it out of %s (NOAUTH)"
                .formatted(znode.path(), root));
      }
    }
    Set<String> secrets = Secrets.match(client, znodes.stream().map(RemoteZnode::path).toList());
    Predicate<RemoteZnode> isPrivate =
        znode -> secrets.contains(znode.path()) || znode.isRestricted();
    var rootEntry =
        new Entry(root, "", valueOf(top), Kind.FOLDER, isPrivate.test(top), top.isEphemeral());
    znodes.removeFirst();
    var entries = new ArrayList<Entry>();
    for (RemoteZnode znode : znodes) {
      String path = znode.path();
      String name = path.substring(RemoteZnode.childPath(root, "").length());
      boolean hadOtherChildren = znode.sequence() > lockNodeCounts.getOrDefault(path, 0);
      Kind leaf = valueOf(znode).length == 0 && hadOtherChildren ? Kind.EMPTIED_FOLDER : Kind.VALUE;
      boolean isEmptyFolder =
          valueOf(znode).length == 0 && RemoteZnode.isFolderType(znode.contentType());
      Kind kind = parents.contains(path) || isEmptyFolder ? Kind.FOLDER : leaf;
      entries.add(
          new Entry(path, name, valueOf(znode), kind, isPrivate.test(znode), znode.isEphemeral()));
    }
    return new SubtreeSnapshot(rootEntry, List.copyOf(entries));
  }

  /**
   * A barrier creates a container, so any other znode with its round was an empty value. A periodic
   * lock creates a persistent znode, whose origin is therefore unknown.
   */
  private static boolean existsOnlyForRecipe(RemoteZnode znode) {
    return znode.isRecipeData() && (znode.isContainer() || !znode.hasBarrierRound());
  }

  /**
   * Returns the NFC form of each name that has another. Such a znode is never omitted, because
   * {@code apply} would then take the file of the other spelling for its own.
   */
  private static Set<String> composedTwins(List<RemoteZnode> znodes) {
    var twins = new HashSet<String>();
    for (RemoteZnode znode : znodes) {
      String composed = FileTree.toNfc(znode.name());
      if (!composed.equals(znode.name())) {
        twins.add(RemoteZnode.childPath(RemoteZnode.parentPath(znode.path()), composed));
      }
    }
    return twins;
  }

  private static byte[] valueOf(RemoteZnode znode) {
    return znode.hasRecipeState() ? new byte[0] : znode.data();
  }

  /**
   * Whether the subtree has nothing but folders without values. An empty leaf without the folder
   * type is a value.
   */
  public boolean isEmpty() {
    return entries.stream().allMatch(entry -> entry.isFolder() && entry.data().length == 0);
  }
}
