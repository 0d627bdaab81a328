package io.quorate.protocol.http.policy;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.EtagHash;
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
import io.quorate.protocol.http.handler.GainWarnings;
import io.quorate.protocol.http.handler.LockoutGuard;
import io.quorate.protocol.http.handler.SettingsCondition;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.protocol.http.handler.WiderAccessGuard;
import io.quorate.protocol.http.policy.PolicySchemas.Grant;
import io.quorate.security.auth.Authenticator;
import io.quorate.security.auth.CallerView;
import io.quorate.security.tls.SubjectName;
import io.quorate.server.Coordinator;
import io.quorate.server.DryRun;
import io.quorate.server.WriteResult;
import io.quorate.server.access.AccessChange;
import io.quorate.state.Command;
import io.quorate.state.GrantChanges;
import io.quorate.state.HiddenPaths;
import io.quorate.state.KeyPermissions;
import io.quorate.state.MirroredTree;
import io.quorate.state.Policies;
import io.quorate.state.Policies.Policy;
import io.quorate.state.Precondition.CheckedPolicy;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.mvcc.auth.Accounts;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Controller;
import tools.jackson.databind.JsonNode;

/**
 * Serves {@code /policies} and {@code /permissions}: sets, removes and lists subtree policies, and
 * explains an identity's effective permissions at a path.
 */
@Controller
class PolicyController implements PolicyApi {
  private static final int MAX_BODY_BYTES = 256 * 1024;

  /** Estimated JSON size of a policy, excluding its path and grants. */
  private static final int POLICY_BYTES = 60;

  /** Estimated JSON size of a grant, excluding its identity. */
  private static final int GRANT_BYTES = 70;

  private final HttpAuthenticator httpAuthenticator;
  private final BodyReader bodyReader;
  private final StateReader stateReader;
  private final CommandSubmitter submitter;
  private final LockoutGuard lockoutGuard;
  private final WiderAccessGuard accessGuard;
  private final Authenticator authenticator;
  private final Coordinator coordinator;

  PolicyController(
      HttpAuthenticator httpAuthenticator,
      BodyReader bodyReader,
      StateReader stateReader,
      CommandSubmitter submitter,
      LockoutGuard lockoutGuard,
      WiderAccessGuard accessGuard,
      Authenticator authenticator,
      Coordinator coordinator) {
    this.coordinator = coordinator;
    this.httpAuthenticator = httpAuthenticator;
    this.bodyReader = bodyReader;
    this.stateReader = stateReader;
    this.submitter = submitter;
    this.lockoutGuard = lockoutGuard;
    this.accessGuard = accessGuard;
    this.authenticator = authenticator;
  }

  @Override
  public Response set(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = requirePath(target);
    byte[] body = bodyReader.readJson(request, MAX_BODY_BYTES);
    Acl grants =
        Json.normalizeSubjects(
            parseGrants(Json.parse(body)),
            () ->
                stateReader
                    .viewIfGrantsVisible(httpAuthenticator.authenticate(request), path)
                    .map(view -> view.state().policies().at(path))
                    .map(Policy::grants));
    requireNotMirrored(request, path);
    lockoutGuard.requireNoPolicyLockout(request, target, path, grants);
    WriteResult result = submit(request, body, path, new Command.SetPolicy(path, grants));
    return Response.of(200, result).json(document(path, grants, null));
  }

  @Override
  public Response change(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    ZPath path = requirePath(target);
    byte[] body = bodyReader.readJson(request, MAX_BODY_BYTES);
    var fields = JsonRecords.read(body, PolicySchemas.GrantChange.class);
    Acl added = readGrants(elements("add", fields.add()));
    Acl revoked = readGrantees(elements("revoke", fields.revoke()));
    if (added.entries().isEmpty() && revoked.entries().isEmpty()) {
      throw Problem.badArguments("the body needs a grant in \"add\" or an identity in \"revoke\"");
    }
    Optional<Policies> visible =
        stateReader
            .viewIfGrantsVisible(httpAuthenticator.authenticate(request), path)
            .map(view -> view.state().policies());
    Optional<Acl> stored = visible.map(policies -> policies.nearest(path)).map(Policy::grants);
    var change =
        new Command.ChangeGrants(
            path,
            Json.normalizeSubjects(added, () -> stored),
            Json.normalizeSubjects(revoked, () -> stored));
    requireNotMirrored(request, path);
    visible
        .filter(policies -> GrantChanges.findUnknownGrantee(change, policies).isEmpty())
        .ifPresent(
            policies ->
                lockoutGuard.requireNoPolicyLockout(
                    request, target, path, GrantChanges.apply(change, policies)));
    return Response.of(204, submit(request, body, path, change));
  }

  @Override
  public Response remove(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    var remove = new Command.RemovePolicy(requirePath(target));
    byte[] body = bodyReader.read(request, MAX_BODY_BYTES);
    requireNotMirrored(request, remove.path());
    return Response.of(204, submit(request, body, remove.path(), remove));
  }

  @Override
  public Response policies(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    if (target.parameter("path") == null) {

      return list(stateReader.state(request, target), httpAuthenticator.authenticate(request));
    }
    return permissions(request);
  }

  @Override
  public Response permissions(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    String subject = target.parameter("who");
    ZPath path = requirePath(target);
    if (subject == null) {
      return explain(
          stateReader.state(request, target), caller, path, acls -> List.of(caller.identities()));
    }
    State state = stateReader.state(request, target);
    PrincipalName principalName = PrincipalName.parse(subject).orElse(null);
    if (principalName == null) {
      List<Identity> identities = List.of(normalize(parseIdentity(subject)));
      authorizeExplain(state, path, identities, caller);
      return explain(state, caller, path, acls -> List.of(effectiveIdentities(identities)));
    }
    authorizeExplain(state, path, List.of(), caller);
    return explain(state, caller, path, acls -> resolvePrincipals(principalName, acls));
  }

  /** Applies or predicts a change of the policy at {@code path}, and warns of new readers. */
  private WriteResult submit(
      ApiRequest request, byte[] body, ZPath path, Command.OfPolicy command) {
    RequestTarget target = RequestTarget.of(request);
    CommandSubmitter.WriteOptions options = writeOptions(request, target, body, path);
    accessGuard.checkGrant(target, options, command, new AccessChange.OfPolicy(path));
    if (target.flag("dryRun")) {
      State state = stateReader.linearizableState();
      try {
        WriteResult predicted = submitter.predict(options, state, command);
        DryRun.stateAfter(Submission.of(options.caller().author(0), command), state)
            .ifPresent(after -> GainWarnings.add(state, after, path, options.caller()));
        return predicted;
      } catch (Problem rejection) {
        throw rejection.markPredicted();
      }
    }
    WriteResult result = submitter.submit(options, command);
    if (result.policiesBefore() instanceof Policies policies) {
      State after = DryRun.asServed(result.state(), coordinator.state());
      GainWarnings.add(after.withPolicies(policies), after, path, options.caller());
    }
    return result;
  }

  private CommandSubmitter.WriteOptions writeOptions(
      ApiRequest request, RequestTarget target, byte[] body, ZPath path) {
    CommandSubmitter.WriteOptions options = submitter.writeOptions(request, target, body);
    SettingsCondition condition = SettingsCondition.of(request, target).orElse(null);
    if (condition == null) {
      return options;
    }
    State state = stateReader.linearizableState();
    // The ETag would let others guess the grants, which include password hashes.
    if (!options.caller().view(state).mayAt(Acl.ADMIN, path)
        && !IdempotencyKeys.isRetry(options.idempotencyKey(), state)) {
      throw Problems.noAuth("not allowed to administer " + path, options.caller())
          .atZxid(state.zxid());
    }
    Policy policy = state.policies().at(path);
    return condition.guard(
        options,
        state,
        policy == null ? null : etag(policy),
        new Command.Condition(path, CheckedPolicy.of(state.policies(), path)));
  }

  private static String etag(Policy policy) {
    var hash = new EtagHash();
    policy
        .grants()
        .entries()
        .forEach(grant -> hash.add(grant.perms()).add(grant.scheme()).add(grant.id()));
    return "p" + hash;
  }

  /** The mirror would overwrite the change. A caller without the permission is denied later. */
  private void requireNotMirrored(ApiRequest request, ZPath path) {
    State state = coordinator.state();
    if (MirroredTree.isPolicyMirrored(state, path)
        && httpAuthenticator.authenticate(request).view(state).mayAt(Acl.ADMIN, path)
        && MirroredTree.isPolicyMirrored(stateReader.linearizableState(), path)) {
      throw new Problem(
          409,
          "NOTREADONLY",
          "the policy of "
              + path
              + " is mirrored from another cluster: change it there, or promote this one");
    }
  }

  private static ZPath requirePath(RequestTarget target) {
    String path = target.parameter("path");
    if (path == null) {
      throw Problem.badArguments("\"path\" is missing; example: ?path=/payments");
    }
    return ZPath.of(path);
  }

  private static Acl parseGrants(JsonNode body) {
    JsonNode array = JsonRecords.bind(body, PolicySchemas.Grants.class).grants();
    if (!array.isArray()) {
      throw Problem.badArguments(
          "\"grants\" must be an array; expected a policy such as"
              + " {\"grants\":[{\"who\":\"group:payments\",\"perms\":[\"all\"]}]}");
    }
    JsonRecords.requireFields(body, "the body", PolicySchemas.Grants.class);
    return readGrants(array);
  }

  private static List<JsonNode> elements(String field, @Nullable JsonNode array) {
    if (array != null && (!array.isArray() || array.size() > Acl.MAX_ENTRIES)) {
      throw Problem.badArguments(
          "\"%s\" must be an array of at most %d elements".formatted(field, Acl.MAX_ENTRIES));
    }
    return array == null ? List.of() : array.valueStream().toList();
  }

  private static Acl readGrantees(List<JsonNode> array) {
    return new Acl(
        array.stream()
            .map(who -> parseIdentity(who.isString() ? who.asString() : ""))
            .map(who -> new Acl.Entry(0, who.scheme(), who.id()))
            .toList());
  }

  private static Acl readGrants(Iterable<JsonNode> array) {
    var entries = new ArrayList<Acl.Entry>();
    for (JsonNode grant : array) {
      Identity grantee = parseIdentity(grant.path("who").asString(""));
      var entry =
          new Acl.Entry(Json.readPermissions(grant.path("perms")), grantee.scheme(), grantee.id());
      JsonRecords.requireFields(grant, "a grant", PolicySchemas.Grant.class);
      Json.requireHash(entry);
      entries.add(entry);
    }
    return new Acl(entries);
  }

  private static Identity parseIdentity(String text) {
    int colon = text.indexOf(':');
    if (colon < 1) {
      throw Problem.badArguments(
          "\"who\" must have the format scheme:id, e.g. world:anyone or group:payments, not \""
              + text
              + "\"");
    }
    return new Identity(text.substring(0, colon), text.substring(colon + 1));
  }

  private static Identity normalize(Identity identity) {
    return identity.scheme().equals("x509")
        ? new Identity("x509", SubjectName.normalize(identity.id()).orElse(identity.id()))
        : identity;
  }

  static Response list(State state, HttpCaller caller) {
    long bytes = 0;
    for (Policy policy : state.policies().all()) {
      Acl grants = policy.grants();
      bytes += policy.path().toString().length() + grants.chars();
      bytes += POLICY_BYTES + (long) GRANT_BYTES * grants.entries().size();
    }
    return Response.of(200)
        .zxid(state.zxid())
        .json(
            bytes,
            () ->
                new PolicySchemas.PolicyList(
                    documents(state, caller), trueOrAbsent(hasEtcdAccounts(state, caller))));
  }

  private static boolean hasEtcdAccounts(State state, HttpCaller caller) {
    Accounts accounts = state.keys().accounts();
    return !(accounts.userNames().isEmpty() && accounts.roleNames().isEmpty())
        && KeyPermissions.of(state, caller.identities()).mayManageAccounts();
  }

  private static @Nullable Boolean trueOrAbsent(boolean value) {
    return value ? true : null;
  }

  /** Returns the policies at paths where the caller has the read or admin permission. */
  private static List<PolicySchemas.Policy> documents(State state, HttpCaller caller) {
    var policies = new ArrayList<PolicySchemas.Policy>();
    for (Policy policy : state.policies().all()) {
      if (caller.view(state).maySeeGrants(policy.path())) {
        boolean isAdmin = caller.view(state).mayAt(Acl.ADMIN, policy.path());
        policies.add(
            isAdmin
                ? document(policy.path(), policy.grants(), etag(policy))
                : document(policy.path(), policy.grants().withoutHashes(), null));
      }
    }
    return policies;
  }

  private static PolicySchemas.Policy document(
      ZPath path, Acl visibleGrants, @Nullable String etag) {
    var grants = new ArrayList<Grant>();
    for (Acl.Entry entry : visibleGrants.entries()) {
      grants.add(new Grant(entry.scheme() + ":" + entry.id(), Json.permissions(entry.perms())));
    }
    return new PolicySchemas.Policy(path.toString(), grants, etag);
  }

  private static void authorizeExplain(
      State state, ZPath path, List<Identity> subject, HttpCaller caller) {
    if (!subject.equals(caller.identities()) && !caller.view(state).maySeeGrants(path)) {
      throw Problems.noAuth("not allowed to read or administer " + path, caller)
          .atZxid(state.zxid());
    }
  }

  /**
   * Resolves a bare name to one principal per matching identity, so that the permissions of two
   * passwords are not combined.
   */
  private List<List<Identity>> resolvePrincipals(PrincipalName name, List<Acl> acls) {
    return authenticator.hasOperator(name::matches)
        ? List.of(List.of(Identity.SUPER))
        : name.findIn(acls).stream().map(List::of).toList();
  }

  private List<Identity> effectiveIdentities(List<Identity> identities) {
    return authenticator.hasOperator(identities::contains) ? List.of(Identity.SUPER) : identities;
  }

  /**
   * Computes the effective permissions at {@code path} and the grants that they come from.
   *
   * @param principals maps the ACLs that apply at the path to the principals to check, each given
   *     as its list of identities
   */
  private static Response explain(
      State state,
      HttpCaller caller,
      ZPath path,
      Function<List<Acl>, List<List<Identity>>> principals) {
    if (caller.view(state).hides(path)) {
      var denied =
          new PolicySchemas.PolicyExplained(
              path.toString(),
              List.of(),
              List.of(HiddenPaths.denialDetail(path)),
              null,
              null,
              null,
              null);
      return Response.of(200).zxid(state.zxid()).json(denied);
    }
    ZPath nearest = state.nearestExisting(path);
    Acl acl = state.effectiveAcl(nearest, Objects.requireNonNull(state.find(nearest)));
    Policy policy = state.policies().nearest(path);
    List<List<Identity>> resolved =
        principals.apply(policy == null ? List.of(acl) : List.of(policy.grants(), acl));
    int perms = 0;
    for (int perm = Acl.READ; perm <= Acl.ADMIN; perm <<= 1) {
      int permission = perm;
      perms |=
          resolved.stream()
                  .anyMatch(identities -> CallerView.of(state, identities).mayAt(permission, path))
              ? perm
              : 0;
    }
    List<Identity> identities = resolved.stream().flatMap(List::stream).toList();
    var reasons = new ArrayList<String>();
    reasons.add(
        policy == null
            ? "no policy applies to "
                + path
                + (state.policies().isClosed() ? ", and the cluster is closed" : "")
            : "the policy of "
                + policy.path()
                + " grants "
                + describeGrants(policy.grants(), identities));
    reasons.add("the ACL of " + nearest + " grants " + describeGrants(acl, identities));
    // Only a caller that can change the setup at the path learns that its view is incomplete.
    boolean isAdmin = caller.view(state).mayAt(Acl.ADMIN, path);
    var document =
        new PolicySchemas.PolicyExplained(
            path.toString(),
            Json.permissions(perms),
            reasons,
            trueOrAbsent(isAdmin && hasHiddenPoliciesBelow(state, caller, path)),
            trueOrAbsent(isAdmin && hasHiddenRules(caller.view(state), path)),
            trueOrAbsent(isAdmin && hasHiddenPolicyAbove(state, caller, path)),
            trueOrAbsent(identities.contains(Identity.SUPER)));
    return Response.of(200).zxid(state.zxid()).json(document);
  }

  private static boolean hasHiddenRules(CallerView view, ZPath root) {
    return view.state().rules().all().stream()
        .map(RuleSet::scope)
        .filter(scope -> scope instanceof RuleScope.Subtree(ZPath path) && path.isWithin(root))
        .anyMatch(scope -> !view.maySeeRules(scope));
  }

  private static boolean hasHiddenPolicyAbove(State state, HttpCaller caller, ZPath path) {
    return !path.isRoot()
        && state.policies().nearest(path.parent()) instanceof Policy above
        && !caller.view(state).maySeeGrants(above.path());
  }

  private static boolean hasHiddenPoliciesBelow(State state, HttpCaller caller, ZPath path) {
    return state
        .policies()
        .within(path)
        .anyMatch(policy -> !caller.view(state).maySeeGrants(policy.path()));
  }

  private static String describeGrants(Acl acl, List<Identity> identities) {
    if (identities.contains(Identity.SUPER)) {
      return "everything to operators";
    }
    var grants = new ArrayList<String>();
    for (Acl.Entry entry : acl.entries()) {
      var singleEntry = new Acl(List.of(entry));
      if (singleEntry.allows(0, identities)) {
        String names = String.join(", ", Json.permissions(entry.perms()));
        Acl.Entry masked = singleEntry.withoutHashes().entries().getFirst();
        grants.add(
            (names.isEmpty() ? "nothing" : names) + " to " + masked.scheme() + ":" + masked.id());
      }
    }
    return grants.isEmpty() ? "nothing" : String.join("; ", grants);
  }
}
