package io.quorate.consensus.microraft.node;

import io.quorate.consensus.Replicator.Member;
import io.quorate.consensus.transport.PeerAuthentication;
import io.quorate.consensus.wal.LogMetrics;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Consensus settings of one member. Immutable.
 *
 * @param id member ID, 1..254
 * @param dataDir root of all durable state; locked while the member runs
 * @param voters voters of the initial cluster, including this member; empty for a single-member
 *     cluster
 * @param observers non-voting members
 * @param bootstrap whether voters without data may form a new cluster
 * @param listen bind address for peer connections, if it differs from the advertised address
 * @param zone zone of this member; empty for none
 * @param followsZone whether an observer prefers a member in its own zone as its feed source
 * @param electionTimeout maximum time without a leader heartbeat before a follower starts an
 *     election
 * @param proposalTimeout time after which a proposal without a response completes as {@code
 *     Unknown}; see {@link #proposalTimeoutNanos}
 * @param segmentBytes size of a write-ahead log segment
 * @param snapshotTriggerBytes bytes of entries after a checkpoint that trigger the next one,
 *     including a fixed overhead per entry; see {@code CheckpointSchedule}
 * @param diskReserveBytes disk space that must stay free for one checkpoint
 * @param clockMs clock for the leader's entry timestamps, in milliseconds since the epoch
 * @param fatalHandler called once when the member fails irrecoverably; should exit the process
 * @param metrics receives write-ahead log metrics
 * @param peerAuthentication how members authenticate each other
 */
public record ConsensusConfig(
    int id,
    Path dataDir,
    List<Member> voters,
    List<Member> observers,
    boolean bootstrap,
    Optional<InetSocketAddress> listen,
    String zone,
    boolean followsZone,
    Duration electionTimeout,
    Duration proposalTimeout,
    long segmentBytes,
    long snapshotTriggerBytes,
    long diskReserveBytes,
    LongSupplier clockMs,
    Consumer<Throwable> fatalHandler,
    LogMetrics metrics,
    PeerAuthentication peerAuthentication) {

  public ConsensusConfig {
    voters = List.copyOf(voters);
    observers = List.copyOf(observers);
    if (id < 1 || id > 254) {
      throw new IllegalArgumentException("quorate.id must be 1..254, but is " + id);
    }
    if (electionTimeout.toMillis() < 100) {
      throw new IllegalArgumentException(
          "quorate.election-timeout must be at least 100ms, but is " + electionTimeout);
    }
    if (!voters.isEmpty()
        && Stream.concat(voters.stream(), observers.stream()).noneMatch(m -> m.id() == id)) {
      throw new IllegalArgumentException(
          "quorate.members and quorate.observers must include this member, ID " + id);
    }
    long distinctIds =
        Stream.concat(voters.stream(), observers.stream()).mapToInt(Member::id).distinct().count();
    if (distinctIds != voters.size() + observers.size()) {
      throw new IllegalArgumentException(
          "quorate.members and quorate.observers must give each member a unique ID");
    }
    if (segmentBytes < 4096) {
      throw new IllegalArgumentException("A log segment needs at least 4096 bytes");
    }
  }

  /** Returns whether this member is configured as an observer. */
  public boolean isObserver() {
    return observers.stream().anyMatch(member -> member.id() == id);
  }

  /** Returns this member's advertised peer address, or empty if it has none. */
  public Optional<String> address() {
    return Stream.concat(voters.stream(), observers.stream())
        .filter(member -> member.id() == id)
        .map(Member::address)
        .filter(address -> !address.isEmpty())
        .findFirst();
  }

  /** Returns a builder with the defaults for a single-member cluster. */
  public static Builder builder(int id, Path dataDir) {
    return new Builder(id, dataDir);
  }

  /**
   * Returns the timeout of a proposal that is in flight: {@link #proposalTimeout} for each 8 KiB,
   * at most 5 times. The caller retries after a timeout, and a large duplicate further delays the
   * slow link or disk that caused it.
   */
  public long proposalTimeoutNanos(int entryBytes) {
    return proposalTimeout.toNanos() * Math.clamp(Math.ceilDiv(entryBytes, 8 << 10), 1, 5);
  }

  public static final class Builder {
    private final int id;
    private final Path dataDir;
    private List<Member> voters = List.of();
    private List<Member> observers = List.of();
    private boolean bootstrap = true;
    private Optional<InetSocketAddress> listen = Optional.empty();
    private String zone = "";
    private boolean followsZone = true;
    private Duration electionTimeout = Duration.ofSeconds(1);
    private Duration proposalTimeout = Duration.ofSeconds(10);
    private long segmentBytes = 8L << 20;
    private long snapshotTriggerBytes = 64L << 20;
    private long diskReserveBytes = 64L << 20;
    private LongSupplier clockMs = System::currentTimeMillis;
    private Consumer<Throwable> fatalHandler = failure -> {};
    private LogMetrics metrics = LogMetrics.NONE;
    private PeerAuthentication peerAuthentication = PeerAuthentication.NONE;

    private Builder(int id, Path dataDir) {
      this.id = id;
      this.dataDir = dataDir;
    }

    public Builder voters(List<Member> members) {
      voters = members;
      return this;
    }

    public Builder observers(List<Member> members) {
      observers = members;
      return this;
    }

    public Builder bootstrap(boolean allowed) {
      bootstrap = allowed;
      return this;
    }

    public Builder listen(Optional<InetSocketAddress> address) {
      listen = address;
      return this;
    }

    public Builder zone(String name) {
      zone = name;
      return this;
    }

    public Builder followsZone(boolean follows) {
      followsZone = follows;
      return this;
    }

    public Builder electionTimeout(Duration timeout) {
      electionTimeout = timeout;
      return this;
    }

    public Builder proposalTimeout(Duration timeout) {
      proposalTimeout = timeout;
      return this;
    }

    public Builder segmentBytes(long bytes) {
      segmentBytes = bytes;
      return this;
    }

    public Builder snapshotTriggerBytes(long bytes) {
      snapshotTriggerBytes = bytes;
      return this;
    }

    public Builder diskReserveBytes(long bytes) {
      diskReserveBytes = bytes;
      return this;
    }

    public Builder clockMs(LongSupplier clock) {
      clockMs = clock;
      return this;
    }

    public Builder fatalHandler(Consumer<Throwable> handler) {
      fatalHandler = handler;
      return this;
    }

    public Builder metrics(LogMetrics listener) {
      metrics = listener;
      return this;
    }

    public Builder peerAuthentication(PeerAuthentication authentication) {
      peerAuthentication = authentication;
      return this;
    }

    public ConsensusConfig build() {
      return new ConsensusConfig(
          id,
          dataDir,
          voters,
          observers,
          bootstrap,
          listen,
          zone,
          followsZone,
          electionTimeout,
          proposalTimeout,
          segmentBytes,
          snapshotTriggerBytes,
          diskReserveBytes,
          clockMs,
          fatalHandler,
          metrics,
          peerAuthentication);
    }
  }
}
