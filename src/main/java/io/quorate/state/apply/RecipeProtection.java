package io.quorate.state.apply;

import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.LockNode;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.RecipeZnodes.Content;
import io.quorate.state.Submission.Author;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rules for znode operations on paths that a recipe uses: a client's value outlives the recipe,
 * and never replaces the recipe's state. A mirror is exempt, because it copies the results.
 */
final class RecipeProtection {
  private static final String CLEAR_FIRST =
      ": use another path, or write an empty value first to discard that";

  private RecipeProtection() {}

  private static boolean applies(CommandContext context) {
    return context.level() >= FormatLevel.RECIPE_ZNODES && !context.author().equals(Author.CLUSTER);
  }

  /** Returns a rejection if the data of {@code after} would replace a recipe's state, else null. */
  static @Nullable Rejected checkData(
      CommandContext context, ZPath path, Znode before, Znode after) {
    Content stored = Content.of(before);
    boolean hasNoRecipeState =
        stored == Content.VALUE || (stored == Content.EMPTY && before.numChildren() == 0);
    if (hasNoRecipeState || !applies(context) || clearsOrKeepsKind(stored, after)) {
      return null;
    }
    String state =
        switch (stored) {
          case VALUE -> null;
          case LAST_GRANT -> "the last grant of a periodic lock" + CLEAR_FIRST;
          case QUEUE_SETTINGS ->
              RecipeZnodes.hasQueueSettings(context.tree(), path, before)
                  ? "the settings of a queue" + CLEAR_FIRST
                  : null;
          case EMPTY, BARRIER_ROUND ->
              context.waitQueue(path).serves(LockNode.Family.BARRIER)
                  ? "the round of a barrier: use another path, or wait until its parties have left"
                  : null;
        };
    return state == null
        ? null
        : Rejected.of(ErrorCode.CONFLICT, path, "znode " + path + " stores " + state);
  }

  /** A client may discard a recipe's state, or write state of the same kind. */
  private static boolean clearsOrKeepsKind(Content stored, Znode after) {
    return after.dataLength() == 0 || Content.of(after) == stored;
  }

  /**
   * Returns the znode to store for a write of data. A value makes a recipe's container persistent,
   * and never has a marker, even if the client sent back the content type of an export.
   *
   * @param lifetime the lifetime that the client named, or null
   */
  static Znode afterWrite(
      CommandContext context, Znode before, Znode written, @Nullable Lifetime lifetime) {
    Znode after = lifetime == null ? written : written.withLifetime(lifetime);
    if (Content.of(after) == Content.QUEUE_SETTINGS
        && Content.of(before) == Content.QUEUE_SETTINGS
        && RecipeZnodes.isMarker(before.contentType().orElse(null))
        && applies(context)) {
      return after.withContentType(RecipeZnodes.MARKER); // edited settings stay settings
    }
    boolean isMarked = RecipeZnodes.isMarker(after.contentType().orElse(null));
    boolean isRecipeContainer = lifetime == null && RecipeZnodes.isRecipeContainer(before);
    if (!(isMarked || isRecipeContainer) || !applies(context)) {
      return after;
    }
    Content content = Content.of(after);
    if (content == Content.EMPTY || (content == Content.BARRIER_ROUND && isMarked)) {
      return isMarked ? after : after.withContentType(before.contentType().orElse(null));
    }
    boolean isRecipeState =
        content == Content.QUEUE_SETTINGS
            || (content == Content.LAST_GRANT && context.level() >= FormatLevel.CLAIMED_CONTAINERS);
    if (isMarked && !isRecipeState) {
      after = after.withContentType(null);
    }
    return isRecipeContainer ? after.withLifetime(Lifetime.PERSISTENT) : after;
  }

  /**
   * Stores a new ACL. A recipe's container that becomes restricted also becomes persistent, since
   * it would be created again with the open ACL. The folders of a queue follow the queue's ACL.
   */
  static Znode setAcl(CommandContext context, ZPath path, Znode before, Acl acl) {
    Znode after = before.withAcl(acl);
    if (applies(context)
        && RecipeZnodes.isRecipeContainer(before)
        && before.acl().allows(Acl.ALL, List.of())
        && !acl.allows(Acl.ALL, List.of())) {
      after = after.withLifetime(Lifetime.PERSISTENT);
    }
    context.replace(path, before, after);
    if (applies(context) && before.numChildren() > 0 && !acl.equals(before.acl())) {
      setItemFolderAcls(context, path, before.acl(), acl);
    }
    return after;
  }

  /** Gives a queue's new ACL to the item folders that have its previous one. */
  static void setItemFolderAcls(CommandContext context, ZPath queue, Acl previous, Acl acl) {
    for (String name : ItemQueue.ITEM_FOLDERS) {
      ZPath folderPath = queue.child(name);
      Znode folder = context.find(folderPath);
      if (folder != null
          && folder.acl().equals(previous)
          && RecipeZnodes.isItemFolder(context.tree(), folderPath, folder)) {
        context.replace(folderPath, folder, folder.withAcl(acl));
      }
    }
  }

  /**
   * Whether {@code node} already has {@code acl} through its queue or lock. A client that sets ACLs
   * from the top down may have given up ADMIN there, and must still succeed.
   */
  static boolean hasInherited(CommandContext context, ZPath path, Znode node, List<Acl.Entry> acl) {
    return context.ownerOf(path, node) instanceof ZPath owner
        && context.existing(owner).acl().entries().equals(acl)
        && (isLeafWithInitialAcl(node) || node.acl().entries().equals(acl))
        && context.policies().isAllowed(Acl.ADMIN, context.author().identities(), path, Acl.OPEN);
  }

  private static boolean isLeafWithInitialAcl(Znode node) {
    return node.aversion() == 0 && node.numChildren() == 0;
  }

  /**
   * Returns a denial if {@code path} is an item of a queue that denies the permission, else null.
   */
  static @Nullable Rejected authorizeItem(CommandContext context, int permission, ZPath path) {
    ZPath queue = ItemQueue.isItem(path) ? RecipeZnodes.ownerOf(path, context.level()) : null;
    if (queue == null) {
      return null;
    }
    return context.isAllowed(permission, path.parent(), context.existing(queue))
        ? null
        : Rejections.noAuth(queue, permission == Acl.CREATE ? "add items to" : "delete items of");
  }
}
