package io.quorate.app.training;

import io.quorate.cli.init.Changes;
import io.quorate.cli.init.ClusterDirectory;
import io.quorate.cli.init.Inventory;
import io.quorate.config.ConfigValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The training run for the JVM's AOT cache, which stores loaded classes:
 *
 * <pre>java -XX:AOTCacheOutput=FILE -jar quorate.jar rehearse DIRECTORY SECONDS</pre>
 *
 * <p>Runs a 3-member cluster and a standalone member in one process. Member 1 is a full server with
 * the configuration from {@code quorate init}. It receives the requests of a {@link
 * TrainingClient}, first as a follower and then as the leader.
 *
 * <p>The run logs when the workload starts and ends ({@code tools/lib/record-classes} waits for
 * these lines), and the process stays alive until it is terminated. Not thread-safe.
 */
public final class TrainingRun {
  private static final int VOTERS = 3;
  private static final int CERTIFICATE_DAYS = 365;

  /** ID of the member that runs the full server. */
  private static final int FULL_SERVER_ID = 1;

  /** Ports may open later than HTTP, and the cluster must elect a leader first. */
  private static final long RETRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long RETRY_DELAY_MS = 50;

  /** Unassigned ports. With port 0, a listener could get one that another has yet to bind. */
  private final List<Integer> ports = freePorts(3 * VOTERS + 5);

  private final Path directory;
  private final int httpPort;
  private final int etcdPort;
  private final int zooKeeperPort;

  /** For the CLI's training run, whose cache stays small without the TLS classes. */
  private final int plainHttpPort;

  /** The value of {@code quorate.members}. */
  private final String members;

  private interface Requests {
    void send() throws IOException;
  }

  public TrainingRun(Path directory) {
    this.directory = directory;
    httpPort = ports.removeLast();
    etcdPort = ports.removeLast();
    zooKeeperPort = ports.removeLast();
    plainHttpPort = ports.removeLast();
    members =
        IntStream.rangeClosed(1, VOTERS)
            .mapToObj(id -> id + "@127.0.0.1:" + ports.removeLast())
            .collect(Collectors.joining(","));
  }

  /**
   * Runs {@code quorate init}, and returns the member's folder, whose certificate all voters use.
   */
  public Path initialize() {
    try {
      var cluster = new ClusterDirectory(directory, warning -> {});
      if (cluster.isNew()) {
        cluster.update(
            cluster.inventory().withMembers(List.of(TrainingClient.HOST)),
            Changes.withValidity(CERTIFICATE_DAYS));
      }
      return memberFolder();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Path memberFolder() {
    return directory.resolve("member-1");
  }

  /** Command-line arguments of the full server, which override its folder. */
  public List<String> arguments() {
    Map<String, String> keys = voterConfiguration(FULL_SERVER_ID);
    keys.put("server.address", "127.0.0.1");
    keys.put("server.port", Integer.toString(httpPort));
    keys.put("quorate.etcd.port", Integer.toString(etcdPort));
    keys.put("quorate.zookeeper.secure-port", Integer.toString(zooKeeperPort));
    keys.put("quorate.tls.http-port", Integer.toString(plainHttpPort));
    // Loads the token decoder. No request has a token, so the issuer is never contacted.
    keys.put(
        "spring.security.oauth2.resourceserver.jwt.issuer-uri", "https://127.0.0.1:" + httpPort);
    keys.put("spring.security.oauth2.resourceserver.jwt.audiences", "quorate");
    return keys.entrySet().stream().map(key -> "--" + key.getKey() + "=" + key.getValue()).toList();
  }

  /**
   * Runs the workload for the given time and returns when it has finished.
   *
   * @param starter starts a member without a web server, which runs until the process exits
   */
  public void runWorkload(long seconds, Consumer<ConfigValues> starter) {
    for (int id = FULL_SERVER_ID + 1; id <= VOTERS; id++) {
      starter.accept(new ConfigValues(voterConfiguration(id)));
    }
    starter.accept(new ConfigValues(baseConfiguration("alone")));
    try {
      var client = new TrainingClient(directory.resolve(Inventory.OPERATOR));
      String open = "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"all\"]}]}";
      retry(() -> client.send(httpPort, "PUT", "/policies?path=/", open)); // for the CLI
      for (int leader : List.of(FULL_SERVER_ID + 1, FULL_SERVER_ID)) {
        transferLeadership(client, leader);
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds) / 2;
        do {
          retry(() -> client.useHttp(httpPort));
          retry(() -> client.useZooKeeper(zooKeeperPort));
          retry(() -> client.useEtcd(etcdPort));
        } while (System.nanoTime() - endNanos < 0);
      }
    } catch (IOException | GeneralSecurityException | RuntimeException e) {
      log().warn("Training run client failed: error={}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    log().info("The training run is over");
  }

  private void transferLeadership(TrainingClient client, int leader)
      throws IOException, InterruptedException {
    retry(() -> client.send(httpPort, "POST", "/cluster/leader", "{\"id\":" + leader + "}"));
    log()
        .info(
            "The training run has clients at http://127.0.0.1:{}, led by member {}",
            plainHttpPort,
            leader);
  }

  private Map<String, String> voterConfiguration(int id) {
    Map<String, String> keys = baseConfiguration("voter-" + id);
    keys.put("quorate.id", Integer.toString(id));
    keys.put("quorate.members", members);
    keys.put("quorate.zookeeper.secure-port", ports.removeLast().toString());
    keys.put("quorate.tls.certificates", memberFolder().resolve("member.crt").toString());
    keys.put("quorate.tls.key", memberFolder().resolve("member.key").toString());
    keys.put("quorate.tls.trusted", memberFolder().resolve("authority.crt").toString());
    keys.put("quorate.operators", "x509:CN=" + Inventory.OPERATOR);
    keys.put("quorate.closed", "true");
    return keys;
  }

  private Map<String, String> baseConfiguration(String name) {
    return new HashMap<>(
        Map.of(
            "quorate.listen", "127.0.0.1",
            "quorate.zookeeper.port", ports.removeLast().toString(),
            "quorate.data-dir", directory.resolve(name).toString()));
  }

  /** Must not be called before the member has configured logging. */
  private static Logger log() {
    return LoggerFactory.getLogger("quorate");
  }

  private static List<Integer> freePorts(int count) {
    var sockets = new ArrayList<ServerSocket>();
    var ports = new ArrayList<Integer>();
    try {
      for (int i = 0; i < count; i++) {
        var socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        sockets.add(socket);
        ports.add(socket.getLocalPort());
      }
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ports;
  }

  private static void retry(Requests requests) throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + RETRY_TIMEOUT_NANOS;
    while (true) {
      try {
        requests.send();
        return;
      } catch (IOException e) {
        if (System.nanoTime() - deadlineNanos > 0) {
          throw e;
        }
        Thread.sleep(RETRY_DELAY_MS);
      }
    }
  }
}
