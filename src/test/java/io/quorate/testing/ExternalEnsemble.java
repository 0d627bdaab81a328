package io.quorate.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.awaitility.core.ConditionFactory;

/** An Apache ZooKeeper ensemble with one child process per server. Not thread-safe. */
public final class ExternalEnsemble implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(120);

  /**
   * The ZooKeeper release that the servers run.
   *
   * @param version ZooKeeper version, for example 3.9.5
   */
  public record Release(String version, String classpath, String heap) {
    /** The release on the test classpath. */
    static final Release TESTED =
        new Release("3.9.5", System.getProperty("java.class.path"), "256m");

    /** Returns whether the release predates 3.5, so that clients cannot read its configuration. */
    public boolean isBefore35() {
      return version.startsWith("3.4.");
    }
  }

  private final int size;
  private final Path dir;
  private final Release release;
  private final int[] clientPorts;
  private final List<String> serverLines = new ArrayList<>();
  private final List<String> quorumAddresses = new ArrayList<>();
  private final Process[] servers;

  /** Starts servers 1 to {@code size} and waits until all are serving. */
  public ExternalEnsemble(int size, Path dir) throws InterruptedException {
    this(size, dir, MemberProcess.freePorts(size));
  }

  /**
   * Starts the servers on the given client ports.
   *
   * @param dir parent of the data directories {@code zk1}, {@code zk2} and so on; a server starts
   *     from the data in its directory, if that exists
   */
  public ExternalEnsemble(int size, Path dir, int[] clientPorts) throws InterruptedException {
    this(size, dir, clientPorts, Release.TESTED);
  }

  /** Starts servers of the given release. */
  public ExternalEnsemble(int size, Path dir, int[] clientPorts, Release release)
      throws InterruptedException {
    this.size = size;
    this.dir = dir;
    this.release = release;
    this.clientPorts = clientPorts;
    int[] ports = MemberProcess.freePorts(2 * size);
    for (int id = 1; id <= size; id++) {
      quorumAddresses.add("127.0.0.1:" + ports[2 * id - 2]);
      serverLines.add(
          "server.%d=127.0.0.1:%d:%d".formatted(id, ports[2 * id - 2], ports[2 * id - 1])
              + (release.isBefore35() ? "" : ":participant;127.0.0.1:" + clientPorts[id - 1]));
    }
    servers = new Process[size + 1];
    for (int id = 1; id <= size; id++) {
      start(id);
    }
    for (int id = 1; id <= size; id++) {
      awaitServing(id);
    }
  }

  public void start(int id) {
    Path data = directory(id);
    try {
      Files.createDirectories(data);
      Files.writeString(data.resolve("myid"), Integer.toString(id));
      var configuration = new ArrayList<>(serverLines);
      configuration.add("dataDir=" + data);
      configuration.add("tickTime=2000");
      configuration.add("initLimit=10");
      configuration.add("syncLimit=5");
      configuration.add("admin.enableServer=false");
      if (release.isBefore35()) {
        configuration.add("clientPort=" + clientPorts[id - 1]);
      } else {
        configuration.add("standaloneEnabled=false");
      }
      configuration.add("maxClientCnxns=0");
      Path file = data.resolveSibling("zk" + id + ".cfg");
      Files.write(file, configuration);
      servers[id] =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-Xmx" + release.heap,
                  "-XX:TieredStopAtLevel=1",
                  "-XX:+UseSerialGC",
                  "-Dzookeeper.extendedTypesEnabled=true",
                  "-cp",
                  release.classpath,
                  "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                  file.toString())
              .redirectErrorStream(true)
              .redirectOutput(
                  ProcessBuilder.Redirect.appendTo(
                      data.resolveSibling("zk" + id + ".out").toFile()))
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Path directory(int id) {
    return dir.resolve("zk" + id);
  }

  public int[] clientPorts() {
    return clientPorts;
  }

  /** Returns the client addresses as a connection string. */
  public String addresses() {
    var addresses = new ArrayList<String>();
    for (int port : clientPorts) {
      addresses.add("127.0.0.1:" + port);
    }
    return String.join(",", addresses);
  }

  /** Returns the quorum addresses, separated by commas. */
  public String quorumAddresses() {
    return String.join(",", quorumAddresses);
  }

  /** Waits until a server reports that it is the leader, and returns its ID. */
  public int leader() {
    return awaitServers()
        .until(
            () ->
                IntStream.rangeClosed(1, size)
                    .filter(id -> fourLetterWord(id, "srvr").contains("Mode: leader"))
                    .findFirst(),
            OptionalInt::isPresent)
        .getAsInt();
  }

  public void awaitServing(int id) {
    awaitServers()
        .failFast(() -> assertThat(servers[id].isAlive()).as(() -> output(id)).isTrue())
        .untilAsserted(
            () -> assertThat(fourLetterWord(id, "srvr")).as(() -> output(id)).contains("Mode: "));
  }

  private static ConditionFactory awaitServers() {
    return await().atMost(START_TIMEOUT).pollDelay(Duration.ZERO).pollInterval(Waits.SLOW_POLL);
  }

  private String output(int id) {
    try {
      return Files.readString(dir.resolve("zk" + id + ".out"));
    } catch (IOException e) {
      return e.toString();
    }
  }

  /** Returns the response to a four-letter word, or an empty string if the request fails. */
  public String fourLetterWord(int id, String word) {
    try (var socket = new Socket()) {
      socket.connect(new InetSocketAddress("127.0.0.1", clientPorts[id - 1]), 1_000);
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write(word.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    } catch (IOException e) {
      return "";
    }
  }

  /** Sends SIGKILL and waits for the server to exit. */
  public void kill(int id) throws InterruptedException {
    servers[id].destroyForcibly();
    servers[id].waitFor();
  }

  @Override
  public void close() {
    for (Process server : servers) {
      if (server != null) {
        server.destroyForcibly().onExit().join();
      }
    }
  }
}
