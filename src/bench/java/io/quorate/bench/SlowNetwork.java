package io.quorate.bench;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adds latency between members by routing the packets of {@link BenchCluster}'s peer ports through
 * {@code tools/lib/slow-link.c}.
 *
 * <p>Unlike a TCP proxy, a route can be added and removed under open connections. The same warm
 * cluster therefore runs with latency and over plain loopback. Requires a private network
 * namespace. Not thread-safe.
 */
final class SlowNetwork {
  private static final String DEVICE = "slow0";
  private static final String TABLE = "100";
  private static final int PROBE_PORT = BenchCluster.MIN_PEER_PORT + 1; // members use odd ports
  private static final int PROBES = 21;

  private final Path program;
  private @Nullable Process link;

  SlowNetwork(Path home) throws IOException, InterruptedException {
    this.program = home.resolve("target/native/slow-link");
    String namespace = Files.readSymbolicLink(Path.of("/proc/self/ns/net")).toString();
    if (namespace.equals(System.getProperty("bench.host.network", namespace))) {
      throw new IllegalStateException(
          "not in a private network namespace; start the profiles with tools/bench");
    }
    ip("link set lo up");
    // By default the table of local addresses precedes every rule.
    ip("rule add priority 200 lookup local");
    ip("rule del priority 0");
    for (String end : List.of("sport", "dport")) {
      ip(
          "rule add priority 100 iif lo ipproto tcp %s %d-%d lookup %s"
              .formatted(end, BenchCluster.MIN_PEER_PORT, BenchCluster.MAX_PEER_PORT, TABLE));
    }
  }

  /** Replaces the added latency. Packets in flight are lost, and TCP retransmits them. */
  void setRoundTrip(Duration roundTrip) throws IOException, InterruptedException {
    if (link != null) {
      link.destroy(); // removes the device and its route
      link.waitFor();
      link = null;
    }
    if (roundTrip.isZero()) {
      return;
    }
    link =
        new ProcessBuilder(program.toString(), DEVICE, Long.toString(roundTrip.toNanos() / 2_000))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    if (link.inputReader().readLine() == null) {
      throw new IllegalStateException("slow-link could not create a TUN device");
    }
    Path settings = Path.of("/proc/sys/net/ipv4/conf");
    Files.writeString(settings.resolve(DEVICE + "/route_localnet"), "1");
    Files.writeString(settings.resolve(DEVICE + "/accept_local"), "1");
    Files.writeString(settings.resolve(DEVICE + "/rp_filter"), "0");
    Files.writeString(settings.resolve("all/rp_filter"), "0");
    ip("link set " + DEVICE + " mtu 65535 txqueuelen 10000 up");
    ip("route add default dev " + DEVICE + " src 127.0.0.1 table " + TABLE);
  }

  /** Returns the median round-trip time of a TCP connection to a peer port. */
  double measureRoundTripMs() throws IOException {
    InetAddress loopback = InetAddress.getByName("127.0.0.1");
    try (var listener = new ServerSocket(PROBE_PORT, 1, loopback);
        var client = new Socket(loopback, PROBE_PORT);
        var server = listener.accept()) {
      var samples = new double[PROBES];
      for (int i = 0; i < PROBES; i++) {
        long startNanos = System.nanoTime();
        sendByte(client, server);
        sendByte(server, client);
        samples[i] = (System.nanoTime() - startNanos) / 1e6;
      }
      return Report.median(samples);
    }
  }

  private static void sendByte(Socket from, Socket to) throws IOException {
    from.setTcpNoDelay(true);
    to.setSoTimeout(10_000);
    from.getOutputStream().write(0);
    if (to.getInputStream().read() < 0) {
      throw new IOException("the probe's connection closed");
    }
  }

  private static void ip(String arguments) throws IOException, InterruptedException {
    Process ip =
        new ProcessBuilder(("ip " + arguments).split(" ")).redirectErrorStream(true).start();
    String output = new String(ip.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (ip.waitFor() != 0) {
      throw new IllegalStateException("ip " + arguments + " failed: " + output);
    }
  }
}
