package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.config.ConfigKey;
import io.quorate.config.ConfigKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.bootstrap.DefaultBootstrapContext;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.DefaultPropertiesPropertySource;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SimpleCommandLinePropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.core.io.FileSystemResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class UnknownKeyValidatorTest {
  private static final SpringApplication APPLICATION = new SpringApplication();

  @TempDir static Path directory;

  @ParameterizedTest
  @CsvSource({
    "quorate.member, quorate.members",
    "quorate.datadir.x, quorate.data-dir",
    "quorate.zookeper.port, quorate.zookeeper.port",
    "quorate.tick-tme, quorate.tick-time",
  })
  void misspeltKeyFailsStartupWithSuggestion(String actual, String suggestion) {
    assertThatThrownBy(() -> check(Map.of(actual, "x"), Map.of()))
        .isInstanceOfSatisfying(
            StartupException.class,
            unknown -> {
              assertThat(unknown).hasMessageContaining(actual);
              assertThat(unknown.action()).contains(suggestion);
            });
  }

  @ParameterizedTest
  @CsvSource({
    "QUORATE_MEMBER, quorate.members",
    "QUORATE_MEMBRES, quorate.members",
    "QUORATE_DATADIRS, quorate.data-dir",
    "QUORATE_ZOOKEEPERPORT, quorate.zookeeper.port",
  })
  void misspeltVariableFailsStartup(String actual, String suggestion) {
    assertThatThrownBy(() -> check(Map.of(), Map.of(actual, "1@a:9641")))
        .isInstanceOfSatisfying(
            StartupException.class,
            unknown -> {
              assertThat(unknown).hasMessageContaining(actual);
              assertThat(unknown.action()).contains(suggestion);
            });
  }

  static List<ConfigKey<?>> keys() {
    return ConfigKeys.all();
  }

  @ParameterizedTest
  @MethodSource("keys")
  void keyAtAnotherLevelFailsStartupUnlessItIsSetToo(ConfigKey<?> key) {
    String relative = key.name().substring("quorate.".length());
    List<String> names =
        List.of(
            relative,
            relative.substring(relative.lastIndexOf('.') + 1),
            relative + "[0]",
            "\u00a0\u00a0" + relative,
            "server." + relative,
            "server.tomcat." + relative,
            "quorate[0]." + relative,
            "spring.application." + key.name(),
            "qourate." + relative,
            key.environmentVariable());

    for (String name : names) {
      assertRejected(Map.of(name, "x"), Map.of(), key.name());
      check(Map.of(name, "x"), Map.of(key.environmentVariable(), "y"));
      check(Map.of(name, "x", "info.text", "${" + name + "}"), Map.of());
    }
  }

  @ParameterizedTest
  @MethodSource("keys")
  void keyWithAnInvisibleCharacterAppliesOrFailsStartup(ConfigKey<?> key) {
    for (String invisible : List.of("\u00a0", "\u200b", "\ufeff", " ")) {
      for (UnaryOperator<String> damage :
          List.<UnaryOperator<String>>of(name -> invisible + name, name -> name + invisible)) {
        assertAppliedOrRejected(key, Map.of(damage.apply(key.name()), "x"), Map.of());
        assertAppliedOrRejected(
            key, Map.of(), Map.of(damage.apply(key.environmentVariable()), "x"));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("keys")
  void unknownVariableInTheGroupOfAKeyFailsStartup(ConfigKey<?> key) {
    String variable = key.environmentVariable() + "_LOCATION";
    check(Map.of(), Map.of(key.environmentVariable(), "x"));
    check(Map.of(), Map.of(variable, "x", key.environmentVariable(), "y"));
    check(Map.of("info.text", "${" + variable + ":none}"), Map.of(variable, "x"));

    if (!List.of("quorate.id", "quorate.zone").contains(key.name())) {
      assertRejected(Map.of(), Map.of(variable, "x"), key.name());
    }
  }

  @ParameterizedTest
  @MethodSource("keys")
  void kubernetesServiceNamedLikeAKeyIsHarmless(ConfigKey<?> key) {
    String variable = key.environmentVariable();
    for (String service : List.of(variable, variable.substring(0, variable.lastIndexOf('_')))) {
      ConfigurableEnvironment environment =
          check(
              Map.of(),
              Map.of(
                  service + "_SERVICE_HOST", "10.96.0.12",
                  service + "_SERVICE_PORT", "9000",
                  service + "_SERVICE_PORT_HTTP_API", "9000",
                  service + "_PORT", "tcp://10.96.0.12:9000",
                  service + "_PORT_9000_TCP", "tcp://10.96.0.12:9000",
                  service + "_PORT_9000_TCP_PROTO", "tcp",
                  service + "_PORT_9000_TCP_PORT", "9000",
                  service + "_PORT_9000_TCP_ADDR", "10.96.0.12"));

      assertThat(LiteralPropertyValues.resolve(environment).rawValues()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "QUORATE_ARCHIVE_DIR, /mnt, quorate.archive.directory",
    "QUORATE_ARCHIVE, /mnt, quorate.archive.directory",
    "QUORATE_ARCHIVE_ENABLED, true, quorate.archive.directory",
    "QUORATE_DATA_DIRECTORY, /mnt, quorate.data-dir",
    "QUORATE_TLS_CLIENT_AUTH, need, quorate.tls.clients",
    "quorate.encryption.key, /key, quorate.encryption.key-file",
    "ZOO_SERVERS, server.1=a:2888:3888;2181, quorate.members",
    "ZOO_ENABLE_AUTH, yes, quorate.closed",
    "ZOOKEEPER_SERVERS, a:2888:3888, quorate.members",
    "SPRING_SECURITY_USER_PASSWORD, hunter2, quorate.operators",
  })
  void variableFailsStartupUnlessItsRealKeyIsSet(String name, String value, String key) {
    Map<String, Object> unrelated = Map.of("quorate.archive.keep", "1d", key, "");

    assertThatThrownBy(() -> check(unrelated, Map.of(name, value)))
        .hasMessageContaining(name)
        .hasMessageNotContaining(value)
        .isInstanceOfSatisfying(
            StartupException.class,
            failure ->
                assertThat(KeyMatcher.letters(String.valueOf(failure.action())))
                    .contains(KeyMatcher.letters(key)));
    check(Map.of(key, "x"), Map.of(name, value));
    check(Map.of(), Map.of(name, ""));
  }

  @ParameterizedTest
  @CsvSource({
    "QUORATE_ARCHIVE_RETENTION, quorate.archive.directory, quorate.archive.keep",
    "QUORATE_TLS_CA_FILE, quorate.tls.certificates, quorate.tls.trusted",
    "QUORATE_TLS_CA, quorate.tls.certificates, quorate.tls.",
    "QUORATE_TLS_AUTH, quorate.tls.certificates, quorate.tls.clients",
    "QUORATE_TLS_VERIFY_CLIENT, quorate.tls.certificates, quorate.tls.clients",
    "QUORATE_TLS_REQUIRE_CLIENT_CERT, quorate.tls.required, quorate.tls.clients",
    "QUORATE_AUDIT_RETENTION, quorate.audit, quorate.audit-keep",
    "QUORATE_MEMBERS_PASSWORD, quorate.members, quorate.members-secret",
  })
  void otherKeyOfItsGroupDoesNotExcuseAVariable(String name, String other, String suggestion) {
    assertRejected(Map.of(other, "x"), Map.of(name, "y"), suggestion);
  }

  @ParameterizedTest
  @CsvSource({
    "QUORATE_CLOSED, quorate.closed",
    "quorate_closed, quorate.closed",
    "quorate-closed, quorate.closed",
    "QUORATE_ARCHIVE_DIR, quorate.archive.directory",
  })
  void systemPropertyInAnotherSpellingFailsStartupUnlessItsKeyIsSet(String name, String key) {
    var environment = new StandardEnvironment();
    String source = StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME;
    Map<String, Object> properties = Map.of(name, "true", "QUORATE_HOME", "/opt/quorate");
    environment.getPropertySources().replace(source, new MapPropertySource(source, properties));

    assertThatThrownBy(() -> check(environment)).hasMessageContaining(name);

    environment.getPropertySources().addLast(new MapPropertySource("file", Map.of(key, "x")));
    check(environment);
  }

  @Test
  void everyKeyOfSpringIsAccepted() throws IOException {
    var keys = new LinkedHashMap<String, Object>();
    for (Resource metadata :
        new PathMatchingResourcePatternResolver()
            .getResources("classpath*:META-INF/spring-configuration-metadata.json")) {
      for (JsonNode property :
          JsonMapper.shared().readTree(metadata.getContentAsByteArray()).path("properties")) {
        keys.put(property.path("name").asString(), "x");
      }
    }

    assertThat(keys.keySet().stream().filter(name -> !KeyMatcher.hasPrefix(name)))
        .contains("spring.mvc.async.request-timeout")
        .allSatisfy(name -> assertThat(KeyMatcher.atOtherLevel(name)).as(name).isEmpty());
  }

  @Test
  void portOfTheBundledFileDoesNotCountAsTheRealKey() {
    var environment = new StandardEnvironment();
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    environment.getPropertySources().addFirst(new MapPropertySource("file", Map.of("port", "9")));

    assertThat(environment.getProperty("server.port")).isEqualTo("8080");
    assertThatThrownBy(() -> check(environment)).hasMessageContaining("key port");

    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("more", Map.of("server.port", "9")));
    check(environment);
  }

  @Test
  void variablesOfTheCliAndTheScriptsAreHarmless() {
    String names =
        "SERVER USER TOKEN TOKEN_FILE TOKEN_COMMAND TRUSTED CERTIFICATE KEY FENCE HOLDING LOCKS HOME"
            + " JAVA_OPTIONS CPUS JAR URL ETCD HTTP ZOOKEEPER KUBERNETES TEST_OPTIONS PORT_WAIT"
            + " START_WAIT AOT_CACHES SESSION READS PREFER TRANSPORT IDENTITY LOGO";
    var variables = new LinkedHashMap<String, Object>();
    List.of(names.split(" ", -1)).forEach(name -> variables.put("QUORATE_" + name, "x"));
    List.of("QUORATE", "QUORATE1", "quorate_pid", "quorate_etcd")
        .forEach(name -> variables.put(name, "x"));
    variables.put("ZOOKEEPER_SERVERS", "a:2181,b:2181");
    variables.put("SPRING_SECURITY_USER_SERVICE_HOST", "10.96.0.12");

    assertThat(LiteralPropertyValues.resolve(check(Map.of(), variables)).rawValues()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "quorate:\n  zone: a\nclosed: true",
        "quorate:\n\u00a0\u00a0closed: true",
        "quorate:\n  closed:\u00a0true",
        "quorate.closed=true",
        "quorate:\n  - closed: true",
        "quorate:\n  - closed=true",
        "server: {tomcat: {closed: true}}",
        "cluster:\n  - security: {operators: [x509:CN=a]}",
        "quorate:\noperators:\n  - x509:CN=a",
        "operators: ${OPERATORS}",
        "spring:\n  security:\n    user:\n      password: x",
        "server:\n  port: 8443\n  tls:\n    clients: need",
      })
  void yamlThatLosesASettingFailsStartup(String text) {
    assertThatThrownBy(() -> checkYaml(text)).isInstanceOf(StartupException.class);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "quorate:\n#  closed: true",
        "spring.profiles.group.closed: a\nserver.tomcat.accesslog.directory: /srv",
        "directory: /srv\nquorate.data-dir: ${directory}/data",
        "common: &common {zone: a}\nquorate: {<<: *common}",
        "management.metrics.tags.zone: a\nlogging.level.quorate.audit: warn\ninfo.id: 1",
        "management.endpoints.web.cors.allowed-origins: a\nspring.mvc.async.request-timeout: 1s",
        "spring.security.oauth2.resourceserver.jwt.audiences: a\nserver.port: 1\napp.id: 1",
      })
  void yamlWithNamesForOtherUsesPasses(String text) {
    assertThatCode(() -> checkYaml(text)).doesNotThrowAnyException();
  }

  @Test
  void builtInDefaultDoesNotCountAsTheRealKey() {
    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addLast(new MapPropertySource("file", Map.of("data-dir", "a")));
    DefaultPropertiesPropertySource.addOrMerge(
        Map.of("quorate.data-dir", "b"), environment.getPropertySources());

    assertThatThrownBy(() -> check(environment)).hasMessageContaining("data-dir");
  }

  @Test
  void etcdConfigurationFileFailsStartup() {
    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(
            new OriginTrackedMapPropertySource(
                "etcd.yaml", Map.of("client-transport-security.client-cert-auth", true)));

    assertThatThrownBy(() -> check(environment))
        .isInstanceOfSatisfying(
            StartupException.class,
            failure -> assertThat(failure.action()).contains("quorate etcd-config"));
  }

  @Test
  void unprefixedArgumentFailsStartup() {
    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addFirst(new SimpleCommandLinePropertySource("--debug=true", "--data-dir=/srv"));

    assertThatThrownBy(() -> check(environment))
        .isInstanceOfSatisfying(
            StartupException.class,
            unknown -> assertThat(unknown.action()).contains("Did you mean quorate.data-dir?"));
  }

  /**
   * Users of {@code zoo.cfg} write such keys. If they were ignored, the data would be written
   * outside its volume.
   */
  @ParameterizedTest
  @CsvSource({
    "dataDir, quorate.data-dir",
    "data-dir, quorate.data-dir",
    "server.1, quorate.members",
  })
  void unprefixedFileKeyFailsStartupUnlessFullKeyIsSet(String actual, String suggestion) {
    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .addLast(new OriginTrackedMapPropertySource("zoo.cfg", Map.of(actual, "x")));

    assertThatThrownBy(() -> check(environment))
        .isInstanceOfSatisfying(
            StartupException.class,
            unknown -> assertThat(unknown.action()).contains("Did you mean " + suggestion + "?"));

    environment
        .getPropertySources()
        .addLast(new MapPropertySource("more", Map.of(suggestion, "y")));
    check(environment);
  }

  @Test
  void lowerCaseVariableFailsStartup() {
    assertThatThrownBy(() -> check(Map.of(), Map.of("quorate_data_dir", "/data")))
        .isInstanceOfSatisfying(
            StartupException.class,
            unknown -> assertThat(unknown.action()).contains("QUORATE_DATA_DIR"));
  }

  @Test
  void knownKeysPassInAnySpelling() {
    check(
        Map.of("quorate.data-dir", "a", "quorate.dataDir", "a", "quorate.tls.key", "k"),
        Map.of(
            "QUORATE_DATA_DIR", "a",
            "QUORATE_DATADIR", "a",
            "QUORATE_ZOOKEEPER_FOUR_LETTER_WORDS", "ruok",
            "QUORATE_HOME", "/opt/quorate",
            "QUORATE_REGION", "north",
            "PATH", "/bin"));
  }

  @Test
  void kubernetesServiceLinkVariablesAreRemoved() {
    var variables = new LinkedHashMap<String, Object>();
    variables.put("QUORATE_ZOOKEEPER_PORT", "tcp://10.96.0.12:2181");
    variables.put("QUORATE_ZOOKEEPER_PORT_2181_TCP_ADDR", "10.96.0.12");
    variables.put("QUORATE_ZOOKEEPER_SERVICE_HOST", "10.96.0.12");
    variables.put("QUORATE_PORT", "tcp://10.96.0.13:8080");
    variables.put("QUORATE_ID", "2");

    ConfigurableEnvironment environment = check(Map.of(), variables);

    assertThat(environment.getProperty("QUORATE_ZOOKEEPER_PORT")).isNull();
    assertThat(environment.getProperty("QUORATE_ID")).isEqualTo("2");
  }

  private void checkYaml(String text) throws IOException {
    var file = new FileSystemResource(Files.writeString(directory.resolve("a.yaml"), text));
    var environment = new StandardEnvironment();
    new YamlFileLoader().load("a.yaml", file).forEach(environment.getPropertySources()::addLast);
    check(environment);
  }

  private static void assertRejected(
      Map<String, Object> file, Map<String, Object> variables, String suggestion) {
    assertThatThrownBy(() -> check(file, variables), "%s %s", file, variables)
        .isInstanceOfSatisfying(
            StartupException.class, failure -> assertThat(failure.action()).contains(suggestion));
  }

  private static void assertAppliedOrRejected(
      ConfigKey<?> key, Map<String, Object> file, Map<String, Object> variables) {
    try {
      assertThat(LiteralPropertyValues.resolve(check(file, variables)).rawValues())
          .containsKey(key.name());
    } catch (StartupException rejected) {
      assertThat(rejected).hasMessageContaining("\\u");
      assertThat(rejected.action()).contains("invisible");
    }
  }

  private static ConfigurableEnvironment check(
      Map<String, Object> arguments, Map<String, Object> variables) {
    var environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .remove(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
    environment.getPropertySources().addFirst(new MapPropertySource("arguments", arguments));
    environment
        .getPropertySources()
        .replace(
            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME,
            new SystemEnvironmentPropertySource(
                StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
    check(environment);
    return environment;
  }

  static void check(ConfigurableEnvironment environment) {
    ConfigurationPropertySources.attach(environment);
    new UnknownKeyValidator()
        .onApplicationEvent(
            new ApplicationEnvironmentPreparedEvent(
                new DefaultBootstrapContext(), APPLICATION, new String[0], environment));
  }
}
