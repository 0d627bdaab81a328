package io.quorate.cli.client;

import io.quorate.cli.client.TokenSource.Token;
import io.quorate.cli.process.ChildProcesses;
import io.quorate.storage.files.TextFile;
import io.quorate.storage.files.TextValues;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/**
 * Loads the tokens of {@code token-file} and {@code token-command}. No error message contains a
 * token.
 */
final class TokenLoaders {
  static final int MAX_TOKEN_BYTES = 64 * 1024;

  /** Below the request timeout, so that the error names the command. */
  static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(25);

  /** How long a command's token is cached if it is not a JWT with an expiry. */
  private static final long OPAQUE_TOKEN_CACHE_MS = 60_000;

  private TokenLoaders() {}

  /** Returns a token that is read again for each request, and kept if that fails. */
  static Token uncached(String value) {
    return new Token(value, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  static Token fromFile(Path file) {
    if (!Files.exists(file)) { // the name may be a token
      throw CliException.failed(
          "the token file cannot be read: no such file; pass its name, not its content");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return uncached(parse("the token file " + file, in.readNBytes(MAX_TOKEN_BYTES + 1)));
    } catch (IOException e) {
      throw CliException.failed(
          "the token file " + file + " cannot be read: " + CliException.reason(e));
    }
  }

  static Token fromCommand(String command, Duration timeout) {
    String value = parse("the output of the token command", run(command, timeout));
    long nowMs = System.currentTimeMillis();
    return expiresAtMs(value)
        .map(expiresAtMs -> Token.expiring(value, nowMs, expiresAtMs))
        .orElseGet(() -> new Token(value, nowMs + OPAQUE_TOKEN_CACHE_MS, Long.MAX_VALUE));
  }

  private static byte[] run(String command, Duration timeout) {
    var builder = new ProcessBuilder(ProcessArguments.shell(command));
    Process process;
    try {
      process = ChildProcesses.start(builder.redirectError(ProcessBuilder.Redirect.INHERIT));
    } catch (IOException e) {
      throw CliException.failed("the token command cannot be run: " + e.getMessage());
    }
    try {
      return CompletableFuture.supplyAsync(
              () -> output(process),
              Thread.ofPlatform().daemon().name("quorate-token-command")::start)
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof CliException failure
          ? failure
          : CliException.failed(
              "the token command did not finish within " + timeout.toSeconds() + " s");
    } finally {
      if (process.isAlive()) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
      }
    }
  }

  private static byte[] output(Process process) {
    try (InputStream in = process.getInputStream()) {
      process.getOutputStream().close();
      byte[] output = in.readNBytes(MAX_TOKEN_BYTES + 1);
      if (output.length <= MAX_TOKEN_BYTES && process.onExit().join().exitValue() != 0) {
        throw CliException.failed(
            "the token command failed with exit status " + process.exitValue());
      }
      return output;
    } catch (IOException e) {
      throw CliException.failed(
          "the output of the token command cannot be read: " + e.getMessage());
    }
  }

  private static String parse(String source, byte[] content) {
    String token;
    try {
      token =
          content.length > MAX_TOKEN_BYTES
              ? ""
              : TextValues.clean(TextFile.read(new ByteArrayInputStream(content)));
    } catch (IOException e) {
      throw CliException.failed(source + " cannot be read: " + CliException.reason(e));
    }
    if (!token.matches("[!-~]+")) {
      throw CliException.failed(
          source + " must be one token of at most 64 KB, without spaces or other text");
    }
    return token;
  }

  private static Optional<Long> expiresAtMs(String token) {
    JsonNode expiry = JwtClaims.of(token).path("exp");
    return expiry.isNumber() ? Optional.of((long) (expiry.asDouble() * 1_000)) : Optional.empty();
  }
}
