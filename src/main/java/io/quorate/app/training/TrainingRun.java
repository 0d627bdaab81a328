package io.quorate.app.training;

import io.quorate.config.ConfigValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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
 * <p>Runs a 3-member cluster and a standalone member in one process. Member 1 is a full server that
 * receives a few requests, first as a follower and then as the leader.
 *
 * <p>The run logs when the workload starts and ends ({@code tools/lib/record-classes} waits for
 * these lines), and the process stays alive until it is terminated. Not thread-safe.
 */
public final class TrainingRun {
  private static final int VOTERS = 3;

  /** ID of the member that runs the full server. */
  private static final int FULL_SERVER_ID = 1;

  /** Ports may open later than HTTP, and the cluster must elect a leader first. */
  private static final long RETRY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long RETRY_DELAY_MS = 50;

  /** The first etcd request loads that server, which can take over 10 s on a busy machine. */
  private static final int CLIENT_TIMEOUT_MS = 60_000;

  private final Path directory;
  private final int httpPort;
  private final int etcdPort;

  /** The value of {@code quorate.members}. */
  private final String members;

  /** The ZooKeeper client ports of the voters, followed by that of the standalone member. */
  private final List<Integer> clientPorts;

  public TrainingRun(Path directory) {
    this.directory = directory;
    List<Integer> ports = freePorts(2 * VOTERS + 3);
    httpPort = ports.removeLast();
    etcdPort = ports.removeLast();
    members =
        IntStream.rangeClosed(1, VOTERS)
            .mapToObj(id -> id + "@127.0.0.1:" + ports.get(id - 1))
            .collect(Collectors.joining(","));
    clientPorts = ports.subList(VOTERS, ports.size());
  }

  /** Command-line arguments of the full server. */
  public String[] arguments() {
    Map<String, String> keys = voterConfiguration(FULL_SERVER_ID);
    keys.put("server.address", "127.0.0.1");
    keys.put("server.port", Integer.toString(httpPort));
    keys.put("quorate.etcd.port", Integer.toString(etcdPort));
    return keys.entrySet().stream()
        .map(key -> "--" + key.getKey() + "=" + key.getValue())
        .toArray(String[]::new);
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
    starter.accept(new ConfigValues(baseConfiguration("alone", clientPorts.getLast())));
    try {
      for (int leader : List.of(FULL_SERVER_ID + 1, FULL_SERVER_ID)) {
        transferLeadership(leader);
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds) / 2;
        do {
          sendRequests();
        } while (System.nanoTime() - endNanos < 0);
      }
    } catch (IOException e) {
      log().warn("Training run client failed: error={}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    log().info("The training run is over");
  }

  private void transferLeadership(int leader) throws IOException, InterruptedException {
    send(httpPort, "POST", "/cluster/leader", "{\"id\":" + leader + "}");
    log()
        .info(
            "The training run has clients at http://127.0.0.1:{}, led by member {}",
            httpPort,
            leader);
  }

  private Map<String, String> voterConfiguration(int id) {
    Map<String, String> keys = baseConfiguration("voter-" + id, clientPorts.get(id - 1));
    keys.put("quorate.id", Integer.toString(id));
    keys.put("quorate.members", members);
    return keys;
  }

  private Map<String, String> baseConfiguration(String name, int clientPort) {
    return new HashMap<>(
        Map.of(
            "quorate.listen", "127.0.0.1",
            "quorate.zookeeper.port", Integer.toString(clientPort),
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

  private void sendRequests() throws IOException, InterruptedException {
    send(httpPort, "PUT", "/znodes/training", "1");
    send(httpPort, "GET", "/znodes/training", "");
    send(httpPort, "GET", "/actuator/health/readiness", "");
    send(etcdPort, "POST", "/v3/kv/put", "{\"key\":\"YQ==\"}");
    send(etcdPort, "POST", "/v3/kv/range", "{\"key\":\"YQ==\"}");
  }

  private static void send(int port, String method, String path, String body)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + RETRY_TIMEOUT_NANOS;
    while (true) {
      try {
        var connection =
            (HttpURLConnection)
                URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
        connection.setRequestMethod(method);
        connection.setReadTimeout(CLIENT_TIMEOUT_MS);
        if (!body.isEmpty()) {
          connection.setDoOutput(true);
          connection.setRequestProperty("Content-Type", "application/json");
          connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
        }
        connection.getInputStream().close(); // throws on an error status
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
