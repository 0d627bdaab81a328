package io.quorate.server.access;

import io.quorate.server.access.GainReport.Gain;
import io.quorate.server.access.GainReport.Kind;
import io.quorate.state.tree.Identity;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Sums the gains of single values into a {@link GainReport} of limited size. Not thread-safe. */
final class GainTally {
  private static final int MAX_GAINS = 100;
  private static final List<Identity> EVERYONE = List.of(ReadGains.ANYONE);

  private final Map<List<Identity>, Gain> gains = new LinkedHashMap<>();
  private boolean hasUnlisted;
  private final Set<Kind> exposed = EnumSet.noneOf(Kind.class);
  private int unmasked;
  private boolean publishes;

  /**
   * @param identities empty for everyone
   */
  void add(List<Identity> identities, Kind kind, int count) {
    List<Identity> key = identities.isEmpty() ? EVERYONE : identities;
    if (gains.size() >= MAX_GAINS && !identities.isEmpty() && !gains.containsKey(key)) {
      addUnlisted(kind);
      return;
    }
    exposed.add(kind);
    Gain sum = gains.getOrDefault(key, new Gain(key, 0, 0, 0));
    gains.put(
        key,
        switch (kind) {
          case ZNODE -> new Gain(key, sum.znodes() + count, sum.keys(), sum.oldValues());
          case KEY -> new Gain(key, sum.znodes(), sum.keys() + count, sum.oldValues());
          case OLD_ZNODE, OLD_KEY ->
              new Gain(key, sum.znodes(), sum.keys(), sum.oldValues() + count);
        });
  }

  void addUnlisted(Kind kind) {
    hasUnlisted = true;
    exposed.add(kind);
  }

  boolean lacksOldValues(List<Identity> identities) {
    Gain sum = gains.get(identities.isEmpty() ? EVERYONE : identities);
    return sum == null || sum.oldValues() == 0;
  }

  void addUnmasked() {
    unmasked++;
  }

  void markPublished() {
    publishes = true;
  }

  GainReport report(boolean isComplete) {
    List<Gain> sorted =
        gains.values().stream()
            .sorted(Comparator.comparing((Gain gain) -> !gain.identities().equals(EVERYONE)))
            .toList();
    return new GainReport(sorted, hasUnlisted, exposed, publishes, unmasked, isComplete);
  }
}
