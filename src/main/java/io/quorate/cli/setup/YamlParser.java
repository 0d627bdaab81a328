package io.quorate.cli.setup;

import io.quorate.cli.client.CliException;
import io.quorate.config.YamlErrors;
import io.quorate.storage.files.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.reader.StreamReader;

/** Parses a YAML file, and explains the syntax errors of pasted and templated text. */
final class YamlParser {
  static final int MAX_DEPTH = 100;
  static final String TEMPLATE_REMEDY = "if this is a template, render it first";

  private static final Pattern PLACEHOLDER = Pattern.compile("\\$\\{|\\{\\{|\\{%");

  /** YAML 1.1 breaks a line at these, also in a comment, where a reviewer sees no break. */
  private static final String HIDDEN_LINE_BREAKS = "\u0085\u2028\u2029";

  private YamlParser() {}

  /** Returns the only document of {@code file}. */
  static YamlValue parse(Path file) {
    List<Node> documents = compose(file, readText(file));
    documents.removeIf(document -> document.getTag().equals(Tag.NULL));
    if (documents.isEmpty()) {
      throw CliException.failed(file + " is empty; \"quorate export --setup\" prints a setup file");
    }
    if (documents.size() > 1) {
      throw new YamlValue(file, documents.get(1)).error("a second YAML document; remove the ---");
    }
    return new YamlValue(file, documents.getFirst());
  }

  private static String readText(Path file) {
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      text = TextFile.read(in) + "\n";
    } catch (IOException e) {
      throw CliException.failed(file + " cannot be read: " + CliException.reason(e));
    }
    int control = text.codePoints().filter(YamlParser::isControl).findFirst().orElse(-1);
    if (control >= 0) {
      long line = text.substring(0, text.indexOf(control) + 1).lines().count();
      throw CliException.failed(
          "%s:%d: remove the control character U+%04X, or escape it within double quotes"
              .formatted(file, line, control));
    }
    return text;
  }

  private static boolean isControl(int codePoint) {
    return !StreamReader.isPrintable(codePoint) || HIDDEN_LINE_BREAKS.indexOf(codePoint) >= 0;
  }

  private static List<Node> compose(Path file, String text) {
    var options = new LoaderOptions();
    options.setCodePointLimit(Integer.MAX_VALUE);
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    options.setNestingDepthLimit(MAX_DEPTH);
    var documents = new ArrayList<Node>();
    try {
      new Yaml(options).composeAll(new StringReader(text)).forEach(documents::add);
    } catch (MarkedYAMLException e) {
      String remedy = findRemedy(e, text).map("; "::concat).orElse("");
      throw CliException.failed(file + ": " + YamlErrors.describe(e) + remedy);
    } catch (YAMLException e) {
      throw CliException.failed(file + ": not valid YAML: " + e.getMessage());
    }
    return documents;
  }

  /** The parser may notice an error only in the next line, so the previous one counts too. */
  private static Optional<String> findRemedy(MarkedYAMLException failure, String text) {
    String lines =
        Stream.of(failure.getProblemMark(), failure.getContextMark())
            .filter(Objects::nonNull)
            .flatMap(mark -> text.lines().skip(Math.max(0, mark.getLine() - 1)).limit(2))
            .collect(Collectors.joining("\n"));
    if (PLACEHOLDER.matcher(lines).find()) {
      return Optional.of(TEMPLATE_REMEDY);
    } else if (lines.contains("```")) {
      return Optional.of("remove Markdown's code fence");
    } else if ((failure.getContext() + failure.getProblem()).contains("alias")) {
      return Optional.of("* begins an alias, which needs an anchor; put a pattern in quotes");
    }
    return LookAlikes.find(lines);
  }
}
