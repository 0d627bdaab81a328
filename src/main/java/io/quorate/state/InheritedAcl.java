package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.util.ArrayList;
import java.util.List;

/**
 * The ACL of a new znode whose request names none. A read is authorized against the znode alone, so
 * an open znode in a private folder would be public.
 */
public final class InheritedAcl {
  private InheritedAcl() {}

  /**
   * Returns the folder's ACL if that restricts reading, else the open ACL. An authenticated creator
   * can always read and write its znode. It gains no ADMIN, which unmasks password hashes.
   */
  public static Acl of(Acl folder, List<Identity> creator) {
    if (folder.allows(Acl.READ, List.of())) {
      return Acl.OPEN;
    }
    int missing =
        (folder.allows(Acl.READ, creator) ? 0 : Acl.READ)
            | (folder.allows(Acl.WRITE, creator) ? 0 : Acl.WRITE);
    if (missing == 0) {
      return folder;
    }
    var gain = new Acl(List.of(new Acl.Entry(missing, "auth", "")));
    var entries = new ArrayList<>(folder.entries());
    entries.addAll(gain.resolveFor(creator, Acl.ExternalSchemes.SUPPORTED));
    var extended = new Acl(entries);
    return extended.isTooLarge() ? folder : extended;
  }
}
