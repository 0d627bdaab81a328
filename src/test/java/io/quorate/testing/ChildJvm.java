package io.quorate.testing;

import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Command lines for short-lived JVMs with the tests' class path. */
public final class ChildJvm {
  /** These shorten the start. The tests of the packaged jar verify the bytecode. */
  private static final List<String> TUNING =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          "-XX:-UsePerfData",
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-BytecodeVerificationRemote");

  private ChildJvm() {}

  /** Returns a mutable command line, to which the caller adds the arguments of {@code main}. */
  public static List<String> command(Class<?> mainClass, String... jvmOptions) {
    var line = new ArrayList<String>();
    line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    line.addAll(TUNING);
    line.addAll(List.of(jvmOptions));
    line.addAll(List.of("-cp", absoluteClassPath(), mainClass.getName()));
    return line;
  }

  private static String absoluteClassPath() {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .map(entry -> Path.of(entry).toAbsolutePath().toString())
        .collect(Collectors.joining(File.pathSeparator));
  }
}
