package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.client.RemoteZnode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * The {@code policy} command. A policy sets the permissions on a whole subtree for every client.
 */
@Command(
    name = "policy",
    description = {
      "List, explain, set or remove subtree access policies.",
      "With PATH and grants, replace the policy of that subtree. The grant auth::all gives all"
          + " permissions to your authenticated identity.",
      "With PATH alone, explain the effective permissions there. Without PATH, list all policies,"
          + " or with --who all that a principal can reach."
    },
    footer = {
      "Examples:",
      "quorate policy /payments group:payments:all auth::all world:anyone:read",
      "quorate policy /payments --add group:shop:read --revoke world:anyone",
      "quorate policy /payments/card --who group:payments",
      "quorate policy --who x509:CN=billing"
    })
final class PolicyCommands extends CliCommand {
  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "PATH",
      description = "Root of the subtree.")
  @Nullable String path;

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "SCHEME:ID:PERMISSIONS",
      description = WriteCommands.AclCommand.PERMISSIONS_HELP)
  List<String> grants = List.of();

  @Option(
      names = "--who",
      paramLabel = "PRINCIPAL",
      description =
          "Explain the permissions of this principal (a name or scheme:id) instead of your own."
              + " Without PATH, the exit status is 1 if you cannot see all paths.")
  @Nullable String principal;

  @Option(
      names = "--add",
      arity = "1..*",
      paramLabel = "GRANT",
      description = "Add these grants, and keep the others that apply at PATH.")
  List<String> added = new ArrayList<>();

  @Option(
      names = "--revoke",
      arity = "1..*",
      paramLabel = "WHO",
      description =
          "Revoke the grants of these principals (scheme:id), atomically with --add. The exit"
              + " status is 1 if policies below PATH still grant to them.")
  List<String> revoked = new ArrayList<>();

  @Option(
      names = {"-r", "--recursive"},
      description = "With --revoke, also revoke in the policies below PATH, one after another.")
  boolean isRecursive;

  @Option(names = "--allow-lockout", description = WriteCommands.AclCommand.LOCKOUT_HELP)
  boolean allowsLockout;

  @Option(names = "--remove", description = "Remove the policy at PATH.")
  boolean shouldRemove;

  @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

  @Mixin HoldingOption holding = new HoldingOption();

  @Override
  public Integer call() {
    if (isChange() && (path == null || hasOtherAction())) {
      throw CliException.failed(
          "--add and --revoke must follow PATH, without other grants, --remove or --who");
    }
    if (path == null && shouldRemove) {
      throw CliException.failed("--remove and grants need PATH");
    }
    if (isRecursive && revoked.isEmpty()) {
      throw CliException.failed("--recursive needs --revoke");
    }
    long actionCount =
        Stream.of(shouldRemove, principal != null, !grants.isEmpty())
            .filter(isGiven -> isGiven)
            .count();
    if (actionCount > 1) {
      throw CliException.failed("grants, --remove and --who are mutually exclusive");
    }
    if (path == null) {
      if (principal == null) {
        list();
      } else {
        listReach(principal);
      }
      return Cli.EXIT_OK;
    }
    String resource = "/policies?path=" + CliClient.urlEncode(RemoteZnode.requirePath(path));
    if (shouldRemove) {
      client().send(Request.of("DELETE", widerAccess.ifSet(resource)));
    } else if (isChange()) {
      change(path);
    } else if (grants.isEmpty()) {
      explain(resource + (principal == null ? "" : "&who=" + CliClient.urlEncode(principal)));
    } else {
      write(path, Request.of("PUT", writeTarget(path)).json(Map.of("grants", documents(grants))));
    }
    return Cli.EXIT_OK;
  }

  /** Whether the arguments also remove the policy, query it or replace its grants. */
  private boolean hasOtherAction() {
    return shouldRemove || principal != null || !grants.isEmpty();
  }

  private boolean isChange() {
    return !added.isEmpty() || !revoked.isEmpty();
  }

  private String writeTarget(String root) {
    return widerAccess.ifSet(
        "/policies?path="
            + CliClient.urlEncode(root)
            + (allowsLockout ? "&allow-lockout=true" : ""));
  }

  private void change(String root) {
    // Checked first, because a caller may revoke its own admin permission.
    boolean isCheckable = revoked.isEmpty() || mayListAllBelow(root);
    List<String> revokedAtRoot =
        isRecursive
            ? revoked.stream().filter(who -> !isGrantedOnlyBelow(root, who)).toList()
            : revoked;
    if (!added.isEmpty() || !revokedAtRoot.isEmpty()) {
      Map<String, Object> body = Map.of("add", documents(added), "revoke", revokedAtRoot);
      write(root, Request.of("PATCH", writeTarget(root)).json(body));
    }
    if (isRecursive) {
      revokeBelow(root);
    }
    if (!revoked.isEmpty()) {
      requireRevokedBelow(root, isCheckable);
    }
  }

  /** A failure counts as no, and does not prevent the revocation. */
  private boolean mayListAllBelow(String root) {
    Request explanation = Request.of("GET", "/policies?path=" + CliClient.urlEncode(root));
    try {
      return !client().send(explanation).json().path("hiddenPoliciesBelow").asBoolean(false);
    } catch (CliException e) {
      return false;
    }
  }

  /** The member rejects the revocation of an identity that has no grant at the path, with 404. */
  private boolean isGrantedOnlyBelow(String root, String who) {
    Request dryRun = revocation(writeTarget(root) + "&dryRun=true", who);
    return !PolicyListing.readIfAllowed(client()).grantedBelow(root, who).isEmpty()
        && client().sendUnchecked(dryRun).status() == 404;
  }

  private static Request revocation(String target, String who) {
    return Request.of("PATCH", target).json(Map.of("revoke", List.of(who)));
  }

  /** A policy that rejects the change does not keep the others from being changed. */
  private void revokeBelow(String root) {
    for (String who : revoked) {
      for (String below : PolicyListing.readIfAllowed(client()).grantedBelow(root, who)) {
        try {
          client().send(revocation(writeTarget(below), who));
          warn("revoked " + PolicyListing.displayName(who) + " at " + below);
        } catch (CliException e) {
          if (!e.isRejection()) {
            throw e;
          }
          warn("cannot change the policy of " + below + ": " + e.getMessage());
        }
      }
    }
  }

  private void requireRevokedBelow(String root, boolean isCheckable) {
    PolicyListing policies = tryReadPolicies();
    if (policies == null) {
      throw CliException.failed(
          "changed the policy, but could not check those below it; run \"quorate policy\"");
    }
    var remaining = new ArrayList<String>();
    for (String who : revoked) {
      for (String below : policies.grantedBelow(root, who)) {
        remaining.add(PolicyListing.displayName(who) + " keeps its grant at " + below);
      }
    }
    remaining.forEach(this::warn);
    if (!isCheckable) {
      throw CliException.failed(
          "the revocation may be incomplete: you cannot check all policies below "
              + root
              + "; have an operator repeat it with --recursive");
    }
    if (!remaining.isEmpty()) {
      throw CliException.failed(
          isRecursive
              ? "the revocation is incomplete; repeat it with the admin permission on those paths"
              : "revoked only at " + root + "; add --recursive to revoke below it too");
    }
  }

  private void write(String root, Request request) {
    PolicyListing before = tryReadPolicies();
    CliClient.Response response = client().send(request);
    PolicyListing after = before == null ? null : tryReadPolicies();
    if (before == null || after == null) {
      warn("changed the policy, but could not compare the grants; run \"quorate policy\"");
      return;
    }
    if (isChange()) {
      explainChange(root, before);
    } else {
      // The response has unresolved auth grants, but a caller that is locked out has nothing else.
      JsonNode policy = after.at(root).orElseGet(response::json);
      before.losses(root, policy).forEach(loss -> warn(loss + "; --add keeps the other grants"));
    }
    if (root.equals("/") && !(grants.isEmpty() && added.isEmpty())) {
      after.keyAccessWarning().ifPresent(this::warn);
    }
  }

  /** Returns null on failure: a listing that only serves warnings must not fail the write. */
  private @Nullable PolicyListing tryReadPolicies() {
    try {
      return PolicyListing.readIfAllowed(client());
    } catch (CliException e) {
      return null;
    }
  }

  private void explainChange(String root, PolicyListing before) {
    if (before.at(root).isEmpty()) {
      warn(
          "created a policy at "
              + root
              + before
                  .nearest(root)
                  .map(
                      policy ->
                          " from that of "
                              + policy.path("path").asString("")
                              + ", whose changes no longer apply here")
                  .orElse(": only its grantees and operators have access"));
    }
  }

  private static List<Map<String, Object>> documents(List<String> texts) {
    var documents = new ArrayList<Map<String, Object>>();
    for (String grant : texts) {
      Map<String, Object> entry = WriteCommands.AclCommand.parseEntry(grant);
      documents.add(
          Map.of("who", entry.get("scheme") + ":" + entry.get("id"), "perms", entry.get("perms")));
    }
    return documents;
  }

  private void list() {
    var rows = new ArrayList<List<String>>();
    for (JsonNode policy : client().send(Request.of("GET", "/policies")).json().path("policies")) {
      if (cli.isJson()) {
        printer().json(policy);
      }
      for (JsonNode grant : policy.path("grants")) {
        rows.add(
            List.of(
                policy.path("path").asString(""),
                grant.path("who").asString(""),
                joinPermissions(grant.path("perms"))));
      }
    }
    if (!cli.isJson()) {
      printer().table(List.of("PATH", "PRINCIPAL", "PERMISSIONS"), rows);
    }
  }

  private void listReach(String who) {
    Request request = Request.of("GET", "/access?who=" + CliClient.urlEncode(who));
    JsonNode reach = client().send(request).json().path("reach");
    if (cli.isJson()) {
      printer().json(reach);
    } else {
      printer().table(List.of("PATH", "PERMISSIONS", "BECAUSE"), reachRows(reach));
    }
    if (!reach.has("keyPerms")) {
      warn("etcd keys are not covered: etcd roles govern them, or a policy that you cannot see");
    }
    if (reach.path("groupsUnknown").asBoolean(false)) {
      warn("the groups of an OIDC token are not covered; check each with --who group:NAME");
    }
    requireComplete(reach, "check single znodes with quorate policy PATH --who");
    if (reach.path("partial").asBoolean(true)) {
      throw CliException.failed(
          "the list may be incomplete: it covers only the paths that you may read or administer;"
              + " have an operator repeat it");
    }
  }

  private static List<List<String>> reachRows(JsonNode reach) {
    var rows = new ArrayList<List<String>>();
    for (JsonNode entry : reach.path("paths")) {
      String names = joinPermissions(entry.path("perms"));
      rows.add(
          List.of(
              entry.path("path").asString(""),
              names.isEmpty() ? "none" : names,
              entry.path("because").asString("")));
    }
    if (!reach.path("keyPerms").isEmpty()) {
      rows.add(List.of("etcd keys", joinPermissions(reach.path("keyPerms")), "as for /"));
    }
    return rows;
  }

  private void explain(String resource) {
    JsonNode explanation = client().send(Request.of("GET", resource)).json();
    var text = new StringBuilder(principal == null ? "you have " : principal + " has ");
    String names = joinPermissions(explanation.path("perms"));
    text.append(names.isEmpty() ? "no" : names).append(" permissions at ").append(path);
    explanation
        .path("because")
        .forEach(
            reason ->
                text.append("\n  ").append(ControlCharacters.escapeLine(reason.asString(""))));
    print(explanation, text.toString());
  }

  private static String joinPermissions(JsonNode permissions) {
    var names = new ArrayList<String>();
    permissions.forEach(name -> names.add(name.asString("")));
    return String.join(", ", names);
  }
}
