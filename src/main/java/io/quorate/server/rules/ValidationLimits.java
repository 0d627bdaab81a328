package io.quorate.server.rules;

/** The limits on schemas and on the values that are validated. */
public final class ValidationLimits {
  /** Nesting depth of a value or a schema. */
  public static final int MAX_DEPTH = 64;

  /** Fields and items in a value, with YAML's aliases expanded. */
  public static final int MAX_NODES = 100_000;

  /** Documents in a YAML or properties value. */
  public static final int MAX_DOCUMENTS = 100;

  /** Characters of a number, and the magnitude of its decimal exponent. */
  public static final int MAX_NUMBER_DIGITS = 1_000;

  /** Fields and items in a schema. */
  public static final int MAX_SCHEMA_NODES = 20_000;

  /** Characters of a regular expression, with its counted repetitions expanded. */
  public static final int MAX_PATTERN_SIZE = 5_000;

  /** The sum of {@link #MAX_PATTERN_SIZE}'s measure over a schema. */
  public static final int MAX_TOTAL_PATTERN_SIZE = 50_000;

  /** Subschemas and keywords evaluated for one document. */
  public static final int MAX_EVALUATION_STEPS = 1_000_000;

  /** Nesting depth of the subschemas and references being evaluated. */
  public static final int MAX_EVALUATION_DEPTH = 400;

  /**
   * CPU time for one value or schema, plus as much for each MB of a value. It catches what the
   * other limits let through.
   */
  public static final int MAX_CPU_SECONDS = 2;

  /** CPU time after which no further value of a request is validated. */
  public static final int MAX_REQUEST_CPU_SECONDS = 10;

  /** Violations reported for one value. */
  public static final int MAX_VIOLATIONS = 20;

  private ValidationLimits() {}
}
