package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.Command;
import io.quorate.state.SetupScope;
import io.quorate.state.rules.Rule;
import io.quorate.state.tree.ZPath;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/**
 * The content of a setup file. A path is in the map of a section only if it has that section. All
 * are in depth-first order.
 *
 * @param policies with the inherited grants
 * @param rules empty for a path that must have no rules
 * @param warnings of the literal names that look like patterns or templates
 */
record Setup(
    SetupScope scope,
    NavigableSet<ZPath> paths,
    Map<ZPath, Grants> policies,
    Map<ZPath, List<Rule>> rules,
    Map<ZPath, Command.SetQueue> queues,
    List<SetupSchemas.Warning> warnings) {

  /** Returns the pointer to the nearest entry at or above {@code path}; null if there is none. */
  @Nullable String pointerTo(ZPath path) {
    if (!scope.covers(path)) {
      return null;
    }
    ZPath entry = path;
    while (!paths.contains(entry)) {
      entry = entry.parent();
    }
    return Field.pointer("", entry.toString());
  }

  Problem locate(Problem problem, ZPath path) {
    return problem.with("pointer", pointerTo(path));
  }
}
