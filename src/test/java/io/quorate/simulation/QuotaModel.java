package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.state.Command;
import io.quorate.state.ErrorCode;
import io.quorate.state.FormatLevel;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.apply.KeptBytes;
import io.quorate.state.apply.QuotaSpecification;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.rules.Usage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** The model of the quota and of {@code maxKeptBytes} on one subtree or key prefix. */
final class QuotaModel {
  private final Requests requests;
  private final RuleScope scope;
  private final Map<String, Usage> sizes = new HashMap<>();
  private Quota quota = Quota.NONE;
  private long maxKeptBytes = Quota.UNLIMITED;
  private long keptBytes;

  /** The highest limit of the kept versions since the previous entry, with its default. */
  private long highestKeptLimit = Quota.UNLIMITED;

  private int level;

  QuotaModel(Requests requests, RuleScope scope) {
    this.requests = requests;
    this.scope = scope;
  }

  /** Returns a command that sets {@code rule}, sometimes with limits near the current usage. */
  Command setRules(Rule rule) {
    if (!requests.oneIn(3)) {
      return new Command.SetRules(scope, List.of(rule));
    }
    Usage used = usageOf(sizes);
    var limits =
        new Quota(
            1 + requests.random.nextLong(2 * used.count() + 2),
            1 + requests.random.nextLong(3 * used.bytes() + 50));
    long keptLimit =
        requests.oneIn(3) ? Quota.UNLIMITED : 1 + requests.random.nextLong(keptBytes + 3_000);
    return new Command.SetRules(scope, List.of(rule, Rule.of(limits).withMaxKeptBytes(keptLimit)));
  }

  void onCommand(Command command, Outcome outcome) {
    if (command instanceof Command.RaiseLevel raise) {
      level = Math.max(level, raise.level());
    }
    if (command instanceof Command.OfRules change
        && change.scope().equals(scope)
        && !outcome.isRejection()) {
      quota = change instanceof Command.SetRules set ? set.rules().getLast().quota() : Quota.NONE;
      maxKeptBytes =
          change instanceof Command.SetRules set
              ? set.rules().getLast().maxKeptBytes()
              : Quota.UNLIMITED;
      highestKeptLimit = Math.max(highestKeptLimit, keptLimit());
      if (maxKeptBytes < keptBytes) {
        requests.trace.count(RareBranch.KEPT_VERSIONS_OVER_LIMIT);
      }
    }
  }

  /**
   * Checks the outcome of a write that only the quota can reject, and returns whether it is
   * admitted.
   *
   * @param write changes the sizes by name
   */
  boolean admit(Consumer<Map<String, Usage>> write, Outcome outcome) {
    var changed = new HashMap<>(sizes);
    write.accept(changed);
    Usage before = usageOf(sizes);
    Usage after = usageOf(changed);
    boolean fits = QuotaSpecification.admits(quota, before, after, level);
    assertThat(Requests.errorOf(outcome))
        .as("error of a write from %s to %s under %s", before, after, quota)
        .isEqualTo(fits ? null : ErrorCode.QUOTAEXCEEDED);
    if (fits) {
      write.accept(sizes);
    } else {
      requests.trace.count(RareBranch.QUOTA_EXCEEDED);
    }
    return fits;
  }

  void delete(String name) {
    sizes.remove(name);
  }

  private long keptLimit() {
    boolean hasDefault = level >= FormatLevel.DEFAULT_KEPT_LIMIT && maxKeptBytes == Quota.UNLIMITED;
    return hasDefault ? quota.maxBytes() : maxKeptBytes;
  }

  void onEntry(State after) {
    level = after.level();
    long mayKeep = Math.max(keptBytes, highestKeptLimit);
    keptBytes = KeptBytes.of(scope, after);
    highestKeptLimit = keptLimit();
    assertThat(keptBytes)
        .as("kept bytes of %s", scope)
        .isLessThanOrEqualTo(Math.min(maxKeptBytes, mayKeep));
    if (quota.hasLimit()) {
      assertThat(after.quotaUsage().of(Objects.requireNonNull(after.rules().at(scope))))
          .as("usage of %s", scope)
          .isEqualTo(usageOf(sizes));
    }
  }

  private static Usage usageOf(Map<String, Usage> sizes) {
    return sizes.values().stream().reduce(Usage.ZERO, Usage::plus);
  }
}
