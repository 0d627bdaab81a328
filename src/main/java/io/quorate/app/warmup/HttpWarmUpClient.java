package io.quorate.app.warmup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.protocol.http.znode.WarmUpFilter;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.util.List;

/** Sends requests to this member's {@link WarmUpFilter}. */
final class HttpWarmUpClient extends WarmUpClient {
  private final byte[] buffer = new byte[2_048];
  private final List<byte[]> requests;

  HttpWarmUpClient(String path) {
    super("http/1.1");
    String head = path + " HTTP/1.1\r\nHost: localhost\r\nAccept: */*\r\n";
    requests =
        List.of(
            ("GET " + head + "\r\n").getBytes(ISO_8859_1),
            ("PUT " + head + "Content-Length: 5\r\n\r\nvalue").getBytes(ISO_8859_1));
  }

  @Override
  int sendRequests() throws IOException {
    int responses = 0;
    for (byte[] request : requests) {
      responses += exchange(request);
    }
    return responses;
  }

  @Override
  void readResponse(Socket socket) throws IOException {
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
}
