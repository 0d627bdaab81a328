package io.quorate.app.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.quorate.app.tracing.MockCollector.Span;
import io.quorate.protocol.etcd.api.PutRequest;
import io.quorate.protocol.http.calls.CallClient;
import io.quorate.testing.MemberProcess;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests trace export from a real member to a mock collector. */
class TracingIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String CALLER_SPAN_ID = "00f067aa0ba902b7";
  private static final AtomicInteger TRACES = new AtomicInteger();
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @TempDir static Path directory;
  private static MockCollector collector;
  private static MemberProcess member;
  private static int etcdPort;
  private static int zookeeperPort;

  private final String traceId = "%032x".formatted(TRACES.incrementAndGet());
  private final String sampled = "00-" + traceId + "-" + CALLER_SPAN_ID + "-01";

  @BeforeAll
  static void start() throws Exception {
    collector = new MockCollector();
    etcdPort = MemberProcess.freePort();
    zookeeperPort = MemberProcess.freePort();
    member =
        start(
            "traced",
            "--quorate.tracing.endpoint=" + collector.url(),
            "--quorate.tracing.sample-percent=100",
            "--quorate.tracing.headers=Authorization=Bearer abc",
            "--quorate.etcd.port=" + etcdPort,
            "--quorate.zookeeper.port=" + zookeeperPort);
    await()
        .atMost(TIMEOUT)
        .until(() -> member.output().contains("Listening for etcd clients: port=" + etcdPort));
  }

  @AfterAll
  static void stop() {
    member.close();
    collector.close();
  }

  @Test
  void httpWriteContinuesTheCallersTraceWithItsPhases() throws Exception {
    send("PUT", member.uri("/znodes/private-name"), "private-value", sampled);

    Span request = assertWriteUnder("PUT /znodes");
    assertThat(request.attributes())
        .containsEntry("http.response.status_code", "201")
        .containsEntry("service.name", "quorate")
        .containsEntry("service.instance.id", "1");
    assertThat(collector.trace(traceId).toString()).doesNotContain("private");
    assertThat(collector.authorizations).containsOnly("Bearer abc");
  }

  @Test
  void callContinuesItsOwnTrace() {
    try (var client = new CallClient(member.uri("/").getPort())) {
      client.call("PUT /znodes/called\ntraceparent: " + sampled);
    }

    assertThat(assertWriteUnder("PUT /znodes").attributes())
        .containsEntry("http.response.status_code", "201");
  }

  @Test
  void secretIsInNoTraceLogOrAuditRecord() throws Exception {
    String secret = "hunter2";
    URI login = member.uri("/znodes/vault/login?parents=true");
    var rule =
        HttpRequest.newBuilder(member.uri("/rules?path=/vault"))
            .header("Content-Type", "application/json")
            .PUT(BodyPublishers.ofString("{\"secret\":true,\"format\":\"json\"}"));
    assertThat(HTTP.send(rule.build(), BodyHandlers.discarding()).statusCode()).isEqualTo(200);

    assertThat(send("PUT", login, '"' + secret + '"', sampled)).isEqualTo(201);
    var invalid = HttpRequest.newBuilder(login).PUT(BodyPublishers.ofString(secret));
    assertThat(HTTP.send(invalid.build(), BodyHandlers.ofString()).body())
        .contains("INVALIDVALUE")
        .doesNotContain(secret);
    assertThat(send("GET", member.uri("/tree?path=/vault&reveal=true"), "", sampled))
        .isEqualTo(200);

    awaitSpan("GET /tree");
    assertThat(collector.spans.toString()).doesNotContain(secret);
    assertThat(member.output()).doesNotContain(secret);
    await().atMost(TIMEOUT).until(() -> auditLog().contains("Reveal"));
    assertThat(auditLog()).contains("/vault/login").doesNotContain(secret);
  }

  private static String auditLog() throws Exception {
    var text = new StringBuilder();
    Path audit = directory.resolve("traced/audit");
    if (Files.isDirectory(audit)) {
      try (var files = Files.list(audit)) {
        for (Path file : files.toList()) {
          text.append(Files.readString(file));
        }
      }
    }
    return text.toString();
  }

  @Test
  void writeThroughTheDispatcherIsTraced() throws Exception {
    send("POST", member.uri("/counters/visits"), "{\"add\":1}", sampled);

    assertWriteUnder("POST /counters");
  }

  @Test
  void rejectedWriteNamesItsOutcomeAndIsNoServerError() throws Exception {
    send("DELETE", member.uri("/znodes/absent"), "", sampled);

    assertThat(awaitSpan("quorate.write").attributes()).containsEntry("quorate.outcome", "NONODE");
    assertThat(awaitSpan("DELETE").failed()).isFalse();
  }

  @Test
  void grpcWriteContinuesTheTraceInItsMetadata() {
    byte[] put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build().toByteArray();
    Buffer frame = Buffer.buffer().appendByte((byte) 0).appendInt(put.length).appendBytes(put);
    Vertx vertx = Vertx.vertx();
    try {
      var client =
          vertx.createHttpClient(
              new HttpClientOptions()
                  .setProtocolVersion(HttpVersion.HTTP_2)
                  .setHttp2ClearTextUpgrade(false));
      client
          .request(HttpMethod.POST, etcdPort, "127.0.0.1", "/etcdserverpb.KV/Put")
          .compose(
              call ->
                  call.putHeader("content-type", "application/grpc")
                      .putHeader("traceparent", sampled)
                      .send(frame)
                      .compose(HttpClientResponse::body))
          .await();

      assertThat(assertWriteUnder("etcdserverpb.KV/Put").attributes())
          .containsEntry("rpc.response.status_code", "OK");
      client.close().await();
    } finally {
      vertx.close().await();
    }
  }

  @Test
  void failedEtcdCallHasItsStatus() throws Exception {
    send("POST", URI.create("http://127.0.0.1:" + etcdPort + "/v3/kv/put"), "{}", sampled);

    assertThat(awaitSpan("etcdserverpb.KV/Put").attributes())
        .containsEntry("rpc.response.status_code", "INVALID_ARGUMENT");
  }

  @Test
  void zooKeeperWriteStartsNewTrace() throws Exception {
    try (var client = new ZooKeeper("127.0.0.1:" + zookeeperPort, 40_000, event -> {})) {
      client.create("/zk", new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }

    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                collector.spans.stream()
                    .filter(span -> "Create".equals(span.attributes().get("quorate.kind")))
                    .anyMatch(span -> span.parentId().isEmpty()));
  }

  @Test
  void unsampledRequestsAndProbesAreNotExported() throws Exception {
    send("PUT", member.uri("/znodes/unsampled"), "x", sampled.replaceAll("01$", "00"));
    send("GET", member.uri("/actuator/health/liveness"), "", sampled);
    send("GET", member.uri("/cluster"), "", sampled);

    awaitSpan("GET /cluster");
    assertThat(collector.trace(traceId)).hasSize(1);
  }

  @Test
  void malformedTraceparentIsIgnored() throws Exception {
    assertThat(send("PUT", member.uri("/znodes/malformed"), "x", "00-nonsense")).isEqualTo(201);
  }

  @Test
  @Tag("campaign")
  void writesSucceedWhileTheCollectorIsDown() throws Exception {
    String closed = "http://127.0.0.1:" + MemberProcess.freePort();
    try (var isolated = start("alone", "--quorate.tracing.endpoint=" + closed)) {
      assertThat(send("PUT", isolated.uri("/znodes/a"), "x", sampled)).isEqualTo(201);

      await().atMost(TIMEOUT).until(() -> isolated.output().contains("Failed to export"));
      assertThat(send("PUT", isolated.uri("/znodes/b"), "x", sampled)).isEqualTo(201);
    }
  }

  @Test
  @Tag("campaign")
  void tracingLibrariesAreNotInitializedWithoutEndpoint() throws Exception {
    Path classes = directory.resolve("classes.log");
    Map<String, String> otelVariables = Map.of("OTEL_EXPORTER_OTLP_ENDPOINT", collector.url());
    List<String> options = List.of("-Xlog:class+init=info:file=" + classes);
    try (var plain =
        MemberProcess.start(
            List.of(),
            "127.0.0.1",
            directory.resolve("plain"),
            MemberProcess.freePort(),
            options,
            otelVariables)) {
      plain.awaitReady();

      assertThat(send("PUT", plain.uri("/znodes/a"), "x", sampled)).isEqualTo(201);
    }

    assertThat(Files.readAllLines(classes))
        .anyMatch(line -> line.contains("io/quorate/server/tracing/Tracers"))
        .noneMatch(line -> line.matches(".*io/(opentelemetry|micrometer/tracing)/.*"));
  }

  /**
   * Asserts that the request span is a child of the caller's span and has one write span with
   * contiguous phases.
   */
  private Span assertWriteUnder(String name) {
    Span request = awaitSpan(name);
    Span write = awaitSpan("quorate.write");
    Span queue = awaitSpan("quorate.queue");
    Span replicate = awaitSpan("quorate.replicate");
    Span apply = awaitSpan("quorate.apply");
    assertThat(request.parentId()).isEqualTo(CALLER_SPAN_ID);
    assertThat(write.parentId()).isEqualTo(request.id());
    assertThat(write.attributes()).containsEntry("quorate.outcome", "OK");
    assertThat(List.of(queue, replicate, apply))
        .allMatch(phase -> phase.parentId().equals(write.id()))
        .allMatch(phase -> phase.startNanos() < phase.endNanos());
    assertThat(
            List.of(write.startNanos(), queue.endNanos(), replicate.endNanos(), apply.endNanos()))
        .containsExactly(
            queue.startNanos(), replicate.startNanos(), apply.startNanos(), write.endNanos());
    return request;
  }

  private Span awaitSpan(String name) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(collector.trace(traceId)).extracting(Span::name).contains(name));
    return collector.trace(traceId).stream()
        .filter(span -> span.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static int send(String method, URI uri, String body, String traceparent)
      throws Exception {
    var request =
        HttpRequest.newBuilder(uri)
            .method(method, BodyPublishers.ofString(body))
            .header("traceparent", traceparent);
    return HTTP.send(request.timeout(TIMEOUT).build(), BodyHandlers.discarding()).statusCode();
  }

  private static MemberProcess start(String name, String... options) throws Exception {
    return MemberProcess.start(directory.resolve(name), MemberProcess.freePort(), List.of(options))
        .awaitReady();
  }
}
