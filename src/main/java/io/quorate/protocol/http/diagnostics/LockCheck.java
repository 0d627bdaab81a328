package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static io.quorate.protocol.http.diagnostics.BlockageList.formatAge;

import io.quorate.protocol.http.diagnostics.DoctorReport.Subject;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.server.Coordinator;
import io.quorate.server.recipes.AcquisitionTimes;
import io.quorate.server.session.SessionDeadlines;
import io.quorate.state.LockNode;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.WaitQueue;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The check for locks and elections whose holder has stopped sending heartbeats while other clients
 * wait. It reads only the index of lock nodes. Thread-safe.
 */
final class LockCheck {
  /** A shorter silence can be a pause, and a session with such a timeout soon expires anyway. */
  private static final long MIN_SILENCE_MS = 5_000;

  private static final int MAX_COUNTED_NODES = 100_000;
  private static final int MAX_OWNER_BYTES = 200;

  private record Holder(LockNode lockNode, Znode node, int waiterCount) {
    long session() {
      return node.ephemeralOwner();
    }
  }

  private final Coordinator coordinator;
  private final AcquisitionTimes acquisitionTimes = new AcquisitionTimes();

  LockCheck(Coordinator coordinator) {
    this.coordinator = coordinator;
  }

  void run(Inspection inspection, long nowMs, Findings findings) {
    State state = inspection.state();
    List<Holder> holders =
        Stream.concat(
                Stream.of(ZPath.ROOT),
                WaitQueue.findBelow(state, ZPath.ROOT, Integer.MAX_VALUE).stream())
            .flatMap(path -> contendedHolders(state, path))
            .toList();
    if (holders.isEmpty()) {
      return;
    }
    Set<Long> sessions = holders.stream().map(Holder::session).collect(Collectors.toSet());
    Map<Long, Long> remainingBySession =
        await(SessionDeadlines.request(coordinator, sessions)).orElse(null);
    if (remainingBySession == null) {
      findings.skip("the check of locks: the leader has not responded");
      return;
    }
    var silent = new BlockageList(inspection);
    for (Holder holder : holders) {
      long timeoutMs = state.session(holder.session()).map(Session::timeoutMs).orElse(0);
      long remainingMs = remainingBySession.getOrDefault(holder.session(), timeoutMs);
      if (isSilent(timeoutMs - remainingMs, timeoutMs)) {
        silent.add(
            holder.lockNode.path(),
            Subject.znode(holder.lockNode.lockPath()),
            holder.waiterCount,
            () -> describe(state, holder, timeoutMs - remainingMs, nowMs),
            "check that client; its session expires in %s, or now with \"quorate sessions %s --close\""
                .formatted(formatAge(remainingMs), Json.hex(holder.session())));
      }
    }
    silent.reportTo(findings, "silent holders of awaited locks", "locks");
  }

  /** Clients send a heartbeat after 1/3 of the timeout, so a silent one has missed 2. */
  private static boolean isSilent(long silenceMs, long timeoutMs) {
    return silenceMs >= MIN_SILENCE_MS && 3 * silenceMs > 2 * timeoutMs;
  }

  /** Returns the holders at {@code path}, if a client waits there. */
  private static Stream<Holder> contendedHolders(State state, ZPath path) {
    WaitQueue queue = WaitQueue.of(state, path);
    List<LockNode> holders = queue.holders().stream().filter(LockCheck::competes).toList();
    long nodeCount =
        queue.lockNodes(MAX_COUNTED_NODES).stream().filter(LockCheck::competes).count();
    int waiterCount = (int) nodeCount - holders.size();
    return waiterCount <= 0
        ? Stream.empty()
        : holders.stream()
            .map(
                holder ->
                    new Holder(holder, Objects.requireNonNull(holder.znodeIn(state)), waiterCount));
  }

  private static boolean competes(LockNode lockNode) {
    return switch (lockNode.mode().kind()) {
      case LOCK, PERMIT, READ, WRITE, LATCH -> true;
      case MEMBER, PARTY -> false;
    };
  }

  private String describe(State state, Holder holder, long silenceMs, long nowMs) {
    LockNode lockNode = holder.lockNode;
    return "%s has held %s for %s, and has sent no heartbeat for %s, while %s"
        .formatted(
            ownerOf(state, holder),
            lockNode.lockPath(),
            formatAge(nowMs - acquisitionTimes.acquiredAtMs(state, lockNode)),
            formatAge(silenceMs),
            holder.waiterCount == 1 ? "1 client waits" : holder.waiterCount + " clients wait");
  }

  /** A client can store any data in its lock node. */
  private static String ownerOf(State state, Holder holder) {
    boolean isShown =
        holder.node.dataLength() <= MAX_OWNER_BYTES
            && !CallerView.of(state, List.of())
                .masking(SecretMask.ALL)
                .isMasked(holder.lockNode.path(), holder.node);
    return holder
        .node
        .data()
        .filter(data -> isShown && data.size() > 0)
        .flatMap(Json::text)
        .map(owner -> '"' + owner + '"')
        .orElse("an unnamed client");
  }
}
