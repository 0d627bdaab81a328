package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the console examples and the metric reference of the documentation against the packaged
 * server.
 */
class DocumentationIT {
  private static final Pattern CONSOLE_BLOCK = Pattern.compile("(?s)```console\\n(.*?)```");
  private static final String INTERRUPT = "^C\n";

  @TempDir static Path dir;
  private static MemberProcess member;
  private static int etcdPort;

  @BeforeAll
  static void start() throws Exception {
    etcdPort = MemberProcess.freePort();
    member =
        MemberProcess.start(
            dir.resolve("data"),
            MemberProcess.freePort(),
            List.of(
                "--quorate.archive.directory=" + dir.resolve("archive"),
                "--quorate.encryption.key-file=" + TestKeys.create(dir).file(),
                "--quorate.etcd.port=" + etcdPort));
    member.awaitReady();
    await().until(DocumentationIT::isEtcdOpen); // the etcd port opens last
  }

  private static boolean isEtcdOpen() {
    try (var socket = new Socket("127.0.0.1", etcdPort)) {
      return socket.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  @AfterAll
  static void stop() {
    member.close();
  }

  /** A shell command, possibly with indented lines or a here-document, and its expected output. */
  private record Step(String command, String expected) {}

  /** Returns the pages with examples, or only those in {@code -Dquorate.pages=README,locks}. */
  static Stream<Path> pages() throws IOException {
    String names = "(" + System.getProperty("quorate.pages", ".*").replace(',', '|') + ")[.]md";
    try (Stream<Path> guides = Files.list(Path.of("docs/using"))) {
      return Stream.of(
              Stream.of(Path.of("README.md")),
              guides.sorted().toList().stream(),
              Stream.of(Path.of("docs/operating/recovery.md")))
          .flatMap(pages -> pages)
          .filter(page -> page.getFileName().toString().matches(names))
          .filter(page -> CONSOLE_BLOCK.matcher(readFile(page)).find());
    }
  }

  /**
   * Runs a page's commands in one shell, and compares their output by {@link ExampleMatcher}. A
   * command whose output ends with {@code ^C} keeps running, as if in another terminal, and is
   * compared at the end of the page.
   */
  @ParameterizedTest
  @MethodSource("pages")
  @Requires({Prerequisite.UNIX_TOOLS, Prerequisite.CURL})
  @Tag("campaign")
  void consoleExamplesPrintDocumentedOutput(Path page) throws Exception {
    var matcher = new ExampleMatcher();
    var mismatches = new ArrayList<String>();
    var streams = new LinkedHashMap<Path, String>();
    try (var shell = new ExampleShell(dir)) {
      shell.run("unset JAVA_TOOL_OPTIONS; export QUORATE_SERVER=http://" + httpAddress());
      shell.run("quorate() { %s \"$@\"; }".formatted(MemberProcess.program()));
      shell.run("curl() { command curl -sS \"$@\"; }"); // no progress meter, as on a terminal
      for (Step step : parseSteps(readFile(page))) {
        String command = withRealPorts(matcher.withRealValues(step.command));
        String expected = withRealPorts(step.expected);
        if (expected.endsWith(INTERRUPT)) {
          Path output = shell.run(command + " &");
          await(command).atMost(ExampleShell.TIMEOUT).until(() -> Files.size(output) > 0);
          streams.put(output, expected.replace(INTERRUPT, "…"));
        } else {
          String output = readFile(shell.run(command));
          if (!matcher.matches(expected, output)) {
            mismatches.add("\n$ " + command + "\n" + output + "\n--- documented:\n" + expected);
          }
        }
      }
      assertThat(mismatches).as(page.toString()).isEmpty();
      streams.forEach((output, expected) -> awaitOutput(output, expected, matcher));
    }
  }

  private static void awaitOutput(Path output, String expected, ExampleMatcher matcher) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () ->
                assertThat(readFile(output))
                    .matches(text -> matcher.matches(expected, text), expected));
  }

  private static String httpAddress() {
    return "127.0.0.1:" + member.httpPort();
  }

  private static String withRealPorts(String text) {
    return text.replace("localhost:8080", httpAddress())
        .replace("localhost:2379", "127.0.0.1:" + etcdPort);
  }

  @Test
  void documentedMetricsMatchExportedMetrics() throws Exception {
    URI znode = URI.create("http://127.0.0.1:" + member.httpPort() + "/znodes/metrics");
    String metrics;
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest write =
          HttpRequest.newBuilder(znode).PUT(HttpRequest.BodyPublishers.ofString("x")).build();
      assertThat(client.send(write, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(201);
      HttpRequest read = HttpRequest.newBuilder(znode.resolve("/actuator/prometheus")).build();
      HttpRequest team =
          HttpRequest.newBuilder(znode.resolve("/rules?path=/metrics"))
              .header("Content-Type", "application/json")
              .PUT(HttpRequest.BodyPublishers.ofString("{\"team\":\"shop\"}"))
              .build();
      assertThat(client.send(team, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
      metrics =
          await()
              .until(
                  () -> client.send(read, HttpResponse.BodyHandlers.ofString()).body(),
                  text -> text.contains("quorate_team_dead_letters{"));
      HttpRequest remove = HttpRequest.newBuilder(team.uri()).DELETE().build();
      assertThat(client.send(remove, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(204);
    }

    String page = readFile(Path.of("docs/operating/monitoring.md"));
    String rules = readFile(Path.of("docs/dashboard/alerts.yml"));
    TreeSet<String> documented = findAll("(?m)^\\| `(quorate_\\w+)`", page);
    assertThat(documented)
        .isEqualTo(findAll("(?m)^# TYPE (quorate_\\w+?)(?:_max)? \\w+$", metrics));
    String dashboard = readFile(Path.of("docs/dashboard/quorate.json"));
    TreeSet<String> referenced = findAll("(quorate_[a-z_]+?)(?:_bucket)?\\b", rules + dashboard);
    assertThat(documented).containsAll(referenced);
    assertThat(findAll("(?m)^\\| `(Quorate\\w+)`", page))
        .isEqualTo(findAll("alert: (\\w+)", rules));
  }

  private static TreeSet<String> findAll(String pattern, String text) {
    var names = new TreeSet<String>();
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    while (matcher.find()) {
      names.add(matcher.group(1));
    }
    return names;
  }

  private static String readFile(Path page) {
    try {
      return Files.readString(page);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean isInHereDocument(String command) {
    return command.contains("<<'END'") && !command.endsWith("\nEND");
  }

  private static List<Step> parseSteps(String page) {
    var steps = new ArrayList<Step>();
    Matcher blocks = CONSOLE_BLOCK.matcher(page);
    while (blocks.find()) {
      String command = "";
      var expected = new StringBuilder();
      for (String line : blocks.group(1).split("\\n")) {
        if (line.startsWith("$ ")) {
          if (!command.isEmpty()) {
            steps.add(new Step(command, expected.toString()));
            expected.setLength(0);
          }
          command = line.substring(2);
        } else if ((expected.isEmpty() && line.startsWith("    ")) || isInHereDocument(command)) {
          command += "\n" + line;
        } else {
          expected.append(line).append('\n');
        }
      }
      steps.add(new Step(command, expected.toString()));
    }
    return steps;
  }
}
