package io.quorate.server.rules;

import io.quorate.state.rules.Rule;
import io.quorate.state.tree.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A value that is well-formed in its format.
 *
 * <p>Each of its documents must satisfy the schema. A Spring Boot profile document, which has a
 * {@code spring.config.activate} key, only overrides some settings. It is therefore validated as
 * the application sees it: merged over the unconditional documents before it.
 */
final class ParsedValue {
  private static final String ACTIVATION = "spring.config.activate.";

  private final TreeBuilder builder = new TreeBuilder(ValidationLimits.MAX_NODES);
  private final List<Document> documents;

  /**
   * @throws ViolationException if the value is malformed or exceeds a limit
   */
  ParsedValue(Bytes data, Rule.Format format, SchemaShape shape) {
    String text = ValueText.decode(data, format);
    documents =
        switch (format) {
          case JSON -> List.of(JsonValueParser.parse(text, builder));
          case YAML -> YamlValueParser.parse(text, builder);
          case PROPERTIES -> PropertiesValueParser.parse(text, builder, shape);
        };
  }

  /** Returns the first violations of {@code schema}. */
  List<Violation> validate(CompiledSchema schema, boolean isSecret) {
    var violations = new LinkedHashSet<Violation>();
    var unconditional = new ArrayList<Document>();
    for (Document document : documents) {
      var layers = new ArrayList<Document>();
      if (hasActivation(document.root(), "")) {
        layers.addAll(unconditional);
      } else {
        unconditional.add(document);
      }
      layers.add(document);
      JsonNode merged =
          layers.stream().map(Document::root).reduce(ParsedValue::merge).orElseThrow();
      for (CompiledSchema.Finding finding : schema.evaluate(merged)) {
        violations.add(
            new Violation(
                schema.pointer(finding.steps(), isSecret),
                lineOf(layers, finding.steps()),
                finding.message()));
      }
      if (violations.size() >= ValidationLimits.MAX_VIOLATIONS) {
        break;
      }
    }
    return List.copyOf(violations);
  }

  /** Looks for the activation key in any mix of nested and dotted names. */
  private static boolean hasActivation(JsonNode node, String prefix) {
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      String name = prefix + field.getKey() + ".";
      if (name.startsWith(ACTIVATION)
          || ACTIVATION.startsWith(name) && hasActivation(field.getValue(), name)) {
        return true;
      }
    }
    return false;
  }

  /** Merges objects field by field. Any other value replaces the earlier one. */
  private static JsonNode merge(JsonNode earlier, JsonNode later) {
    if (!(earlier instanceof ObjectNode base) || !later.isObject()) {
      return later;
    }
    ObjectNode merged = TreeBuilder.object().setAll(base);
    for (Map.Entry<String, JsonNode> field : later.properties()) {
      merged.set(field.getKey(), merge(base.path(field.getKey()), field.getValue()));
    }
    return merged;
  }

  /**
   * Returns the line of a field in the last layer that has it. For a missing field, returns the
   * line of its nearest ancestor in the first layer that has that.
   */
  private int lineOf(List<Document> layers, List<Object> steps) {
    for (int length = steps.size(); length > 0; length--) {
      for (Document layer : length == steps.size() ? layers.reversed() : layers) {
        JsonNode parent = layer.root();
        for (Object step : steps.subList(0, length - 1)) {
          parent = child(parent, step);
        }
        if (!child(parent, steps.get(length - 1)).isMissingNode()) {
          return builder.lineOf(parent, steps.get(length - 1));
        }
      }
    }
    return layers.getFirst().line();
  }

  private static JsonNode child(JsonNode parent, Object step) {
    return step instanceof Integer index ? parent.path(index) : parent.path(step.toString());
  }
}
