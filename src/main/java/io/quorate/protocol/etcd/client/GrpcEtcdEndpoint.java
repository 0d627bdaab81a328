package io.quorate.protocol.etcd.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.quorate.protocol.etcd.api.AlarmMember;
import io.quorate.protocol.etcd.api.AlarmRequest;
import io.quorate.protocol.etcd.api.AlarmRequest.AlarmAction;
import io.quorate.protocol.etcd.api.AlarmResponse;
import io.quorate.protocol.etcd.api.AlarmType;
import io.quorate.protocol.etcd.api.AuthRoleListRequest;
import io.quorate.protocol.etcd.api.AuthRoleListResponse;
import io.quorate.protocol.etcd.api.AuthStatusRequest;
import io.quorate.protocol.etcd.api.AuthStatusResponse;
import io.quorate.protocol.etcd.api.AuthUserListRequest;
import io.quorate.protocol.etcd.api.AuthUserListResponse;
import io.quorate.protocol.etcd.api.AuthenticateRequest;
import io.quorate.protocol.etcd.api.AuthenticateResponse;
import io.quorate.protocol.etcd.api.HashKVRequest;
import io.quorate.protocol.etcd.api.HashKVResponse;
import io.quorate.protocol.etcd.api.LeaseLeasesRequest;
import io.quorate.protocol.etcd.api.LeaseLeasesResponse;
import io.quorate.protocol.etcd.api.LeaseStatus;
import io.quorate.protocol.etcd.api.LeaseTimeToLiveRequest;
import io.quorate.protocol.etcd.api.LeaseTimeToLiveResponse;
import io.quorate.protocol.etcd.api.MemberListRequest;
import io.quorate.protocol.etcd.api.MemberListResponse;
import io.quorate.protocol.etcd.api.RangeRequest;
import io.quorate.protocol.etcd.api.RangeResponse;
import io.quorate.protocol.etcd.api.ResponseHeader;
import io.quorate.protocol.etcd.api.SnapshotRequest;
import io.quorate.protocol.etcd.api.SnapshotResponse;
import io.quorate.protocol.etcd.api.WatchCreateRequest;
import io.quorate.protocol.etcd.api.WatchRequest;
import io.quorate.protocol.etcd.api.WatchResponse;
import io.quorate.state.mvcc.Lease;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/** Maps the operations of an {@link EtcdEndpoint} to etcd's RPCs. */
final class GrpcEtcdEndpoint implements EtcdEndpoint {
  private static final long TIMEOUT_MS = 4_000;

  /** For calls whose duration grows with the database, and for each chunk of a snapshot. */
  private static final long SCAN_TIMEOUT_MS = 60_000;

  private static final int MAX_LEASE_CALLS_IN_FLIGHT = 64;

  /** The lowest key and, as a range end, all keys. */
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private final GrpcEtcdCluster cluster;
  private final String url;
  private final long clusterId;

  GrpcEtcdEndpoint(GrpcEtcdCluster cluster, String url, long clusterId) {
    this.cluster = cluster;
    this.url = url;
    this.clusterId = clusterId;
  }

  @Override
  public String url() {
    return url;
  }

  @Override
  public Header identify() throws IOException {
    ResponseHeader header = range(RangeRequest.newBuilder().setSerializable(true));
    return new Header(header.getClusterId(), header.getMemberId(), header.getRevision());
  }

  @Override
  public long revision() throws IOException {
    return range(RangeRequest.newBuilder()).getRevision();
  }

  @Override
  public long keyCount() throws IOException {
    var all = RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).setCountOnly(true);
    return call("KV/Range", all.build(), RangeResponse.getDefaultInstance(), SCAN_TIMEOUT_MS)
        .getCount();
  }

  @Override
  public boolean isCompacted(long revision) throws IOException {
    try {
      range(RangeRequest.newBuilder().setSerializable(true).setRevision(revision));
      return false;
    } catch (ErrorResponseException e) {
      if (String.valueOf(e.getMessage()).endsWith("has been compacted")) {
        return true;
      }
      throw e;
    }
  }

  private ResponseHeader range(RangeRequest.Builder request) throws IOException {
    request.setKey(ZERO).setCountOnly(true);
    return call("KV/Range", request.build(), RangeResponse.getDefaultInstance()).getHeader();
  }

  @Override
  public List<Member> members() throws IOException {
    return call(
            "Cluster/MemberList",
            MemberListRequest.getDefaultInstance(),
            MemberListResponse.getDefaultInstance())
        .getMembersList()
        .stream()
        .map(
            member ->
                new Member(
                    member.getID(), member.getName(), List.copyOf(member.getClientURLsList())))
        .toList();
  }

  @Override
  public Hash hash() throws IOException {
    HashKVResponse response =
        call(
            "Maintenance/HashKV",
            HashKVRequest.getDefaultInstance(),
            HashKVResponse.getDefaultInstance(),
            SCAN_TIMEOUT_MS);
    // Before 3.6 the header has the hashed revision.
    long revision =
        response.getHashRevision() > 0
            ? response.getHashRevision()
            : response.getHeader().getRevision();
    return new Hash(response.getHash(), revision, response.getCompactRevision());
  }

  @Override
  public OptionalLong authVersion() throws IOException {
    try {
      AuthStatusResponse status =
          call(
              "Auth/AuthStatus",
              AuthStatusRequest.getDefaultInstance(),
              AuthStatusResponse.getDefaultInstance());
      // Enabling authentication does not increment the revision.
      return OptionalLong.of(2 * status.getAuthRevision() + (status.getEnabled() ? 1 : 0));
    } catch (ErrorResponseException e) {
      if (String.valueOf(e.getMessage()).contains("unknown method")) {
        return OptionalLong.empty();
      }
      throw e;
    }
  }

  /** Logs in without a name, because etcd 3.4 has no {@code AuthStatus}. */
  @Override
  public boolean isAuthEnabled() throws IOException {
    try {
      call(
          "Auth/Authenticate",
          AuthenticateRequest.getDefaultInstance(),
          AuthenticateResponse.getDefaultInstance());
    } catch (ErrorResponseException e) {
      String error = String.valueOf(e.getMessage());
      if (error.endsWith("authentication is not enabled")) {
        return false;
      }
      if (!error.contains("authentication failed")) {
        throw e;
      }
    }
    return true;
  }

  @Override
  public boolean hasAccounts() throws IOException {
    return call(
                    "Auth/UserList",
                    AuthUserListRequest.getDefaultInstance(),
                    AuthUserListResponse.getDefaultInstance())
                .getUsersCount()
            > 0
        || call(
                    "Auth/RoleList",
                    AuthRoleListRequest.getDefaultInstance(),
                    AuthRoleListResponse.getDefaultInstance())
                .getRolesCount()
            > 0;
  }

  @Override
  public Set<Long> corruptAlarms() throws IOException {
    return alarm(AlarmAction.GET, 0).getAlarmsList().stream()
        .filter(alarm -> alarm.getAlarm() == AlarmType.CORRUPT)
        .map(AlarmMember::getMemberID)
        .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public void activateCorruptAlarm(long memberId) throws IOException {
    alarm(AlarmAction.ACTIVATE, memberId);
  }

  @Override
  public void deactivateCorruptAlarm(long memberId) throws IOException {
    alarm(AlarmAction.DEACTIVATE, memberId);
  }

  private AlarmResponse alarm(AlarmAction action, long memberId) throws IOException {
    var request =
        AlarmRequest.newBuilder()
            .setAction(action)
            .setMemberID(memberId)
            .setAlarm(AlarmType.CORRUPT);
    return call("Maintenance/Alarm", request.build(), AlarmResponse.getDefaultInstance());
  }

  @Override
  public List<Long> leaseIds() throws IOException {
    return call(
            "Lease/LeaseLeases",
            LeaseLeasesRequest.getDefaultInstance(),
            LeaseLeasesResponse.getDefaultInstance(),
            SCAN_TIMEOUT_MS)
        .getLeasesList()
        .stream()
        .map(LeaseStatus::getID)
        .toList();
  }

  @Override
  public List<Lease> leases(List<Long> ids) throws IOException {
    var leases = new ArrayList<Lease>(ids.size());
    var inFlight = new ArrayDeque<GrpcCall<LeaseTimeToLiveResponse>>();
    Iterator<Long> remaining = ids.iterator();
    try {
      while (remaining.hasNext() || !inFlight.isEmpty()) {
        while (remaining.hasNext() && inFlight.size() < MAX_LEASE_CALLS_IN_FLIGHT) {
          var request = LeaseTimeToLiveRequest.newBuilder().setID(remaining.next()).build();
          inFlight.add(
              cluster.start(
                  url,
                  "Lease/LeaseTimeToLive",
                  request,
                  LeaseTimeToLiveResponse.getDefaultInstance()));
        }
        LeaseTimeToLiveResponse lease = verified(inFlight.element().result(TIMEOUT_MS));
        inFlight.remove();
        // The remaining TTL is negative both for a missing lease and for one that a frozen cluster
        // cannot expire.
        if (lease.getGrantedTTL() > 0) {
          leases.add(
              Lease.granted(lease.getID(), Math.max(Lease.MIN_TTL_SECONDS, lease.getGrantedTTL())));
        }
      }
      return leases;
    } finally {
      inFlight.forEach(GrpcCall::close);
    }
  }

  @Override
  public void snapshot(SnapshotSink sink) throws IOException {
    prepareStream();
    try (var call =
        cluster.start(
            url,
            "Maintenance/Snapshot",
            SnapshotRequest.getDefaultInstance(),
            SnapshotResponse.getDefaultInstance())) {
      for (Optional<SnapshotResponse> chunk = call.next(SCAN_TIMEOUT_MS);
          chunk.isPresent();
          chunk = call.next(SCAN_TIMEOUT_MS)) {
        sink.accept(chunk.get().getBlob().toByteArray(), chunk.get().getRemainingBytes());
      }
    }
  }

  @Override
  public Watch watch(long fromRevision) throws IOException {
    return new GrpcWatch(this, fromRevision);
  }

  GrpcCall<WatchResponse> startWatch(long fromRevision, boolean fragment) throws IOException {
    prepareStream();
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(ZERO)
            .setRangeEnd(ZERO)
            .setStartRevision(fromRevision)
            .setFragment(fragment);
    var request = WatchRequest.newBuilder().setCreateRequest(create).build();
    return cluster.start(
        url,
        "Watch/Watch",
        request,
        WatchResponse.getDefaultInstance(),
        fragment ? GrpcCall.MAX_MESSAGE_BYTES : GrpcWatch.MAX_UNFRAGMENTED_BYTES);
  }

  /**
   * Logs in if necessary, because a stream is not retried, and checks the cluster ID, which the
   * chunks of a snapshot do not carry.
   */
  private void prepareStream() throws IOException {
    revision();
    hasAccounts(); // needs the role root, whereas the user of a client certificate may only read
  }

  @Override
  public boolean servesV2() throws IOException {
    int status = cluster.httpStatus(url, "/v2/keys/", TIMEOUT_MS);
    return switch (status) {
      case 200, 401, 403 -> true;
      case 404 -> false;
      default -> throw new IOException(url + "/v2/keys/ responded with HTTP status " + status);
    };
  }

  private <A extends Message> A call(String method, Message request, A prototype)
      throws IOException {
    return call(method, request, prototype, TIMEOUT_MS);
  }

  private <A extends Message> A call(String method, Message request, A prototype, long timeoutMs)
      throws IOException {
    try (var call = cluster.start(url, method, request, prototype)) {
      return verified(call.result(timeoutMs));
    } catch (ErrorResponseException e) {
      if (!cluster.logInAfter(url, e)) {
        throw e;
      }
    }
    try (var call = cluster.start(url, method, request, prototype)) {
      return verified(call.result(timeoutMs));
    }
  }

  /** Returns the response if it comes from the expected cluster. */
  <A extends Message> A verified(A response) throws IOException {
    var header =
        (ResponseHeader)
            response.getField(response.getDescriptorForType().findFieldByName("header"));
    if (clusterId != 0 && header.getClusterId() != 0 && header.getClusterId() != clusterId) {
      throw new IOException(
          "%s belongs to cluster %x, not to the source cluster %x"
              .formatted(url, header.getClusterId(), clusterId));
    }
    return response;
  }
}
