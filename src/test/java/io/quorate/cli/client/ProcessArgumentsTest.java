package io.quorate.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.CliTest;
import io.quorate.cli.MockMember;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests non-ASCII arguments and environment variables in a process without a locale. */
class ProcessArgumentsTest {
  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void undecodableArgumentIsReadFromRawCommandLine() {
    List<byte[]> line = List.of(bytes("java"), bytes("set"), bytes("/x"), bytes("Grüße"));

    assertThat(ProcessArguments.arguments(line, "set", "/x", "Gr\ufffd\ufffde")).endsWith("Grüße");
  }

  @Test
  void unrecoverableArgumentIsRejected() {
    assertThatThrownBy(() -> ProcessArguments.arguments(List.of(), "Gr\ufffd\ufffde"))
        .hasMessageContaining("LC_ALL=C.UTF-8");
    assertThatThrownBy(
            () -> ProcessArguments.arguments(List.of(new byte[] {(byte) 0xfc}), "\ufffd"))
        .hasMessageContaining("standard input");
  }

  /** Cron and containers start processes without a locale. */
  @Test
  @Requires(Prerequisite.LINUX)
  void nonAsciiValuesPathsAndFileNamesWorkWithoutLocale(@TempDir Path dir) throws Exception {
    var request = new AtomicReference<>("");
    var user = new AtomicReference<>("");
    HttpServer member = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    member.createContext(
        "/",
        exchange -> {
          request.set(
              exchange.getRequestURI().getPath()
                  + " "
                  + new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          user.set(exchange.getRequestHeaders().getFirst("Authorization"));
          byte[] problem = bytes("{\"code\":\"NONODE\",\"detail\":\"there is no /Straße\"}");
          exchange.sendResponseHeaders(404, problem.length);
          exchange.getResponseBody().write(problem);
          exchange.close();
        });
    member.start();
    Files.writeString(dir.resolve("größe"), "{\"path\":1}");
    String server = "--server=http://127.0.0.1:" + member.getAddress().getPort();

    String put = runWithoutLocale("set", "/Straße", "Grüße?", server);
    String imported = runWithoutLocale("import", dir + "/größe", "/x", server);
    member.stop(0);

    assertThat(request.get()).isEqualTo("/znodes/Straße Grüße?");
    assertThat(user.get())
        .isEqualTo("Basic " + Base64.getEncoder().encodeToString(bytes("jörg:größe?")));
    assertThat(put).contains("there is no /Straße");
    assertThat(imported).contains("line 1 of " + dir + "/größe");
  }

  /** The JVM would pass question marks to the child process. */
  @Test
  @Requires(Prerequisite.LINUX)
  void nonAsciiChildArgumentsAreRejectedWithoutLocale() throws Exception {
    String output =
        runWithoutLocale("lock", "/x", "--server=http://127.0.0.1:1", "--", "echo", "Grüße");

    assertThat(output).contains("LC_ALL=C.UTF-8").doesNotContain("127.0.0.1:1");
  }

  @Test
  @Requires(Prerequisite.LINUX)
  void settingsInNonAsciiHomeAreFoundWithoutLocale(@TempDir Path dir) throws Exception {
    try (var member = new MockMember(request -> MockResponse.of(200, "blue"))) {
      Path settings = Files.createDirectories(dir.resolve("jörg/.config/quorate"));
      Files.writeString(settings.resolve("config"), "server = " + member.url());

      // The value that the JVM decodes without a locale.
      String mangledHome = "-Duser.home=" + dir + "/j??rg";
      Map<String, String> home = Map.of("HOME", dir + "/jörg");

      assertThat(runWithoutLocale(home, List.of(mangledHome), "get", "/x")).isEqualTo("blue");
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

  private static String runWithoutLocale(String... arguments) throws Exception {
    return runWithoutLocale(Map.of(), List.of(), arguments);
  }

  /** Runs a command in a separate process without a locale and returns its output. */
  private static String runWithoutLocale(
      Map<String, String> environment, List<String> options, String... arguments) throws Exception {
    var line = new java.util.ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java"));
    line.addAll(options);
    line.addAll(List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    line.add(CliTest.class.getName());
    line.addAll(List.of(arguments));
    var builder = new ProcessBuilder(line).redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("LC_") || name.equals("LANG"));
    builder.environment().put("QUORATE_USER", "jörg:größe?");
    builder.environment().putAll(environment);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return output;
  }
}
