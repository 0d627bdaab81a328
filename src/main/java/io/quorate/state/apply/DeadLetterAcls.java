package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.ItemQueue;
import io.quorate.state.Policies;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * Narrows the ACL of a dead-letter queue, so that it admits no client that the ACL or the policy of
 * its source queue denies. Not thread-safe.
 */
final class DeadLetterAcls {
  private final CommandContext context;

  DeadLetterAcls(CommandContext context) {
    this.context = context;
  }

  /**
   * Narrows the ACL if necessary. Both znodes must exist.
   *
   * @return false, without a change, if the dead-letter queue is too open and cannot be narrowed
   */
  boolean tryNarrow(ZPath source, ZPath deadLetterQueue) {
    if (context.level() < FormatLevel.PRIVATE_QUEUES) {
      return true;
    }
    Znode node = context.existing(deadLetterQueue);
    Acl narrowed = node.acl();
    for (Acl limit : List.of(context.existing(source).acl(), policyGrants(source))) {
      if (!isWithin(narrowed, limit) && !isPolicyWithin(deadLetterQueue, limit)) {
        narrowed = narrowed.intersect(limit);
      }
    }
    if (narrowed.equals(node.acl())) {
      return true;
    }
    boolean isValid = !context.resolveAcl(narrowed).isEmpty();
    if (!isValid
        || !keepsAReader(narrowed, source, deadLetterQueue)
        || !writersMayChooseAcl(deadLetterQueue, node)) {
      return false;
    }
    context.setSavepoint();
    Acl acl = context.internAcl(narrowed);
    context.replace(deadLetterQueue, node, node.withAcl(acl));
    RecipeProtection.setItemFolderAcls(context, deadLetterQueue, node.acl(), acl);
    return true;
  }

  private Acl policyGrants(ZPath path) {
    if (context.policies().nearest(path) instanceof Policies.Policy nearest) {
      return nearest.grants();
    }
    return context.policies().isClosed() ? new Acl(List.of()) : Acl.OPEN;
  }

  /** A policy below the queue replaces that of the queue, and may admit other readers. */
  private boolean isPolicyWithin(ZPath queue, Acl limit) {
    return context.policies().within(queue).allMatch(policy -> policy.path().equals(queue))
        && isWithin(policyGrants(queue), limit);
  }

  /**
   * Whether {@code limit} grants each exposing permission of {@code acl} to the same grantee, or to
   * anyone. The members of a group or an address range are unknown, so those must be equal.
   */
  private boolean isWithin(Acl acl, Acl limit) {
    if (limit.equals(Acl.OPEN) || limit.equals(acl)) {
      return true;
    }
    context.spend((acl.entries().size() + limit.entries().size()) / WorkBudget.VISITS_PER_UNIT);
    var granted = new LinkedHashMap<String, Integer>();
    limit.entries().forEach(entry -> granted.merge(grantee(entry), entry.perms(), (a, b) -> a | b));
    int toAnyone = granted.getOrDefault("world:anyone", 0);
    return acl.entries().stream()
        .allMatch(
            entry -> {
              int allowed = toAnyone | granted.getOrDefault(grantee(entry), 0);
              return (entry.perms() & ItemQueue.EXPOSING_PERMISSIONS & ~allowed) == 0;
            });
  }

  private static String grantee(Acl.Entry entry) {
    return entry.scheme() + ":" + entry.id();
  }

  /** Without a reader, the dead letters would be lost to all but superusers. */
  private boolean keepsAReader(Acl narrowed, ZPath source, ZPath deadLetterQueue) {
    Acl policy = policyGrants(deadLetterQueue);
    Acl readers = policy.equals(policyGrants(source)) ? narrowed : narrowed.intersect(policy);
    return readers.entries().stream().anyMatch(entry -> (entry.perms() & Acl.READ) != 0);
  }

  /**
   * WRITE suffices to make a queue a dead-letter queue, and must not suffice to lock out its
   * consumers. The author proves nothing: it may be a consumer or the cluster.
   */
  private boolean writersMayChooseAcl(ZPath queue, Znode node) {
    return node.acl().entries().stream()
            .allMatch(entry -> !has(entry, Acl.WRITE) || has(entry, Acl.ADMIN))
        && policyGrants(queue).entries().stream()
            .allMatch(
                grant ->
                    !has(grant, Acl.WRITE)
                        || has(grant, Acl.ADMIN)
                        || has(grant, Acl.CREATE | Acl.DELETE));
  }

  private static boolean has(Acl.Entry entry, int permissions) {
    return (entry.perms() & permissions) == permissions;
  }
}
