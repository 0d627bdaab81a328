package io.quorate.consensus.microraft.node;

import io.microraft.report.RaftGroupMembers;
import io.quorate.consensus.UnknownOutcomeException;
import io.quorate.consensus.microraft.frame.AddressChange;
import io.quorate.consensus.microraft.frame.PeerEndpoint;
import io.quorate.consensus.microraft.frame.PeerFrame.Hello;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Changes the addresses of members, on the leader. A change is complete once a majority of the
 * voters have it in their {@link AddressBook}, so every later quorum includes one that knows it.
 *
 * <p>Confined to the Raft thread.
 */
final class AddressUpdates {
  private static final int MAX_REPLACED_ADDRESSES = 16;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final RaftContext context;
  private final PeerTable peers;
  private final List<PendingUpdate> pending = new ArrayList<>();

  /** The members that are catching up, and whose address has not changed since their addition. */
  private final BitSet joining = new BitSet();

  private record PendingUpdate(
      AddressChange change, CompletableFuture<Void> done, long deadlineNanos) {}

  AddressUpdates(RaftContext context, PeerTable peers) {
    this.context = context;
    this.peers = peers;
  }

  void update(int id, String address, CompletableFuture<Void> done) {
    if (!peers.memberAddresses().containsKey(id)) {
      done.completeExceptionally(new IllegalArgumentException("there is no member " + id));
      return;
    }
    Optional<String> obstacle = obstacle(id, address);
    if (obstacle.isPresent()) {
      done.completeExceptionally(
          new IllegalStateException("Nothing was changed: " + obstacle.get() + "."));
      return;
    }
    joining.clear(id);
    try {
      pending.add(
          new PendingUpdate(publish(id, address), done, context.nanoTime() + TIMEOUT_NANOS));
    } catch (IOException e) {
      done.completeExceptionally(
          new UnknownOutcomeException("the leader cannot store the address: " + e.getMessage()));
    }
  }

  /** Keeps the address change of a removed member from applying to a new one with its ID. */
  void resetForNewMember(int id, String address) {
    if (peers.addressBook().get(id).filter(last -> !last.address().equals(address)).isPresent()) {
      try {
        publish(id, address);
      } catch (IOException e) {
        peers.warnOfUnsavedAddress(e);
      }
    }
  }

  void onAdded(int id) {
    joining.set(id);
  }

  /** A member that was added by configuration keeps the address at which it has caught up. */
  void onCaughtUp(int id) {
    String route = peers.routes().get(id);
    if (joining.get(id) && route != null) {
      resetForNewMember(id, route);
    }
    joining.clear(id);
  }

  void tick(long nowNanos) {
    for (PendingUpdate update : List.copyOf(pending)) {
      if (isOnMajority(update.change)) {
        update.done.complete(null);
      } else if (nowNanos - update.deadlineNanos >= 0) {
        update.done.completeExceptionally(
            new UnknownOutcomeException(
                "no majority has confirmed the address; check the member list and retry"));
      }
    }
    pending.removeIf(update -> update.done.isDone());
  }

  void failAll(String reason) {
    pending.forEach(
        update -> update.done.completeExceptionally(new UnknownOutcomeException(reason)));
    pending.clear();
  }

  private Optional<String> obstacle(int id, String address) {
    if (context.config().address().isEmpty()) {
      return Optional.of("a standalone member has no replication address; set quorate.members");
    }
    return peers.memberAddresses().entrySet().stream()
        .filter(member -> member.getKey() != id && member.getValue().equals(address))
        .map(member -> "member " + member.getKey() + " has the address " + address)
        .findFirst()
        .or(() -> context.link().unreachableReason(address));
  }

  private AddressChange publish(int id, String address) throws IOException {
    var change =
        new AddressChange(
            id,
            address,
            knownAddresses(id).stream()
                .filter(known -> !known.isEmpty() && !known.equals(address))
                .limit(MAX_REPLACED_ADDRESSES)
                .toList(),
            context.leadership().term(),
            peers.addressBook().get(id).map(AddressChange::sequence).orElse(0L) + 1);
    peers.addressBook().merge(List.of(change));
    peers.routes().keySet().forEach(peer -> peers.sendHello(peer, true));
    return change;
  }

  /** Returns the addresses that any member may have for {@code id}, the configured ones first. */
  private List<String> knownAddresses(int id) {
    var known = new LinkedHashSet<String>();
    peers.configuredMembers().stream()
        .filter(member -> member.id() == id)
        .forEach(member -> known.add(member.address()));
    for (Hello hello : peers.recentHello()) {
      for (String voter : hello.voters().split(",")) {
        if (voter.startsWith(id + "@")) {
          known.add(voter.substring(voter.indexOf('@') + 1));
        }
      }
      if (hello.self().id() == id) {
        known.add(hello.self().address());
      }
    }
    Optional.ofNullable(PeerEndpoint.find(members(), id))
        .ifPresent(peer -> known.add(peer.address()));
    peers
        .addressBook()
        .get(id)
        .ifPresent(
            last -> {
              known.add(last.address());
              known.addAll(last.replaced());
            });
    return List.copyOf(known);
  }

  private boolean isOnMajority(AddressChange change) {
    var holders = new ArrayList<PeerEndpoint>();
    if (peers.addressBook().all().contains(change)) {
      holders.add(context.identity().self());
    }
    peers.recentHello().stream()
        .filter(hello -> hello.addressChanges().contains(change))
        .forEach(hello -> holders.add(hello.self()));
    holders.retainAll(members().getVotingMembers());
    return holders.size() > members().getVotingMembers().size() / 2;
  }

  private RaftGroupMembers members() {
    return Objects.requireNonNull(context.members());
  }
}
