package io.quorate.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.client.Quorate;
import java.io.IOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.io.ApplicationResourceLoader;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** The choice between the {@code quorate.*} properties and the CLI's variables. */
class CliVariablesTest {
  private final List<String> authorizations = new CopyOnWriteArrayList<>();
  private final RejectingMember member;

  CliVariablesTest() throws IOException {
    member =
        new RejectingMember(
            exchange ->
                authorizations.add(
                    String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"))));
  }

  @AfterEach
  void stopMember() {
    member.close();
  }

  @Test
  void variablesApplyWithoutAUrl() {
    send(
        Map.of("QUORATE_SERVER", member.url(), "QUORATE_USER", "ann:a", "QUORATE_TOKEN", "t"),
        Map.of());

    assertThat(authorizations).containsExactly(basic("ann:a"));
  }

  @Test
  void urlKeepsTheClusterAndTheCredentialsOfTheVariablesOut() {
    send(
        Map.of(
            "QUORATE_SERVER",
            "https://127.0.0.1:1",
            "QUORATE_KEY",
            "missing",
            "QUORATE_TOKEN_COMMAND",
            "echo t"),
        Map.of("quorate.url", member.url()));

    assertThat(authorizations).containsExactly("null");
  }

  @Test
  void userVariableHasItsPasswordAlsoBesideAUrl() {
    send(Map.of("QUORATE_USER", "\"ann:a:b\"\n"), Map.of("quorate.url", member.url()));

    assertThat(authorizations).containsExactly(basic("ann:a:b"));
  }

  @Test
  void urlThatEqualsTheDefaultAlsoOverridesTheVariables() {
    var variables = Map.of("QUORATE_SERVER", member.url());
    Binder binder = binder(variables, Map.of("quorate.url", QuorateProperties.DEFAULT_URL));

    assertThat(binder.bindOrCreate("quorate", QuorateProperties.class).members(binder, variables))
        .containsExactly(QuorateProperties.DEFAULT_URL);
  }

  @Test
  void propertiesReplaceTheCredentialsOfTheVariables() {
    send(
        Map.of("QUORATE_SERVER", member.url(), "QUORATE_TOKEN_COMMAND", "exit 1"),
        Map.of("quorate.token", "own", "quorate.prefer", member.url()));
    send(
        Map.of("QUORATE_SERVER", member.url(), "QUORATE_USER", "ann", "QUORATE_PASSWORD", "a"),
        Map.of());

    assertThat(authorizations).containsExactly("Bearer own", basic("ann:a"));
  }

  @Test
  void certificateWithoutAServerIsAnError() {
    assertThatThrownBy(() -> connection(Map.of("QUORATE_CERTIFICATE", "client.crt"), Map.of()))
        .hasMessageContaining("QUORATE_SERVER is not set");
  }

  private static void send(Map<String, String> variables, Map<String, Object> properties) {
    try (Quorate client = connection(variables, properties).connectLater()) {
      client.send("GET", "/znodes", Map.of(), new byte[0]);
    }
  }

  private static Quorate.Connection connection(
      Map<String, String> variables, Map<String, Object> properties) {
    Binder binder = binder(variables, properties);
    return binder
        .bindOrCreate("quorate", QuorateProperties.class)
        .toConnection(
            binder,
            variables,
            ApplicationResourceLoader.get(),
            new DefaultSslBundleRegistry()::getBundle);
  }

  private static Binder binder(Map<String, String> variables, Map<String, Object> properties) {
    List<PropertySource<?>> sources =
        List.of(
            new SystemEnvironmentPropertySource("systemEnvironment", new HashMap<>(variables)),
            new MapPropertySource("application", properties));
    return new Binder(ConfigurationPropertySources.from(sources));
  }

  private static String basic(String login) {
    return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
  }
}
