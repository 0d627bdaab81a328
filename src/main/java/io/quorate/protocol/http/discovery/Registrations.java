package io.quorate.protocol.http.discovery;

import static java.util.Objects.requireNonNullElse;

import io.quorate.config.MemberConfiguration;
import io.quorate.config.ServicesConfiguration;
import io.quorate.protocol.http.access.DefaultAcls;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.description.ApiSchemas.OpenedSession;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.ProxyHeaders;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.HttpSessions;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.server.Clock;
import io.quorate.server.WriteResult;
import io.quorate.server.discovery.DiscoveryTree;
import io.quorate.server.discovery.DrainStateMachine;
import io.quorate.server.discovery.DrainStateMachine.Registrant;
import io.quorate.server.discovery.FailureReport;
import io.quorate.server.discovery.Host;
import io.quorate.server.discovery.InstanceCodec;
import io.quorate.server.discovery.ServiceInstance;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.Session;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Registers instances, as passing or as failing. Thread-safe. A request is one of three:
 *
 * <ul>
 *   <li>A <em>registration</em> creates or replaces the instance's znode, with the status that
 *       {@link DrainStateMachine} decides. Follow-up writes then withdraw the session's failure
 *       report and update the drain record.
 *   <li>An <em>edit</em> has no session and no process ID, and names the endpoint of an ephemeral
 *       instance. It changes the data, and the znode keeps its owner.
 *   <li>A <em>failure report</em> stores a {@link FailureReport}, and not the instance's znode.
 * </ul>
 *
 * <p>Each {@code try} method decides on one state, and returns empty if a concurrent write came
 * first. {@link InstanceCommands#untilApplied} then calls it again.
 */
@Component
final class Registrations {
  /** Leaves space for the other fields within {@link InstanceCodec#MAX_BYTES}. */
  static final int MAX_BODY_BYTES = 8 * 1024;

  private static final Pattern PROCESS_SYNTAX = Pattern.compile("[\\w.-]{1,128}");

  private final BodyReader bodyReader;
  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final InstanceCommands commands;
  private final HttpSessions httpSessions;
  private final DefaultAcls defaultAcls;
  private final Clock clock;
  private final ServicesConfiguration.Format format;

  Registrations(
      BodyReader bodyReader,
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      InstanceCommands commands,
      HttpSessions httpSessions,
      DefaultAcls defaultAcls,
      Clock clock,
      MemberConfiguration configuration) {
    this.bodyReader = bodyReader;
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.commands = commands;
    this.httpSessions = httpSessions;
    this.defaultAcls = defaultAcls;
    this.clock = clock;
    this.format = configuration.services().format();
  }

  /**
   * A parsed registration.
   *
   * @param hasAddress false if the instance's host defaults to the caller's address
   * @param process the ID by which a process differs from its predecessor and its successor
   */
  private record Registration(
      ApiRequest request,
      ZPath path,
      ServiceInstance instance,
      boolean hasAddress,
      Optional<String> process,
      Precondition precondition) {
    /** A process that has registered before says so by requiring that the znode is absent. */
    Registrant registrant() {
      boolean hasRegistered = process.isPresent() && precondition instanceof Precondition.Absent;
      return new Registrant(process, hasRegistered, instance.enabled());
    }

    /** Whether the request comes from someone other than the instance's process. */
    boolean isOnBehalf(WriteOptions options) {
      return options.session() == 0 && process.isEmpty();
    }

    boolean hasEndpointOf(ServiceInstance other) {
      return other.port() == instance.port()
          && (!hasAddress || other.host().equals(instance.host()));
    }

    void requireOwnAddress() {
      if (!hasAddress && ProxyHeaders.isProxied(request)) {
        throw Problem.badArguments(
            "this request came through a proxy, whose address would be published; send the"
                + " instance's own \"address\"");
      }
    }

    @Nullable String requestedAcl() {
      return RequestTarget.of(request).parameter("acl");
    }
  }

  /** The instance as it was written. */
  private record Registered(WriteResult result, ServiceInstance instance) {}

  Response register(ApiRequest request, ZPath path) {
    RequestTarget target = RequestTarget.of(request);
    Precondition precondition = ConditionalHeaders.writePrecondition(request, target);
    byte[] body = bodyReader.readJson(request, MAX_BODY_BYTES);
    var fields = JsonRecords.read(body, ServiceSchemas.InstanceRequest.class);
    Registration registration = parse(request, path, fields, clock.wallMs(), precondition);
    if (fields.ttl() == null) {
      return register(registration, submitter.writeOptions(request, target, body), null);
    }
    if (request.getHeader("Quorate-Session") != null) {
      throw Problem.badArguments(
          "\"ttl\" opens a new session; omit either it or the Quorate-Session header");
    }
    WriteOptions options = submitter.writeOptions(request, target, body);
    return httpSessions.withNewSession(
        request,
        options,
        fields.ttl(),
        session ->
            register(registration, options.withSession(session.id()), OpenedSession.of(session)));
  }

  Response reportFailure(ApiRequest request, ZPath path) {
    byte[] body = bodyReader.readJson(request, 2 * MAX_BODY_BYTES);
    var fields = JsonRecords.read(body, ServiceSchemas.FailureRequest.class);
    // Without a time, a repeated report equals the stored one.
    Registration registration = parse(request, path, fields.instance(), 0, Precondition.NONE);
    registration.requireOwnAddress();
    WriteOptions requested = submitter.writeOptions(request, RequestTarget.of(request), body);
    if (requested.session() == 0) {
      throw Problems.invalidSessionToken(
          "a failure report belongs to a session; send its token in the Quorate-Session header");
    }
    return commands.untilApplied(
        path, requested, (options, state) -> tryReport(registration, fields, options, state));
  }

  private Optional<Response> tryReport(
      Registration registration,
      ServiceSchemas.FailureRequest fields,
      WriteOptions options,
      State state) {
    ZPath path = registration.path;
    Command.Put put = put(registration, registration.instance, options);
    // Ignoring a quota's rejection instead would skip the checks that follow it.
    commands.authorize(options, state.withoutQuotas(), put);
    Optional<String> obstacle = DiscoveryTree.whyUnavailable(state);
    if (obstacle.isPresent()) {
      // Not 503, which clients would retry before they deregister the instance.
      throw ServiceWrites.conflict(path, "cannot be reported as failing: " + obstacle.get());
    }
    var acl =
        new Acl(put.acl().resolveFor(options.caller().identities(), Acl.ExternalSchemes.SUPPORTED));
    Optional<Command> store =
        new FailureReport(
                registration.instance,
                registration.process,
                fields.registered(),
                deregistrationZxid(registration.request),
                requireNonNullElse(fields.output(), ""),
                acl)
            .store(state, path, options.session());
    if (store.isEmpty()) {
      return Optional.of(Response.of(204).zxid(state.zxid()));
    }
    if (!DiscoveryTree.FAILURES.hasCapacity(state)) {
      throw Problems.throttled(
          "the cluster stores %d MB of failure reports; stop some failing instances"
              .formatted(DiscoveryTree.MAX_BYTES >> 20));
    }
    return commands.submitAsSuper(options, store.get()).map(result -> Response.of(204, result));
  }

  private static OptionalLong deregistrationZxid(ApiRequest request) {
    String zxid = request.getHeader(ServiceApi.DEREGISTRATION);
    return zxid == null
        ? OptionalLong.empty()
        : OptionalLong.of(RequestTarget.zxid(ServiceApi.DEREGISTRATION, zxid));
  }

  private static Registration parse(
      ApiRequest request,
      ZPath path,
      ServiceSchemas.InstanceRequest fields,
      long nowMs,
      Precondition precondition) {
    if (fields.port() == null) {
      throw Problem.badArguments("\"port\" is required, as in {\"port\":8080}");
    }
    String address = requireNonNullElse(fields.address(), request.getRemoteAddr());
    Host host = Host.parse(address).orElse(null);
    if (host == null || host instanceof Host.Ip ip && ip.address().isAnyLocalAddress()) {
      throw Problem.badArguments(
          "\"address\" must be the IP address or host name at which clients reach the instance,"
              + " without a scheme or port, not \""
              + address
              + "\"");
    }
    if (fields.metadata().containsKey(InstanceCodec.STATUS)) {
      throw Problem.badArguments(
          "the metadata name " + InstanceCodec.STATUS + " is reserved; use \"enabled\"");
    }
    String process = request.getHeader(ServiceApi.PROCESS);
    if (process != null && !PROCESS_SYNTAX.matcher(process).matches()) {
      throw Problem.badArguments(
          ServiceApi.PROCESS + " must be 1 to 128 letters, digits, \".\", \"_\" or \"-\"");
    }
    var instance =
        new ServiceInstance(
            path.name(),
            host,
            fields.port(),
            fields.secure(),
            fields.metadata(),
            requireNonNullElse(fields.enabled(), true),
            nowMs);
    return new Registration(
        request,
        path,
        instance,
        fields.address() != null,
        Optional.ofNullable(process),
        precondition);
  }

  private Response register(
      Registration registration, WriteOptions requested, @Nullable OpenedSession opened) {
    ZPath path = registration.path;
    Registered registered =
        commands.untilApplied(
            path, requested, (options, state) -> tryRegister(registration, options, state));
    WriteResult result = registered.result;
    ServiceInstance instance = registered.instance;
    Stat stat = InstanceCommands.stat(result);
    boolean isReplayOfOtherSession =
        result.duplicate() && stat.ephemeralOwner() != requested.session();
    if (opened != null && isReplayOfOtherSession) {
      throw new Problem(
              410,
              "SESSIONEXPIRED",
              "the registration with this Idempotency-Key has ended with its session; register with a new key")
          .markCommitted(result)
          .markAppliedEarlier();
    }
    var document =
        new ServiceSchemas.RegisteredInstance(
            path.parent().name(),
            path.toString(),
            instance.id(),
            instance.host().text(),
            instance.port(),
            instance.secure(),
            instance.metadata(),
            instance.enabled(),
            stat.ctime(),
            result.state().session(requested.session()).map(Session::timeoutMs).orElse(null),
            opened);
    Response response =
        Response.of(result.outcome() instanceof Outcome.Created ? 201 : 200, result)
            .header("Cache-Control", "no-store")
            .etag(Json.hex(stat.mzxid()))
            .json(document);
    List<String> warnings = warnings(registration, requested.caller(), result.state());
    return warnings.isEmpty()
        ? response
        : response.header(ServiceApi.WARNING, String.join(" ", warnings));
  }

  private Optional<Registered> tryRegister(
      Registration registration, WriteOptions options, State state) {
    ZPath path = registration.path;
    Optional<ServiceInstance> edited = asEdit(registration, options, state);
    if (edited.isPresent()) {
      return edit(registration, edited.get(), options, state)
          .map(result -> new Registered(result, edited.get()));
    }
    registration.requireOwnAddress(); // an edit keeps the current address
    requireNotFailing(registration, options, state);
    boolean enabled =
        new DrainStateMachine(state, path).registersAsEnabled(registration.registrant());
    ServiceInstance instance = registration.instance.withEnabled(enabled);
    Command.Put put = put(registration, instance, options);
    WriteOptions checked =
        accessGuard.checkPut(RequestTarget.of(registration.request), options, put);
    return InstanceCommands.unlessConflicted(options.caller(), submitter.submit(checked, put))
        .map(result -> new Registered(result, updateRecords(registration, instance, result)));
  }

  private Command.Put put(
      Registration registration, ServiceInstance instance, WriteOptions options) {
    ZPath path = registration.path;
    long session = options.session();
    Lifetime lifetime = session == 0 ? Lifetime.PERSISTENT : new Lifetime.Ephemeral(session);
    return new Command.Put(
        path,
        InstanceCodec.encode(
            path.parent().name(), instance, registration.process, session != 0, format),
        Api.JSON,
        registration.precondition,
        defaultAcls.of(registration.requestedAcl(), options.caller()),
        lifetime,
        defaultAcls.parents(/* createMissing= */ true, options.caller()),
        registration.precondition instanceof Precondition.Absent
            ? Command.LifetimeScope.NEW_ZNODE
            : Command.LifetimeScope.ANY_ZNODE);
  }

  /**
   * Withdraws the session's failure report and brings the drain record up to date. That cannot be
   * part of the put, which must run with the caller's identities only.
   *
   * @return the instance with its final status
   */
  private ServiceInstance updateRecords(
      Registration registration, ServiceInstance instance, WriteResult result) {
    ZPath path = registration.path;
    State state = result.state();
    Znode node = state.find(path);
    if (node == null || node.mzxid() != InstanceCommands.stat(result).mzxid()) {
      return instance; // a later write has deleted or replaced it
    }
    FailureReport.withdrawal(state, path, node.ephemeralOwner())
        .ifPresent(withdrawal -> commands.followUp(path, withdrawal));
    // A PATCH may have changed the record since it was read.
    var drain = new DrainStateMachine(state, path);
    Registrant registrant = registration.registrant();
    if (result.duplicate() || !drain.recordsRegistration(registrant)) {
      return instance;
    }
    drain
        .afterRegistration(registrant, instance.enabled())
        .ifPresent(command -> commands.followUp(path, command));
    return instance.withEnabled(drain.registersAsEnabled(registrant));
  }

  /**
   * Returns the new instance if the request only edits one that a process keeps registered. A
   * takeover would make it outlive that process.
   */
  private static Optional<ServiceInstance> asEdit(
      Registration registration, WriteOptions options, State state) {
    ZPath path = registration.path;
    Znode node = state.find(path);
    if (node == null || !node.isEphemeral()) {
      return Optional.empty(); // no session keeps it registered
    }
    if (!registration.isOnBehalf(options) || options.caller().view(state).isDenied(path)) {
      return Optional.empty();
    }
    boolean enabled =
        new DrainStateMachine(state, path).isEnabledAfterEdit(registration.instance.enabled());
    return InstanceCodec.decode(path.name(), node)
        .filter(registration::hasEndpointOf)
        .map(current -> registration.instance.withHost(current.host()).withEnabled(enabled));
  }

  /** An edit of a failing instance would list it, and keep its process from registering. */
  private static void requireNotFailing(
      Registration registration, WriteOptions options, State state) {
    ZPath path = registration.path;
    boolean createsOnBehalf = registration.isOnBehalf(options) && state.find(path) == null;
    if (!createsOnBehalf || InstanceCommands.isReplay(options, state)) {
      return;
    }
    boolean isEndpointFailing =
        FailureReport.latest(state, path)
            .filter(report -> options.caller().view(state).may(Acl.READ, path, report.acl()))
            .filter(report -> registration.hasEndpointOf(report.instance()))
            .isPresent();
    if (isEndpointFailing) {
      throw ServiceWrites.conflict(
          path,
          "fails its health check; wait until its process has registered it, or stop that process");
    }
  }

  private Optional<WriteResult> edit(
      Registration registration, ServiceInstance instance, WriteOptions options, State state) {
    ZPath path = registration.path;
    if (InstanceCommands.isReplay(options, state)) {
      return commands.replay(options, path);
    }
    Znode node = Objects.requireNonNull(state.find(path));
    Optional<Bytes> edited = InstanceCodec.withEdit(node, instance);
    Bytes data =
        edited.orElseGet(
            () ->
                InstanceCodec.encode(
                    path.parent().name(),
                    instance,
                    InstanceCodec.declaredProcess(node),
                    true,
                    format));
    String contentType = edited.isPresent() ? node.contentType().orElse(null) : Api.JSON;
    commands.authorize(
        options, state, new Command.SetData(path, data, contentType, registration.precondition));
    // The write needs no condition on the checked ACL, since it has one on the znode itself.
    accessGuard.checkPut(
        RequestTarget.of(registration.request),
        options,
        new Command.Put(
            path,
            data,
            contentType,
            Precondition.NONE,
            defaultAcls.of(registration.requestedAcl(), options.caller()),
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED,
            Command.LifetimeScope.NEW_ZNODE));
    Precondition unchanged = DiscoveryTree.unchanged(state, path).precondition();
    return commands.setStatus(
        options,
        state,
        new Command.SetData(path, data, contentType, unchanged),
        instance.enabled());
  }

  private List<String> warnings(Registration registration, HttpCaller caller, State state) {
    var warnings = new ArrayList<String>();
    if (defaultAcls.defaultFor(caller).equals(Acl.CREATOR)) {
      boolean isInstancePrivate = isPrivate(state, registration.path);
      if (isInstancePrivate && registration.requestedAcl() == null) {
        warnings.add(
            "With quorate.default-acl=creator, other clients and DNS cannot find this instance;"
                + " register it with an ACL that lets them read it.");
      } else if (!isInstancePrivate && isPrivate(state, registration.path.parent())) {
        warnings.add(
            "The ACL of the service's znode may hide this instance from other clients and DNS; let"
                + " them read that znode too.");
      }
    }
    return warnings;
  }

  private static boolean isPrivate(State state, ZPath path) {
    Znode node = state.find(path);
    return node != null && !node.acl().allows(Acl.READ, List.of());
  }
}
