package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;

/** The launcher scripts, which tests install with the current JVM and classes. */
enum Launcher {
  DEBIAN("deploy/debian/quorate"),
  IMAGE("deploy/image/quorate"),
  TOOLS("tools/quorate");

  final String source;

  Launcher(String source) {
    this.source = source;
  }

  /** Returns the installed command. It needs the JVM on the PATH. */
  String install(Path root) throws IOException {
    Path home = root.resolve("target");
    Files.createDirectories(home.resolve("app/commands"));
    Files.createSymbolicLink(
        Files.createDirectories(home.resolve("runtime/bin")).resolve("java"),
        Path.of(System.getProperty("java.home"), "bin", "java"));
    Path lib = Files.createDirectories(root.resolve("tools/lib"));
    for (String name : List.of("launcher.sh", "find-jdk.sh", "program.sh")) {
      Files.copy(Path.of("tools/lib", name), lib.resolve(name));
    }
    long modifiedMs = 0; // ascending, so that tools/quorate has nothing to prepare
    for (String name :
        List.of("quorate.jar", "app/commands/quorate.jar", "app/unpacked", "app/trained")) {
      new JarOutputStream(Files.newOutputStream(home.resolve(name)), manifest()).close();
      modifiedMs += 10_000;
      Files.setLastModifiedTime(home.resolve(name), FileTime.fromMillis(modifiedMs));
    }
    String script =
        Files.readString(Path.of(source))
            .replaceAll("/(usr/lib|var/cache|etc)/quorate", home.toString());
    if (Runtime.version().feature() < 25) {
      script =
          script.replaceAll("-XX:(\\+UseCompactObjectHeaders|TrimNativeHeapInterval=\\d+)", "");
    }
    Path command = Files.writeString(root.resolve("tools/quorate"), script);
    assertThat(command.toFile().setExecutable(true)).isTrue();
    return command.toString();
  }

  private static Manifest manifest() {
    var manifest = new Manifest();
    var attributes = manifest.getMainAttributes();
    attributes.putValue("Manifest-Version", "1.0");
    attributes.putValue("Main-Class", "io.quorate.app.Main");
    attributes.putValue(
        "Class-Path",
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            // As in tools/lib/unpack: the full class path slows every start.
            .filter(
                entry ->
                    !entry.endsWith(".jar")
                        || entry.matches(
                            ".*/(picocli|jackson|hash4j|commons-io|java-diff-utils|tink|quorate"
                                + "|protobuf-java-4)[^/]*"))
            .map(entry -> Path.of(entry).toUri().toString())
            .collect(Collectors.joining(" ")));
    return manifest;
  }
}
