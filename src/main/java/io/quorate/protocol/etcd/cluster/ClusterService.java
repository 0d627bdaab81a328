package io.quorate.protocol.etcd.cluster;

import io.quorate.config.Authority;
import io.quorate.config.MemberAddress;
import io.quorate.protocol.etcd.api.Member;
import io.quorate.protocol.etcd.api.MemberAddRequest;
import io.quorate.protocol.etcd.api.MemberAddResponse;
import io.quorate.protocol.etcd.api.MemberListRequest;
import io.quorate.protocol.etcd.api.MemberListResponse;
import io.quorate.protocol.etcd.api.MemberPromoteRequest;
import io.quorate.protocol.etcd.api.MemberPromoteResponse;
import io.quorate.protocol.etcd.api.MemberRemoveRequest;
import io.quorate.protocol.etcd.api.MemberRemoveResponse;
import io.quorate.protocol.etcd.api.MemberUpdateRequest;
import io.quorate.protocol.etcd.api.MemberUpdateResponse;
import io.quorate.protocol.etcd.auth.EtcdAuthenticator;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.server.cluster.AdvertisedAddresses;
import io.quorate.server.cluster.ClusterAdmin.Health;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.cluster.ClusterAdmin.View;
import io.vertx.grpc.common.GrpcStatus;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Implements etcd's Cluster service, with the member IDs and addresses that {@code /cluster}
 * reports. An observer appears as an etcd learner.
 */
public final class ClusterService {
  private static final int MAX_MEMBER_ID = 254;

  /** Maximum replication lag at which a learner can be promoted. */
  private static final long MAX_PROMOTION_LAG_ENTRIES = 1_000;

  private final ClusterView cluster;
  private final EtcdAuthenticator authenticator;
  private final ResponseHeaders responseHeaders;
  private final String scheme;

  /**
   * @param scheme URL scheme of the client ports: {@code http} or {@code https}
   */
  public ClusterService(
      ClusterView cluster,
      EtcdAuthenticator authenticator,
      ResponseHeaders responseHeaders,
      String scheme) {
    this.cluster = cluster;
    this.authenticator = authenticator;
    this.responseHeaders = responseHeaders;
    this.scheme = scheme;
  }

  /** The response header has no revision. */
  public CompletableFuture<MemberListResponse> list(MemberListRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireMemberList();
    return syncIfLinearizable(request.getLinearizable())
        .thenApply(
            ignored ->
                MemberListResponse.newBuilder()
                    .setHeader(responseHeaders.headerWithoutRevision())
                    .addAllMembers(memberMessages(client))
                    .build());
  }

  /** For a linearizable request, waits for a read index and fetches the pending members. */
  private CompletableFuture<?> syncIfLinearizable(boolean linearizable) {
    return linearizable
        ? responseHeaders.readIndex().thenCompose(ignored -> cluster.fetchPendingMembers())
        : CompletableFuture.completedFuture(null);
  }

  /**
   * Assigns the highest member ID + 1, with which the new member must be started. The call does not
   * wait for that start.
   */
  public CompletableFuture<MemberAddResponse> add(MemberAddRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireOperator();
    String address = peerAddress(request.getPeerURLsList());
    return cluster
        .fetchPendingMembers()
        .thenCompose(
            pending -> add(address, request.getIsLearner() ? Role.OBSERVER : Role.FOLLOWER))
        .thenApply(
            id ->
                MemberAddResponse.newBuilder()
                    .setHeader(responseHeaders.headerWithoutRevision())
                    .setMember(toMessage(findMember(allMembers(), id), client))
                    .addAllMembers(memberMessages(client))
                    .build());
  }

  private CompletableFuture<Integer> add(String address, Role role) {
    List<MemberView> existing = allMembers();
    requireUnused(address, existing.stream());
    int id = existing.stream().mapToInt(MemberView::id).max().orElse(0) + 1;
    if (id > MAX_MEMBER_ID) {
      throw EtcdException.serverError(
          GrpcStatus.FAILED_PRECONDITION,
          "the highest member ID is in use; add the member with POST /cluster/members");
    }
    return translateErrors(cluster.addPending(id, address, role)).thenApply(pending -> id);
  }

  public CompletableFuture<MemberRemoveResponse> remove(
      MemberRemoveRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireOperator();
    return cluster
        .fetchPendingMembers()
        .thenCompose(pending -> remove(request.getID()))
        .thenApply(
            view ->
                MemberRemoveResponse.newBuilder()
                    .setHeader(responseHeaders.headerWithoutRevision())
                    .addAllMembers(memberMessages(client))
                    .build());
  }

  private CompletableFuture<View> remove(long id) {
    MemberView target = findMember(allMembers(), id);
    boolean isLastVoter =
        cluster.view().members().stream()
            .filter(member -> member.role() != Role.OBSERVER)
            .allMatch(member -> member.id() == id);
    if (isLastVoter) {
      throw EtcdException.serverError(
          GrpcStatus.FAILED_PRECONDITION,
          "re-configuration failed due to not enough started members");
    }
    return translateErrors(cluster.remove(target.id()));
  }

  /** Changes a member's peer address. A running member binds it at its next start. */
  public CompletableFuture<MemberUpdateResponse> update(
      MemberUpdateRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireOperator();
    String address = peerAddress(request.getPeerURLsList());
    return cluster
        .fetchPendingMembers()
        .thenCompose(pending -> update(request.getID(), address))
        .thenApply(
            updated ->
                MemberUpdateResponse.newBuilder()
                    .setHeader(responseHeaders.headerWithoutRevision())
                    .addAllMembers(memberMessages(client))
                    .build());
  }

  private CompletableFuture<?> update(long id, String address) {
    MemberView current = findMember(allMembers(), id);
    requireUnused(address, allMembers().stream().filter(member -> member.id() != id));
    if (isStarted(current)) {
      return translateErrors(cluster.updateAddress(current.id(), address));
    }
    return translateErrors(
        cluster
            .remove(current.id())
            .thenCompose(removed -> cluster.addPending(current.id(), address, current.role())));
  }

  private static void requireUnused(String address, Stream<MemberView> members) {
    if (members.anyMatch(member -> member.address().equals(address))) {
      throw EtcdException.serverError(GrpcStatus.FAILED_PRECONDITION, "Peer URLs already exists");
    }
  }

  public CompletableFuture<MemberPromoteResponse> promote(
      MemberPromoteRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireOperator();
    MemberView learner = findMember(allMembers(), request.getID());
    if (learner.role() != Role.OBSERVER) {
      throw EtcdException.serverError(
          GrpcStatus.FAILED_PRECONDITION, "can only promote a learner member");
    }
    if (learner.health() != Health.OK || learner.lagEntries() > MAX_PROMOTION_LAG_ENTRIES) {
      throw EtcdException.serverError(
          GrpcStatus.FAILED_PRECONDITION,
          "can only promote a learner member which is in sync with leader");
    }
    return translateErrors(cluster.add(learner.id(), learner.address(), Role.FOLLOWER))
        .thenApply(
            view ->
                MemberPromoteResponse.newBuilder()
                    .setHeader(responseHeaders.headerWithoutRevision())
                    .addAllMembers(memberMessages(client))
                    .build());
  }

  /** Returns the current members and the pending ones, which were added but not started. */
  private List<MemberView> allMembers() {
    return Stream.concat(cluster.view().members().stream(), cluster.pendingMembers().stream())
        .toList();
  }

  private boolean isStarted(MemberView member) {
    return cluster.pendingMembers().stream().noneMatch(pending -> pending.id() == member.id());
  }

  /**
   * @throws EtcdException if there is no such member
   */
  static MemberView findMember(List<MemberView> members, long id) {
    return members.stream()
        .filter(member -> member.id() == id)
        .findFirst()
        .orElseThrow(() -> EtcdException.serverError(GrpcStatus.NOT_FOUND, "member not found"));
  }

  /** Returns {@code host:port} of the only peer URL. */
  private static String peerAddress(List<String> urls) {
    try {
      URI url = URI.create(urls.size() == 1 ? urls.getFirst() : "");
      String address = Authority.of(url).map(peer -> peer.host() + ":" + peer.port()).orElse("");
      if (MemberAddress.isValid(address) && url.getPath().isEmpty()) {
        return address;
      }
    } catch (IllegalArgumentException e) {
      // rejected below
    }
    throw EtcdException.serverError(GrpcStatus.INVALID_ARGUMENT, "given member URLs are invalid");
  }

  private static <T> CompletableFuture<T> translateErrors(CompletableFuture<T> change) {
    return change.exceptionallyCompose(
        failure -> CompletableFuture.failedFuture(EtcdException.ofMembershipChange(failure)));
  }

  private List<Member> memberMessages(EtcdCaller client) {
    return allMembers().stream().map(member -> toMessage(member, client)).toList();
  }

  /**
   * Converts a member to etcd's message. A member that is down keeps its client URL, so that health
   * checks can probe it. A pending member has neither a name nor a client URL. A standalone member
   * has no peer address, so its client URL uses the address that the client connected to.
   */
  private Member toMessage(MemberView view, EtcdCaller client) {
    var member =
        Member.newBuilder()
            .setID(view.id())
            .setName(isStarted(view) ? Integer.toString(view.id()) : "")
            .setIsLearner(view.role() == Role.OBSERVER);
    if (!view.address().isEmpty()) {
      member.addPeerURLs(scheme + "://" + view.address());
    }
    String clientAddress = isStarted(view) ? cluster.lastEtcdAddress(view) : "";
    AdvertisedAddresses advertised = cluster.advertisedBy(view.id());
    if (!clientAddress.isEmpty() && !advertised.etcdUrls().isEmpty()) {
      member.addAllClientURLs(advertised.etcdUrls());
    } else if (!clientAddress.isEmpty()) {
      member.addClientURLs(
          scheme
              + "://"
              + (view.address().isEmpty() && advertised.host().isEmpty()
                  ? bracketIpv6(client.peer().localAddress())
                      + clientAddress.substring(clientAddress.lastIndexOf(':'))
                  : clientAddress));
    }
    return member.build();
  }

  private static String bracketIpv6(String address) {
    return address.contains(":") ? "[" + address + "]" : address;
  }
}
