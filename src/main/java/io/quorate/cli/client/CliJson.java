package io.quorate.cli.client;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Holds the JSON mapper for requests and responses. Separate from {@link Printer} so that commands
 * that need no JSON do not load Jackson.
 */
public final class CliJson {
  public static final JsonMapper MAPPER = JsonMapper.builder().build();

  private CliJson() {}

  /** Returns the parser's message up to where it quotes the input, which may be a secret. */
  public static String reason(JacksonException failure) {
    return String.valueOf(failure.getOriginalMessage()).replaceFirst("(?s) *['\"(:].*", "");
  }
}
