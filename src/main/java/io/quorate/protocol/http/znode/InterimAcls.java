package io.quorate.protocol.http.znode;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Restricts reading before a restore writes a value whose restored ACL has fewer readers, because
 * the history keeps each version with the ACL that it was written under. Not thread-safe.
 *
 * <p>The restored ACL itself could deny the caller the rest of the restore. So an interim ACL has
 * the readers of the restored ACL, and all other permissions of the current one.
 */
final class InterimAcls {
  private record Narrowing(Acl current, Acl restored) {
    Acl interim() {
      var entries = new ArrayList<Acl.Entry>(limit(current, Acl.ALL & ~Acl.READ));
      entries.addAll(limit(restored, Acl.READ));
      return new Acl(entries);
    }

    private static List<Acl.Entry> limit(Acl acl, int perms) {
      return acl.entries().stream()
          .map(entry -> new Acl.Entry(entry.perms() & perms, entry.scheme(), entry.id()))
          .filter(entry -> entry.perms() != 0)
          .toList();
    }
  }

  private final Map<ZPath, Acl> byPath = new HashMap<>();

  /** Many znodes may share a large ACL. */
  private final Map<Narrowing, Acl> interned = new HashMap<>();

  /** Records that the znode at {@code path} gets both a value and the {@code restored} ACL. */
  void record(ZPath path, Acl current, Acl restored) {
    if (restored.hasFewerReadersThan(current)) {
      byPath.put(
          path, interned.computeIfAbsent(new Narrowing(current, restored), Narrowing::interim));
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
