package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.protocol.http.znode.PlanApi.PlanStep;
import io.quorate.protocol.http.znode.RecordPage.Mode;
import io.quorate.protocol.http.znode.RestoreApi.RestoreChange;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.apply.AclInheritance;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Writes the plan of one page as steps with the operations of {@code POST /txn}. Writes one plan;
 * not thread-safe.
 */
final class PlanStepWriter {
  private static final int MAX_OLD_VALUE_BYTES = 2 << 20;

  /** The heap of a step, without its path, ACLs and old value. */
  private static final int STEP_BYTES = 400;

  private static final int ACL_ENTRY_BYTES = 200;

  /** The phases order the steps of different pages. */
  private enum Phase {
    /** A restore deletes under the current ACLs. */
    FIRST,
    MAIN,
    /** The deletes of apply, and the counters of the folders that span pages. */
    LAST,
    /** Of the folders that span pages. */
    FINAL_ACLS
  }

  private final RecordPage page;
  private final CallerView view;

  /** If so, an open znode stays open nowhere, as with {@code POST /copy}. */
  private final boolean copiesIntoPrivateFolder;

  private final List<PlanStep> steps = new ArrayList<>();

  /** The paths whose first step has the condition. A later one may be in another transaction. */
  private final Set<ZPath> guarded = new HashSet<>();

  /** The paths whose ACL an earlier step may have replaced. */
  private final Set<ZPath> withNewAcl = new HashSet<>();

  private int oldValueCount;
  private long oldValueBytes;
  private long bytes;

  PlanStepWriter(RecordPage page, CallerView view) {
    this.page = page;
    this.view = view;
    this.copiesIntoPrivateFolder =
        page.request().source() != null
            && !AclInheritance.predict(view.state(), List.of(), page.root().parent())
                .equals(Acl.OPEN);
  }

  List<PlanStep> write(SubtreePlanner.Plan plan) {
    List<Command.Op> operations = plan.operations();
    int firstCount = operations.size();
    while (firstCount > 0 && !(operations.get(firstCount - 1) instanceof Command.Delete)) {
      firstCount--;
    }
    var main = new ArrayList<Command.Op>();
    var last = new ArrayList<Command.Op>();
    var finalAcls = new ArrayList<Command.Op>();
    Set<Command.Op> spanning = spanningOperations(operations);
    for (Command.Op operation : operations.subList(firstCount, operations.size())) {
      if (!spanning.contains(operation)) {
        main.add(operation);
      } else if (operation instanceof Command.SetAcl) {
        finalAcls.add(operation);
      } else {
        last.add(operation);
      }
    }
    Map<Command.Op, String> changes = changesOf(plan);
    List<Command.Op> deletes = operations.subList(0, firstCount);
    if (page.mode() == Mode.RESTORE) {
      write(Phase.FIRST, deletes, changes);
    } else {
      last.addAll(deletes);
    }
    write(Phase.MAIN, RestoreBatches.withCountersAtCreation(main), changes);
    write(Phase.LAST, last, changes);
    write(Phase.FINAL_ACLS, finalAcls, changes);
    return steps;
  }

  /** Returns the counter and the final ACL of each folder that continues in the next page. */
  private Set<Command.Op> spanningOperations(List<Command.Op> operations) {
    Set<Command.Op> spanning = Collections.newSetFromMap(new IdentityHashMap<>());
    var lastAcls = new HashMap<ZPath, Command.SetAcl>();
    for (Command.Op operation : operations) {
      ZPath path = operation.path();
      if (!page.continuesBelow(path)) {
        continue;
      }
      if (operation instanceof Command.Sequence) {
        spanning.add(operation);
      } else if (operation instanceof Command.SetAcl set) {
        lastAcls.put(path, set);
      }
    }
    lastAcls.values().stream()
        .filter(set -> DeferredAcls.additionalEntry(set.acl(), view.identities()).isPresent())
        .forEach(spanning::add);
    return spanning;
  }

  /** Assigns each change to the last operation of its kind, which follows the temporary ones. */
  private static Map<Command.Op, String> changesOf(SubtreePlanner.Plan plan) {
    var unassigned = new HashSet<>(plan.changes());
    var changes = new IdentityHashMap<Command.Op, String>();
    for (Command.Op operation : plan.operations().reversed()) {
      String kind =
          switch (operation) {
            case Command.Create create -> "create";
            case Command.Delete delete -> "delete";
            case Command.SetAcl set -> "acl";
            case Command.Sequence counter -> "";
            default -> "set";
          };
      if (unassigned.remove(new RestoreChange(kind, operation.path().toString()))) {
        changes.put(operation, kind);
      }
    }
    return changes;
  }

  private void write(Phase phase, List<Command.Op> operations, Map<Command.Op, String> changes) {
    for (int i = 0; i < operations.size(); i++) {
      Command.Op operation = operations.get(i);
      boolean joinsNext =
          i + 1 < operations.size()
              ? RestoreBatches.dependsOn(operations.get(i + 1), operation)
              : operation instanceof Command.Create && page.continuesBelow(operation.path());
      steps.add(step(phase, operation, joinsNext, changes.get(operation)));
    }
  }

  private PlanStep step(
      Phase phase, Command.Op operation, boolean joinsNext, @Nullable String change) {
    ZPath path = operation.path();
    reserve(STEP_BYTES + 2L * path.toString().length());
    boolean needsValue = RestoreBatches.dataOf(operation) instanceof Bytes data && data.size() > 0;
    boolean replacesVersion =
        !(operation instanceof Command.Create || operation instanceof Command.Sequence);
    // An unreadable folder was taken for missing, and gets its final ACL.
    Znode current = replacesVersion ? view.find(path) : null;
    ObjectNode json = toJson(operation, needsValue);
    boolean setsAcl = operation instanceof Command.SetAcl;
    // A put may recreate the znode.
    boolean isFirstAcl = (setsAcl || operation instanceof Command.Put) && withNewAcl.add(path);
    if (current != null
        && setsAcl
        && isFirstAcl
        && PreviewGuard.hasStableAclEtag(view.state(), path)) {
      json.put("etag", Precondition.Etags.acl(current));
    }
    boolean hasValues = change != null && !change.equals("acl");
    Znode old = hasValues ? current : null;
    var oldData = TextOrBase64.of(old == null ? null : oldValue(path, old));
    boolean showsValue = needsValue || (old != null && old.dataLength() > 0);
    return new PlanStep(
        phase.ordinal(),
        path.toString(),
        json,
        needsValue ? true : null,
        current != null && guarded.add(path) ? Precondition.Etags.data(current) : null,
        joinsNext ? true : null,
        change,
        hasValues && showsValue && isMasked(path) ? true : null,
        old == null ? null : old.dataLength(),
        oldData.text(),
        oldData.base64());
  }

  private boolean isMasked(ZPath path) {
    if (view.mask() != SecretMask.ALL) {
      return false;
    }
    boolean isMarked = page.find(path) instanceof DesiredRecord record && record.fields().secret();
    return isMarked || view.isSecret(path);
  }

  private @Nullable Bytes oldValue(ZPath path, Znode node) {
    boolean isWanted =
        oldValueCount++ < page.request().oldValues()
            && oldValueBytes + node.dataLength() <= MAX_OLD_VALUE_BYTES;
    if (!isWanted || view.isMasked(path, node)) {
      return null;
    }
    oldValueBytes += node.dataLength();
    reserve(2L * node.dataLength());
    return node.data().orElse(Bytes.EMPTY);
  }

  private ObjectNode toJson(Command.Op operation, boolean needsValue) {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ZPath path = operation.path();
    switch (operation) {
      case Command.Create create -> {
        json.put("create", path.toString());
        if (create.parents() != Command.Parents.REQUIRED) {
          json.put("parents", true);
        }
        putValue(json, create.contentType(), needsValue);
        if (!create.lifetime().equals(Lifetime.PERSISTENT)) {
          putLifetime(json, create.lifetime());
        }
        if (!create.acl().isUnspecified()) {
          putAcl(json, create.acl());
        } else if (copiesIntoPrivateFolder || page.inheritsAcl(path)) {
          json.put("inheritAcl", true);
        }
      }
      case Command.SetData set ->
          putValue(json.put("set", path.toString()), set.contentType(), needsValue);
      case Command.Put put -> {
        putValue(json.put("set", path.toString()), put.contentType(), needsValue);
        putLifetime(json, put.lifetime());
      }
      case Command.SetAcl set -> putAcl(json.put("setAcl", path.toString()), set.acl());
      case Command.Delete delete -> json.put("delete", path.toString());
      case Command.Sequence counter -> {
        // Only the transaction that creates a znode may exceed that limit.
        int max =
            page.continuesBelow(path) ? Command.Sequence.MAX_EXPLICIT_NEXT : Integer.MAX_VALUE;
        json.put("sequence", path.toString()).put("next", Math.min(counter.next(), max));
      }
      default -> throw new IllegalStateException("unexpected operation of a plan: " + path);
    }
    boolean hasOrigin =
        page.mode() != Mode.APPLY && (needsValue || operation instanceof Command.Create);
    if (hasOrigin && page.find(path) instanceof DesiredRecord record) {
      putOrigin(json.putObject("origin"), record);
    }
    return json;
  }

  private static void putValue(ObjectNode json, @Nullable String contentType, boolean needsValue) {
    if (!needsValue) {
      json.put("data", "");
    }
    if (contentType != null) {
      json.put("contentType", contentType);
    }
  }

  private static void putLifetime(ObjectNode json, Lifetime lifetime) {
    if (lifetime instanceof Lifetime.Ttl(long ttlMs)) {
      json.put("ttl", ttlMs + "ms");
    } else {
      json.put("mode", lifetime.equals(Lifetime.CONTAINER) ? "container" : "persistent");
    }
  }

  private void putOrigin(ObjectNode origin, DesiredRecord record) {
    if (record.acl() instanceof Acl acl) {
      putAcl(origin, acl);
    }
    ZPath source = record.size() > 0 ? page.sourceOf(record.path()) : null;
    CallerView anyone = view.as(List.of());
    boolean isRestrictedNow =
        source != null && (anyone.isDenied(source) || !anyone.may(Acl.READ, source, Acl.OPEN));
    if (record.fields().restricted() || isRestrictedNow) {
      origin.put("restricted", true);
    }
    if (record.fields().secret() || (source != null && view.isSecret(source))) {
      origin.put("secret", true);
    }
  }

  private void putAcl(ObjectNode json, Acl acl) {
    reserve(acl.chars() + (long) ACL_ENTRY_BYTES * acl.entries().size());
    json.putPOJO("acl", Json.acl(acl));
  }

  private void reserve(long addedBytes) {
    RequestWork.reserve(addedBytes);
    bytes += addedBytes;
  }

  /** Returns the estimated size of the steps. */
  long bytes() {
    return bytes;
  }
}
