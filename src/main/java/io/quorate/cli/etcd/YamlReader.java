package io.quorate.cli.etcd;

import io.quorate.cli.etcd.ShellWords.Word;
import io.quorate.config.YamlErrors;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Reads etcd's configuration file, or the etcd container of a Kubernetes manifest. It works on the
 * syntax tree, which keeps the literal text of scalars and their line numbers.
 */
final class YamlReader {
  private static final Pattern REFERENCE = Pattern.compile("\\$\\(\\w+\\)");

  private YamlReader() {}

  /**
   * @param envFileCount the number of files that may stand for a container's {@code envFrom}
   */
  static void read(String text, int envFileCount, EtcdSettings settings) throws IOException {
    var documents = new ArrayList<Node>();
    try {
      new Yaml().composeAll(new StringReader(text)).forEach(documents::add);
    } catch (MarkedYAMLException e) {
      throw new IOException(YamlErrors.describe(e));
    } catch (YAMLException e) {
      throw new IOException("not valid YAML: " + e.getMessage(), e);
    }
    documents.removeIf(document -> document.getTag().equals(Tag.NULL));
    for (Node document : documents) {
      if (fields(document).containsKey("kind")) {
        readContainer(etcdContainer(documents), envFileCount, settings);
        return;
      }
    }
    if (documents.size() > 1) {
      throw new IOException(
          "line %d begins a second YAML document; pass the settings of one member"
              .formatted(line(documents.get(1))));
    }
    for (Node document : documents) {
      readConfigFile(document, settings);
    }
  }

  private static void readConfigFile(Node document, EtcdSettings settings) throws IOException {
    for (var field : fields(document).entrySet()) {
      if (!(field.getValue() instanceof MappingNode section)) {
        settings.set(field.getKey(), value(field.getValue()));
        continue;
      }
      for (var nested : fields(section).entrySet()) {
        String value = nested.getValue() instanceof MappingNode ? "{}" : value(nested.getValue());
        settings.set(flagName(field.getKey(), nested.getKey()), value);
      }
    }
  }

  private static String flagName(String section, String key) {
    boolean isAllowList = key.startsWith("allowed-");
    return switch (section) {
      case "client-transport-security" -> isAllowList ? "client-cert-" + key : key;
      case "peer-transport-security" -> (isAllowList ? "peer-cert-" : "peer-") + key;
      case "discovery-config" -> key;
      default -> section + "." + key;
    };
  }

  private static Node etcdContainer(List<Node> documents) throws IOException {
    var containers = new ArrayList<Node>();
    for (Node document : documents) {
      Node spec = fields(document).get("spec");
      Node podSpec = fields(fields(spec).get("template")).getOrDefault("spec", spec);
      for (Node container : elements(fields(podSpec).get("containers"))) {
        Map<String, Node> fields = fields(container);
        if (value(fields.get("name")).equals("etcd")
            || value(fields.get("image")).matches("(.*/)?etcd([:@].*)?")) {
          containers.add(container);
        }
      }
    }
    if (containers.size() != 1) {
      throw new IOException(
          "the manifest must have one container whose name or image is etcd, but has "
              + containers.size());
    }
    return containers.getFirst();
  }

  private static void readContainer(Node container, int envFileCount, EtcdSettings settings)
      throws IOException {
    Map<String, Node> fields = fields(container);
    if (elements(fields.get("envFrom")).size() > envFileCount) {
      throw new IOException(
          "it takes variables from envFrom; pass those of each source as a second file");
    }
    for (Node entry : elements(fields.get("env"))) {
      Map<String, Node> variable = fields(entry);
      String name = value(variable.get("name"));
      settings.setVariable(
          name,
          variable.containsKey("valueFrom")
              ? "$(" + name + ")"
              : settings.expand(value(variable.get("value"))));
    }
    var arguments = new ArrayList<Word>();
    for (String list : List.of("command", "args")) {
      for (Node argument : elements(fields.get(list))) {
        arguments.add(new Word(expandReferences(value(argument), settings), line(argument)));
      }
    }
    if (arguments.isEmpty() || arguments.getFirst().text().startsWith("-")) {
      arguments.addFirst(new Word("etcd", line(container))); // the image's entry point
    }
    FlagTextReader.readCommand(arguments, settings);
  }

  /** Kubernetes expands only {@code $(NAME)}, and leaves other references to a shell. */
  private static String expandReferences(String argument, EtcdSettings settings) {
    return REFERENCE
        .matcher(argument)
        .replaceAll(reference -> Matcher.quoteReplacement(settings.expand(reference.group())));
  }

  /** Empty if the node is absent or not a mapping. */
  private static Map<String, Node> fields(@Nullable Node node) throws IOException {
    var fields = new LinkedHashMap<String, Node>();
    if (node instanceof MappingNode mapping) {
      for (NodeTuple field : mapping.getValue()) {
        String key = value(field.getKeyNode());
        if (field.getKeyNode().getTag().equals(Tag.MERGE)) {
          throw new IOException(
              "line %d has a merge key; write the fields out".formatted(line(field.getKeyNode())));
        }
        if (fields.put(key, field.getValueNode()) != null) {
          throw new IOException(
              "line %d repeats the key %s; remove one, or correct the indentation"
                  .formatted(line(field.getKeyNode()), key));
        }
      }
    }
    return fields;
  }

  private static List<Node> elements(@Nullable Node node) {
    return node instanceof SequenceNode sequence ? sequence.getValue() : List.of();
  }

  /** Returns a scalar as it is written, or a list of scalars joined with commas. */
  private static String value(@Nullable Node node) throws IOException {
    if (node == null || node.getTag().equals(Tag.NULL)) {
      return "";
    }
    var joined = new StringJoiner(",");
    for (Node element : node instanceof SequenceNode ? elements(node) : List.of(node)) {
      if (!(element instanceof ScalarNode scalar)) {
        throw new IOException(
            "line %d must have a value or a list of values".formatted(line(element)));
      }
      joined.add(scalar.getValue());
    }
    return joined.toString();
  }

  private static int line(Node node) {
    return node.getStartMark().getLine() + 1;
  }
}
