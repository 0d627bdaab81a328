package io.quorate.protocol.http.exchange;

import io.quorate.config.BooleanText;
import io.quorate.protocol.http.connection.ApiRequest;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters and headers that an operation accepts, as its OpenAPI annotations declare
 * them. Other parameters are rejected, so that a misspelled {@code version} cannot turn a
 * conditional write into an unconditional one.
 *
 * @param parameters by name, in the order in which errors list them
 * @param ignoresUnknown whether other parameters are accepted, unless they request a dry run
 * @param unsupportedHeaders conditions that the operation cannot evaluate
 * @param variants the other operations that the same URL serves
 */
public record Route(
    Map<String, Parameter> parameters,
    boolean ignoresUnknown,
    List<String> unsupportedHeaders,
    List<Variant> variants) {
  /** An operation without parameters. */
  public static final Route EMPTY = new Route(Map.of(), false, List.of(), List.of());

  /**
   * The valid values of a query parameter.
   *
   * @param oneOf empty if the parameter is not an enumeration
   */
  public record Parameter(boolean isBoolean, List<String> oneOf, int min, int max) {}

  /**
   * An operation that a query parameter selects.
   *
   * @param value null if any value of the parameter selects it
   */
  public record Variant(String name, @Nullable String value, Route route) {
    boolean isSelectedBy(Map<String, String> query) {
      return value == null ? query.containsKey(name) : value.equals(query.get(name));
    }

    String selector() {
      return value == null ? '"' + name + '"' : name + "=" + value;
    }
  }

  /** Returns the operation that {@code query} selects, if it accepts the request. */
  Route validate(ApiRequest request, Map<String, String> query) {
    Route selected = select(query);
    for (String name : query.keySet()) {
      boolean isIgnored = ignoresUnknown && !isDryRun(name);
      if (!selected.parameters.containsKey(name) && !isIgnored) {
        throw unknownParameter(name, selected);
      }
    }
    query.forEach((name, value) -> selected.validateValue(request, name, value));
    for (String header : selected.unsupportedHeaders) {
      if (request.getHeader(header) != null) {
        throw Problem.badArguments(
            "this operation cannot evaluate "
                + header
                + "; remove the header to run it unconditionally");
      }
    }
    return selected;
  }

  /**
   * An empty value usually comes from an unset variable in a script. It must neither switch an
   * option on nor select the whole tree.
   */
  private void validateValue(ApiRequest request, String name, String value) {
    Parameter declared = parameters.get(name);
    if (declared == null) {
      return;
    }
    if (name.equals("path") && value.isEmpty()) {
      throw Problem.badArguments("\"path\" is empty; the root is path=/");
    }
    if (declared.isBoolean
        && BooleanText.parse(value).isEmpty()
        && !QueryParameters.isBare(request.getQueryString(), name)) {
      throw Problem.badArguments("\"" + name + "\" must be true or false, not \"" + value + "\"");
    }
  }

  /** Whether a parameter or field is named dryRun, in any spelling. It must never be ignored. */
  static boolean isDryRun(String name) {
    return name.matches("(?i)dry[-_]?run");
  }

  /** Whether the query cannot matter, so that it need not be well-formed. */
  boolean ignoresQuery() {
    return parameters.isEmpty() && ignoresUnknown;
  }

  private Route select(Map<String, String> query) {
    for (Variant variant : variants) {
      if (variant.isSelectedBy(query)) {
        return variant.route;
      }
    }
    return this;
  }

  private Problem unknownParameter(String name, Route selected) {
    String selectors =
        variants.stream()
            .filter(variant -> variant.route.parameters.containsKey(name))
            .map(Variant::selector)
            .collect(Collectors.joining(" or "));
    return Problem.badArguments(
        "unknown query parameter \""
            + name
            + "\"; expected one of: "
            + String.join(", ", selected.parameters.keySet())
            + (selectors.isEmpty() ? hint(name) : "; \"" + name + "\" requires " + selectors));
  }

  /** Returns the request that an unknown parameter probably stands for, or an empty string. */
  private String hint(String name) {
    for (Map.Entry<String, Parameter> parameter : parameters.entrySet()) {
      if (parameter.getValue().oneOf.contains(name)) {
        return "; use " + parameter.getKey() + "=" + name;
      }
    }
    boolean readsZnode = parameters.containsKey("path") && parameters.containsKey("at");
    boolean createsZnode = parameters.containsKey("parents");
    return switch (name) {
      case "watch" -> readsZnode ? "; GET /watch/PATH streams the changes of a znode" : "";
      case "recursive", "recurse" ->
          readsZnode ? "; GET /znodes/PATH?view=tree reads a subtree" : "";
      case "sequential" ->
          createsZnode ? "; POST /znodes/PARENT?sequential=true creates a sequential znode" : "";
      case "wait" ->
          "; an operation that can wait takes the header \"Prefer: wait=30\", and a read also needs"
              + " If-None-Match";
      default -> "";
    };
  }
}
