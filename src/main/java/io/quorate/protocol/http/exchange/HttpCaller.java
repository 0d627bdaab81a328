package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.ClientName;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.State;
import io.quorate.state.Submission.Author;
import io.quorate.state.Submission.DefaultAcl;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The authenticated client of an HTTP request. Immutable.
 *
 * @param identities all authenticated identities; {@code world} is implied
 * @param hasCredentials whether the request presented credentials
 * @param bearer the bearer token that supplied some of the identities
 * @param defaultAcl what the commands of this caller's write carry; see {@code DefaultAcls}
 */
public record HttpCaller(
    List<Identity> identities, boolean hasCredentials, Bearer bearer, DefaultAcl defaultAcl) {
  private static final String CALLER_ATTRIBUTE = HttpCaller.class.getName();
  private static final Set<String> TRANSIENT_SCHEMES =
      Set.of("ip", "group", "super", Identity.AUTH_REVISION);

  /**
   * The identities from a verified bearer token.
   *
   * @param expiresAtMs the token's expiry time, in epoch milliseconds
   */
  public record Bearer(List<Identity> identities, long expiresAtMs) {
    public static final Bearer NONE = new Bearer(List.of(), Long.MAX_VALUE);

    public Bearer {
      identities = List.copyOf(identities);
    }
  }

  /** Creates a caller without a bearer token. */
  public HttpCaller(List<Identity> identities, boolean hasCredentials) {
    this(identities, hasCredentials, Bearer.NONE);
  }

  public HttpCaller(List<Identity> identities, boolean hasCredentials, Bearer bearer) {
    this(identities, hasCredentials, bearer, DefaultAcl.OPEN);
  }

  public HttpCaller {
    identities = List.copyOf(identities);
  }

  public HttpCaller withDefaultAcl(DefaultAcl acl) {
    return new HttpCaller(identities, hasCredentials, bearer, acl);
  }

  /** Returns the author of this caller's commands in {@code session}, which may be 0. */
  public Author author(long session) {
    return new Author(session, Author.ANY_GENERATION, identities, defaultAcl);
  }

  public CallerView view(State state) {
    return CallerView.of(state, identities);
  }

  public boolean isSuper() {
    return identities.contains(Identity.SUPER);
  }

  /**
   * Returns the identities without the etcd user of the certificate, which an operator can add or
   * delete between two requests with the same credentials.
   */
  public List<Identity> presentedIdentities() {
    return EtcdIdentities.withoutCertificateUser(identities);
  }

  /** Returns the client name that per-client limits are keyed by. */
  public String client() {
    return ClientName.of(identities);
  }

  /** Caches this caller in {@code request}, so that its credentials are verified only once. */
  public void cacheIn(ApiRequest request) {
    request.setAttribute(CALLER_ATTRIBUTE, this);
  }

  /** Returns the caller cached in {@code request}, or null. */
  public static @Nullable HttpCaller cachedIn(ApiRequest request) {
    return request.getAttribute(CALLER_ATTRIBUTE) instanceof HttpCaller caller ? caller : null;
  }

  /** Returns {@link #client()} of the cached caller, or else a name based on the remote address. */
  public static String client(ApiRequest request) {
    HttpCaller caller = cachedIn(request);
    return caller == null ? ClientName.network(request.getRemoteAddr()) : caller.client();
  }

  /**
   * Returns the scope of this caller's idempotency keys: all identities except those that may
   * change before a retry, such as the IP address and groups.
   */
  String idempotencyScope() {
    StringBuilder scope = new StringBuilder("world");
    for (Identity identity : presentedIdentities()) {
      if (!TRANSIENT_SCHEMES.contains(identity.scheme())) {
        scope.append('\n').append(identity.scheme()).append(':').append(identity.id());
      }
    }
    return scope.toString();
  }
}
