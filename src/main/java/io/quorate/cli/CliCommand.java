package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ConnectionSettings;
import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.client.Printer;
import java.io.Console;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;

/**
 * Base class of all subcommands. Provides the global options of {@link Cli}, a client configured
 * from them, output and confirmation prompts.
 */
abstract class CliCommand implements Callable<Integer> {
  @ParentCommand Cli cli;

  @SuppressWarnings("NullAway.Init") // picocli sets it
  @Spec
  CommandSpec spec;

  private final Set<String> printedWarnings = ConcurrentHashMap.newKeySet();
  private @Nullable CliClient client;

  /** Returns the client for this invocation, creating it on first use. */
  CliClient client() {
    if (client == null) {
      client = newClient();
    }
    return client;
  }

  /**
   * Fails the command if the member has cut {@code listing} short. Call it after printing the list.
   */
  static void requireComplete(JsonNode listing, String remedy) {
    if (listing.path("truncated").asBoolean(false)) {
      throw CliException.failed("the list is truncated; " + remedy);
    }
  }

  CliClient newClient() {
    ConnectionSettings settings = cli.authenticatedSettings();
    Map<String, String> writeHeaders =
        holdingOption()
            .map(holding -> holding.headers(() -> new CliClient(settings).clusterId()))
            .orElse(Map.of());
    return new CliClient(settings, writeHeaders, this::warnOnce);
  }

  private Optional<HoldingOption> holdingOption() {
    return spec.mixins().values().stream()
        .map(CommandSpec::userObject)
        .filter(HoldingOption.class::isInstance)
        .map(HoldingOption.class::cast)
        .findFirst();
  }

  /** Adds to an error of this command the remedy that only its options know. */
  String withRemedy(String error) {
    return holdingOption().map(holding -> holding.withRemedy(error)).orElse(error);
  }

  Printer printer() {
    return cli.printer.withFormat(cli.output);
  }

  /** Prints {@code document} if the output format is JSON, otherwise {@code text}. */
  void print(Object document, String text) {
    if (cli.isJson()) {
      printer().json(document);
    } else {
      printer().line(text);
    }
  }

  /** Prints a line on standard error. */
  void warn(String text) {
    spec.commandLine().getErr().println("quorate: " + ControlCharacters.escapeLine(text));
  }

  /** Like {@link #warn}, for a warning that a long-running command would repeat. */
  void warnOnce(String text) {
    if (printedWarnings.add(text)) {
      warn(text);
    }
  }

  /**
   * Prompts the user for confirmation.
   *
   * @param yes whether {@code --yes} was given, which skips the prompt
   * @throws CliException if the user declines or there is no terminal
   */
  void confirm(String prompt, boolean yes) {
    if (yes) {
      return;
    }
    Console console = System.console();
    if (console == null || !printer().isInteractive()) {
      throw CliException.failed(
          "cannot prompt for confirmation without a terminal (use --yes); nothing was changed");
    }
    String input = console.readLine("%s [y/N] ", prompt);
    if (input == null || !List.of("y", "yes").contains(input.trim())) {
      throw CliException.failed("aborted; nothing was changed");
    }
  }
}
