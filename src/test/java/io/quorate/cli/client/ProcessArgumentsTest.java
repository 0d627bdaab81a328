package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.cli.CliTest;
import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.testing.ChildJvm;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests non-ASCII arguments and environment variables in a process without a locale. */
class ProcessArgumentsTest {
  @Test
  void undecodableArgumentIsRejected() {
    String[] arguments = {"set", "/x", "Gr\ufffde"};

    assertThatThrownBy(() -> ProcessArguments.requireDecoded(arguments))
        .hasMessageContainingAll("argument 3", "standard input");
  }

  /** Cron and containers start processes without a locale. */
  @Test
  @Requires(Prerequisite.LINUX)
  void nonAsciiArgumentsAndVariablesAreRejectedWithoutLocale(@TempDir Path dir) throws Exception {
    try (var member = new MockMember(request -> MockResponse.of(200, request))) {
      String server = "--server=" + member.url();
      Map<String, String> user = Map.of("QUORATE_USER", "bob:größe");
      Map<String, String> home = Map.of("HOME", dir + "/jörg");
      // The value that the JVM decodes without a locale.
      List<String> mangledHome = List.of("-Duser.home=" + dir + "/j??rg");

      assertThat(runWithoutLocale("set", "/x", "Grüße", server))
          .contains("argument 3 is not ASCII", "LC_ALL=C.UTF-8");
      assertThat(runWithoutLocale(user, List.of(), "get", "/x", server))
          .contains("QUORATE_USER is not ASCII", "LC_ALL=C.UTF-8")
          .doesNotContain("bob:");
      assertThat(runWithoutLocale(home, mangledHome, "get", "/x", server))
          .contains(dir + "/j", "LC_ALL=C.UTF-8");
      assertThat(runWithoutLocale("get", "/why?", server)).startsWith("GET /znodes/why");
    }
  }

  @Test
  @Requires(Prerequisite.LINUX)
  void settingsAreReadFromHomeVariableUnlessJavaIsGivenAnother(@TempDir Path dir) throws Exception {
    try (var member = new MockMember(request -> MockResponse.of(200, request))) {
      for (String name : List.of("variable", "property")) {
        Path settings = Files.createDirectories(dir.resolve(name + "/.config/quorate"));
        Files.writeString(settings.resolve("config"), "server=" + member.url() + "/" + name);
      }
      Map<String, String> home = Map.of("HOME", dir + "/variable");
      List<String> option = List.of("-Duser.home=" + dir + "/property");

      assertThat(runWithoutLocale(home, List.of(), "get", "/x")).startsWith("GET /variable/");
      assertThat(runWithoutLocale(home, option, "get", "/x")).startsWith("GET /property/");
    }
  }

  /** Java would create a sibling of the working directory, with question marks in its name. */
  @Test
  @Requires(Prerequisite.LINUX)
  void relativePathInNonAsciiDirectoryIsRejectedWithoutLocale(@TempDir Path dir) throws Exception {
    Path workingDirectory = Files.createDirectory(dir.resolve("jörg"));
    ProcessBuilder init =
        withoutLocale(Map.of(), List.of(), "init", "cluster", "--member", "127.0.0.1");

    String output = outputOf(init.directory(workingDirectory.toFile()));

    try (var files = Files.list(dir)) {
      assertThat(files).containsExactly(workingDirectory);
    }
    assertThat(output).contains("working directory is not ASCII", "LC_ALL=C.UTF-8");
  }

  @Test
  @Requires(Prerequisite.LINUX)
  void nonAsciiTokenCommandAndSecretAreRejectedWithoutLocale(@TempDir Path dir) throws Exception {
    try (var member = new MockMember(request -> MockResponse.of(200, request))) {
      Path settings = Files.createDirectories(dir.resolve(".config/quorate"));
      Files.writeString(
          settings.resolve("config"), "server=" + member.url() + "\ntoken-command=echo jörg");
      Path etcd = Files.writeString(dir.resolve("etcd.yaml"), "name: a\n");
      Map<String, String> secret = Map.of("QUORATE_MEMBERS_SECRET", "größe".repeat(8));

      assertThat(runWithoutLocale(Map.of("HOME", dir.toString()), List.of(), "get", "/x"))
          .contains("shell command is not ASCII");
      assertThat(runWithoutLocale(secret, List.of(), "etcd-config", etcd.toString()))
          .contains("QUORATE_MEMBERS_SECRET is not ASCII");
    }
  }

  private static String runWithoutLocale(String... arguments) throws Exception {
    return runWithoutLocale(Map.of(), List.of(), arguments);
  }

  /** Runs a command in a separate process without a locale and returns its output. */
  private static String runWithoutLocale(
      Map<String, String> environment, List<String> options, String... arguments) throws Exception {
    return outputOf(withoutLocale(environment, options, arguments));
  }

  private static ProcessBuilder withoutLocale(
      Map<String, String> environment, List<String> options, String... arguments) {
    List<String> line = ChildJvm.command(CliTest.class, options.toArray(String[]::new));
    line.addAll(List.of(arguments));
    var builder = new ProcessBuilder(line).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.equals("LANG"));
    builder.environment().putAll(environment);
    return builder;
  }

  private static String outputOf(ProcessBuilder builder) throws Exception {
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return output;
  }
}
