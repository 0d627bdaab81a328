package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Looks at threads: with a class cache the JVM has the classes of the server from its start. */
@EnabledOnOs(OS.LINUX)
class EtcdLifecycleIT {
  private static final String OF_THE_SERVER = "vert";
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  /** Longer than a member waits between two looks for keys. */
  private static final Duration UNASKED = Duration.ofSeconds(12);

  @Test
  void aMemberStartsTheServerForItsFirstClientOfEtcd(@TempDir Path dir) throws Exception {
    int port = MemberProcess.freePort();
    List<String> options = List.of("--quorate.etcd.port=" + port);
    try (var member = MemberProcess.start(dir.resolve("data"), MemberProcess.freePort(), options);
        var http = HttpClient.newHttpClient()) {
      member.awaitReady();
      await().atMost(PATIENCE).until(() -> member.output().contains("served on port " + port));
      Thread.sleep(UNASKED);
      assertThat(threadsOf(member)).noneMatch(name -> name.startsWith(OF_THE_SERVER));

      var version = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/version"));
      assertThat(http.send(version.timeout(PATIENCE).build(), BodyHandlers.ofString()).body())
          .contains("etcdserver");
      assertThat(threadsOf(member)).anyMatch(name -> name.startsWith(OF_THE_SERVER));
    }
  }

  private static List<String> threadsOf(MemberProcess member) throws IOException {
    var names = new ArrayList<String>();
    try (var threads = Files.newDirectoryStream(Path.of("/proc/" + member.pid() + "/task"))) {
      for (Path thread : threads) {
        try {
          names.add(Files.readString(thread.resolve("comm")));
        } catch (IOException e) {
          // It has ended meanwhile.
        }
      }
    }
    return names;
  }
}
