package io.quorate.testing;

import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import org.awaitility.core.ConditionTimeoutException;
import org.awaitility.core.TerminalFailureException;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketAlreadyOwnedByYouException;

/**
 * An S3Mock or MinIO server with one bucket, in a child process. Clients connect through a TCP
 * proxy, which can simulate an outage.
 */
public final class ObjectStoreServer implements AutoCloseable {
  public static final String BUCKET = "backups";
  private static final String REGION = "eu-central-1";
  private static final String ACCESS_KEY = "somebody";
  private static final String SECRET_KEY = "test-secret";

  private final int port = MemberProcess.freePort();
  private final ServerSocket proxySocket =
      new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Set<Socket> connections = ConcurrentHashMap.newKeySet();
  private final Process process;
  private volatile boolean isUnavailable;

  private ObjectStoreServer(Path directory, IntFunction<ProcessBuilder> command)
      throws IOException {
    process =
        command
            .apply(port)
            .redirectErrorStream(true)
            .redirectOutput(output(directory).toFile())
            .start();
    Thread.ofVirtual().start(this::accept);
  }

  /** Starts S3Mock, with the objects in {@code directory}, and waits until it responds. */
  public static ObjectStoreServer startMock(Path directory)
      throws IOException, InterruptedException {
    String jar =
        Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> Path.of(entry).getFileName().toString().startsWith("s3mock"))
            .findFirst()
            .orElseThrow();
    return start(
        directory,
        port ->
            new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-jar",
                jar,
                "--server.port=0",
                "--server.address=127.0.0.1",
                "--http.port=" + port,
                "--spring.main.lazy-initialization=true",
                "--com.adobe.testing.s3mock.store.root=" + directory));
  }

  /** Like {@link #startMock}, for {@link Prerequisite#MINIO}. */
  public static ObjectStoreServer startMinio(Path directory)
      throws IOException, InterruptedException {
    return start(
        directory,
        port -> {
          var minio =
              new ProcessBuilder(
                  "minio",
                  "server",
                  "--quiet",
                  "--address=127.0.0.1:" + port,
                  directory.toString());
          minio.environment().keySet().retainAll(Set.of("PATH"));
          minio
              .environment()
              .putAll(
                  Map.of(
                      "HOME",
                      directory.resolveSibling("minio-home").toString(),
                      "MINIO_ROOT_USER",
                      ACCESS_KEY,
                      "MINIO_ROOT_PASSWORD",
                      SECRET_KEY,
                      "MINIO_UPDATE",
                      "off", // no request beyond loopback
                      "MINIO_BROWSER",
                      "off"));
          return minio;
        });
  }

  private static Path output(Path directory) {
    return directory.resolveSibling("object-store.out");
  }

  private static ObjectStoreServer start(Path directory, IntFunction<ProcessBuilder> command)
      throws IOException, InterruptedException {
    var store = new ObjectStoreServer(Files.createDirectories(directory), command);
    try {
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Waits.SLOW_POLL)
          .failFast(() -> !store.process.isAlive())
          .until(store::createBucket);
    } catch (ConditionTimeoutException | TerminalFailureException e) {
      store.close();
      throw new IllegalStateException(Files.readString(output(directory)), e);
    }
    return store;
  }

  private boolean createBucket() {
    try (S3Client client =
        S3Client.builder()
            .endpointOverride(URI.create(address()))
            .forcePathStyle(true)
            .region(Region.of(REGION))
            .credentialsProvider(() -> AwsBasicCredentials.create(ACCESS_KEY, SECRET_KEY))
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .build()) {
      client.createBucket(request -> request.bucket(BUCKET));
      return true;
    } catch (BucketAlreadyOwnedByYouException responseWasLost) {
      return true;
    } catch (SdkException notReady) {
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
        "AWS_REGION", REGION,
        "AWS_ACCESS_KEY_ID", ACCESS_KEY,
        "AWS_SECRET_ACCESS_KEY", SECRET_KEY);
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
