package io.quorate.cli.setup;

import io.quorate.cli.client.CliException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A node of a YAML file, with a tag that has a meaning in JSON. The constructor and the accessors
 * throw a {@link CliException} with the file and the line.
 */
record YamlValue(Path file, Node node) {
  private static final Set<Tag> KNOWN_TAGS =
      Set.of(
          Tag.MAP,
          Tag.SEQ,
          Tag.STR,
          Tag.INT,
          Tag.FLOAT,
          Tag.BOOL,
          Tag.NULL,
          Tag.TIMESTAMP,
          Tag.MERGE);

  /** An entry of a mapping. */
  record Field(YamlValue key, YamlValue value) {
    String name() {
      return key.text();
    }
  }

  YamlValue {
    if (!KNOWN_TAGS.contains(node.getTag())) {
      throw error(
          file,
          node,
          "unknown YAML tag %s; write the value out, and put one that begins with ! in quotes"
              .formatted(node.getTag().getValue().replace(Tag.PREFIX, "!!")));
    }
  }

  /** Returns {@code FILE:LINE}. */
  String location() {
    return location(file, node);
  }

  private static String location(Path file, Node node) {
    return file + ":" + (node.getStartMark().getLine() + 1);
  }

  CliException error(String message) {
    return error(file, node, message);
  }

  private static CliException error(Path file, Node node, String message) {
    return CliException.failed(location(file, node) + ": " + message);
  }

  boolean hasTag(Tag tag) {
    return node.getTag().equals(tag);
  }

  boolean isMapping() {
    return node instanceof MappingNode;
  }

  boolean isList() {
    return node instanceof SequenceNode;
  }

  boolean isUnquoted() {
    return node instanceof ScalarNode scalar && scalar.isPlain();
  }

  /** Returns the entries of a mapping; empty for any other value. */
  List<Field> fields() {
    if (!(node instanceof MappingNode mapping)) {
      return List.of();
    }
    var fields = new ArrayList<Field>();
    var lines = new HashMap<String, Integer>();
    for (NodeTuple tuple : mapping.getValue()) {
      var key = new YamlValue(file, tuple.getKeyNode());
      if (key.hasTag(Tag.MERGE)) {
        throw key.error("merge keys are not supported; write the fields out");
      } else if (key.isMapping()) { // as which YAML reads {{ name }}
        throw key.error("a key must be a single value; " + YamlParser.TEMPLATE_REMEDY);
      }
      Integer earlier = lines.put(key.text(), key.node.getStartMark().getLine() + 1);
      if (earlier != null) {
        throw key.error("duplicate key: line " + earlier + " has it too; merge the two entries");
      }
      fields.add(new Field(key, new YamlValue(file, tuple.getValueNode())));
    }
    return fields;
  }

  /** Returns the elements of a list. Any other value counts as a list of itself. */
  List<YamlValue> elements() {
    return node instanceof SequenceNode list
        ? list.getValue().stream().map(element -> new YamlValue(file, element)).toList()
        : List.of(this);
  }

  /** Returns a scalar as it is written. */
  String text() {
    if (!(node instanceof ScalarNode scalar)) {
      throw error("expected a single value, not a list or a mapping");
    }
    return scalar.getValue();
  }
}
