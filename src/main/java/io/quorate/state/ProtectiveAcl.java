package io.quorate.state;

import io.quorate.state.tree.Acl;
import java.util.ArrayList;
import java.util.List;

/**
 * The ACL of a folder that is created for a restricted znode. A delete is authorized against the
 * parent, so an open folder would let any client replace that znode with its own.
 */
public final class ProtectiveAcl {
  /** The format level that adds {@link Command.Parents#PROTECTIVE}. */
  public static final int LEVEL = 11;

  /** Other clients can still list the folder, and put their own znodes and locks in it. */
  private static final Acl.Entry ANYONE_SHARES =
      new Acl.Entry(Acl.READ | Acl.WRITE | Acl.CREATE, "world", "anyone");

  private static final int MODIFYING = Acl.WRITE | Acl.DELETE | Acl.ADMIN;

  private ProtectiveAcl() {}

  /** Whether a znode with {@code acl} needs the protection. */
  public static boolean isNeededFor(Acl acl) {
    return !acl.allows(Acl.READ, List.of()) || !acl.allows(Acl.WRITE, List.of());
  }

  /**
   * Returns the folder's ACL. Its owners are the creator and the clients that may modify the znode,
   * or else those that may read it. Without any it is open, or nobody could delete it again.
   *
   * @param child the resolved ACL of the new znode
   * @param creator the entries of the author's authenticated identities, if any
   */
  public static Acl of(List<Acl.Entry> child, List<Acl.Entry> creator) {
    List<Acl.Entry> named = child.stream().filter(each -> !each.scheme().equals("world")).toList();
    var owners = new ArrayList<>(creator);
    named.stream().filter(each -> (each.perms() & MODIFYING) != 0).forEach(owners::add);
    if (owners.isEmpty()) {
      named.stream().filter(each -> (each.perms() & Acl.READ) != 0).forEach(owners::add);
    }
    if (owners.isEmpty()) {
      return Acl.OPEN;
    }
    var entries = new ArrayList<>(List.of(ANYONE_SHARES));
    owners.forEach(each -> entries.add(new Acl.Entry(Acl.ALL, each.scheme(), each.id())));
    return new Acl(entries);
  }
}
