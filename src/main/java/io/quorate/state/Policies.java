package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.HeapBytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Access policies, each of which grants permissions on a subtree. Immutable. The nearest policy at
 * or above a path applies, and the znode's own ACL must allow the operation as well.
 *
 * <p>A path without a policy is unrestricted, unless the policies are closed.
 *
 * <p>Policies are sorted in pre-order, so that a subtree is contiguous and starts with its root.
 * The nearest policy is found by one binary search and a walk up the enclosing policies.
 */
public final class Policies {
  /** Maximum number of policies per cluster. */
  public static final int MAX_COUNT = 10_000;

  /** Maximum total length of all paths and grants. Every checkpoint writes them in full. */
  public static final int MAX_CHARS = 1 << 20;

  public static final Policies NONE = new Policies(List.of());

  private final Policy[] policies;

  /** For each policy, the index of the nearest enclosing policy, or -1. */
  private final int[] parentIndex;

  private final int chars;
  private final int grantCount;
  private final boolean closed;

  /** Differs only in {@link #closed}. Kept, because watches detect a change by identity. */
  private final Policies counterpart;

  /** Built on first use. */
  private volatile @Nullable Grantees grantees;

  /** The permissions granted on the subtree at {@code path}. */
  public record Policy(ZPath path, Acl grants) {
    private int chars() {
      return path.toString().length() + grants.chars();
    }
  }

  private Policies(List<Policy> sorted) {
    policies = sorted.toArray(Policy[]::new);
    parentIndex = new int[policies.length];
    int sum = 0;
    for (int i = 0; i < policies.length; i++) {
      parentIndex[i] = enclosing(i - 1, policies[i].path);
      sum += policies[i].chars();
    }
    chars = sum;
    grantCount = sorted.stream().mapToInt(policy -> policy.grants.entries().size()).sum();
    closed = false;
    counterpart = new Policies(this);
  }

  private Policies(Policies open) {
    policies = open.policies;
    parentIndex = open.parentIndex;
    chars = open.chars;
    grantCount = open.grantCount;
    closed = true;
    counterpart = open;
  }

  /**
   * Restores policies from the result of {@link #all}.
   *
   * @throws IllegalArgumentException if they are not in that order
   */
  public static Policies of(List<Policy> sorted) {
    for (int i = 1; i < sorted.size(); i++) {
      if (compare(sorted.get(i - 1).path.toString(), sorted.get(i).path.toString()) >= 0) {
        throw new IllegalArgumentException("policies out of order at " + sorted.get(i).path);
      }
    }
    return sorted.isEmpty() ? NONE : new Policies(sorted);
  }

  /** Whether a path without a policy is denied to all but operators. */
  public boolean isClosed() {
    return closed;
  }

  Policies withClosed(boolean newClosed) {
    return closed == newClosed ? this : counterpart;
  }

  public boolean isEmpty() {
    return policies.length == 0;
  }

  /** Estimates the heap that the policies occupy. A path is held as text and as a key. */
  public long heapBytes() {
    return 3L * chars + (long) HeapBytes.ACL_ENTRY_BYTES * (2 * policies.length + grantCount);
  }

  /** Returns all policies in pre-order. */
  public List<Policy> all() {
    return List.of(policies);
  }

  /**
   * Whether these policies are within the count and size limits. Any client may set policies on its
   * own znodes, so half of the capacity is reserved for operators. A change that does not grow the
   * policies compared with {@code before} is always allowed.
   */
  public boolean areWithinLimits(Policies before, boolean fullCapacity) {
    int divisor = fullCapacity ? 1 : 2;
    return policies.length <= MAX_COUNT / divisor && chars <= MAX_CHARS / divisor
        || policies.length <= before.policies.length && chars <= before.chars;
  }

  /** Returns the policy in effect at {@code path}; null if there is none at or above it. */
  public @Nullable Policy nearest(ZPath path) {
    if (policies.length == 0) {
      return null;
    }
    int found = search(path);
    int nearest = enclosing(found >= 0 ? found : -found - 2, path);
    return nearest < 0 ? null : policies[nearest];
  }

  /** Walks up from index {@code from} to the first policy that covers {@code path}; -1 if none. */
  private int enclosing(int from, ZPath path) {
    int index = from;
    while (index >= 0 && !path.isWithin(policies[index].path)) {
      index = parentIndex[index];
    }
    return index;
  }

  /**
   * Whether one of {@code identities} has all of {@code perms} at {@code path}. Writes, reads,
   * watch streams and the history all use this check.
   *
   * @param acl the ACL of the znode at {@code path}
   */
  public boolean isAllowed(int perms, List<Identity> identities, ZPath path, Acl acl) {
    return (acl == Acl.OPEN || acl.allows(perms, identities))
        && policyAllows(perms, identities, path);
  }

  /** Whether the nearest policy grants all of {@code perms} to one of {@code identities}. */
  private boolean policyAllows(int perms, List<Identity> identities, ZPath path) {
    Acl grants = grantsAt(path);
    return grants == Acl.OPEN || grants.allows(perms, identities);
  }

  /** Returns the grants of the nearest policy, or their default. */
  public Acl grantsAt(ZPath path) {
    Policy nearest = nearest(path);
    if (nearest != null) {
      return nearest.grants;
    }
    return closed ? Acl.NONE : Acl.OPEN;
  }

  /**
   * Whether a request must be denied without revealing if {@code path} exists. On a closed cluster,
   * that applies to a caller with no permission at the path or at its parent.
   */
  public boolean hides(List<Identity> identities, ZPath path) {
    return closed
        && !allowsAny(identities, path)
        && (path.isRoot() || !allowsAny(identities, path.parent()));
  }

  private boolean allowsAny(List<Identity> identities, ZPath path) {
    for (int permission = Acl.READ; permission <= Acl.ADMIN; permission <<= 1) {
      if (policyAllows(permission, identities, path)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the permissions that the policies leave {@code identities} on at least one path. */
  public int permissionsAnywhere(List<Identity> identities) {
    return (!closed && at(ZPath.ROOT) == null) || identities.contains(Identity.SUPER)
        ? Acl.ALL
        : grantees().publicPermissions() | grantees().permissionsOf(identities);
  }

  /** Whether a policy grants something to {@code identity} other than as {@code world:anyone}. */
  public boolean isGrantee(Identity identity) {
    return grantees().permissionsOf(List.of(identity)) != 0;
  }

  private Grantees grantees() {
    Grantees index = grantees;
    if (index == null) {
      index = new Grantees(all());
      grantees = index;
    }
    return index;
  }

  /** Returns these policies with {@code policy} added, replacing any at the same path. */
  public Policies with(Policy policy) {
    var changed = new ArrayList<Policy>(policies.length + 1);
    changed.addAll(Arrays.asList(policies));
    int found = search(policy.path);
    if (found >= 0) {
      changed.set(found, policy);
    } else {
      changed.add(-found - 1, policy);
    }
    return new Policies(changed).withClosed(closed);
  }

  /** Returns these policies after {@code changes}, each of which sets or removes one. */
  public Policies withAll(List<Command.OfPolicy> changes) {
    var byPath = new TreeMap<String, Policy>(Policies::compare);
    all().forEach(policy -> byPath.put(policy.path.toString(), policy));
    for (Command.OfPolicy change : changes) {
      if (change instanceof Command.SetPolicy(ZPath path, Acl grants)) {
        byPath.put(path.toString(), new Policy(path, grants));
      } else {
        byPath.remove(change.path().toString());
      }
    }
    return new Policies(List.copyOf(byPath.values())).withClosed(closed);
  }

  public Policies without(ZPath path) {
    int found = search(path);
    if (found < 0) {
      return this;
    }
    var changed = new ArrayList<Policy>(Arrays.asList(policies));
    changed.remove(found);
    return new Policies(changed).withClosed(closed);
  }

  /** Returns the policy set exactly at {@code path}, or null. */
  public @Nullable Policy at(ZPath path) {
    int found = search(path);
    return found < 0 ? null : policies[found];
  }

  /** Returns the policies at and below {@code path}, in pre-order. */
  public Stream<Policy> within(ZPath path) {
    int found = search(path);
    return Arrays.stream(policies, found >= 0 ? found : -found - 1, policies.length)
        .takeWhile(policy -> policy.path.isWithin(path));
  }

  /** Follows the contract of {@link Arrays#binarySearch}. */
  private int search(ZPath path) {
    int low = 0;
    int high = policies.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = compare(policies[middle].path.toString(), path.toString());
      if (order == 0) {
        return middle;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }

  /** Compares strings lexicographically, with {@code /} sorting before every other character. */
  private static int compare(String a, String b) {
    int commonPrefix = 0;
    int minLength = Math.min(a.length(), b.length());
    while (commonPrefix < minLength && a.charAt(commonPrefix) == b.charAt(commonPrefix)) {
      commonPrefix++;
    }
    if (commonPrefix == minLength) {
      return Integer.compare(a.length(), b.length());
    }
    if (a.charAt(commonPrefix) == '/') {
      return -1;
    }
    return b.charAt(commonPrefix) == '/'
        ? 1
        : Character.compare(a.charAt(commonPrefix), b.charAt(commonPrefix));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Policies that
        && that.closed == closed
        && Arrays.equals(that.policies, policies);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(policies);
  }

  @Override
  public String toString() {
    return Arrays.toString(policies);
  }
}
