package io.quorate.app;

import java.security.Security;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Entry point of the server and the CLI. Compiled for an older Java release than the other classes,
 * so that an unsupported JVM prints a clear error instead of a stack trace.
 */
public final class Main {
  private static final int MIN_JAVA_VERSION = 21;

  private Main() {}

  public static void main(String[] args) {
    int javaVersion = Runtime.version().feature();
    if (javaVersion < MIN_JAVA_VERSION) {
      System.err.println(
          "Quorate requires Java "
              + MIN_JAVA_VERSION
              + " or newer, but this is Java "
              + javaVersion
              + " ("
              + System.getProperty("java.home")
              + "). Start it with a newer JVM, for example: JAVA_HOME/bin/java -jar quorate.jar");
      System.exit(1);
    }
    // Messages are in English, and scripts parse the numbers in them.
    Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
    if (args.length == 3 && args[0].equals("rehearse")) {
      configureServerJvm();
      Quorate.runTraining(args[1], Long.parseLong(args[2]));
      return;
    }
    Optional<List<String>> serverArguments;
    try {
      serverArguments = ServerArguments.parse(List.of(args));
    } catch (IllegalArgumentException e) {
      System.err.println("quorate: " + e.getMessage());
      System.exit(1);
      return;
    }
    if (serverArguments.isEmpty()) {
      System.exit(CommandLineMain.run(args));
    }
    configureServerJvm();
    Quorate.main(serverArguments.get().toArray(String[]::new));
  }

  private static void configureServerJvm() {
    // Let Netty use the packages that the JAR manifest opens to it, and disable buffer leak
    // tracking.
    setDefault("io.netty.tryReflectionSetAccessible", "true");
    setDefault("io.netty.leakDetection.level", "disabled");
    // Netty's Java Flight Recorder events would delay the first response by 100 ms.
    setDefault("io.netty.jfr.enabled", "false");
    // Background preinitialization would load a validator and a second JSON library, which are
    // rarely needed.
    setDefault("spring.backgroundpreinitializer.ignore", "true");
    // A restarted container keeps its host name but gets a new address, so DNS caching must be
    // short.
    Security.setProperty("networkaddress.cache.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "0");
  }

  private static void setDefault(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }
}
