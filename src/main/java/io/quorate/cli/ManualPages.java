package io.quorate.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Parameters;

/**
 * The {@code manual} command: generates the man pages for packaging from the {@code --help} texts,
 * {@code quorate.1} and one page per subcommand.
 */
@Command(name = "manual", description = "Generate man pages for all commands.")
final class ManualPages extends CliCommand {
  @Parameters(paramLabel = "DIRECTORY", description = "Output directory, which must exist.")
  Path directory;

  @Override
  public Integer call() throws IOException {
    CommandLine root = Cli.commandLine(cli.offline, System.out);
    root.setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF));
    var commands = root.getSubcommands().values();
    write(
        "quorate",
        page(
                root,
                "quorate",
                "coordination service: znodes, watches, locks, leader election and queues")
            + section("COMMANDS")
            + commands.stream()
                .map(command -> entry("quorate " + command.getCommandName(), summary(command)))
                .collect(Collectors.joining())
            + section("SEE ALSO")
            + commands.stream()
                .map(command -> reference("quorate-" + command.getCommandName()))
                .collect(Collectors.joining(",\n", "", "\n")));
    for (CommandLine command : commands) {
      String name = "quorate-" + command.getCommandName();
      write(
          name, page(command, name, summary(command)) + section("SEE ALSO") + reference("quorate"));
    }
    return Cli.EXIT_OK;
  }

  private void write(String name, String page) throws IOException {
    Files.writeString(directory.resolve(name + ".1"), page.stripTrailing() + "\n");
  }

  private static String page(CommandLine command, String name, String summary) {
    CommandSpec spec = command.getCommandSpec();
    var page = new StringBuilder();
    page.append(
        ".TH \"%s\" 1 \"\" \"%s\"%n".formatted(name.toUpperCase(Locale.ROOT), version(command)));
    page.append(".nh\n.ad l\n"); // commands and paths are not hyphenated
    page.append(section("NAME")).append(escape(name)).append(" \\- ").append(escape(summary));
    page.append('\n').append(section("SYNOPSIS"));
    page.append(escape(command.getHelp().synopsis(0).replaceAll("\\s+", " ").strip())).append('\n');
    page.append(section("DESCRIPTION"));
    page.append(paragraphs(spec.usageMessage().description()));
    if (!spec.positionalParameters().isEmpty()) {
      page.append(section("ARGUMENTS"));
      for (PositionalParamSpec argument : spec.positionalParameters()) {
        page.append(entry(argument.paramLabel(), description(argument)));
      }
    }
    page.append(section("OPTIONS"));
    for (OptionSpec option : spec.options()) {
      if (!option.hidden()) {
        page.append(
            entry(String.join(", ", option.names()) + valueLabel(option), description(option)));
      }
    }
    String[] footer = spec.usageMessage().footer();
    if (footer.length > 0) {
      page.append(section("NOTES")).append(".nf\n").append(lines(footer)).append(".fi\n");
    }
    return page.toString();
  }

  /** Returns what follows the option's name. An optional value must be attached. */
  static String valueLabel(OptionSpec option) {
    if (option.arity().max() == 0) {
      return "";
    }
    return option.arity().min() == 0 ? "[=" + option.paramLabel() + "]" : " " + option.paramLabel();
  }

  private static String version(CommandLine command) {
    CommandLine parent = command.getParent();
    return parent == null ? new Cli.Version().getVersion()[0] : version(parent);
  }

  private static String summary(CommandLine command) {
    return command.getCommandSpec().usageMessage().description()[0].replaceAll("\\.$", "");
  }

  private static String description(ArgSpec argument) {
    return String.join(" ", argument.description());
  }

  private static String section(String title) {
    return ".SH " + title + "\n";
  }

  private static String entry(String term, String description) {
    return ".TP\n\\fB" + escape(term) + "\\fR\n" + escape(description) + "\n";
  }

  private static String reference(String page) {
    return ".BR " + escape(page) + " (1)";
  }

  private static String paragraphs(String... lines) {
    return List.of(lines).stream()
        .map(line -> line.isBlank() ? ".PP\n" : escape(line) + "\n")
        .collect(Collectors.joining(".PP\n"));
  }

  private static String lines(String... lines) {
    return List.of(lines).stream()
        .dropWhile(String::isBlank)
        .map(line -> escape(line) + "\n")
        .collect(Collectors.joining());
  }

  /** Escapes a line for roff, which treats a leading dot or apostrophe as a request. */
  private static String escape(String plain) {
    String escaped = plain.formatted().replace("\\", "\\e").replace("-", "\\-");
    return escaped.startsWith(".") || escaped.startsWith("'") ? "\\&" + escaped : escaped;
  }
}
