package io.quorate.spring;

import io.quorate.client.ClientTlsFiles;
import io.quorate.client.Quorate;
import io.quorate.client.Reads;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.PropertyMapper;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.io.ResourceLoader;

/**
 * The {@code quorate.*} configuration properties. The canonical constructor is public API, so
 * others are bound where they are used, and described in the additional configuration metadata.
 *
 * @param url Comma-separated URLs of some or all cluster members. Without it, the CLI's variables
 *     apply if they are set, such as QUORATE_SERVER.
 * @param user User name for password authentication.
 * @param password Password of the user.
 * @param token Bearer token, as an alternative to user and password.
 * @param sslBundle Name of the SSL bundle with the trust store and the client certificate.
 * @param session Session timeout: the time without a heartbeat after which locks and leadership
 *     pass to another client.
 * @param timeout Total timeout of a request, including retries and failover.
 * @param owner Name that other clients see on locks and groups. Defaults to host name and PID.
 * @param lead Paths of the groups whose leader election this application joins.
 * @param shedlock Parent znode of the ShedLock locks.
 */
@ConfigurationProperties("quorate")
public record QuorateProperties(
    @DefaultValue(QuorateProperties.DEFAULT_URL) List<String> url,
    @Nullable String user,
    @Nullable String password,
    @Nullable String token,
    @Nullable String sslBundle,
    @DefaultValue("15s") Duration session,
    @DefaultValue("30s") Duration timeout,
    @Nullable String owner,
    @DefaultValue List<String> lead,
    @DefaultValue("/shedlock") String shedlock) {
  static final String DEFAULT_URL = "http://localhost:8080";

  /** Lacks QUORATE_USER and QUORATE_TOKEN, which also set the properties of those names. */
  private static final List<String> CLI_VARIABLES =
      List.of(
          "QUORATE_SERVER",
          "QUORATE_TRUSTED",
          "QUORATE_CERTIFICATE",
          "QUORATE_KEY",
          "QUORATE_TOKEN_FILE",
          "QUORATE_TOKEN_COMMAND");

  /**
   * @param environment the process's variables. Spring's property sources must not supply them,
   *     because imported configuration could then set the token command.
   */
  Quorate.Connection toConnection(
      Binder binder,
      Map<String, String> environment,
      ResourceLoader loader,
      Function<String, SslBundle> others) {
    boolean usesVariables = usesVariables(binder, environment);
    // Spring binds these variables to the properties too, but does not know their format.
    String login = environment.getOrDefault("QUORATE_USER", "");
    boolean isCliUser = password == null && login.equals(user) && login.contains(":");
    boolean isCliToken = usesVariables && Objects.equals(token, environment.get("QUORATE_TOKEN"));
    Quorate.Connection connection;
    if (usesVariables) {
      connection = Quorate.Connection.fromEnvironment(environment);
    } else if (isCliUser) {
      var variables = Map.of("QUORATE_SERVER", String.join(",", url), "QUORATE_USER", login);
      connection = Quorate.Connection.fromEnvironment(variables);
    } else {
      connection = Quorate.to(url.toArray(String[]::new));
    }
    connection.session(session).timeout(timeout);
    PropertyMapper map = PropertyMapper.get();
    map.from(owner).whenHasText().to(connection::owner);
    map.from(user)
        .when(name -> !isCliUser)
        .whenHasText()
        .to(name -> connection.user(name, Objects.requireNonNullElse(password, "")));
    map.from(token).when(value -> !isCliToken).whenHasText().to(connection::token);
    map.from(sslBundle).whenHasText().to(name -> connection.tls(tls(binder, loader, name, others)));
    binder.bind("quorate.reads", Reads.class).ifBound(connection::reads);
    map.from(binder.bind("quorate.prefer", String.class).orElse(""))
        .whenHasText()
        .as(address -> requireMember(address, members(binder, environment)))
        .to(connection::prefer);
    return connection;
  }

  /** Returns the addresses without credentials, in a form for comparisons and messages. */
  List<String> members(Binder binder, Map<String, String> environment) {
    List<String> addresses =
        usesVariables(binder, environment)
            ? List.of(
                environment
                    .getOrDefault("QUORATE_SERVER", "")
                    .replaceAll("[\"']", "")
                    .split(",", -1))
            : url;
    return addresses.stream().map(QuorateProperties::normalize).toList();
  }

  /** With {@code quorate.url}, the variables may be those of another cluster. */
  private boolean usesVariables(Binder binder, Map<String, String> environment) {
    boolean hasUrl =
        !url.equals(List.of(DEFAULT_URL))
            || binder.bind("quorate.url", Bindable.listOf(String.class)).isBound();
    return !hasUrl && CLI_VARIABLES.stream().anyMatch(environment::containsKey);
  }

  /**
   * The client would add a missing address. A test or a profile that overrides only {@code
   * quorate.url} would then still use the other cluster.
   */
  private static String requireMember(String address, List<String> members) {
    if (!members.contains(normalize(address))) {
      throw new InvalidConfigException(
          "quorate.prefer=%s is not in quorate.url=%s. Add it there, or leave quorate.prefer empty"
              .formatted(normalize(address), String.join(",", members)));
    }
    return address;
  }

  private static String normalize(String address) {
    return address.strip().replaceFirst("^(\\w+://)?.*@", "$1").replaceFirst("/+$", "");
  }

  /** Builds the bundle from its properties: the {@code SslBundles} bean names no files. */
  static ClientTlsFiles tls(
      Binder binder, ResourceLoader loader, String name, Function<String, SslBundle> others) {
    var bundles = binder.bindOrCreate("spring.ssl", SslProperties.class).getBundle();
    var pem = bundles.getPem().get(name);
    var jks = bundles.getJks().get(name);
    if (pem != null) {
      var own = pem.getKeystore();
      String key = own.getPrivateKey();
      own.setVerifyKeys(key != null && !key.isBlank());
      String ca = pem.getTruststore().getCertificate();
      return tls(() -> PropertiesSslBundle.get(pem, loader), ca, own.getCertificate(), key);
    } else if (jks != null) {
      String ca = jks.getTruststore().getLocation();
      return tls(() -> PropertiesSslBundle.get(jks, loader), ca, jks.getKeystore().getLocation());
    }
    return tls(() -> others.apply(name));
  }

  private static ClientTlsFiles tls(Supplier<SslBundle> bundle, @Nullable String... locations) {
    var files =
        Stream.of(locations)
            .filter(Objects::nonNull)
            .map(location -> new File(location.replaceFirst("^file:", "")));
    return ClientTlsFiles.of(
        files.filter(File::isFile).map(File::toPath).toList(),
        () -> bundle.get().createSslContext());
  }
}
