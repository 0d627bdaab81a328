package io.quorate.migration.mirror;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.member.NewClusterDirectory;
import io.quorate.migration.mirror.MirrorSchemas.MirrorStatus;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.server.Clock;
import io.quorate.server.Coordinator;
import io.quorate.server.LeaderRpc;
import io.quorate.server.WriteResult;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.MirroredTree;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Handles {@code /mirror} on the standby cluster: starts, reports, promotes and stops the mirror.
 */
@Controller
class MirrorController implements MirrorApi {
  private static final int MAX_BODY_BYTES = 16 * 1024;
  private static final Set<String> KNOWN_FIELDS = Set.of("from", "path", "into", "user");
  private static final long PROMOTION_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The ACL of the mirror znode. It contains the source's password, so no client may read it. */
  private static final Acl NO_ACCESS_ACL =
      new Acl(List.of(new Acl.Entry(Acl.READ, "digest", "mirror:nobody")));

  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final OperatorAuthorizer operators;
  private final Coordinator coordinator;
  private final ClusterAdmin cluster;
  private final SourceHttpClient sourceClient;

  MirrorController(
      BodyReader bodyReader,
      StateReader stateReader,
      OperatorAuthorizer operators,
      Coordinator coordinator,
      ClusterAdmin cluster,
      SourceHttpClient sourceClient) {
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.operators = operators;
    this.coordinator = coordinator;
    this.cluster = cluster;
    this.sourceClient = sourceClient;
  }

  @Override
  public Response mirror(HttpServletRequest request) {
    operators.require(request, "mirrors other clusters");
    ContentTypes.requireJson(request);
    JsonNode body = JsonFields.read(bodyReader.read(request, MAX_BODY_BYTES), KNOWN_FIELDS);
    return startMirror(
        Mirror.initial(
            SourceCluster.parseUrl(JsonFields.text(body, "from", "")),
            path(body, "path"),
            path(body, "into"),
            JsonFields.text(body, "user", "")));
  }

  /**
   * Rejects an empty path, so that an unset variable in a script does not select the whole tree.
   */
  private static ZPath path(JsonNode body, String field) {
    if (body.has(field) && JsonFields.text(body, field, "").isEmpty()) {
      throw Problem.badArguments("\"" + field + "\" must not be empty; omit it to select /");
    }
    return ZPath.of(JsonFields.text(body, field, "/"));
  }

  private Response startMirror(Mirror requested) {
    requireDifferentCluster(requested);
    State state = stateReader.linearizableState();
    if (MirroredTree.root(state).isPresent()) {
      throw conflict("this cluster already has a mirror; promote or delete it first");
    }
    requireEmpty(state, requested.into());
    Optional<String> keysReason = keysExcludedReason(requested, state);
    Mirror mirror =
        keysReason.isEmpty() ? requested.withKeyPhase(Mirror.KeyPhase.COPYING) : requested;
    requireNoRuleLoss(mirror, state.rules());
    var ops = new ArrayList<Command.Op>();
    ops.add(
        new Command.Create(
            MirroredTree.MIRROR.parent(),
            MirroredTree.MIRROR.name(),
            Command.Naming.EXACT,
            mirror.serialize(),
            MirroredTree.CONTENT_TYPE,
            NO_ACCESS_ACL,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
    if (state.find(mirror.into()) == null) {
      ops.add(
          new Command.Put(
              mirror.into(),
              Bytes.EMPTY,
              null,
              Precondition.ABSENT,
              Acl.OPEN,
              Lifetime.PERSISTENT,
              Command.Parents.CREATED));
    }
    WriteResult result =
        submit(
            mirror.hasKeys()
                ? new Command.KeySteps(ops, List.of(new KeyStep.RequireEmpty()))
                : new Command.Multi(ops));
    try {
      // Check again: a client may have written there before the subtree became read-only.
      requireEmpty(result.state(), mirror.into());
    } catch (Problem e) {
      submit(removeMirrorCommand(mirror));
      throw e;
    }
    JsonNode status = Json.MAPPER.createObjectNode().put("keysReason", keysReason.orElse(""));
    return Response.of(202)
        .zxid(result.zxid())
        .json(statusDocument(mirror, result.state(), status));
  }

  /** Returns why the new mirror cannot include keys, or empty if it can. */
  private Optional<String> keysExcludedReason(Mirror mirror, State state) {
    Optional<String> reason = KeyMirroringReasons.unsupportedReason(mirror, state);
    try {
      reason = reason.isPresent() ? reason : sourceClient.source(mirror).keysUnavailableReason();
    } catch (IOException e) {
      throw new Problem(
          502, "CONNECTIONLOSS", mirror.from() + " did not respond to the key feed request");
    }
    if (reason.isEmpty() && !state.keys().isEmpty()) {
      throw conflict(KeyMirroringReasons.NOT_EMPTY);
    }
    return reason;
  }

  /** Rejects a mirror that would remove a rule of this cluster, and so might unmask a secret. */
  private void requireNoRuleLoss(Mirror mirror, Rules local) {
    try {
      Optional<JsonNode> source =
          local.isEmpty() ? Optional.empty() : sourceClient.source(mirror).rules();
      if (source.isEmpty()) {
        return;
      }
      for (Command change : MirroredRules.changes(mirror, source.get(), local)) {
        if (change instanceof Command.OfRules rules && local.at(rules.scope()) != null) {
          throw conflict(
              "the mirror would replace this cluster's rules on "
                  + rules.scope()
                  + ": set them on the source too, or delete them here");
        }
      }
    } catch (IOException e) {
      throw new Problem(502, "CONNECTIONLOSS", mirror.from() + " did not provide usable rules");
    }
  }

  private void requireDifferentCluster(Mirror mirror) {
    String sourceClusterId;
    try {
      sourceClusterId = sourceClient.source(mirror).clusterId();
    } catch (IOException e) {
      throw new Problem(
          502, "CONNECTIONLOSS", mirror.from() + " did not respond as a Quorate cluster");
    }
    if (sourceClusterId.isEmpty() || sourceClusterId.equals(cluster.view().clusterId())) {
      throw Problem.badArguments("\"from\" must be a Quorate cluster other than this one");
    }
  }

  private static void requireEmpty(State state, ZPath into) {
    state
        .tree()
        .forEachBelow(
            into,
            null,
            (path, node) -> {
              if (MirroredTree.isMirrored(into, path)) {
                throw conflict("the target " + into + " is not empty: it contains " + path);
              }
              return true;
            });
  }

  private static Problem conflict(String detail) {
    return new Problem(409, "CONFLICT", detail);
  }

  private WriteResult submit(Command command) {
    WriteResult result = await(coordinator.submit(Submission.of(Author.CLUSTER, command)));
    if (result.outcome().isRejection()) {
      throw conflict("the mirror was started or stopped concurrently; check GET /mirror");
    }
    return result;
  }

  private static Command removeMirrorCommand(Mirror mirror, KeyStep finalStep) {
    List<Command.Op> delete = List.of(new Command.Delete(MirroredTree.MIRROR, Precondition.NONE));
    return mirror.hasKeys()
        ? new Command.KeySteps(delete, List.of(finalStep))
        : new Command.Multi(delete);
  }

  private static Command removeMirrorCommand(Mirror mirror) {
    return removeMirrorCommand(mirror, new KeyStep.AbortLoad());
  }

  /**
   * Returns a step that moves past every revision the source may have assigned, and drops the
   * history.
   */
  private KeyStep bumpRevision() {
    long localRevision = coordinator.state().keys().revision();
    return new KeyStep.Loaded(
        NewClusterDirectory.revisionAfterLoss(localRevision, Clock.SYSTEM.wallMs()),
        OptionalLong.empty());
  }

  /** Fetches the mirror's status from the leader. */
  private JsonNode status() {
    try {
      return Json.parse(await(cluster.callLeader(LeaderRpc.MIRROR_STATUS)));
    } catch (RuntimeException e) {
      return Json.MAPPER.createObjectNode().put("problem", "no response from the leader");
    }
  }

  /**
   * Authorizes the operator and returns the current mirror, or fails with 404.
   *
   * @param action completes the error message "only an operator …"
   */
  private Mirror requireMirror(HttpServletRequest request, String action) {
    operators.requireForControl(request, action);
    return Mirror.of(coordinator.state())
        .orElseThrow(() -> new Problem(404, "NONODE", "this cluster has no mirror"));
  }

  private static MirrorStatus statusDocument(Mirror mirror, State state, JsonNode status) {
    String problem = status.path("problem").asString("");
    return new MirrorStatus(
        mirror.from().toString(),
        mirror.path().toString(),
        mirror.into().toString(),
        mirror.isFollowing() ? "following" : "copying",
        Json.hex(Math.max(mirror.zxid(), status.path("zxid").asLong(0))),
        mirror.hasKeys() ? "mirrored" : "not mirrored",
        mirror.hasKeys() ? state.keys().revision() : null,
        mirror.hasKeys() ? null : keysReason(mirror, state, status),
        status.has("lagMs") ? status.path("lagMs").asLong() : null,
        problem.isEmpty() ? null : problem);
  }

  private static String keysReason(Mirror mirror, State state, JsonNode status) {
    String reason = status.path("keysReason").asString("");
    return KeyMirroringReasons.unsupportedReason(mirror, state)
        .orElse(reason.isEmpty() ? "the source has not provided a key feed" : reason);
  }

  @Override
  public Response status(HttpServletRequest request) {
    Mirror mirror = requireMirror(request, "views the mirror's status");
    JsonNode status = status();
    State state = coordinator.state();
    return Response.of(200).zxid(state.zxid()).json(statusDocument(mirror, state, status));
  }

  @Override
  public Response promote(HttpServletRequest request) {
    boolean shouldBumpRevision = RequestTarget.of(request).flag(BUMP_REVISION);
    Mirror mirror = requireMirror(request, "promotes a standby");
    if (shouldBumpRevision && !mirror.hasKeys()) {
      throw Problem.badArguments("this mirror does not include keys: omit " + BUMP_REVISION);
    }
    OptionalLong sourceZxid = fetchSourceZxid(mirror);
    long replicatedZxid = awaitCatchUp(mirror, sourceZxid);
    boolean hasRulesAndPurges = sourceZxid.isPresent() && tryCopyRulesAndPurges();
    JsonNode status = status();
    // A key resync rolls the keys back to an older revision, regardless of the zxid reached before.
    boolean keysIncomplete =
        Mirror.of(coordinator.state()).orElse(mirror).keys() == Mirror.KeyPhase.COPYING;
    Command removal =
        shouldBumpRevision
            ? removeMirrorCommand(mirror, bumpRevision())
            : removeMirrorCommand(mirror);
    State promoted =
        submit(promotion(removal, Math.max(replicatedZxid, sourceZxid.orElse(0)))).state();
    MirrorStatus last = statusDocument(mirror, promoted, status);
    boolean isUnknown = !hasRulesAndPurges || keysIncomplete && replicatedZxid > 0;
    var document =
        new MirrorSchemas.PromotedMirror(
            Json.hex(replicatedZxid),
            keysIncomplete ? "incomplete" : last.keys(),
            last.revision(),
            last.keysReason(),
            isUnknown ? null : Math.max(0, sourceZxid.getAsLong() - replicatedZxid));
    return Response.of(200).zxid(coordinator.state().zxid()).json(document);
  }

  /** The mirror only polls for these, so they can be behind the replicated zxid. */
  private boolean tryCopyRulesAndPurges() {
    State state = stateReader.linearizableState();
    Mirror mirror = Mirror.of(state).orElse(null);
    if (mirror == null || state.level() < FormatLevel.RULES) {
      return true;
    }
    var commands = new ArrayList<Command>();
    try {
      SourceCluster source = sourceClient.source(mirror);
      Optional<JsonNode> rules = source.rules();
      if (rules.isPresent()) {
        commands.addAll(MirroredRules.changes(mirror, rules.get(), state.rules()));
      }
      for (JsonNode purge :
          source.purges(mirror.purgeZxid()).orElseGet(Json.MAPPER::createArrayNode)) {
        MirroredPurges.toCommand(mirror, purge).ifPresent(commands::add);
      }
      boolean isComplete = true;
      for (Command command : commands) {
        isComplete &=
            !coordinator
                .submit(Submission.of(Author.CLUSTER, command))
                .join()
                .outcome()
                .isRejection();
      }
      return isComplete;
    } catch (IOException | CompletionException e) {
      return false; // a failover must not depend on the source
    }
  }

  /** Raises the zxid above the source's. A failover must also work during a rolling upgrade. */
  private Command promotion(Command removal, long sourceZxid) {
    State state = coordinator.state();
    long known = Math.max(state.zxid(), sourceZxid);
    return state.level() < FormatLevel.PROMOTION
        ? removal
        : new Command.Promote(
            NewClusterDirectory.zxidAfterLoss(known, Clock.SYSTEM.wallMs()), removal);
  }

  private OptionalLong fetchSourceZxid(Mirror mirror) {
    try {
      return OptionalLong.of(await(sourceClient.source(mirror).latestZxid()));
    } catch (RuntimeException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * Waits briefly for the mirror to catch up, if the source is reachable. Returns the replicated
   * zxid.
   */
  private long awaitCatchUp(Mirror mirror, OptionalLong sourceZxid) {
    long deadline = System.nanoTime() + PROMOTION_WAIT_NANOS;
    long replicatedZxid = mirror.zxid();
    do {
      replicatedZxid = Math.max(replicatedZxid, status().path("zxid").asLong(0));
      if (sourceZxid.isEmpty() || replicatedZxid >= sourceZxid.getAsLong()) {
        return replicatedZxid;
      }
      RequestThread.sleep(50);
    } while (System.nanoTime() - deadline < 0);
    return replicatedZxid;
  }

  @Override
  public Response end(HttpServletRequest request) {
    submit(removeMirrorCommand(requireMirror(request, "stops a mirror")));
    return Response.of(204);
  }
}
