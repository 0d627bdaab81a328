package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The descendants of a znode at one zxid, with the values of secrets.
 *
 * @param entries parents first
 */
public record SubtreeSnapshot(String root, List<Entry> entries) {
  /**
   * One znode.
   *
   * @param name the path relative to the root, such as {@code db/url}
   * @param isFolder whether the znode has children, or once had some and has no value
   */
  public record Entry(String path, String name, byte[] data, boolean isFolder, boolean isSecret) {
    Entry asFolder() {
      return new Entry(path, name, data, true, isSecret);
    }
  }

  /**
   * Reads the subtree at the normalized path {@code root}.
   *
   * @throws CliException if the root is missing or any value is unknown
   */
  public static SubtreeSnapshot read(CliClient client, String root) {
    var znodes = new ArrayList<RemoteZnode>();
    SubtreeReader.walk(
        client,
        root,
        SubtreeReader.UNLIMITED_DEPTH,
        SubtreeReader.Detail.COUNTERS,
        Secrets.REVEALED,
        znodes::add);
    if (znodes.removeFirst().data().length > 0 && znodes.isEmpty()) {
      throw CliException.failed(
          root + " is a single value, not a subtree; name its parent, or use quorate get");
    }
    var parents = new HashSet<String>();
    for (RemoteZnode znode : znodes) {
      if (!znode.isReadable() || znode.isMasked()) {
        throw CliException.failed(
            "%s cannot be read; grant read permission, or move it out of %s (NOAUTH)"
                .formatted(znode.path(), root));
      }
      parents.add(RemoteZnode.parentPath(znode.path()));
    }
    Set<String> secrets = Secrets.match(client, znodes.stream().map(RemoteZnode::path).toList());
    var entries = new ArrayList<Entry>();
    for (RemoteZnode znode : znodes) {
      String path = znode.path();
      String name = path.substring(RemoteZnode.childPath(root, "").length());
      boolean isFolder =
          parents.contains(path) || (znode.data().length == 0 && znode.sequence() > 0);
      entries.add(new Entry(path, name, znode.data(), isFolder, secrets.contains(path)));
    }
    return new SubtreeSnapshot(root, List.copyOf(entries));
  }

  /** Whether the subtree has nothing but folders without values. An empty leaf is a value. */
  public boolean isEmpty() {
    return entries.stream().allMatch(entry -> entry.isFolder() && entry.data().length == 0);
  }
}
