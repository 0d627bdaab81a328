package io.quorate.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A blocking keep-alive HTTP connection. Not thread-safe. */
final class HttpConnection {
  final ClientChannel channel;

  private final ByteBuffer in = ByteBuffer.allocate(17 * 1024);

  HttpConnection(Transport transport, int port) throws IOException {
    channel = transport.channel(port);
  }

  /** Returns the whole response, and throws unless it is a success. Each header ends with CRLF. */
  String send(String methodAndTarget, String headers, String body) throws IOException {
    String request =
        methodAndTarget
            + " HTTP/1.1\r\nHost: 127.0.0.1\r\n"
            + headers
            + "Content-Length: "
            + body.length()
            + "\r\n\r\n"
            + body;
    channel.write(ByteBuffer.wrap(request.getBytes(US_ASCII)));
    in.clear();
    int status = 0;
    while (status == 0) {
      channel.read(in);
      status = HttpResponseParser.status(in.array(), in.position());
    }
    var response = new String(in.array(), 0, in.position(), US_ASCII);
    if (status >= 300) {
      throw new IOException(methodAndTarget + " failed: " + response);
    }
    return response;
  }
}
