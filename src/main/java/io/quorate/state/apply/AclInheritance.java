package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.State;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the ACL of a new znode whose request names none. A read is authorized against the znode
 * alone, so an open znode in a private folder would be public. Not thread-safe.
 *
 * <p>The <em>folder</em> is the nearest existing ancestor, except for the containers of recipes in
 * which every client may create. If everyone may read it and create in it, it is <em>public</em>,
 * and the znode is open. Otherwise the znode gets the folder's ACL.
 */
public final class AclInheritance {
  /** What the inheriting znode is to the request. */
  enum Role {
    /** The value or counter that the request names. Its creator may gain READ and WRITE. */
    VALUE,
    /** A missing parent, a container or a queue. A gain would extend to other clients' data. */
    PARENT
  }

  private final CommandContext context;
  private final RecipeContainers containers;

  AclInheritance(CommandContext context, RecipeContainers containers) {
    this.context = context;
    this.containers = containers;
  }

  /**
   * Returns the ACL that apply would give to a value that {@code creator} adds to {@code parent}.
   */
  public static Acl predict(State state, List<Identity> creator, ZPath parent) {
    var author = new Author(0, Author.ANY_GENERATION, creator);
    var context = new CommandContext(new StateDraft(state, new WorkBudget()), author);
    var containers = new RecipeContainers(context, new PreconditionChecker(context));
    return new AclInheritance(context, containers).ofChild(parent, Role.VALUE);
  }

  /** Whether the rule applies to the command. A mirror is exempt, as it copies the results. */
  boolean applies() {
    return context.level() >= FormatLevel.INHERITED_ACLS && containers.areManaged();
  }

  /** Returns the resolved ACL of a new child of {@code parent}, which may be missing. */
  Acl ofChild(ZPath parent, Role role) {
    if (!applies()) {
      return Acl.OPEN;
    }
    Acl acl = aclOf(nearestFolder(parent));
    if (isPublic(acl)) {
      return Acl.OPEN;
    }
    // The history and each checkpoint repeat the ACL, although the request does not contain it.
    context.spend(acl.chars() / WorkBudget.INHERITED_ACL_CHARS_PER_UNIT);
    // An open container also admits authors that the folder does not.
    List<Identity> author = context.author().identities();
    boolean gains = role == Role.VALUE && acl.allows(Acl.CREATE, author);
    return gains ? withCreatorsGain(acl, author) : acl;
  }

  private boolean isPublic(Acl acl) {
    if (acl == Acl.OPEN) {
      return true;
    }
    boolean needsCreate = context.level() >= FormatLevel.FOLDER_ACLS;
    return acl.allows(Acl.READ, List.of()) && (!needsCreate || acl.allows(Acl.CREATE, List.of()));
  }

  /** An authenticated creator gains no ADMIN, which unmasks password hashes. */
  private static Acl withCreatorsGain(Acl folder, List<Identity> creator) {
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

  private ZPath nearestFolder(ZPath parent) {
    for (ZPath path = parent; !path.isRoot(); path = path.parent()) {
      if (context.find(path) instanceof Znode node && !isSharedContainer(path, node)) {
        return path;
      }
      context.spend(CommandContext.costOf(path));
    }
    return ZPath.ROOT;
  }

  private Acl aclOf(ZPath folder) {
    Znode node = context.existing(folder);
    return folder.isRoot() || context.ownerOf(folder, node) == null
        ? node.acl()
        : RecipeZnodes.effectiveAcl(context.tree(), folder, node, context.level());
  }

  /**
   * A container that a named ACL has claimed is still shared. Another restricted one is a folder.
   */
  private boolean isSharedContainer(ZPath path, Znode node) {
    boolean isContainer =
        RecipeZnodes.isMarker(node.contentType().orElse(null)) || containers.isCurators(path, node);
    return isContainer && node.acl().allows(Acl.CREATE, List.of());
  }
}
