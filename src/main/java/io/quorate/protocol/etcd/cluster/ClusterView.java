package io.quorate.protocol.etcd.cluster;

import io.quorate.server.cluster.AdvertisedAddresses;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.cluster.ClusterAdmin.View;
import io.quorate.server.limit.HeapBudget.KeyUsage;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The subset of {@link ClusterAdmin} that the etcd services use to read and change the membership,
 * and this member's storage usage.
 */
public interface ClusterView {
  View view();

  /** Returns what etcd reports as the database size and its quota. */
  KeyUsage keyUsage();

  /** See {@link ClusterAdmin#lastEtcdAddress}. */
  String lastEtcdAddress(MemberView member);

  /** See {@link ClusterAdmin#advertisedBy}. */
  AdvertisedAddresses advertisedBy(int id);

  /** Returns the locally known members that were added but not started. */
  List<MemberView> pendingMembers();

  /** Like {@link #pendingMembers}, but includes those that were added through other members. */
  CompletableFuture<List<MemberView>> fetchPendingMembers();

  /** Adds a member that will be started later, and returns all pending members. */
  CompletableFuture<List<MemberView>> addPending(int id, String address, Role role);

  CompletableFuture<View> add(int id, String address, Role role);

  CompletableFuture<View> updateAddress(int id, String address);

  CompletableFuture<View> remove(int id);

  CompletableFuture<View> transferLeadership(int id);

  static ClusterView of(ClusterAdmin cluster, Supplier<KeyUsage> keyUsage) {
    return new ClusterView() {
      @Override
      public KeyUsage keyUsage() {
        return keyUsage.get();
      }

      @Override
      public View view() {
        return cluster.view();
      }

      @Override
      public String lastEtcdAddress(MemberView member) {
        return cluster.lastEtcdAddress(member);
      }

      @Override
      public AdvertisedAddresses advertisedBy(int id) {
        return cluster.advertisedBy(id);
      }

      @Override
      public List<MemberView> pendingMembers() {
        return cluster.pendingMembers();
      }

      @Override
      public CompletableFuture<List<MemberView>> fetchPendingMembers() {
        return cluster.fetchPendingMembers();
      }

      @Override
      public CompletableFuture<List<MemberView>> addPending(int id, String address, Role role) {
        return cluster.addPending(id, address, role);
      }

      @Override
      public CompletableFuture<View> add(int id, String address, Role role) {
        return cluster.add(id, address, role);
      }

      @Override
      public CompletableFuture<View> updateAddress(int id, String address) {
        return cluster.updateAddress(id, address);
      }

      @Override
      public CompletableFuture<View> remove(int id) {
        return cluster.remove(id);
      }

      @Override
      public CompletableFuture<View> transferLeadership(int id) {
        return cluster.transferLeadership(id);
      }
    };
  }
}
