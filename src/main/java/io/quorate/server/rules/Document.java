package io.quorate.server.rules;

import tools.jackson.databind.JsonNode;

/**
 * One parsed document of a value. YAML and properties may have several.
 *
 * @param line the line on which it starts
 */
record Document(JsonNode root, int line) {
  /** Rejects the document that starts at {@code line} if {@code count} precede it. */
  static void requireCapacity(int count, int line) {
    if (count >= ValidationLimits.MAX_DOCUMENTS) {
      throw new ViolationException(
          line, "must have at most " + ValidationLimits.MAX_DOCUMENTS + " documents");
    }
  }
}
