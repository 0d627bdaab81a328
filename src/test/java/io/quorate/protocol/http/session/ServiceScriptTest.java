package io.quorate.protocol.http.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.WebServerTestBase;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the service script of {@code docs/using/sessions.md}. */
@Requires({Prerequisite.UNIX_TOOLS, Prerequisite.CURL})
class ServiceScriptTest extends WebServerTestBase {
  private final List<Process> processes = new ArrayList<>();
  @TempDir Path directory;

  @AfterEach
  void killServices() {
    processes.forEach(ServiceScriptTest::kill);
  }

  @Test
  @Tag("campaign")
  void restartedServiceStaysListedAndKilledOneDisappears() throws IOException {
    server.member.pauseClock();
    start("web-1", "first");
    Process crashing = start("web-2", "before");
    await().until(() -> latestListing("first").contains("before"));
    long crashedSession = owner("web-2");

    kill(crashing);
    Process restarted = start("web-2", "after");
    await().until(() -> latestListing("first").contains("after"));
    server.member.sessions().close(crashedSession).join();

    assertThat(http().get("/znodes/web/web-2").text()).isEqualTo("after");
    assertThat(listings("first").stream().dropWhile(line -> !line.contains("web-2")))
        .allMatch(line -> line.contains("web-2"));

    kill(restarted);
    await()
        .pollInterval(Duration.ofMillis(500))
        .until(
            () -> {
              server.member.elapse(Duration.ofSeconds(1));
              String listing = latestListing("first");
              return listing.contains("web-1") && !listing.contains("web-2");
            });
  }

  @Test
  void scriptHasAtMost15Lines() throws IOException {
    assertThat(script().lines()).hasSizeLessThanOrEqualTo(15);
  }

  private Process start(String name, String address) throws IOException {
    var builder = new ProcessBuilder("bash", "-c", script(), "service.sh", name, address);
    builder.environment().put("QUORATE_URL", "http://127.0.0.1:" + server.port);
    builder.environment().put("no_proxy", "127.0.0.1");
    builder.redirectErrorStream(true).redirectOutput(directory.resolve(address).toFile());
    processes.add(builder.start());
    return processes.getLast();
  }

  private static void kill(Process process) {
    List<ProcessHandle> children = process.descendants().toList();
    process.destroyForcibly().onExit().join();
    children.forEach(ProcessHandle::destroyForcibly);
  }

  private static String script() throws IOException {
    String page = Files.readString(Path.of("docs/using/sessions.md"));
    int start = page.indexOf("#!/usr/bin/env bash");
    return page.substring(start, page.indexOf("```", start));
  }

  private List<String> listings(String address) throws IOException {
    return Files.readAllLines(directory.resolve(address));
  }

  private String latestListing(String address) throws IOException {
    List<String> lines = listings(address);
    return lines.isEmpty() ? "" : lines.getLast();
  }

  private static long owner(String name) {
    return http().get("/stat?path=/web/" + name).json().path("ephemeralOwner").asLong();
  }
}
