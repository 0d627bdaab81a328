package io.quorate.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * TCP proxies that add latency to the links between members.
 *
 * <p>Packet loss appears as delay, as with TCP: a blocked direction buffers all data until it is
 * healed, and on a lossy link a retransmitted chunk delays everything behind it. Thread-safe.
 */
final class DelayedLinks implements AutoCloseable {
  private static final int CHUNK_BYTES = 64 << 10;
  private static final int MAX_CHUNKS_IN_FLIGHT = 256;
  private static final long BLOCKED_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** TCP's minimum retransmission timeout. */
  private static final long MIN_RTO_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final List<ServerSocket> servers = new CopyOnWriteArrayList<>();
  private final Set<Direction> blocked = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> bytesPerSecondTo = new ConcurrentHashMap<>();
  private volatile double lossRate;
  private volatile double latencyFactor = 1;

  private record Direction(int from, int to) {}

  private record Chunk(long dueNanos, byte[] bytes) {}

  /**
   * Opens the link through which member {@code from} reaches member {@code to}.
   *
   * @param proxyAddress address to which {@code from} connects
   * @param target address on which {@code to} listens
   */
  void open(
      int from, int to, InetSocketAddress proxyAddress, InetSocketAddress target, long oneWayNanos)
      throws IOException {
    var server = new ServerSocket();
    server.bind(proxyAddress);
    servers.add(server);
    Thread.ofVirtual()
        .start(
            () -> {
              while (!server.isClosed()) {
                try {
                  Socket client = server.accept();
                  Socket upstream = connect(target, client);
                  forward(new Direction(from, to), client, upstream, oneWayNanos);
                  forward(new Direction(to, from), upstream, client, oneWayNanos);
                } catch (IOException e) {
                  // The target is not listening yet; the connecting member will retry.
                }
              }
            });
  }

  private static Socket connect(InetSocketAddress target, Socket client) throws IOException {
    var upstream = new Socket();
    try {
      upstream.connect(target);
      return upstream;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  /** Blocks this direction. Connections stay open. */
  void block(int from, int to) {
    blocked.add(new Direction(from, to));
  }

  /**
   * Adds packet loss and latency to all links.
   *
   * @param lossRate fraction of chunks that need a retransmission
   * @param latencyFactor multiplier of the one-way latency
   */
  void degrade(double lossRate, double latencyFactor) {
    this.lossRate = lossRate;
    this.latencyFactor = latencyFactor;
  }

  /** Limits the throughput of each connection to a member. */
  void throttle(int to, long bytesPerSecond) {
    bytesPerSecondTo.put(to, bytesPerSecond);
  }

  /** Restores the original latency and delivers the buffered data. */
  void heal() {
    blocked.clear();
    bytesPerSecondTo.clear();
    degrade(0, 1);
  }

  private void forward(Direction direction, Socket source, Socket destination, long oneWayNanos) {
    BlockingQueue<Chunk> inFlight = new ArrayBlockingQueue<>(MAX_CHUNKS_IN_FLIGHT);
    Thread.ofVirtual()
        .start(
            () -> {
              try (source) {
                source.setTcpNoDelay(true);
                InputStream in = source.getInputStream();
                var buffer = new byte[CHUNK_BYTES];
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                  inFlight.put(new Chunk(arrivalNanos(oneWayNanos), Arrays.copyOf(buffer, read)));
                }
              } catch (IOException | InterruptedException e) {
                // The opposite direction closes too.
              } finally {
                inFlight.clear();
                inFlight.add(new Chunk(0, new byte[0]));
              }
            });
    Thread.ofVirtual()
        .start(
            () -> {
              try (destination) {
                destination.setTcpNoDelay(true);
                OutputStream out = destination.getOutputStream();
                for (Chunk next = inFlight.take(); next.bytes.length > 0; next = inFlight.take()) {
                  for (long remainingNanos = next.dueNanos - System.nanoTime();
                      remainingNanos > 0;
                      remainingNanos = next.dueNanos - System.nanoTime()) {
                    LockSupport.parkNanos(remainingNanos);
                  }
                  while (blocked.contains(direction)) {
                    LockSupport.parkNanos(BLOCKED_POLL_NANOS);
                  }
                  out.write(next.bytes);
                  LockSupport.parkNanos(
                      TimeUnit.SECONDS.toNanos(next.bytes.length)
                          / bytesPerSecondTo.getOrDefault(direction.to, Long.MAX_VALUE));
                }
              } catch (IOException | InterruptedException e) {
                // The opposite direction closes too.
              }
            });
  }

  private long arrivalNanos(long oneWayNanos) {
    boolean retransmitted = lossRate > 0 && ThreadLocalRandom.current().nextDouble() < lossRate;
    return System.nanoTime()
        + (long) (latencyFactor * oneWayNanos)
        + (retransmitted ? MIN_RTO_NANOS + 2 * oneWayNanos : 0);
  }

  @Override
  public void close() throws IOException {
    heal();
    for (ServerSocket server : servers) {
      server.close();
    }
  }
}
