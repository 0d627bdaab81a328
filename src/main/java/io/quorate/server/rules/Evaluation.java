package io.quorate.server.rules;

import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaException;
import com.networknt.schema.ValidationLimitExceededException;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;

/** One run of a schema on a document, limited in steps, depth, memory and CPU time. */
final class Evaluation extends ExecutionContext {
  /** Further errors of a subschema are dropped; it has failed anyway. */
  private static final int MAX_COLLECTED_ERRORS = 100;

  /** Limits the errors that {@code anyOf} and {@code oneOf} gather from their branches. */
  private static final int MAX_GATHERED_ERRORS = 10_000;

  private static final ExecutionConfig CONFIG =
      ExecutionConfig.builder()
          .locale(Locale.ENGLISH)
          .formatAssertionsEnabled(false)
          .maxEvaluationSteps(ValidationLimits.MAX_EVALUATION_STEPS)
          .maxEvaluationDepth(ValidationLimits.MAX_EVALUATION_DEPTH)
          .build();

  private Evaluation() {
    super(CONFIG);
  }

  /**
   * Returns the first errors of a document.
   *
   * @throws ViolationException if a limit is exceeded
   */
  static List<com.networknt.schema.Error> run(Schema schema, JsonNode document) {
    var evaluation = new Evaluation();
    List<com.networknt.schema.Error> errors = evaluation.getErrors();
    try {
      schema.validate(evaluation, document);
      return errors;
    } catch (ValidationLimitExceededException e) {
      throw new ViolationException(
          0,
          "validation exceeds "
              + ValidationLimits.MAX_EVALUATION_STEPS
              + " steps or "
              + ValidationLimits.MAX_EVALUATION_DEPTH
              + " nested subschemas: check the schema for a cycle of $ref, or simplify it");
    } catch (SchemaException e) {
      throw e.getCause() instanceof ViolationException limit ? limit : e;
    } catch (TooManyErrorsException e) {
      if (errors.isEmpty()) {
        throw new ViolationException(
            0, "more than " + MAX_GATHERED_ERRORS + " branches of anyOf or oneOf fail");
      }
      return errors;
    }
  }

  @Override
  public void addError(com.networknt.schema.Error error) {
    if (isFailFast() || getErrors().size() < MAX_COLLECTED_ERRORS) {
      super.addError(error);
    }
  }

  /** Called before every keyword. */
  @Override
  public void evaluationPathAddLast(String token) {
    super.evaluationPathAddLast(token);
    WorkMeter.tick();
    if (getErrors().size() > MAX_GATHERED_ERRORS) {
      throw new TooManyErrorsException();
    }
  }

  private static final class TooManyErrorsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooManyErrorsException() {
      super(null, null, false, false);
    }
  }
}
