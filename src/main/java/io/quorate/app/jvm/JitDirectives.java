package io.quorate.app.jvm;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Keeps HotSpot's optimizing compiler, C2, away from code that is hot only during startup: class
 * loading, reflection and the creation of beans. C1 still compiles it, and C2 may still inline it.
 * A JAR cannot carry JVM options, so the directives (JEP 165) are added at runtime.
 *
 * <p>In a start with {@code java -jar}, startup code would take most of C2's time.
 */
public final class JitDirectives {
  private static final String DIRECTIVES =
      """
      {c2: {Exclude: true}, match: [
        "org/springframework/aot/*.*", "org/springframework/asm/*.*",
        "org/springframework/beans/*.*", "org/springframework/boot/context/*.*",
        "org/springframework/boot/loader/*.*", "org/springframework/context/*.*",
        "org/springframework/core/*.*", "org/springframework/util/*.*",
        "java/lang/Class.*", "java/lang/ClassLoader.*", "java/lang/classfile/*.*",
        "java/lang/constant/*.*", "java/lang/reflect/*.*", "java/net/URL*.*",
        "java/lang/invoke/Inner*.*", "java/lang/invoke/InvokerBytecodeGenerator*.*",
        "java/lang/invoke/MemberName*.*", "java/lang/invoke/MethodHandles*.*",
        "java/lang/invoke/MethodHandleNatives.*", "java/lang/invoke/MethodType*.*",
        "java/lang/invoke/LambdaFormEditor*.*", "java/util/Properties*.*", "java/util/jar/*.*",
        "java/util/zip/Zip*.*", "jdk/internal/classfile/*.*", "jdk/internal/constant/*.*",
        "jdk/internal/jimage/*.*", "jdk/internal/loader/*.*", "jdk/internal/org/*.*",
        "sun/invoke/*.*", "sun/net/www/*.*", "sun/reflect/*.*", "sun/util/locale/*.*"]}
      """;

  private JitDirectives() {}

  /** Returns false if the JVM is not HotSpot, or has no writable temporary directory. */
  public static boolean install() {
    try {
      Path file = Files.createTempFile("quorate-jit-", ".json");
      try {
        Files.writeString(file, DIRECTIVES);
        Object output =
            ManagementFactory.getPlatformMBeanServer()
                .invoke(
                    new ObjectName("com.sun.management:type=DiagnosticCommand"),
                    "compilerDirectivesAdd",
                    new Object[] {new String[] {"\"" + file + "\""}},
                    new String[] {String[].class.getName()});
        return output.toString().contains("directives added");
      } finally {
        Files.delete(file);
      }
    } catch (IOException | JMException | RuntimeException unsupported) {
      return false;
    }
  }
}
