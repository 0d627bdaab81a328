package io.quorate.client.internal.transport;

import java.io.IOException;
import java.security.cert.CertificateException;

/** The failure of a request that cannot have reached the member. */
public final class NotSentException extends IOException {
  private static final long serialVersionUID = 1L;

  NotSentException(Throwable cause) {
    super(Failures.reason(cause), cause);
  }

  /** Whether either side rejected the other's certificate. */
  public boolean isTlsRejection() {
    return Failures.isHandshakeAlert(this)
        || Failures.causes(this).anyMatch(CertificateException.class::isInstance);
  }
}
