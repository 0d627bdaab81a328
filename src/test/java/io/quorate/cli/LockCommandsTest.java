package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.cli.MockMember.MockResponse;
import io.quorate.cli.client.CliException;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.testing.ChildJvm;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import io.quorate.testing.Waits;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests child commands that run under {@code quorate lock} or {@code quorate lead}. */
@Requires(Prerequisite.LINUX)
class LockCommandsTest extends CliTestBase {
  @TempDir Path dir;

  @BeforeEach
  void clearJobs() {
    server.http().delete("/znodes/jobs?recursive=true");
  }

  private static CompletableFuture<Result> runAsync(String... arguments) {
    return CompletableFuture.supplyAsync(
        () -> run(arguments), Executors.newVirtualThreadPerTaskExecutor());
  }

  private static String holderNode(String resource) {
    return server.http().get(resource).json().at("/holders/0/place").asString("");
  }

  @Test
  void deletingLockNodeTerminatesCommand() throws Exception {
    Path terminated = dir.resolve("ended");
    Path trapSet = dir.resolve("trap-set");
    CompletableFuture<Result> job =
        runAsync(
            "lock",
            "/jobs/a",
            "sh",
            "-c",
            "trap 'echo > " + terminated + "; exit' TERM; sleep 60 & echo > " + trapSet + "; wait");
    await().pollInterval(Waits.SLOW_POLL).until(() -> Files.exists(trapSet));

    server.http().delete("/znodes/jobs/a/" + holderNode("/locks/jobs/a"));

    assertThat(job.get())
        .isEqualTo(
            new Result(
                CliException.EXIT_FAILED,
                "",
                "quorate: the lock node was deleted; sh was terminated\n"));
    assertThat(terminated).exists();
  }

  @Test
  void deletingElectionNodeTerminatesLeader() throws Exception {
    CompletableFuture<Result> scheduler = runAsync("lead", "/jobs/group", "sleep", "60");
    RawHttpClient http = server.http();
    await()
        .pollInterval(Waits.SLOW_POLL)
        .until(() -> http.get("/groups/jobs/group").json().at("/members/0/place").isString());

    String lockNode = http.get("/groups/jobs/group").json().at("/members/0/place").asString();
    http.delete("/znodes/jobs/group/" + lockNode);

    assertThat(scheduler.get().err()).contains("the lock node was deleted; sleep was terminated");
  }

  @Test
  void candidateThatMayNotReadItsGroupPausesAndJoinsAgain() throws IOException {
    var joinNanos = new CopyOnWriteArrayList<Long>();
    try (var member =
        new MockMember(
            request -> {
              if (request.startsWith("POST /sessions")) {
                return MockResponse.of(201, server.http().post("/sessions", "{}").text());
              }
              if (request.startsWith("POST /groups")) {
                joinNanos.add(System.nanoTime());
                return joinNanos.size() == 1
                    ? MockResponse.of(201, "{}")
                    : MockResponse.of(403, "{\"code\":\"NOAUTH\"}");
              }
              return request.startsWith("GET /groups")
                  ? MockResponse.of(403, "{\"code\":\"NOAUTH\"}")
                  : MockResponse.of(204, "");
            })) {
      assertThat(runAt(member.url(), "lead", "/jobs/group", "true").err()).contains("NOAUTH");
    }

    assertThat(joinNanos.get(1) - joinNanos.get(0)).isGreaterThanOrEqualTo(1_000_000_000L);
  }

  @Test
  void waitOfZeroTriesOnce() {
    server.http().post("/locks/jobs/held", "{\"owner\":\"web-1\",\"ttl\":\"10m\"}");

    assertThat(run("lock", "/jobs/free", "--wait=0s", "true")).isEqualTo(new Result(0, "", ""));
    assertThat(run("lock", "/jobs/held", "--wait=0s", "true").err())
        .contains("timed out waiting for /jobs/held");
  }

  @ParameterizedTest
  @ValueSource(strings = {"lock", "lead"})
  void waiterOutlastsAnOutage(String wrapper) throws IOException {
    int failuresBeyondRawRetries = 5;
    var attempts = new AtomicInteger();
    try (var member =
        new MockMember(
            request -> {
              if (request.startsWith("POST /sessions")) {
                return MockResponse.of(201, "{\"id\":\"1\",\"token\":\"t\",\"timeoutMs\":600000}");
              }
              if (request.startsWith("POST")) {
                return attempts.getAndIncrement() < failuresBeyondRawRetries
                    ? MockResponse.of(503, "{\"code\":\"CONNECTIONLOSS\"}")
                    : MockResponse.of(201, "{\"leader\":true,\"place\":\"p\",\"fence\":\"0x2\"}");
              }
              return MockResponse.of(204, "");
            })) {
      assertThat(runAt(member.url(), wrapper, "/jobs/a", "sh", "-c", "exit 7").status())
          .isEqualTo(7);
    }
  }

  /** The client cannot watch the lock node, so it detects the deletion on a heartbeat. */
  @Test
  void deletingUnreadableLockNodeTerminatesCommand() throws Exception {
    RawHttpClient http = server.http().with("Content-Type", "application/json");
    http.put("/znodes/jobs?parents=true", "");
    http.put("/znodes/jobs/b", "");
    CompletableFuture<Result> job = runAsync("lock", "/jobs/b", "--ttl=4s", "sleep", "60");
    await().pollInterval(Waits.SLOW_POLL).until(() -> !holderNode("/locks/jobs/b").isEmpty());
    String lockNode = holderNode("/locks/jobs/b");
    assertThat(
            http.put(
                    "/znodes/jobs/b/" + lockNode + "?view=acl",
                    "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"delete\"]}]")
                .status())
        .isEqualTo(200);

    http.delete("/znodes/jobs/b/" + lockNode);

    assertThat(job.get().err()).contains("the lock node was deleted");
  }

  /** As with {@code flock}: the start script exits while its worker keeps running. */
  @Test
  void lockIsHeldUntilBackgroundProcessExits() throws Exception {
    Path started = dir.resolve("begun");
    Path keepRunning = Files.createFile(dir.resolve("keep-running"));
    String worker =
        "(while [ -e " + keepRunning + " ]; do sleep 0.05; done) & echo $$ > " + started;

    CompletableFuture<Result> job = runAsync("lock", "/jobs/c", "sh", "-c", worker + "; exit 3");
    await().until(() -> Files.exists(started) && Files.size(started) > 0);
    long script = Long.parseLong(Files.readString(started).strip());
    await().until(() -> ProcessHandle.of(script).isEmpty());
    await().during(Duration.ofMillis(200)).until(() -> !job.isDone());
    assertThat(holderNode("/locks/jobs/c")).isNotEmpty();
    assertThat(job).isNotDone();
    Files.delete(keepRunning);

    assertThat(job.get()).isEqualTo(new Result(3, "", ""));
    assertThat(holderNode("/locks/jobs/c")).isEmpty();
  }

  @Test
  void daemonDoesNotKeepLock() throws Exception {
    Path keepRunning = Files.createFile(dir.resolve("keep-running"));
    String daemon = "setsid sh -c 'while [ -e " + keepRunning + " ]; do sleep 0.05; done' &";

    assertThat(run("lock", "/jobs/d", "sh", "-c", daemon + " sleep 0.1"))
        .isEqualTo(new Result(0, "", ""));
  }

  @Test
  void periodicJobRunsOncePerPeriod() throws Exception {
    Path ran = dir.resolve("ran");
    String[] job = {"lock", "/jobs/nightly", "--every=12h", "sh", "-c", "echo x >> " + ran};

    for (int machine = 0; machine < 3; machine++) {
      assertThat(run(job)).isEqualTo(new Result(0, "", ""));
    }

    assertThat(ran).hasContent("x");
    assertThat(server.http().get("/locks/jobs/nightly").json().at("/last/owner").asString())
        .endsWith(":" + ProcessHandle.current().pid());
    // Without --every, it runs again.
    assertThat(run("lock", "/jobs/nightly", "sh", "-c", "exit 4").status()).isEqualTo(4);
  }

  @Test
  void periodicJobWhoseGrantMayBeLostFails() throws IOException {
    var responses =
        List.of(
                MockResponse.of(503, "{\"code\":\"OPERATIONTIMEOUT\",\"outcome\":\"unknown\"}"),
                MockResponse.of(410, "{\"code\":\"SESSIONEXPIRED\"}"),
                MockResponse.of(409, "{\"code\":\"DONE\"}"))
            .iterator();
    try (var member =
        new MockMember(
            request -> {
              if (request.startsWith("POST /sessions")) {
                return MockResponse.of(201, server.http().post("/sessions", "{}").text());
              }
              return request.startsWith("POST /locks")
                  ? responses.next()
                  : MockResponse.of(204, "");
            })) {
      Result result = runAt(member.url(), "lock", "/jobs/nightly", "--every=12h", "true");

      assertThat(result.status()).isEqualTo(CliException.EXIT_OUTCOME_UNKNOWN);
      assertThat(result.err()).containsOnlyOnce("its job may not run in this period");
    }
  }

  @Test
  void locksAndQueuesAreListed() {
    RawHttpClient http = server.http().with("Content-Type", "application/json");
    http.post("/locks/jobs/a", "{\"owner\":\"web-1\",\"ttl\":\"20s\"}");
    http.post("/queues/jobs/mail", "x");
    var out = new ByteArrayOutputStream();
    String serverOption = "--server=http://127.0.0.1:" + server.port;

    Cli.commandLine(new UnsupportedOfflineCommands(), out)
        .execute("locks", serverOption, "/jobs", "-o", "raw");
    Cli.commandLine(new UnsupportedOfflineCommands(), out)
        .execute("queues", serverOption, "-o", "raw");

    assertThat(out.toString(StandardCharsets.UTF_8))
        .matches("/jobs/a\tweb-1\t20[^\t]*\t0\n/jobs/mail\t1\t0\t0\t20[^\t]*\n");
  }

  /** Entry point for running a command in a separate process. */
  public static void main(String[] arguments) {
    System.exit(Cli.run(new UnsupportedOfflineCommands(), arguments));
  }

  /** Cron would mail the notice every night from all machines but one. */
  @Test
  @Tag("campaign")
  void skippedPeriodicJobIsReportedExceptUnderCron() throws Exception {
    run("lock", "/jobs/mail", "--every=12h", "true");
    Path cron = dir.resolve("cron");
    Files.writeString(cron, "#!/bin/sh\n\"$@\"\nexit $?\n");
    assertThat(cron.toFile().setExecutable(true)).isTrue();

    for (boolean underCron : new boolean[] {false, true}) {
      List<String> line = ChildJvm.command(LockCommandsTest.class);
      if (underCron) {
        line.addFirst(cron.toString());
      }
      line.addAll(List.of("lock", "/jobs/mail", "--every=12h"));
      line.addAll(List.of("--server=http://127.0.0.1:" + server.port, "false"));
      Process other = new ProcessBuilder(line).redirectErrorStream(true).start();
      String output = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

      assertThat(other.waitFor()).as(output).isZero();
      if (underCron) {
        assertThat(output).isEmpty();
      } else {
        assertThat(output).contains("already acquired /jobs/mail in this period, at 20");
      }
    }
  }

  @Test
  void argumentsAfterCommandNameArePassedThrough() throws Exception {
    Path output = dir.resolve("arguments");
    Path script = Files.writeString(dir.resolve("script"), "printf '%s' \"$*\" > " + output);

    String[] childCommand = {
      "sh", script.toString(), "-n", "x", "-o", "raw", "--user", "a:b", "--", "-h"
    };
    var line = new ArrayList<>(List.of("lock", "/jobs/e", "--no-wait"));
    line.addAll(List.of(childCommand));
    assertThat(run(line.toArray(String[]::new))).isEqualTo(new Result(0, "", ""));
    assertThat(output).hasContent("-n x -o raw --user a:b -- -h");

    line.set(0, "lead");
    line.set(2, "--");
    assertThat(run(line.toArray(String[]::new))).isEqualTo(new Result(0, "", ""));
    assertThat(output).hasContent("-n x -o raw --user a:b -- -h");
  }

  /**
   * Starts a mock member that is slow to open its first session.
   *
   * @param firstSurvives whether that session is still alive by then
   */
  private HttpServer startSlowMember(
      boolean firstSurvives, AtomicInteger sessions, Set<String> closed) throws IOException {
    HttpServer member = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    member.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    member.createContext(
        "/sessions",
        exchange -> {
          switch (exchange.getRequestMethod()) {
            case "POST" -> {
              int id = sessions.incrementAndGet();
              try {
                Thread.sleep(id == 1 ? 2_100 : 0);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              respond(exchange, 201, "{\"id\":\"" + id + "\",\"token\":\"t\",\"timeoutMs\":2000}");
            }
            case "GET" -> respond(exchange, 200, "{\"ephemerals\":[\"/jobs/f/p\"]}");
            default -> {
              if (exchange.getRequestMethod().equals("DELETE")) {
                closed.add(exchange.getRequestURI().getPath());
              }
              boolean isFirst = exchange.getRequestURI().getPath().endsWith("/1");
              respond(exchange, firstSurvives || !isFirst ? 204 : 410, "");
            }
          }
        });
    member.createContext(
        "/locks", exchange -> respond(exchange, 201, "{\"place\":\"p\",\"fence\":\"0x2\"}"));
    member.createContext("/znodes", exchange -> respond(exchange, 403, ""));
    member.start();
    return member;
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
    exchange.getResponseBody().write(bytes);
    exchange.close();
  }

  @Test
  @Tag("campaign")
  void commandRunsDespiteSlowSessionOpen() throws Exception {
    for (boolean firstSurvives : new boolean[] {true, false}) {
      var sessions = new AtomicInteger();
      Set<String> closed = ConcurrentHashMap.newKeySet();
      HttpServer member = startSlowMember(firstSurvives, sessions, closed);
      try {
        assertThat(
                runAt(
                    "http://127.0.0.1:" + member.getAddress().getPort(),
                    "lock",
                    "/jobs/f",
                    "sleep",
                    "0.3"))
            .isEqualTo(new Result(0, "", ""));
        assertThat(sessions).hasValue(firstSurvives ? 1 : 2);
        assertThat(closed)
            .as("closed sessions; an open one would keep the lock until its timeout")
            .hasSize(sessions.get());
      } finally {
        member.stop(0);
      }
    }
  }
}
