package io.quorate.protocol.http.connection;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.WebServer;
import io.quorate.security.logging.RejectionLogCapture;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.OverloadState;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Waits;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.startup.Tomcat;
import org.apache.catalina.valves.ValveBase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LimitedHttpProtocolTest {
  private static final int MAX_CONNECTIONS = 20;

  @TempDir Path directory;

  /**
   * A fourth address is still served, and so are the first three once they close their connections.
   */
  @Test
  @Tag("campaign")
  void threeAddressesCannotExhaustConnections() throws IOException {
    try (var server =
        WebServer.start(WebServer.SETTINGS, "--server.tomcat.max-connections=" + MAX_CONNECTIONS)) {
      var idle = new ArrayList<Socket>();
      for (int lastOctet = 1; lastOctet <= 3; lastOctet++) {
        // Connect until the server closes the new connection.
        for (Socket next = connect(server, lastOctet);
            isOpen(next);
            next = connect(server, lastOctet)) {
          idle.add(next);
        }
      }
      // A slow acceptor may have closed some of them late. It accepts in order, so by now it has.
      for (Socket socket : List.copyOf(idle)) {
        if (!isOpen(socket, 1)) {
          idle.remove(socket);
          socket.close();
        }
      }
      assertThat(idle).hasSizeBetween(MAX_CONNECTIONS * 3 / 4, MAX_CONNECTIONS - 1);

      try (var other = connect(server, 4)) {
        other.getOutputStream().write("GET /znodes HTTP/1.0\r\n\r\n".getBytes("US-ASCII"));
        assertThat(read(other)).isEqualTo('H');
      }
      for (Socket socket : idle) {
        socket.close();
      }
      await()
          .ignoreExceptions()
          .untilAsserted(() -> assertThat(server.http().get("/znodes").status()).isEqualTo(200));
    }
  }

  @Test
  void rejectedConnectionIsLoggedWithReason() throws IOException {
    var idle = new ArrayList<Socket>();
    try (var server = WebServer.start(WebServer.SETTINGS, "--server.tomcat.max-connections=6");
        var log = new RejectionLogCapture()) {
      do {
        idle.add(connect(server, 7));
      } while (isOpen(idle.getLast()));

      assertThat(log.lines())
          .anySatisfy(
              line ->
                  assertThat(line)
                      .contains(
                          "client=127.0.0.7", "its share of the connection limit", "limit=6."));
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  @Test
  @Tag("campaign")
  void abandonedLongPollEndsWhileConnectionsAreScarce() throws IOException {
    try (var server =
        WebServer.start(WebServer.SETTINGS, "--server.tomcat.max-connections=" + MAX_CONNECTIONS)) {
      var idle = new ArrayList<Socket>();
      for (int lastOctet = 2; idle.size() <= MAX_CONNECTIONS * 3 / 4; lastOctet++) {
        idle.add(connect(server, lastOctet));
        idle.add(connect(server, lastOctet));
      }

      try (var poll = connect(server, 1)) {
        String request =
            "GET /znodes/polled HTTP/1.0\r\nIf-None-Match: \"0x0\"\r\nPrefer: wait=60\r\n\r\n";
        poll.getOutputStream().write(request.getBytes("US-ASCII"));
        await().until(() -> server.bean(LongPoll.class).waitingCount() == 1);
        poll.shutdownOutput();

        assertThat(read(poll)).as("the response, within 20 s").isEqualTo('H');
      }
      for (Socket socket : idle) {
        socket.close();
      }
    }
  }

  /** There are no events whose delivery would reveal the disconnect. */
  @Test
  void disconnectedStreamClosesSoonWhenConnectionsAreScarce() throws IOException {
    try (var server =
        WebServer.start(WebServer.SETTINGS, "--server.tomcat.max-connections=" + MAX_CONNECTIONS)) {
      // Load can spoil an attempt, but cannot make the next bookmark, after 10 s, come earlier.
      await().until(() -> timeToDetectDisconnect(server), time -> time.toSeconds() < 5);
    }
  }

  private static Duration timeToDetectDisconnect(WebServer server) throws IOException {
    try (var stream = connect(server, 1)) {
      stream.getOutputStream().write("GET /watch HTTP/1.0\r\n\r\n".getBytes("US-ASCII"));
      assertThat(read(stream)).isEqualTo('H');
      await().until(() -> server.member.watches().count() == 1);
    }
    var idle = new ArrayList<Socket>();
    for (int lastOctet = 2; idle.size() <= MAX_CONNECTIONS * 3 / 4; lastOctet++) {
      idle.add(connect(server, lastOctet));
      idle.add(connect(server, lastOctet));
    }

    long startNanos = System.nanoTime();
    await().until(() -> server.member.watches().count() == 0);
    Duration time = Duration.ofNanos(System.nanoTime() - startNanos);

    for (Socket socket : idle) {
      socket.close();
    }
    return time;
  }

  /** After a burst, Tomcat discards the requests that exceed its cache. */
  @Test
  @Tag("campaign")
  void idleConnectionDoesNotRetainItsLastRequest() throws Exception {
    var request = new CompletableFuture<WeakReference<Object>>();
    var http = new LimitedHttpProtocol();
    http.setProcessorCache(0);
    http.setKeepAliveTimeout(-1);
    var connector = new Connector(http);
    connector.setPort(0);
    var tomcat = new Tomcat();
    tomcat.setConnector(connector);
    tomcat.setBaseDir(directory.toString());
    tomcat
        .getEngine()
        .getPipeline()
        .addValve(
            new ValveBase() {
              @Override
              public void invoke(Request received, Response response) {
                request.complete(new WeakReference<>(received));
              }
            });
    tomcat.addContext("", null);
    tomcat.start();
    try (var idle = new Socket("127.0.0.1", connector.getLocalPort())) {
      idle.getOutputStream()
          .write("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes("US-ASCII"));
      assertThat(read(idle)).isEqualTo('H');

      await()
          .pollInterval(Waits.SLOW_POLL)
          .until(
              () -> {
                System.gc();
                return request.join().get() == null;
              });

      assertThat(http.getConnectionCount()).isEqualTo(2); // the acceptor counts ahead
    } finally {
      tomcat.stop();
      tomcat.destroy();
    }
  }

  /** Tomcat's poller checks the read timeout of the sockets that it watches once per second. */
  @Test
  @Tag("campaign")
  void requestAfterAResumedOneOutlastsTheReadTimeout() throws Exception {
    var http = new LimitedHttpProtocol();
    http.setKeepAliveTimeout(-1);
    http.setConnectionTimeout(-1);
    http.setDisableUploadTimeout(false);
    http.setConnectionUploadTimeout(1_000);
    var connector = new Connector(http);
    connector.setPort(0);
    var tomcat = new Tomcat();
    tomcat.setConnector(connector);
    tomcat.setBaseDir(directory.toString());
    tomcat.getEngine().getPipeline().addValve(new DisconnectedClientValve());
    tomcat
        .getEngine()
        .getPipeline()
        .addValve(
            new ValveBase() {
              @Override
              public void invoke(Request request, Response response) {
                if (request.getHeader("Prefer") == null) {
                  RequestThread.sleep(2_500);
                } else if (!ParkedRequest.isResumed(ApiRequest.of(request))) {
                  requireNonNull(
                          requireNonNull(HttpProcessor.of(ApiRequest.of(request))).park(true))
                      .wake();
                }
              }
            });
    tomcat.addContext("", null);
    tomcat.start();
    try (var client = new Socket("127.0.0.1", connector.getLocalPort())) {
      var in = new BufferedReader(new InputStreamReader(client.getInputStream(), "US-ASCII"));
      String start = "GET / HTTP/1.1\r\nHost: localhost\r\n";
      client
          .getOutputStream()
          .write((start + "Prefer: wait=60\r\n\r\n" + start + "\r\n").getBytes("US-ASCII"));
      assertThat(in.lines().takeWhile(line -> !line.isEmpty())).startsWith("HTTP/1.1 200 ");
      for (int i = 0; i < 2; i++) {
        if (i > 0) {
          client.getOutputStream().write((start + "\r\n").getBytes("US-ASCII"));
        }
        assertThat(in.lines().takeWhile(line -> !line.isEmpty())).startsWith("HTTP/1.1 200 ");
      }
    } finally {
      tomcat.stop();
      tomcat.destroy();
    }
  }

  @Test
  void incompleteRequestHeadersTimeOut() throws Exception {
    var http = new LimitedHttpProtocol();
    http.setKeepAliveTimeout(300);
    var connector = new Connector(http);
    connector.setPort(0);
    var tomcat = new Tomcat();
    tomcat.setConnector(connector);
    tomcat.setBaseDir(directory.toString());
    tomcat.start();
    try (var stalled = new Socket("127.0.0.1", connector.getLocalPort());
        var slow = new Socket("127.0.0.1", connector.getLocalPort())) {
      stalled.getOutputStream().write("GET / HTTP/1.1\r\nX: ".getBytes("US-ASCII"));
      slow.getOutputStream().write("GET / HTTP/1.1\r\nX: ".getBytes("US-ASCII"));

      await()
          .until(
              () -> {
                slow.getOutputStream().write('x');
                return !isOpen(slow);
              });
      assertThat(read(stalled)).isNegative();
    } finally {
      tomcat.stop();
      tomcat.destroy();
    }
  }

  @Test
  void slowHeadersDoNotLockOutOtherClients() throws Exception {
    Prerequisite.LINUX.assume(); // elsewhere, only 127.0.0.1 is configured
    var http = new LimitedHttpProtocol();
    http.setOverloadPolicy(
        new ClientMemory(8 << 20), new OverloadState(() -> 0)); // fits about 20 requests

    var connector = new Connector(http);
    connector.setPort(0);
    var tomcat = new Tomcat();
    tomcat.setConnector(connector);
    tomcat.setBaseDir(directory.toString());
    tomcat.getHost(); // without applications, so it responds with 404
    tomcat.start();
    var sockets = new ArrayList<Socket>();
    try {
      for (int lastOctet = 1; lastOctet <= 40; lastOctet++) {
        InetAddress from = InetAddress.getByName("127.0.0." + lastOctet);
        sockets.add(
            new Socket(InetAddress.getByName("127.0.0.1"), connector.getLocalPort(), from, 0));
      }
      await().until(() -> http.getConnectionCount() == 41); // the acceptor counts ahead
      for (int i = 1; i < 40; i++) {
        sockets.get(i).getOutputStream().write("GET / HTTP/1.1\r\nX: ".getBytes("US-ASCII"));
        long sent = i;
        await()
            .pollInterval(Duration.ofMillis(5))
            .until(() -> http.requestCount() + 41 - http.getConnectionCount() == sent);
      }
      assertThat(read(sockets.get(1))).as("the slowest client").isNegative();

      Socket other = sockets.getFirst();
      other.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes("US-ASCII"));

      assertThat(new String(other.getInputStream().readAllBytes(), "US-ASCII"))
          .startsWith("HTTP/1.1 404");
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
      tomcat.stop();
      tomcat.destroy();
    }
  }

  private static Socket connect(WebServer server, int lastOctet) throws IOException {
    Prerequisite.LINUX.assume(); // elsewhere, only 127.0.0.1 is configured
    InetAddress address = InetAddress.getByName("127.0.0." + lastOctet);
    return new Socket(InetAddress.getByName("127.0.0.1"), server.port, address, 0);
  }

  private static boolean isOpen(Socket socket) throws IOException {
    return isOpen(socket, 100);
  }

  private static boolean isOpen(Socket socket, int waitMs) throws IOException {
    socket.setSoTimeout(waitMs);
    try {
      socket.getInputStream().readAllBytes(); // a rejection
      return false;
    } catch (SocketTimeoutException e) {
      return true;
    } catch (SocketException e) {
      return false;
    }
  }

  private static int read(Socket socket) throws IOException {
    socket.setSoTimeout(20_000);
    try {
      return socket.getInputStream().read();
    } catch (SocketException e) {
      return -1;
    }
  }
}
