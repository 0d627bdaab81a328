package io.quorate.protocol.http.policy;

import io.quorate.security.tls.CommonName;
import io.quorate.security.tls.SubjectName;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A user or group name without a password hash.
 *
 * @param scheme the only scheme that matches; null for any
 */
record PrincipalName(@Nullable String scheme, String name) {
  /** A digest identity without its hash, or with the mask that replaces it in responses. */
  private static final Pattern DIGEST_NAME = Pattern.compile("digest:([^:]+)(?::x)?");

  /**
   * Limit on matched identities, since each is checked against the full ACLs. Exceeds the number of
   * passwords that one person has.
   */
  static final int MAX_IDENTITIES = 20;

  /** Returns empty if {@code text} is not a name, such as a complete identity. */
  static Optional<PrincipalName> parse(String text) {
    Matcher digest = DIGEST_NAME.matcher(text);
    if (digest.matches()) {
      return Optional.of(new PrincipalName("digest", digest.group(1)));
    }
    return text.isEmpty() || text.contains(":")
        ? Optional.empty()
        : Optional.of(new PrincipalName(null, text));
  }

  /** Whether {@code identity} belongs to a principal with this name. */
  boolean matches(Identity identity) {
    if (scheme != null && !scheme.equals(identity.scheme())) {
      return false;
    }
    String id = identity.id();
    return switch (identity.scheme()) {
      case "digest" -> id.startsWith(name + ":");
      case "x509" ->
          SubjectName.canMatch(id)
              && (CommonName.of(id).filter(name::equals).isPresent()
                  || SubjectName.normalize(name).filter(id::equals).isPresent());
      case "sasl" -> id.equals(name) || id.startsWith(name + "@") || id.startsWith(name + "/");
      case "jwt", "group" -> id.equals(name);
      default -> false;
    };
  }

  /**
   * Returns up to {@link #MAX_IDENTITIES} identities with this name in {@code acls}. If there are
   * none, returns a placeholder identity that has only the permissions granted to everyone.
   */
  List<Identity> findIn(List<Acl> acls) {
    Set<Identity> found = new LinkedHashSet<>();
    for (Acl acl : acls) {
      for (Acl.Entry entry : acl.entries()) {
        var identity = new Identity(entry.scheme(), entry.id());
        if (found.size() < MAX_IDENTITIES && matches(identity)) {
          found.add(identity);
        }
      }
    }
    return found.isEmpty() ? List.of(new Identity("", name)) : new ArrayList<>(found);
  }
}
