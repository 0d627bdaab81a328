package io.quorate.state;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A condition on one znode, checked during apply. The write is rejected if it does not hold. */
public sealed interface Precondition {
  Precondition NONE = new None();
  Precondition ABSENT = new Absent();
  Precondition PRESENT = new Present();

  record None() implements Precondition {}

  /** {@code If-None-Match: *}. */
  record Absent() implements Precondition {}

  /** {@code If-Match: *}. */
  record Present() implements Precondition {}

  /** {@code If-Match}: the znode has one of these ETags, in the format of {@link Etags}. */
  record OneOf(List<String> etags) implements Precondition {
    public OneOf {
      etags = List.copyOf(etags);
    }
  }

  /** The lock at the znode is held with this fencing token. See {@link WaitQueue#isGranted}. */
  record Holding(long fencingToken) implements Precondition {}

  /**
   * The znode is absent, or its ACL is one that the proposer has checked for new readers. Unlike
   * {@link OneOf}, this can hold while other clients write the znode. Only members create it, so it
   * needs no permission.
   *
   * @param etag of the znode's ACL or data when it was checked; empty if it was absent
   * @param requested an ACL that passes too, whatever the ETag
   */
  record CheckedAcl(String etag, Acl requested) implements Precondition {
    public boolean holdsFor(@Nullable Znode node) {
      return node == null
          || etag.equals(Etags.acl(node))
          || etag.equals(Etags.data(node))
          || requested.equals(node.acl());
    }
  }

  /**
   * The policy at exactly this path is the one whose ETag the proposer has checked. Only members
   * create it, so it needs no permission.
   *
   * @param grants {@link Acl#NONE} if there was no policy
   */
  record CheckedPolicy(Acl grants) implements Precondition {
    public static CheckedPolicy of(Policies policies, ZPath path) {
      Policies.Policy policy = policies.at(path);
      return new CheckedPolicy(policy == null ? Acl.NONE : policy.grants());
    }
  }

  /** ZooKeeper's expected version; -1 matches any. */
  record Version(int version) implements Precondition {}

  /** Formats ETags, without the quotes that HTTP adds. */
  final class Etags {
    /** Tells the ETag of a listing from that of data with the same zxid. */
    public static final String LISTING_SUFFIX = ".children";

    private Etags() {}

    /** Whether one of {@code etags} allows a write or delete of {@code node}. */
    public static boolean anyMatches(List<String> etags, Znode node, int level) {
      if (etags.contains(data(node))) {
        return true;
      }
      return level >= FormatLevel.COMPOUND_ETAGS
          && (etags.contains(copied(node))
              || (node.pzxid() == node.mzxid() && etags.contains(listing(node))));
    }

    /** Covers all that a copy takes from a znode: data, ACL and sequence counter. */
    public static String copied(Znode node) {
      return data(node) + "+" + acl(node) + "+" + node.childCreations();
    }

    /** Returns the ETag of the children's names. */
    public static String listing(Znode node) {
      return listing(node.pzxid());
    }

    /** Returns the ETag of a listing that last changed at {@code pzxid}. */
    public static String listing(long pzxid) {
      return "0x" + Long.toHexString(pzxid) + LISTING_SUFFIX;
    }

    public static String data(Znode node) {
      return "0x" + Long.toHexString(node.mzxid());
    }

    public static String acl(Znode node) {
      return "a" + node.aversion() + "-0x" + Long.toHexString(node.czxid());
    }
  }
}
