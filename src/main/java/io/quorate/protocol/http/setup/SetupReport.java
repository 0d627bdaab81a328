package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.setup.SetupSchemas.Change;
import io.quorate.protocol.http.setup.SetupSchemas.Omission;
import io.quorate.protocol.http.setup.SetupSchemas.Outside;
import io.quorate.protocol.http.setup.SetupSchemas.RetainedAccess;
import io.quorate.protocol.http.setup.SetupSchemas.Warning;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetQueue;
import io.quorate.state.Policies.Policy;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Describes the changes of a setup for its reviewer, and the access that they leave in place. */
record SetupReport(Setup setup, State before, State after, List<Identity> caller) {
  /** The limit on the paths in a warning, and on the warnings of one kind. */
  private static final int MAX_LISTED = 50;

  /** Includes the omitted changes that were made in part. */
  List<Change> changes(ApplySetup command, Set<Command> omitted) {
    return command.changes().stream()
        .filter(change -> isListed(change, omitted))
        .sorted(Comparator.comparing(SetupPlanner::pathOf, ZPath.DEPTH_FIRST))
        .map(this::describe)
        .toList();
  }

  private boolean isListed(Command change, Set<Command> omitted) {
    return switch (change) {
      case Command.OfPolicy policy ->
          !Objects.equals(before.policies().at(policy.path()), after.policies().at(policy.path()));
      case Command.OfRules rules ->
          !Objects.equals(before.rules().at(rules.scope()), after.rules().at(rules.scope()));
      case SetQueue set -> !omitted.contains(set);
      default -> false;
    };
  }

  /** The changes that only depend on another come last. */
  List<Omission> omissions(Map<Command, Problem> omitted) {
    String dependent = ApplySetup.OMITTED_WITH_OTHERS.detail();
    return omitted.entrySet().stream()
        .map(entry -> omission(entry.getKey(), entry.getValue()))
        .sorted(Comparator.comparing(omission -> omission.detail().equals(dependent)))
        .toList();
  }

  private Omission omission(Command change, Problem problem) {
    ZPath path = SetupPlanner.pathOf(change);
    String detail = String.valueOf(problem.getMessage());
    return new Omission(
        sectionOf(change), path.toString(), problem.code(), detail, setup.pointerTo(path));
  }

  /** A missing path that exceeds a quota is only a warning. */
  List<Warning> skippedFolders(SetupPreview plan) {
    var warnings = new ArrayList<Warning>();
    plan.omissions()
        .forEach(
            (change, rejection) -> {
              if (ApplySetup.isSkippedFolder(change, rejection) && warnings.size() < MAX_LISTED) {
                ZPath path = SetupPlanner.pathOf(change);
                String detail = rejection.detail() + "; apply does not create " + path;
                warnings.add(new Warning(detail, setup.pointerTo(path)));
              }
            });
    return warnings;
  }

  /** Checks only the setup's own paths and dead-letter queues, which needs no scan. */
  List<Warning> overridingAcls() {
    return Stream.concat(
            setup.paths().stream(),
            setup.queues().values().stream().flatMap(set -> set.paths().stream()))
        .distinct()
        .flatMap(path -> overridingAcl(path).stream())
        .limit(MAX_LISTED)
        .toList();
  }

  private Optional<Warning> overridingAcl(ZPath path) {
    if (after.find(path) instanceof Znode node
        && !node.acl().equals(Acl.OPEN)
        && after.policies().nearest(path) instanceof Policy policy
        && setup.policies().get(policy.path()) instanceof Grants grants
        && CallerView.of(before, caller).maySeeGrants(path)) {
      List<String> denied = grants.minus(Grants.of(node.acl())).describe("%s is denied %s");
      String detail =
          "the ACL of %s overrides a grant: %s; change it with quorate acl"
              .formatted(path, String.join("; ", denied));
      return denied.isEmpty()
          ? Optional.empty()
          : Optional.of(new Warning(detail, setup.pointerTo(path)));
    }
    return Optional.empty();
  }

  private static String sectionOf(Command change) {
    return switch (change) {
      case Command.OfPolicy policy -> "policy";
      case Command.OfRules rules -> "rules";
      case SetQueue queue -> "queue";
      default -> "path";
    };
  }

  private Change describe(Command change) {
    ZPath path = SetupPlanner.pathOf(change);
    var details = new ArrayList<String>();
    boolean isNew;
    if (change instanceof Command.OfRules rules) {
      List<Rule> old = before.rules().listAt(rules.scope());
      List<Rule> changed = after.rules().listAt(rules.scope());
      isNew = old.isEmpty();
      SetupDiff.onlyIn(old, changed).forEach(rule -> details.add("- " + rule));
      SetupDiff.onlyIn(changed, old).forEach(rule -> details.add("+ " + rule));
    } else if (change instanceof SetQueue set) {
      Optional<SetQueue> old = SetupDiff.readableQueue(before, caller, path);
      isNew = old.isPresent() && !SetupDiff.hasSettings(old.get());
      if (old.isPresent() && !isNew) {
        details.add("- " + Json.MAPPER.writeValueAsString(SetupSchemas.Queue.of(old.get())));
      }
      details.add("+ " + Json.MAPPER.writeValueAsString(SetupSchemas.Queue.of(set)));
    } else {
      isNew = before.policies().at(path) == null;
      if (after.policies().at(path) instanceof Policy policy) {
        details.addAll(Grants.of(policy.grants()).describe("grants %s %s"));
      }
      details.addAll(accessChanges(path));
    }
    boolean isRemoval =
        (change instanceof Command.RemovePolicy && after.policies().at(path) == null)
            || change instanceof Command.RemoveRules;
    String action = isRemoval ? "remove" : "change";
    return new Change(isNew ? "add" : action, sectionOf(change), path.toString(), details);
  }

  private List<String> accessChanges(ZPath path) {
    if (isGovernedByHiddenPolicy(before, path) || isGovernedByHiddenPolicy(after, path)) {
      return List.of("you may not see the policy above, and so not who gains or loses access");
    }
    var lines =
        new ArrayList<>(
            Grants.at(after, path).minus(Grants.at(before, path)).describe("%s gains %s"));
    lines.addAll(lostAt(path).describe("%s loses %s"));
    if (lines.isEmpty()) {
      lines.add("no identity gains or loses access");
    }
    if (path.isRoot()) {
      lines.add("while etcd authentication is disabled, this policy governs all etcd keys too");
    }
    return lines;
  }

  private boolean isGovernedByHiddenPolicy(State state, ZPath path) {
    return state.policies().nearest(path) instanceof Policy policy
        && !setup.scope().covers(policy.path())
        && !CallerView.of(before, caller).maySeeGrants(policy.path());
  }

  private Grants lostAt(ZPath path) {
    return Grants.at(before, path).minus(Grants.at(after, path));
  }

  /**
   * Returns the permissions that are lost above a policy that the setup lacks, and retained in it.
   */
  List<RetainedAccess> retainedAccess(ApplySetup command) {
    var losses = new HashMap<ZPath, Grants>();
    command.policies().forEach(change -> losses.put(change.path(), lostAt(change.path())));
    var retained = new ArrayList<RetainedAccess>();
    for (Policy policy : unlistedPolicies()) {
      var lostAbove = new ArrayList<Grants>();
      for (ZPath path = policy.path(); !path.isRoot(); path = path.parent()) {
        Optional.ofNullable(losses.get(path.parent())).ifPresent(lostAbove::add);
      }
      Grants.of(policy.grants())
          .permissions()
          .forEach(
              (who, mask) -> {
                int lost =
                    lostAbove.stream()
                        .mapToInt(grants -> grants.maskOf(who))
                        .reduce(0, (a, b) -> a | b);
                if ((mask & lost) != 0) {
                  retained.add(
                      new RetainedAccess(
                          policy.path().toString(),
                          Grants.withoutHash(who),
                          Json.permissions(mask & lost)));
                }
              });
    }
    return retained;
  }

  private List<Policy> unlistedPolicies() {
    return setup.scope().policiesIn(after).stream()
        .filter(policy -> !setup.policies().containsKey(policy.path()))
        .toList();
  }

  /** Returns the policies and rules within {@code root} that the setup does not cover. */
  List<Outside> outside(ZPath root) {
    var subtree = new SetupScope(List.of(root));
    Predicate<ZPath> isOutside =
        path ->
            !setup.scope().covers(path)
                && SetupScope.mayAdminister(before, caller, path, Command.SetupMode.REVOKING);
    return Stream.concat(
            subtree.policiesIn(before).stream()
                .map(Policy::path)
                .filter(isOutside)
                .map(path -> new Outside("policy", path.toString())),
            subtree.rulesIn(before).keySet().stream()
                .filter(isOutside)
                .map(path -> new Outside("rules", path.toString())))
        .toList();
  }

  /** Returns the policies and rules that stay in effect although the setup lacks them. */
  List<Warning> unlisted() {
    String remedy = " that the file lacks stay in effect, unless you pass --delete";
    return Stream.of(
            listing("policies" + remedy, unlistedPolicies().stream().map(Policy::path)),
            listing(
                "rules" + remedy,
                setup.scope().rulesIn(after).keySet().stream()
                    .filter(path -> !setup.rules().containsKey(path))),
            listing(
                "policies outside the file's paths",
                before.policies().all().stream()
                    .map(Policy::path)
                    .filter(
                        path ->
                            !setup.scope().covers(path)
                                && CallerView.of(before, caller).maySeeGrants(path))))
        .flatMap(Optional::stream)
        .toList();
  }

  private static Optional<Warning> listing(String text, Stream<ZPath> paths) {
    List<String> all = paths.map(ZPath::toString).toList();
    int listed = Math.min(all.size(), MAX_LISTED);
    String more = listed < all.size() ? " and " + (all.size() - listed) + " more" : "";
    return all.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Warning(text + ": " + String.join(", ", all.subList(0, listed)) + more, null));
  }
}
