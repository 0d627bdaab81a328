package io.quorate.protocol.etcd;

import io.quorate.server.Localhost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The listening sockets of the etcd port, bound before an {@link EtcdServer} starts to accept from
 * them. Until then, new connections wait in the kernel's accept backlog.
 */
public final class BoundPort implements AutoCloseable {
  /**
   * Short, because a gRPC client's handshake has a deadline. In a long queue, every connection
   * would be accepted only after its client has given up. The kernel ignores further SYNs, and TCP
   * retransmits them.
   */
  static final int BACKLOG = 128;

  private final List<ServerSocketChannel> sockets = new ArrayList<>();

  private BoundPort() {}

  /**
   * Binds the listening sockets.
   *
   * @param port 0 for any free port
   * @throws IOException if the port is in use
   */
  public static BoundPort bind(InetAddress address, int port) throws IOException {
    var bound = new BoundPort();
    try {
      bound.bindSocket(address, port);
    } catch (IOException e) {
      bound.close();
      throw e;
    }
    Optional<InetAddress> otherLoopback = Localhost.additionalBindAddress(address);
    if (otherLoopback.isPresent()) {
      try {
        bound.bindSocket(otherLoopback.get(), bound.port());
      } catch (IOException e) {
        Localhost.warnIpv6BindFailed(bound.port(), e);
      }
    }
    return bound;
  }

  private void bindSocket(InetAddress address, int port) throws IOException {
    ServerSocketChannel socket = ServerSocketChannel.open();
    try {
      socket.bind(new InetSocketAddress(address, port), BACKLOG);
      socket.configureBlocking(false);
      sockets.add(socket);
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  public int port() {
    return sockets.getFirst().socket().getLocalPort();
  }

  List<ServerSocketChannel> sockets() {
    return List.copyOf(sockets);
  }

  /** May be called from any thread. */
  @Override
  public void close() throws IOException {
    for (ServerSocketChannel socket : sockets) {
      socket.close();
    }
  }
}
