package io.quorate.cli.etcd;

import io.quorate.cli.etcd.ShellWords.Word;
import io.quorate.config.EtcdFlags;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads flag lists, command lines, env files and systemd units. A word that is neither a flag nor a
 * variable is an error, because it may be the remainder of a security setting.
 */
final class FlagTextReader {
  private static final Pattern ASSIGNMENT = Pattern.compile("([A-Za-z_]\\w*)=(.*)");
  private static final Pattern FLAG = Pattern.compile("--?([a-z][a-z0-9-]*)(?:=(.*))?");
  private static final Pattern UNIT_DIRECTIVE =
      Pattern.compile("\\s*(?:ExecStart|Environment)\\s*=(.*)");

  private FlagTextReader() {}

  static void read(String text, EtcdSettings settings) throws IOException {
    String commands = text.contains("[Service]") ? commandsOfUnit(text) : text;
    // systemd's env files allow headings, comments with a semicolon, and spaces around "=".
    commands =
        commands
            .replaceAll("(?m)^\\h*(\\[[\\w ]+]\\h*|;.*|set -\\w.*)$", "")
            .replaceAll("(?m)^(\\h*(?:export\\h+)?\\w+)\\h*=\\h*(?!\\h*#)", "$1=");
    var arguments = new ArrayList<Word>();
    for (List<Word> command : ShellWords.split(commands)) {
      int start = firstArgument(command);
      for (Word word : command.subList(0, start)) {
        Matcher assignment = ASSIGNMENT.matcher(word.text());
        if (assignment.matches()) {
          settings.setVariable(assignment.group(1), assignment.group(2));
        }
      }
      arguments.addAll(command.subList(start, command.size()));
    }
    readArguments(arguments, settings);
  }

  /** Blanks all but the command line and the variables, and keeps the line numbers. */
  private static String commandsOfUnit(String text) {
    var commands = new StringBuilder();
    boolean isContinued = false;
    for (String line : text.split("\n", -1)) {
      Matcher directive = UNIT_DIRECTIVE.matcher(line);
      String kept = isContinued ? line : directive.matches() ? directive.group(1) : "";
      if (isContinued && line.strip().matches("[#;].*")) {
        kept = "\\"; // a comment does not end a continued line
      }
      isContinued = kept.stripTrailing().endsWith("\\");
      commands.append(kept).append('\n');
    }
    return commands.toString();
  }

  /** Returns the index of the first word after any variables, list marker and program name. */
  private static int firstArgument(List<Word> command) {
    int start = 0;
    while (start < command.size()
        && (List.of("-", "export").contains(command.get(start).text())
            || ASSIGNMENT.matcher(command.get(start).text()).matches())) {
      start++;
    }
    boolean isAfterOption = false;
    for (int i = start; i < command.size(); i++) {
      String word = command.get(i).text();
      if (i == start && word.startsWith("-")) {
        break;
      }
      if (!isAfterOption && isProgram(word)) {
        return i + 1;
      }
      isAfterOption = word.startsWith("-") && !word.contains("=");
    }
    return start;
  }

  static boolean isProgram(String word) {
    return word.matches("([^-=][^=]*/|/)?etcd(\\.exe)?");
  }

  /** Reads {@code --name=value}, {@code --name value} and boolean flags without a value. */
  static void readArguments(List<Word> arguments, EtcdSettings settings) throws IOException {
    int index = 0;
    while (index < arguments.size()) {
      Word word = arguments.get(index++);
      if (word.text().matches("\\$\\{?\\w+}?")) { // such as $DAEMON_ARGS in Debian's unit
        readExpanded(word, settings);
        continue;
      }
      Matcher flag = FLAG.matcher(word.text().strip());
      if (!flag.matches()) {
        throw new IOException(
            ("line %d has \"%s\", which is neither a flag nor a variable. Quote a value that"
                    + " contains spaces, and remove other commands")
                .formatted(word.line(), word.text()));
      }
      String name = flag.group(1);
      String next = index < arguments.size() ? arguments.get(index).text() : "-";
      if (flag.group(2) != null) {
        settings.set(name, flag.group(2));
      } else if (EtcdFlags.isBoolean(name) ? next.matches("true|false") : !next.startsWith("-")) {
        settings.set(name, next);
        index++;
      } else if (EtcdFlags.isBoolean(name) || !EtcdFlags.isKnown(name)) {
        settings.set(name, "true");
      } else {
        throw new IOException("line %d has --%s without a value".formatted(word.line(), name));
      }
    }
  }

  private static void readExpanded(Word variable, EtcdSettings settings) throws IOException {
    String flags = settings.expand(variable.text());
    if (flags.contains("$")) {
      throw new IOException(
          ("line %d takes flags from %s, which is not set. Pass the file that sets it first, or"
                  + " remove it")
              .formatted(variable.line(), variable.text()));
    }
    readArguments(ShellWords.split(flags).stream().flatMap(List::stream).toList(), settings);
  }
}
