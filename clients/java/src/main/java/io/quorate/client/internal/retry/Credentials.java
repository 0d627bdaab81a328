package io.quorate.client.internal.retry;

import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateException;
import io.quorate.client.internal.support.Stopwatch;
import io.quorate.client.internal.transport.Failures;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Supplies the authentication headers of each request. Trailing line breaks are stripped from
 * secrets, which are often read from files. Error messages never contain a secret. Thread-safe.
 */
public final class Credentials {
  public static final String HEADER = "Authorization";

  /** Shorter than the interval of bookmarks, so that an idle watch checks at each one. */
  public static final long TOKEN_CHECK_INTERVAL_MS = 5_000;

  private final Map<String, String> headers;
  private final Optional<Supplier<String>> tokenSupplier;
  private final Consumer<QuorateException> failureListener;
  private final AtomicBoolean isFailing = new AtomicBoolean();
  private volatile boolean wasAccepted;
  private volatile Optional<Object> latestClaims = Optional.empty();
  private volatile Stopwatch sinceSupplierCall = Stopwatch.begin();

  /** The latest call of the supplier that may outlast its caller. Guarded by this. */
  private Future<String> optionalToken = CompletableFuture.completedFuture("");

  /**
   * @param tokenSupplier returns the current bearer token, which overrides the {@code
   *     Authorization} entry of {@code headers}
   */
  public Credentials(
      Map<String, String> headers,
      Optional<Supplier<String>> tokenSupplier,
      Consumer<QuorateException> failureListener) {
    this.failureListener = failureListener;
    this.headers = headers;
    this.tokenSupplier = tokenSupplier;
  }

  /**
   * Returns the headers for the next attempt. The token supplier runs on a separate thread: even if
   * it hangs, a heartbeat must time out early enough to report a lost lock.
   *
   * @throws QuorateException {@code AUTHFAILED} if the supplier fails or exceeds {@code timeoutMs}
   */
  public Map<String, String> headers(long timeoutMs) throws InterruptedException {
    if (tokenSupplier.isEmpty()) {
      return headers;
    }
    Future<String> token = callSupplier();
    try {
      return withToken(token, timeoutMs);
    } finally {
      token.cancel(true);
    }
  }

  /**
   * Like {@link #headers}, but omits a token that is not available in time. The supplier keeps
   * running, because an interrupted refresh can lose a single-use refresh token.
   */
  Map<String, String> headersIfAvailable(long timeoutMs) throws InterruptedException {
    try {
      return tokenSupplier.isEmpty() ? headers : withToken(sharedCall(), timeoutMs);
    } catch (QuorateException e) {
      return headersWithoutToken();
    }
  }

  /** Whether a header of the client replaces the fencing token of each lock in its requests. */
  public boolean replacesFencingToken() {
    return headers.keySet().stream().anyMatch("Quorate-Holding"::equalsIgnoreCase);
  }

  Map<String, String> headersWithoutToken() {
    var others = new HashMap<>(headers);
    others.remove(HEADER);
    return others;
  }

  /**
   * Whether the supplier has since returned a token with other {@link TokenClaims}. Calls the
   * supplier in the background if no request has done so lately.
   */
  public boolean isSuperseded(Object sentClaims) {
    if (tokenSupplier.isPresent() && sinceSupplierCall.elapsedMs() >= TOKEN_CHECK_INTERVAL_MS) {
      var unused = sharedCall();
    }
    return latestClaims.filter(claims -> !claims.equals(sentClaims)).isPresent();
  }

  boolean isBearer() {
    return tokenSupplier.isPresent() || headers.getOrDefault(HEADER, "").startsWith("Bearer ");
  }

  /** Records that a member has accepted the credentials. */
  public void onAccepted() {
    wasAccepted = true;
    isFailing.set(false);
  }

  /**
   * Returns whether a wait should continue after a missing or rejected token, and if so, reports
   * the first failure of a series. A supplier that has never produced a valid token is probably
   * misconfigured.
   */
  public boolean awaitsNewToken(QuorateException failure) {
    boolean isTransient = tokenSupplier.isPresent() && wasAccepted && !isFinal(failure.getCause());
    if (isTransient && !isFailing.getAndSet(true)) {
      failureListener.accept(failure);
    }
    return isTransient;
  }

  private static boolean isFinal(Throwable thrownBySupplier) {
    return thrownBySupplier instanceof QuorateException error
        && error.errorCode() == ErrorCode.AUTHFAILED;
  }

  private synchronized Future<String> sharedCall() {
    if (optionalToken.isDone()) {
      optionalToken = callSupplier();
    }
    return optionalToken;
  }

  private Future<String> callSupplier() {
    sinceSupplierCall = Stopwatch.begin();
    var token = new FutureTask<>(this::fetchToken);
    Thread.ofVirtual().name("quorate-token").start(token);
    return token;
  }

  private String fetchToken() {
    String token = bearer(tokenSupplier.orElseThrow().get());
    latestClaims = Optional.of(TokenClaims.lasting(token));
    return token;
  }

  private Map<String, String> withToken(Future<String> token, long timeoutMs)
      throws InterruptedException {
    try {
      var withToken = new HashMap<>(headers);
      withToken.put(HEADER, token.get(timeoutMs, TimeUnit.MILLISECONDS));
      return withToken;
    } catch (ExecutionException e) {
      throw authFailed(
          isFinal(e.getCause()) ? Failures.reason(e.getCause()) : "the token function failed", e);
    } catch (TimeoutException e) {
      throw authFailed("the token function did not return within " + timeoutMs + " ms", e);
    }
  }

  private static QuorateException authFailed(String message, Exception cause) {
    return new QuorateException(
        ErrorCode.AUTHFAILED.name(),
        0,
        QuorateException.Outcome.NOT_APPLIED,
        message,
        Objects.requireNonNullElse(cause.getCause(), cause));
  }

  public static String basic(String userInfo) {
    byte[] bytes = userInfo.replaceFirst("[\r\n]+$", "").getBytes(StandardCharsets.UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(bytes);
  }

  public static String bearer(String token) {
    String stripped = token.replace("\ufeff", "").strip();
    if (stripped.isEmpty() || !stripped.chars().allMatch(c -> c > ' ' && c < 127)) {
      throw new IllegalArgumentException(
          "the token is empty or contains invalid characters, such as a space");
    }
    return "Bearer " + stripped;
  }
}
