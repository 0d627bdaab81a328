package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.Seeds;
import io.quorate.testing.MemberProcess;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills and restarts the entire cluster while etcd clients are connected. No acknowledged write is
 * lost, no member's revision decreases, no watch misses or repeats an event, and no lease expires
 * early.
 */
@Tag("campaign")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class EtcdRestartIT {
  private static final int SIZE = 3;
  private static final int RESTARTS = Integer.getInteger("quorate.restarts", Seeds.scaled(3));

  private final int[] httpPorts = MemberProcess.freePorts(SIZE);
  private final int[] peerPorts = MemberProcess.freePorts(SIZE);
  private final int[] etcdPorts = MemberProcess.freePorts(SIZE);
  private final List<MemberProcess> running = new ArrayList<>();

  @AfterEach
  void stopMembers() {
    running.forEach(MemberProcess::close);
  }

  @Test
  void guaranteesHoldAcrossRestartsOfAllMembers(@TempDir Path directory) throws Exception {
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    System.out.println("EtcdRestartIT, -Dquorate.seed=" + seed);
    var random = new Random(seed);
    var order = new ArrayList<>(IntStream.range(0, SIZE).boxed().toList());
    order.forEach(member -> start(member, directory));

    try (var load = new EtcdLoad(etcdPorts, seed)) {
      awaitProgress(load);
      awaitLong().until(() -> everyMemberListsAllClientUrls(load));
      for (int restart = 0; restart < RESTARTS; restart++) {
        Thread.sleep(1_000 + random.nextInt(1_000));
        killAll(random);

        // Clients first reach one member without a leader, then a majority without the third
        // member.
        Collections.shuffle(order, random);
        start(order.get(0), directory);
        awaitLong().ignoreExceptions().until(() -> acceptsConnections(etcdPorts[order.get(0)]));
        start(order.get(1), directory);
        String members =
            awaitLong()
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> memberList(load, order.get(0)), list -> !list.isEmpty());
        assertThat(members)
            .as("client URL of the stopped member")
            .contains(":" + etcdPorts[order.get(2)]);
        start(order.get(2), directory);
        awaitProgress(load);
      }
      load.stopWriters();

      awaitLong().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> verify(load));
      assertThat(load.violations).isEmpty();
      System.out.println("EtcdRestartIT: " + load.acknowledged.size() + " acknowledged writes");
    }
  }

  /** Passes once the watchers, and writes that were in flight, have caught up. */
  private static void verify(EtcdLoad load) throws IOException, InterruptedException {
    for (int member = 0; member < SIZE; member++) {
      List<EtcdLoad.Write> stored = load.storedWrites(member);
      assertThat(stored).as("keys of member %d", member + 1).containsAll(load.acknowledged);
      assertThat(load.watchEvents.get(member))
          .as("events of member %d", member + 1)
          .isEqualTo(stored);
    }
  }

  private void start(int member, Path directory) {
    String peers =
        IntStream.range(0, SIZE)
            .mapToObj(index -> (index + 1) + "@127.0.0.1:" + peerPorts[index])
            .collect(Collectors.joining(","));
    running.add(
        MemberProcess.start(
            directory.resolve("m" + (member + 1)),
            httpPorts[member],
            List.of(
                "--quorate.id=" + (member + 1),
                "--quorate.members=" + peers,
                "--quorate.etcd.port=" + etcdPorts[member])));
  }

  private void killAll(Random random) throws InterruptedException {
    Collections.shuffle(running, random);
    for (MemberProcess member : running) {
      member.kill();
    }
    running.clear();
  }

  private static void awaitProgress(EtcdLoad load) {
    load.resetProgress();
    awaitLong()
        .failFast(() -> assertThat(load.violations).isEmpty())
        .untilAsserted(() -> assertThat(load.clientsBelow(3)).as("stalled clients").isEmpty());
  }

  private boolean everyMemberListsAllClientUrls(EtcdLoad load) throws InterruptedException {
    try {
      for (int member = 0; member < SIZE; member++) {
        String list = memberList(load, member);
        if (!IntStream.of(etcdPorts).allMatch(port -> list.contains(":" + port))) {
          return false;
        }
      }
      return true;
    } catch (IOException unavailable) {
      return false;
    }
  }

  private static String memberList(EtcdLoad load, int member)
      throws IOException, InterruptedException {
    return load.call(member, "cluster/member/list", "{\"linearizable\":true}").toString();
  }

  private static boolean acceptsConnections(int port) throws IOException {
    try (var socket = new Socket("127.0.0.1", port)) {
      return socket.isConnected();
    }
  }

  private static ConditionFactory awaitLong() {
    return await().atMost(Duration.ofMinutes(3)).pollInterval(Duration.ofMillis(200));
  }
}
