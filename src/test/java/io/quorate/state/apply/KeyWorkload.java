package io.quorate.state.apply;

import io.quorate.state.Command;
import io.quorate.state.EtcdIdentities;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyStep;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.mvcc.RevisionRetention;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.mvcc.auth.PasswordHash;
import io.quorate.state.mvcc.auth.Permission;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.EtcdAccounts;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Generates random writes of keys, leases and permissions for the simulation, and checks each
 * committed write against a reference model. Deterministic for a given seed.
 *
 * <p>Each key prefix has one role, named after the prefix. Includes a {@link RuleWorkload}.
 */
public final class KeyWorkload {
  private static final List<String> USERS = List.of("ann", "bob");
  private static final List<String> PREFIXES = List.of("a", "b");

  private final Random random;
  private final RuleWorkload rules;
  private int nextValueId;

  // Model state after the commands checked so far.
  private final Map<String, Value> keys = new TreeMap<>();
  private final Set<Long> leases = new HashSet<>();
  private final Set<String> grants = new HashSet<>();
  private final Set<String> permittedRoles = new HashSet<>();
  private boolean isAuthEnabled;
  private long revision = 1;

  /** Number of writes that were denied for lack of a permission. */
  public int denied;

  /** Number of writes that a role permitted. */
  public int permitted;

  private record Value(String text, long lease) {}

  public KeyWorkload(long seed) {
    random = new Random(seed);
    rules = new RuleWorkload(seed + 1);
  }

  /** Whether a write was rejected because of a newer rule, and a replaced value was kept. */
  public boolean hasExercisedRules() {
    return rules.outdated > 0 && rules.kept > 0;
  }

  /**
   * Returns the submissions for one log entry. Any entry may be lost, so each is self-contained.
   */
  public List<Submission> next() {
    var submissions = new ArrayList<Submission>();
    if (random.nextInt(12) == 0) {
      submissions.add(fromCluster(new Command.RaiseLevel(FormatLevel.NEWEST)));
      submissions.addAll(accounts());
      submissions.addAll(rules.administration());
    } else {
      Submission write = random.nextInt(4) == 0 ? maintenance() : write();
      submissions.add(fromCluster(new Command.RaiseLevel(FormatLevel.MIN_SERVING)));
      submissions.add(write);
    }
    submissions.add(rules.write());
    return submissions;
  }

  private static Submission fromCluster(Command command) {
    return Submission.of(Author.CLUSTER, command);
  }

  private List<Submission> accounts() {
    var changes = new ArrayList<AccountChange>();
    changes.add(new AccountChange.AddUser("root", PasswordHash.NONE));
    changes.add(new AccountChange.GrantRole("root", "root"));
    USERS.forEach(user -> changes.add(new AccountChange.AddUser(user, PasswordHash.NONE)));
    PREFIXES.forEach(role -> changes.add(new AccountChange.AddRole(role)));
    for (int i = 0; i < 3; i++) {
      String role = pick(PREFIXES);
      Permission permission =
          EtcdAccounts.permission(Permission.Type.READWRITE, role + "/", role + "0");
      changes.add(
          switch (random.nextInt(12)) {
            case 0, 1 -> new AccountChange.Enable(Bytes.utf8("secret " + nextValueId++));
            case 2 -> new AccountChange.Disable();
            case 3, 4, 5, 6 -> new AccountChange.GrantRole(pick(USERS), role);
            case 7 -> new AccountChange.RevokeRole(pick(USERS), role);
            case 8, 9, 10 -> new AccountChange.GrantPermission(role, permission);
            default ->
                new AccountChange.RevokePermission(role, permission.key(), permission.rangeEnd());
          });
    }
    return changes.stream().map(change -> fromCluster(EtcdAccounts.command(change))).toList();
  }

  private Submission maintenance() {
    long lease = 1 + random.nextInt(3);
    if (random.nextInt(15) == 0) {
      var drop = new KeyStep.DropHistory(random.nextInt(100));
      return fromCluster(new Command.KeySteps(List.of(), List.of(drop)));
    }
    return fromCluster(
        new Command.OfKeys(
            switch (random.nextInt(10)) {
              case 0 -> new KeyCommand.Compact(random.nextInt(100));
              case 1 ->
                  new KeyCommand.SetRetention(new RevisionRetention(5 + random.nextInt(40), 4_000));
              case 2 ->
                  new KeyCommand.CheckpointLeases(List.of(new KeyCommand.RemainingTtl(lease, 5)));
              case 3, 4 -> new KeyCommand.Expire(lease, random.nextInt(6));
              default -> new KeyCommand.Grant(lease, 10 + random.nextInt(50));
            }));
  }

  private Submission write() {
    String prefix = pick(PREFIXES) + "/";
    long lease = 1 + random.nextInt(3);
    KeyCommand command =
        switch (random.nextInt(12)) {
          case 0 -> new KeyCommand.Revoke(lease);
          case 1 ->
              new KeyCommand.Transact(
                  Txn.of(
                      new Txn.DeleteRange(
                          KeyRange.ofPrefix(Bytes.utf8(prefix)), Txn.Previous.OMIT)));
          default ->
              new KeyCommand.Transact(
                  Txn.of(
                      new Txn.Put(
                          Bytes.utf8(prefix + random.nextInt(4)),
                          Optional.of(Bytes.utf8("v" + nextValueId++)),
                          OptionalLong.of(random.nextInt(3) == 0 ? lease : 0),
                          Txn.Previous.OMIT)));
        };
    Author author =
        random.nextInt(6) == 0
            ? Author.ANYONE
            : new Author(0, Author.ANY_GENERATION, List.of(EtcdIdentities.user(pick(USERS))));
    return Submission.of(author, new Command.OfKeys(command));
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  // Reference model

  /**
   * Applies a committed submission to the model. Call it once per submission, in log order.
   *
   * @return a description of how the state machine differs from the model, or empty if they match
   */
  public Optional<String> check(Submission submission, Outcome outcome, State after) {
    Optional<String> ofRules = rules.check(submission, outcome, after);
    return checkKeys(submission, outcome, after).or(() -> ofRules);
  }

  private Optional<String> checkKeys(Submission submission, Outcome outcome, State after) {
    if (!(submission.command() instanceof Command.OfKeys(KeyCommand command))) {
      return Optional.empty();
    }
    if (submission.author().equals(Author.CLUSTER)) {
      apply(command, after.term());
    } else {
      boolean isAllowed = isAllowed(submission.author(), command);
      boolean isByPolicy = !isAuthEnabled && after.policies().nearest(ZPath.ROOT) != null;
      if (isByPolicy ? !outcome.isRejection() : isAllowed) {
        apply(command, after.term());
      } else if (!outcome.isRejection()) {
        return Optional.of(submission + " was applied without a permission");
      }
      denied += isAllowed ? 0 : 1;
      permitted += isAllowed && isAuthEnabled ? 1 : 0;
    }
    var actual = new TreeMap<String, Value>();
    KeyCursor cursor = after.keys().keys().cursor(KeyRange.ALL);
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      actual.put(text(key.key()), new Value(text(key.value()), key.lease()));
    }
    boolean matches =
        actual.equals(keys)
            && after.keys().revision() == revision
            && after.keys().leases().size() == leases.size();
    return matches
        ? Optional.empty()
        : Optional.of(
            "after %s (%s) the keys are %s at %d, not %s at %d"
                .formatted(submission, outcome, actual, after.keys().revision(), keys, revision));
  }

  private boolean isAllowed(Author author, KeyCommand command) {
    if (!isAuthEnabled) {
      return true;
    }
    if (author.identities().isEmpty()) {
      return false;
    }
    String user = author.identities().getFirst().id();
    Predicate<String> mayWrite =
        key -> {
          String role = key.substring(0, 1);
          return grants.contains(user + role) && permittedRoles.contains(role);
        };
    if (command instanceof KeyCommand.Revoke(long lease)) {
      return keysOf(lease).stream().allMatch(mayWrite);
    }
    return switch (((KeyCommand.Transact) command).txn().success().getFirst()) {
      case Txn.Put put ->
          mayWrite.test(text(put.key()))
              && keysOf(put.lease().orElseThrow()).stream().allMatch(mayWrite);
      case Txn.DeleteRange delete -> mayWrite.test(text(delete.range().from()));
      default -> throw new IllegalArgumentException(command.toString());
    };
  }

  private List<String> keysOf(long lease) {
    return keys.keySet().stream()
        .filter(key -> lease != 0 && Objects.requireNonNull(keys.get(key)).lease == lease)
        .toList();
  }

  private void apply(KeyCommand command, long term) {
    switch (command) {
      case KeyCommand.Grant grant -> leases.add(grant.id());
      case KeyCommand.Revoke revoke -> revokeLease(revoke.id());
      case KeyCommand.Expire expire when expire.term() == term -> revokeLease(expire.id());
      case KeyCommand.Transact transact -> apply(transact.txn().success().getFirst());
      case KeyCommand.ChangeAccounts accounts -> apply(accounts.change());
      default -> {} // changes no key
    }
  }

  private void revokeLease(long lease) {
    leases.remove(lease);
    revision += keys.keySet().removeAll(keysOf(lease)) ? 1 : 0;
  }

  private void apply(Txn.Op op) {
    if (op instanceof Txn.DeleteRange delete) {
      revision +=
          keys.keySet().removeIf(key -> key.startsWith(text(delete.range().from()))) ? 1 : 0;
    } else if (op instanceof Txn.Put put) {
      long lease = put.lease().orElseThrow();
      if (lease == 0 || leases.contains(lease)) {
        keys.put(text(put.key()), new Value(text(put.value().orElseThrow()), lease));
        revision++;
      }
    }
  }

  private void apply(AccountChange change) {
    switch (change) {
      case AccountChange.Enable enable -> isAuthEnabled = true;
      case AccountChange.Disable disable -> isAuthEnabled = false;
      case AccountChange.GrantRole grant -> grants.add(grant.user() + grant.role());
      case AccountChange.RevokeRole revoke -> grants.remove(revoke.user() + revoke.role());
      case AccountChange.GrantPermission grant -> permittedRoles.add(grant.role());
      case AccountChange.RevokePermission revoke -> permittedRoles.remove(revoke.role());
      default -> {} // the users and roles are always the same
    }
  }

  private static String text(Bytes bytes) {
    return new String(bytes.toArray(), StandardCharsets.UTF_8);
  }
}
