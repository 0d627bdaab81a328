package io.quorate.app;

import io.quorate.config.EtcdFlags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Detects etcd's server flags and their {@code ETCD_*} variables. If they were ignored, a member
 * that replaces etcd in a manifest would start as a single-member cluster without TLS or client
 * authentication. Values are never printed, because some are secrets.
 */
final class EtcdSettingsGuard {
  private EtcdSettingsGuard() {}

  /**
   * Returns the error message if etcd's settings are present.
   *
   * @param environment empty for a CLI command, which may run beside etcd
   */
  static Optional<String> check(List<String> arguments, Map<String, String> environment) {
    var lines = new ArrayList<String>();
    if (hasFlagBeforeCommand(arguments)) {
      for (String argument : arguments) {
        flagName(argument).ifPresent(flag -> lines.add(line("--" + flag, flag)));
      }
    }
    for (var variable : new TreeMap<>(environment).entrySet()) {
      // etcd ignores an empty variable too.
      if (variable.getKey().startsWith("ETCD_") && !variable.getValue().isEmpty()) {
        String flag = EtcdFlags.ofVariable(variable.getKey());
        if (EtcdFlags.isKnown(flag)) {
          lines.add(line(variable.getKey(), flag));
        }
      }
    }
    return lines.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "quorate: the member was not started, because these are settings of etcd:\n"
                + String.join("", lines)
                + "Remove them from the command line and the environment. \"quorate etcd-config"
                + " FILE\" translates a flag list, env file, YAML file or Kubernetes manifest into"
                + " application.yaml.");
  }

  /** A flag after a word is an option of a CLI command, unless an etcd flag came first. */
  private static boolean hasFlagBeforeCommand(List<String> arguments) {
    for (String argument : arguments) {
      if (!argument.startsWith("-")) {
        return false;
      }
      if (flagName(argument).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Like all Go programs, etcd accepts one or two dashes. */
  private static Optional<String> flagName(String argument) {
    if (!argument.startsWith("-")) {
      return Optional.empty();
    }
    int equals = argument.indexOf('=');
    String name =
        argument.substring(
            argument.startsWith("--") ? 2 : 1, equals < 0 ? argument.length() : equals);
    // Quorate's and Spring's keys have dots, so an ordinary start never loads the table.
    return !name.contains(".") && EtcdFlags.isKnown(name) ? Optional.of(name) : Optional.empty();
  }

  private static String line(String written, String flag) {
    return "  " + written + ": " + EtcdFlags.advice(flag) + "\n";
  }
}
