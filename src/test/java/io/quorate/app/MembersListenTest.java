package io.quorate.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.ConfigValues;
import io.quorate.config.MemberConfiguration;
import io.quorate.server.Consistency;
import io.quorate.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code quorate.members-listen}, the bind address of the replication port. */
class MembersListenTest {
  @TempDir Path directory;

  /**
   * A majority needs both members, so neither serves a linearizable read until they are connected.
   */
  @Test
  void membersBehindProxiesFormCluster() throws Exception {
    int port1 = FreePorts.take();
    int port2 = FreePorts.take();
    try (var proxy1 = new Proxy(port1);
        var proxy2 = new Proxy(port2)) {
      String members = "1@%s,2@%s".formatted(proxy1.address(), proxy2.address());
      try (var first = start(1, members, port1);
          var second = start(2, members, port2)) {
        for (RunningMember member : new RunningMember[] {first, second}) {
          member
              .member()
              .server()
              .coordinator()
              .read(Consistency.LINEARIZABLE)
              .get(20, TimeUnit.SECONDS);
        }

        assertThat(proxy1.accepted).hasPositiveValue();
        assertThat(proxy2.accepted).hasPositiveValue();
      }
    }
  }

  private RunningMember start(int id, String members, int port) {
    return new RunningMember(
            MemberConfiguration.from(
                new ConfigValues(
                    Map.of(
                        "quorate.id",
                        String.valueOf(id),
                        "quorate.data-dir",
                        directory.resolve("m" + id).toString(),
                        "quorate.members",
                        members,
                        "quorate.members-listen",
                        "127.0.0.1:" + port,
                        "quorate.zookeeper.port",
                        "-1"))))
        .start();
  }

  /** Forwards TCP connections to a loopback port. */
  private static final class Proxy implements AutoCloseable {
    final AtomicInteger accepted = new AtomicInteger();
    private final ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final int target;

    Proxy(int target) throws IOException {
      this.target = target;
      Thread.ofVirtual().start(this::accept);
    }

    String address() {
      return "127.0.0.1:" + server.getLocalPort();
    }

    private void accept() {
      while (!server.isClosed()) {
        try {
          Socket inbound = server.accept();
          accepted.incrementAndGet();
          Thread.ofVirtual().start(() -> connect(inbound));
        } catch (IOException closed) {
          // The test is over.
        }
      }
    }

    private void connect(Socket inbound) {
      try (inbound;
          var outbound = new Socket(InetAddress.getLoopbackAddress(), target)) {
        Thread.ofVirtual().start(() -> forward(outbound, inbound));
        forward(inbound, outbound);
      } catch (IOException notYetListening) {
        // The connecting member retries.
      }
    }

    private static void forward(Socket from, Socket to) {
      try (to;
          InputStream in = from.getInputStream()) {
        in.transferTo(to.getOutputStream());
      } catch (IOException closed) {
        // One side closed the connection, which also ends the other direction.
      }
    }

    @Override
    public void close() throws IOException {
      server.close();
    }
  }
}
