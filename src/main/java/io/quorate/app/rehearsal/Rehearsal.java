package io.quorate.app.rehearsal;

import io.quorate.config.GivenKeys;
import io.quorate.etcd.GrpcRehearsal;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A whole member with clients of every protocol, and a group of three with clients of its leader
 * and its followers, in one process. The JVM records it for a class cache, in which it keeps the
 * classes, and which methods were busy:
 *
 * <pre>java -XX:AOTCacheOutput=FILE -jar quorate.jar rehearse DIRECTORY SECONDS</pre>
 *
 * <p>It says when the clients have done their work, and stays until it is ended. For one thread.
 */
public final class Rehearsal {
  private static final int WRITERS = 4;
  private static final int VOTERS = 3;

  /** Ports may open later than HTTP, and the group elects its leader first. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long PAUSE_MS = 50;

  private final Path directory;
  private final int http;
  private final int zookeeper;
  private final int etcd;
  private long endNanos;

  public Rehearsal(Path directory) {
    this.directory = directory;
    List<Integer> ports = freePorts(3);
    http = ports.get(0);
    zookeeper = ports.get(1);
    etcd = ports.get(2);
  }

  /** What one client does again and again. */
  private interface Round {
    void play(int round) throws IOException;
  }

  /** A client from its connection to its end. */
  private interface Client {
    void run() throws IOException;
  }

  /** Command-line arguments of the member that has a web server. */
  public String[] arguments() {
    return new String[] {
      "--server.address=127.0.0.1",
      "--server.port=" + http,
      "--quorate.zookeeper.port=" + zookeeper,
      "--quorate.etcd.port=" + etcd,
      "--quorate.data-dir=" + directory.resolve("alone")
    };
  }

  /**
   * Returns when the clients have worked for so many seconds.
   *
   * @param starter starts a member of the group, without a web server; it ends with the process
   */
  public void play(long seconds, Consumer<GivenKeys> starter) {
    List<Integer> ports = freePorts(2 * VOTERS);
    List<Integer> clientPorts = ports.subList(VOTERS, ports.size());
    String members =
        IntStream.rangeClosed(1, VOTERS)
            .mapToObj(id -> id + "@127.0.0.1:" + ports.get(id - 1))
            .collect(Collectors.joining(","));
    for (int id = 1; id <= VOTERS; id++) {
      starter.accept(keys(id, members, clientPorts.get(id - 1)));
    }
    endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    try {
      for (Thread client : clients(clientPorts)) {
        client.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    log().info("The rehearsal is over");
  }

  private GivenKeys keys(int id, String members, int clientPort) {
    return new GivenKeys(
        Map.of(
            "quorate.id", Integer.toString(id),
            "quorate.members", members,
            "quorate.listen", "127.0.0.1",
            "quorate.zookeeper.port", Integer.toString(clientPort),
            "quorate.data-dir", directory.resolve("voter-" + id).toString()));
  }

  private List<Thread> clients(List<Integer> portsOfGroup) {
    var rounds = new HttpRounds(http, etcd);
    var clients = new ArrayList<Thread>();
    for (int i = 0; i < WRITERS; i++) {
      String path = "/znodes/rehearsal-" + i;
      clients.add(client(() -> repeat(round -> rounds.writeAndRead(path, round))));
    }
    clients.add(client(() -> repeat(rounds::takeLock)));
    clients.add(client(() -> repeat(rounds::useEtcd)));
    clients.add(client(this::speakGrpc));
    clients.add(client(() -> speakZooKeeper(zookeeper)));
    portsOfGroup.forEach(port -> clients.add(client(() -> speakZooKeeper(port))));
    return clients;
  }

  /** To be called only once the member has set up logging. */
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

  private Thread client(Client client) {
    return Thread.ofPlatform().name("rehearsal").start(() -> run(client));
  }

  /** A client that fails ends alone: what the others do is recorded all the same. */
  private void run(Client client) {
    try {
      while (true) {
        try {
          client.run();
          return;
        } catch (ConnectException | EOFException e) {
          if (System.nanoTime() - endNanos > PATIENCE_NANOS) {
            throw e;
          }
          Thread.sleep(PAUSE_MS);
        }
      }
    } catch (IOException e) {
      log().warn("A client of the rehearsal ended: {}", e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void repeat(Round round) throws IOException {
    for (int i = 0; i == 0 || System.nanoTime() < endNanos; i++) {
      round.play(i);
    }
  }

  private static Socket connect(int port) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(10_000);
    return socket;
  }

  private void speakGrpc() throws IOException {
    try (Socket socket = connect(etcd)) {
      repeat(new GrpcRehearsal(socket)::play);
    }
  }

  private void speakZooKeeper(int port) throws IOException {
    try (Socket socket = connect(port)) {
      repeat(new ZooKeeperRounds(socket)::play);
    }
  }
}
