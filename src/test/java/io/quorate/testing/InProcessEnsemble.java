package io.quorate.testing;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.apache.zookeeper.util.ServiceUtils;

/** An Apache ZooKeeper ensemble that runs in the test JVM. Not thread-safe. */
public final class InProcessEnsemble implements AutoCloseable {
  private static final int MAX_SERVERS = 9;
  private static final int TICK_MS = 1000;

  /** Format of a server line: ID, quorum port and election port. */
  private static final String DEFAULT_LINE_FORMAT = "server.%d=127.0.0.1:%d:%d";

  private final Path dir;
  private final String lineFormat;
  private final int[] ports = MemberProcess.freePorts(3 * MAX_SERVERS);
  private final Map<Integer, Server> running = new HashMap<>();
  private final List<String> serverLines = new ArrayList<>();

  /** Starts servers 1 to {@code size} and waits until all are serving. */
  public InProcessEnsemble(int size, Path dir) throws InterruptedException {
    this(size, dir, DEFAULT_LINE_FORMAT);
  }

  /**
   * @param lineFormat format of a server line, with the arguments ID, quorum port, election port
   *     and, optionally, client port
   */
  public InProcessEnsemble(int size, Path dir, String lineFormat) throws InterruptedException {
    this.lineFormat = lineFormat;
    ServiceUtils.setSystemExitProcedure(status -> {});
    this.dir = dir;
    int[] ids = new int[size];
    for (int i = 0; i < size; i++) {
      ids[i] = i + 1;
    }
    startWith(ids);
  }

  /** Starts an ensemble of exactly these servers and waits until all are serving. */
  public void startWith(int... ids) throws InterruptedException {
    serverLines.clear();
    for (int id : ids) {
      serverLines.add(
          lineFormat.formatted(
              id, ports[MAX_SERVERS + id - 1], ports[2 * MAX_SERVERS + id - 1], ports[id - 1]));
    }
    for (int id : ids) {
      start(id);
    }
    for (int id : ids) {
      await().until(Objects.requireNonNull(running.get(id))::isServing);
    }
  }

  /** Starts or restarts a server. */
  public void start(int id) {
    running.put(id, new Server(id, List.copyOf(serverLines)));
  }

  /** Returns the client address of a server. */
  public String clientAddress(int id) {
    return "127.0.0.1:" + clientPort(id);
  }

  public int clientPort(int id) {
    return ports[id - 1];
  }

  /**
   * Returns the quorum addresses of these servers, on which each listens while it is the leader.
   */
  public String quorumAddresses(int... ids) {
    var addresses = new ArrayList<String>();
    for (int id : ids) {
      addresses.add("127.0.0.1:" + ports[MAX_SERVERS + id - 1]);
    }
    return String.join(",", addresses);
  }

  public boolean isRunning(int id) {
    return running.containsKey(id);
  }

  public void stop(int id) throws InterruptedException {
    Objects.requireNonNull(running.remove(id)).stop();
  }

  @Override
  public void close() throws InterruptedException {
    for (int id : List.copyOf(running.keySet())) {
      stop(id);
    }
  }

  /** One server, run by ZooKeeper's own main class. */
  private final class Server extends QuorumPeerMain {
    private final Thread thread;

    Server(int id, List<String> serverLines) {
      thread =
          Thread.ofPlatform().name("zookeeper-" + id).daemon().start(() -> run(id, serverLines));
    }

    private void run(int id, List<String> serverLines) {
      try {
        Path data = Files.createDirectories(dir.resolve("zookeeper-" + id));
        Files.writeString(data.resolve("myid"), Integer.toString(id));
        var properties = new Properties();
        serverLines.forEach(
            line ->
                properties.setProperty(
                    line.replaceFirst("=.*", ""), line.replaceFirst(".*?=", "")));
        properties.setProperty("dataDir", data.toString());
        if (!lineFormat.contains(";")) {
          properties.setProperty("clientPort", Integer.toString(ports[id - 1]));
          properties.setProperty("clientPortAddress", "127.0.0.1");
        }
        properties.setProperty("tickTime", Integer.toString(TICK_MS));
        properties.setProperty("initLimit", "10");
        properties.setProperty("syncLimit", "5");
        properties.setProperty("admin.enableServer", "false");
        var configuration = new QuorumPeerConfig();
        configuration.parseProperties(properties);
        runFromConfig(configuration);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      } catch (QuorumPeerConfig.ConfigException | RuntimeException e) {
        throw new IllegalStateException(e);
      } catch (Exception e) { // runFromConfig declares AdminServerException
        throw new IllegalStateException(e);
      }
    }

    boolean isServing() {
      QuorumPeer peer = quorumPeer;
      return peer != null
          && peer.getActiveServer() != null
          && peer.getActiveServer().isRunning()
          && (peer.leader != null || peer.follower != null);
    }

    void stop() throws InterruptedException {
      quorumPeer.shutdown();
      thread.join(TimeUnit.SECONDS.toMillis(20));
    }
  }
}
