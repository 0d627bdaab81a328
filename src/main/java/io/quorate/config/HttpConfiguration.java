package io.quorate.config;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Settings specific to the HTTP API.
 *
 * @param maxSessionTimeout maximum timeout of a session created over HTTP
 * @param defaultAcl the ACL of znodes that are created without one
 * @param allowedOrigins browser origins that may write, in addition to the member's own
 * @param corsOrigins browser origins that may read responses
 * @param allowedHosts names accepted in the {@code Host} header, in addition to the member's own;
 *     {@code *} for any
 * @param servesCalls whether the WebSocket {@code /calls} is served
 * @param warmUp maximum duration of the JIT warm-up
 * @param loginClientId the OpenID Connect client with which users sign in
 * @param loginScopes the scopes that a sign-in requests
 * @param loginProviderOrigins origins that the console may connect to, in addition to the issuer's
 */
public record HttpConfiguration(
    Duration maxSessionTimeout,
    DefaultAcl defaultAcl,
    List<String> allowedOrigins,
    List<String> corsOrigins,
    List<String> allowedHosts,
    boolean servesCalls,
    Duration warmUp,
    Optional<String> loginClientId,
    List<String> loginScopes,
    List<String> loginProviderOrigins) {

  static final ValueFormat<List<String>> ORIGINS_FORMAT =
      ValueFormats.list(
          Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*://[^/?#\\s,]+"),
          "`https://console.example,…`",
          "a comma-separated list of origins, such as"
              + " \"https://console.example,http://host:8080\"");

  static final ValueFormat<List<String>> HOSTS_FORMAT =
      ValueFormats.list(
          Pattern.compile("\\*|(\\*\\.)?[A-Za-z0-9_-]+(\\.[A-Za-z0-9_-]+)*\\.?"),
          "`quorate.example,*.svc.cluster.local`, or `*` for any",
          "host names without a port, such as \"quorate.example,*.svc.cluster.local\", or \"*\" for"
              + " any");

  /** The ACL of a znode that is created without one. */
  public enum DefaultAcl {
    /** All permissions for everyone. */
    OPEN,
    /** All permissions for the identities of the client, if it is authenticated. */
    CREATOR
  }

  static HttpConfiguration from(ConfigValues values) {
    return new HttpConfiguration(
        values.get(ConfigKeys.MAX_HTTP_SESSION),
        values.get(ConfigKeys.DEFAULT_ACL),
        values.get(ConfigKeys.ALLOWED_ORIGINS),
        values.get(ConfigKeys.CORS_ORIGINS),
        values.get(ConfigKeys.ALLOWED_HOSTS),
        values.get(ConfigKeys.HTTP_CALLS),
        values.get(ConfigKeys.WARM_UP),
        values.get(ConfigKeys.LOGIN_CLIENT_ID),
        values.get(ConfigKeys.LOGIN_SCOPES),
        values.get(ConfigKeys.LOGIN_PROVIDER_ORIGINS));
  }
}
