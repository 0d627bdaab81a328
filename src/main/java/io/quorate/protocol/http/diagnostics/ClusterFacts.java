package io.quorate.protocol.http.diagnostics;

import io.quorate.config.LoopbackAddress;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.cluster.ClusterUpgrade.Build;
import io.quorate.server.limit.HeapUsage;
import java.util.List;
import java.util.Optional;

/** The members as the local one knows them, which it does without a quorum too. */
record ClusterFacts(int formatLevel, List<Member> members) {
  /**
   * @param http its last known HTTP address; empty if there is none
   * @param etcd its etcd address; empty if it has none or is unreachable
   */
  record Member(
      int id,
      Role role,
      Health health,
      long lagEntries,
      String http,
      String etcd,
      Optional<HeapUsage> heap,
      Optional<Build> build) {}

  static ClusterFacts of(ClusterAdmin cluster) {
    return new ClusterFacts(
        cluster.upgrade().formatLevel(),
        cluster.view().members().stream().map(view -> describe(view, cluster)).toList());
  }

  private static Member describe(ClusterAdmin.MemberView view, ClusterAdmin cluster) {
    return new Member(
        view.id(),
        view.role(),
        view.health(),
        view.lagEntries(),
        cluster.lastHttpAddress(view),
        view.etcd(),
        cluster.heapUsage(view.id()),
        cluster.upgrade().buildOf(view.id()));
  }

  boolean hasLeader() {
    return members.stream().anyMatch(member -> member.role == Role.LEADER);
  }

  List<Member> voters() {
    return members.stream().filter(member -> member.role != Role.OBSERVER).toList();
  }

  /** Whether other machines can connect to a member. */
  boolean isExposed() {
    return members.stream()
        .anyMatch(member -> !member.http.isEmpty() && !LoopbackAddress.matches(member.http));
  }

  Optional<String> anyEtcdAddress() {
    return members.stream().map(Member::etcd).filter(address -> !address.isEmpty()).findFirst();
  }
}
