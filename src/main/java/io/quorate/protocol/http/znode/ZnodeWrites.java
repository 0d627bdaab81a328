package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.access.DefaultAcls;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.IdempotencyKeys;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.CommandSubmitter;
import io.quorate.protocol.http.handler.CommandSubmitter.WriteOptions;
import io.quorate.protocol.http.handler.LockoutGuard;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.znode.ZnodeSchemas.StatDocument;
import io.quorate.protocol.http.znode.ZnodeSchemas.Written;
import io.quorate.server.WriteResult;
import io.quorate.state.Command;
import io.quorate.state.Outcome;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Stat;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;

/** Turns a PUT, POST or DELETE of a znode into a {@link Command} for {@link CommandSubmitter}. */
@Component
final class ZnodeWrites {
  /** Holds the JSON of the largest ACL, also if its IDs are not ASCII. */
  private static final int MAX_ACL_BYTES = 512 << 10;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final WiderAccessGuard accessGuard;
  private final DefaultAcls defaultAcls;
  private final LockoutGuard lockoutGuard;

  ZnodeWrites(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      WiderAccessGuard accessGuard,
      DefaultAcls defaultAcls,
      LockoutGuard lockoutGuard) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.accessGuard = accessGuard;
    this.defaultAcls = defaultAcls;
    this.lockoutGuard = lockoutGuard;
  }

  /** Creates or replaces a znode, or replaces its ACL. */
  Response put(ApiRequest request, RequestTarget target) {
    if (target.choice("view", "data").equals("acl")) {
      return putAcl(request, target);
    }
    ZPath path = target.znode();
    Precondition precondition = ConditionalHeaders.writePrecondition(request, target);
    CreateOptions createOptions =
        parseCreateOptions(target, httpAuthenticator.authenticate(request));
    String type = ContentTypes.typeToStore(request);
    byte[] body = bodyReader.readData(request);
    Precondition expected = withUnmodifiedSince(request, target, body, precondition);
    WriteOptions writeContext = submitter.writeOptions(request, target, body);
    Lifetime lifetime = createOptions.lifetime(writeContext.session());
    var put =
        new Command.Put(
            path,
            Bytes.wrap(body),
            type,
            expected,
            createOptions.acl,
            lifetime,
            defaultAcls.parentsOf(
                createOptions.parents, createOptions.acl, lifetime, Command.Naming.EXACT),
            target.parameter("mode") == null && createOptions.ttl == null
                    || expected instanceof Precondition.Absent
                ? Command.LifetimeScope.NEW_ZNODE
                : Command.LifetimeScope.ANY_ZNODE);
    return writeResponse(submitter.submit(accessGuard.checkPut(target, writeContext, put), put));
  }

  /**
   * Combines {@code precondition} with {@code If-Unmodified-Since}. A znode that passes the date
   * check is guarded by its ETag, so that a concurrent modification fails the write.
   *
   * <p>Source: RFC 9110 §13.1.4.
   */
  private Precondition withUnmodifiedSince(
      ApiRequest request, RequestTarget target, byte[] body, Precondition precondition) {
    if (!ConditionalHeaders.hasDatePrecondition(request)) {
      return precondition;
    }
    ZPath path = target.znode();
    HttpCaller caller = httpAuthenticator.authenticate(request);
    State state = stateReader.state(request, target);
    if (IdempotencyKeys.isRetry(request, target, body, caller, state)) {
      return precondition;
    }
    if (!(ReadViews.findOrDeny(caller.view(state), caller, path) instanceof Znode node)) {
      return precondition;
    }
    ConditionalHeaders.requireUnmodified(request, node.mtime());
    return precondition.equals(Precondition.NONE)
        ? new Precondition.OneOf(List.of(Precondition.Etags.data(node)))
        : precondition;
  }

  private Response putAcl(ApiRequest request, RequestTarget target) {
    ZPath path = target.znode();
    Precondition precondition = ConditionalHeaders.writePrecondition(request, target);
    byte[] body = bodyReader.readJson(request, MAX_ACL_BYTES);
    JsonNode json = bodyReader.json(request, body);
    Acl requested =
        Json.readAcl(
            json.has("acl")
                ? JsonRecords.read(json, "the body", ZnodeSchemas.NewAcl.class).acl()
                : json);
    Acl acl =
        Json.normalizeSubjects(
            requested,
            () ->
                stateReader
                    .viewIfGrantsVisible(httpAuthenticator.authenticate(request), path)
                    .map(view -> view.findForAcl(path))
                    .map(Znode::acl));
    lockoutGuard.requireNoLockout(request, target, path, acl);
    var setAcl = new Command.SetAcl(path, acl, precondition, target.flag("recursive"));
    WriteOptions options = submitter.writeOptions(request, target, body);
    accessGuard.checkAcls(target, options, List.of(setAcl));
    accessGuard.checkSubtree(target, options, setAcl);
    WriteResult result = submitter.submit(options, setAcl);
    Outcome.Updated updated = (Outcome.Updated) result.outcome();
    Stat stat = updated.stat();
    return Response.of(200, result)
        .etag("a" + stat.aversion() + "-" + Json.hex(stat.czxid()))
        .json(document(result, updated.path(), stat));
  }

  /** Creates a child. */
  Response post(ApiRequest request, RequestTarget target) {
    ConditionalHeaders.rejectPartialWrite(request);
    ZPath parent = target.znode();
    String nameParam = target.parameter("name");
    boolean sequential = target.flag("sequential");
    String name = nameParam == null ? "" : nameParam;
    if (name.isEmpty() && !sequential) {
      throw Problem.badArguments(
          "POST creates a child and requires ?name= or ?sequential=true; use PUT to set the value"
              + " of "
              + parent);
    }
    if (!name.isEmpty()) {
      parent.child(sequential ? name + "0" : name);
    }
    CreateOptions createOptions =
        parseCreateOptions(target, httpAuthenticator.authenticate(request));
    String type = ContentTypes.typeToStore(request);
    byte[] body = bodyReader.readData(request);
    WriteOptions writeContext = submitter.writeOptions(request, target, body);
    Command.Naming naming = sequential ? Command.Naming.SEQUENTIAL : Command.Naming.EXACT;
    Lifetime lifetime = createOptions.lifetime(writeContext.session());
    var create =
        new Command.Create(
            parent,
            name,
            naming,
            Bytes.wrap(body),
            type,
            createOptions.acl,
            lifetime,
            defaultAcls.parentsOf(createOptions.parents, createOptions.acl, lifetime, naming));
    return writeResponse(submitter.submit(writeContext, create));
  }

  Response delete(ApiRequest request, RequestTarget target) {
    ZPath path = target.znode();
    Precondition precondition = ConditionalHeaders.writePrecondition(request, target);
    boolean recursive = target.flag("recursive");
    byte[] body = bodyReader.readData(request);
    Precondition expected = withUnmodifiedSince(request, target, body, precondition);
    Command delete =
        recursive ? new Command.DeleteTree(path, expected) : new Command.Delete(path, expected);
    return Response.of(204, submitter.submit(request, target, body, delete));
  }

  /** Options for a znode that the request creates. */
  private record CreateOptions(
      String mode, @Nullable Duration ttl, Command.Parents parents, Acl acl) {
    Lifetime lifetime(long session) {
      return ZnodeWrites.lifetime(mode, ttl, session);
    }
  }

  private CreateOptions parseCreateOptions(RequestTarget target, HttpCaller caller) {
    String ttl = target.parameter("ttl");
    var createOptions =
        new CreateOptions(
            target.choice("mode", "persistent"),
            ttl == null ? null : RequestTarget.duration("ttl", ttl),
            defaultAcls.parents(target.flag("parents"), caller),
            defaultAcls.of(target.parameter("acl"), caller));
    // Validate the options before the body is read; any non-zero session ID works for this.
    createOptions.lifetime(1);
    return createOptions;
  }

  static final List<String> MODES = List.of("persistent", "ephemeral", "container");

  /**
   * Returns the lifetime that {@code mode} and {@code ttl} name.
   *
   * @param mode one of {@link #MODES}
   * @param session the session that would own an ephemeral znode, or 0
   */
  static Lifetime lifetime(String mode, @Nullable Duration ttl, long session) {
    if (ttl != null) {
      if (!mode.equals("persistent")) {
        throw Problem.badArguments("\"ttl\" is allowed only for a persistent znode");
      }
      long ttlMs = ttl.toMillis();
      if (ttlMs < 1 || ttlMs > Lifetime.MAX_TTL_MS) {
        throw Problem.badArguments("\"ttl\" must be from 1 ms to " + Lifetime.MAX_TTL_MS + " ms");
      }
      return new Lifetime.Ttl(ttlMs);
    }
    return switch (mode) {
      case "ephemeral" -> {
        if (session == 0) {
          throw Problems.invalidSessionToken(
              "an ephemeral znode requires a session: open one with POST /sessions and send its"
                  + " token in the Quorate-Session header");
        }
        yield new Lifetime.Ephemeral(session);
      }
      case "container" -> Lifetime.CONTAINER;
      default -> Lifetime.PERSISTENT;
    };
  }

  static Response writeResponse(WriteResult result) {
    return switch (result.outcome()) {
      case Outcome.Created created ->
          withStat(
              Response.of(201, result)
                  .uriHeader("Location", RequestTarget.location(created.path())),
              result,
              created.path(),
              created.stat());
      case Outcome.Updated updated ->
          withStat(Response.of(200, result), result, updated.path(), updated.stat());
      default ->
          throw new IllegalStateException("unexpected outcome of a write: " + result.outcome());
    };
  }

  private static Response withStat(Response response, WriteResult result, ZPath path, Stat stat) {
    response
        .etag(Json.hex(stat.mzxid()))
        .header("Quorate-Version", Integer.toString(stat.version()))
        .header("Last-Modified", HttpDate.format(stat.mtime()));
    if (stat.ephemeralOwner() != 0) {
      response.header("Quorate-Ephemeral-Owner", Json.hex(stat.ephemeralOwner()));
    }
    return response.json(document(result, path, stat));
  }

  private static Written document(WriteResult result, ZPath path, Stat stat) {
    return new Written(path.toString(), Json.hex(result.zxid()), StatDocument.of(stat));
  }
}
