package io.quorate.cli.setup;

import io.quorate.config.ByteSize;
import java.util.List;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.representer.Representer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The response to {@code GET /setup}, as a file that {@link SetupFile} reads back exactly. */
public final class SetupExport {
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}&&[^\\n]]");

  private final Object document;

  public SetupExport(byte[] json) {
    JsonNode entries = SetupConverter.EXACT_JSON.readTree(json);
    entries.forEach(entry -> entry.path("rules").forEach(SetupExport::formatSizes));
    document = SetupConverter.EXACT_JSON.treeToValue(entries, Object.class);
  }

  private static void formatSizes(JsonNode rule) {
    for (String name : List.of("maxBytes", "maxKeptBytes")) {
      if (rule.path(name).isNumber()) {
        ((ObjectNode) rule).put(name, ByteSize.format(rule.path(name).asLong()));
      }
    }
  }

  public Object document() {
    return document;
  }

  public String yaml() {
    var options = new DumperOptions();
    options.setDereferenceAliases(true);
    options.setSplitLines(false);
    options.setIndicatorIndent(2);
    options.setIndentWithIndicator(true);
    options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
    return new Yaml(new QuotingRepresenter(options), options).dump(document);
  }

  /** Only double quotes allow escapes, and mark a look-alike character as intended. */
  private static final class QuotingRepresenter extends Representer {
    QuotingRepresenter(DumperOptions options) {
      super(options);
    }

    @Override
    protected Node representScalar(Tag tag, String value, DumperOptions.ScalarStyle style) {
      boolean needsQuotes = CONTROL.matcher(value).find() || LookAlikes.find(value).isPresent();
      return super.representScalar(
          tag, value, needsQuotes ? DumperOptions.ScalarStyle.DOUBLE_QUOTED : style);
    }
  }
}
