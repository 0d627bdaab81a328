package io.quorate.protocol.zookeeper.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds and runs the example in {@code docs/using/spring-cloud.md}. Maven has to download the
 * example's dependencies, so this test has its own command: {@code tools/compat/spring-cloud/run}.
 */
class SpringCloudExample {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  @TempDir Path dir;
  private final HttpClient client = HttpClient.newHttpClient();

  @Test
  void configurationRefreshesAndInstancesAreDiscovered() throws Exception {
    Path java = Path.of(System.getProperty("java.home"));
    Process build =
        run(java, "./mvnw", "-B", "-ntp", "-q", "-f", "examples/spring-cloud/pom.xml", "package");
    assertThat(build.waitFor()).as(output()).isZero();
    int port = MemberProcess.freePort();
    int shopPort = MemberProcess.freePort();
    try (MemberProcess member =
        MemberProcess.start(
            dir.resolve("data"),
            MemberProcess.freePort(),
            List.of("--quorate.zookeeper.port=" + port))) {
      member.awaitReady();
      URI greeting = member.uri("/znodes/config/shop/shop/greeting?parents=true");
      put(greeting, "hello");
      Process shop =
          run(
              java,
              java.resolve("bin/java").toString(),
              "-Xmx256m",
              "-XX:TieredStopAtLevel=1",
              "-jar",
              "examples/spring-cloud/target/shop.jar",
              "--server.port=" + shopPort,
              "--spring.cloud.zookeeper.connect-string=127.0.0.1:" + port);
      try {
        URI shopUri = URI.create("http://127.0.0.1:" + shopPort);
        awaitResponse(shopUri.resolve("/greeting"), "hello");

        put(greeting, "good morning");

        awaitResponse(shopUri.resolve("/greeting"), "good morning");
        awaitResponse(shopUri.resolve("/instances"), ":" + shopPort);
        awaitResponse(member.uri("/znodes/services/shop?view=children"), "\"total\":1");
      } finally {
        shop.destroy();
        assertThat(shop.waitFor(60, TimeUnit.SECONDS)).as(output()).isTrue();
      }
      awaitResponse(member.uri("/znodes/services/shop?view=children"), "\"total\":0");
    }
  }

  private Process run(Path java, String... command) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(dir.resolve("shop.out").toFile()));
    builder.environment().put("JAVA_HOME", java.toString());
    return builder.start();
  }

  private String output() throws IOException {
    return Files.readString(dir.resolve("shop.out"));
  }

  private void put(URI znode, String value) throws IOException, InterruptedException {
    HttpRequest put =
        HttpRequest.newBuilder(znode).PUT(HttpRequest.BodyPublishers.ofString(value)).build();
    assertThat(client.send(put, HttpResponse.BodyHandlers.ofString()).statusCode()).isIn(200, 201);
  }

  /** Polls {@code uri} until the response body contains {@code expected}. */
  private void awaitResponse(URI uri, String expected) {
    HttpRequest request = HttpRequest.newBuilder(uri).build();
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .untilAsserted(
            () -> {
              String response;
              try {
                response = client.send(request, HttpResponse.BodyHandlers.ofString()).body();
              } catch (IOException e) {
                response = e.toString(); // the application has not started yet
              }
              assertThat(response).as("%s%n%s", uri, output()).contains(expected);
            });
  }
}
