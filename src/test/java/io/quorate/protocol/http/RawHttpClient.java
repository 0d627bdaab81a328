package io.quorate.protocol.http;

import io.quorate.protocol.http.exchange.Json;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * An HTTP client over a plain socket that sends the request target verbatim, without normalizing or
 * encoding it.
 */
public final class RawHttpClient {
  /** The first OpenAPI description is slow on a busy machine. */
  private static final int TIMEOUT_MS = 90_000;

  /** So many requests fit in the socket buffers while no response is read. */
  private static final int MAX_PIPELINED = 100;

  private final int port;
  private final SocketFactory sockets;
  private final List<String> headers = new ArrayList<>();

  public RawHttpClient(int port) {
    this(port, SocketFactory.getDefault());
  }

  RawHttpClient(int port, SocketFactory sockets) {
    this.port = port;
    this.sockets = sockets;
  }

  public RawHttpClient with(String name, String value) {
    headers.add(name + ": " + value);
    return this;
  }

  public RawHttpClient as(String userAndPassword) {
    return with(
        "Authorization",
        "Basic "
            + Base64.getEncoder().encodeToString(userAndPassword.getBytes(StandardCharsets.UTF_8)));
  }

  public RawResponse get(String target) {
    return send("GET", target, null);
  }

  public RawResponse head(String target) {
    return send("HEAD", target, null);
  }

  public RawResponse put(String target, String body) {
    return send("PUT", target, body.getBytes(StandardCharsets.UTF_8));
  }

  public RawResponse post(String target, String body) {
    return send("POST", target, body.getBytes(StandardCharsets.UTF_8));
  }

  public RawResponse delete(String target) {
    return send("DELETE", target, null);
  }

  /** Sends one request on a new connection. */
  public RawResponse send(String method, String target, byte @Nullable [] body) {
    try (var socket = sockets.createSocket("localhost", port)) {
      socket.setSoTimeout(TIMEOUT_MS);
      write(socket, method, target, body);
      return RawResponse.read(
          new BufferedInputStream(socket.getInputStream()), method.equals("HEAD"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Pipelines GET requests, which costs far less than a connection for each. */
  public List<RawResponse> getAll(List<String> targets) {
    var responses = new ArrayList<RawResponse>();
    while (responses.size() < targets.size()) {
      int end = Math.min(responses.size() + MAX_PIPELINED, targets.size());
      responses.addAll(pipeline(targets.subList(responses.size(), end)));
    }
    return responses;
  }

  /** Returns the responses up to the first that closes the connection, as a 400 does. */
  private List<RawResponse> pipeline(List<String> targets) {
    var requests = new ByteArrayOutputStream();
    targets.forEach(target -> requests.writeBytes(encode("GET", target, null, "keep-alive")));
    try (var socket = sockets.createSocket("localhost", port)) {
      socket.setSoTimeout(TIMEOUT_MS);
      requests.writeTo(socket.getOutputStream());
      var in = new BufferedInputStream(socket.getInputStream());
      var responses = new ArrayList<RawResponse>();
      do {
        responses.add(RawResponse.read(in, /* head= */ false, /* staysOpen= */ true));
      } while (responses.size() < targets.size()
          && !responses.getLast().header("Connection").equals("close"));
      return responses;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends the only request of a connection, and leaves the response to the caller. */
  public void write(Socket socket, String method, String target, byte @Nullable [] body)
      throws IOException {
    socket.getOutputStream().write(encode(method, target, body, "close"));
    socket.getOutputStream().flush();
  }

  private byte[] encode(String method, String target, byte @Nullable [] body, String connection) {
    var head = new StringBuilder(method + " " + target + " HTTP/1.1\r\nHost: localhost\r\n");
    headers.forEach(header -> head.append(header).append("\r\n"));
    if (body != null && headers.stream().noneMatch(h -> h.startsWith("Transfer-Encoding"))) {
      head.append("Content-Length: ").append(body.length).append("\r\n");
    }
    head.append("Connection: ").append(connection).append("\r\n\r\n");
    var out = new ByteArrayOutputStream();
    out.writeBytes(head.toString().getBytes(StandardCharsets.ISO_8859_1));
    if (body != null) {
      out.writeBytes(body);
    }
    return out.toByteArray();
  }

  /** An HTTP response. Header names are case-insensitive. */
  public record RawResponse(int status, Map<String, String> headers, byte[] body) {
    public static RawResponse read(InputStream in, boolean head) throws IOException {
      return read(in, head, /* staysOpen= */ false);
    }

    private static RawResponse read(InputStream in, boolean head, boolean staysOpen)
        throws IOException {
      String statusLine = readLine(in);
      int status = Integer.parseInt(statusLine.split(" ")[1]);
      var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
      for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
        int colon = line.indexOf(':');
        headers.merge(
            line.substring(0, colon), line.substring(colon + 1).trim(), (a, b) -> a + ", " + b);
      }
      byte[] body;
      if (head || status == 101 || status == 204 || status == 304) {
        body = new byte[0];
      } else if ("chunked".equalsIgnoreCase(headers.get("Transfer-Encoding"))) {
        var chunks = new ByteArrayOutputStream();
        for (int size = readChunkSize(in); size > 0; size = readChunkSize(in)) {
          chunks.writeBytes(in.readNBytes(size));
          readLine(in);
        }
        if (staysOpen) {
          readLine(in); // ends the empty trailer
        }
        body = chunks.toByteArray();
      } else if (staysOpen) {
        body =
            in.readNBytes(Integer.parseInt(Objects.requireNonNull(headers.get("Content-Length"))));
      } else {
        body = in.readAllBytes();
      }
      return new RawResponse(status, headers, body);
    }

    private static int readChunkSize(InputStream in) throws IOException {
      return Integer.parseInt(readLine(in).trim(), 16);
    }

    public static String readLine(InputStream in) throws IOException {
      var bytes = new ByteArrayOutputStream();
      for (int b = in.read(); b >= 0 && b != '\n'; b = in.read()) {
        if (b != '\r') {
          bytes.write(b);
        }
      }
      return bytes.toString(StandardCharsets.UTF_8);
    }

    public String text() {
      return new String(body, StandardCharsets.UTF_8);
    }

    public String header(String name) {
      String value = headers.get(name);
      return value == null ? "" : value;
    }

    public boolean has(String name) {
      return headers.containsKey(name);
    }

    public JsonNode json() {
      return Json.MAPPER.readTree(body);
    }

    public String code() {
      return json().path("code").asString("");
    }

    public String outcome() {
      return json().path("outcome").asString("");
    }

    @Override
    public String toString() {
      return status + " " + headers + " " + text();
    }
  }
}
