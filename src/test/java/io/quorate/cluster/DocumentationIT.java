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
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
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
  private static final String STEP_SEPARATOR = "---end of step---";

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

  static Stream<Path> pages() throws IOException {
    try (Stream<Path> guides = Files.list(Path.of("docs/using"))) {
      return Stream.concat(Stream.of(Path.of("README.md")), guides.sorted().toList().stream())
          .filter(page -> CONSOLE_BLOCK.matcher(readFile(page)).find());
    }
  }

  /** Runs a page's commands in one shell and compares their output verbatim. */
  @ParameterizedTest
  @MethodSource("pages")
  @Requires({Prerequisite.UNIX_TOOLS, Prerequisite.CURL})
  @Tag("campaign")
  void consoleExamplesPrintDocumentedOutput(Path page) throws Exception {
    List<Step> steps = parseSteps(readFile(page));
    var script =
        new StringBuilder(
            "unset JAVA_TOOL_OPTIONS; export QUORATE_SERVER=http://127.0.0.1:%s\n"
                .formatted(member.httpPort()));
    script.append("quorate() { %s \"$@\"; }\n".formatted(MemberProcess.program()));
    for (Step step : steps) {
      script.append(
          step.command
              .replace("localhost:8080", "127.0.0.1:" + member.httpPort())
              .replace("localhost:2379", "127.0.0.1:" + etcdPort));
      script.append("\necho '").append(STEP_SEPARATOR).append("'\n");
    }
    Path file = Files.writeString(dir.resolve("session.sh"), script);

    Process shell =
        new ProcessBuilder("bash", file.toString())
            .directory(dir.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(shell.getInputStream().readAllBytes());

    assertThat(shell.waitFor(60, TimeUnit.SECONDS)).isTrue();
    String[] printed = output.split(Pattern.quote(STEP_SEPARATOR) + "\\n", -1);
    for (int i = 0; i < steps.size(); i++) {
      assertThat(printed[i]).as(steps.get(i).command).isEqualTo(steps.get(i).expected);
    }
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
      metrics = client.send(read, HttpResponse.BodyHandlers.ofString()).body();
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
        } else if (line.startsWith("    ") || isInHereDocument(command)) {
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
