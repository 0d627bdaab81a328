package io.quorate.protocol.http.discovery;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.ViewReader;
import io.quorate.server.WriteResult;
import io.quorate.server.discovery.DrainRecord;
import io.quorate.server.discovery.DrainStateMachine;
import io.quorate.server.discovery.DrainStateMachine.Requester;
import io.quorate.server.discovery.DrainStateMachine.StatusChange;
import io.quorate.server.discovery.DrainStateMachine.StatusRequest;
import io.quorate.server.discovery.FailureReport;
import io.quorate.server.discovery.InstanceCodec;
import io.quorate.server.discovery.InstanceSnapshot;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Drains, enables and deregisters instances, with the commands of ordinary znodes. */
@Component
final class ServiceWrites {
  private final BodyReader bodyReader;
  private final CommandSubmitter submitter;
  private final InstanceCommands commands;

  ServiceWrites(BodyReader bodyReader, CommandSubmitter submitter, InstanceCommands commands) {
    this.bodyReader = bodyReader;
    this.submitter = submitter;
    this.commands = commands;
  }

  Response update(ApiRequest request, ZPath path) {
    byte[] body = bodyReader.readJson(request, Registrations.MAX_BODY_BYTES);
    Boolean enabled = JsonRecords.read(body, ServiceSchemas.InstanceChange.class).enabled();
    if (enabled == null) {
      throw Problem.badArguments("\"enabled\" is required: false drains the instance");
    }
    return commands.untilApplied(
        path,
        writeOptions(request, body),
        (options, state) -> tryUpdate(request, path, enabled, options, state));
  }

  private Optional<Response> tryUpdate(
      ApiRequest request, ZPath path, boolean requested, WriteOptions options, State state) {
    Znode node = ViewReader.findOrDeny(options.caller(), path, state);
    if (node == null) {
      return updateUnregistered(request, path, requested, options, state);
    }
    StatusChange change = statusChange(request, path, requested, options, state);
    boolean enabled = change.enables();
    Optional<WriteResult> applied;
    if (InstanceCommands.isReplay(options, state)) {
      applied = commands.replay(options, path);
    } else {
      Precondition unchanged = requireOwnerAndMatch(request, options, path, node);
      var write =
          new Command.SetData(
              path, withEnabled(path, node, enabled), node.contentType().orElse(null), unchanged);
      applied =
          change.concernsMaintenance()
              ? commands.setMaintenance(
                  options,
                  state,
                  write,
                  enabled,
                  new InstanceSnapshot(decode(path, node), node.acl()))
              : commands.setStatus(options, state, write, enabled);
    }
    return applied.map(
        result -> {
          Response response =
              Response.of(200, result)
                  .etag(Json.hex(InstanceCommands.stat(result).mzxid()))
                  .json(ServiceSchemas.Instance.of(decode(path, node).withEnabled(enabled)));
          return withDrainWarning(response, new DrainStateMachine(result.state(), path));
        });
  }

  private static Response withDrainWarning(Response response, DrainStateMachine drain) {
    if (!drain.hasUnrecordedDrain()) {
      return response;
    }
    return response.header(
        ServiceApi.WARNING,
        "A reconnect of the instance may end this drain, because %s, and drain it again."
            .formatted(drain.whyUnrecorded()));
  }

  private static StatusChange statusChange(
      ApiRequest request, ZPath path, boolean enabled, WriteOptions options, State state) {
    var drain = new DrainStateMachine(state, path);
    var statusRequest =
        new StatusRequest(
            Requester.ofSession(options.session()), enabled, namesMaintenance(request));
    if (drain.rejects(statusRequest) && !InstanceCommands.isReplay(options, state)) {
      throw conflict(
          path, "is under maintenance; end it with quorate enable, or with ?maintenance=true");
    }
    return drain.changeFor(statusRequest);
  }

  private static boolean namesMaintenance(ApiRequest request) {
    return RequestTarget.of(request).flag(ServiceApi.MAINTENANCE);
  }

  /** A failing or absent instance has no znode, so only its drain record changes. */
  private Optional<Response> updateUnregistered(
      ApiRequest request, ZPath path, boolean requested, WriteOptions options, State state) {
    FailureReport report = findReport(options, state, path);
    InstanceSnapshot last =
        report == null
            ? findAbsent(request, options, state, path)
            : new InstanceSnapshot(report.instance(), report.acl());
    if (last == null || ConditionalHeaders.hasHeader(request, "If-Match")) {
      throw Problems.noNode(path).atZxid(state.zxid());
    }
    if (!options.caller().view(state).may(Acl.WRITE, path, last.acl())) {
      throw Problems.noAuth("not allowed to write " + path, options.caller());
    }
    StatusChange change = statusChange(request, path, requested, options, state);
    boolean enabled = change.enables();
    var drain = new DrainStateMachine(state, path);
    Command command;
    if (report == null || change.concernsMaintenance()) {
      requireNoObstacle(path, drain.whyCannotSetMaintenance());
      command = drain.setMaintenance(enabled, last, List.of());
    } else {
      requireNoObstacle(path, drain.whyCannotSetStatusOfFailing(enabled, report));
      command = drain.setStatusOfFailing(Requester.ofSession(options.session()), enabled, report);
    }
    if (!InstanceCommands.isReplay(options, state)) {
      commands.authorize(options, state, new Command.Multi(List.of())); // checks Quorate-Holding
    }
    var document = ServiceSchemas.Instance.of(last.instance().withEnabled(enabled));
    return commands
        .submitAsSuper(options, command)
        .map(result -> Response.of(200, result).json(document));
  }

  private static @Nullable InstanceSnapshot findAbsent(
      ApiRequest request, WriteOptions options, State state, ZPath path) {
    if (!namesMaintenance(request)
        || options.session() != 0
        || FailureReport.latest(state, path).isPresent()) {
      return null;
    }
    return DrainRecord.find(state, path)
        .flatMap(DrainRecord::snapshot)
        .filter(last -> options.caller().view(state).may(Acl.READ, path, last.acl()))
        .orElse(null);
  }

  private static @Nullable FailureReport findReport(WriteOptions options, State state, ZPath path) {
    Optional<FailureReport> report =
        options.session() == 0
            ? FailureReport.latest(state, path)
            : FailureReport.ofSession(state, path, options.session());
    return report
        .filter(found -> DrainRecord.isSupported(state))
        .filter(found -> options.caller().view(state).may(Acl.READ, path, found.acl()))
        .orElse(null);
  }

  Response deregister(ApiRequest request, ZPath path) {
    RequestTarget target = RequestTarget.of(request);
    byte[] body = bodyReader.read(request, Registrations.MAX_BODY_BYTES);
    if (request.getHeader("Quorate-Session") != null) {
      return Response.of(
          204,
          commands.untilApplied(
              path,
              writeOptions(request, body),
              (options, state) -> tryDeleteOwn(request, path, options, state)));
    }
    var delete = new Command.Delete(path, ConditionalHeaders.writePrecondition(request, target));
    return Response.of(204, submitter.submit(request, target, body, delete));
  }

  private Optional<WriteResult> tryDeleteOwn(
      ApiRequest request, ZPath path, WriteOptions options, State state) {
    Znode node = ViewReader.findOrDeny(options.caller(), path, state);
    if (InstanceCommands.isReplay(options, state)) {
      return commands.replay(options, path);
    }
    if (node == null) {
      throw Problems.noNode(path).atZxid(state.zxid());
    }
    return commands.compareAndSet(
        options, new Command.Delete(path, requireOwnerAndMatch(request, options, path, node)));
  }

  private WriteOptions writeOptions(ApiRequest request, byte[] body) {
    if (ConditionalHeaders.hasHeader(request, "If-None-Match")) {
      throw Problem.badArguments("If-None-Match applies only to a registration; use If-Match");
    }
    return submitter.writeOptions(request, RequestTarget.of(request), body);
  }

  /** Returns the condition that {@code node} is unchanged. */
  private static Precondition requireOwnerAndMatch(
      ApiRequest request, WriteOptions options, ZPath path, Znode node) {
    if (options.session() != 0 && node.ephemeralOwner() != options.session()) {
      throw conflict(
          path, "does not belong to this session; omit Quorate-Session to change it anyway");
    }
    String etag = Precondition.Etags.data(node);
    ConditionalHeaders.requireMatch(request, etag);
    return new Precondition.OneOf(List.of(etag));
  }

  private static Bytes withEnabled(ZPath path, Znode node, boolean enabled) {
    if (decode(path, node).enabled() && enabled) {
      return node.data().orElseThrow();
    }
    return InstanceCodec.withEnabled(node, enabled)
        .orElseThrow(
            () ->
                conflict(
                    path,
                    "is a plain host:port or too large, and cannot store a status; delete it,"
                        + " or register it with PUT /services"));
  }

  static ServiceInstance decode(ZPath path, Znode node) {
    return InstanceCodec.decode(path.name(), node)
        .orElseThrow(
            () ->
                conflict(
                    path,
                    "holds neither valid instance JSON nor host:port; replace it with PUT /services"));
  }

  static void requireNoObstacle(ZPath path, Optional<String> obstacle) {
    if (obstacle.isPresent()) {
      throw conflict(path, obstacle.get());
    }
  }

  static Problem conflict(ZPath path, String reason) {
    return new Problem(409, "CONFLICT", path + " " + reason).with("path", path.toString());
  }
}
