package io.quorate.migration.http;

import static io.quorate.migration.http.MigrationSchemas.ETCD;
import static io.quorate.migration.http.MigrationSchemas.ZOOKEEPER;
import static io.quorate.protocol.http.connection.RequestThread.await;
import static java.util.Objects.requireNonNullElse;

import io.quorate.migration.MigrationMonitor;
import io.quorate.migration.etcd.EtcdMigrationService;
import io.quorate.migration.etcd.EtcdMigrationService.CheckedSource;
import io.quorate.migration.http.MigrationSchemas.MigrationSource;
import io.quorate.migration.http.MigrationSchemas.MigrationStatus;
import io.quorate.migration.http.MigrationSchemas.QuorumLogin;
import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.Https;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.WiderAccessDecision;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.server.access.MigrationGains;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Handles {@code /migration}: starts, reports, completes and aborts a migration from ZooKeeper or
 * etcd. Any member can serve these requests.
 */
@Controller
class MigrationController implements MigrationApi {
  private static final int MAX_BODY_BYTES = 16 * 1024;
  private static final int MAX_STOPPED_SERVERS = 255;
  private static final long POLL_INTERVAL_MS = 100;

  /** How long a cutover request waits for the operator to stop the source's servers. */
  private static final long CUTOVER_WAIT_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** How long a request that abandons a migration waits for the leader to unfreeze etcd. */
  private static final long UNFREEZE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(8);

  private static final String LOCKED_OUT =
      "the migration from etcd was abandoned, and etcd clients are still locked out so that none"
          + " writes to both clusters; remove this cluster's addresses from them, then send DELETE"
          + " /migration?release=true";

  private static final String AUTO_SYNC_WARNING =
      "a client with auto-sync or member discovery replaces its endpoints with etcd's member list,"
          + " and will not find this cluster: turn that off before the cutover, or restart the client after it";

  private static final String STOP_TIMING_WARNING =
      "stop each ZooKeeper server as soon as the cutover names it, best from a script; a later stop"
          + " occasionally blocks writes until that server is started again";

  private static final String RESTRICT_KEYS_FIRST =
      "etcd requires a client certificate, so first set a policy on /, close this cluster or require"
          + " certificates with quorate.tls.clients=need and no quorate.tls.http-port";

  private final HttpAuthenticator authenticator;
  private final BodyReader bodyReader;
  private final OperatorAuthorizer operators;
  private final MigrationService migrations;
  private final EtcdMigrationService etcdMigrations;
  private final Coordinator coordinator;
  private final Https https;

  MigrationController(
      HttpAuthenticator authenticator,
      BodyReader bodyReader,
      OperatorAuthorizer operators,
      MigrationService migrations,
      EtcdMigrationService etcdMigrations,
      Coordinator coordinator,
      Https https) {
    this.authenticator = authenticator;
    this.bodyReader = bodyReader;
    this.operators = operators;
    this.migrations = migrations;
    this.etcdMigrations = etcdMigrations;
    this.coordinator = coordinator;
    this.https = https;
  }

  @Override
  public Response start(ApiRequest request) {
    requireOperator(request);
    var decision = WiderAccessDecision.of(RequestTarget.of(request));
    JsonNode json = readBody(request);
    MigrationSource source = JsonRecords.read(json, "the body", MigrationSource.class);
    if (source.kind().isEmpty() && EtcdDetector.isEtcd(source.from())) {
      throw Problem.badArguments(
          "\"from\" names etcd, not ZooKeeper: add \"kind\":\"etcd\" (quorate migrate --kind"
              + " etcd)");
    }
    CompletableFuture<WriteResult> started =
        switch (source.kind()) {
          case "", ZOOKEEPER -> startFromZooKeeper(json, source);
          case ETCD -> startFromEtcd(json, source, decision);
          default -> throw Problem.badArguments("\"kind\" must be \"zookeeper\" or \"etcd\"");
        };
    requireAccepted(request, await(started));
    return statusResponse(202);
  }

  private CompletableFuture<WriteResult> startFromEtcd(
      JsonNode json, MigrationSource source, WiderAccessDecision decision) {
    JsonFields.requireObject(
        json, "a migration from etcd", JsonRecords.names(MigrationSource.class, ETCD));
    if (coordinator.state().migration().isInProgress()) {
      throw new Problem(409, "CONFLICT", "another migration is in progress; see GET /migration");
    }
    CheckedSource checked = checkEtcd(source);
    OptionalLong keyCount = checked.keysBehindCertificates();
    if (keyCount.isPresent() && !https.requiresCertificates()) {
      State state = await(coordinator.read(Consistency.LINEARIZABLE));
      decision.require(
          MigrationGains.ofRestrictedKeys(state, keyCount.getAsLong()),
          ZPath.ROOT,
          RESTRICT_KEYS_FIRST);
    }
    return etcdMigrations.start(checked);
  }

  private CheckedSource checkEtcd(MigrationSource source) {
    try {
      return etcdMigrations.check(
          source.from(), source.user(), new TlsPaths(source.cacert(), source.cert(), source.key()));
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage()));
    } catch (IOException e) {
      throw new Problem(
          502,
          "CONNECTIONLOSS",
          e.getMessage()
              + "; check \"from\", the TLS files and \"user\", which needs the role root");
    }
  }

  private CompletableFuture<WriteResult> startFromZooKeeper(JsonNode json, MigrationSource source) {
    JsonFields.requireObject(
        json, "a migration from ZooKeeper", JsonRecords.names(MigrationSource.class, ZOOKEEPER));
    if (source.from().isBlank()) {
      throw Problem.badArguments(
          "\"from\" must list the ensemble's servers, such as \"zk1:2181,zk2:2181,zk3:2181\"");
    }
    QuorumLogin sasl = requireNonNullElse(source.sasl(), new QuorumLogin("", ""));
    try {
      return migrations.start(
          new Migration.Source(
              source.from(), source.quorum(), source.tls(), sasl.user(), sasl.password()));
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public Response status(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    operators.require(request, "migrates the cluster");
    Migration migration = coordinator.state().migration();
    if (migration.stage() == Stage.ABANDONED
        && !isUnfreezing(migration)
        && !target.flag("optional")) {
      throw new Problem(404, "NONODE", LOCKED_OUT);
    }
    return migration.stage() == Stage.NONE && target.flag("optional")
        ? Response.of(204)
        : statusResponse(200);
  }

  @Override
  public Response abandon(ApiRequest request) {
    boolean release = RequestTarget.of(request).flag("release");
    operators.require(request, "migrates the cluster");
    Migration migration = latestMigration();
    if (!migration.locksOutEtcdClients()) {
      requireAccepted(request, await(migrations.abandon()));
      return Response.of(204);
    }
    requireAccepted(request, await(etcdMigrations.abandon()));
    long deadlineNanos = System.nanoTime() + UNFREEZE_WAIT_NANOS;
    while (isUnfreezing(coordinator.state().migration())) {
      if (System.nanoTime() - deadlineNanos > 0) {
        // Only a repeated request gives up on an etcd cluster that cannot be reached.
        if (release && migration.stage() == Stage.ABANDONED) {
          break;
        }
        return statusResponse(202);
      }
      RequestThread.sleep(POLL_INTERVAL_MS);
    }
    if (release) {
      requireAccepted(request, await(etcdMigrations.release()));
    }
    return Response.of(204);
  }

  private Migration latestMigration() {
    return await(coordinator.read(Consistency.LINEARIZABLE)).migration();
  }

  private static boolean isUnfreezing(Migration migration) {
    EtcdMigration etcd = migration.etcd();
    return migration.stage() == Stage.ABANDONED && etcd != null && etcd.freeze().mayBeActive();
  }

  @Override
  public Response finish(ApiRequest request) {
    requireOperator(request);
    var end = JsonRecords.read(readBody(request), "the body", MigrationSchemas.MigrationEnd.class);
    boolean unproven = end.unproven();
    EtcdMigration etcd = latestMigration().etcd();
    if (etcd != null && unproven) {
      throw Problem.badArguments("\"unproven\" applies only to ZooKeeper; etcd is always verified");
    }
    List<Long> stopped =
        etcd == null
            ? parseStoppedServers(end.stopped())
            : EtcdMigrationRequests.stoppedMembers(end.stopped(), etcd);
    MigrationMonitor.Status status = await(migrations.confirmStopped(stopped));
    if (status.state().migration().stage() == Stage.FOLLOWING && !status.problems().isEmpty()) {
      throw new Problem(409, "CONFLICT", status.problems().getFirst())
          .with("problems", status.problems());
    }
    if (etcd == null) {
      requireAccepted(request, await(migrations.startCutover(unproven)));
    } else if (coordinator.state().migration().stage() != Stage.DONE) {
      WriteResult result = await(etcdMigrations.startCutover());
      // The confirmations may have completed the cutover.
      if (result.state().migration().stage() != Stage.DONE) {
        requireAccepted(request, result);
      }
    }
    return awaitCutover();
  }

  /** Parses the IDs of the ZooKeeper servers that the operator declares permanently stopped. */
  private static List<Long> parseStoppedServers(JsonNode array) {
    var ids = new ArrayList<Long>();
    boolean isList = array.isMissingNode() || array.isArray();
    for (JsonNode id : array) {
      isList &= id.isIntegralNumber() && id.canConvertToLong();
      ids.add(id.asLong(0));
    }
    if (!isList || ids.size() > MAX_STOPPED_SERVERS) {
      throw Problem.badArguments(
          "\"stopped\" must be a list of ZooKeeper server IDs, such as [2,3]");
    }
    return ids;
  }

  /** Polls until the cutover is complete. The leader performs it whether or not a request waits. */
  private Response awaitCutover() {
    long deadlineNanos = System.nanoTime() + CUTOVER_WAIT_NANOS;
    while (coordinator.state().migration().stage() == Stage.TAKING_OVER) {
      if (System.nanoTime() - deadlineNanos > 0) {
        return statusResponse(202);
      }
      RequestThread.sleep(POLL_INTERVAL_MS);
    }
    State state = coordinator.state();
    EtcdMigration etcd = state.migration().etcd();
    if (etcd != null && state.migration().isInProgress()) {
      throw new Problem(
          409,
          "CONFLICT",
          "the cutover was cancelled, and etcd remains in use: " + etcd.cancelReason());
    }
    if (state.migration().stage() != Stage.DONE) {
      throw new Problem(409, "CONFLICT", "the migration was aborted during the cutover");
    }
    return Response.of(200).json(cutoverDocument(state));
  }

  private static MigrationStatus cutoverDocument(State state) {
    boolean isEtcd = state.migration().etcd() != null;
    return new MigrationStatus(
        /* phase= */ null,
        /* from= */ null,
        isEtcd ? null : Json.hex(state.zxid()),
        /* lagTransactions= */ null,
        isEtcd ? null : state.tree().size(),
        isEtcd ? null : state.sessions().size(),
        /* kind= */ null,
        isEtcd ? state.keys().revision() : null,
        isEtcd ? state.keys().keys().size() : null,
        isEtcd ? state.keys().leases().size() : null,
        /* frozen= */ null,
        /* cancelled= */ null,
        /* digest= */ null,
        /* problems= */ null,
        /* warnings= */ null,
        formatSeconds(state.migration().downtimeMs()));
  }

  static String formatSeconds(long ms) {
    return String.format(Locale.ROOT, "%.1fs", ms / 1000.0);
  }

  private void requireOperator(ApiRequest request) {
    operators.require(request, "migrates the cluster");
  }

  private JsonNode readBody(ApiRequest request) {
    byte[] body = bodyReader.read(request, MAX_BODY_BYTES);
    if (body.length > 0) {
      ContentTypes.requireJson(request);
    }
    return JsonFields.dropNulls(JsonFields.parse(body));
  }

  private void requireAccepted(ApiRequest request, WriteResult result) {
    if (result.outcome() instanceof Outcome.Rejected rejected) {
      throw Problems.of(rejected, authenticator.authenticate(request), result.state().settings());
    }
  }

  private Response statusResponse(int status) {
    Stage before = coordinator.state().migration().stage();
    MigrationMonitor.Status current = await(migrations.status());
    if (current.state().migration().stage() != before) {
      current = await(migrations.status()); // the leader may have described the earlier stage
    }
    if (current.state().migration().stage() == Stage.NONE) {
      throw new Problem(
          404,
          "NONODE",
          "this cluster has no migration from ZooKeeper or etcd; start one with POST /migration");
    }
    return Response.of(status).json(statusDocument(current));
  }

  private static MigrationStatus statusDocument(MigrationMonitor.Status status) {
    State state = status.state();
    Migration migration = state.migration();
    State copy = migration.pendingSnapshot();
    String phase =
        switch (migration.stage()) {
          case NONE, COPYING -> "copying";
          case FOLLOWING -> copy == null ? "following" : "copying";
          // Scripts stop ZooKeeper's servers on this phase, so it waits for the first instruction.
          case TAKING_OVER ->
              status.problems().equals(MigrationService.PREPARING_CUTOVER)
                  ? "following"
                  : "taking-over";
          case DONE -> "done";
          case LEAVING -> "leaving";
          case ABANDONED -> "abandoned";
        };
    EtcdMigration etcd = migration.etcd();
    boolean isEtcd = etcd != null;
    boolean isLockedOut = migration.stage() == Stage.ABANDONED && !isUnfreezing(migration);
    String cancelReason = etcd != null && migration.isInProgress() ? etcd.cancelReason() : "";
    var warnings = new ArrayList<>(status.warnings());
    warnings.add(isEtcd ? AUTO_SYNC_WARNING : STOP_TIMING_WARNING);
    return new MigrationStatus(
        phase,
        migration.source().clients(),
        isEtcd ? null : Json.hex(state.zxid()),
        status.lagTransactions(),
        isEtcd ? null : (copy == null ? state : copy).tree().size(),
        isEtcd ? null : (copy == null ? state : copy).sessions().size(),
        isEtcd ? "etcd" : null,
        isEtcd ? state.keys().revision() : null,
        isEtcd ? state.keys().keys().size() : null,
        isEtcd ? state.keys().leases().size() : null,
        etcd == null ? null : migration.stage() == Stage.TAKING_OVER && etcd.freeze().isVerified(),
        cancelReason.isEmpty() ? null : cancelReason,
        migration.digestCheck().name().toLowerCase(Locale.ROOT),
        isLockedOut ? List.of(LOCKED_OUT) : status.problems(),
        migration.isFollowing() || migration.isFollowingEtcd() ? warnings : null,
        /* took= */ null);
  }
}
