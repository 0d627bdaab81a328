package io.quorate.protocol.etcd.cluster;

import io.quorate.protocol.etcd.api.AlarmRequest;
import io.quorate.protocol.etcd.api.AlarmRequest.AlarmAction;
import io.quorate.protocol.etcd.api.AlarmResponse;
import io.quorate.protocol.etcd.api.AlarmType;
import io.quorate.protocol.etcd.api.DefragmentRequest;
import io.quorate.protocol.etcd.api.DefragmentResponse;
import io.quorate.protocol.etcd.api.DowngradeRequest;
import io.quorate.protocol.etcd.api.DowngradeRequest.DowngradeAction;
import io.quorate.protocol.etcd.api.DowngradeResponse;
import io.quorate.protocol.etcd.api.HashKVRequest;
import io.quorate.protocol.etcd.api.HashKVResponse;
import io.quorate.protocol.etcd.api.HashRequest;
import io.quorate.protocol.etcd.api.HashResponse;
import io.quorate.protocol.etcd.api.MoveLeaderRequest;
import io.quorate.protocol.etcd.api.MoveLeaderResponse;
import io.quorate.protocol.etcd.api.SnapshotRequest;
import io.quorate.protocol.etcd.api.SnapshotResponse;
import io.quorate.protocol.etcd.api.StatusRequest;
import io.quorate.protocol.etcd.api.StatusResponse;
import io.quorate.protocol.etcd.auth.CallerPermissions;
import io.quorate.protocol.etcd.auth.EtcdAuthenticator;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.EtcdVersions;
import io.quorate.protocol.etcd.rpc.MemberRaftStatus;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.protocol.etcd.rpc.ResponseStream;
import io.quorate.protocol.etcd.rpc.RpcMethod;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.cluster.ClusterAdmin.Role;
import io.quorate.server.kv.KvStore;
import io.quorate.server.limit.HeapBudget.KeyUsage;
import io.vertx.grpc.common.GrpcStatus;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/**
 * Implements etcd's Maintenance service: member status, hashes, snapshots and leadership transfer.
 */
public final class MaintenanceService {
  private static final Pattern VERSION_PATTERN = Pattern.compile("\\d+\\.\\d+(\\.\\d+)?");

  private final ClusterView cluster;
  private final KvStore store;
  private final EtcdAuthenticator authenticator;
  private final ResponseHeaders responseHeaders;
  private final BackupSource backups;
  private final Executor executor;

  public MaintenanceService(
      ClusterView cluster,
      KvStore store,
      EtcdAuthenticator authenticator,
      ResponseHeaders responseHeaders,
      BackupSource backups,
      Executor executor) {
    this.cluster = cluster;
    this.store = store;
    this.authenticator = authenticator;
    this.responseHeaders = responseHeaders;
    this.backups = backups;
    this.executor = executor;
  }

  public CompletableFuture<StatusResponse> status(StatusRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client);
    MemberRaftStatus raftStatus = responseHeaders.raftStatus();
    MemberView self = ClusterService.findMember(cluster.view().members(), raftStatus.memberId());
    // Until the member has caught up, its revision may be older than one that it has already
    // served.
    long revision = store.isCaughtUp() ? store.status().revision() : 0;
    KeyUsage usage = cluster.keyUsage();
    var response =
        StatusResponse.newBuilder()
            .setHeader(responseHeaders.header(revision))
            .setVersion(EtcdVersions.SERVER)
            .setStorageVersion(EtcdVersions.CLUSTER)
            // Equal sizes: there is no fragmentation for a defragmentation to reclaim.
            .setDbSize(usage.usedBytes())
            .setDbSizeInUse(usage.usedBytes())
            .setDbSizeQuota(usage.quotaBytes())
            .setLeader(raftStatus.leaderId())
            .setRaftTerm(raftStatus.term())
            .setRaftIndex(Math.max(self.committed(), self.applied()))
            .setRaftAppliedIndex(self.applied())
            .setIsLearner(self.role() == Role.OBSERVER);
    if (raftStatus.leaderId() == 0) {
      response.addErrors("etcdserver: no leader");
    }
    return CompletableFuture.completedFuture(response.build());
  }

  /**
   * Quorate has no alarms to activate or deactivate: a member rejects writes automatically while
   * its disk is full.
   */
  public CompletableFuture<AlarmResponse> alarm(AlarmRequest request, EtcdCaller client) {
    CallerPermissions permissions = authenticator.permissionsOf(client);
    if (request.getAction() != AlarmAction.GET) {
      permissions.requireMaintenance();
    }
    if (request.getAction() == AlarmAction.ACTIVATE && request.getAlarm() != AlarmType.NONE) {
      throw EtcdException.serverError(
          GrpcStatus.UNIMPLEMENTED,
          "alarms cannot be activated; writes are rejected automatically while the disk is full");
    }
    return CompletableFuture.completedFuture(
        AlarmResponse.newBuilder().setHeader(responseHeaders.header()).build());
  }

  /** A no-op, because checkpoints are written without fragmentation. */
  public CompletableFuture<DefragmentResponse> defragment(
      DefragmentRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireMaintenance();
    return CompletableFuture.completedFuture(DefragmentResponse.getDefaultInstance());
  }

  /** Maps 0, the hash of an empty store, to 1, because JSON omits zero values. */
  private static int nonZero(int hash) {
    return hash == 0 ? 1 : hash;
  }

  public CompletableFuture<HashResponse> hash(HashRequest request, EtcdCaller client) {
    return authenticator
        .storeFor(client)
        .hash(0)
        .thenApply(
            hashed ->
                HashResponse.newBuilder()
                    .setHeader(responseHeaders.header(hashed.revision()))
                    .setHash(nonZero(hashed.result().hash()))
                    .build());
  }

  public CompletableFuture<HashKVResponse> hashKv(HashKVRequest request, EtcdCaller client) {
    return authenticator
        .storeFor(client)
        .hash(request.getRevision())
        .thenApply(
            hashed ->
                HashKVResponse.newBuilder()
                    .setHeader(responseHeaders.header(hashed.revision()))
                    .setHash(nonZero(hashed.result().hash()))
                    .setCompactRevision(
                        hashed.result().compacted() == 0
                            ? -1
                            : Math.min(hashed.result().compacted(), hashed.revision()))
                    .setHashRevision(hashed.result().revision())
                    .build());
  }

  public CompletableFuture<MoveLeaderResponse> moveLeader(
      MoveLeaderRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireOperator();
    MemberRaftStatus raftStatus = responseHeaders.raftStatus();
    if (raftStatus.leaderId() != raftStatus.memberId()) {
      throw EtcdException.serverError(GrpcStatus.FAILED_PRECONDITION, "not leader");
    }
    boolean isVoter =
        cluster.view().members().stream()
            .anyMatch(
                member -> member.id() == request.getTargetID() && member.role() != Role.OBSERVER);
    if (!isVoter) {
      throw EtcdException.serverError(GrpcStatus.FAILED_PRECONDITION, "bad leader transferee");
    }
    return cluster
        .transferLeadership((int) request.getTargetID())
        .thenApply(
            view -> MoveLeaderResponse.newBuilder().setHeader(responseHeaders.header()).build());
  }

  /**
   * Always fails. An older Quorate version is started without preparation, so there is no downgrade
   * to enable or cancel.
   */
  public CompletableFuture<DowngradeResponse> downgrade(
      DowngradeRequest request, EtcdCaller client) {
    authenticator.permissionsOf(client).requireOperator();
    if (request.getAction() == DowngradeAction.CANCEL) {
      throw EtcdException.serverError(GrpcStatus.FAILED_PRECONDITION, "no inflight downgrade job");
    }
    if (!VERSION_PATTERN.matcher(request.getVersion()).matches()) {
      throw EtcdException.serverError(
          GrpcStatus.INVALID_ARGUMENT, "wrong downgrade target version format");
    }
    throw EtcdException.serverError(
        GrpcStatus.INVALID_ARGUMENT, "invalid downgrade target version");
  }

  public RpcMethod.ResponseProducer snapshot(
      SnapshotRequest request, EtcdCaller client, ResponseStream<SnapshotResponse> responses) {
    CallerPermissions permissions = authenticator.permissionsOf(client);
    permissions.requireOperator();
    return new SnapshotStream(backups, permissions.identities(), responses, executor);
  }
}
