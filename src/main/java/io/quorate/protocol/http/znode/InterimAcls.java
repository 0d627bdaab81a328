package io.quorate.protocol.http.znode;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Restricts reading before a restore writes a value whose restored ACL has fewer readers, because
 * the history keeps each version with the ACL that it was written under. Not thread-safe.
 *
 * <p>The restored ACL itself could deny the caller the rest of the restore. So an interim ACL has
 * the readers of the restored ACL, and all other permissions of the current one. If that exceeds
 * the size limit of an ACL, the value is written first.
 */
final class InterimAcls {
  private record Narrowing(Acl current, Acl restored) {
    Acl interim() {
      var granted = new LinkedHashMap<Identity, Integer>();
      grant(granted, current, Acl.ALL & ~Acl.READ);
      grant(granted, restored, Acl.READ);
      var entries = new ArrayList<Acl.Entry>();
      granted.forEach(
          (grantee, perms) -> entries.add(new Acl.Entry(perms, grantee.scheme(), grantee.id())));
      // An empty ACL is invalid. The caller is then an operator, which any ACL admits.
      return entries.isEmpty() ? restored : new Acl(entries);
    }

    private static void grant(Map<Identity, Integer> granted, Acl acl, int mask) {
      for (Acl.Entry entry : acl.entries()) {
        int perms = entry.perms() & mask;
        if (perms != 0) {
          granted.merge(new Identity(entry.scheme(), entry.id()), perms, (a, b) -> a | b);
        }
      }
    }
  }

  private final Map<ZPath, Acl> byPath = new HashMap<>();

  /** Many znodes may share a large ACL. */
  private final Map<Narrowing, Acl> interned = new HashMap<>();

  /** Records that the znode at {@code path} gets both a value and the {@code restored} ACL. */
  void record(ZPath path, Acl current, Acl restored) {
    if (!restored.hasFewerReadersThan(current)) {
      return;
    }
    Acl interim = interned.computeIfAbsent(new Narrowing(current, restored), Narrowing::interim);
    if (!interim.isTooLarge()) {
      byPath.put(path, interim);
    }
  }

  /** Returns the size in characters of the ACLs that {@link #rewrite} adds. */
  long chars() {
    return byPath.values().stream().mapToLong(Acl::chars).sum();
  }

  /** Returns {@code operations}, with each interim ACL directly before its value. */
  List<Command.Op> rewrite(List<Command.Op> operations) {
    var rewritten = new ArrayList<Command.Op>();
    for (Command.Op operation : operations) {
      boolean writesValue =
          RestoreBatches.dataOf(operation) instanceof Bytes data && data.size() > 0;
      if (writesValue && byPath.get(operation.path()) instanceof Acl interim) {
        rewritten.add(new Command.SetAcl(operation.path(), interim, Precondition.NONE));
      }
      rewritten.add(operation);
    }
    return rewritten;
  }
}
