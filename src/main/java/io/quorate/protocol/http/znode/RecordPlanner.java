package io.quorate.protocol.http.znode;

import static java.util.Objects.requireNonNullElse;

import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.znode.PlanApi.SkippedZnode;
import io.quorate.protocol.http.znode.RecordPage.Mode;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.RecipeRole;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.RecipeZnodes.Content;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.TreeDraft;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeAttribute;
import io.quorate.state.tree.ZnodeTree;
import java.text.Normalizer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Selects the differences between a {@link RecordPage} and the state, by the rules of {@code
 * import}, {@code apply} or {@code restore}. It reveals no more than a listing of the subtree and a
 * read of each compared value. Makes one plan; not thread-safe.
 */
final class RecordPlanner {
  private static final ZPath SYSTEM_PATH = ZPath.of("/zookeeper");
  private static final int MAX_WARNINGS = 1_000;

  /** The heap of a skipped or unnormalized path or of a warning, without its text. */
  private static final int NOTE_BYTES = 100;

  private final RecordPage page;
  private final State state;
  private final HttpCaller caller;
  private final CallerView view;
  private final CallerView comparisons;
  private final SubtreePlanner planner;

  private final LiveRecipes recipes;
  private final boolean isRestore;

  private final Map<ZPath, String> skipReasons = new TreeMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> unnormalized = new ArrayList<>();
  private int keptValueCount;
  private long noteBytes;

  /**
   * @param view masks the secrets that are not worth an audit record just to be counted
   * @param comparisons audits each secret that is compared with a record
   */
  RecordPlanner(RecordPage page, CallerView view, HttpCaller caller, SecretMask comparisons) {
    this.page = page;
    this.state = view.state();
    this.caller = caller;
    this.view = view;
    this.comparisons = view.masking(comparisons);
    this.planner = new SubtreePlanner(view);
    this.isRestore = page.mode() == Mode.RESTORE;
    this.recipes = LiveRecipes.ofRecords(recordTree(page), view, page.root(), isRestore);
  }

  /**
   * @throws Problem if a znode is unreadable, or cannot take the value of its record
   */
  SubtreePlanner.Plan plan() {
    for (DesiredRecord record : page.records()) {
      if (record.path().isWithin(page.root()) && !record.fields().skip()) {
        ClearanceGuard.requireVisible(state, caller, record.path());
      }
    }
    if (isRestore && page.root().isWithin(SYSTEM_PATH)) {
      throw Problem.badArguments(SYSTEM_PATH + " cannot be restored");
    }
    if (page.next() instanceof ZPath next) {
      planner.expect(next);
    }
    if (page.mode() != Mode.IMPORT && state.tree().find(page.root()) instanceof Znode root) {
      visit(page.root(), root, null);
    }
    for (DesiredRecord record : page.records()) {
      if (!record.path().isWithin(page.root())) {
        restoreAncestor(record);
      } else if (page.precedes(record.path())) {
        continueCounter(record);
      } else if (isRestore) {
        restore(record);
      } else if (!record.fields().skip() && !sparesRecipe(record)) {
        write(record);
      }
    }
    return planner.plan();
  }

  /**
   * Visits the existing znodes of the page's range at and below {@code path}.
   *
   * @param unmatchedRoot the topmost ancestor without a record at or below it, if any
   * @return whether the range continues after them
   */
  private boolean visit(ZPath path, Znode node, @Nullable ZPath unmatchedRoot) {
    if (page.follows(path)) {
      return false;
    }
    if (path.isWithin(SYSTEM_PATH)) { // every client needs it
      planner.keep(path);
      return true;
    }
    if (isRestore) { // otherwise the plan would show whether it belongs to a recipe
      requireReadable(path, node);
    }
    boolean isResumed = page.precedes(path);
    if (!isResumed && page.mode() == Mode.APPLY) {
      noteUnnormalized(path);
    }
    DesiredRecord record = page.find(path);
    if (record != null && record.fields().skip()) {
      skip(path, "excluded");
      planner.keep(path);
      return true;
    }
    ZPath top = unmatchedRoot;
    if (record == null && !page.hasRecordsBelow(path) && !isResumed) {
      if (page.request().delete() && page.isHidden(path)) {
        skip(path, "hidden");
        planner.keep(path);
        return true;
      }
      top = requireNonNullElse(unmatchedRoot, path);
      remove(path, node, top);
    }
    return node.numChildren() == 0
        || !view.mayRead(path, node)
        || visitChildren(path, isResumed, top);
  }

  private boolean visitChildren(ZPath parent, boolean isResumed, @Nullable ZPath unmatchedRoot) {
    String after = null;
    if (isResumed) {
      ZPath first = page.from();
      while (!first.parent().equals(parent)) {
        first = first.parent();
      }
      after = first.name();
      if (state.tree().find(first) instanceof Znode node && !visit(first, node, unmatchedRoot)) {
        return false;
      }
    }
    CallerView.Children children = view.childrenToTransfer(parent, after);
    while (children.next()) {
      ZPath child = parent.child(children.name());
      if (!visit(child, Objects.requireNonNull(state.find(child)), unmatchedRoot)) {
        return false;
      }
    }
    return true;
  }

  /** Plans the deletion of a znode without a record, unless it is in use. */
  private void remove(ZPath path, Znode node, ZPath unmatchedRoot) {
    if (isRestore) {
      if (skipsRecipe(path) || node.isEphemeral()) {
        planner.keep(path);
      } else {
        add(ZnodeDifference.toDelete(path, node, Content.of(node) == Content.VALUE));
      }
    } else if (page.request().delete()) {
      requireReadable(path, node);
      if (isInUse(path, node) || recipes.ownerOf(path).isPresent()) {
        skip(unmatchedRoot, "in-use");
        planner.keep(path);
      } else {
        add(ZnodeDifference.toDelete(path, node, false));
      }
    }
  }

  /** Whether a line or a file belongs to an existing recipe, which is named if it differs. */
  private boolean sparesRecipe(DesiredRecord record) {
    ZPath path = record.path();
    ZPath owner = recipes.ownerOf(path).orElse(null);
    if (owner == null || (owner.equals(path) && view.isDenied(path))) {
      return false; // an unreadable znode is treated like a value, which cannot be compared either
    }
    requireReadable(owner, Objects.requireNonNull(state.find(owner)));
    Znode current = view.find(path);
    boolean differs = current != null && record.size() > 0 && !hasSameData(record, current);
    if (recipes.isMissingItem(path) || (differs && ItemQueue.isItem(path))) {
      if (!page.request().allowIncompleteQueues()) {
        throw Problem.badArguments(
            "the queue %s exists, and lacks items of the source; import to a side path, and requeue them"
                .formatted(owner));
      }
      skipReasons.remove(owner);
      skip(owner, "incomplete-queue");
    } else if (differs) {
      skip(owner, "recipe");
    }
    if (current != null) {
      finishAcl(record, current);
    }
    return true;
  }

  /** Plans a line of an export, or a file. */
  private void write(DesiredRecord record) {
    ZPath path = record.path();
    boolean isEmptyFolder = record.fields().folder() && !page.hasRecordsBelow(path);
    Znode current = findListed(path);
    if (current == null) {
      String type = isEmptyFolder ? FolderType.CONTENT_TYPE : record.fields().contentType();
      create(record, type, requireNonNullElse(record.acl(), Acl.UNSPECIFIED));
    } else if (!view.mayRead(path, current)) {
      passUnreadable(record, current);
    } else if (record.fields().folder()) {
      updateFolder(record, current, isEmptyFolder);
    } else {
      finishAcl(record, current);
      updateValue(record, current);
    }
  }

  private void create(DesiredRecord record, @Nullable String type, Acl acl) {
    Znode desired = record.toZnode(record.valueInsteadOf(null), type, acl, page.counterOf(record));
    // An implicit parent would not get the ACL that it had.
    var parents = isRestore ? Command.Parents.REQUIRED : Command.Parents.CREATED;
    add(ZnodeDifference.toCreate(record.path(), desired, parents));
  }

  private void passUnreadable(DesiredRecord record, Znode current) {
    if (record.hasValue() && page.request().keep()) {
      keptValueCount++;
    } else if (record.hasValue()) {
      requireReadable(record.path(), current);
    }
    planner.raiseCounter(record.path(), page.counterOf(record));
  }

  /** Empties a former file, and marks a znode that {@code pull} would take for an empty file. */
  private void updateFolder(DesiredRecord record, Znode current, boolean isEmptyFolder) {
    boolean isFormerFile = page.request().delete() && current.dataLength() > 0;
    boolean looksLikeEmptyFile =
        current.dataLength() == 0
            && current.childCreations() == 0
            && current.numChildren() == 0
            && !FolderType.matches(current.contentType().orElse(null));
    if ((isFormerFile || (isEmptyFolder && looksLikeEmptyFile))
        && !isInUse(record.path(), current)) {
      update(record, current, isEmptyFolder ? FolderType.CONTENT_TYPE : null, true);
    }
  }

  private void updateValue(DesiredRecord record, Znode current) {
    if (!record.hasValue() || keepsValue(record, current)) {
      update(record, current, null, false);
      return;
    }
    // A value replaces an empty folder, and does not inherit its content type.
    String currentType = RecipeZnodes.valueType(current).orElse(null);
    String type = record.fields().contentType();
    if (type == null && !FolderType.matches(currentType)) {
      type = currentType;
    }
    boolean isMarker = RecipeZnodes.isMarker(type) || RecipeZnodes.COUNTER_MARKER.equals(type);
    boolean hasSameData = hasSameData(record, current);
    boolean isEqual = hasSameData && (isMarker || Objects.equals(type, currentType));
    // A file has neither a content type nor a lifetime.
    if (page.mode() == Mode.APPLY && (isEqual || (hasSameData && record.size() > 0))) {
      return;
    }
    boolean becomesPersistent = RecipeZnodes.isRecipeContainer(current) && record.size() > 0;
    if (!becomesPersistent) {
      compareLifetimes(record, current);
    }
    update(record, current, type, !isEqual);
  }

  private boolean keepsValue(DesiredRecord record, Znode current) {
    if (page.mode() == Mode.APPLY) {
      // An empty file, which pull writes for a barrier's znode, does not clear a recipe's state.
      Content content = Content.of(current);
      return record.size() == 0
          && (content == Content.BARRIER_ROUND || content == Content.LAST_GRANT);
    }
    if (!page.request().keep() || takesFirstValue(record, current)) {
      return false;
    }
    if (view.isMasked(record.path(), current) || !record.hasDataOf(current)) {
      keptValueCount++;
    }
    return true;
  }

  /** A znode that was created empty, such as the destination of an import, has no value to keep. */
  private static boolean takesFirstValue(DesiredRecord record, Znode current) {
    boolean wasNeverWritten = current.dataLength() == 0 && current.version() == 0;
    return record.size() > 0
        && wasNeverWritten
        && !isInUse(record.path(), current)
        && describe(current.lifetime()).equals(describe(record.lifetime()));
  }

  /** An existing znode keeps its lifetime, so a value would vanish, or never expire. */
  private void compareLifetimes(DesiredRecord record, Znode current) {
    String existing = describe(current.lifetime());
    String desired = describe(record.lifetime());
    if (existing.equals(desired)) {
      return;
    }
    String difference =
        "%s stays %s, but is %s in the source; delete it first to change its lifetime"
            .formatted(record.path(), existing, desired);
    if (record.size() > 0) {
      throw Problem.badArguments(difference + ", or remove it from the source")
          .with("path", record.path().toString());
    }
    if (warnings.size() < MAX_WARNINGS) {
      reserveNote(difference);
      warnings.add(difference);
    }
  }

  private static String describe(Lifetime lifetime) {
    return switch (lifetime) {
      case Lifetime.Persistent persistent -> "persistent";
      case Lifetime.Ephemeral ephemeral -> "ephemeral";
      case Lifetime.Container container -> "a container";
      case Lifetime.Ttl ttl -> "a TTL znode";
    };
  }

  /** Plans the sequence counter, and the value if it is to be written. */
  private void update(
      DesiredRecord record, Znode current, @Nullable String type, boolean writesValue) {
    Znode desired =
        record.toZnode(record.valueInsteadOf(current), type, current.acl(), page.counterOf(record));
    Set<ZnodeAttribute> attributes = writesValue ? Set.of(ZnodeAttribute.VALUE) : Set.of();
    add(ZnodeDifference.toUpdate(record.path(), desired, current, attributes));
  }

  /** The names in this page may raise the derived counter of a folder of an earlier one. */
  private void continueCounter(DesiredRecord record) {
    Znode current = findListed(record.path());
    int known =
        current != null && view.mayRead(record.path(), current) ? current.childCreations() : 0;
    if (record.fields().sequence() <= 0 && page.counterOf(record) > known) {
      planner.raiseCounter(record.path(), page.counterOf(record));
    }
  }

  /** Continues an interrupted run, which has created the folder but not set its ACL since. */
  private void finishAcl(DesiredRecord record, Znode current) {
    if (record.acl() instanceof Acl acl && current.aversion() == 0) {
      var resolved = new Acl(acl.resolveFor(caller.identities(), Acl.ExternalSchemes.SUPPORTED));
      if (DeferredAcls.isProvisional(resolved, current.acl(), caller.identities())
          && view.may(Acl.ADMIN, record.path(), current)) {
        planner.finishAcl(record.path(), acl);
      }
    }
  }

  /** Recreates a missing ancestor of the root, which would otherwise get another ACL. */
  private void restoreAncestor(DesiredRecord record) {
    ZPath path = record.path();
    boolean isFirstPage = page.request().from() == null;
    if (isFirstPage && !view.hides(path) && !state.tree().contains(path)) {
      create(record, record.fields().contentType(), requireNonNullElse(record.acl(), Acl.OPEN));
    }
  }

  /** Plans a znode of a backup, whose absent attributes are the default ones. */
  private void restore(DesiredRecord record) {
    ZPath path = record.path();
    if (path.isWithin(SYSTEM_PATH)) {
      return;
    }
    Znode current = findListed(path);
    if (current != null) {
      requireReadable(path, current);
    }
    boolean isListed = current != null || mayListParent(path);
    if (isListed && skipsRecipe(path)) {
      return;
    }
    String type = record.fields().contentType();
    Acl acl = requireNonNullElse(record.acl(), Acl.OPEN);
    if (current == null) {
      create(record, type, acl);
      return;
    }
    finishAcl(record, current);
    Set<ZnodeAttribute> selected = EnumSet.allOf(ZnodeAttribute.class);
    // A caller who sees the digests masked must not be able to test one.
    boolean looksEqual =
        !view.may(Acl.ADMIN, path, current)
            && acl.withoutHashes().equals(current.acl().withoutHashes());
    if (!page.request().restoreAcls() || looksEqual) {
      selected.remove(ZnodeAttribute.ACL);
    }
    boolean hasSameData = hasSameData(record, current);
    boolean isFullyEqual =
        hasSameData
            && current.lifetime().equals(record.lifetime())
            && Objects.equals(type, current.contentType().orElse(null));
    // POST /txn cannot write null data, so that stays only if nothing is written.
    Bytes value =
        isFullyEqual || (hasSameData && record.size() > 0)
            ? current.data().orElse(null)
            : record.valueInsteadOf(current);
    Znode desired = record.toZnode(value, type, acl, page.counterOf(record));
    add(ZnodeDifference.toRestore(path, desired, current, selected, view));
  }

  private boolean skipsRecipe(ZPath path) {
    Optional<ZPath> owner = recipes.ownerOf(path);
    owner
        .filter(recipe -> view.mayAt(Acl.READ, recipe))
        .ifPresent(
            recipe -> skip(recipe, recipes.isDeletedQueue(recipe) ? "deleted-queue" : "in-use"));
    return owner.isPresent();
  }

  /** Returns the records as a tree, in which their queues can be recognized. */
  private static ZnodeTree recordTree(RecordPage page) {
    var tree = new TreeDraft(ZnodeTree.EMPTY);
    Znode folder = Znode.create(Bytes.EMPTY, null, Acl.OPEN, Lifetime.PERSISTENT, 0, 0);
    tree.load(ZPath.ROOT, folder);
    for (DesiredRecord record : page.records()) {
      var missing = new ArrayDeque<ZPath>();
      for (ZPath path = record.path(); !tree.contains(path); path = path.parent()) {
        missing.push(path);
      }
      String type = record.fields().contentType();
      Znode node = record.toZnode(record.valueInsteadOf(null), type, Acl.OPEN, 0);
      missing.forEach(path -> tree.load(path, path.equals(record.path()) ? node : folder));
    }
    return tree.tree();
  }

  private boolean hasSameData(DesiredRecord record, Znode current) {
    return record.size() == current.dataLength()
        && !comparisons.isMasked(record.path(), current)
        && record.hasDataOf(current);
  }

  private static boolean isInUse(ZPath path, Znode node) {
    return node.isEphemeral() || RecipeRole.of(path, node).isPresent();
  }

  /** Returns the znode, unless the caller can neither read it nor list its parent. */
  private @Nullable Znode findListed(ZPath path) {
    Znode node = state.tree().find(path);
    return node != null && (view.mayRead(path, node) || mayListParent(path)) ? node : null;
  }

  private boolean mayListParent(ZPath path) {
    return view.mayAt(Acl.READ, path.parent());
  }

  private void requireReadable(ZPath path, Znode node) {
    if (!view.mayRead(path, node)) {
      throw Problems.noAuth("cannot compare " + path + ": read permission denied", caller)
          .with("path", path.toString())
          .atZxid(state.zxid());
    }
  }

  private void add(ZnodeDifference difference) {
    if (difference.isEmpty()) {
      return;
    }
    int limit = RestorePlan.MAX_CHANGES_IN_BATCHES;
    if (planner.differenceCount() == limit) {
      throw Problem.tooLarge(
          "the plan deletes more than " + limit + " adjacent znodes; delete their folders first",
          limit);
    }
    RequestWork.reserve(RestorePlan.CHANGE_BYTES + 2L * difference.path().toString().length());
    planner.add(difference);
  }

  private void skip(ZPath path, String reason) {
    if (skipReasons.putIfAbsent(path, reason) == null) {
      reserveNote(path.toString());
    }
  }

  private void noteUnnormalized(ZPath path) {
    String text = path.toString();
    if (Normalizer.isNormalized(text, Normalizer.Form.NFC)) {
      return;
    }
    String twin = Normalizer.normalize(text, Normalizer.Form.NFC);
    reserveNote(text + twin);
    unnormalized.add(text);
    // Normalization can yield a character that no path may have.
    if (twin.chars().noneMatch(c -> Character.isSurrogate((char) c))
        && findListed(ZPath.of(twin)) != null) {
      unnormalized.add(twin);
    }
  }

  private void reserveNote(String text) {
    long bytes = NOTE_BYTES + 2L * text.length();
    RequestWork.reserve(bytes);
    noteBytes += bytes;
  }

  List<SkippedZnode> skipped() {
    return skipReasons.entrySet().stream()
        .map(
            entry ->
                new SkippedZnode(
                    entry.getKey().toString(), entry.getValue(), counterAt(entry.getKey())))
        .toList();
  }

  private @Nullable Long counterAt(ZPath path) {
    return view.find(path) instanceof Znode node
            && RecipeZnodes.isCounter(node)
            && !view.isMasked(path, node)
        ? RecipeZnodes.counterValue(node, state.level())
        : null;
  }

  List<String> warnings() {
    return warnings;
  }

  List<String> unnormalized() {
    return unnormalized;
  }

  int keptValueCount() {
    return keptValueCount;
  }

  /** Returns the size of the skipped and unnormalized paths and of the warnings. */
  long noteBytes() {
    return noteBytes;
  }
}
