package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.state.Command;
import io.quorate.state.IdempotencyCache;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission.IdempotencyKey;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Parses the {@code Idempotency-Key} header. A write that is retried with the same key gets the
 * original response.
 */
public final class IdempotencyKeys {
  private static final int MAX_KEY_LENGTH = 256;
  private static final String KEY_ATTRIBUTE = IdempotencyKeys.class.getName();

  private IdempotencyKeys() {}

  /**
   * Returns the request's key, scoped to {@code caller} and bound to the request's fingerprint;
   * null without the header.
   */
  public static @Nullable IdempotencyKey of(
      ApiRequest request, RequestTarget target, byte[] body, HttpCaller caller) {
    String key = request.getHeader("Idempotency-Key");
    if (key == null) {
      return null;
    }
    if (key.isBlank() || key.length() > MAX_KEY_LENGTH) {
      throw Problem.badArguments(
          "Idempotency-Key must have 1 to " + MAX_KEY_LENGTH + " characters");
    }
    var parsed =
        new IdempotencyKey(caller.idempotencyScope(), key, fingerprint(request, target, body));
    request.setAttribute(KEY_ATTRIBUTE, parsed);
    return parsed;
  }

  /** Returns the cached outcome of exactly this request. */
  public static Optional<Outcome> cachedOutcome(IdempotencyKey key, State state) {
    return state
        .idempotencyCache()
        .find(key)
        .filter(cached -> cached.key().equals(key))
        .map(cached -> cached.result().outcome());
  }

  /**
   * Whether {@code state} shows that an attempt of this request was applied, or can no longer show
   * it because the key is stale. If the request has failed before its fingerprint was known, any
   * request with its key counts.
   */
  public static boolean mayHaveBeenApplied(ApiRequest request, State state) {
    IdempotencyCache cache = state.idempotencyCache();
    if (request.getAttribute(KEY_ATTRIBUTE) instanceof IdempotencyKey key) {
      return cachedOutcome(key, state).filter(outcome -> !outcome.isRejection()).isPresent()
          || cache.findGrant(key).isPresent()
          || cache.isStale(key);
    }
    String header = request.getHeader("Idempotency-Key");
    HttpCaller caller = HttpCaller.cachedIn(request);
    if (header == null || caller == null) {
      return false;
    }
    var key = new IdempotencyKey(caller.idempotencyScope(), header, "");
    return cache.find(key).filter(cached -> !cached.result().outcome().isRejection()).isPresent()
        || cache.isStale(key);
  }

  /**
   * Whether the cluster has already processed this request. If so, {@code state} includes its
   * effects, and the same command cannot be rebuilt from it. Any write submitted with the request's
   * key returns the original result, or is rejected as stale.
   */
  public static boolean isRetry(
      ApiRequest request, RequestTarget target, byte[] body, HttpCaller caller, State state) {
    return isRetry(of(request, target, body, caller), state);
  }

  /** Likewise, for a key that is already parsed. */
  public static boolean isRetry(@Nullable IdempotencyKey key, State state) {
    IdempotencyCache cache = state.idempotencyCache();
    return key != null && (cache.find(key).isPresent() || cache.isStale(key));
  }

  /**
   * Hashes the method, path, query parameters, preconditions, session and body. The hash is stored
   * in the replicated state, so its inputs must not change between releases.
   */
  private static String fingerprint(ApiRequest request, RequestTarget target, byte[] body) {
    MessageDigest sha;
    try {
      sha = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the JDK does not provide SHA-256", e);
    }
    for (String part :
        new String[] {
          request.getMethod(),
          target.canonicalResource(),
          target.canonicalParameters(),
          request.getHeader("If-Match"),
          request.getHeader("If-None-Match"),
          request.getHeader("Quorate-Session")
        }) {
      sha.update(String.valueOf(part).getBytes(StandardCharsets.UTF_8));
      sha.update((byte) 0);
    }
    for (Command.Condition condition : ConditionalHeaders.fencingConditions(request)) {
      sha.update(fingerprintInput(condition).getBytes(StandardCharsets.UTF_8));
      sha.update((byte) 0);
    }
    return HexFormat.of().formatHex(sha.digest(body));
  }

  /** The text that every release hashes for a fencing condition. */
  static String fingerprintInput(Command.Condition condition) {
    long token = ((Precondition.Holding) condition.precondition()).fencingToken();
    return "Condition[path=" + condition.path() + ", precondition=Holding[fence=" + token + "]]";
  }
}
