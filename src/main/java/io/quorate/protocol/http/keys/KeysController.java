package io.quorate.protocol.http.keys;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.SecretMasks;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.KeyOptions;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.BodyReader;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.keys.KeyDocuments.Grouping;
import io.quorate.server.QuorateServer;
import io.quorate.server.kv.KeyErrorException;
import io.quorate.server.kv.KvStore;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.util.List;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code /keys}: reads of etcd keys, authorized with the caller's permissions, and etcd user
 * login.
 */
@Controller
class KeysController implements KeysApi {
  private static final int DEFAULT_LIMIT = 100;

  /** Estimated size of one key in a listing. */
  private static final int ENTRY_BYTES = 200;

  private static final int MAX_LOGIN_BYTES = 4 << 10;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final KvStore kvStore;
  private final SecretMasks masks;
  private final boolean hasOperators;

  KeysController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      SecretMasks masks,
      QuorateServer server,
      MemberConfiguration configuration) {
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.masks = masks;
    this.kvStore = server.keys();
    this.hasOperators = configuration.auth().hasOperators();
  }

  @Override
  public Response list(ApiRequest request) {
    KeyOptions options = KeyOptions.of(request);
    Bytes prefix = options.bytes("prefix");
    KeyRange range = KeyRange.ofPrefix(prefix);
    Bytes after = options.base64("page");
    if (after.size() > 0 && !range.contains(after)) {
      throw Problem.badArguments(
          "\"page\" must be the \"next\" token of a listing with the same prefix");
    }
    Grouping grouping = options.target().flag("folders") ? Grouping.ITEM_PARENTS : Grouping.FLAT;
    int limit = limit(options);
    State state = authorizeRead(options, range, "all keys with this prefix");
    return ok(state)
        .json(
            (long) limit * ENTRY_BYTES,
            () -> new KeyDocuments(state.keys()).page(prefix, grouping, after, limit));
  }

  @Override
  public Response entry(ApiRequest request) {
    KeyOptions options = KeyOptions.of(request);
    Bytes key = options.key();
    long revision = options.revision();
    State state = authorizeRead(options, KeyRange.of(key), "this key");
    var documents = new KeyDocuments(state.keys());
    KeyValue keyValue =
        new KeptKeyDocuments(state)
            .find(key, revision)
            .orElseThrow(
                () -> new Problem(404, "NONODE", "the key does not exist").atZxid(state.zxid()));
    HttpCaller caller = httpAuthenticator.authenticate(request);
    boolean isMasked =
        caller.view(state).masking(masks.forPlainRead(options.target(), caller)).isMasked(keyValue);
    long remainingSeconds = revision == 0 ? remainingSeconds(options, state, keyValue.lease()) : -1;
    return ok(state)
        .json(keyValue.size(), () -> documents.entry(keyValue, isMasked, remainingSeconds));
  }

  /**
   * Returns the lease's remaining TTL, or -1 if unknown. Only the leader tracks it, and a local
   * read must work without a leader.
   */
  private long remainingSeconds(KeyOptions options, State state, long lease) {
    String consistency = options.target().parameter("consistency");
    HttpCaller caller = httpAuthenticator.authenticate(options.request());
    return lease != 0
            && (consistency == null || consistency.equals("linearizable"))
            && KeyPermissions.forHttpRead(state, caller.identities()).mayUseLeases()
        ? await(kvStore.withIdentities(caller.identities()).timeToLive(lease))
            .result()
            .remainingSeconds()
        : -1;
  }

  @Override
  public Response history(ApiRequest request) {
    KeyOptions options = KeyOptions.of(request);
    Bytes key = options.key();
    int limit = limit(options);
    State state = authorizeRead(options, KeyRange.of(key), "this key");
    HttpCaller caller = httpAuthenticator.authenticate(request);
    var documents = new KeptKeyDocuments(state);
    return ok(state)
        .json(
            RequestWork.compute(
                state.keys().historyBytes(), () -> documents.history(key, limit, caller)));
  }

  @Override
  public Response status(ApiRequest request) {
    KeyOptions options = KeyOptions.of(request);
    State state = authorizeRead(options, KeyRange.ALL, "all keys");
    KeyPermissions anonymous = KeyPermissions.of(state, List.of());
    var documents = new KeyDocuments(state.keys());
    return ok(state)
        .json(
            RequestWork.compute(
                state.keys().currentBytes(), () -> documents.status(anonymous, hasOperators)));
  }

  @Override
  public Response login(ApiRequest request) {
    var user =
        JsonRecords.read(bodyReader.readJson(request, MAX_LOGIN_BYTES), KeySchemas.EtcdLogin.class);
    try {
      String token =
          await(
              kvStore
                  .logins()
                  .login(user.name(), user.password(), HttpCaller.client(request), () -> false));
      return Response.of(200).json(new KeySchemas.EtcdToken(token));
    } catch (KeyErrorException e) {
      throw e.error() == KeyError.AUTH_NOT_ENABLED
          ? new Problem(
              409, "CONFLICT", "etcd authentication is not enabled, so no token is needed")
          : new Problem(401, "AUTHFAILED", "invalid etcd user name or password")
              .header("WWW-Authenticate", "Bearer");
    }
  }

  /**
   * Returns the state to serve the read from, after checking that the caller may read {@code
   * range}.
   */
  private State authorizeRead(KeyOptions options, KeyRange range, String description) {
    HttpCaller caller = httpAuthenticator.authenticate(options.request());
    State state = stateReader.state(options.request(), options.target());
    KeyPermissions permissions = KeyPermissions.forHttpRead(state, caller.identities());
    if (!permissions.mayRead(range)) {
      throw Problems.noAuth(permissions.denialDetail("read " + description), caller)
          .with("readable", KeyDocuments.prefixesAndKeys(permissions.readableRanges()))
          .atZxid(state.zxid());
    }
    return state;
  }

  private static int limit(KeyOptions options) {
    return options.target().number("limit").orElse(DEFAULT_LIMIT);
  }

  private static Response ok(State state) {
    return Response.of(200).zxid(state.zxid());
  }
}
