package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Stack;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/**
 * The {@code --allow-wider-access} option, as a picocli mixin. The member decides who gains read
 * access. A member of the previous release only warns, but it rejects the query parameter, so a
 * request that has the parameter is either checked or not applied.
 */
final class WiderAccessOption {
  @Option(
      names = "--allow-wider-access",
      arity = "0..1",
      paramLabel = "IDENTITIES",
      preprocessor = AttachedValueOnly.class,
      description =
          "Allow clients to gain read access, and secrets to be unmasked. With IDENTITIES, a"
              + " comma-separated list of scheme:id, allow only those to gain access.")
  @Nullable String permitted;

  boolean isSet() {
    return permitted != null;
  }

  /** Returns {@code target} with the parameter, which is false without the option. */
  String checked(String target) {
    return target
        + (target.contains("?") ? "&" : "?")
        + "allow-wider-access="
        + CliClient.urlEncode(Objects.requireNonNullElse(permitted, "false"));
  }

  /** Returns {@code target} with the parameter only if the option is set. */
  String ifSet(String target) {
    return isSet() ? checked(target) : target;
  }

  /**
   * Returns the target of a copy or restore. Any member may apply it if its dry run, which must
   * have requested {@code gains}, has found none.
   */
  String afterDryRun(String target, JsonNode dryRun) {
    JsonNode gains = dryRun.path("gains");
    boolean isHarmless =
        gains.path("complete").asBoolean(false)
            && gains.path("clients").isEmpty()
            && !gains.path("unlisted").asBoolean(false)
            && dryRun.path("unmasked").asInt(0) == 0;
    return isHarmless ? ifSet(target) : checked(target);
  }

  /**
   * Returns the target of a grant. Any member may apply it if it admits only named identities.
   *
   * @param entries as on the command line, such as {@code world:anyone:r}
   */
  String forGrant(String target, List<String> entries) {
    boolean namesEveryone = entries.stream().anyMatch(entry -> entry.startsWith("world:"));
    return namesEveryone ? checked(target) : ifSet(target);
  }

  /** Keeps the option from taking the next argument, such as a path, as its value. */
  static final class AttachedValueOnly implements IParameterPreprocessor {
    @Override
    public boolean preprocess(
        Stack<String> arguments, CommandSpec command, ArgSpec option, Map<String, Object> parser) {
      if (!"=".equals(parser.get("separator"))) {
        arguments.push("true");
      }
      return false;
    }
  }
}
