package io.quorate.security.auth;

import io.quorate.state.State;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Decides, for one request, which values its response leaves out because a rule marks them as
 * secret. Masking prevents accidental disclosure and is not access control: it applies after the
 * read was authorized.
 *
 * <p>Callers pass the latest state even for an old value, so that a new rule also masks history. An
 * empty value is never masked, because the size is visible anyway. Thread-safe.
 */
public abstract sealed class SecretMask {
  /** Masks every secret. The default for listings, diffs and queries. */
  public static final SecretMask ALL = new Fixed(true);

  /** Masks nothing and audits nothing. The default for a read of one znode or key. */
  public static final SecretMask NONE = new Fixed(false);

  /** Limit on the secrets that are audited by name per request. */
  public static final int MAX_AUDITED_NAMES = 1_000;

  private SecretMask() {}

  /**
   * Returns a mask that reveals secrets.
   *
   * @param audit receives the path or key of each secret once, before its value is used
   */
  public static SecretMask revealing(Consumer<String> audit) {
    return new Revealing(audit);
  }

  /** Whether the value of {@code node} must be left out. Call it only if the value is needed. */
  boolean hides(State state, ZPath path, Znode node) {
    return this != NONE
        && node.dataLength() > 0
        && state.rules().isSecret(path)
        && hidesSecret(path.toString());
  }

  /** Whether the value of {@code key} must be left out. Call it only if the value is needed. */
  boolean hides(State state, KeyValue key) {
    return this != NONE
        && key.valueBytes() > 0
        && state.rules().isSecret(key.key())
        && hidesSecret(new String(key.key().toArray(), StandardCharsets.UTF_8));
  }

  abstract boolean hidesSecret(String name);

  private static final class Fixed extends SecretMask {
    private final boolean hides;

    Fixed(boolean hides) {
      this.hides = hides;
    }

    @Override
    boolean hidesSecret(String name) {
      return hides;
    }
  }

  private static final class Revealing extends SecretMask {
    private final Consumer<String> audit;
    private final Set<String> audited = new HashSet<>();

    Revealing(Consumer<String> audit) {
      this.audit = audit;
    }

    @Override
    synchronized boolean hidesSecret(String name) {
      if (audited.size() <= MAX_AUDITED_NAMES && audited.add(name)) {
        audit.accept(audited.size() > MAX_AUDITED_NAMES ? "and more secrets" : name);
      }
      return false;
    }
  }
}
