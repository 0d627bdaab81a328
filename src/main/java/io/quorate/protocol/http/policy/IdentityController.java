package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.ProxyHeaders;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.Authenticator;
import io.quorate.state.State;
import io.quorate.state.tree.Identity;
import java.util.List;
import java.util.function.Predicate;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code GET /identity}: returns the caller's identities and detects a mistyped digest
 * password.
 */
@Controller
class IdentityController implements IdentityApi {
  private final HttpAuthenticator httpAuthenticator;
  private final Authenticator authenticator;
  private final OperatorAuthorizer operatorAuthorizer;
  private final StateReader stateReader;

  IdentityController(
      HttpAuthenticator httpAuthenticator,
      Authenticator authenticator,
      OperatorAuthorizer operatorAuthorizer,
      StateReader stateReader) {
    this.httpAuthenticator = httpAuthenticator;
    this.authenticator = authenticator;
    this.operatorAuthorizer = operatorAuthorizer;
    this.stateReader = stateReader;
  }

  @Override
  public Response identity(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.state(request, target);
    for (Identity identity : caller.identities()) {
      if (identity.scheme().equals("digest")) {
        requireKnownPassword(state, identity);
      }
    }
    Response response =
        Response.of(200)
            .zxid(state.zxid())
            .json(
                new Identified(
                    publishedIdentities(caller), operatorAuthorizer.isOperator(request)));
    // The client libraries take any warning here to mean that they must not publish that address.
    return !ProxyHeaders.isProxied(request)
        ? response
        : response.header(
            "Quorate-Warning",
            "This request came through a proxy, whose address is the ip identity.");
  }

  /** Returns the caller's identities as scheme:id, without the internal markers. */
  static List<String> publishedIdentities(HttpCaller caller) {
    return caller.presentedIdentities().stream()
        .filter(identity -> !identity.equals(Identity.SUPER))
        .filter(identity -> !identity.scheme().equals(Identity.AUTH_REVISION))
        .map(identity -> identity.scheme() + ":" + identity.id())
        .toList();
  }

  /**
   * Rejects a digest user that is known only with other passwords. A user name that appears in no
   * ACL, policy or operator list is accepted with any password.
   */
  private void requireKnownPassword(State state, Identity user) {
    String userPrefix = user.id().substring(0, user.id().lastIndexOf(':') + 1);
    if (isReferenced(
            state,
            candidate ->
                candidate.scheme().equals("digest") && candidate.id().startsWith(userPrefix))
        && !isReferenced(state, user::equals)) {
      throw new Problem(
              401,
              "AUTHFAILED",
              "wrong password for user \""
                  + userPrefix.substring(0, userPrefix.length() - 1)
                  + "\"")
          .header("WWW-Authenticate", Problems.CHALLENGE);
    }
  }

  private boolean isReferenced(State state, Predicate<Identity> matcher) {
    return authenticator.hasOperator(matcher)
        || state.policies().all().stream()
            .flatMap(policy -> policy.grants().entries().stream())
            .anyMatch(entry -> matcher.test(new Identity(entry.scheme(), entry.id())))
        || state
            .tree()
            .hasAclEntry(entry -> matcher.test(new Identity(entry.scheme(), entry.id())));
  }
}
