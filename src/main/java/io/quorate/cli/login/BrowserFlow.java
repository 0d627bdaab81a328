package io.quorate.cli.login;

import com.nimbusds.oauth2.sdk.AuthorizationCode;
import com.nimbusds.oauth2.sdk.AuthorizationCodeGrant;
import com.nimbusds.oauth2.sdk.AuthorizationRequest;
import com.nimbusds.oauth2.sdk.AuthorizationResponse;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.ResponseType;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.id.State;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import com.nimbusds.openid.connect.sdk.Prompt;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.client.CliException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The authorization code flow with PKCE and a loopback redirect (RFC 8252). Single-use. */
public final class BrowserFlow {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final String CALLBACK_PATH = "/callback";

  private final Provider provider;
  private final int port;
  private final State state = new State();
  private final CodeVerifier verifier = new CodeVerifier();
  private final CompletableFuture<URI> callback = new CompletableFuture<>();

  /**
   * @param port of the redirect URI; 0 for any free one
   */
  public BrowserFlow(Provider provider, int port) {
    this.provider = provider;
    this.port = port;
  }

  /**
   * @param browser receives the URL at which the user signs in
   */
  public Grant signIn(List<String> scopes, Consumer<URI> browser) {
    HttpServer listener;
    try {
      listener = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.failed(
          "cannot listen on 127.0.0.1:%d: %s; use another --port, or --device"
              .formatted(port, e.getMessage()));
    }
    listener.createContext(CALLBACK_PATH, this::onCallback);
    listener.start();
    try {
      URI redirect =
          URI.create("http://127.0.0.1:" + listener.getAddress().getPort() + CALLBACK_PATH);
      browser.accept(authorizationUrl(scopes, redirect));
      AuthorizationCode code =
          validate(
              redirect.resolve(callback.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join()));
      return provider.toGrant(
          provider.requestTokens(new AuthorizationCodeGrant(code, redirect, verifier)),
          scopes,
          null);
    } catch (CompletionException timeout) {
      throw CliException.failed(
          "no sign-in within "
              + TIMEOUT.toMinutes()
              + " min; if the browser runs on another machine, use --device");
    } finally {
      listener.stop(0);
    }
  }

  private URI authorizationUrl(List<String> scopes, URI redirect) {
    var request =
        new AuthorizationRequest.Builder(ResponseType.CODE, provider.clientId)
            .endpointURI(
                Provider.requireSecure(
                    "authorization endpoint", provider.metadata.getAuthorizationEndpointURI()))
            .redirectionURI(redirect)
            .scope(Scope.parse(scopes))
            .state(state)
            .codeChallenge(verifier, CodeChallengeMethod.S256);
    // Entra ID needs no prompt, and with one rejects users who rely on an administrator's consent.
    if (scopes.contains("offline_access") && !provider.isEntraId()) {
      request.prompt(new Prompt(Prompt.Type.CONSENT)); // OpenID Connect Core §11
    }
    return request.build().toURI();
  }

  private void onCallback(HttpExchange exchange) throws IOException {
    byte[] page =
        "Quorate: close this tab. The terminal shows the result of the sign-in.\n"
            .getBytes(StandardCharsets.UTF_8);
    try (exchange) {
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.getResponseHeaders().set("Cache-Control", "no-store");
      exchange.sendResponseHeaders(200, page.length);
      exchange.getResponseBody().write(page);
    } finally {
      callback.complete(exchange.getRequestURI());
    }
  }

  private AuthorizationCode validate(URI url) {
    AuthorizationResponse response;
    try {
      response = AuthorizationResponse.parse(url);
    } catch (ParseException e) {
      throw invalidRedirect("is malformed");
    }
    if (!state.equals(response.getState())) {
      throw invalidRedirect("has a wrong state");
    }
    if (!response.indicatesSuccess()) {
      throw Provider.signInFailure(response.toErrorResponse().getErrorObject());
    }
    // RFC 9207 §2.4
    if ((response.getIssuer() != null
            || provider.metadata.supportsAuthorizationResponseIssuerParam())
        && !provider.metadata.getIssuer().equals(response.getIssuer())) {
      throw invalidRedirect("has a wrong issuer");
    }
    return Optional.ofNullable(response.toSuccessResponse().getAuthorizationCode())
        .orElseThrow(() -> invalidRedirect("has no code"));
  }

  private static CliException invalidRedirect(String problem) {
    return CliException.failed(
        "the redirect from the provider " + problem + "; run \"quorate login\" again");
  }
}
