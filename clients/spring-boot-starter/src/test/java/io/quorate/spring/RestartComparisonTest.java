package io.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.client.Quorate;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;

/** Compares a refreshed application with a new one, after each round of random changes. */
@EnabledIfSystemProperty(named = "quorate.url", matches = ".+")
class RestartComparisonTest {
  private static final int ROUNDS = Integer.getInteger("quorate.rounds", 10);
  private static final String[] FOLDERS = {"common", "shop"};
  private static final String[] NAMES = {
    "application.yml",
    "application-prod.yml",
    "db.properties",
    "db-eu.properties",
    "greeting",
    "shop/size"
  };

  private final String root = "/config-" + UUID.randomUUID();
  private final Quorate admin = Quorate.to(System.getProperty("quorate.url")).connect();
  private final RandomConfig random = new RandomConfig();

  @AfterEach
  void close() {
    try (admin) {
      admin.deleteTree(root);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void refreshedApplicationEqualsARestartedOne(boolean repeatsPostProcessors) {
    change(0);
    try (var running = start(repeatsPostProcessors)) {
      for (int round = 1; round <= ROUNDS; round++) {
        change(round);
        for (String folder : FOLDERS) {
          ComparedApplication.awaitProperty(running, "round." + folder, "" + round);
        }
        var refreshed = ComparedApplication.stateOf(running);

        try (var restarted = start(repeatsPostProcessors)) {
          assertThat(refreshed)
              .as("%s, round %d", random, round)
              .containsExactlyInAnyOrderEntriesOf(ComparedApplication.stateOf(restarted));
        }
        if (random.oneIn(5)) {
          running.getBean(ContextRefresher.class).refresh(); // as /actuator/refresh does
        }
      }
    }
  }

  private void change(int round) {
    for (String folder : FOLDERS) {
      do {
        String path = root + "/" + folder + "/" + random.pick(NAMES);
        if (admin.exists(path) && !random.oneIn(3)) {
          admin.delete(path);
        } else {
          admin.set(path, random.dataFor(path));
        }
      } while (!random.oneIn(3));
      admin.set(root + "/" + folder + "/round." + folder, "" + round);
    }
  }

  private ConfigurableApplicationContext start(boolean repeatsPostProcessors) {
    return ComparedApplication.start(
        "quorate:" + root + "/common,quorate:" + root + "/shop",
        "quorate.config.repeat-post-processors=" + repeatsPostProcessors,
        "derive-zone=" + repeatsPostProcessors,
        "spring.profiles.active=prod,eu,pre-prod");
  }
}
