package io.quorate.server.rules;

import io.quorate.server.rules.SyntaxHints.Hint;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.CollectionEndEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses YAML as Spring Boot does: version 1.1 by SnakeYAML, with anchors, merge keys and several
 * documents, without duplicate keys, and with timestamps as strings.
 */
final class YamlValueParser {
  private static final Resolver RESOLVER = new Resolver();

  private static final SyntaxHints HINTS =
      new SyntaxHints(
          "YAML",
          List.of(
              new Hint("(TAB)", "indent with spaces, not tabs"),
              new Hint("cannot start any token", "quote a value that starts with this character"),
              new Hint(
                  "mapping values are not allowed",
                  "unexpected colon; check the indentation, or quote the value"),
              new Hint("not allowed here", "check the indentation"),
              new Hint("could not find expected ':'", "expected a colon and a space after the key"),
              new Hint("expected <block end>", "check the indentation and the quotes"),
              new Hint("expected '<document start>'", "check the indentation"),
              new Hint("expected ',' or ']'", "expected a comma or ]"),
              new Hint("expected ',' or '}'", "expected a comma or }"),
              new Hint("expected the node content", "expected a value"),
              new Hint("unexpected end of stream", "expected a closing quote"),
              new Hint("escape", "invalid escape in double quotes"),
              new Hint("undefined alias", "undefined alias; quote a value that starts with *"),
              new Hint("tag", "unsupported tag; quote a value that starts with !"),
              new Hint("special characters", "control characters are not allowed")));

  private final TreeBuilder builder;
  private final LoaderOptions options = new LoaderOptions();
  private final ScalarConstructor scalars = new ScalarConstructor(options);

  private YamlValueParser(TreeBuilder builder) {
    this.builder = builder;
    // LimitedParser and TreeBuilder enforce the limits, and can name the line.
    options.setCodePointLimit(Integer.MAX_VALUE);
    options.setMaxAliasesForCollections(Integer.MAX_VALUE);
    options.setNestingDepthLimit(Integer.MAX_VALUE);
  }

  /** Returns the documents that are not empty, or one null document if all are. */
  static List<Document> parse(String text, TreeBuilder builder) {
    return new YamlValueParser(builder).readDocuments(text);
  }

  private List<Document> readDocuments(String text) {
    var reader = new YamlTextReader(text);
    var composer = new Composer(new LimitedParser(reader, options), RESOLVER, options);
    var documents = new ArrayList<Document>();
    try {
      while (composer.checkNode()) {
        Node root = composer.getNode();
        JsonNode converted = convert(root, 0);
        if (!converted.isNull()) {
          Document.requireCapacity(documents.size(), line(root));
          documents.add(new Document(converted, line(root)));
        }
      }
    } catch (MarkedYAMLException e) {
      // The scanner notices a missing colon or quote only on a later line.
      boolean isLate = String.valueOf(e.getProblem()).matches("could not find.*|.*end of stream");
      Mark mark = isLate && e.getContextMark() != null ? e.getContextMark() : e.getProblemMark();
      throw mark == null
          ? HINTS.error(e.getProblem(), 0, 0)
          : HINTS.error(e.getProblem(), mark.getLine() + 1, mark.getColumn() + 1);
    } catch (YAMLException | IllegalArgumentException e) {
      throw HINTS.error(e.getMessage(), 0, 0);
    }
    return documents.isEmpty() ? List.of(new Document(TreeBuilder.NODES.nullNode(), 1)) : documents;
  }

  /** Expands aliases. The limits of {@link #builder} end a cyclic or exponential expansion. */
  private JsonNode convert(Node node, int depth) {
    if (node instanceof ScalarNode) {
      builder.count(depth, line(node));
    } else {
      builder.countCollection(depth, line(node));
    }
    if (!Tag.standardTags.contains(node.getTag()) && !node.getTag().equals(Tag.MERGE)) {
      throw HINTS.error("tag", line(node), node.getStartMark().getColumn() + 1);
    }
    if (node instanceof MappingNode mapping) {
      ObjectNode object = TreeBuilder.object();
      addFields(object, mapping, depth, depth);
      return object;
    }
    if (node instanceof SequenceNode sequence) {
      ArrayNode array = TreeBuilder.array();
      sequence.getValue().forEach(item -> builder.add(array, convert(item, depth + 1), line(item)));
      return array;
    }
    return convertScalar((ScalarNode) node);
  }

  /** Adds the fields that {@code object} lacks: the mapping's own first, then the merged ones. */
  private void addFields(ObjectNode object, MappingNode mapping, int depth, int mergeDepth) {
    var names = new HashSet<String>();
    var merged = new ArrayList<Node>();
    for (NodeTuple field : mapping.getValue()) {
      WorkMeter.tick();
      if (!(field.getKeyNode() instanceof ScalarNode key)) {
        throw new ViolationException(
            line(field.getKeyNode()), "a key must be a scalar; quote a value such as {{name}}");
      }
      Node value = field.getValueNode();
      if (key.getTag().equals(Tag.MERGE)) {
        merged.addAll(value instanceof SequenceNode list ? list.getValue() : List.of(value));
      } else if (!names.add(key.getValue())) {
        throw TreeBuilder.duplicateField(line(key));
      } else if (!object.has(key.getValue())) {
        builder.put(object, key.getValue(), convert(value, depth + 1), line(key));
      }
    }
    for (Node source : merged) {
      builder.countCollection(mergeDepth + 1, line(source));
      if (!(source instanceof MappingNode sourceMapping)) {
        throw new ViolationException(line(source), "only mappings can be merged with <<");
      }
      addFields(object, sourceMapping, depth, mergeDepth + 1);
    }
  }

  private JsonNode convertScalar(ScalarNode scalar) {
    Tag tag = scalar.getTag();
    if (tag.equals(Tag.NULL)) {
      return TreeBuilder.NODES.nullNode();
    }
    if (!tag.equals(Tag.INT) && !tag.equals(Tag.FLOAT) && !tag.equals(Tag.BOOL)) {
      return TreeBuilder.NODES.stringNode(scalar.getValue());
    }
    if (scalar.getValue().length() > ValidationLimits.MAX_NUMBER_DIGITS) {
      throw TreeBuilder.numberTooLarge(line(scalar));
    }
    return switch (scalars.construct(scalar)) {
      case Boolean flag -> TreeBuilder.NODES.booleanNode(flag);
      // JSON has no infinity or NaN. As a number, either would pass every range check.
      case Double number when !Double.isFinite(number) ->
          TreeBuilder.NODES.stringNode(scalar.getValue());
      case Object number -> TreeBuilder.number(number.toString(), line(scalar));
    };
  }

  private static int line(Node node) {
    return node.getStartMark().getLine() + 1;
  }

  /** Converts YAML 1.1's notations of numbers and booleans. */
  private static final class ScalarConstructor extends SafeConstructor {
    ScalarConstructor(LoaderOptions options) {
      super(options);
    }

    Object construct(ScalarNode scalar) {
      Object value;
      try {
        value = getConstructor(scalar).construct(scalar);
      } catch (YAMLException | NumberFormatException | IndexOutOfBoundsException e) {
        value = null;
      }
      if (value == null) {
        throw new ViolationException(line(scalar), "not valid YAML: malformed number or boolean");
      }
      return value;
    }
  }

  /** Stops before the composer has built a graph that is too deep or too large. */
  private static final class LimitedParser extends ParserImpl {
    /** Keys and the roots of documents are nodes too. */
    private static final int MAX_YAML_NODES =
        2 * ValidationLimits.MAX_NODES + ValidationLimits.MAX_DOCUMENTS;

    private int depth;
    private int nodes;

    LimitedParser(StreamReader reader, LoaderOptions options) {
      super(reader, options);
    }

    @Override
    public Event getEvent() {
      WorkMeter.tick();
      Event event = super.getEvent();
      if (event instanceof CollectionEndEvent) {
        depth--;
      } else if (event instanceof CollectionStartEvent && ++depth > ValidationLimits.MAX_DEPTH) {
        throw TreeBuilder.tooDeep(event.getStartMark().getLine() + 1);
      }
      if (event instanceof NodeEvent && ++nodes > MAX_YAML_NODES) {
        throw TreeBuilder.tooManyNodes(
            ValidationLimits.MAX_NODES, event.getStartMark().getLine() + 1);
      }
      return event;
    }
  }
}
