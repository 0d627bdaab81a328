package io.quorate.cli.login;

import com.nimbusds.oauth2.sdk.ErrorObject;
import com.nimbusds.oauth2.sdk.Scope;
import com.nimbusds.oauth2.sdk.TokenResponse;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationRequest;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationResponse;
import com.nimbusds.oauth2.sdk.device.DeviceAuthorizationSuccessResponse;
import com.nimbusds.oauth2.sdk.device.DeviceCodeGrant;
import com.nimbusds.oauth2.sdk.pkce.CodeChallenge;
import com.nimbusds.oauth2.sdk.pkce.CodeChallengeMethod;
import com.nimbusds.oauth2.sdk.pkce.CodeVerifier;
import io.quorate.cli.client.CliException;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The device authorization flow (RFC 8628), for a machine without a browser. */
public final class DeviceFlow {
  private static final long SLOW_DOWN_SECONDS = 5;
  private static final long MAX_BACKOFF_SECONDS = 30;

  private DeviceFlow() {}

  /**
   * @param prompt receives the instruction for the user
   */
  public static Grant signIn(Provider provider, List<String> scopes, Consumer<String> prompt)
      throws InterruptedException {
    URI endpoint =
        Provider.requireSecure(
            "device authorization endpoint", provider.metadata.getDeviceAuthorizationEndpointURI());
    provider.tokenEndpoint(); // an unusable one must not pass for an outage below
    // Keycloak enforces a client's PKCE setting here too. Providers ignore unknown parameters.
    var verifier = new CodeVerifier();
    CodeChallenge challenge = CodeChallenge.compute(CodeChallengeMethod.S256, verifier);
    DeviceAuthorizationResponse response =
        Provider.send(
            new DeviceAuthorizationRequest.Builder(provider.clientId)
                .endpointURI(endpoint)
                .scope(Scope.parse(scopes))
                .customParameter("code_challenge", challenge.getValue())
                .customParameter("code_challenge_method", "S256")
                .build()
                .toHTTPRequest(),
            DeviceAuthorizationResponse::parse);
    if (!response.indicatesSuccess()) {
      throw Provider.signInFailure(response.toErrorResponse().getErrorObject());
    }
    DeviceAuthorizationSuccessResponse device = response.toSuccessResponse();
    URI page =
        Objects.requireNonNullElse(
            device.getVerificationURIComplete(), device.getVerificationURI());
    prompt.accept(
        "to sign in, open " + page + " on any device and confirm the code " + device.getUserCode());
    long intervalSeconds = Math.max(1, device.getInterval());
    for (long waitedSeconds = 0;
        waitedSeconds < device.getLifetime();
        waitedSeconds += intervalSeconds) {
      TimeUnit.SECONDS.sleep(intervalSeconds);
      TokenResponse tokens;
      try {
        tokens = poll(provider, device, verifier);
      } catch (CliException outage) {
        // RFC 8628 §3.5: poll less often. The user may already have confirmed the code.
        prompt.accept(outage.getMessage() + "; trying again");
        intervalSeconds =
            Math.max(intervalSeconds, Math.min(2 * intervalSeconds, MAX_BACKOFF_SECONDS));
        continue;
      }
      String error =
          tokens.indicatesSuccess() ? "" : tokens.toErrorResponse().getErrorObject().getCode();
      if ("slow_down".equals(error)) {
        intervalSeconds += SLOW_DOWN_SECONDS;
      } else if (!"authorization_pending".equals(error)) {
        return provider.toGrant(tokens, scopes, null);
      }
    }
    throw CliException.failed("the code has expired; run \"quorate login --device\" again");
  }

  /**
   * @throws CliException if the provider is unreachable, overloaded or failing
   */
  private static TokenResponse poll(
      Provider provider, DeviceAuthorizationSuccessResponse device, CodeVerifier verifier) {
    TokenResponse response =
        provider.requestTokens(
            new DeviceCodeGrant(device.getDeviceCode()),
            List.of(),
            Map.of("code_verifier", verifier.getValue()));
    if (!response.indicatesSuccess()) {
      ErrorObject error = response.toErrorResponse().getErrorObject();
      int status = error.getHTTPStatusCode();
      if (status >= 500 || status == 429 && !"slow_down".equals(error.getCode())) {
        throw CliException.failed("the provider responded with status " + status);
      }
    }
    return response;
  }
}
