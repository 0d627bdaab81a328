package io.quorate.security.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.tree.Bytes;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.springframework.security.crypto.bcrypt.BCrypt;

/** Hashes and verifies the passwords of etcd users. Each call takes tens of milliseconds of CPU. */
public final class EtcdPasswords {
  /** Maximum bcrypt cost of a client-supplied hash: each step doubles the CPU time of a login. */
  public static final int MAX_COST = 14;

  private static final int MIN_COST = 4;

  /** etcd's default. */
  private static final int COST = 10;

  private static final int MAX_BCRYPT_BYTES = 72;
  private static final Pattern BCRYPT = Pattern.compile("\\$2[aby]\\$(\\d\\d)\\$[./A-Za-z0-9]{53}");

  private static final int PBKDF2_ITERATIONS = 100_000;
  private static final int PBKDF2_BITS = 256;
  private static final int SALT_BYTES = 16;
  private static final SecureRandom RANDOM = new SecureRandom();

  private EtcdPasswords() {}

  /** Hashes with bcrypt, like etcd, or with PBKDF2 if the password is too long for bcrypt. */
  public static PasswordHash hash(String password) {
    byte[] bytes = password.getBytes(UTF_8);
    return bytes.length > MAX_BCRYPT_BYTES
        ? hashWithPbkdf2(password)
        : new PasswordHash(
            Bytes.utf8(BCrypt.hashpw(bytes, BCrypt.gensalt(COST, RANDOM))), Bytes.EMPTY);
  }

  private static PasswordHash hashWithPbkdf2(String password) {
    Bytes salt = random(SALT_BYTES);
    return new PasswordHash(Bytes.wrap(pbkdf2(password, salt)), salt);
  }

  /**
   * Parses etcd's {@code hashedPassword}: a bcrypt hash, either plain or Base64-encoded.
   *
   * @return empty if it is not a bcrypt hash, or its cost exceeds {@link #MAX_COST}
   */
  public static Optional<PasswordHash> parse(String hashed) {
    String text;
    try {
      text =
          hashed.startsWith("$")
              ? hashed
              : new String(Base64.getDecoder().decode(hashed), ISO_8859_1);
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    Matcher matcher = BCRYPT.matcher(text);
    int cost = matcher.matches() ? Integer.parseInt(matcher.group(1)) : 0;
    return cost >= MIN_COST && cost <= MAX_COST
        ? Optional.of(new PasswordHash(Bytes.utf8(text), Bytes.EMPTY))
        : Optional.empty();
  }

  /** Includes a password that starts with NUL: both algorithms hash NULs like the empty one. */
  public static boolean isEmpty(String password) {
    return password.isEmpty() || password.startsWith("\0");
  }

  /** An empty password never matches, because anyone could log in with it. */
  public static boolean matches(PasswordHash stored, String password) {
    if (stored.isNone() || isEmpty(password)) {
      return false;
    }
    if (stored.salt().size() > 0) {
      return MessageDigest.isEqual(stored.hash().backingArray(), pbkdf2(password, stored.salt()));
    }
    // Like etcd, compare only the bytes that bcrypt reads. Its older releases hashed longer ones.
    byte[] bytes = password.getBytes(UTF_8);
    byte[] prefix = Arrays.copyOf(bytes, Math.min(bytes.length, MAX_BCRYPT_BYTES));
    return BCrypt.checkpw(prefix, new String(stored.hash().backingArray(), ISO_8859_1));
  }

  static Bytes random(int sizeBytes) {
    byte[] bytes = new byte[sizeBytes];
    RANDOM.nextBytes(bytes);
    return Bytes.wrap(bytes);
  }

  private static byte[] pbkdf2(String password, Bytes salt) {
    var spec =
        new PBEKeySpec(password.toCharArray(), salt.toArray(), PBKDF2_ITERATIONS, PBKDF2_BITS);
    try {
      return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256").generateSecret(spec).getEncoded();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("PBKDF2 is not available", e);
    }
  }
}
