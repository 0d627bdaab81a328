package io.quorate.protocol.http.access;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.monitoring.AuditLog;
import org.springframework.stereotype.Component;

/** Selects the {@link SecretMask} of a request from its {@code reveal} parameter. Thread-safe. */
@Component
public final class SecretMasks {
  public static final String PARAMETER = "reveal";

  private final AuditLog auditLog;

  SecretMasks(AuditLog auditLog) {
    this.auditLog = auditLog;
  }

  /** Returns the mask for a listing, diff or query, which masks secrets by default. */
  public SecretMask forListing(RequestTarget target, HttpCaller caller) {
    return target.flag(PARAMETER)
        ? SecretMask.revealing(
            name -> auditLog.logReveal(AuditLog.Protocol.HTTP, caller.identities(), name))
        : SecretMask.ALL;
  }

  /** Returns the mask for a read of one znode or key, which returns the value by default. */
  public SecretMask forPlainRead(RequestTarget target, HttpCaller caller) {
    return target.parameter(PARAMETER) == null ? SecretMask.NONE : forListing(target, caller);
  }
}
