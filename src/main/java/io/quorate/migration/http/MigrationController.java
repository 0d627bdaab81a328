package io.quorate.migration.http;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.migration.zookeeper.MigrationService;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.state.Migration;
import io.quorate.state.Migration.Stage;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Handles {@code /migration}: starts, reports, completes and aborts a migration from ZooKeeper. Any
 * member can serve these requests.
 */
@Controller
class MigrationController implements MigrationApi {
  private static final int MAX_BODY_BYTES = 16 * 1024;
  private static final int MAX_ADDRESSES_LENGTH = 4096;
  private static final int MAX_CREDENTIAL_LENGTH = 256;
  private static final int MAX_STOPPED_SERVERS = 255;
  private static final long POLL_INTERVAL_MS = 100;

  /** How long a cutover request waits for the operator to stop the ZooKeeper servers. */
  private static final long CUTOVER_WAIT_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final HttpAuthenticator authenticator;
  private final BodyReader bodyReader;
  private final OperatorAuthorizer operators;
  private final MigrationService migrations;
  private final Coordinator coordinator;

  MigrationController(
      HttpAuthenticator authenticator,
      BodyReader bodyReader,
      OperatorAuthorizer operators,
      MigrationService migrations,
      Coordinator coordinator) {
    this.authenticator = authenticator;
    this.bodyReader = bodyReader;
    this.operators = operators;
    this.migrations = migrations;
    this.coordinator = coordinator;
  }

  @Override
  public Response start(HttpServletRequest request) {
    requireOperator(request);
    JsonNode json = readBody(request, Set.of("from", "quorum", "tls", "sasl"));
    String clientAddresses = JsonFields.text(json, "from", "", MAX_ADDRESSES_LENGTH);
    if (clientAddresses.isBlank()) {
      throw Problem.badArguments(
          "\"from\" must list the ensemble's servers, such as \"zk1:2181,zk2:2181,zk3:2181\"");
    }
    String quorum = JsonFields.text(json, "quorum", "", MAX_ADDRESSES_LENGTH);
    JsonNode sasl = json.path("sasl");
    if (!sasl.isMissingNode()) {
      JsonFields.requireObject(sasl, "\"sasl\"", Set.of("user", "password"));
    }
    var source =
        new Migration.Source(
            clientAddresses,
            quorum,
            JsonFields.flag(json, "tls", false),
            JsonFields.text(sasl, "user", "", MAX_CREDENTIAL_LENGTH),
            JsonFields.text(sasl, "password", "", MAX_CREDENTIAL_LENGTH));
    requireAccepted(request, await(startMigration(source)));
    return statusResponse(202);
  }

  private CompletableFuture<WriteResult> startMigration(Migration.Source source) {
    try {
      return migrations.start(source);
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public Response status(HttpServletRequest request) {
    RequestTarget target = RequestTarget.of(request, List.of("optional"));
    operators.require(request, "migrates the cluster");
    boolean hasNoMigration = await(migrations.status()).state().migration().stage() == Stage.NONE;
    return hasNoMigration && target.flag("optional") ? Response.of(204) : statusResponse(200);
  }

  @Override
  public Response abandon(HttpServletRequest request) {
    requireOperator(request);
    requireAccepted(request, await(migrations.abandon()));
    return Response.of(204);
  }

  @Override
  public Response finish(HttpServletRequest request) {
    requireOperator(request);
    JsonNode json = readBody(request, Set.of("unproven", "stopped"));
    boolean unproven = JsonFields.flag(json, "unproven", false);
    MigrationService.Status status =
        await(migrations.confirmStopped(parseStoppedServers(json.path("stopped"))));
    if (status.state().migration().stage() == Stage.FOLLOWING && !status.problems().isEmpty()) {
      throw new Problem(409, "CONFLICT", status.problems().getFirst())
          .with("problems", status.problems());
    }
    requireAccepted(request, await(migrations.startCutover(unproven)));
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
    if (state.migration().stage() != Stage.DONE) {
      throw new Problem(409, "CONFLICT", "the migration was aborted during the cutover");
    }
    var document = new LinkedHashMap<String, Object>();
    document.put("took", formatSeconds(state.migration().downtimeMs()));
    document.put("sessions", state.sessions().size());
    document.put("znodes", state.tree().size());
    document.put("zxid", "0x" + Long.toHexString(state.zxid()));
    return Response.of(200).json(document);
  }

  static String formatSeconds(long ms) {
    return String.format(Locale.ROOT, "%.1fs", ms / 1000.0);
  }

  private void requireOperator(HttpServletRequest request) {
    RequestTarget.of(request, List.of());
    operators.require(request, "migrates the cluster");
  }

  private JsonNode readBody(HttpServletRequest request, Set<String> knownFields) {
    byte[] body = bodyReader.read(request, MAX_BODY_BYTES);
    if (body.length > 0) {
      ContentTypes.requireJson(request);
    }
    return JsonFields.dropNulls(JsonFields.read(body, knownFields));
  }

  private void requireAccepted(HttpServletRequest request, WriteResult result) {
    if (result.outcome() instanceof Outcome.Rejected rejected) {
      throw Problems.of(rejected, authenticator.authenticate(request), result.state().settings());
    }
  }

  private Response statusResponse(int status) {
    MigrationService.Status current = await(migrations.status());
    if (current.state().migration().stage() == Stage.NONE) {
      throw new Problem(
          404,
          "NONODE",
          "this cluster has no migration from ZooKeeper; start one with POST /migration");
    }
    return Response.of(status).json(statusDocument(current));
  }

  private static Map<String, Object> statusDocument(MigrationService.Status status) {
    State state = status.state();
    Migration migration = state.migration();
    State copy = migration.pendingSnapshot();
    var document = new LinkedHashMap<String, Object>();
    document.put(
        "phase",
        switch (migration.stage()) {
          case NONE, COPYING -> "copying";
          case FOLLOWING -> copy == null ? "following" : "copying";
          case TAKING_OVER -> "taking-over";
          case DONE -> "done";
          case LEAVING -> "leaving";
          case ABANDONED -> "abandoned";
        });
    document.put("from", migration.source().clients());
    document.put("zxid", "0x" + Long.toHexString(state.zxid()));
    document.put("lagTransactions", status.lagTransactions());
    document.put("znodes", (copy == null ? state : copy).tree().size());
    document.put("sessions", (copy == null ? state : copy).sessions().size());
    document.put("digest", migration.digestCheck().name().toLowerCase(Locale.ROOT));
    document.put("problems", status.problems());
    return document;
  }
}
