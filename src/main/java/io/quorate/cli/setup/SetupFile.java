package io.quorate.cli.setup;

import io.quorate.cli.client.CliException;
import io.quorate.cli.setup.YamlValue.Field;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;

/** A setup file: its content as JSON, and the lines to which a member's messages refer. */
public final class SetupFile {
  private final YamlValue document;
  private final JsonNode content;

  /**
   * @throws CliException with the line of the first error in the YAML or in a {@code schemaFile}
   */
  public SetupFile(Path file) {
    document = YamlParser.parse(file);
    content = SetupConverter.convert(document);
  }

  /** Returns the body of {@code POST /setup}. */
  public JsonNode content() {
    return content;
  }

  /**
   * Prefixes {@code message} with the file and the line, if it has a location.
   *
   * @param finding an error, a warning or an omission. Its {@code pointer} is a JSON Pointer into
   *     the content, and its {@code index} selects a key of the mapping there
   */
  public String locate(JsonNode finding, String message) {
    if (!finding.hasNonNull("pointer")) {
      return message;
    }
    var found = new Field(document, document);
    JsonPointer rest = JsonPointer.compile(finding.path("pointer").asString());
    for (; !rest.matches(); rest = rest.tail()) {
      Optional<Field> child = child(found.value(), rest);
      if (child.isEmpty()) {
        break;
      }
      found = child.get();
    }
    if (rest.matches() && finding.hasNonNull("index")) {
      found = at(found.value().fields(), finding.path("index").asInt()).orElse(found);
    }
    return found.key().location() + ": " + message;
  }

  /** An element of a list is its own key. */
  private static Optional<Field> child(YamlValue parent, JsonPointer pointer) {
    return parent.fields().stream()
        .filter(field -> field.name().equals(pointer.getMatchingProperty()))
        .findFirst()
        .or(
            () ->
                at(parent.elements(), pointer.getMatchingIndex())
                    .map(element -> new Field(element, element)));
  }

  private static <T> Optional<T> at(List<T> list, int index) {
    return index >= 0 && index < list.size() ? Optional.of(list.get(index)) : Optional.empty();
  }
}
