package io.quorate.config;

import org.yaml.snakeyaml.constructor.DuplicateKeyException;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/** Describes syntax errors in YAML configuration files. */
public final class YamlErrors {
  private YamlErrors() {}

  /** Gives only the position: the parser's own message quotes the line, which may be a secret. */
  public static String describe(MarkedYAMLException failure) {
    Mark mark = failure.getProblemMark();
    if (mark == null) {
      return "not valid YAML";
    }
    Mark start = failure.getContextMark();
    return "not valid YAML"
        + (failure instanceof DuplicateKeyException ? ": a key is repeated" : "")
        + " at line %d, column %d".formatted(mark.getLine() + 1, mark.getColumn() + 1)
        + (start == null || start.getLine() == mark.getLine()
            ? ""
            : ", in the element that starts at line " + (start.getLine() + 1))
        + (String.valueOf(failure.getProblem()).contains("(TAB)") ? "; indent with spaces" : "");
  }
}
