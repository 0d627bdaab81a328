package io.quorate.client.internal.session;

import io.quorate.client.ErrorCode;
import io.quorate.client.QuorateException;
import io.quorate.client.Reads;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.support.Stopwatch;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sends the application's znode reads at the level of {@link Reads}, and tracks the highest zxid
 * that the client has seen, as specified in {@code clients/RULES.md}. Thread-safe.
 */
public final class ReadPolicy {
  private static final Pattern ZXID = Pattern.compile("0x(\\p{XDigit}{1,16})");
  private static final long MAX_SESSION_READ_MS = 30_000;

  private final Reads level;
  private volatile AtomicLong minZxid = new AtomicLong();

  /** For each linearizable fallback in flight, the highest zxid seen since it began. */
  private final Set<AtomicLong> replacements = ConcurrentHashMap.newKeySet();

  public ReadPolicy(Reads level) {
    this.level = level;
  }

  /** Records the zxid of a response, or the position of an event. */
  public void observe(String position) {
    if (level != Reads.SESSION) {
      return;
    }
    Matcher matcher = ZXID.matcher(position);
    if (matcher.lookingAt()) {
      long zxid = Long.parseUnsignedLong(matcher.group(1), 16);
      // In this order, so that a replacement that is being installed gets the zxid.
      replacements.forEach(replacement -> replacement.accumulateAndGet(zxid, Math::max));
      minZxid.accumulateAndGet(zxid, Math::max);
    }
  }

  /** Sends a read. {@code request} is called for each level that is tried. */
  Response read(ClusterClient cluster, Supplier<Request> request) {
    if (!allowsStaleReads(cluster)) {
      return cluster.execute(request.get());
    }
    return level == Reads.LOCAL
        ? cluster.execute(request.get().with("consistency", "local"))
        : readInSession(cluster, request);
  }

  public boolean allowsStaleReads(ClusterClient cluster) {
    return level != Reads.LINEARIZABLE && !cluster.forcesLinearizableReads;
  }

  private Response readInSession(ClusterClient cluster, Supplier<Request> request) {
    Stopwatch sinceStart = cluster.startStopwatch();
    long timeoutMs = cluster.timeout.toMillis();
    try {
      return within(cluster, Math.min(timeoutMs / 2, MAX_SESSION_READ_MS))
          .execute(
              request
                  .get()
                  .with("consistency", "session")
                  .headers(Map.of("Quorate-Min-Zxid", "0x" + Long.toHexString(minZxid.get()))));
    } catch (QuorateException e) {
      if (e.errorCode() != ErrorCode.CONNECTIONLOSS) {
        throw e;
      }
    }
    return readAndReplaceMinZxid(within(cluster, timeoutMs - sinceStart.elapsedMs()), request);
  }

  /**
   * A replaced cluster may never reach the zxid. A linearizable read includes all that the client
   * has seen of the present cluster, so only the zxids from its start on are still needed.
   */
  private Response readAndReplaceMinZxid(ClusterClient cluster, Supplier<Request> request) {
    var replacement = new AtomicLong();
    replacements.add(replacement);
    try {
      Response response = cluster.execute(request.get());
      minZxid = replacement;
      return response;
    } catch (QuorateException e) {
      if (e.errorCode() == ErrorCode.NONODE) {
        minZxid = replacement;
      }
      throw e;
    } finally {
      replacements.remove(replacement);
    }
  }

  private static ClusterClient within(ClusterClient cluster, long timeoutMs) {
    return cluster.withTimeout(Duration.ofMillis(Math.max(1, timeoutMs)));
  }
}
