package io.quorate.protocol.http.znode;

import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Sets the ACL of a transferred folder last, if it would deny creating the children. Until then,
 * the folder has a provisional ACL with an additional entry. That entry grants no read permission,
 * so the history reveals no more than under the final ACL.
 */
final class DeferredAcls {
  private static final int PERMISSIONS = Acl.CREATE | Acl.ADMIN;

  private DeferredAcls() {}

  /**
   * Returns {@code operations}, with a provisional ACL where {@code caller} needs one.
   *
   * @param laterFolders the znodes that get children from a later plan
   */
  static List<Command.Op> rewrite(
      List<Command.Op> operations, Set<ZPath> laterFolders, List<Identity> caller) {
    Set<ZPath> folders = new HashSet<>(laterFolders);
    Set<ZPath> implicitFolders = new HashSet<>();
    for (Command.Op operation : operations) {
      if (operation instanceof Command.Create create) {
        folders.add(create.parent());
        if (create.parents() != Command.Parents.REQUIRED) {
          SubtreePlanner.addAncestors(create.parent(), implicitFolders);
        }
      }
    }
    folders.addAll(implicitFolders);
    var rewritten = new ArrayList<Command.Op>();
    var finalAcls = new ArrayList<Command.Op>();
    for (Command.Op operation : operations) {
      Optional<Acl> acl = aclOf(operation).filter(any -> folders.contains(operation.path()));
      Optional<Acl.Entry> entry = acl.flatMap(own -> additionalEntry(own, caller));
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

  /** Whether {@code current} is the ACL that precedes {@code desired} in a plan of the caller. */
  static boolean isProvisional(Acl desired, Acl current, List<Identity> caller) {
    List<Acl.Entry> entries = current.entries();
    return entries.size() == desired.entries().size() + 1
        && entries.containsAll(desired.entries())
        && additionalEntry(desired, caller).filter(entries::contains).isPresent();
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

  /** Returns the entry that {@code identities} need besides {@code acl}, if they need one. */
  static Optional<Acl.Entry> additionalEntry(Acl acl, List<Identity> identities) {
    if (new Acl(resolve(acl, identities)).allows(Acl.CREATE, identities)) {
      return Optional.empty();
    }
    return Optional.of(
        resolve(Acl.CREATOR, identities).stream()
            .map(creator -> new Identity(creator.scheme(), creator.id()))
            .findFirst()
            .or(() -> identities.stream().filter(id -> id.scheme().equals("ip")).findFirst())
            .map(identity -> new Acl.Entry(PERMISSIONS, identity.scheme(), identity.id()))
            .orElse(new Acl.Entry(PERMISSIONS, "world", "anyone")));
  }

  private static List<Acl.Entry> resolve(Acl acl, List<Identity> identities) {
    return acl.resolveFor(identities, Acl.ExternalSchemes.SUPPORTED);
  }
}
