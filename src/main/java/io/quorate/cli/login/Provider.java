package io.quorate.cli.login;

import com.nimbusds.oauth2.sdk.AuthorizationGrant;
import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.ParseException;
import com.nimbusds.oauth2.sdk.RefreshTokenGrant;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenRequest;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.TokenRevocationRequest;
import com.nimbusds.oauth2.sdk.as.AuthorizationServerMetadata;
import com.nimbusds.oauth2.sdk.http.HTTPRequest;
import com.nimbusds.oauth2.sdk.http.HTTPResponse;
import com.nimbusds.oauth2.sdk.id.ClientID;
import com.nimbusds.oauth2.sdk.id.Issuer;
import com.nimbusds.oauth2.sdk.token.RefreshToken;
import com.nimbusds.oauth2.sdk.token.Tokens;
import com.nimbusds.openid.connect.sdk.op.OIDCProviderConfigurationRequest;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.TokenSource;
import io.quorate.cli.client.TokenSource.Token;
import io.quorate.config.Authority;
import io.quorate.config.ProviderUrl;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The endpoints of an OpenID Connect provider, for one public client. Immutable. */
public final class Provider {
  private static final int CONNECT_TIMEOUT_MS = 5_000;
  private static final int READ_TIMEOUT_MS = 10_000;

  /** Assumed if the provider sends no {@code expires_in}. */
  private static final long DEFAULT_LIFETIME_SECONDS = 60;

  final AuthorizationServerMetadata metadata;
  final ClientID clientId;

  interface ResponseParser<T> {
    T parse(HTTPResponse response) throws ParseException;
  }

  private Provider(AuthorizationServerMetadata metadata, ClientID clientId) {
    this.metadata = metadata;
    this.clientId = clientId;
  }

  /** Fetches the provider's discovery document. */
  public static Provider discover(String issuer, String clientId) {
    try {
      requireSecure("issuer URL", URI.create(issuer));
    } catch (IllegalArgumentException e) {
      throw CliException.failed("the provider's issuer is not a URL: " + issuer);
    }
    AuthorizationServerMetadata metadata =
        send(
            new OIDCProviderConfigurationRequest(new Issuer(issuer)).toHTTPRequest(),
            response -> {
              response.ensureStatusCode(200);
              return AuthorizationServerMetadata.parse(response.getBodyAsJSONObject());
            });
    if (!metadata.getIssuer().getValue().equals(issuer)) {
      throw CliException.failed(
          "the provider's issuer is %s, not %s; correct the members' issuer-uri"
              .formatted(metadata.getIssuer(), issuer));
    }
    return new Provider(metadata, new ClientID(clientId));
  }

  /** Whether the provider has a revocation endpoint. Entra ID has none. */
  public boolean canRevoke() {
    return metadata.getRevocationEndpointURI() != null;
  }

  /** Revokes a refresh token (RFC 7009). */
  public void revoke(String refreshToken) {
    URI endpoint = requireSecure("revocation endpoint", metadata.getRevocationEndpointURI());
    HTTPResponse response =
        send(
            new TokenRevocationRequest(endpoint, clientId, new RefreshToken(refreshToken))
                .toHTTPRequest(),
            raw -> raw);
    if (!response.indicatesSuccess()) {
      throw CliException.failed(
          "the provider responded with " + describe(ErrorObject.parse(response)));
    }
  }

  Grant refresh(Grant grant) {
    // Entra ID requires the scopes again. Other providers reject one that they have not granted.
    List<String> scopes = Objects.requireNonNullElse(grant.scopes(), List.of());
    TokenResponse response =
        requestTokens(
            new RefreshTokenGrant(new RefreshToken(grant.refreshToken())),
            isEntraId() ? scopes : List.of(),
            Map.of());
    if (response.indicatesSuccess()) {
      return toGrant(response, scopes, grant.refreshToken());
    }
    ErrorObject error = response.toErrorResponse().getErrorObject();
    if (error.getCode() != null && List.of(400, 401, 403).contains(error.getHTTPStatusCode())) {
      throw TokenSource.finalFailure(
          "the provider rejected the refresh token: "
              + describe(error)
              + "; run \"quorate login\"");
    }
    throw CliException.failed("the provider responded with " + describe(error));
  }

  TokenResponse requestTokens(AuthorizationGrant grant) {
    return requestTokens(grant, List.of(), Map.of());
  }

  boolean isEntraId() {
    return metadata.getCustomParameter("cloud_instance_name") != null;
  }

  URI tokenEndpoint() {
    return requireSecure("token endpoint", metadata.getTokenEndpointURI());
  }

  TokenResponse requestTokens(
      AuthorizationGrant grant, List<String> scopes, Map<String, String> parameters) {
    var request = new TokenRequest.Builder(tokenEndpoint(), clientId, grant);
    if (!scopes.isEmpty()) {
      request.scope(Scope.parse(scopes));
    }
    parameters.forEach(request::customParameter);
    return send(request.build().toHTTPRequest(), TokenResponse::parse);
  }

  /** The ID token is discarded: the member derives the user from the access token. */
  Grant toGrant(
      TokenResponse response, List<String> scopes, @Nullable String previousRefreshToken) {
    if (!response.indicatesSuccess()) {
      throw signInFailure(response.toErrorResponse().getErrorObject());
    }
    Tokens tokens = response.toSuccessResponse().getTokens();
    long lifetimeSeconds = tokens.getAccessToken().getLifetime();
    long nowMs = System.currentTimeMillis();
    long expiresAtMs =
        nowMs
            + TimeUnit.SECONDS.toMillis(
                lifetimeSeconds > 0 ? lifetimeSeconds : DEFAULT_LIFETIME_SECONDS);
    return new Grant(
        metadata.getIssuer().getValue(),
        clientId.getValue(),
        Token.expiring(tokens.getAccessToken().getValue(), nowMs, expiresAtMs),
        tokens.getRefreshToken() == null
            ? previousRefreshToken
            : tokens.getRefreshToken().getValue(),
        scopes);
  }

  static URI requireSecure(String name, @Nullable URI url) {
    if (url == null) {
      throw CliException.failed("the provider has no " + name);
    }
    if ("https".equals(url.getScheme()) && Authority.hasUnderscore(url)) {
      throw CliException.failed(
          "the provider's " + name + " is " + url + ": " + Authority.TLS_REMEDY);
    }
    if (!ProviderUrl.isSecure(url)) {
      throw CliException.failed("the provider's " + name + " must use https://, but is " + url);
    }
    return url;
  }

  static <T> T send(HTTPRequest request, ResponseParser<T> parser) {
    request.setConnectTimeout(CONNECT_TIMEOUT_MS);
    request.setReadTimeout(READ_TIMEOUT_MS);
    request.setFollowRedirects(false);
    request.setAccept("application/json");
    HTTPResponse response;
    try {
      response = request.send();
    } catch (IOException e) {
      String remedy =
          String.valueOf(e.getMessage()).contains("certification path")
              ? "; add its CA to Java's trust store"
              : "";
      throw CliException.failed(
          "the provider cannot be reached at " + request.getURL() + ": " + e.getMessage() + remedy);
    }
    try {
      return parser.parse(response);
    } catch (ParseException e) { // its message may quote a token
      throw CliException.failed(
          "the provider sent an invalid response with status %d from %s"
              .formatted(response.getStatusCode(), request.getURL()));
    }
  }

  static CliException signInFailure(ErrorObject error) {
    return CliException.failed("the provider rejected the sign-in: " + describe(error));
  }

  private static String describe(ErrorObject error) {
    if (error.getCode() == null) {
      return "status " + error.getHTTPStatusCode();
    }
    return error.getCode()
        + (error.getDescription() == null ? "" : " (" + error.getDescription() + ")");
  }
}
