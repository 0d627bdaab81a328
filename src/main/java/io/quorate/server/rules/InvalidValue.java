package io.quorate.server.rules;

import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The violations of the value of one znode or key.
 *
 * @param path null for a key
 * @param key null for a znode
 */
public record InvalidValue(@Nullable ZPath path, @Nullable Bytes key, List<Violation> violations) {
  private static final int MAX_DESCRIBED_VIOLATIONS = 3;

  public InvalidValue {
    violations = List.copyOf(violations);
  }

  /** Returns a one-line error message with the first violations. */
  public String detail() {
    String name =
        key == null ? String.valueOf(path) : "key " + StandardCharsets.UTF_8.decode(key.buffer());
    int omitted = violations.size() - MAX_DESCRIBED_VIOLATIONS;
    return violations.stream()
        .limit(MAX_DESCRIBED_VIOLATIONS)
        .map(Violation::toString)
        .collect(
            Collectors.joining(
                "; ",
                "invalid value for " + Violation.abbreviate(name) + ": ",
                omitted > 0 ? "; and " + omitted + " more" : ""));
  }
}
