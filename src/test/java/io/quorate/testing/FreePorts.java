package io.quorate.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Allocates ports for the members that tests start. The ports are below the ephemeral range, so an
 * outgoing connection cannot take one before its member binds it. Nor can another test JVM: each
 * reserves blocks of ports, by keeping the first port of a block bound until it exits. Thread-safe.
 */
public final class FreePorts {
  private static final int MIN_PORT = 10_300;
  private static final int MAX_PORT = 32_700;
  private static final int BLOCK_SIZE = 100;

  /** Keeps the sockets reachable; the GC would close them. */
  private static final List<ServerSocket> reservations = new ArrayList<>();

  private static int next = MIN_PORT;

  private FreePorts() {}

  public static synchronized int take() {
    while (next < MAX_PORT) {
      if (next % BLOCK_SIZE == 0) {
        next += tryReserve(next) ? 1 : BLOCK_SIZE;
      } else if (isFree(next++)) {
        return next - 1;
      }
    }
    throw new IllegalStateException("no free port");
  }

  private static boolean tryReserve(int port) {
    try {
      return reservations.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean isFree(int port) {
    try (var socket = new ServerSocket(port)) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
