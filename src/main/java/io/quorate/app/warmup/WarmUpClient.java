package io.quorate.app.warmup;

import io.quorate.security.tls.ReloadingCredentials;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Sends requests to this member's own ports. It uses plain sockets, because the JIT compiler would
 * spend as much time on a complete HTTP client as on the server. Not thread-safe.
 */
abstract class WarmUpClient implements Closeable {
  private static final int CONNECTIONS = 4;
  private static final int TIMEOUT_MS = 10_000;

  private final List<Socket> sockets = new ArrayList<>();
  private final String alpnProtocol;

  WarmUpClient(String alpnProtocol) {
    this.alpnProtocol = alpnProtocol;
  }

  final void connect(InetSocketAddress address, Optional<ReloadingCredentials> tls)
      throws IOException {
    for (int i = 0; i < CONNECTIONS; i++) {
      var socket = new Socket(Proxy.NO_PROXY);
      sockets.add(socket);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MS);
      socket.connect(address, TIMEOUT_MS);
      if (tls.isPresent()) {
        sockets.set(i, tls.get().upgradeConnectionToSelf(socket, alpnProtocol));
      }
    }
  }

  /** Sends one round of requests, and returns the number of responses. */
  abstract int sendRequests() throws IOException;

  abstract void readResponse(Socket socket) throws IOException;

  /** Sends the request and reads the response on each connection, and returns their number. */
  final int exchange(byte[] request) throws IOException {
    for (Socket socket : sockets) {
      socket.getOutputStream().write(request);
    }
    for (Socket socket : sockets) {
      readResponse(socket);
    }
    return sockets.size();
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
