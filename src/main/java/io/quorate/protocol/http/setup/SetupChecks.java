package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.handler.RuleAccess;
import io.quorate.protocol.http.rules.ExistingValueCheck;
import io.quorate.protocol.http.setup.SetupSchemas.Warning;
import io.quorate.server.rules.InvalidRuleException;
import io.quorate.server.rules.ValueValidator;
import io.quorate.state.Command;
import io.quorate.state.Command.ApplySetup;
import io.quorate.state.MirroredTree;
import io.quorate.state.Policies;
import io.quorate.state.Policies.Policy;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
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
    var access = new RuleAccess(state, caller.identities());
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
    Policies target = state.policies().withAll(command.policies());
    for (Command.OfPolicy change : command.policies()) {
      if (!target.isAllowed(Acl.ADMIN, caller.identities(), change.path(), Acl.OPEN)) {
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

  /** Compiles each new schema once, and returns a warning for each keyword that has no effect. */
  List<Warning> checkSchemas(Setup setup, ApplySetup command, ValueValidator.Request checks) {
    var warnings = new ArrayList<Warning>();
    var checked = new HashSet<String>();
    for (Command.OfRules change : command.rules()) {
      List<Rule> rules = change instanceof Command.SetRules set ? set.rules() : List.of();
      for (int i = 0; i < rules.size(); i++) {
        String schema = rules.get(i).schema();
        if (schema == null || isStored(schema, change.scope()) || !checked.add(schema)) {
          continue;
        }
        String pointer = setup.pointerTo(SetupPlanner.pathOf(change)) + "/rules/" + i + "/schema";
        try {
          for (String keyword : checks.checkSchema(schema)) {
            warnings.add(new Warning("unknown schema keyword has no effect: " + keyword, pointer));
          }
        } catch (InvalidRuleException e) {
          throw Problem.badArguments(String.valueOf(e.getMessage())).with("pointer", pointer);
        }
      }
    }
    return warnings;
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

  private boolean isStored(String schema, RuleScope scope) {
    return SetupDiff.rulesAt(state, scope).stream()
        .flatMap(rule -> Stream.ofNullable(rule.schema()))
        .anyMatch(
            stored -> SetupDiff.isSame(Json.MAPPER.readTree(stored), Json.MAPPER.readTree(schema)));
  }
}
