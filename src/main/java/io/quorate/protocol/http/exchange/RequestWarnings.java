package io.quorate.protocol.http.exchange;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@code Quorate-Warning} of a request from code that does not know the request. Bound
 * to the request's thread from {@link #open} to {@link #close}.
 */
public final class RequestWarnings {
  private static final String HEADER = "Quorate-Warning";

  /** A transaction can cause one warning per operation, and the headers must fit in 8 KB. */
  private static final int MAX_WARNINGS = 4;

  private static final ThreadLocal<@Nullable RequestWarnings> CURRENT = new ThreadLocal<>();

  private final Set<String> sentences = new LinkedHashSet<>();

  private RequestWarnings() {}

  public static RequestWarnings open() {
    var warnings = new RequestWarnings();
    CURRENT.set(warnings);
    return warnings;
  }

  /** Has no effect outside an HTTP request. */
  public static void add(String sentence) {
    RequestWarnings warnings = CURRENT.get();
    if (warnings != null && warnings.sentences.size() < MAX_WARNINGS) {
      warnings.sentences.add(sentence);
    }
  }

  public void close() {
    CURRENT.remove();
  }

  /** Appends the warnings to any that the handler has set. */
  public void addTo(Response response) {
    for (String sentence : sentences) {
      response.headers().merge(HEADER, sentence, (first, second) -> first + " " + second);
    }
  }
}
