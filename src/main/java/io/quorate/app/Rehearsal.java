package io.quorate.app;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.etcd.GrpcRehearsal;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member with clients of every protocol in one process. The JVM records it for a class cache, in
 * which it keeps the classes, and which methods were busy:
 *
 * <pre>java -XX:AOTCacheOutput=FILE -jar quorate.jar rehearse DIRECTORY SECONDS</pre>
 *
 * <p>It says when the clients have done their work, and stays until it is ended.
 */
final class Rehearsal {
  private static final int WRITERS = 4;
  private static final String TOKEN = "\"token\":\"";

  /** Ports may open later than HTTP. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long PAUSE_MS = 50;
  private static final int CREATE = 1;
  private static final int GET_DATA = 4;
  private static final int SET_DATA = 5;
  private static final int ALL_PERMISSIONS = 31;
  private static final int ANY_VERSION = -1;

  private final int http;
  private final int zookeeper;
  private final int etcd;
  private long endNanos;

  Rehearsal() {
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

  /** What the member is started with. */
  String[] arguments(String directory) {
    return new String[] {
      "--server.address=127.0.0.1",
      "--server.port=" + http,
      "--quorate.zookeeper.port=" + zookeeper,
      "--quorate.etcd.port=" + etcd,
      "--quorate.data-dir=" + directory
    };
  }

  /** Returns when the clients have worked for so many seconds. */
  void play(String seconds) {
    endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(Long.parseLong(seconds));
    var clients = new ArrayList<Thread>();
    for (int i = 0; i < WRITERS; i++) {
      String path = "/znodes/rehearsal-" + i;
      clients.add(client(() -> repeat(round -> writeAndRead(path, round))));
    }
    clients.add(client(() -> repeat(this::takeLock)));
    clients.add(client(() -> repeat(this::useEtcd)));
    clients.add(client(this::speakGrpc));
    clients.add(client(this::speakZooKeeper));
    try {
      for (Thread client : clients) {
        client.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    log().info("The rehearsal is over");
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
        } catch (ConnectException e) {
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

  private void writeAndRead(String path, int round) throws IOException {
    ask(http, "PUT", path, "value " + round);
    ask(http, "GET", path, "");
    if (round % 16 == 0) {
      ask(http, "GET", "/znodes?view=children", "");
      ask(http, "GET", "/actuator/health/readiness", "");
      ask(
          http,
          "POST",
          "/txn",
          "{\"then\":[{\"set\":\"" + path.substring(7) + "\",\"data\":\"t\"}]}");
    }
  }

  private void takeLock(int round) throws IOException {
    String lock = "/locks/rehearsal";
    String held = ask(http, "POST", lock, "{\"owner\":\"" + round + "\",\"ttl\":\"15s\"}");
    int token = held.indexOf(TOKEN);
    if (token >= 0) {
      int from = token + TOKEN.length();
      ask(http, "DELETE", lock, "", held.substring(from, held.indexOf('"', from)));
    }
  }

  private void useEtcd(int round) throws IOException {
    String key = Base64.getEncoder().encodeToString(("rehearsal" + round % 10).getBytes(UTF_8));
    ask(etcd, "POST", "/v3/kv/put", "{\"key\":\"" + key + "\",\"value\":\"" + key + "\"}");
    ask(etcd, "POST", "/v3/kv/range", "{\"key\":\"" + key + "\"}");
  }

  private static String ask(int port, String method, String path, String body) throws IOException {
    return ask(port, method, path, body, "");
  }

  /**
   * @param session its token; empty for none
   */
  private static String ask(int port, String method, String path, String body, String session)
      throws IOException {
    var connection =
        (HttpURLConnection) URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
    connection.setRequestMethod(method);
    connection.setConnectTimeout(10_000);
    connection.setReadTimeout(10_000);
    if (!session.isEmpty()) {
      connection.setRequestProperty("Quorate-Session", session);
    }
    if (!body.isEmpty()) {
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "application/json");
      connection.getOutputStream().write(body.getBytes(UTF_8));
    }
    boolean failed = connection.getResponseCode() >= 400;
    try (InputStream answer = failed ? connection.getErrorStream() : connection.getInputStream()) {
      return answer == null ? "" : new String(answer.readAllBytes(), UTF_8);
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

  private void speakZooKeeper() throws IOException {
    try (Socket socket = connect(zookeeper)) {
      var in = new DataInputStream(socket.getInputStream());
      var out = new DataOutputStream(socket.getOutputStream());
      exchange(in, out, Rehearsal::greet);
      byte[] path = "/rehearsal-zk".getBytes(UTF_8);
      exchange(in, out, frame -> create(frame, path));
      repeat(
          round -> {
            exchange(in, out, frame -> setData(frame, round, path));
            exchange(in, out, frame -> getData(frame, round, path));
          });
    }
  }

  /** Writes what stands in a frame behind its length. */
  private interface Content {
    void write(DataOutputStream frame) throws IOException;
  }

  private static void exchange(DataInputStream in, DataOutputStream out, Content content)
      throws IOException {
    var bytes = new ByteArrayOutputStream();
    content.write(new DataOutputStream(bytes));
    var whole = new ByteArrayOutputStream();
    new DataOutputStream(whole).writeInt(bytes.size());
    bytes.writeTo(whole);
    whole.writeTo(out);
    in.readNBytes(in.readInt());
  }

  private static void greet(DataOutputStream frame) throws IOException {
    frame.writeInt(0); // version of the protocol
    frame.writeLong(0); // newest zxid seen
    frame.writeInt(10_000); // timeout, ms
    frame.writeLong(0); // no session yet
    buffer(frame, new byte[16]);
    frame.writeBoolean(false); // not read-only
  }

  private static void create(DataOutputStream frame, byte[] path) throws IOException {
    frame.writeInt(0);
    frame.writeInt(CREATE);
    buffer(frame, path);
    buffer(frame, path);
    frame.writeInt(1); // entries of the access list
    frame.writeInt(ALL_PERMISSIONS);
    buffer(frame, "world".getBytes(UTF_8));
    buffer(frame, "anyone".getBytes(UTF_8));
    frame.writeInt(0); // flags
  }

  private static void setData(DataOutputStream frame, int round, byte[] path) throws IOException {
    frame.writeInt(round);
    frame.writeInt(SET_DATA);
    buffer(frame, path);
    buffer(frame, path);
    frame.writeInt(ANY_VERSION);
  }

  private static void getData(DataOutputStream frame, int round, byte[] path) throws IOException {
    frame.writeInt(round);
    frame.writeInt(GET_DATA);
    buffer(frame, path);
    frame.writeBoolean(false); // no watch
  }

  private static void buffer(DataOutputStream frame, byte[] content) throws IOException {
    frame.writeInt(content.length);
    frame.write(content);
  }
}
