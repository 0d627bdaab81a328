package io.quorate.server.cluster;

import io.quorate.server.Coordinator;
import io.quorate.server.LeaderRpc;
import io.quorate.server.overload.ClusterOverload;
import io.quorate.server.overload.OverloadCause;
import io.quorate.server.overload.OverloadReport;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The overloaded members of the cluster, for operators. The leader knows them, so any member can
 * report on one that no longer responds to clients.
 *
 * @param causes by the ID of each overloaded member
 * @param suspended the number of sessions and leases whose timeout is suspended. Empty without a
 *     leader; {@code causes} then covers only the local member
 */
public record OverloadSummary(Map<Integer, Set<OverloadCause>> causes, OptionalInt suspended) {
  private static final int BYTES_PER_MEMBER = 2 * Integer.BYTES;

  /** Requests the summary from the leader. Does not fail. */
  public static CompletableFuture<OverloadSummary> request(Coordinator coordinator) {
    return coordinator
        .replicator()
        .callLeader(new byte[] {LeaderRpc.OVERLOAD_SUMMARY.id()})
        .toCompletableFuture()
        .handle(
            (response, failure) ->
                failure == null ? decode(response) : ofLocalMember(coordinator.clusterOverload()));
  }

  private static OverloadSummary ofLocalMember(ClusterOverload cluster) {
    OverloadReport local = cluster.localReport();
    return new OverloadSummary(
        local.overloaded() ? Map.of(cluster.localId(), local.causes()) : Map.of(),
        OptionalInt.empty());
  }

  /** On the leader: returns the response to {@link #request}. */
  public static byte[] encode(ClusterOverload cluster, int suspended) {
    List<ClusterOverload.Member> overloaded =
        cluster.members().stream().filter(member -> member.report().overloaded()).toList();
    ByteBuffer out = ByteBuffer.allocate(2 * Integer.BYTES + BYTES_PER_MEMBER * overloaded.size());
    out.putInt(suspended).putInt(overloaded.size());
    for (ClusterOverload.Member member : overloaded) {
      out.putInt(member.id()).putInt(OverloadReport.toBits(member.report().causes()));
    }
    return out.array();
  }

  private static OverloadSummary decode(byte[] response) {
    ByteBuffer in = ByteBuffer.wrap(response);
    int suspended = in.getInt();
    var causes = new TreeMap<Integer, Set<OverloadCause>>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      causes.put(in.getInt(), OverloadReport.fromBits(OverloadCause.class, in.getInt()));
    }
    return new OverloadSummary(causes, OptionalInt.of(suspended));
  }
}
