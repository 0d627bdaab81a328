package io.quorate.server.monitoring;

import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/**
 * Tracks the busiest paths and clients of the last 5 to 10 s, and the most recent slow requests,
 * for operators.
 *
 * <p>Under load, requests are sampled, which keeps the overhead at a few nanoseconds per request.
 * Thread-safe.
 */
public final class ActivityTracker {
  private static final long SLOW_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MAX_SLOW_REQUESTS = 50;
  private static final int MAX_NAMES = 200;
  private static final int MAX_NAME_CHARS = 1_000;
  private static final String KEY_PREFIX = "key:";
  private static final int SAMPLES_PER_SECOND = 500;
  private static final long WINDOW_MS = 5_000;

  private final LongAdder requests = new LongAdder();
  private final RequestRateHistory history = new RequestRateHistory();

  /** One in this many requests is sampled, and counted with this weight. */
  private volatile int samplingInterval = 1;

  // Guarded by this.
  private Window current = new Window(0);
  private Window previous = new Window(0);
  private long nowMs;
  private final Deque<SlowRequest> slowRequests = new ArrayDeque<>();

  /** Whether a request reads or writes. */
  public enum Kind {
    READ,
    WRITE
  }

  /** The request rates of a path or client, in requests per second. */
  public record RequestRate(String name, double readsPerSecond, double writesPerSecond) {}

  /**
   * A request that took 100 ms or longer.
   *
   * @param wallMs completion time, in milliseconds since the Unix epoch
   */
  public record SlowRequest(long wallMs, long latencyMs, Kind kind, String path, String client) {}

  /**
   * An activity snapshot. Paths and clients are sorted busiest first, slow requests newest first.
   */
  public record Report(
      List<RequestRate> paths,
      List<RequestRate> clients,
      List<SlowRequest> slowRequests,
      List<RequestRateHistory.Interval> history) {

    /** Returns this report without the paths and keys that {@code reader} may not read. */
    public Report visibleTo(List<Identity> reader, State state) {
      return new Report(
          paths.stream().filter(rate -> isVisible(rate.name, reader, state)).toList(),
          clients,
          slowRequests.stream().filter(slow -> isVisible(slow.path, reader, state)).toList(),
          history);
    }

    private static boolean isVisible(String name, List<Identity> reader, State state) {
      if (name.startsWith(KEY_PREFIX)) {
        // The name is not the exact key, so it cannot be checked against a narrower range.
        return KeyPermissions.of(state, reader).mayRead(KeyRange.ALL);
      }
      // The last component of a truncated path may be invalid.
      String path =
          name.length() < MAX_NAME_CHARS
              ? name
              : name.substring(0, Math.max(1, name.lastIndexOf('/')));
      return CallerView.of(state, reader).maySeeName(ZPath.of(path));
    }
  }

  private static final class Window {
    final long startMs;
    final HeavyHitters paths = new HeavyHitters(MAX_NAMES);
    final HeavyHitters clients = new HeavyHitters(MAX_NAMES);

    Window(long startMs) {
      this.startMs = startMs;
    }
  }

  /** Records a completed write that this member received from a client. */
  public void recordRequest(Command command, List<Identity> identities, long latencyNanos) {
    ZPath path = command.path();
    if (path != null) {
      recordRequest(Kind.WRITE, path, identities, latencyNanos);
    } else if (command instanceof Command.OfKeys(KeyCommand.Transact(Txn txn))) {
      recordRequest(Kind.WRITE, txn, identities, latencyNanos);
    }
  }

  /** Records a completed etcd transaction, attributed to the first key that it names. */
  public void recordRequest(Kind kind, Txn txn, List<Identity> identities, long latencyNanos) {
    recordRequest(
        kind,
        () -> KEY_PREFIX + KeyNames.firstRange(txn).map(KeyNames::format).orElse(""),
        identities,
        latencyNanos);
  }

  /**
   * Records a completed request.
   *
   * @param identities the client's identities; without an address, the request is internal
   */
  public void recordRequest(Kind kind, ZPath path, List<Identity> identities, long latencyNanos) {
    recordRequest(kind, path::toString, identities, latencyNanos);
  }

  private void recordRequest(
      Kind kind, Supplier<String> path, List<Identity> identities, long latencyNanos) {
    requests.increment();
    history.recordRequest(kind, latencyNanos);
    int weight = samplingInterval;
    boolean isSlow = latencyNanos >= SLOW_THRESHOLD_NANOS;
    boolean isSampled = weight == 1 || ThreadLocalRandom.current().nextInt(weight) == 0;
    if (!isSlow && !isSampled) {
      return;
    }
    String client = clientName(identities);
    if (client.isEmpty()) {
      return;
    }
    String name = path.get();
    String truncated = name.length() > MAX_NAME_CHARS ? name.substring(0, MAX_NAME_CHARS) : name;
    synchronized (this) {
      if (isSampled) {
        int reads = kind == Kind.READ ? weight : 0;
        current.paths.add(truncated, reads, weight - reads);
        current.clients.add(client, reads, weight - reads);
      }
      if (isSlow) {
        if (slowRequests.size() == MAX_SLOW_REQUESTS) {
          slowRequests.removeLast();
        }
        slowRequests.addFirst(
            new SlowRequest(
                System.currentTimeMillis(),
                TimeUnit.NANOSECONDS.toMillis(latencyNanos),
                kind,
                truncated,
                client));
      }
    }
  }

  /** Formats a client as {@code [principal@]address}; empty if it has no address. */
  private static String clientName(List<Identity> identities) {
    String address = "";
    String name = "";
    for (Identity identity : identities) {
      switch (identity.scheme()) {
        case "ip" -> address = identity.id();
        case "digest" -> name = identity.id().replaceFirst(":.*", "") + "@";
        case "super", "world", Identity.AUTH_REVISION -> {}
        default -> name = identity.id() + "@";
      }
    }
    return address.isEmpty() ? "" : name + address;
  }

  /** Adjusts the sampling interval and rotates the windows. Called about once per second. */
  public synchronized void tick(long monotonicMs) {
    samplingInterval = (int) Math.clamp(requests.sumThenReset() / SAMPLES_PER_SECOND, 1, 1_000_000);
    nowMs = monotonicMs;
    history.tick(monotonicMs);
    if (nowMs - current.startMs >= WINDOW_MS) {
      previous = current;
      current = new Window(nowMs);
    }
  }

  /**
   * @param limit maximum number of paths, and of clients, in the report
   */
  public synchronized Report report(int limit) {
    double seconds = Math.clamp((nowMs - previous.startMs) / 1_000.0, 1, 2 * WINDOW_MS / 1_000.0);
    return new Report(
        busiest(previous.paths, current.paths, seconds, limit),
        busiest(previous.clients, current.clients, seconds, limit),
        List.copyOf(slowRequests),
        history.intervals());
  }

  private static List<RequestRate> busiest(
      HeavyHitters previous, HeavyHitters latest, double seconds, int limit) {
    var merged = new HeavyHitters(2 * MAX_NAMES);
    previous.counters().forEach(entry -> merged.add(entry.name, entry.reads, entry.writes));
    latest.counters().forEach(entry -> merged.add(entry.name, entry.reads, entry.writes));
    var busiest = new ArrayList<RequestRate>();
    merged
        .counters()
        .forEach(
            entry ->
                busiest.add(
                    new RequestRate(entry.name, entry.reads / seconds, entry.writes / seconds)));
    busiest.sort(
        Comparator.comparingDouble(
                (RequestRate entry) -> -entry.readsPerSecond() - entry.writesPerSecond())
            .thenComparing(RequestRate::name));
    return List.copyOf(busiest.subList(0, Math.min(limit, busiest.size())));
  }
}
