package io.quorate.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.client.internal.transport.Address;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A TCP server on loopback that runs a test's script for each connection, and then closes it. */
public final class ScriptedServer implements AutoCloseable {
  public static final String OK = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";

  /** Responds to every request with {@link #OK}. */
  public static final Script RESPONSIVE =
      peer -> {
        while (true) {
          peer.readRequest();
          peer.write(OK);
        }
      };

  /** Neither reads nor writes. */
  public static final Script FROZEN = peer -> Thread.sleep(Long.MAX_VALUE);

  private static final Pattern CONTENT_LENGTH = Pattern.compile("Content-Length: (\\d+)");

  public final List<Peer> peers = new CopyOnWriteArrayList<>();
  public final List<String> heads = new CopyOnWriteArrayList<>();

  private final ServerSocket listener;
  private final List<Thread> threads = new CopyOnWriteArrayList<>();

  public interface Script {
    void run(Peer peer) throws IOException, InterruptedException;
  }

  /** The server's end of a connection. */
  public final class Peer {
    public final Socket socket;

    /** Whether the script has ended and the socket is closed. */
    public volatile boolean isClosed;

    private Peer(Socket socket) {
      this.socket = socket;
    }

    public String readHead() throws IOException {
      var head = new StringBuilder();
      while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
        int next = socket.getInputStream().read();
        if (next < 0) {
          throw new EOFException();
        }
        head.append((char) next);
      }
      heads.add(head.toString());
      return head.toString();
    }

    /** Returns the body. */
    public byte[] readRequest() throws IOException {
      return readBody(readHead());
    }

    public byte[] readBody(String head) throws IOException {
      Matcher length = CONTENT_LENGTH.matcher(head);
      return read(length.find() ? Integer.parseInt(length.group(1)) : 0);
    }

    public byte[] read(int size) throws IOException {
      return socket.getInputStream().readNBytes(size);
    }

    public void write(String text) throws IOException {
      socket.getOutputStream().write(text.getBytes(ISO_8859_1));
    }

    /** Acts as a tunnel to another server, until the client closes the connection. */
    public void relayTo(ScriptedServer target) throws IOException {
      try (var upstream = new Socket(Proxy.NO_PROXY)) {
        upstream.connect(target.listener.getLocalSocketAddress());
        start(() -> upstream.getInputStream().transferTo(socket.getOutputStream()));
        socket.getInputStream().transferTo(upstream.getOutputStream());
      }
    }
  }

  private interface Task {
    void run() throws IOException, InterruptedException;
  }

  public ScriptedServer(Script script) throws IOException {
    this(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()), script);
  }

  public ScriptedServer(ServerSocket listener, Script script) {
    this.listener = listener;
    start(
        () -> {
          while (true) {
            var peer = new Peer(listener.accept());
            peers.add(peer);
            start(() -> serve(peer, script));
          }
        });
  }

  /** Returns a script that sends one response, and closes the connection. */
  public static Script respondingOnce(String response) {
    return peer -> {
      peer.readRequest();
      peer.write(response);
    };
  }

  public int port() {
    return listener.getLocalPort();
  }

  public InetSocketAddress socketAddress() {
    return InetSocketAddress.createUnresolved("localhost", port());
  }

  public Address address() {
    return address("http://127.0.0.1");
  }

  public Address address(String schemeAndHost) {
    return Address.parse(schemeAndHost + ":" + port()).findFirst().orElseThrow();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    threads.forEach(Thread::interrupt); // which closes a virtual thread's socket
  }

  private static void serve(Peer peer, Script script) throws IOException, InterruptedException {
    try (Socket socket = peer.socket) {
      socket.setTcpNoDelay(true);
      script.run(peer);
    } finally {
      peer.isClosed = true;
    }
  }

  private void start(Task task) {
    Runnable quietTask =
        () -> {
          try {
            task.run();
          } catch (IOException | InterruptedException e) {
            // The client or the test has closed the connection.
          }
        };
    threads.add(Thread.startVirtualThread(quietTask));
  }
}
