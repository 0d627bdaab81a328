package io.quorate.cli.etcd;

import io.quorate.cli.etcd.ShellWords.Word;
import io.quorate.config.EtcdFlags;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads flag lists, command lines and variables in a shell's syntax. A word that is neither a flag
 * nor a variable is an error, because it may be the remainder of a security setting.
 */
final class FlagTextReader {
  private static final Pattern ASSIGNMENT = Pattern.compile("([A-Za-z_]\\w*)=(.*)");
  private static final Pattern FLAG = Pattern.compile("--?([a-z][a-z0-9-]*)(?:=(.*))?");
  private static final Pattern WHOLE_VARIABLE = Pattern.compile("\\$\\{?\\w+}?");

  /** Commands that run another with the same variables, files and network. */
  private static final Pattern WRAPPER =
      Pattern.compile("(.*/)?(exec|env|nohup|nice|ionice|chrt|taskset|numactl)");

  private FlagTextReader() {}

  static void read(String text, EtcdSettings settings) throws IOException {
    // systemd's env files allow headings, comments with a semicolon, and spaces around "=".
    String commands =
        text.replaceAll("(?m)^\\h*(\\[[\\w ]+]\\h*|;.*|set -\\w.*)$", "")
            .replaceAll("(?m)^(\\h*(?:export\\h+)?\\w+)\\h*=\\h*(?!\\h*#)", "$1=");
    var arguments = new ArrayList<Word>();
    boolean hasProgram = false;
    for (List<Word> command : ShellWords.split(commands)) {
      int start = firstArgument(command);
      for (Word word : command.subList(0, start)) {
        Matcher assignment = ASSIGNMENT.matcher(word.text());
        if (assignment.matches()) {
          settings.setVariable(assignment.group(1), settings.expand(assignment.group(2)));
        } else if (isProgram(word.text())) {
          if (hasProgram) {
            throw new IOException(
                "line %d starts a second etcd; pass the settings of one member"
                    .formatted(word.line()));
          }
          hasProgram = true;
        }
      }
      for (Word word : command.subList(start, command.size())) {
        arguments.addAll(expand(word, settings));
      }
    }
    readArguments(arguments, settings);
  }

  /** Reads the expanded command of a unit or a container, which may be a shell with a script. */
  static void readCommand(List<Word> command, EtcdSettings settings) throws IOException {
    Word program = command.getFirst();
    if (program.text().matches("(.*/)?(ba|da|a)?sh")
        && command.size() > 2
        && command.subList(1, command.size() - 1).stream()
            .allMatch(option -> option.text().matches("-[ceux]+"))) {
      Word script = command.getLast();
      read("\n".repeat(script.line() - 1) + script.text(), settings);
      return;
    }
    int start = firstArgument(command);
    if (start == 0) {
      throw new IOException(
          ("line %d starts %s, which may change etcd's settings. Pass the flags and variables that etcd receives"
                  + " instead, with the paths and addresses of the host")
              .formatted(program.line(), program.text()));
    }
    for (Word word : command.subList(0, start)) {
      Matcher assignment = ASSIGNMENT.matcher(word.text());
      if (assignment.matches()) {
        settings.setVariable(assignment.group(1), assignment.group(2));
      }
    }
    readArguments(command.subList(start, command.size()), settings);
  }

  /**
   * Returns the index of the first word after any variables, list marker, wrappers and program
   * name.
   */
  private static int firstArgument(List<Word> command) {
    int start = 0;
    while (start < command.size()
        && (List.of("-", "export").contains(command.get(start).text())
            || ASSIGNMENT.matcher(command.get(start).text()).matches())) {
      start++;
    }
    String wrapper = "";
    for (int i = start; i < command.size(); i++) {
      String word = command.get(i).text();
      if (isProgram(word)) {
        return i + 1;
      }
      if (WRAPPER.matcher(word).matches()) {
        wrapper = word.substring(word.lastIndexOf('/') + 1);
      } else if (!isWrapperArgument(wrapper, word)) {
        break;
      }
    }
    return start;
  }

  private static boolean isWrapperArgument(String wrapper, String word) {
    return switch (wrapper) {
      case "", "exec" -> false;
      case "env" -> ASSIGNMENT.matcher(word).matches(); // its options remove variables
      default -> word.matches("[-0-9].*");
    };
  }

  private static boolean isProgram(String word) {
    return word.matches("([^-=][^=]*/|/)?etcd(\\.exe)?");
  }

  /** Reads {@code --name=value}, {@code --name value} and boolean flags without a value. */
  private static void readArguments(List<Word> arguments, EtcdSettings settings)
      throws IOException {
    int index = 0;
    while (index < arguments.size()) {
      Word word = arguments.get(index++);
      if (WHOLE_VARIABLE.matcher(word.text()).matches()) {
        throw new IOException(
            ("line %d takes flags from %s, which is not set. Pass the file that sets it first, or"
                    + " remove it")
                .formatted(word.line(), word.text()));
      }
      Matcher flag = FLAG.matcher(word.text().strip());
      if (!flag.matches()) {
        throw new IOException(
            ("line %d has a word that is neither a flag nor a variable. Quote a value that"
                    + " contains spaces, and remove other commands")
                .formatted(word.line()));
      }
      String name = flag.group(1);
      String next = index < arguments.size() ? arguments.get(index).text() : "-";
      if (flag.group(2) != null) {
        settings.setArgument(name, flag.group(2));
      } else if (EtcdFlags.isBoolean(name) && next.equals("false")) {
        throw new IOException(
            "line %1$d has \"--%2$s false\", which etcd rejects; write --%2$s=false"
                .formatted(word.line(), name));
      } else if (EtcdFlags.isBoolean(name) ? next.equals("true") : !next.startsWith("-")) {
        settings.setArgument(name, next);
        index++;
      } else if (EtcdFlags.isBoolean(name) || !EtcdFlags.isKnown(name)) {
        settings.setArgument(name, "true");
      } else {
        throw new IOException("line %d has --%s without a value".formatted(word.line(), name));
      }
    }
  }

  /**
   * A word that is only a variable is split. One that is not set stays, and fails if it matters.
   */
  private static List<Word> expand(Word word, EtcdSettings settings) {
    String expanded = settings.expand(word.text());
    boolean holdsFlags = expanded.isBlank() || expanded.strip().startsWith("-");
    if (!holdsFlags || !WHOLE_VARIABLE.matcher(word.text()).matches()) {
      return List.of(new Word(expanded, word.line()));
    }
    return Stream.of(expanded.split("\\s+", -1))
        .filter(part -> !part.isEmpty())
        .map(part -> new Word(part, word.line()))
        .toList();
  }
}
