package io.quorate.client.internal.transport;

import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;

/** Classifies and describes the exceptions of {@code java.net.http}. */
public final class Failures {
  private static final int MAX_CAUSES = 10;

  private Failures() {}

  /** Returns the message, or a substitute if there is none. */
  public static String reason(Throwable failure) {
    String substitute =
        failure instanceof ConnectException ? "cannot connect" : failure.getClass().getSimpleName();
    return Objects.requireNonNullElse(failure.getMessage(), substitute);
  }

  /** Returns the TLS error behind a failure, or else the failure without its wrapper. */
  public static Throwable unwrap(Throwable failure) {
    return causes(failure)
        .filter(SSLException.class::isInstance)
        .findFirst()
        .or(() -> causes(failure).filter(e -> !(e instanceof CompletionException)).findFirst())
        .orElse(failure);
  }

  static boolean isUnreachable(Throwable unwrapped) {
    return unwrapped instanceof ConnectException
        || unwrapped instanceof HttpConnectTimeoutException;
  }

  /**
   * Whether the server has rejected the handshake, and so has read no request. With TLS 1.3, it
   * checks the client's certificate after the client has begun to send.
   */
  static boolean isHandshakeAlert(Throwable failure) {
    return causes(failure)
        .filter(cause -> cause instanceof SSLException && reason(cause).contains("fatal alert"))
        .anyMatch(
            alert ->
                alert instanceof SSLHandshakeException || reason(alert).contains("certificate"));
  }

  static Stream<Throwable> causes(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
  }
}
