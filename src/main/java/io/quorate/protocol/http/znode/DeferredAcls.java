package io.quorate.protocol.http.znode;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ProvisionalAcl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Sets the ACL of a copied or restored folder last, if it would deny creating the children. */
final class DeferredAcls {
  private DeferredAcls() {}

  /** Returns {@code operations}, with a {@link ProvisionalAcl} where {@code caller} needs one. */
  static List<Command.Op> rewrite(List<Command.Op> operations, List<Identity> caller) {
    Set<ZPath> folders = new HashSet<>();
    for (Command.Op operation : operations) {
      if (operation instanceof Command.Create create) {
        folders.add(create.parent());
      }
    }
    var rewritten = new ArrayList<Command.Op>();
    var finalAcls = new ArrayList<Command.Op>();
    for (Command.Op operation : operations) {
      Optional<Acl> acl = aclOf(operation).filter(any -> folders.contains(operation.path()));
      Optional<Acl.Entry> entry = acl.flatMap(own -> ProvisionalAcl.additionalEntry(own, caller));
      if (acl.isPresent() && entry.isPresent()) {
        var entries = new ArrayList<>(acl.get().entries());
        entries.add(entry.get());
        rewritten.add(withAcl(operation, new Acl(entries)));
        finalAcls.add(new Command.SetAcl(operation.path(), acl.get(), Precondition.NONE));
      } else {
        rewritten.add(operation);
      }
    }
    rewritten.addAll(finalAcls);
    return rewritten;
  }

  /** Whether {@code current} is a new copy of {@code original} that awaits its final ACL. */
  static boolean isProvisional(Znode original, Znode current, List<Identity> caller) {
    List<Acl.Entry> entries = current.acl().entries();
    return current.czxid() != original.czxid()
        && entries.size() == original.acl().entries().size() + 1
        && entries.containsAll(original.acl().entries())
        && ProvisionalAcl.additionalEntry(original.acl(), caller)
            .filter(entries::contains)
            .isPresent();
  }

  private static Optional<Acl> aclOf(Command.Op operation) {
    return switch (operation) {
      case Command.Create create -> Optional.of(create.acl());
      case Command.SetAcl set -> Optional.of(set.acl());
      default -> Optional.empty();
    };
  }

  private static Command.Op withAcl(Command.Op operation, Acl acl) {
    return operation instanceof Command.Create create
        ? new Command.Create(
            create.parent(),
            create.name(),
            create.naming(),
            create.data(),
            create.contentType(),
            acl,
            create.lifetime(),
            create.parents())
        : new Command.SetAcl(operation.path(), acl, Precondition.NONE);
  }
}
