package io.quorate.client;

import static io.quorate.client.ConnectionVariables.TOKEN_COMMAND;
import static io.quorate.client.ConnectionVariables.TOKEN_FILE;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.internal.retry.TokenClaims;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A bearer token from a file or a command. The constructor loads the first one, or throws. After a
 * slow or failed reload, the last token stays in use until it expires. Thread-safe: callers share
 * one reload, which an interrupt does not abort.
 */
final class ReloadingToken implements Supplier<String> {
  private static final int MAX_TOKEN_BYTES = 64 * 1024;
  private static final long COMMAND_TIMEOUT_SECONDS = 25;
  private static final long MIN_RELOAD_INTERVAL_MS = 1_000;
  private static final long OPAQUE_TOKEN_CACHE_MS = 60_000;
  private static final long MAX_REFRESH_MARGIN_MS = 60_000;

  /** Well below the timeout of an attempt. */
  private static final long MAX_RELOAD_WAIT_MS = 2_000;

  private static final Executor NEW_THREAD =
      task -> Thread.ofPlatform().daemon().name("quorate-token-load").start(task);

  private final Supplier<String> loader;
  private final Caching caching;
  private final LongSupplier wallMs;

  // Guarded by this.
  private String token;
  private long reloadAtMs;
  private CompletableFuture<String> latestLoad;

  enum Caching {
    ONE_SECOND,
    UNTIL_EXPIRY
  }

  ReloadingToken(Supplier<String> loader, Caching caching, LongSupplier wallMs) {
    this.loader = loader;
    this.caching = caching;
    this.wallMs = wallMs;
    token = loader.get();
    reloadAtMs = nextReloadMs(token);
    latestLoad = CompletableFuture.completedFuture(token);
  }

  static ReloadingToken ofFile(Path file) {
    return new ReloadingToken(() -> read(file), Caching.ONE_SECOND, System::currentTimeMillis);
  }

  static ReloadingToken ofCommand(String command) {
    return new ReloadingToken(() -> run(command), Caching.UNTIL_EXPIRY, System::currentTimeMillis);
  }

  static String requireToken(String source, String text) {
    if (!text.matches("[!-~]+")) {
      throw new IllegalArgumentException(
          source + " must be one token of at most 64 KB, without spaces or other text");
    }
    return text;
  }

  @Override
  public String get() {
    String last;
    CompletableFuture<String> load;
    synchronized (this) {
      if (latestLoad.isDone() && wallMs.getAsLong() >= reloadAtMs) {
        latestLoad = CompletableFuture.supplyAsync(this::reload, NEW_THREAD);
      }
      last = token;
      load = latestLoad;
    }
    if (load.state() == Future.State.SUCCESS
        || wallMs.getAsLong() >= TokenClaims.expiresAtMs(last).orElse(Long.MAX_VALUE)) {
      return load.join();
    }
    return load.exceptionally(failure -> last)
        .completeOnTimeout(last, MAX_RELOAD_WAIT_MS, TimeUnit.MILLISECONDS)
        .join();
  }

  private String reload() {
    try {
      String loaded = loader.get();
      synchronized (this) {
        token = loaded;
        reloadAtMs = nextReloadMs(loaded);
      }
      return loaded;
    } catch (RuntimeException e) {
      synchronized (this) {
        reloadAtMs = wallMs.getAsLong() + MIN_RELOAD_INTERVAL_MS;
      }
      throw e;
    }
  }

  private long nextReloadMs(String loaded) {
    long nowMs = wallMs.getAsLong();
    if (caching == Caching.ONE_SECOND) {
      return nowMs + MIN_RELOAD_INTERVAL_MS;
    }
    long cacheMs =
        TokenClaims.expiresAtMs(loaded)
            .map(expiresAtMs -> expiresAtMs - nowMs)
            .map(lifetimeMs -> lifetimeMs - Math.min(MAX_REFRESH_MARGIN_MS, lifetimeMs / 3))
            .orElse(OPAQUE_TOKEN_CACHE_MS);
    return nowMs + Math.max(MIN_RELOAD_INTERVAL_MS, cacheMs);
  }

  private static String read(Path file) {
    if (!Files.exists(file)) { // the name may be a token
      throw new IllegalArgumentException(
          "no such file; check " + TOKEN_FILE + ", which takes its name, not its content");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return parse("the content of " + TOKEN_FILE, in.readNBytes(MAX_TOKEN_BYTES + 1));
    } catch (IOException e) {
      throw new IllegalArgumentException(file + " cannot be read; check " + TOKEN_FILE, e);
    }
  }

  private static String run(String command) {
    boolean isWindows = System.getProperty("os.name").startsWith("Windows");
    var words = isWindows ? List.of("cmd", "/c", command) : List.of("/bin/sh", "-c", command);
    Process process;
    try {
      process = new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    } catch (IOException e) {
      throw new IllegalArgumentException(TOKEN_COMMAND + " cannot be run: " + e.getMessage(), e);
    }
    try {
      return CompletableFuture.supplyAsync(() -> tokenOf(process), NEW_THREAD)
          .orTimeout(COMMAND_TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof IllegalArgumentException failure
          ? failure
          : new IllegalArgumentException(
              TOKEN_COMMAND + " did not finish within " + COMMAND_TIMEOUT_SECONDS + " s", e);
    } finally {
      if (process.isAlive()) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
      }
    }
  }

  private static String tokenOf(Process process) {
    try (InputStream in = process.getInputStream()) {
      process.getOutputStream().close();
      byte[] output = in.readNBytes(MAX_TOKEN_BYTES + 1);
      if (output.length <= MAX_TOKEN_BYTES && process.waitFor() != 0) {
        throw new IllegalArgumentException(
            TOKEN_COMMAND + " failed with exit status " + process.exitValue());
      }
      return parse("the output of " + TOKEN_COMMAND, output);
    } catch (IOException | InterruptedException e) {
      throw new IllegalArgumentException("the output of " + TOKEN_COMMAND + " cannot be read", e);
    }
  }

  private static String parse(String source, byte[] content) {
    boolean hasUtf16Mark = content.length > 0 && Byte.toUnsignedInt(content[0]) >= 0xfe;
    String text =
        content.length > MAX_TOKEN_BYTES ? "" : new String(content, hasUtf16Mark ? UTF_16 : UTF_8);
    return requireToken(source, ConnectionVariables.clean(text));
  }
}
