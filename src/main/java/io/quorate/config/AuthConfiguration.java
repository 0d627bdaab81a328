package io.quorate.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Settings for client authentication, and the operators (superusers).
 *
 * @param digestAlgorithm the password hash algorithm of the {@code digest} scheme
 * @param superDigest {@code user:hash} of a superuser
 * @param operators identities with all permissions
 * @param saslUsers the file of user names and passwords for DIGEST-MD5
 * @param kerberos this member's Kerberos service credentials
 */
public record AuthConfiguration(
    String digestAlgorithm,
    Optional<String> superDigest,
    List<Operator> operators,
    Optional<Path> saslUsers,
    Optional<Kerberos> kerberos) {

  private static final Pattern PRINCIPAL = Pattern.compile("[^/@\\s]+(/[^/@\\s]+)?@[^/@\\s]+");
  private static final Pattern OPERATOR = Pattern.compile("(digest|x509|sasl|jwt|group|etcd):(.+)");
  private static final String EXPECTED_DIGEST =
      "user:hash, where hash is the output of: " + HashedPassword.HASH_COMMAND;

  static final ValueFormat<String> DIGEST_ALGORITHM_FORMAT =
      ValueFormat.of(
          "a Java hash algorithm, `SHA-1` or stronger", AuthConfiguration::parseAlgorithm);

  static final ValueFormat<List<Operator>> OPERATORS_FORMAT =
      ValueFormat.ofList(
          "a list of `digest:ops:<hash>`, `x509:<subject>`, `sasl:<principal>`, `jwt:<subject>`,"
              + " `group:<name>`, `etcd:<user>`",
          AuthConfiguration::parseOperators);

  /** An identity with all permissions, as an authentication scheme and an ID. */
  public record Operator(String scheme, String id) {}

  /**
   * @param principal the service principal, such as {@code zookeeper/host@REALM}
   * @param removeHost whether to strip the host from client principals
   * @param removeRealm whether to strip the realm from client principals
   */
  public record Kerberos(Path keytab, String principal, boolean removeHost, boolean removeRealm) {}

  static AuthConfiguration from(ConfigValues values) {
    String algorithm = values.get(ConfigKeys.DIGEST_ALGORITHM);
    return new AuthConfiguration(
        algorithm,
        superDigest(values, algorithm),
        values.get(ConfigKeys.OPERATORS),
        values.get(ConfigKeys.SASL_USERS),
        kerberos(values));
  }

  /** Whether a super digest or any operator is configured. */
  public boolean hasOperators() {
    return superDigest.isPresent() || !operators.isEmpty();
  }

  private static Optional<String> superDigest(ConfigValues values, String algorithm) {
    Optional<String> digest = values.get(ConfigKeys.SUPER_DIGEST);
    if (digest.isPresent() && !HashedPassword.isWellFormed(digest.get(), algorithm)) {
      // The value is a password hash, so it is redacted.
      throw new InvalidConfigurationException(
          ConfigKeys.SUPER_DIGEST.name(),
          "…",
          EXPECTED_DIGEST.replace(
              "sha1", algorithm.toLowerCase(Locale.ROOT).replace("sha-", "sha")));
    }
    return digest;
  }

  private static Optional<Kerberos> kerberos(ConfigValues values) {
    if (values.isEmpty(ConfigKeys.SASL_KEYTAB) && values.isEmpty(ConfigKeys.SASL_PRINCIPAL)) {
      return Optional.empty();
    }
    String principal = values.get(ConfigKeys.SASL_PRINCIPAL);
    if (values.isEmpty(ConfigKeys.SASL_KEYTAB) || !PRINCIPAL.matcher(principal).matches()) {
      throw values.invalid(
          ConfigKeys.SASL_PRINCIPAL,
          "a principal such as \"zookeeper/host.example@EXAMPLE.COM\", and also set"
              + " quorate.sasl.keytab");
    }
    return Optional.of(
        new Kerberos(
            values.get(ConfigKeys.SASL_KEYTAB),
            principal,
            values.get(ConfigKeys.SASL_REMOVE_HOST),
            values.get(ConfigKeys.SASL_REMOVE_REALM)));
  }

  private static String parseAlgorithm(String key, String text) {
    if (!HashedPassword.isSupportedAlgorithm(text.trim())) {
      throw new InvalidConfigurationException(key, text, "SHA-1, SHA-256, SHA-512 or SHA3-256");
    }
    return text.trim();
  }

  /** Splits only at commas that precede a scheme, because X.509 subjects contain commas too. */
  private static List<Operator> parseOperators(String key, String text) {
    var operators = new ArrayList<Operator>();
    for (String part : text.isBlank() ? new String[0] : text.split(",(?=[a-z0-9]+:)")) {
      Matcher identity = OPERATOR.matcher(part.trim());
      if (!identity.matches()) {
        throw new InvalidConfigurationException(
            key,
            "(entry " + (operators.size() + 1) + ", not shown)",
            "a comma-separated list of identities, such as \"digest:ops:<base64 of the SHA-1 of"
                + " ops:password>,x509:CN=ops,sasl:ops,group:ops\"");
      }
      if (identity.group(1).equals("digest") && !HashedPassword.isWellFormed(identity.group(2))) {
        // The value may be a plaintext password, so it is redacted.
        throw new InvalidConfigurationException(key, "digest:…", "digest:" + EXPECTED_DIGEST);
      }
      operators.add(new Operator(identity.group(1), identity.group(2)));
    }
    return List.copyOf(operators);
  }
}
