package io.quorate.protocol.http.policy;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.EtagHash;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.KeyOptions;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Clearance;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;

/** Serves {@code GET /access}: the caller's identity, permissions and readable roots. */
@Controller
class AccessController implements AccessApi {
  /** A browser sends its certificate with any credentials, so the certificate comes last. */
  private static final List<String> NAME_SCHEMES =
      List.of("jwt", EtcdIdentities.USER, "digest", "x509");

  private final HttpAuthenticator httpAuthenticator;
  private final Authenticator authenticator;
  private final OperatorAuthorizer operatorAuthorizer;
  private final StateReader stateReader;
  private final ZPath servicesPath;

  AccessController(
      HttpAuthenticator httpAuthenticator,
      Authenticator authenticator,
      OperatorAuthorizer operatorAuthorizer,
      StateReader stateReader,
      MemberConfiguration configuration) {
    this.httpAuthenticator = httpAuthenticator;
    this.authenticator = authenticator;
    this.operatorAuthorizer = operatorAuthorizer;
    this.stateReader = stateReader;
    this.servicesPath = ZPath.of(configuration.services().path());
  }

  @Override
  public Response access(ApiRequest request) {
    State state = stateReader.state(request, RequestTarget.of(request));
    HttpCaller caller = httpAuthenticator.authenticate(request);
    boolean isOperator = operatorAuthorizer.isOperator(request);
    String path = RequestTarget.of(request).parameter("path");
    ZPath parent = path == null ? null : ZPath.of(path);
    Bytes key = KeyOptions.of(request).bytes("key");
    if (RequestTarget.of(request).parameter("who") instanceof String who) {
      Reach reach = reach(state, caller, who);
      return Response.of(200)
          .zxid(state.zxid())
          .json(document(state, caller, isOperator, parent, key, reach));
    }
    // The document is built again when it is sent, so that a waiting response does not retain it.
    return Response.of(200)
        .zxid(state.zxid())
        .json(
            estimatedBytes(document(state, caller, isOperator, parent, key, null)),
            () -> document(state, caller, isOperator, parent, key, null));
  }

  private Reach reach(State state, HttpCaller caller, String who) {
    if ((state.policies().permissionsAnywhere(caller.identities()) & (Acl.READ | Acl.ADMIN)) == 0) {
      throw Problems.noAuth("not allowed to read or administer any path", caller)
          .atZxid(state.zxid());
    }
    return ReachSearch.run(
        state,
        caller.identities(),
        Principal.parse(who, caller.identities(), authenticator::hasOperator));
  }

  private CallerAccess document(
      State state,
      HttpCaller caller,
      boolean isOperator,
      @Nullable ZPath parent,
      Bytes key,
      @Nullable Reach reach) {
    List<Identity> identities = caller.identities();
    var tree = new TreeAccess(CallerView.of(state, identities));
    List<ZPath> roots = tree.readableRoots();
    KeyPermissions keys = KeyPermissions.forHttpRead(state, identities);
    Clearance clearance = isOperator ? Clearance.GRANTED : Clearance.of(state, identities);
    int znodePerms = tree.permissionsAnywhere(roots);
    int keyPerms = permissionsAnywhere(keys);
    boolean mayReadValues = ((znodePerms | keyPerms) & Acl.READ) != 0;
    return new CallerAccess(
        displayName(caller.presentedIdentities()),
        IdentityController.publishedIdentities(caller),
        isOperator,
        clearance.includes(Clearance.PUBLIC_READ),
        clearance.includes(Clearance.GRANTED),
        roots.stream().map(ZPath::toString).toList(),
        Json.permissions(znodePerms),
        Json.permissions(keyPerms),
        editableRules(state, identities),
        mayReadValues ? secretRulesTag(state) : null,
        tree.view().mayAt(Acl.READ, servicesPath) ? null : servicesAmong(roots),
        parent == null ? null : tree.writableChildren(parent),
        key.size() == 0 ? null : keys.mayWrite(KeyRange.of(key)),
        reach);
  }

  private static long estimatedBytes(CallerAccess access) {
    return Stream.of(
            access.readableRoots(),
            access.editableRules(),
            Objects.requireNonNullElse(access.writableChildren(), List.<String>of()))
        .flatMap(List::stream)
        .mapToLong(String::length)
        .sum();
  }

  private static @Nullable String displayName(List<Identity> identities) {
    for (String scheme : NAME_SCHEMES) {
      for (Identity identity : identities) {
        if (identity.scheme().equals(scheme)) {
          String id = identity.id();
          return scheme.equals("digest") ? id.substring(0, id.lastIndexOf(':')) : id;
        }
      }
    }
    return null;
  }

  static int permissionsAnywhere(KeyPermissions keys) {
    return (keys.readableRanges().isEmpty() ? 0 : Acl.READ)
        | (keys.mayWriteAny() ? Acl.WRITE : 0)
        | (keys.mayManageAccounts() ? Acl.ADMIN : 0);
  }

  private static List<String> editableRules(State state, List<Identity> identities) {
    var paths = new ArrayList<String>();
    for (RuleSet set : state.rules().all()) {
      if (set.scope() instanceof RuleScope.Subtree subtree
          && CallerView.of(state, identities).mayAdminister(subtree)) {
        paths.add(subtree.path().toString());
      }
    }
    return paths;
  }

  /** Hashes only versions, which reveal nothing about the scopes that the caller may not see. */
  private static String secretRulesTag(State state) {
    var hash = new EtagHash();
    for (RuleSet set : state.rules().all()) {
      if (set.rules().stream().anyMatch(Rule::secret)) {
        hash.add(set.version());
      }
    }
    return hash.toString();
  }

  private List<String> servicesAmong(List<ZPath> roots) {
    return roots.stream()
        .filter(root -> !root.isRoot() && root.parent().equals(servicesPath))
        .map(ZPath::name)
        .toList();
  }
}
