package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the lazy start of the etcd server. It checks threads rather than loaded classes, because a
 * class cache makes the server's classes present from JVM startup.
 */
@Requires(Prerequisite.LINUX)
@Tag("campaign")
class EtcdLifecycleIT {
  private static final String SERVER_THREAD_PREFIX = "vert";
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** Longer than the interval at which a member polls for etcd keys. */
  private static final Duration IDLE_PERIOD = Duration.ofSeconds(12);

  @Test
  void etcdServerStartsOnFirstConnection(@TempDir Path dir) throws Exception {
    int port = MemberProcess.freePort();
    List<String> options = List.of("--quorate.etcd.port=" + port);
    try (var member = MemberProcess.start(dir.resolve("data"), MemberProcess.freePort(), options);
        var http = HttpClient.newHttpClient()) {
      member.awaitReady();
      await()
          .atMost(TIMEOUT)
          .until(() -> member.output().contains("Listening for etcd clients: port=" + port));
      Thread.sleep(IDLE_PERIOD);
      assertThat(threadsOf(member)).noneMatch(name -> name.startsWith(SERVER_THREAD_PREFIX));

      var version = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/version"));
      assertThat(http.send(version.timeout(TIMEOUT).build(), BodyHandlers.ofString()).body())
          .contains("etcdserver");
      assertThat(threadsOf(member)).anyMatch(name -> name.startsWith(SERVER_THREAD_PREFIX));
    }
  }

  private static List<String> threadsOf(MemberProcess member) throws IOException {
    var names = new ArrayList<String>();
    try (var threads = Files.newDirectoryStream(Path.of("/proc/" + member.pid() + "/task"))) {
      for (Path thread : threads) {
        try {
          names.add(Files.readString(thread.resolve("comm")));
        } catch (IOException e) {
          // The thread has exited.
        }
      }
    }
    return names;
  }
}
