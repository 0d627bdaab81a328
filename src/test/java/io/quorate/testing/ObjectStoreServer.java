package io.quorate.testing;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;

/**
 * An S3Mock server with one bucket, in a child process. Clients connect through a TCP proxy, which
 * can simulate an outage.
 */
public final class ObjectStoreServer implements AutoCloseable {
  public static final String BUCKET = "backups";

  private final int port = MemberProcess.freePort();
  private final ServerSocket proxySocket =
      new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
  private final Process process;
  private volatile boolean isUnavailable;

  private ObjectStoreServer(Path directory) throws IOException {
    String jar =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> Path.of(entry).getFileName().toString().startsWith("s3mock"))
            .findFirst()
            .orElseThrow();
    process =
        new ProcessBuilder(
                List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx256m",
                    "-XX:TieredStopAtLevel=1",
                    "-jar",
                    jar,
                    "--server.port=0",
                    "--server.address=127.0.0.1",
                    "--http.port=" + port,
                    "--spring.main.lazy-initialization=true",
                    "--com.adobe.testing.s3mock.store.root=" + directory,
                    "--com.adobe.testing.s3mock.store.initialBuckets=" + BUCKET))
            .redirectErrorStream(true)
            .redirectOutput(output(directory).toFile())
            .start();
    Thread.ofVirtual().start(this::accept);
  }

  private static Path output(Path directory) {
    return directory.resolveSibling("object-store.out");
  }

  /**
   * Starts the server and waits until it responds.
   *
   * @param directory where the objects are stored
   */
  public static ObjectStoreServer start(Path directory) throws IOException, InterruptedException {
    var store = new ObjectStoreServer(Files.createDirectories(directory));
    try {
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Waits.SLOW_POLL)
          .failFast(() -> !store.process.isAlive())
          .until(store::isResponding);
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      store.close();
      throw new IllegalStateException(Files.readString(output(directory)), e);
    }
    return store;
  }

  private boolean isResponding() throws InterruptedException {
    var list =
        HttpRequest.newBuilder(URI.create(address() + "/" + BUCKET))
            .timeout(Duration.ofSeconds(10))
            .build();
    try (var client = HttpClient.newHttpClient()) {
      return client.send(list, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
    } catch (IOException e) {
      return false;
    }
  }

  private void accept() {
    while (!proxySocket.isClosed()) {
      try {
        proxy(proxySocket.accept());
      } catch (IOException e) {
        // The proxy socket was closed at the end of the test.
      }
    }
  }

  /** Proxies a connection. Closes it during an outage, or if the server is not listening yet. */
  private void proxy(Socket from) throws IOException {
    connections.add(from);
    try {
      if (isUnavailable) {
        throw new IOException("simulated outage");
      }
      Socket to = new Socket("127.0.0.1", port);
      connections.add(to);
      Thread.ofVirtual().start(() -> pump(from, to));
      Thread.ofVirtual().start(() -> pump(to, from));
    } catch (IOException e) {
      from.close();
    }
  }

  private static void pump(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException e) {
      // Closing both sockets also stops the other direction.
    }
  }

  public String address() {
    return "http://127.0.0.1:" + proxySocket.getLocalPort();
  }

  /** Returns the environment variables that point an S3 client at this server. */
  public Map<String, String> environment() {
    return Map.of(
        "AWS_ENDPOINT_URL_S3", address(),
        "AWS_REGION", "eu-central-1",
        "AWS_ACCESS_KEY_ID", "somebody",
        "AWS_SECRET_ACCESS_KEY", "secret");
  }

  /** Closes all open connections, and every new one until {@link #endOutage}. */
  public void startOutage() throws IOException {
    isUnavailable = true;
    for (Socket connection : connections) {
      connection.close();
    }
    connections.clear();
  }

  public void endOutage() {
    isUnavailable = false;
  }

  @Override
  public void close() throws IOException, InterruptedException {
    proxySocket.close();
    process.destroyForcibly().waitFor();
  }
}
