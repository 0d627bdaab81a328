package io.quorate.server.rules;

import java.util.LinkedHashMap;
import java.util.Map;

/** Keeps the most recently used schemas compiled, up to a total weight. Thread-safe. */
final class SchemaCache {
  /** About 20 MB of heap. */
  private static final long MAX_WEIGHT = 50_000;

  /** The weight of a schema's own registry and dialects. */
  private static final long BASE_WEIGHT = 50;

  private static final int CHARS_PER_WEIGHT = 100;

  private final LinkedHashMap<String, CompiledSchema> schemas =
      new LinkedHashMap<>(16, 0.75f, true);
  private long weight;

  /** See {@link SchemaCompiler#compile}. */
  CompiledSchema get(String text) {
    synchronized (this) {
      CompiledSchema cached = schemas.get(text);
      if (cached != null) {
        return cached;
      }
    }
    CompiledSchema schema = SchemaCompiler.compile(text);
    add(text, schema);
    return schema;
  }

  private synchronized void add(String text, CompiledSchema schema) {
    if (schemas.putIfAbsent(text, schema) == null) {
      weight += weightOf(text, schema);
    }
    while (weight > MAX_WEIGHT && schemas.size() > 1) {
      Map.Entry<String, CompiledSchema> eldest = schemas.pollFirstEntry();
      weight -= weightOf(eldest.getKey(), eldest.getValue());
    }
  }

  private static long weightOf(String text, CompiledSchema schema) {
    return BASE_WEIGHT + text.length() / CHARS_PER_WEIGHT + schema.weight();
  }
}
