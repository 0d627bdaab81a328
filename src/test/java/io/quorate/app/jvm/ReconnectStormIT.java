package io.quorate.app.jvm;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.testing.EtcdGateway;
import io.quorate.testing.MemberProcess;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which threads of a member get a lower priority, by their nice values in {@code /proc}. */
@Requires(Prerequisite.LINUX)
class ReconnectStormIT {
  private static final String LOG_LINE = "Lowered the priority of the C2 compiler";
  private static final int C2_NICE = 10;

  /** The position in a {@code stat} file, among the fields after the thread's name. */
  private static final int NICE_FIELD = 16;

  @TempDir Path dir;
  private final int httpPort = MemberProcess.freePort();
  private final int etcdPort = MemberProcess.freePort();

  private record OsThread(String name, int nice) {
    boolean isC2() {
      return name.startsWith("C2 ");
    }
  }

  @Test
  void restartWithManyLeasesLowersOnlyC2BeforeAnyClientConnects() throws Exception {
    try (var member = startMember()) {
      EtcdGateway etcd = EtcdGateway.at(etcdPort);
      IntStream.range(0, 500).forEach(i -> etcd.call("lease/grant", Map.of("TTL", 3_600)));
      member.kill();
    }

    try (var restarted = startMember()) {
      awaitLoweredC2(restarted);
    }
  }

  @Test
  void manyConnectionsLowerOnlyC2ButFewDoNot() throws Exception {
    var connections = new ArrayList<Socket>();
    try (var member = startMember()) {
      connect(128, connections);
      await()
          .during(Duration.ofSeconds(1))
          .untilAsserted(() -> assertThat(member.output()).doesNotContain(LOG_LINE));

      connect(400, connections);

      awaitLoweredC2(member);
      assertThat(member.output()).containsOnlyOnce(LOG_LINE);
    } finally {
      for (Socket connection : connections) {
        connection.close();
      }
    }
  }

  private MemberProcess startMember() throws InterruptedException {
    List<String> options =
        List.of(
            "-XX:TieredStopAtLevel=4",
            "-XX:CICompilerCount=3", // 2 threads for C2, and 1 for C1
            "--quorate.etcd.port=" + etcdPort);
    return MemberProcess.start(dir.resolve("data"), httpPort, options).awaitReady();
  }

  private void connect(int count, List<Socket> connections) throws IOException {
    for (int i = 0; i < count; i++) {
      connections.add(new Socket("127.0.0.1", httpPort));
    }
  }

  private static void awaitLoweredC2(MemberProcess member) {
    int inheritedNice = readThread(Path.of("/proc/thread-self")).orElseThrow().nice();
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> {
              assertThat(member.output()).contains(LOG_LINE);
              assertThat(threadsOf(member))
                  .anyMatch(OsThread::isC2)
                  .allMatch(thread -> thread.nice() == (thread.isC2() ? C2_NICE : inheritedNice));
            });
  }

  private static List<OsThread> threadsOf(MemberProcess member) throws IOException {
    try (Stream<Path> threads = Files.list(Path.of("/proc/" + member.pid() + "/task"))) {
      return threads.flatMap(thread -> readThread(thread).stream()).toList();
    }
  }

  /** Empty if the thread has exited. */
  private static Optional<OsThread> readThread(Path thread) {
    try {
      String stat = Files.readString(thread.resolve("stat"), ISO_8859_1);
      int nameEnd = stat.lastIndexOf(')');
      String name = stat.substring(stat.indexOf('(') + 1, nameEnd);
      String[] fields = stat.substring(nameEnd + 2).split(" ", -1);
      return Optional.of(new OsThread(name, Integer.parseInt(fields[NICE_FIELD])));
    } catch (IOException exited) {
      return Optional.empty();
    }
  }
}
