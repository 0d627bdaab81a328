package io.quorate.state.apply;

import io.quorate.state.ClusterSettings;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome.Rejected;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;

/** Factories for the rejections that several appliers share. */
final class Rejections {
  private Rejections() {}

  /** Rejects a missing znode. With {@code If-Match}, this counts as a failed precondition. */
  static Rejected missing(ZPath path, Precondition precondition) {
    boolean conditional =
        precondition instanceof Precondition.OneOf || precondition instanceof Precondition.Present;
    return new Rejected(ErrorCode.NONODE, path, "there is no " + path, conditional);
  }

  static Rejected noNode(ZPath path) {
    return Rejected.of(ErrorCode.NONODE, path, "there is no " + path);
  }

  static Rejected noAuth(ZPath path, String action) {
    return Rejected.of(ErrorCode.NOAUTH, path, "not allowed to " + action + " " + path);
  }

  static Rejected overQuota(ZPath path) {
    return Rejected.of(ErrorCode.QUOTAEXCEEDED, path, "quota exceeded at " + path);
  }

  /** Rejects an ACL that does not resolve. */
  static Rejected invalidAcl(ZPath path, Acl acl, int level) {
    String detail =
        "the ACL is empty or malformed, or uses the auth scheme without an authenticated identity";
    return invalidAcl(path, acl, level, detail);
  }

  /**
   * @param malformed the detail, unless the ACL is too large and the level allows a new text
   */
  static Rejected invalidAcl(ZPath path, Acl acl, int level, String malformed) {
    if (level < FormatLevel.FIXED_LENGTH_DETAILS || !acl.isTooLarge()) {
      return Rejected.of(ErrorCode.INVALIDACL, path, malformed);
    }
    return Rejected.of(
        ErrorCode.INVALIDACL,
        path,
        "an ACL or policy can have at most "
            + Acl.MAX_ENTRIES
            + " entries, with "
            + Acl.MAX_CHARS
            + " characters in their schemes and IDs; grant to groups or address ranges");
  }

  static Rejected tooLarge(ZPath path, int size, ClusterSettings settings) {
    return Rejected.of(
        ErrorCode.TOOLARGE,
        path,
        "data size " + size + " exceeds the limit of " + settings.maxDataBytes() + " bytes");
  }
}
