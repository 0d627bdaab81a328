package io.quorate.server;

import io.quorate.server.Batcher.PendingWrite;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Queues writes for the {@link Batcher} with fair scheduling across sessions, so that a session
 * with many or large writes does not delay the others. The writes of a session stay in order. A
 * {@linkplain SubmitOptions#connection connection} is scheduled like a session, but its writes fail
 * independently of each other.
 *
 * <p>Each write is assigned to a numbered round: the next round to start, or the first one that its
 * session has not used, whichever is later. Source: Goyal, Vin and Cheng, "Start-time fair
 * queueing", 1996. Here a round that has started accepts no more writes, so that new clients cannot
 * starve the others; small writes only go between its large ones.
 *
 * <p>Not thread-safe; guarded by the lock of its {@link Batcher}.
 */
final class FairWriteQueue {
  static final int MAX_COUNT = 65_536;
  static final long MAX_BYTES = 128L << 20;

  /**
   * Bytes of each write that are exempt from {@link #MAX_BYTES}, so that large writes cannot crowd
   * out small ones.
   */
  private static final int EXEMPT_BYTES = 1 << 10;

  /** A write costs its session one round, plus one for each multiple of this size. */
  private static final int BYTES_PER_ROUND = Batcher.MAX_BYTES;

  private static final int MIN_SWEEP_THRESHOLD = 1_024;

  /** Queued writes by round number. Contains no empty queues. */
  private final TreeMap<Long, ArrayDeque<PendingWrite>> rounds = new TreeMap<>();

  /** Number of the next round to start. */
  private long nextRound;

  /** Sessions with queued writes, and idle sessions that have not been swept yet. */
  private final Map<Object, Session> sessions = new HashMap<>();

  /** Idle sessions are swept when {@link #sessions} grows beyond this size. */
  private int sweepThreshold = MIN_SWEEP_THRESHOLD;

  /** Whether the last batch began with a large write, and was more than half full. */
  private boolean followsLargeWrite;

  private final Usage total = new Usage();

  /** The count and size of queued writes, and the bytes that count against {@link #MAX_BYTES}. */
  private static class Usage {
    int count;
    long bytes;
    long chargedBytes;

    void add(PendingWrite write, int sign) {
      count += sign;
      bytes += sign * write.bytes().length;
      chargedBytes += sign * chargedBytesOf(write);
    }

    static long chargedBytesOf(PendingWrite write) {
      return Math.max(0, write.bytes().length - EXEMPT_BYTES);
    }
  }

  private static final class Session extends Usage {
    /** The first round that the session has not used. */
    long nextRound;
  }

  int count() {
    return total.count;
  }

  long bytes() {
    return total.bytes;
  }

  boolean isEmpty() {
    return total.count == 0;
  }

  /**
   * Adds a write after the earlier writes of its session.
   *
   * @return false if the session's share is full. A session may hold only as much as remains free,
   *     so some capacity is left for other sessions, however many have filled their share.
   */
  boolean add(PendingWrite write) {
    Session session = sessionOf(write);
    long bytes = Usage.chargedBytesOf(write);
    if (session.count >= MAX_COUNT - total.count
        || bytes > 0 && session.chargedBytes > MAX_BYTES - total.chargedBytes - bytes) {
      return false;
    }
    rounds.computeIfAbsent(assignRound(write, session), round -> new ArrayDeque<>()).add(write);
    count(write, 1);
    if (sessions.size() > sweepThreshold) {
      sessions
          .values()
          .removeIf(candidate -> candidate.count == 0 && candidate.nextRound <= nextRound);
      sweepThreshold = Math.max(MIN_SWEEP_THRESHOLD, 2 * sessions.size());
    }
    return true;
  }

  private long assignRound(PendingWrite write, Session session) {
    if (write.session() == 0 && write.options().connection() == null) {
      return nextRound;
    }
    long round = Math.max(nextRound, session.nextRound);
    session.nextRound = round + 1 + write.bytes().length / BYTES_PER_ROUND;
    return round;
  }

  private Session sessionOf(PendingWrite write) {
    Object connection = write.options().connection();
    return sessions.computeIfAbsent(
        connection == null ? write.session() : connection, key -> new Session());
  }

  /**
   * Updates the total usage and the session's usage.
   *
   * @param sign 1 when the write is added, -1 when it is removed
   */
  private void count(PendingWrite write, int sign) {
    total.add(write, sign);
    sessionOf(write).add(write, sign);
  }

  private PendingWrite onRemoved(PendingWrite write) {
    count(write, -1);
    return write;
  }

  /**
   * Removes the writes for one batch, within the given limits. The first write is taken even if it
   * exceeds {@code maxBytes}.
   */
  List<PendingWrite> take(int maxCount, int maxBytes) {
    if (followsLargeWrite) {
      advanceSmallWrites();
    }
    var taken = new ArrayList<PendingWrite>();
    int takenBytes = 0;
    while (total.count > 0 && taken.size() < maxCount) {
      var first = rounds.firstEntry();
      int nextBytes = first.getValue().element().bytes().length;
      if (!taken.isEmpty() && takenBytes + nextBytes > maxBytes) {
        break;
      }
      nextRound = first.getKey() + 1;
      taken.add(onRemoved(first.getValue().remove()));
      takenBytes += nextBytes;
      if (first.getValue().isEmpty()) {
        rounds.remove(first.getKey());
      }
    }
    followsLargeWrite =
        takenBytes > BYTES_PER_ROUND / 2 && Usage.chargedBytesOf(taken.getFirst()) > 0;
    return taken;
  }

  /**
   * Moves the writes of this round and the next to the head, if their sessions have only small
   * ones. A round of large writes takes one batch for each, which can outlast a client's read
   * timeout.
   */
  private void advanceSmallWrites() {
    var small = new ArrayList<PendingWrite>();
    var dueRounds = rounds.headMap(nextRound, true).values();
    for (ArrayDeque<PendingWrite> round : dueRounds) {
      round.removeIf(write -> sessionOf(write).chargedBytes == 0 && small.add(onRemoved(write)));
    }
    dueRounds.removeIf(ArrayDeque::isEmpty);
    small.stream()
        .map(this::sessionOf)
        .filter(session -> session.count == 0)
        .forEach(session -> session.nextRound = nextRound);
    requeue(small);
  }

  /** Returns previously taken writes to the head of the queue. */
  void requeue(List<PendingWrite> taken) {
    if (taken.isEmpty()) {
      return;
    }
    // Prepend to the current round, ahead of its remaining writes and of all later rounds.
    ArrayDeque<PendingWrite> currentRound =
        rounds.computeIfAbsent(nextRound - 1, round -> new ArrayDeque<>());
    for (PendingWrite write : taken.reversed()) {
      currentRound.addFirst(write);
      count(write, 1);
    }
  }

  /**
   * Removes the writes that have timed out or were abandoned, and their {@linkplain #takeDependents
   * dependents}.
   */
  List<PendingWrite> takeExpired(long nowMs) {
    List<PendingWrite> expired =
        takeIf(write -> write.deadlineMs() <= nowMs || write.isAbandoned());
    expired.addAll(takeDependents(expired));
    return expired;
  }

  /**
   * Removes the remaining writes of the sessions in {@code failed}, because a later write must not
   * be applied without the earlier one.
   */
  List<PendingWrite> takeDependents(List<PendingWrite> failed) {
    var failedSessions = new HashSet<Long>();
    for (PendingWrite write : failed) {
      if (write.session() != 0) {
        failedSessions.add(write.session());
      }
    }
    if (failedSessions.isEmpty()) {
      return List.of();
    }
    List<PendingWrite> dependents = takeIf(write -> failedSessions.contains(write.session()));
    failedSessions.forEach(
        sessions::remove); // also frees the rounds reserved for the removed writes
    return dependents;
  }

  private List<PendingWrite> takeIf(Predicate<PendingWrite> predicate) {
    var taken = new ArrayList<PendingWrite>();
    for (Iterator<ArrayDeque<PendingWrite>> i = rounds.values().iterator(); i.hasNext(); ) {
      ArrayDeque<PendingWrite> round = i.next();
      round.removeIf(write -> predicate.test(write) && taken.add(onRemoved(write)));
      if (round.isEmpty()) {
        i.remove();
      }
    }
    return taken;
  }

  List<PendingWrite> takeAll() {
    return takeIf(write -> true);
  }
}
