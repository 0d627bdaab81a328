package io.quorate.server.rules;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Parses Java properties, with Spring Boot's document separator {@code #---}. The format has
 * neither types nor nesting, so the {@link SchemaShape} supplies both.
 */
final class PropertiesValueParser {
  private static final Pattern NUMBER = Pattern.compile("[-+]?\\d++(\\.\\d++)?([eE][-+]?\\d++)?");
  private static final Pattern SEPARATOR = Pattern.compile("[#!]---\\s*+");
  private static final Pattern BLANK_OR_COMMENT = Pattern.compile("(?s)[ \t\f]*+([#!].*+)?");

  private final TreeBuilder builder;
  private final SchemaShape shape;
  private final List<Document> documents = new ArrayList<>();

  /** The text of the current document, and the line on which each of its entries starts. */
  private final StringBuilder text = new StringBuilder();

  private final ArrayDeque<Integer> entryLines = new ArrayDeque<>();

  private PropertiesValueParser(TreeBuilder builder, SchemaShape shape) {
    this.builder = builder;
    this.shape = shape;
  }

  /** Returns the documents that are not empty, or one empty document if all are. */
  static List<Document> parse(String text, TreeBuilder builder, SchemaShape shape) {
    return new PropertiesValueParser(builder, shape).readDocuments(text.lines().iterator());
  }

  private List<Document> readDocuments(Iterator<String> lines) {
    boolean isContinuation = false;
    boolean isSeparated = false;
    char commentPrefix = 0; // of the last comment since the last entry or blank line

    for (int number = 1; lines.hasNext(); number++) {
      WorkMeter.tick();
      String line = lines.next();
      if (!isContinuation && BLANK_OR_COMMENT.matcher(line).matches()) {
        if (line.isBlank()) {
          commentPrefix = 0;
        } else {
          // As in Spring Boot, a separator next to another comment is part of a banner.
          isSeparated = SEPARATOR.matcher(line).matches() && line.charAt(0) != commentPrefix;
          commentPrefix = isSeparated ? commentPrefix : line.stripLeading().charAt(0);
        }
      } else {
        if (isSeparated) {
          endDocument();
        }
        isSeparated = false;
        commentPrefix = 0;
        if (!isContinuation) {
          builder.count(1, number);
          entryLines.add(number);
        }
        text.append(line).append('\n');
        isContinuation = endsWithEscape(line);
      }
    }
    endDocument();
    return documents.isEmpty() ? List.of(new Document(TreeBuilder.object(), 1)) : documents;
  }

  private static boolean endsWithEscape(String line) {
    int end = line.length();
    while (end > 0 && line.charAt(end - 1) == '\\') {
      end--;
    }
    return (line.length() - end) % 2 == 1;
  }

  private void endDocument() {
    if (entryLines.isEmpty()) {
      return;
    }
    var document = new Document(TreeBuilder.object(), entryLines.getFirst());
    Document.requireCapacity(documents.size(), document.line());
    var entries =
        new Properties() {
          @Override
          public synchronized @Nullable Object put(Object key, Object value) {
            add((ObjectNode) document.root(), (String) key, (String) value, nextLine());
            return null;
          }
        };
    try {
      entries.load(new StringReader(text.toString()));
    } catch (IllegalArgumentException e) {
      throw new ViolationException(
          nextLine(),
          "not valid properties: expected 4 hex digits after \\u; write a backslash as \\\\");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    documents.add(document);
    text.setLength(0);
    entryLines.clear();
  }

  private int nextLine() {
    return Objects.requireNonNullElse(entryLines.poll(), 0);
  }

  /** Adds an entry, splitting its key at the dots that follow an object of the schema. */
  private void add(ObjectNode root, String key, String value, int line) {
    ObjectNode parent = root;
    SchemaShape parentShape = shape;
    String name = key;
    for (int depth = 1; !parentShape.declares(name); depth++) {
      int dot = name.indexOf('.');
      String group = dot < 0 ? null : name.substring(0, dot);
      if (group == null || !parentShape.field(group).isObject()) {
        break;
      }
      if (!parent.has(group)) {
        builder.countCollection(depth, line);
        builder.put(parent, group, TreeBuilder.object(), line);
      }
      if (!(parent.get(group) instanceof ObjectNode child)) {
        throw valueAndGroup(line);
      }
      parent = child;
      parentShape = parentShape.field(group);
      name = name.substring(dot + 1);
    }
    if (parent.path(name).isObject()) {
      throw valueAndGroup(line);
    }
    builder.put(parent, name, convert(value, parentShape.field(name), line), line);
  }

  private static ViolationException valueAndGroup(int line) {
    return new ViolationException(line, "a key that the schema defines as an object has a value");
  }

  private static JsonNode convert(String value, SchemaShape valueShape, int line) {
    String trimmed = value.strip();
    if (valueShape.expectsNumber() && NUMBER.matcher(trimmed).matches()) {
      return TreeBuilder.number(trimmed, line);
    }
    boolean isTrue = trimmed.equalsIgnoreCase("true");
    return (isTrue || trimmed.equalsIgnoreCase("false")) && valueShape.expectsBoolean()
        ? TreeBuilder.NODES.booleanNode(isTrue)
        : TreeBuilder.NODES.stringNode(value);
  }
}
