package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.State;
import io.quorate.state.rules.QuotaUsage;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.rules.Usage;
import java.util.Arrays;
import java.util.HashMap;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * What the earlier transactions of a series of dry runs add to each quota. The client carries it
 * from one dry run to the next, so that any member validates the series as a whole.
 */
final class SeriesUsage {
  private SeriesUsage() {}

  /** Returns null if no usage differs. */
  static @Nullable String between(State before, State after) {
    var text = new StringJoiner(" ");
    for (RuleSet set : before.rules().withQuota()) {
      Usage added = after.quotaUsage().of(set).minus(before.quotaUsage().of(set));
      if (!added.equals(Usage.ZERO)) {
        text.add(
            "%d:%d:%d:%d:%d"
                .formatted(
                    set.version(),
                    added.count(),
                    added.bytes(),
                    added.containerCount(),
                    added.itemFolderCount()));
      }
    }
    return text.length() == 0 ? null : text.toString();
  }

  static State addTo(State state, String text) {
    var added = new HashMap<Long, Usage>();
    for (String entry : text.isEmpty() ? new String[0] : text.split(" ")) {
      if (!entry.matches("\\d{1,18}(:-?\\d{1,15}){4}")) {
        throw Problem.badArguments("\"usage\" must be copied from the previous dry run");
      }
      long[] values = Arrays.stream(entry.split(":")).mapToLong(Long::parseLong).toArray();
      added.put(values[0], new Usage(values[1], values[2], 0, 0, values[3], values[4]));
    }
    QuotaUsage usage = state.quotaUsage();
    for (RuleSet set : state.rules().withQuota()) {
      if (added.get(set.version()) instanceof Usage more) {
        usage = usage.with(set, usage.of(set).plus(more));
      }
    }
    return state.withQuotaUsage(usage);
  }
}
