package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Quorate;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.FileSystemUtils;

/**
 * Stores the same random files in Quorate and in a Spring Cloud Config server's repository, and
 * compares a refreshed application with a new client of that server. The Maven profile {@code
 * config-server} supplies the server and its client.
 */
class ConfigServerComparisonIT {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", 4);

  @TempDir private static Path repository;
  private static ConfigurableApplicationContext server;

  private final String root = "/config-" + UUID.randomUUID();
  private final Quorate admin = Quorate.to(System.getProperty("quorate.url")).connect();
  private final RandomConfig random = new RandomConfig();

  @AfterEach
  void close() {
    try (admin) {
      admin.deleteTree(root);
    }
  }

  /** With {@code ConfigServerConfiguration}, the equivalent of {@code @EnableConfigServer}. */
  @EnableAutoConfiguration(exclude = QuorateAutoConfiguration.class)
  static class Server {}

  @BeforeAll
  static void startServer() throws ClassNotFoundException {
    server =
        new SpringApplicationBuilder(
                Server.class,
                Class.forName(
                    "org.springframework.cloud.config.server.config.ConfigServerConfiguration"))
            .bannerMode(Banner.Mode.OFF)
            .run(
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--spring.profiles.active=native",
                "--spring.cloud.config.enabled=false",
                "--spring.cloud.config.server.native.search-locations=" + repository.toUri(),
                "--spring.cloud.config.server.encrypt.enabled=false",
                "--logging.level.org.springframework.cloud.config=warn");
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  /**
   * The client first requests the profile {@code default}, and merging that response reorders
   * conditional documents. So the case that activates them names its profiles in {@code
   * spring.cloud.config.profile}. The case with a packaged profile file cannot, because that file
   * would then override all others.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "billing | prod,eu | false",
        "billing-api | eu,pre-prod | true",
        "stock,billing | default | false"
      })
  void applicationEqualsAClientOfConfigServer(
      String names, String profiles, boolean isSingleRequest) throws IOException {
    String name = "spring.application.name=" + names;
    String active = "spring.profiles.active=" + profiles;
    String url = "http://127.0.0.1:" + server.getEnvironment().getProperty("local.server.port");
    // The client would load files of the default profile even if that profile is not active.
    String extraSuffix = profiles.equals("default") ? "-default" : "-dev";
    replaceFiles(0, extraSuffix);
    try (var running =
        ComparedApplication.start(
            "quorate:" + root,
            name,
            active,
            "quorate.config.layout=config-server",
            "spring.cloud.config.enabled=false")) {
      for (int round = 0; round < ROUNDS; round++) {
        ComparedApplication.awaitProperty(running, "round", "" + round);
        var imported = ComparedApplication.stateOf(running);

        try (var client =
            ComparedApplication.start(
                "configserver:" + url,
                name,
                active,
                isSingleRequest ? "spring.cloud.config.profile=" + profiles : active,
                "spring.cloud.config.enabled=true",
                "spring.cloud.config.import-check.enabled=false")) {
          assertThat(imported)
              .as("%s, round %d", random, round)
              .containsExactlyInAnyOrderEntriesOf(ComparedApplication.stateOf(client));
        }
        replaceFiles(round + 1, extraSuffix);
      }
    }
  }

  private void replaceFiles(int round, String extraSuffix) throws IOException {
    var files = new TreeMap<String, String>();
    for (int i = 0; i < 30; i++) {
      String name =
          random.pick("application", "billing", "billing-api", "stock")
              + random.pick("", "", "-prod", "-eu", "-pre-prod", extraSuffix)
              + random.pick(".yml", ".yaml", ".properties", ".xml");
      files.put(name, random.dataFor(name));
    }
    files.put("greeting", "not a configuration file");
    files.put("other.yml", "{broken");
    files.put("application.yaml", "round: " + round);

    FileSystemUtils.deleteRecursively(repository);
    Files.createDirectory(repository);
    admin.set(root, "");
    var transaction = admin.transaction();
    admin.children(root).forEach(name -> transaction.delete(root + "/" + name));
    for (var file : files.entrySet()) {
      Files.writeString(repository.resolve(file.getKey()), file.getValue());
      transaction.create(
          root + "/" + file.getKey(), file.getValue().getBytes(StandardCharsets.UTF_8));
    }
    transaction.commit();
  }
}
