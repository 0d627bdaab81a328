package io.quorate.protocol.http.cluster;

import static io.quorate.protocol.http.connection.RequestThread.await;
import static java.util.Objects.requireNonNullElse;

import io.quorate.config.MemberAddress;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.cluster.ClusterSchemas.Addresses;
import io.quorate.protocol.http.cluster.ClusterSchemas.ClusterDocument;
import io.quorate.protocol.http.cluster.ClusterSchemas.Heap;
import io.quorate.protocol.http.cluster.ClusterSchemas.Member;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.LimitedHttpProtocol;
import io.quorate.protocol.http.connection.LongPoll;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.server.NotAppliedException;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.cluster.MemberStatusTable;
import io.quorate.server.cluster.StopIntent;
import io.quorate.server.cluster.StopRequester;
import io.quorate.server.limit.HeapUsage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/** Serves {@code /cluster}: member status, membership, leadership transfer and upgrades. */
@Controller
class ClusterController implements ClusterApi {
  private static final int MAX_BODY_BYTES = 4 * 1024;
  private static final int MAX_MEMBER_ID = 254;
  private static final long STOP_POLL_MS = 500;
  private static final long MAX_STOP_WAIT_MS = 600_000;

  private final BodyReader bodyReader;
  private final ClusterAdmin cluster;
  private final LongPoll longPoll;
  private final OperatorAuthorizer operatorAuthorizer;
  private final StopAuthorizer stopAuthorizer;

  ClusterController(
      BodyReader bodyReader,
      ClusterAdmin cluster,
      OperatorAuthorizer operatorAuthorizer,
      StopAuthorizer stopAuthorizer,
      LongPoll longPoll) {
    this.stopAuthorizer = stopAuthorizer;
    this.longPoll = longPoll;
    this.bodyReader = bodyReader;
    this.cluster = cluster;
    this.operatorAuthorizer = operatorAuthorizer;
  }

  @Override
  public Response cluster(ApiRequest request) {
    return clusterResponse(cluster.view(), 200);
  }

  @Override
  public Response awaitSafeToStop(ApiRequest request) {
    StopRequester requester = stopAuthorizer.requesterOf(request);
    boolean yieldsConnection = requester == StopRequester.UNAUTHORIZED;
    if (cluster.view().members().size() >= 3
        && !awaitNotNeeded(
            () -> cluster.pollStop(requester),
            () ->
                !longPoll.isRunning()
                    || (yieldsConnection && LimitedHttpProtocol.isNearLimit(request)),
            RequestThread::sleep)) {
      throw new NotAppliedException(
          NotAppliedException.Reason.NO_QUORUM,
          "the cluster would lose its quorum without this member; start the other voters first");
    }
    return Response.of(204);
  }

  /**
   * Waits until the quorum does not need this member, and returns false if it still does. A peer
   * that has just stopped looks healthy until its last status report expires, so the wait lasts at
   * least that long unless it is cancelled.
   */
  static boolean awaitNotNeeded(
      Supplier<StopIntent> poll, BooleanSupplier isCancelled, LongConsumer sleep) {
    for (long waitedMs = 0;
        waitedMs < MAX_STOP_WAIT_MS && !isCancelled.getAsBoolean();
        waitedMs += STOP_POLL_MS) {
      if (poll.get() == StopIntent.STOPPING && waitedMs > MemberStatusTable.MAX_REPORT_AGE_MS) {
        return true;
      }
      sleep.accept(STOP_POLL_MS);
    }
    return poll.get() != StopIntent.WAITING;
  }

  private Response clusterResponse(ClusterAdmin.View view, int status) {
    List<Member> members = view.members().stream().map(this::memberDocument).toList();
    return Response.of(status)
        .json(new ClusterDocument(view.clusterId(), cluster.upgrade().formatLevel(), members));
  }

  private Member memberDocument(MemberView member) {
    var build = cluster.upgrade().buildOf(member.id());
    return new Member(
        member.id(),
        member.role().name().toLowerCase(Locale.ROOT),
        member.term(),
        member.applied(),
        member.committed(),
        member.lagEntries(),
        new Addresses(
            emptyToNull(cluster.lastHttpAddress(member)),
            emptyToNull(member.zookeeper()),
            emptyToNull(member.etcd()),
            emptyToNull(member.address())),
        member.health().name().toLowerCase(Locale.ROOT).replace('_', '-'),
        member.zone(),
        roundTripMs(member),
        cluster.heapUsage(member.id()).map(ClusterController::heap).orElse(null),
        build.map(known -> known.version().isEmpty() ? "unknown" : known.version()).orElse(null),
        build.map(known -> known.formatLevel()).orElse(null));
  }

  private static Heap heap(HeapUsage usage) {
    return new Heap(
        usage.usedBytes(),
        usage.heap().budgetBytes(),
        usage.dataBytes(),
        usage.historyBytes(),
        usage.keptBytes());
  }

  private static Map<String, Double> roundTripMs(MemberView member) {
    var roundTrips = new LinkedHashMap<String, Double>();
    member
        .roundTripMicros()
        .forEach(
            (id, micros) ->
                roundTrips.put(Integer.toString(id), Math.round(micros / 10.0) / 100.0));
    return roundTrips;
  }

  private static @Nullable String emptyToNull(String address) {
    return address.isEmpty() ? null : address;
  }

  @Override
  public Response add(ApiRequest request) {
    requireOperator(request);
    var member = JsonRecords.read(readBody(request), "the body", ClusterSchemas.NewMember.class);
    String address = parseAddress(member.address());
    ClusterAdmin.Role role =
        switch (requireNonNullElse(member.role(), "voter")) {
          case "voter" -> ClusterAdmin.Role.FOLLOWER;
          case "observer" -> ClusterAdmin.Role.OBSERVER;
          default -> throw Problem.badArguments("\"role\" must be voter or observer");
        };
    return clusterResponse(
        awaitChange(cluster.add(parseMemberId(member.id()), address, role)), 201);
  }

  @Override
  public Response update(ApiRequest request, String id) {
    requireOperator(request);
    JsonNode body = readBody(request);
    String address =
        parseAddress(JsonRecords.bind(body, ClusterSchemas.MemberUpdate.class).address());
    if (body.size() > 1) {
      throw Problem.badArguments("only \"address\" can be changed");
    }
    return clusterResponse(awaitChange(cluster.updateAddress(existingMemberId(id), address)), 200);
  }

  @Override
  public Response remove(ApiRequest request, String id) {
    requireOperator(request);
    awaitChange(cluster.remove(existingMemberId(id)));
    return Response.of(204);
  }

  private int existingMemberId(String id) {
    int memberId = id.matches("\\d{1,3}") ? Integer.parseInt(id) : 0;
    if (cluster.view().members().stream().noneMatch(member -> member.id() == memberId)) {
      throw new Problem(404, "NONODE", "no member has ID " + id);
    }
    return memberId;
  }

  @Override
  public Response lead(ApiRequest request) {
    requireOperator(request);
    var leader = JsonRecords.read(readBody(request), "the body", ClusterSchemas.Leader.class);
    return clusterResponse(
        awaitChange(cluster.transferLeadership(parseMemberId(leader.id()))), 200);
  }

  @Override
  public Response finalizeUpgrade(ApiRequest request) {
    operatorAuthorizer.requireForControl(request, "finalizes an upgrade");
    return clusterResponse(
        awaitChange(cluster.upgrade().finalizeUpgrade().thenApply(done -> cluster.view())), 200);
  }

  private void requireOperator(ApiRequest request) {
    operatorAuthorizer.requireForControl(request, "changes the membership or the leader");
  }

  /**
   * Waits for a membership or leadership change and maps a {@link ClusterAdmin} rejection to an
   * HTTP error.
   */
  private static ClusterAdmin.View awaitChange(CompletableFuture<ClusterAdmin.View> change) {
    try {
      return await(change);
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage()));
    } catch (IllegalStateException e) {
      throw new Problem(409, "RECONFIGINPROGRESS", String.valueOf(e.getMessage()));
    } catch (UnsupportedOperationException e) {
      throw new Problem(501, "UNIMPLEMENTED", String.valueOf(e.getMessage()));
    }
  }

  private JsonNode readBody(ApiRequest request) {
    return JsonFields.dropNulls(Json.parse(bodyReader.readJson(request, MAX_BODY_BYTES)));
  }

  private static String parseAddress(String address) {
    if (!MemberAddress.isValid(address)) {
      throw Problem.badArguments(
          "\"address\" must be a replication address that the other members can connect to, e.g. host:9641");
    }
    return address;
  }

  private static int parseMemberId(JsonNode json) {
    int id = json.asInt(0);
    if (id < 1 || id > MAX_MEMBER_ID) {
      throw Problem.badArguments("\"id\" must be a member ID from 1 to " + MAX_MEMBER_ID);
    }
    return id;
  }
}
