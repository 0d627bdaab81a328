package io.quorate.spring;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;

/**
 * Forwards loopback connections to a member, and simulates outages. Starts unavailable.
 * Thread-safe.
 */
final class TcpProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"));
  private final List<Socket> sockets = new ArrayList<>();
  private boolean available;

  TcpProxy(URI member) throws IOException {
    Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try {
                while (true) {
                  forward(listener.accept(), member);
                }
              } catch (IOException e) {
                // The proxy is closed.
              }
            });
  }

  String url() {
    return "http://127.0.0.1:" + listener.getLocalPort();
  }

  synchronized void resume() {
    available = true;
  }

  synchronized void disconnect() throws IOException {
    available = false;
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private synchronized void forward(Socket client, URI member) throws IOException {
    if (!available) {
      client.close();
      return;
    }
    sockets.add(client);
    var server = new Socket(member.getHost(), member.getPort());
    copy(client, server);
    copy(server, client);
  }

  private static void copy(Socket from, Socket to) {
    Thread.ofPlatform()
        .daemon()
        .start(
            () -> {
              try (from;
                  to) {
                from.getInputStream().transferTo(to.getOutputStream());
              } catch (IOException e) {
                // One side has disconnected.
              }
            });
  }

  @Override
  public void close() throws IOException {
    listener.close();
    disconnect();
  }
}
