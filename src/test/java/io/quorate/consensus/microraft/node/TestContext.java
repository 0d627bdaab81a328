package io.quorate.consensus.microraft.node;

import io.microraft.impl.RaftNodeImpl;
import io.quorate.consensus.LogConsumer;
import io.quorate.consensus.Replicator.Leadership;
import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.Replicator.Role;
import io.quorate.consensus.microraft.AddressedCluster;
import io.quorate.consensus.microraft.Simulation;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.frame.PeerFrameCodec;
import io.quorate.consensus.transport.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A fake {@link RaftContext} for unit tests, acting as member 1 of 3. Its clock is advanced
 * manually, and outgoing frames are recorded instead of sent.
 */
public final class TestContext implements RaftContext, Transport {
  static final List<Member> VOTERS =
      List.of(
          new Member(1, "host1:9641", Role.VOTER),
          new Member(2, "host2:9641", Role.VOTER),
          new Member(3, "host3:9641", Role.VOTER));

  final List<PeerFrame> sent = new ArrayList<>();
  public final ManualExecutor thread = new ManualExecutor();
  public final MemberIdentity identity =
      new MemberIdentity(new PeerEndpoint(1, 11, ""), "", false, null);
  final PeerLink link = new PeerLink(this, thread, identity);
  Map<Integer, String> routes = Map.of();
  ConsensusConfig config =
      ConsensusConfig.builder(1, Path.of("nowhere"))
          .voters(VOTERS)
          .snapshotTriggerBytes(1000)
          .build();
  public Leadership leadership = new Leadership(0, 0, false);
  public LogConsumer logConsumer = new NoOpLogConsumer();
  @Nullable RaftNodeImpl node;
  boolean stopped;
  boolean connected = true;
  Consumer<ByteBuffer> frameListener = frame -> {};

  /** Runs tasks inline, and timers when the test advances the clock. */
  static final class ManualExecutor implements RaftExecutor {
    private record Timer(long atNanos, Runnable task) {}

    private final PriorityQueue<Timer> timers =
        new PriorityQueue<>((a, b) -> Long.compare(a.atNanos(), b.atNanos()));
    private long nanos = 1_000_000_000_000L;

    void advance(long millis) {
      nanos += millis * 1_000_000;
      while (!timers.isEmpty() && timers.element().atNanos() <= nanos) {
        timers.remove().task().run();
      }
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
      timers.add(new Timer(nanos + delayNanos, task));
    }

    @Override
    public long nanoTime() {
      return nanos;
    }

    @Override
    public boolean isCurrent() {
      return true;
    }

    @Override
    public void halt() {
      timers.clear();
    }
  }

  PeerTable newPeerTable(Supplier<List<Member>> pendingMembers) {
    try {
      return new PeerTable(this, new AddressBook(AddressedCluster.newDisk()), pendingMembers);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the most recently sent frame of the given type. */
  <T extends PeerFrame> T lastSent(Class<T> type) {
    return sent.stream().filter(type::isInstance).map(type::cast).reduce((a, b) -> b).orElseThrow();
  }

  @Override
  public ConsensusConfig config() {
    return config;
  }

  @Override
  public MemberIdentity identity() {
    return identity;
  }

  @Override
  public @Nullable RaftNodeImpl node() {
    return node;
  }

  @Override
  public Leadership leadership() {
    return leadership;
  }

  @Override
  public boolean isStopping() {
    return stopped;
  }

  @Override
  public boolean isTerminated() {
    return stopped;
  }

  @Override
  public LogConsumer logConsumer() {
    return logConsumer;
  }

  @Override
  public PeerLink link() {
    return link;
  }

  @Override
  public RaftExecutor thread() {
    return thread;
  }

  /** Derives the incarnation from the ID, since there is no Raft node with a member list. */
  @Override
  public boolean send(int id, PeerFrame frame) {
    return link.send(new PeerEndpoint(id, 10L * id + id, ""), frame);
  }

  @Override
  public void start(Consumer<ByteBuffer> frames, Consumer<Integer> lost, Consumer<Integer> gone) {
    frameListener = frames;
  }

  @Override
  public void setPeerAddresses(Map<Integer, String> addresses) {
    routes = addresses;
  }

  @Override
  public boolean send(int id, ByteBuffer frame) {
    if (connected) {
      try {
        sent.add(PeerFrameCodec.decode(Simulation.bytes(frame), "").frame());
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
    return connected;
  }

  @Override
  public boolean isConnected(int id) {
    return connected;
  }

  @Override
  public void close() {}
}
