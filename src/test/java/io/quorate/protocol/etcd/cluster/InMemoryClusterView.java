package io.quorate.protocol.etcd.cluster;

import io.quorate.server.cluster.AdvertisedAddresses;
import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.cluster.ClusterAdmin.View;
import io.quorate.server.limit.HeapBudget.KeyUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;

/** An in-memory {@link ClusterView} whose leader is member 1. */
public final class InMemoryClusterView implements ClusterView {
  private final List<MemberView> members = new ArrayList<>();
  private final List<MemberView> pending = new ArrayList<>();
  private final IntSupplier port;

  /**
   * @param port supplies the etcd client port of member 1
   */
  public InMemoryClusterView(IntSupplier port) {
    this.port = port;
  }

  private static MemberView member(int id, String address, Role role, Health health, String etcd) {
    String http = health == Health.OK ? "localhost:8080" : "";
    return new MemberView(id, role, 3, 7, 7, 0, http, "", etcd, address, health, "", Map.of());
  }

  @Override
  public KeyUsage keyUsage() {
    return new KeyUsage(300, 1_000);
  }

  @Override
  public AdvertisedAddresses advertisedBy(int id) {
    return AdvertisedAddresses.NONE;
  }

  @Override
  public String lastEtcdAddress(MemberView member) {
    return member.etcd();
  }

  @Override
  public View view() {
    var all = new ArrayList<MemberView>();
    all.add(member(1, "", Role.LEADER, Health.OK, "localhost:" + port.getAsInt()));
    all.addAll(members);
    return new View("test", all);
  }

  @Override
  public List<MemberView> pendingMembers() {
    return List.copyOf(pending);
  }

  @Override
  public CompletableFuture<List<MemberView>> fetchPendingMembers() {
    return CompletableFuture.completedFuture(pendingMembers());
  }

  @Override
  public CompletableFuture<List<MemberView>> addPending(int id, String address, Role role) {
    pending.add(member(id, address, role, Health.UNREACHABLE, ""));
    return fetchPendingMembers();
  }

  /** Simulates the start of a pending member. */
  void start(int id) {
    for (MemberView candidate : pendingMembers()) {
      if (candidate.id() == id) {
        pending.remove(candidate);
        add(id, candidate.address(), candidate.role());
      }
    }
  }

  @Override
  public CompletableFuture<View> add(int id, String address, Role role) {
    members.removeIf(member -> member.id() == id);
    members.add(member(id, address, role, Health.OK, "localhost:2379"));
    return CompletableFuture.completedFuture(view());
  }

  @Override
  public CompletableFuture<View> updateAddress(int id, String address) {
    return add(id, address, ClusterService.findMember(members, id).role());
  }

  @Override
  public CompletableFuture<View> remove(int id) {
    members.removeIf(member -> member.id() == id);
    pending.removeIf(member -> member.id() == id);
    return CompletableFuture.completedFuture(view());
  }

  @Override
  public CompletableFuture<View> transferLeadership(int id) {
    return CompletableFuture.completedFuture(view());
  }
}
