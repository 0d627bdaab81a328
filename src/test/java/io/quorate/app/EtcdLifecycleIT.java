package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdLifecycleIT {
  private static final String OF_THE_SERVER = " io.vertx.core.http.";
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  /** Longer than a member waits between two looks for keys. */
  private static final Duration UNASKED = Duration.ofSeconds(12);

  @Test
  void aMemberLoadsTheServerForItsFirstClientOfEtcd(@TempDir Path dir) throws Exception {
    int port = MemberProcess.freePort();
    Path classes = dir.resolve("classes.log");
    List<String> options =
        List.of("-Xlog:class+load:file=" + classes, "--quorate.etcd.port=" + port);
    try (var member = MemberProcess.start(dir.resolve("data"), MemberProcess.freePort(), options);
        var http = HttpClient.newHttpClient()) {
      member.awaitReady();
      await().atMost(PATIENCE).until(() -> member.output().contains("served on port " + port));
      Thread.sleep(UNASKED);
      assertThat(Files.readAllLines(classes)).noneMatch(line -> line.contains(OF_THE_SERVER));

      var version = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/version"));
      assertThat(http.send(version.timeout(PATIENCE).build(), BodyHandlers.ofString()).body())
          .contains("etcdserver");
      assertThat(Files.readAllLines(classes)).anyMatch(line -> line.contains(OF_THE_SERVER));
    }
  }
}
