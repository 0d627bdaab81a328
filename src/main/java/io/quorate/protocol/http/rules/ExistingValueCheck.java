package io.quorate.protocol.http.rules;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.security.auth.CallerView;
import io.quorate.server.rules.ValueValidator;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.WrittenValue;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Rules;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.time.Duration;
import java.util.List;

/**
 * Finds the values in a scope that violate its new rules. It validates one value at a time, so that
 * writes are validated in between, and skips those that the caller may not read.
 */
public final class ExistingValueCheck {
  static final int MAX_VISITED = 100_000;
  public static final Duration MAX_DURATION = Duration.ofSeconds(10);

  private final ValueValidator validator;
  private final State state;
  private final List<Identity> identities;
  private final ProposedValues values;
  private final long startNanos = System.nanoTime();
  private final InvalidValueList invalid = new InvalidValueList();
  private int visited;
  private int checked;
  private int unreadable;
  private boolean isComplete = true;

  private ExistingValueCheck(
      ValueValidator validator, State state, List<Identity> identities, Rules rules) {
    this.validator = validator;
    this.state = state;
    this.identities = identities;
    this.values = new ProposedValues(state, rules);
  }

  /** Returns the report. Blocks for up to about {@link #MAX_DURATION}. */
  static RuleSchemas.ExistingValues run(
      ValueValidator validator,
      State state,
      List<Identity> identities,
      RuleScope scope,
      List<Rule> rules) {
    // The other rules matter only for which values are secret.
    return run(validator, state, identities, state.rules().with(scope, rules), scope);
  }

  /** Returns the report for the rules that {@code scope} has in {@code changed}. */
  public static RuleSchemas.ExistingValues run(
      ValueValidator validator,
      State state,
      List<Identity> identities,
      Rules changed,
      RuleScope scope) {
    var check = new ExistingValueCheck(validator, state, identities, changed);
    if (changed.at(scope) instanceof RuleSet set
        && set.rules().stream().anyMatch(Rule::validates)) {
      switch (scope) {
        case RuleScope.Subtree subtree -> check.checkSubtree(subtree);
        case RuleScope.KeyPrefix keys -> check.checkKeys(keys);
      }
    }
    RuleSchemas.InvalidValues found = check.invalid.document();
    return new RuleSchemas.ExistingValues(
        check.checked, check.unreadable, check.isComplete, found.invalidCount(), found.invalid());
  }

  private void checkSubtree(RuleScope.Subtree scope) {
    Znode root = state.find(scope.path());
    if (root != null && checkZnode(scope, scope.path(), root)) {
      state.tree().forEachBelow(scope.path(), null, (path, node) -> checkZnode(scope, path, node));
    }
  }

  private boolean checkZnode(RuleScope scope, ZPath path, Znode node) {
    boolean hasFolderType = FolderType.matches(node.contentType().orElse(null));
    boolean isFolder = node.dataLength() == 0 && (node.childCreations() > 0 || hasFolderType);
    return isFolder
        || check(
            scope,
            values.of(path, node.data().orElse(Bytes.EMPTY)),
            CallerView.of(state, identities).mayRead(path, node));
  }

  private void checkKeys(RuleScope.KeyPrefix scope) {
    KeyPermissions permissions = KeyPermissions.forHttpRead(state, identities);
    KeyCursor cursor = state.keys().keys().cursor(KeyRange.ofPrefix(scope.prefix()));
    for (KeyValue next = cursor.next(); next != null && isComplete; next = cursor.next()) {
      check(
          scope, values.of(next.key(), next.value()), permissions.mayRead(KeyRange.of(next.key())));
    }
  }

  /** Returns false if the check must stop. */
  private boolean check(RuleScope scope, WrittenValue underAllRules, boolean isReadable) {
    if (++visited > MAX_VISITED || System.nanoTime() - startNanos > MAX_DURATION.toNanos()) {
      isComplete = false;
      return false;
    }
    var value =
        new WrittenValue(
            underAllRules.path(),
            underAllRules.key(),
            underAllRules.data(),
            null,
            underAllRules.rules().stream().filter(rule -> rule.scope().equals(scope)).toList());
    if (values.isExempt(value)) {
      return true;
    }
    if (isReadable) {
      checked++;
      invalid.add(value, await(validator.submit(request -> values.validate(value, request))));
    } else {
      unreadable++;
    }
    return true;
  }
}
