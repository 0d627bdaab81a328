package io.quorate.consensus.microraft;

import io.quorate.consensus.LogConsumer;
import io.quorate.consensus.NoQuorumException;
import io.quorate.consensus.PeerMetrics;
import io.quorate.consensus.Replicator;
import io.quorate.consensus.microraft.frame.PeerFrame;
import io.quorate.consensus.microraft.node.AddressBook;
import io.quorate.consensus.microraft.node.ConsensusConfig;
import io.quorate.consensus.microraft.node.EventLoopRaftExecutor;
import io.quorate.consensus.microraft.node.MemberIdentity;
import io.quorate.consensus.microraft.node.Participant;
import io.quorate.consensus.microraft.node.RaftExecutor;
import io.quorate.consensus.microraft.node.RaftThread;
import io.quorate.consensus.microraft.node.SplitBrainGuard;
import io.quorate.consensus.microraft.observer.ObserverMember;
import io.quorate.consensus.transport.NettyTransport;
import io.quorate.consensus.transport.PeerAddresses;
import io.quorate.consensus.transport.Transport;
import io.quorate.consensus.wal.AtomicFile;
import io.quorate.consensus.wal.DirectoryIdentity;
import io.quorate.consensus.wal.DirectoryLock;
import io.quorate.consensus.wal.Disk;
import io.quorate.consensus.wal.FileDisk;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link Replicator} with MicroRaft. Dispatches calls to the Raft thread, where a {@link
 * RaftMember} or an {@link ObserverMember} handles them. A {@code RaftMember} passes proposals to
 * its {@link ProposalQueue}.
 *
 * <p>Thread-safe. Owns the member's directory lock, threads and transport from {@link #open} until
 * {@link #close}.
 */
public final class MicroRaftReplicator implements Replicator {
  private static final Logger LOG = LoggerFactory.getLogger(MicroRaftReplicator.class);

  private static final long CLOSE_TIMEOUT_MILLIS = 5_000;
  private static final String NOT_RUNNING = "consensus is not running on this member";

  private final RaftExecutor thread;
  private final Executor walThread;
  private final Participant member;
  private final boolean hasPeers;
  private final List<AutoCloseable> resources;

  /**
   * Locks the data directory and opens the log. The member joins consensus in {@link #start}.
   *
   * @throws IOException with a message for the operator if the directory is in use, corrupt or not
   *     writable
   */
  public static MicroRaftReplicator open(ConsensusConfig config) throws IOException {
    return open(config, Encryption.NONE);
  }

  /** Like {@link #open(ConsensusConfig)}, with the keys for the log and the snapshots. */
  public static MicroRaftReplicator open(ConsensusConfig config, Encryption encryption)
      throws IOException {
    List<AutoCloseable> resources = new ArrayList<>();
    try {
      resources.add(DirectoryLock.acquire(config.dataDir()));
      Disk disk = new FileDisk(config.dataDir().resolve("log"), encryption);
      DirectoryIdentity.check(config.dataDir().resolve("log"), config.address().isPresent());
      Executor background = startThread("quorate-log-background", resources);
      FatalErrorHandler fatalHandler = new FatalErrorHandler();
      Transport transport;
      RaftExecutor thread;
      Executor walThread;
      if (config.address().isPresent()) {
        walThread = startThread("quorate-wal", resources);
        String address = new AddressBook(disk).localAddress(config).orElseThrow();
        NettyTransport netty =
            NettyTransport.listen(
                config.id(), address, bindAddress(config, address), config.peerAuthentication());
        transport = netty;
        thread = new EventLoopRaftExecutor(netty.loop(), fatalHandler);
        resources.add(netty);
        resources.add(thread::halt);
        // Peers connect while the log is being opened, and their certificates must match a host.
        netty.setPeerAddresses(configuredPeers(config));
      } else {
        RaftThread raftThread = new RaftThread("quorate-raft", fatalHandler);
        raftThread.start();
        transport = Transport.NONE;
        thread = raftThread;
        walThread = raftThread::execute; // without peers, nothing else waits for this thread
        resources.add(
            () -> {
              raftThread.halt();
              if (!raftThread.isCurrent()) {
                raftThread.join(CLOSE_TIMEOUT_MILLIS);
              }
            });
      }
      MicroRaftReplicator replicator =
          new MicroRaftReplicator(
              config,
              thread,
              disk,
              walThread,
              background,
              new SecureRandom(),
              transport,
              fatalHandler,
              resources);
      fatalHandler.delegate = replicator.member::fail;
      return replicator;
    } catch (IOException | RuntimeException e) {
      closeAll(resources);
      throw e;
    }
  }

  private static Map<Integer, String> configuredPeers(ConsensusConfig config) {
    return Stream.concat(config.voters().stream(), config.observers().stream())
        .filter(peer -> peer.id() != config.id())
        .collect(Collectors.toMap(Member::id, Member::address));
  }

  /**
   * Returns the address to bind, if it is not the advertised one. The move of a member may have
   * been called off while it was down. It learns that only from its peers, so it must listen where
   * they then look for it. It still advertises {@code address}: otherwise the process that a
   * completed move has left behind would attract the frames of its successor.
   */
  private static Optional<InetSocketAddress> bindAddress(ConsensusConfig config, String address) {
    String configured = config.address().orElseThrow();
    if (address.equals(configured)) {
      return config.listen();
    }
    LOG.warn(
        "This member was moved; ignoring its configured address: address={}, configured={}."
            + " Update quorate.members, or move it back with \"quorate member update\"",
        address,
        configured);
    if (config.listen().isPresent() || PeerAddresses.ifBindable(address).isPresent()) {
      return config.listen();
    }
    Optional<InetSocketAddress> fallback = PeerAddresses.ifBindable(configured);
    if (fallback.isPresent()) {
      LOG.warn(
          "Cannot bind this member's new address; listening at the configured one, in case the"
              + " move was called off: address={}, configured={}",
          address,
          configured);
    }
    return fallback;
  }

  /** Returns whether the member of a data directory has taken part in any Raft term. */
  public static boolean hasTerm(Path dataDir) {
    return Files.exists(dataDir.resolve("log").resolve("term"));
  }

  /** Marks a new data directory whose source may also have been restored on other members. */
  public static void markRestored(Path dataDir, int id) throws IOException {
    SplitBrainGuard.markRestored(new FileDisk(dataDir.resolve("log")), id);
  }

  private static Executor startThread(String name, List<AutoCloseable> resources) {
    ExecutorService executor =
        Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).daemon().factory());
    resources.add(
        () -> {
          executor.shutdown();
          executor.awaitTermination(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        });
    return executor;
  }

  /**
   * Late-bound handler for failures on the Raft thread, which is created before the member that
   * handles them.
   */
  private static final class FatalErrorHandler implements Consumer<Throwable> {
    private volatile Consumer<Throwable> delegate = failure -> {};

    @Override
    public void accept(Throwable failure) {
      delegate.accept(failure);
    }
  }

  MicroRaftReplicator(
      ConsensusConfig config,
      RaftExecutor thread,
      Disk disk,
      Executor walThread,
      Executor background,
      Random random,
      Transport transport,
      Consumer<Throwable> onFailure,
      List<AutoCloseable> resources)
      throws IOException {
    this.thread = thread;
    this.walThread = walThread;
    this.resources = resources;
    hasPeers = config.address().isPresent();
    member =
        runsAsObserver(config, disk)
            ? new ObserverMember(config, thread, disk, background, random, transport, onFailure)
            : new RaftMember(
                config, thread, disk, walThread, background, random, transport, onFailure);
  }

  private static boolean runsAsObserver(ConsensusConfig config, Disk disk) throws IOException {
    if (!config.isObserver()) {
      return false;
    }
    boolean isVoter =
        MemberIdentity.read(new AtomicFile(disk, "member"))
            .filter(MemberIdentity::voting)
            .isPresent();
    if (isVoter) {
      LOG.warn(
          "This member is listed in quorate.observers but has a voter's data directory; starting as"
              + " a voter. To make it an observer, remove it from the cluster and start it with an"
              + " empty data directory");
    }
    return !isVoter;
  }

  // ---- Replicator

  @Override
  public CompletionStage<ProposalResult> propose(Supplier<byte[]> entry) {
    return propose(entry, 0);
  }

  @Override
  public CompletionStage<ProposalResult> propose(Supplier<byte[]> entry, long delayNanos) {
    CompletableFuture<ProposalResult> future = new CompletableFuture<>();
    if (!member.isRunning()) {
      future.complete(new ProposalResult.Rejected(NOT_RUNNING));
      return future;
    }
    Runnable task = () -> member.propose(entry.get(), future);
    if (delayNanos > 0) {
      thread.schedule(task, delayNanos);
    } else {
      thread.execute(task);
    }
    // The Raft thread may have been halted between the check above and execute().
    if (member.isTerminated()) {
      future.complete(new ProposalResult.Unknown("this member has stopped"));
    }
    return future;
  }

  @Override
  public CompletionStage<Long> readIndex() {
    // Single-voter fast path: no other member can have committed anything, so the index of the
    // last delivered entry is the read index.
    long singleVoterIndex = member.singleVoterReadIndex();
    return singleVoterIndex >= 0
        ? CompletableFuture.completedFuture(singleVoterIndex)
        : submit(member::readIndex);
  }

  @Override
  public CompletionStage<byte[]> callLeader(byte[] request) {
    return submit(future -> member.callLeader(request, future));
  }

  /** Runs a request on the Raft thread. The future fails if the member is not running. */
  private <T> CompletableFuture<T> submit(Consumer<CompletableFuture<T>> action) {
    CompletableFuture<T> future = new CompletableFuture<>();
    if (member.isRunning()) {
      thread.execute(() -> action.accept(future));
    }
    // Also covers a halt between the check above and execute().
    if (!member.isRunning()) {
      future.completeExceptionally(new NoQuorumException(NOT_RUNNING));
    }
    return future;
  }

  @Override
  public long commitLatencyNanos() {
    if (!hasPeers) {
      return 0;
    }
    MembershipView view = member.membershipView();
    long nearestNanos = Long.MAX_VALUE;
    for (Progress peer : view.progress()) {
      if (peer.member().id() != view.localId()
          && peer.member().role() == Role.VOTER
          && peer.roundTripNanos() >= 0) {
        nearestNanos = Math.min(nearestNanos, peer.roundTripNanos());
      }
    }
    return member.syncLatencyNanos() + (nearestNanos == Long.MAX_VALUE ? 0 : nearestNanos);
  }

  @Override
  public void setPeerMetrics(PeerMetrics metrics) {
    member.link().setMetrics(metrics);
  }

  @Override
  public Leadership leadership() {
    return member.leadership();
  }

  @Override
  public void addLeadershipListener(Consumer<Leadership> listener) {
    member.addLeadershipListener(listener);
  }

  @Override
  public MembershipView membership() {
    return member.membershipView();
  }

  @Override
  public boolean isRemoved() {
    return member.isRemoved();
  }

  @Override
  public DiskHeadroom headroom() {
    return member.headroom();
  }

  @Override
  public boolean isLogFull() {
    return member.isLogFull();
  }

  @Override
  public CompletionStage<Void> probe() {
    return submit(done -> walThread.execute(() -> done.complete(null)));
  }

  @Override
  public void checkpointDurable(long index) {
    thread.execute(() -> member.checkpointDurable(index));
  }

  @Override
  public void requestCheckpoint() {
    thread.execute(member::requestCheckpoint);
  }

  @Override
  public CompletionStage<Void> checkpointBeforeShutdown() {
    if (member.isStopping()) {
      return CompletableFuture.completedFuture(null);
    }
    var covered = new CompletableFuture<Void>();
    thread.execute(() -> member.awaitCheckpoint(covered));
    return covered;
  }

  @Override
  public CompletionStage<MembershipView> addMember(Member newMember) {
    PeerFrame.ChangeType changeType =
        newMember.role() == Role.VOTER
            ? PeerFrame.ChangeType.ADD_VOTER
            : PeerFrame.ChangeType.ADD_OBSERVER;
    return requestMembershipChange(changeType, newMember.id(), newMember.address())
        .thenApply(done -> membership());
  }

  @Override
  public CompletionStage<MembershipView> removeMember(int id) {
    return requestMembershipChange(PeerFrame.ChangeType.REMOVE, id, "")
        .thenApply(done -> membership());
  }

  @Override
  public CompletionStage<Void> updateAddress(int id, String address) {
    return requestMembershipChange(PeerFrame.ChangeType.UPDATE_ADDRESS, id, address);
  }

  @Override
  public CompletionStage<Void> transferLeadership(int id) {
    return requestMembershipChange(PeerFrame.ChangeType.LEAD, id, "");
  }

  private CompletableFuture<Void> requestMembershipChange(
      PeerFrame.ChangeType changeType, int id, String address) {
    return submit(future -> member.changeMembership(changeType, id, address, future));
  }

  @Override
  public void start(LogConsumer consumer) {
    member.start(consumer);
  }

  @Override
  public void close() {
    if (member.isStopping() && !member.isTerminated()) {
      return;
    }
    if (!member.isTerminated()) {
      CompletableFuture<Void> done = member.shutDown();
      if (!thread.isCurrent()) {
        try {
          done.get(CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        } catch (Exception e) {
          LOG.warn("Closing the write-ahead log timed out or failed", e);
        }
      }
    }
    member.terminate();
    closeAll(resources);
  }

  private static void closeAll(List<AutoCloseable> resources) {
    for (AutoCloseable resource : resources.reversed()) {
      try {
        resource.close();
      } catch (Exception e) {
        LOG.warn("Failed to close a replicator resource", e);
      }
    }
    resources.clear();
  }

  // ---- for tests

  Participant member() {
    return member;
  }
}
