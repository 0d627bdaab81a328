package io.quorate.app;

import io.quorate.config.EtcdFlags;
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
  private static final String REMEDY =
      "Remove them. \"quorate etcd-config FILE\" translates a flag list, env file, YAML file or"
          + " Kubernetes manifest into application.yaml.";

  private EtcdSettingsGuard() {}

  /** Returns the error message if the command line has etcd's flags. */
  static Optional<String> checkArguments(List<String> arguments) {
    if (!hasFlagBeforeCommand(arguments)) {
      return Optional.empty();
    }
    var lines = new StringBuilder();
    for (String argument : arguments) {
      flagName(argument).ifPresent(flag -> lines.append(line("--" + flag, flag)));
    }
    return Optional.of(
        "the member was not started, because these are settings of etcd:\n" + lines + REMEDY);
  }

  /**
   * Rejects etcd's variables.
   *
   * @throws StartupException with the equivalent of each variable
   */
  static void checkEnvironment(Map<String, String> environment) {
    var settings = new TreeMap<>(environment);
    settings
        .keySet()
        .removeIf(
            name -> !name.startsWith("ETCD_") || !EtcdFlags.isKnown(EtcdFlags.ofVariable(name)));
    settings.values().removeIf(String::isEmpty); // as in etcd
    if (settings.isEmpty()) {
      return;
    }
    var lines = new StringBuilder();
    settings.keySet().forEach(name -> lines.append(line(name, EtcdFlags.ofVariable(name))));
    throw new StartupException(
        "The environment is invalid, because these are settings of etcd:\n"
            + lines.toString().stripTrailing(),
        REMEDY,
        null);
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
