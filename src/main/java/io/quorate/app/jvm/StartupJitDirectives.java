package io.quorate.app.jvm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import javax.management.JMException;
import org.slf4j.LoggerFactory;

/**
 * Excludes startup-only code from HotSpot's optimizing compiler (C2): the Spring container, JAR
 * reading, and class loading and generation. C2 would spend 1/3 of the startup CPU time on this
 * code and finish after its last use. A compiler directive leaves it to C1.
 */
public final class StartupJitDirectives {
  /** Class name prefixes of the startup-only code. */
  private static final List<String> CLASS_PREFIXES =
      List.of(
          "org/springframework/aop/",
          "org/springframework/asm/",
          "org/springframework/beans/",
          "org/springframework/boot/",
          "org/springframework/context/",
          "org/springframework/core/",
          "org/springframework/util/ClassUtils",
          "org/springframework/util/ConcurrentReferenceHashMap",
          "org/springframework/util/ReflectionUtils",
          "java/lang/ClassLoader",
          "java/lang/classfile/",
          "java/net/JarURLConnection",
          "java/net/URL",
          "java/security/SecureClassLoader",
          "java/util/Properties",
          "java/util/jar/",
          "java/util/zip/InflaterInputStream",
          "java/util/zip/Zip",
          "javax/management/",
          "jdk/internal/classfile/",
          "jdk/internal/constant/",
          "jdk/internal/jimage/",
          "jdk/internal/loader/",
          "sun/net/www/",
          "sun/reflect/",
          "sun/util/locale/");

  private StartupJitDirectives() {}

  /**
   * Adds the directive in the background. On a JVM other than HotSpot, or without a temporary
   * directory, this fails and startup is merely slower.
   */
  public static void installAsync() {
    Thread.ofPlatform()
        .name("quorate-start-code")
        .daemon()
        .start(StartupJitDirectives::tryAddDirective);
  }

  private static void tryAddDirective() {
    try {
      addDirective();
    } catch (IOException | JMException | RuntimeException e) {
      LoggerFactory.getLogger(StartupJitDirectives.class)
          .debug("Cannot add the JIT compiler directive: error={}", e.toString());
    }
  }

  /** Returns the JVM's output, which lists any rejected patterns. */
  static String addDirective() throws IOException, JMException {
    String patterns =
        CLASS_PREFIXES.stream().map(name -> '"' + name + "*.*\"").collect(Collectors.joining(","));
    Path file =
        Files.createTempFile("quorate", ".json"); // the JVM reads directives only from a file
    try {
      file.toFile().deleteOnExit(); // startup may fail in the meantime
      Files.writeString(file, "[{match:[" + patterns + "],c2:{Exclude:true}}]");
      return DiagnosticCommand.run("compilerDirectivesAdd", file.toString());
    } finally {
      Files.delete(file);
    }
  }
}
