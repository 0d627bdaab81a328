package io.quorate.server;

import io.quorate.config.SharedConfiguration;
import io.quorate.config.SharedConfiguration.Key;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.State;
import io.quorate.state.Submission;
import io.quorate.state.Submission.Author;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the cluster a limit that was raised in this member's configuration, once per start. A limit
 * counts as raised if it is set explicitly, and is above both its value at the last start and the
 * cluster's. So a restart with an unchanged configuration never undoes an operator's change.
 *
 * <p>The new value is stored only after the cluster has it, so a crash in between delays the raise
 * until the next start. Like {@code PATCH /cluster/settings}, the raise is a linearizable read and
 * a {@link Command.Configure}.
 *
 * <p>Confined to the tick thread, except for the stages of its one attempt in flight.
 */
public final class LimitRaiser {
  private static final Logger LOG = LoggerFactory.getLogger("quorate");

  /** The revision of settings that have not changed since bootstrap. */
  private static final int FIRST_REVISION = 1;

  /** Durable storage for the limits of the last start. */
  public interface Store {
    /** Empty for a new data directory, and for one from a version that stored none. */
    Optional<ConfiguredLimits> read();

    void write(ConfiguredLimits limits);
  }

  private final Coordinator coordinator;
  private final SharedConfiguration configuration;
  private final ConfiguredLimits configured;
  private final Store store;
  private final Optional<ConfiguredLimits> lastStart;
  private CompletableFuture<?> attempt = CompletableFuture.completedFuture(true);
  private volatile boolean isSettled;

  /** The limits above which a configured one is a raise. Fixed by the first read. */
  private volatile @Nullable ConfiguredLimits baseline;

  LimitRaiser(Coordinator coordinator, SharedConfiguration configuration, Store store) {
    this.coordinator = coordinator;
    this.configuration = configuration;
    this.store = store;
    configured = ConfiguredLimits.of(configuration);
    Optional<ConfiguredLimits> stored = store.read();
    // A lowered value needs nothing from the cluster, so it counts even if no quorum forms.
    lastStart = stored.map(configured::min);
    if (!lastStart.equals(stored)) {
      store.write(lastStart.orElseThrow());
    }
  }

  boolean isDue() {
    return attempt.isDone()
        && !isSettled
        && coordinator.isCaughtUp()
        && coordinator.state().settings().revision() >= FIRST_REVISION;
  }

  /** Starts an attempt. One that fails, or loses to a concurrent change, leaves this task due. */
  void run() {
    attempt = coordinator.read(Consistency.LINEARIZABLE).thenCompose(this::raise);
  }

  private CompletableFuture<?> raise(State state) {
    ClusterSettings current = state.settings();
    ClusterSettings raised = raised(current);
    if (raised.equals(current)) {
      settle(state);
      return CompletableFuture.completedFuture(true);
    }
    var command = new Command.Configure(raised.withAccess(ClusterSettings.Access.UNSET));
    return coordinator
        .submit(Submission.of(Author.CLUSTER, command))
        .thenAccept(
            result -> {
              if (result.outcome().isRejection()) {
                throw new IllegalStateException("settings were rejected: " + result.outcome());
              }
              LOG.info(
                  "Raised cluster-wide limits to this member's configuration: before={}, after={}",
                  limitsOf(current),
                  limitsOf(raised));
              settle(result.state());
            });
  }

  /** Another member's raise must not look like an operator's change to a later attempt. */
  private ConfiguredLimits baselineFor(ClusterSettings current) {
    ConfiguredLimits limits = baseline;
    if (limits == null) {
      // Without a last start, an operator may have lowered what this member has always configured.
      limits =
          lastStart.orElse(current.revision() == FIRST_REVISION ? limitsOf(current) : configured);
      baseline = limits;
    }
    return limits;
  }

  private ClusterSettings raised(ClusterSettings current) {
    ConfiguredLimits last = baselineFor(current);
    boolean raisesDataSize =
        configuration.isSet(Key.MAX_DATA_SIZE) && configured.maxDataBytes() > last.maxDataBytes();
    boolean setsHistory = configuration.isSet(Key.HISTORY_RETENTION);
    boolean raisesEvents = setsHistory && configured.historyEvents() > last.historyEvents();
    boolean raisesBytes = setsHistory && configured.historyBytes() > last.historyBytes();
    return new ClusterSettings(
        Math.max(current.maxDataBytes(), raisesDataSize ? configured.maxDataBytes() : 0),
        Math.max(current.historyMaxEvents(), raisesEvents ? configured.historyEvents() : 0),
        Math.max(current.historyMaxBytes(), raisesBytes ? configured.historyBytes() : 0),
        current.minSessionTimeoutMs(),
        current.maxSessionTimeoutMs(),
        current.maxDeleteTree(),
        current.keyMinAgeMs(),
        current.maxKeys(),
        current.maxKeyBytes(),
        current.quotaEnforced(),
        current.access(),
        current.revision());
  }

  private void settle(State state) {
    if (!lastStart.equals(Optional.of(configured))) {
      store.write(configured);
    }
    isSettled = true;
    List<String> differences = SettingsDifferences.of(configuration, state);
    if (!differences.isEmpty()) {
      LOG.warn(
          "Ignoring this member's values for cluster-wide limits: differences={}. Change the"
              + " cluster's with PATCH /cluster/settings, or this member's configuration",
          differences);
    }
  }

  private static ConfiguredLimits limitsOf(ClusterSettings settings) {
    return new ConfiguredLimits(
        settings.maxDataBytes(), settings.historyMaxEvents(), settings.historyMaxBytes());
  }
}
