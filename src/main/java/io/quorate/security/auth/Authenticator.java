package io.quorate.security.auth;

import io.quorate.config.HashedPassword;
import io.quorate.state.tree.Identity;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Maps client credentials to identities. As in ZooKeeper, {@code digest} authentication does not
 * fail on a wrong password: it yields an identity that matches no ACL. Thread-safe.
 */
public final class Authenticator {
  /**
   * Limit on {@code digest} user names, because identities stay in memory with their connections.
   */
  public static final int MAX_USER_CHARS = 1_000;

  private final Optional<String> superDigest;
  private final List<Identity> operators;
  private final String algorithm;

  /**
   * @param superDigest {@code user:base64(sha1(user:password))} of the superuser
   * @throws IllegalArgumentException if the digest is malformed
   */
  public Authenticator(Optional<String> superDigest) {
    this(superDigest, List.of());
  }

  /**
   * @param operators additional identities with all permissions
   */
  public Authenticator(Optional<String> superDigest, List<Identity> operators) {
    this(superDigest, operators, DigestScheme.SHA_1);
  }

  /**
   * @param algorithm the password hash algorithm; must be the same on all members
   */
  public Authenticator(Optional<String> superDigest, List<Identity> operators, String algorithm) {
    if (superDigest.isPresent() && !HashedPassword.isWellFormed(superDigest.get(), algorithm)) {
      throw new IllegalArgumentException(
          "a super digest must have the form user:base64(sha1(user:password)), with 28 Base64"
              + " characters");
    }
    this.superDigest = superDigest;
    this.operators = List.copyOf(operators);
    this.algorithm = algorithm;
  }

  /** Whether any operator, including the superuser, matches {@code filter}. */
  public boolean hasOperator(Predicate<Identity> filter) {
    return Stream.concat(
            operators.stream(), superDigest.stream().map(id -> new Identity("digest", id)))
        .anyMatch(filter);
  }

  /**
   * Returns the identities of a client that has authenticated as {@code identity}. For an operator
   * they include {@link Identity#SUPER}.
   */
  public List<Identity> identitiesOf(Identity identity) {
    return operators.contains(identity) ? List.of(Identity.SUPER, identity) : List.of(identity);
  }

  /**
   * HTTP Basic authentication; equivalent to {@link #digest} of {@code user:password}.
   *
   * @return empty if the user name is longer than 1,000 characters
   */
  public List<Identity> basic(String user, String password) {
    return digestIdentities(user + ":" + password);
  }

  /**
   * The ZooKeeper protocol's {@code addauth digest}.
   *
   * @param userAndPassword {@code user:password} in UTF-8
   * @return empty if the user name is longer than 1,000 characters
   */
  public List<Identity> digest(byte[] userAndPassword) {
    return digestIdentities(new String(userAndPassword, StandardCharsets.UTF_8));
  }

  private List<Identity> digestIdentities(String userAndPassword) {
    int colon = userAndPassword.indexOf(':');
    if ((colon < 0 ? userAndPassword.length() : colon) > MAX_USER_CHARS) {
      return List.of();
    }
    String id = DigestScheme.id(userAndPassword, algorithm);
    var identity = new Identity("digest", id);
    if (colon == userAndPassword.length() - 1) {
      // Anyone knows an empty password, and a script with an unset variable configures one.
      return List.of(identity);
    }
    return isSuper(id) ? List.of(Identity.SUPER, identity) : identitiesOf(identity);
  }

  /** Compares in constant time, to prevent timing attacks on the password. */
  private boolean isSuper(String id) {
    return superDigest.isPresent()
        && MessageDigest.isEqual(
            superDigest.get().getBytes(StandardCharsets.UTF_8),
            id.getBytes(StandardCharsets.UTF_8));
  }

  /**
   * @param address the numeric remote address of the client's socket
   */
  public List<Identity> ip(String address) {
    return List.of(new Identity("ip", address));
  }

  /**
   * @param subject the subject of a verified client certificate, in RFC 2253 format
   */
  public List<Identity> x509(String subject) {
    return identitiesOf(new Identity("x509", subject));
  }
}
