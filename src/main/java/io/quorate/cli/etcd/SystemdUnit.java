package io.quorate.cli.etcd;

import io.quorate.cli.client.CliException;
import io.quorate.cli.etcd.ShellWords.Word;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Derives etcd's variables and command line from a unit and its drop-ins, by the rules of
 * systemd.exec(5) and systemd.service(5). Specifiers such as {@code %H} depend on the host, so they
 * stay in a value and fail if that is translated.
 */
final class SystemdUnit {
  private static final Pattern DIRECTIVE = Pattern.compile("([A-Za-z][\\w-]*)\\s*=\\s*(.*)");
  private static final Pattern REFERENCE = Pattern.compile("\\$\\$|\\$\\{(\\w+)}");

  /** The directives of the section {@code [Service]} that are in effect. */
  private final List<Directive> directives = new ArrayList<>();

  private record Directive(EtcdSettingsFile file, int line, String key, String value) {
    List<Word> words() throws IOException {
      return SystemdSyntax.words(value, line);
    }

    CliException error(String text) {
      return CliException.failed("cannot read %s: line %d %s".formatted(file.name(), line, text));
    }
  }

  /** Drop-ins apply after the unit, in the order of their names. */
  SystemdUnit(List<EtcdSettingsFile> files) {
    files.stream()
        .sorted(Comparator.comparing(file -> file.name().endsWith(".conf") ? file.baseName() : ""))
        .forEachOrdered(file -> file.parseWith(text -> parse(file)));
  }

  private void parse(EtcdSettingsFile file) throws IOException {
    boolean isInService = !file.text().contains("[Service]"); // an excerpt has no heading
    for (Word line : SystemdSyntax.lines(file.text())) {
      Matcher directive = DIRECTIVE.matcher(line.text());
      if (line.text().matches("\\[.*]")) {
        isInService = line.text().equals("[Service]");
      } else if (!directive.matches() || line.text().startsWith("ETCD_")) {
        throw new IOException(
            "line %d is not a directive of systemd; remove it, or end the line before it with a backslash"
                .formatted(line.line()));
      } else if (!isInService) {
        if (directive.group(1).matches("ExecStart|Environment(File)?")) {
          throw new IOException(
              "line %d is outside [Service], so systemd ignores it; move or remove it"
                  .formatted(line.line()));
        }
      } else if (directive.group(2).isEmpty()) {
        directives.removeIf(earlier -> earlier.key.equals(directive.group(1)));
      } else {
        directives.add(new Directive(file, line.line(), directive.group(1), directive.group(2)));
      }
    }
  }

  private List<Directive> all(String... keys) {
    return directives.stream().filter(directive -> List.of(keys).contains(directive.key)).toList();
  }

  /**
   * @param envFiles the files that stand for the unit's {@code EnvironmentFile} directives
   */
  void applyTo(EtcdSettings settings, List<EtcdSettingsFile> envFiles) {
    List<Directive> unsupported = all("PassEnvironment", "RootDirectory", "RootImage");
    if (!unsupported.isEmpty()) {
      Directive first = unsupported.getFirst();
      throw first.error(
          "has "
              + first.key
              + ", whose effect depends on the host; write out the variables or paths instead");
    }
    for (Directive filter :
        all(
            "IPAddressDeny",
            "PrivateNetwork",
            "NetworkNamespacePath",
            "RestrictNetworkInterfaces")) {
      settings.note(filter.key, "restricts the clients of etcd; copy it to the unit of Quorate");
    }
    environment(envFiles).forEach(settings::setVariable);
    settings.setWorkingDirectory("/");
    all("WorkingDirectory")
        .forEach(directory -> settings.setWorkingDirectory(directory.value.replaceFirst("^-", "")));
    List<Directive> commands = all("ExecStart");
    if (commands.isEmpty()) {
      throw CliException.failed(
          "the unit has no ExecStart. Pass it with its drop-ins, as \"systemctl cat etcd\" prints them");
    }
    Directive command = commands.getLast();
    if (commands.size() > 1) {
      throw command.error("has a second ExecStart; a drop-in must first reset it with ExecStart=");
    }
    command.file.parseWith(text -> FlagTextReader.readCommand(expand(command, settings), settings));
  }

  /** Environment files override {@code Environment}, wherever the directives stand. */
  private Map<String, String> environment(List<EtcdSettingsFile> envFiles) {
    var variables = new LinkedHashMap<String, String>();
    for (Directive directive : all("Environment")) {
      directive.file.parseWith(text -> assign(directive, variables));
    }
    for (EtcdSettingsFile file : inDirectiveOrder(envFiles)) {
      file.parseWith(text -> variables.putAll(SystemdSyntax.environmentFile(text)));
    }
    for (Directive directive : all("UnsetEnvironment")) {
      directive.file.parseWith(text -> unset(directive, variables));
    }
    return variables;
  }

  private static void assign(Directive directive, Map<String, String> variables)
      throws IOException {
    for (Word word : directive.words()) {
      String[] parts = word.text().split("=", 2);
      if (parts.length < 2 || !parts[0].matches("\\w+")) {
        throw directive.error(
            "has \""
                + word.text()
                + "\", which systemd ignores; quote the whole assignment, or remove it");
      }
      variables.put(parts[0], parts[1]);
    }
  }

  private static void unset(Directive directive, Map<String, String> variables) throws IOException {
    for (Word word : directive.words()) {
      variables
          .entrySet()
          .removeIf(
              variable ->
                  word.text().equals(variable.getKey())
                      || word.text().equals(variable.getKey() + "=" + variable.getValue()));
    }
  }

  /**
   * Matches files to directives by path, then by name; one file with contents may have another
   * name.
   */
  private List<EtcdSettingsFile> inDirectiveOrder(List<EtcdSettingsFile> envFiles) {
    List<Directive> wanted = all("EnvironmentFile");
    var unmatched = new ArrayList<>(envFiles);
    var matches = new LinkedHashMap<Directive, EtcdSettingsFile>();
    for (Directive directive : wanted) {
      String path = directive.value.replaceFirst("^-", "");
      if (path.matches(".*[*?\\[].*")) {
        throw directive.error("has a wildcard; write one EnvironmentFile for each file");
      }
      List<EtcdSettingsFile> namesakes =
          envFiles.stream().filter(file -> path.endsWith("/" + file.baseName())).toList();
      for (EtcdSettingsFile file : namesakes) {
        if ((namesakes.size() == 1 || path.equals(file.name())) && unmatched.remove(file)) {
          matches.put(directive, file);
        }
      }
    }
    if (envFiles.size() > wanted.size()
        || unmatched.stream().filter(file -> !file.text().isBlank()).count() > 1) {
      throw CliException.failed(
          "cannot match %s to the unit's EnvironmentFile directives %s. Pass one file for each under its name, and other settings with --set"
              .formatted(
                  unmatched.stream().map(EtcdSettingsFile::name).toList(),
                  wanted.stream().map(Directive::value).toList()));
    }
    var ordered = new ArrayList<EtcdSettingsFile>();
    for (Directive directive : wanted) {
      EtcdSettingsFile match = matches.get(directive);
      if (match == null && unmatched.isEmpty()) {
        throw directive.error(
            "takes variables from "
                + directive.value.replaceFirst("^-", "")
                + "; pass that as a second file, or an empty file if it does not exist");
      }
      ordered.add(match == null ? unmatched.removeFirst() : match);
    }
    return ordered;
  }

  /** {@code $NAME} as a whole word is split; {@code ${NAME}} is replaced within its word. */
  private static List<Word> expand(Directive command, EtcdSettings settings) throws IOException {
    List<Word> words = command.words();
    String first = words.getFirst().text();
    String program = first.replaceFirst("^[-@:+!]+", "");
    String prefixes = first.substring(0, first.length() - program.length());
    if (program.startsWith("|")) {
      throw command.error("uses a login shell, whose profile may set variables; remove the \"|\"");
    }
    var expanded = new ArrayList<>(List.of(new Word(program, command.line)));
    // After "@", the second word is the name of the process.
    for (Word word : words.stream().skip(prefixes.contains("@") ? 2 : 1).toList()) {
      if (prefixes.contains(":")) {
        expanded.add(word);
      } else if (word.text().matches("\\$\\w+")) {
        Optional<String> value = settings.variable(word.text().substring(1));
        if (value.isEmpty()) {
          settings.note(word.text(), "not set in these files, so it adds no flags");
        }
        expanded.addAll(SystemdSyntax.words(value.orElse(""), word.line()));
      } else {
        expanded.add(new Word(replaceReferences(word.text(), settings), word.line()));
      }
    }
    return expanded;
  }

  /** A reference that is not set stays, because a wrong file is likelier than an empty value. */
  private static String replaceReferences(String word, EtcdSettings settings) {
    return REFERENCE
        .matcher(word)
        .replaceAll(
            reference ->
                Matcher.quoteReplacement(
                    reference.group(1) == null
                        ? "$"
                        : settings.variable(reference.group(1)).orElse(reference.group())));
  }
}
