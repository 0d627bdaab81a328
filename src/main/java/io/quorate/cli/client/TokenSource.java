package io.quorate.cli.client;

import io.quorate.client.QuorateException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a bearer token, and loads a new one shortly before it expires. Thread-safe: concurrent
 * callers share one load, which an interrupt does not abort.
 */
public final class TokenSource implements Supplier<String> {
  /** The minimum time between two loads, whether the first one succeeded or not. */
  static final long MIN_RELOAD_INTERVAL_MS = 1_000;

  private static final long MAX_REFRESH_MARGIN_MS = 60_000;

  private final Supplier<Token> loader;
  private final LongSupplier wallMs;
  private volatile @Nullable Token current;
  private volatile long loadedAtMs;
  private volatile boolean isRejected;

  /** Guarded by this. */
  private @Nullable CompletableFuture<Token> latestLoad;

  /** An access token, with wall-clock times. */
  public record Token(String value, long refreshAtMs, long expiresAtMs) {
    /**
     * Returns a token that is refreshed 60 s before it expires, or after 2/3 of a short lifetime.
     */
    public static Token expiring(String value, long nowMs, long expiresAtMs) {
      long marginMs = Math.min(MAX_REFRESH_MARGIN_MS, (expiresAtMs - nowMs) / 3);
      return new Token(value, expiresAtMs - marginMs, expiresAtMs);
    }

    @Override
    public String toString() {
      return "Token[expiresAtMs=" + expiresAtMs + "]";
    }
  }

  /**
   * @param loader throws {@link CliException} if a later attempt may succeed, and otherwise a
   *     {@link #finalFailure}
   */
  public TokenSource(Supplier<Token> loader, LongSupplier wallMs) {
    this.loader = loader;
    this.wallMs = wallMs;
  }

  /** Returns the error after which the Java client no longer waits for a token. */
  public static QuorateException finalFailure(String message) {
    return QuorateException.of(
        401, CliJson.MAPPER.writeValueAsBytes(Map.of("code", "AUTHFAILED", "detail", message)));
  }

  @Override
  public String get() {
    Token cached = current;
    if (cached != null && !isRejected && wallMs.getAsLong() < cached.refreshAtMs) {
      return cached.value;
    }
    try {
      return sharedLoad().join().value;
    } catch (CompletionException e) {
      if (e.getCause() instanceof CliException
          && cached != null
          && wallMs.getAsLong() < cached.expiresAtMs) {
        return cached.value;
      }
      throw e.getCause() instanceof RuntimeException failure ? failure : e;
    }
  }

  /** Reloads the token on each use, until the loader returns another one. */
  void onRejected() {
    isRejected = true;
  }

  private synchronized CompletableFuture<Token> sharedLoad() {
    if (latestLoad == null
        || (latestLoad.isDone()
            && Math.abs(wallMs.getAsLong() - loadedAtMs) >= MIN_RELOAD_INTERVAL_MS)) {
      latestLoad =
          CompletableFuture.supplyAsync(
              this::load, Thread.ofPlatform().daemon().name("quorate-token-load")::start);
    }
    return latestLoad;
  }

  private Token load() {
    try {
      Token loaded = loader.get();
      Token previous = current;
      current = loaded;
      if (previous == null || !previous.value.equals(loaded.value)) {
        isRejected = false;
      }
      return loaded;
    } finally {
      loadedAtMs = wallMs.getAsLong();
    }
  }
}
