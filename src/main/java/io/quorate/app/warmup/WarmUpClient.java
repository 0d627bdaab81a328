package io.quorate.app.warmup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.protocol.http.znode.WarmUpFilter;
import io.quorate.security.tls.ReloadingCredentials;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Sends requests to this member's {@link WarmUpFilter}. It uses plain sockets, because the JIT
 * compiler would spend as much time on an HTTP library as on the server. Not thread-safe.
 */
final class WarmUpClient implements Closeable {
  private static final int CONNECTIONS = 4;
  private static final int TIMEOUT_MS = 10_000;

  private final List<Socket> sockets = new ArrayList<>();
  private final byte[] buffer = new byte[2_048];
  private final List<byte[]> requests;

  WarmUpClient(String path) {
    String head = path + " HTTP/1.1\r\nHost: localhost\r\nAccept: */*\r\n";
    requests =
        List.of(
            ("GET " + head + "\r\n").getBytes(ISO_8859_1),
            ("PUT " + head + "Content-Length: 5\r\n\r\nvalue").getBytes(ISO_8859_1));
  }

  void connect(InetSocketAddress address, Optional<ReloadingCredentials> tls) throws IOException {
    for (int i = 0; i < CONNECTIONS; i++) {
      var socket = new Socket(Proxy.NO_PROXY);
      sockets.add(socket);
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MS);
      socket.connect(address, TIMEOUT_MS);
      if (tls.isPresent()) {
        sockets.set(i, tls.get().upgradeConnectionToSelf(socket));
      }
    }
  }

  /** Sends each request on each connection, and returns the number of responses. */
  int sendRequests() throws IOException {
    for (byte[] request : requests) {
      for (Socket socket : sockets) {
        socket.getOutputStream().write(request);
      }
      for (Socket socket : sockets) {
        readResponse(socket);
      }
    }
    return requests.size() * sockets.size();
  }

  private void readResponse(Socket socket) throws IOException {
    String response = "";
    while (!response.endsWith(WarmUpFilter.RESPONSE_END)) {
      int count =
          socket
              .getInputStream()
              .read(buffer, response.length(), buffer.length - response.length());
      if (count <= 0) {
        throw new EOFException("the response is incomplete");
      }
      response = new String(buffer, 0, response.length() + count, ISO_8859_1);
      int lineEnd = response.indexOf('\r');
      if (lineEnd >= 0 && !response.startsWith("HTTP/1.1 200")) {
        throw new IOException("unexpected response: " + response.substring(0, lineEnd));
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
