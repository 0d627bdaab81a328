package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.consensus.Replicator;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.ProposalResult;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.node.AddressBook;
import io.quorate.consensus.microraft.node.ConsensusConfig;
import io.quorate.consensus.microraft.node.RaftExecutor;
import io.quorate.consensus.microraft.node.SplitBrainGuard;
import io.quorate.consensus.transport.Transport;
import io.quorate.consensus.wal.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs members in simulated time, for operators' procedures. Unlike in {@link Simulation}, frames
 * travel by address, and the members may belong to several clusters. Not thread-safe.
 */
public final class AddressedCluster {
  private static final long LATENCY_NANOS = 1_000_000;

  /** The fatal errors of all members so far. */
  final List<Throwable> failures = new ArrayList<>();

  /** The members that reach no other. */
  final List<Integer> isolated = new ArrayList<>();

  /** Whether a member accepts only peers whose address it has a route to, as with mTLS. */
  boolean checksCertificates;

  private final Random random = new Random(1);
  private final Map<Integer, Disk> disks = new TreeMap<>();
  private final Map<Integer, Node> nodes = new TreeMap<>();
  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::order));
  private long nowNanos = 1;
  private long eventCount;

  private record Event(long nanos, long order, Node node, Runnable task) {}

  public static Disk newDisk() {
    return new SimDisk(new Random(0), nanos -> {});
  }

  /**
   * Starts or restarts members.
   *
   * @param hosts their {@code quorate.members}: a letter for each ID, or {@code -} to omit it
   */
  void start(String hosts, int... ids) throws IOException {
    var voters = new ArrayList<Member>();
    for (int i = 0; i < hosts.length(); i++) {
      if (hosts.charAt(i) != '-') {
        voters.add(new Member(i + 1, hosts.charAt(i) + ":1", Role.VOTER));
      }
    }
    stop(ids);
    for (int id : ids) {
      nodes.put(id, new Node(id, voters));
    }
  }

  void stop(int... ids) {
    for (int id : ids) {
      Node node = nodes.remove(id);
      if (node != null) {
        node.halt();
      }
    }
  }

  void wipe(int... ids) {
    stop(ids);
    for (int id : ids) {
      disks.remove(id);
    }
  }

  /** Gives each member a cluster of its own, as a standalone start or a recovery does. */
  void bootstrapAlone(int... ids) throws IOException {
    wipe(ids);
    for (int id : ids) {
      start("", id);
      runSeconds(1);
      member(id).propose(("data of " + id).getBytes(StandardCharsets.UTF_8));
      runSeconds(1);
      stop(id);
    }
  }

  void restore(int... ids) throws IOException {
    bootstrapAlone(ids);
    for (int id : ids) {
      SplitBrainGuard.markRestored(Objects.requireNonNull(disks.get(id)), id);
    }
  }

  Node node(int id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  Replicator member(int id) {
    return node(id).replicator;
  }

  void runSeconds(int seconds) {
    long endNanos = nowNanos + TimeUnit.SECONDS.toNanos(seconds);
    while (!events.isEmpty() && events.element().nanos <= endNanos) {
      Event event = events.remove();
      nowNanos = event.nanos;
      if (event.node.isAlive) {
        event.task.run();
      }
    }
    nowNanos = endNanos;
  }

  /** Lets the members settle, and returns those that commit a write. They must be one cluster. */
  List<Integer> writable() {
    runSeconds(15);
    var results = new TreeMap<Integer, CompletableFuture<ProposalResult>>();
    nodes
        .keySet()
        .forEach(id -> results.put(id, member(id).propose(new byte[1]).toCompletableFuture()));
    runSeconds(1);
    results
        .values()
        .removeIf(
            result -> !result.isDone() || !(result.join() instanceof ProposalResult.Committed));
    assertThat(results.keySet().stream().map(id -> member(id).membership().clusterId()).distinct())
        .as("writable clusters")
        .hasSizeLessThan(2);
    return List.copyOf(results.keySet());
  }

  /** One run of a member's process. */
  final class Node implements RaftExecutor, Transport {
    final RecordingLogConsumer log = new RecordingLogConsumer();
    String boundAddress;
    private final int id;
    private final MicroRaftReplicator replicator;
    Map<Integer, String> routes = Map.of();
    private Consumer<ByteBuffer> receiver = frame -> {};
    private boolean isAlive = true;

    private Node(int id, List<Member> voters) throws IOException {
      this.id = id;
      ConsensusConfig config =
          ConsensusConfig.builder(id, Path.of("simulated"))
              .voters(voters)
              .segmentBytes(8192)
              .diskReserveBytes(0)
              .fatalHandler(failures::add)
              .build();
      Disk disk = disks.computeIfAbsent(id, absent -> newDisk());
      boundAddress = new AddressBook(disk).localAddress(config).orElse("");
      log.setCheckpointing(false);
      replicator =
          new MicroRaftReplicator(
              config,
              this,
              disk,
              this::execute,
              this::execute,
              random,
              this,
              failures::add,
              new ArrayList<>());
      replicator.start(log);
    }

    @Override
    public void execute(Runnable task) {
      schedule(task, 0);
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
      events.add(new Event(nowNanos + Math.max(0, delayNanos), eventCount++, this, task));
    }

    @Override
    public long nanoTime() {
      return nowNanos;
    }

    @Override
    public boolean isCurrent() {
      return true;
    }

    @Override
    public void halt() {
      isAlive = false;
    }

    @Override
    public void start(
        Consumer<ByteBuffer> onFrame,
        Consumer<Integer> onDisconnected,
        Consumer<Integer> onPeerExited) {
      receiver = onFrame;
    }

    @Override
    public void setPeerAddresses(Map<Integer, String> addresses) {
      routes = addresses;
    }

    @Override
    public boolean send(int peer, ByteBuffer frame) {
      if (!isConnected(peer)) {
        return false;
      }
      byte[] bytes = new byte[frame.remaining()];
      frame.get(bytes);
      Node target = node(peer);
      target.schedule(() -> target.receiver.accept(ByteBuffer.wrap(bytes)), LATENCY_NANOS);
      return true;
    }

    @Override
    public boolean isConnected(int peer) {
      return nodes.containsKey(peer)
          && node(peer).boundAddress.equals(routes.get(peer))
          && (!checksCertificates || node(peer).routes.containsValue(boundAddress))
          && !isolated.contains(id)
          && !isolated.contains(peer);
    }

    @Override
    public void close() {}
  }
}
