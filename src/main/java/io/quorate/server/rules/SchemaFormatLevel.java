package io.quorate.server.rules;

import io.quorate.server.NotAppliedException;
import io.quorate.state.FormatLevel;

/**
 * Keeps a schema out of the rules while a member could be rolled back to a build that rejects it.
 */
public final class SchemaFormatLevel {
  private SchemaFormatLevel() {}

  /**
   * Checks a valid schema, on a thread of the {@link ValueValidator}.
   *
   * @throws NotAppliedException if it needs a higher format level
   */
  public static void require(String schema, int formatLevel) {
    if (formatLevel < FormatLevel.MORE_SCHEMAS && !SchemaCompiler.compilesAtLevel5(schema)) {
      throw new NotAppliedException(
          NotAppliedException.Reason.UPGRADING,
          "the previous release cannot compile this schema; finalize the upgrade first");
    }
  }
}
