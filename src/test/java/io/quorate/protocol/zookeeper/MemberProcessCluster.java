package io.quorate.protocol.zookeeper;

import static org.awaitility.Awaitility.await;

import io.quorate.testing.MemberProcess;
import io.quorate.testing.Waits;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.zookeeper.ZooKeeper;

/** A cluster of three member processes, each with a ZooKeeper port. */
final class MemberProcessCluster implements AutoCloseable {
  static final int COUNT = 3;
  private static final Pattern LEADER =
      Pattern.compile("\"id\"\\s*:\\s*(\\d+)[^{}]*?\"role\"\\s*:\\s*\"leader\"");

  private final Path dir;
  private final List<Integer> httpPorts = freePorts();
  private final List<Integer> zooKeeperPorts = freePorts();
  private final List<Integer> raftPorts = freePorts();
  private final List<MemberProcess> processes = new ArrayList<>();
  private final HttpClient http =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();

  private MemberProcessCluster(Path dir) {
    this.dir = dir;
  }

  private static List<Integer> freePorts() {
    return IntStream.range(0, COUNT).mapToObj(i -> MemberProcess.freePort()).toList();
  }

  static MemberProcessCluster start(Path dir) throws InterruptedException {
    var cluster = new MemberProcessCluster(dir);
    for (int i = 0; i < COUNT; i++) {
      cluster.processes.add(cluster.startMember(i));
    }
    for (MemberProcess process : cluster.processes) {
      process.awaitReady();
    }
    return cluster;
  }

  private MemberProcess startMember(int index) {
    String initialCluster =
        IntStream.range(0, COUNT)
            .mapToObj(i -> (i + 1) + "@127.0.0.1:" + raftPorts.get(i))
            .collect(Collectors.joining(","));
    return MemberProcess.start(
        dir.resolve("m" + index),
        httpPorts.get(index),
        List.of(
            "--quorate.id=" + (index + 1),
            "--quorate.members=" + initialCluster,
            "--quorate.tick-time=1s",
            "--quorate.zookeeper.port=" + zooKeeperPorts.get(index),
            "--quorate.zookeeper.enforce-quota=true"));
  }

  int port(int index) {
    return zooKeeperPorts.get(index);
  }

  /** Returns the connect string for clients. */
  String addresses() {
    return zooKeeperPorts.stream()
        .map(port -> "127.0.0.1:" + port)
        .collect(Collectors.joining(","));
  }

  MemberProcess process(int index) {
    return processes.get(index);
  }

  /** Returns the index of the member that {@code client} is currently connected to. */
  int connectedMember(ZooKeeper client) {
    String text = client.toString();
    for (int i = 0; i < COUNT; i++) {
      if (text.matches("(?s).*remoteserver:[^ ]*:" + zooKeeperPorts.get(i) + " .*")) {
        return i;
      }
    }
    throw new IllegalStateException("not connected to any member: " + text);
  }

  /** Polls the running members until one reports a leader, and returns the leader's index. */
  int leader() {
    return await("a leader")
        .pollInterval(Waits.SLOW_POLL)
        .until(this::reportedLeader, OptionalInt::isPresent)
        .getAsInt();
  }

  private OptionalInt reportedLeader() throws InterruptedException {
    for (MemberProcess process : processes) {
      if (process.isAlive()) {
        try {
          String text =
              http.send(
                      HttpRequest.newBuilder(process.uri("/cluster"))
                          .timeout(Duration.ofSeconds(2))
                          .build(),
                      HttpResponse.BodyHandlers.ofString())
                  .body();
          Matcher leader = LEADER.matcher(text);
          if (leader.find()) {
            return OptionalInt.of(Integer.parseInt(leader.group(1)) - 1);
          }
        } catch (java.io.IOException e) {
          // Try the next member.
        }
      }
    }
    return OptionalInt.empty();
  }

  void kill(int index) throws InterruptedException {
    processes.get(index).kill();
  }

  void restart(int index) throws InterruptedException {
    processes.set(index, startMember(index));
    processes.get(index).awaitReady();
  }

  @Override
  public void close() {
    processes.forEach(MemberProcess::close);
  }
}
