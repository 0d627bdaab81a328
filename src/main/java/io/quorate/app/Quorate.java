package io.quorate.app;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.quorate.app.jvm.JitDirectives;
import io.quorate.app.training.TrainingRun;
import io.quorate.config.MemberConfiguration;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.slf4j.LoggerFactory;
import org.springframework.boot.Banner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The Spring Boot application. Starts the member first, then the web server. */
@SpringBootApplication(
    scanBasePackages = {
      "io.quorate.app",
      "io.quorate.protocol.http",
      "io.quorate.migration.http",
      "io.quorate.migration.mirror"
    })
public class Quorate {
  static void main(String[] args) {
    start(args, System.getenv());
  }

  private static void start(String[] args, Map<String, String> environment) {
    if (Boolean.getBoolean("spring.aot.processing")) {
      application(args).run(args); // AOT processing during the build: no member is started
      return;
    }
    Thread.ofPlatform().name("quorate-jit-directives").daemon().start(JitDirectives::install);
    // Initialize logging before other threads do, which would print SLF4J's warnings, and hide the
    // debug lines of those threads until Spring has configured it.
    if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root) {
      root.setLevel(Level.INFO);
    }
    Watchdog.start();
    if (Boolean.getBoolean("io.quorate.exitWithParent")) { // the child of an EmbeddedMember
      ProcessHandle.current()
          .parent()
          .ifPresent(parent -> parent.onExit().thenRun(() -> System.exit(0)));
    }
    // MicroRaft checks its invariants with assertions, so they stay enabled for its packages.
    ClassLoader.getSystemClassLoader().setPackageAssertionStatus("io.microraft", true);
    Quorate.class.getClassLoader().setPackageAssertionStatus("io.microraft", true);
    SpringApplication application = application(args);
    // Spring would look for a method named main on the stack, which a training run lacks.
    application.setMainApplicationClass(Quorate.class);
    var starter = new EarlyMemberStarter(environment);
    var barrier = new ShutdownBarrier(starter::cancel);
    application.addListeners(
        barrier,
        new LiteralPropertyValues(),
        new UnknownKeyValidator(),
        starter,
        new AotInitialization());
    try {
      application.run(args);
    } catch (SpringApplication.AbandonedRunException stoppedWhileLoading) {
      // The shutdown hook ends the process.
    } catch (Throwable failure) {
      // Spring would report a different failure and exit with status 1.
      Watchdog.haltIfOutOfMemory(failure);
      throw failure;
    } finally {
      barrier.onStartupEnded();
    }
  }

  static void runTraining(String directory, long seconds) {
    var trainingRun = new TrainingRun(Path.of(directory));
    var arguments = new ArrayList<>(trainingRun.arguments());
    arguments.addAll(ConfigDirectory.springArguments(trainingRun.initialize().toString()));
    start(arguments.toArray(String[]::new), Map.of());
    trainingRun.runWorkload(
        seconds, values -> new RunningMember(MemberConfiguration.from(values)).start());
  }

  private static SpringApplication application(String[] args) {
    var application = new SpringApplication(Quorate.class);
    application.setBannerMode(Banner.Mode.OFF);
    Properties defaults = builtInProperties();
    if (ConfigDirectory.isSelected(List.of(args))) {
      defaults.putAll(ConfigDirectory.defaults());
    }
    application.setDefaultProperties(defaults);
    return application;
  }

  /**
   * Loads the built-in properties as defaults beneath all configuration files. {@code
   * spring.config.location} replaces Spring's search locations, including the one in the JAR.
   * Without these properties a member would report ready without a leader, and trust {@code
   * X-Forwarded-For}.
   */
  private static Properties builtInProperties() {
    var properties = new Properties();
    try (InputStream in = Quorate.class.getResourceAsStream("/application.properties")) {
      properties.load(in);
      return properties;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
