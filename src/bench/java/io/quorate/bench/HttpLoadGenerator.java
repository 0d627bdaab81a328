package io.quorate.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Generates HTTP load on many keep-alive connections from a single thread, with one request in
 * flight per connection. Requests are pre-encoded and responses are parsed only for status and
 * length, which leaves the CPU to the servers.
 */
final class HttpLoadGenerator extends ThreadedLoad {
  private static final long GRACE_NANOS = 10_000_000_000L;

  private final Transport transport;
  private final List<Integer> ports;
  private final int connections;
  private final List<ByteBuffer> requests;
  private final List<Connection> opened = new ArrayList<>();

  /**
   * Assigns connections to the ports round-robin. Each request is picked at random from the list.
   */
  HttpLoadGenerator(
      Transport transport, List<Integer> ports, int connections, List<ByteBuffer> requests) {
    super(1);
    this.transport = transport;
    this.ports = ports;
    this.connections = connections;
    this.requests = requests;
  }

  static ByteBuffer request(String method, String target, String contentType, byte[] body) {
    byte[] head =
        "%s %s HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n"
            .formatted(method, target, contentType, body.length)
            .getBytes(StandardCharsets.US_ASCII);
    return ByteBuffer.allocateDirect(head.length + body.length).put(head).put(body).flip();
  }

  @Override
  public void close() {
    opened.forEach(connection -> connection.channel.close());
    opened.clear();
  }

  @Override
  public void connect() throws IOException {
    if (hasBeenIdle()) {
      close();
    }
    while (opened.size() < connections) {
      open(ports.get(opened.size() % ports.size()));
    }
  }

  @Override
  void run(int thread, MeasurementWindow window, LatencyRecorder recorder) throws IOException {
    var random = new SplittableRandom(connections);
    int openConnections = connections;
    try (var selector = Selector.open()) {
      for (Connection connection : opened) {
        connection.register(selector).send(requests, random);
      }
      while (openConnections > 0 && System.nanoTime() - window.endNanos() < GRACE_NANOS) {
        selector.select(100);
        for (SelectionKey key : selector.selectedKeys()) {
          var connection = (Connection) key.attachment();
          int status;
          try {
            status = connection.receive();
          } catch (IOException e) {
            recorder.recordFailure(System.nanoTime());
            key.cancel();
            connection.channel.close();
            opened.remove(connection);
            if (window.isOver(System.nanoTime())) {
              openConnections--;
            } else {
              open(connection.port).register(selector).send(requests, random);
            }
            continue;
          }
          if (status == 0) {
            continue;
          }
          long now = System.nanoTime();
          if (status / 100 == 2) {
            recorder.recordSuccess(connection.sentNanos, now);
          } else {
            recorder.recordFailure(now);
          }
          if (window.isOver(now)) {
            key.cancel();
            openConnections--;
          } else {
            connection.send(requests, random);
          }
        }
        selector.selectedKeys().clear();
      }
      if (openConnections > 0) {
        throw new IOException(
            openConnections + " connections had no response 10 s after the measurement ended");
      }
    }
  }

  private Connection open(int port) throws IOException {
    var connection = new Connection(transport.channel(port), port);
    opened.add(connection);
    return connection;
  }

  private static final class Connection {
    private final ClientChannel channel;
    private final int port;
    private final ByteBuffer response = ByteBuffer.allocate(16 * 1024);
    private long sentNanos;

    Connection(ClientChannel channel, int port) {
      this.channel = channel;
      this.port = port;
    }

    Connection register(Selector selector) throws IOException {
      channel.register(selector, this);
      return this;
    }

    void send(List<ByteBuffer> requests, SplittableRandom random) throws IOException {
      ByteBuffer request = requests.get(random.nextInt(requests.size())).duplicate();
      response.clear();
      sentNanos = System.nanoTime();
      channel.write(request);
    }

    /** Returns the status code of a complete response, or 0 if more bytes are needed. */
    int receive() throws IOException {
      channel.read(response);
      return HttpResponseParser.status(response.array(), response.position());
    }
  }
}
