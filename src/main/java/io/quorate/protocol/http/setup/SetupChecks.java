package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.rules.ExistingValueCheck;
import io.quorate.protocol.http.setup.SetupSchemas.Warning;
import io.quorate.security.auth.CallerView;
import io.quorate.server.rules.InvalidRuleException;
import io.quorate.server.rules.ValueValidator;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.Command.SetQueue;
import io.quorate.state.ItemQueue;
import io.quorate.state.MirroredTree;
import io.quorate.state.Policies;
import io.quorate.state.Policies.Policy;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The checks of a setup request that its command does not make. */
record SetupChecks(State state, HttpCaller caller) {
  /** Requires the admin permission at the roots of {@code scope}, and at its policies and rules. */
  void requireAdministered(
      SetupScope scope, Command.SetupMode mode, BiFunction<Problem, ZPath, Problem> locator) {
    Predicate<ZPath> isDenied =
        path -> !SetupScope.mayAdminister(state, caller.identities(), path, mode);
    for (ZPath root : scope.roots()) {
      if (isDenied.test(root)) {
        throw locator.apply(
            noAuth("you need the admin permission at " + root + " to see its whole setup"), root);
      }
      if (state.policies().within(root).map(Policy::path).anyMatch(isDenied)) {
        throw locator.apply(
            noAuth(
                "you may not administer all policies below " + root + "; run this as an operator"),
            root);
      }
    }
    CallerView access = caller.view(state);
    for (ZPath path : scope.rulesIn(state).keySet()) {
      if (isDenied.test(path) && !access.mayUse(path)) {
        ZPath root = scope.roots().stream().filter(path::isWithin).findFirst().orElseThrow();
        throw locator.apply(
            noAuth("you may not see all rules below " + root + "; run this as an operator"), root);
      }
    }
  }

  private Problem noAuth(String detail) {
    return Problems.noAuth(detail, caller).atZxid(state.zxid());
  }

  void requireNoLockout(Setup setup, ApplySetup command) {
    CallerView target =
        caller.view(state.withPolicies(state.policies().withAll(command.policies())));
    for (Command.OfPolicy change : command.policies()) {
      if (!target.may(Acl.ADMIN, change.path(), Acl.OPEN)) {
        String detail =
            "this setup would take your admin permission at %s; grant it to yourself there, or apply it as an operator of quorate.operators"
                .formatted(change.path());
        throw setup.locate(new Problem(409, "LOCKOUT", detail), change.path());
      }
    }
  }

  /** The mirror would overwrite the change. Apply itself protects the mirrored znodes. */
  void requireNotMirrored(Setup setup, ApplySetup command) {
    for (Command change : command.changes()) {
      ZPath path = SetupPlanner.pathOf(change);
      boolean isMirrored =
          change instanceof Command.OfRules rules
              ? MirroredTree.isMirrored(state, rules.scope())
              : change instanceof Command.OfPolicy && MirroredTree.isPolicyMirrored(state, path);
      if (isMirrored) {
        String detail =
            "the setup of %s is mirrored from another cluster: change it there, or promote this one"
                .formatted(path);
        throw setup.locate(new Problem(409, "NOTREADONLY", detail), path);
      }
    }
  }

  /** Compiles each schema of the changed rules once. */
  void requireValidSchemas(Setup setup, ApplySetup command, ValueValidator.Request checks) {
    var checked = new HashSet<String>();
    for (Command.OfRules change : command.rules()) {
      List<Rule> rules = change.rules();
      for (int i = 0; i < rules.size(); i++) {
        String schema = rules.get(i).schema();
        if (schema == null || !checked.add(schema)) {
          continue;
        }
        try {
          checks.checkSchema(schema);
        } catch (InvalidRuleException e) {
          String pointer = setup.pointerTo(SetupPlanner.pathOf(change)) + "/rules/" + i + "/schema";
          throw Problem.badArguments(String.valueOf(e.getMessage())).with("pointer", pointer);
        }
      }
    }
  }

  /** Warns of the values that violate {@code changed}, if the caller may read them already. */
  List<Warning> checkValues(
      Setup setup, ApplySetup command, Rules changed, ValueValidator validator) {
    var warnings = new ArrayList<Warning>();
    long deadlineNanos = System.nanoTime() + ExistingValueCheck.MAX_DURATION.toNanos();
    for (Command.OfRules change : command.rules()) {
      if (System.nanoTime() - deadlineNanos > 0) {
        warnings.add(new Warning("not all existing values were checked against the rules", null));
        break;
      }
      var found =
          ExistingValueCheck.run(validator, state, caller.identities(), changed, change.scope());
      if (found.invalidCount() > 0) {
        ZPath path = SetupPlanner.pathOf(change);
        String detail =
            "existing values that violate the rules of %s: %d, such as %s; they stay"
                .formatted(path, found.invalidCount(), found.invalid().getFirst().path());
        warnings.add(new Warning(detail, setup.pointerTo(path)));
      }
    }
    return warnings;
  }

  /**
   * Checks that the desired policies and rules suit the setup's queues. No error depends on data,
   * so a tenant cannot hold up a revocation with one.
   *
   * @return a warning for each missing link, and each violation that the stored setup has too
   * @throws Problem for any other violation
   */
  List<Warning> checkQueues(Setup setup, ApplySetup command) {
    Policies policies = state.policies().withAll(command.policies());
    Rules rules = Command.OfRules.applyAll(command.rules(), state.rules());
    var reconfigured = new HashSet<>(command.queues());
    var warnings = new ArrayList<Warning>();
    for (SetQueue set : setup.queues().values()) {
      String pointer = setup.pointerTo(set.queue());
      List<ZPath> visible = set.paths().stream().filter(path -> isVisible(setup, path)).toList();
      for (Violation found : violations(set, visible, policies, rules)) {
        if (!violations(set, visible, state.policies(), state.rules()).contains(found)) {
          throw new Problem(found.status(), found.code(), found.detail()).with("pointer", pointer);
        }
        warnings.add(new Warning(found.detail(), pointer));
      }
      if (!reconfigured.contains(set) && lacksLink(set)) {
        String detail =
            "the dead-letter queue %s is not linked to %s, and may accept no item; set the queue's settings again with PUT /queues"
                .formatted(set.deadLetterQueue(), set.queue());
        warnings.add(new Warning(detail, pointer));
      }
    }
    return warnings;
  }

  private record Violation(int status, String code, String detail) {}

  private static List<Violation> violations(
      SetQueue set, List<ZPath> visible, Policies policies, Rules rules) {
    ZPath queue = set.queue();
    var found = new ArrayList<Violation>();
    for (ZPath path : visible) {
      if (isValidated(rules, path)) {
        String detail =
            "a format or schema applies to the queue %s: narrow the rule's match".formatted(path);
        found.add(new Violation(422, "INVALIDVALUE", detail));
      }
    }
    if (set.deadLetterQueue() instanceof ZPath dead && visible.contains(dead)) {
      if (rules.isSecret(ItemQueue.anyItem(queue)) && !rules.isSecret(ItemQueue.anyItem(dead))) {
        String detail =
            "the items of %s are secret: mark %s as secret with a rule".formatted(queue, dead);
        found.add(new Violation(409, "CONFLICT", detail));
      }
      if (admitsMore(policies, dead, queue)) {
        String detail =
            "the dead-letter queue %s admits clients that %s denies: give both the same grants, and no policy below"
                .formatted(dead, queue);
        found.add(new Violation(409, "CONFLICT", detail));
      }
    }
    return found;
  }

  /** A dead-letter queue may lie outside the setup, whose checks must not probe hidden paths. */
  private boolean isVisible(Setup setup, ZPath path) {
    return setup.scope().covers(path) || caller.view(state).maySeeGrants(path);
  }

  private static boolean isValidated(Rules rules, ZPath queue) {
    return rules.hasValidation()
        && Stream.of(queue, ItemQueue.anyItem(queue))
            .flatMap(path -> rules.matching(path).stream())
            .anyMatch(scoped -> scoped.rule().validates());
  }

  /** As in the narrowing of a dead-letter queue's ACL, a policy below it may admit anyone. */
  private static boolean admitsMore(Policies policies, ZPath dead, ZPath queue) {
    boolean hasPolicyBelow = policies.within(dead).anyMatch(policy -> !policy.path().equals(dead));
    Grants admitted = Grants.of(hasPolicyBelow ? Acl.OPEN : policies.grantsAt(dead));
    return admitted.minus(Grants.of(policies.grantsAt(queue))).permissions().values().stream()
        .anyMatch(mask -> (mask & ItemQueue.EXPOSING_PERMISSIONS) != 0);
  }

  /** Whether the dead-letter queue is missing, or does not name the queue as its source. */
  private boolean lacksLink(SetQueue set) {
    return set.deadLetterQueue() instanceof ZPath dead
        && caller.view(state).mayAt(Acl.READ, dead)
        && !(caller.view(state).find(dead) instanceof Znode node
            && Objects.equals(
                set.queue(), ItemQueue.Config.of(dead, node, state.level()).sourceQueue()));
  }
}
