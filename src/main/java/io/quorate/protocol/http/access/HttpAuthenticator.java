package io.quorate.protocol.http.access;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.CertificateUser;
import io.quorate.server.Coordinator;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import org.springframework.stereotype.Component;

/**
 * Authenticates HTTP requests. The {@link HttpCaller}'s identities come from the IP address, the
 * client certificate, and Basic or Bearer credentials. Thread-safe.
 */
@Component
public final class HttpAuthenticator {
  private static final int MAX_IDENTITIES = 20;

  private final Authenticator authenticator;
  private final BearerTokens bearerTokens;
  private final AdmissionControl admissionControl;
  private final Coordinator coordinator;

  HttpAuthenticator(
      Authenticator authenticator,
      BearerTokens bearerTokens,
      AdmissionControl admissionControl,
      Coordinator coordinator) {
    this.authenticator = authenticator;
    this.bearerTokens = bearerTokens;
    this.admissionControl = admissionControl;
    this.coordinator = coordinator;
  }

  /**
   * Authenticates a request and applies admission control.
   *
   * @throws Problem 401 if the credentials are invalid, 429 if the client is over its limits
   */
  public HttpCaller authenticateAndAdmit(ApiRequest request) {
    HttpCaller caller;
    try {
      caller = authenticate(request);
    } catch (Problem authFailure) {
      admissionControl.admit(request); // charge the IP address, to rate-limit password guessing
      throw authFailure;
    }
    if (admissionControl.hasLimits()) {
      admissionControl.admit(request);
    }
    return caller;
  }

  /**
   * Returns the authenticated caller of a request.
   *
   * @throws Problem 401 if the credentials are invalid
   */
  public HttpCaller authenticate(ApiRequest request) {
    HttpCaller cached = HttpCaller.cachedIn(request);
    if (cached != null) {
      return cached;
    }
    var identities = new ArrayList<Identity>(authenticator.ip(request.getRemoteAddr()));
    boolean hasCredentials = false;
    String subject = request.getCertificateSubject();
    if (subject != null) {
      identities.addAll(authenticator.x509(subject));
      hasCredentials = true;
    }
    String authorization = request.getHeader("Authorization");
    HttpCaller.Bearer bearer = HttpCaller.Bearer.NONE;
    if (authorization != null) {
      if (BearerTokens.isBearerScheme(authorization)) {
        bearer = bearerTokens.verify(authorization, Problems.isRead(request));
        identities.addAll(bearer.identities());
      } else {
        identities.addAll(authenticateBasic(authorization));
      }
      hasCredentials = true;
    }
    if (hasCredentials && bearer.identities().isEmpty() && !identities.contains(Identity.SUPER)) {
      certificateUser(identities).ifPresent(identities::add);
    }
    var caller = new HttpCaller(identities, hasCredentials, bearer);
    if (hasCredentials) {
      caller.cacheIn(request);
    }
    return caller;
  }

  /**
   * The identity alone grants nothing: each access looks the user up in the state that serves it. A
   * member that is catching up, and may not know the user yet, therefore adds it unchecked.
   */
  private Optional<Identity> certificateUser(List<Identity> identities) {
    if (coordinator.isLoadingSnapshot()) {
      return CertificateUser.namedBy(identities); // a probe must not wait for the state
    }
    boolean isCaughtUp = coordinator.isCaughtUp();
    State state = coordinator.state();
    if (state.migration().locksOutEtcdClients()) {
      return Optional.empty();
    }
    return isCaughtUp
        ? CertificateUser.of(identities, state.keys().accounts())
        : CertificateUser.namedBy(identities);
  }

  /**
   * Returns {@code caller} with the credentials in {@code authorization} added. A bearer token
   * replaces the previous one and must carry at least the same identities, because streams opened
   * with the previous token keep running.
   */
  public HttpCaller addCredentials(HttpCaller caller, String authorization) {
    var identities = new LinkedHashSet<>(caller.identities());
    HttpCaller.Bearer bearer = caller.bearer();
    if (BearerTokens.isBearerScheme(authorization)) {
      HttpCaller.Bearer next = bearerTokens.verify(authorization, false);
      identities.retainAll(
          caller.presentedIdentities()); // a token overrides the certificate's user
      // An etcd token of the same user may have been verified at another revision.
      identities.removeIf(HttpAuthenticator::isAuthRevision);
      if (!bearer.identities().stream()
          .allMatch(identity -> isAuthRevision(identity) || next.identities().contains(identity))) {
        throw new Problem(
            403,
            "NOAUTH",
            "the new token lacks identities of the previous token; open a new WebSocket");
      }
      bearer = next;
      identities.addAll(next.identities());
    } else {
      identities.addAll(authenticateBasic(authorization));
    }
    if (identities.size() > MAX_IDENTITIES + bearer.identities().size()) {
      throw Problem.tooLarge(
          "a client can have at most " + MAX_IDENTITIES + " identities", MAX_IDENTITIES);
    }
    return new HttpCaller(List.copyOf(identities), true, bearer);
  }

  private static boolean isAuthRevision(Identity identity) {
    return identity.scheme().equals(Identity.AUTH_REVISION);
  }

  /**
   * Rechecks the token of a stream or WebSocket, which can outlive it.
   *
   * @throws Problem 401 if the caller's token has expired
   */
  public void requireUnexpiredToken(HttpCaller caller) {
    bearerTokens.requireUnexpired(caller);
  }

  private List<Identity> authenticateBasic(String authorization) {
    if (authorization.regionMatches(true, 0, "Basic ", 0, 6)) {
      try {
        byte[] decoded = Base64.getDecoder().decode(authorization.substring(6).trim());
        String pair = new String(decoded, StandardCharsets.UTF_8);
        int colon = pair.indexOf(':');
        List<Identity> identities =
            colon > 0
                ? authenticator.basic(pair.substring(0, colon), pair.substring(colon + 1))
                : List.of();
        if (!identities.isEmpty()) {
          return identities;
        }
      } catch (IllegalArgumentException e) {
        // Reported below.
      }
    }
    throw new Problem(
            401,
            "AUTHFAILED",
            "Authorization must be \"Basic\" with user:password, or \"Bearer\" with a token; a user name has at most "
                + Authenticator.MAX_USER_CHARS
                + " characters")
        .header("WWW-Authenticate", Problems.CHALLENGE);
  }
}
