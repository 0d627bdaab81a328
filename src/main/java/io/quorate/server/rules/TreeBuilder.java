package io.quorate.server.rules;

import java.math.BigDecimal;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds the JSON trees of one value for the parser of any format. Enforces the limits on size and
 * depth, and records the line of every field. Reading the collections that it creates ticks the
 * {@link WorkMeter}. Not thread-safe.
 */
final class TreeBuilder {
  static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  private final int maxNodes;
  private final List<Position> positions = new ArrayList<>();
  private int nodeCount;

  /**
   * @param step the field name or the array index
   */
  private record Position(JsonNode parent, Object step, int line) {}

  TreeBuilder(int maxNodes) {
    this.maxNodes = maxNodes;
  }

  /** Counts a scalar inside {@code depth} collections. A root is neither a field nor an item. */
  void count(int depth, int line) {
    WorkMeter.tick();
    if (depth > 0 && ++nodeCount > maxNodes) {
      throw tooManyNodes(maxNodes, line);
    }
  }

  /** Like {@link #count}, for a collection, which is a further level even if it is empty. */
  void countCollection(int depth, int line) {
    if (depth >= ValidationLimits.MAX_DEPTH) {
      throw tooDeep(line);
    }
    count(depth, line);
  }

  static ViolationException tooDeep(int line) {
    return new ViolationException(
        line, "must not be nested more than " + ValidationLimits.MAX_DEPTH + " levels deep");
  }

  static ViolationException tooManyNodes(int maxNodes, int line) {
    return new ViolationException(
        line, "must have at most " + maxNodes + " fields and items, counting each use of an alias");
  }

  static ViolationException numberTooLarge(int line) {
    return new ViolationException(
        line,
        "the length and the exponent of a number must be at most "
            + ValidationLimits.MAX_NUMBER_DIGITS
            + "; write it as a string");
  }

  static ViolationException duplicateField(int line) {
    return new ViolationException(line, "a field must not be defined twice");
  }

  /** Parses a number in JSON's syntax. */
  static JsonNode number(String text, int line) {
    if (text.length() > ValidationLimits.MAX_NUMBER_DIGITS) {
      throw numberTooLarge(line);
    }
    BigDecimal number;
    try {
      number = new BigDecimal(text);
    } catch (NumberFormatException e) {
      throw numberTooLarge(line); // the exponent overflows
    }
    if (Math.abs((long) number.scale()) > ValidationLimits.MAX_NUMBER_DIGITS) {
      throw numberTooLarge(line);
    }
    if (number.scale() != 0) {
      return NODES.numberNode(number);
    }
    return number.unscaledValue().bitLength() < Long.SIZE
        ? NODES.numberNode(number.longValue())
        : NODES.numberNode(number.toBigInteger());
  }

  static ObjectNode object() {
    return new ObjectNode(NODES, new MeteredMap());
  }

  static ArrayNode array() {
    return new ArrayNode(NODES, new MeteredList());
  }

  /** Sets a field, replacing any earlier one of that name. */
  void put(ObjectNode parent, String name, JsonNode value, int line) {
    parent.set(name, value);
    positions.add(new Position(parent, name, line));
  }

  void add(ArrayNode parent, JsonNode item, int line) {
    positions.add(new Position(parent, parent.size(), line));
    parent.add(item);
  }

  /** Returns the line of a field or an item of {@code parent}, or 0 if it has none. */
  @SuppressWarnings("ReferenceEquality") // equal collections may be on different lines
  int lineOf(JsonNode parent, Object step) {
    for (Position position : positions.reversed()) {
      if (position.parent == parent && position.step.equals(step)) {
        return position.line;
      }
    }
    return 0;
  }

  private static final class MeteredMap extends LinkedHashMap<String, JsonNode> {
    private static final long serialVersionUID = 1L;

    @Override
    public Set<Map.Entry<String, JsonNode>> entrySet() {
      WorkMeter.tick();
      return super.entrySet();
    }
  }

  /** Interrupts {@code uniqueItems}, which is quadratic for items with equal hash codes. */
  private static final class MeteredList extends AbstractList<JsonNode> {
    private final List<JsonNode> items = new ArrayList<>();

    @Override
    public JsonNode get(int index) {
      WorkMeter.tick();
      return items.get(index);
    }

    @Override
    public void add(int index, JsonNode item) {
      items.add(index, item);
    }

    @Override
    public int size() {
      return items.size();
    }
  }
}
