package io.quorate.cli.login;

import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.TokenSource;
import io.quorate.cli.client.TokenSource.Token;
import io.quorate.storage.files.AtomicFiles;
import io.quorate.storage.files.LockedFile;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;

/**
 * The user's sign-ins by server URL, in a file that only the owner can read. Thread-safe.
 *
 * <p>A provider may revoke a sign-in whose refresh token is used twice. Every change is therefore
 * made under a file lock, and replaces the file atomically.
 */
public final class LoginStore {
  private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(25);
  private static final Duration LOCK_POLL_INTERVAL = Duration.ofMillis(50);

  private final Path directory;
  private final Path file;
  private final UnaryOperator<Grant> refresher;
  private final LongSupplier wallMs;

  /**
   * @param servers the only URLs that may receive the access token
   */
  record Entry(List<String> servers, Grant grant) {
    Entry {
      servers = List.copyOf(servers);
      Objects.requireNonNull(grant);
    }
  }

  LoginStore(Path directory, UnaryOperator<Grant> refresher, LongSupplier wallMs) {
    this.directory = directory;
    this.file = directory.resolve("tokens.json");
    this.refresher = refresher;
    this.wallMs = wallMs;
  }

  public static LoginStore ofUser() {
    return new LoginStore(
        ProcessArguments.home().resolve(".config/quorate/login"),
        grant -> Provider.discover(grant.issuer(), grant.clientId()).refresh(grant),
        System::currentTimeMillis);
  }

  /**
   * Returns empty if the user has signed in to none of the servers.
   *
   * @throws CliException if a sign-in covers only some of them
   */
  public Optional<TokenSource> tokensFor(List<URI> servers) {
    List<String> urls = normalize(servers);
    for (Entry entry : read()) {
      if (entry.servers.containsAll(urls)) {
        return Optional.of(new TokenSource(() -> load(urls), wallMs));
      }
      if (!Collections.disjoint(entry.servers, urls)) {
        throw CliException.failed(
            "the stored token is only for %s; run \"quorate login --server %s\""
                .formatted(String.join(",", entry.servers), String.join(",", urls)));
      }
    }
    return Optional.empty();
  }

  /** Stores a sign-in. Other servers keep their earlier one. */
  public void put(List<URI> servers, Grant grant) {
    List<String> urls = normalize(servers);
    update(
        entries -> {
          entries.replaceAll(
              entry ->
                  new Entry(
                      entry.servers.stream().filter(url -> !urls.contains(url)).toList(),
                      entry.grant));
          entries.removeIf(entry -> entry.servers.isEmpty());
          return entries.add(new Entry(urls, grant));
        });
  }

  /** Deletes and returns the sign-ins that include any of the servers. */
  public List<Grant> remove(List<URI> servers) {
    if (!Files.exists(file)) {
      return List.of();
    }
    List<String> urls = normalize(servers);
    return update(
        entries -> {
          List<Entry> removed =
              entries.stream().filter(entry -> !Collections.disjoint(entry.servers, urls)).toList();
          entries.removeAll(removed);
          return removed.stream().map(Entry::grant).toList();
        });
  }

  private Token load(List<String> urls) {
    Grant stored = find(read(), urls).grant;
    try {
      return needsRefresh(stored) ? update(entries -> refresh(entries, urls)) : stored.access();
    } catch (CliException e) {
      if (wallMs.getAsLong() < stored.access().expiresAtMs()) {
        return stored.access();
      }
      throw CliException.failed("the token has expired and cannot be refreshed: " + e.getMessage());
    }
  }

  private Token refresh(List<Entry> entries, List<String> urls) {
    Entry entry = find(entries, urls);
    if (!needsRefresh(entry.grant)) { // another command has refreshed it
      return entry.grant.access();
    }
    if (entry.grant.refreshToken() == null) {
      throw TokenSource.finalFailure("the token has expired; run \"quorate login\"");
    }
    Grant refreshed = refresher.apply(entry.grant);
    entries.set(entries.indexOf(entry), new Entry(entry.servers, refreshed));
    return refreshed.access();
  }

  private boolean needsRefresh(Grant grant) {
    Token access = grant.access();
    return wallMs.getAsLong()
        >= (grant.refreshToken() == null ? access.expiresAtMs() : access.refreshAtMs());
  }

  private static Entry find(List<Entry> entries, List<String> urls) {
    return entries.stream()
        .filter(entry -> entry.servers.containsAll(urls))
        .findFirst()
        .orElseThrow(
            () -> TokenSource.finalFailure("the stored token was deleted; run \"quorate login\""));
  }

  private List<Entry> read() {
    if (!Files.exists(file)) {
      return List.of();
    }
    try {
      return List.of(CliJson.MAPPER.readValue(Files.readAllBytes(file), Entry[].class));
    } catch (IOException e) {
      throw CliException.of(e);
    } catch (JacksonException e) { // its message may quote a token
      throw CliException.failed(file + " is corrupt; delete it and run \"quorate login\"");
    }
  }

  /**
   * Lets {@code change} modify the entries. The JVM does not exit before they are stored, which
   * would lose a new refresh token.
   */
  private <T> T update(Function<List<Entry>, T> change) {
    var finished = new CompletableFuture<Boolean>();
    var exitDelay = new Thread(finished::join, "quorate-login-store");
    try {
      LockedFile lock = lock();
      try (lock) {
        Runtime.getRuntime().addShutdownHook(exitDelay); // throws if the JVM is exiting
        var entries = new ArrayList<>(read());
        T result = change.apply(entries);
        write(entries);
        return result;
      }
    } catch (IOException e) {
      throw CliException.of(e);
    } finally {
      finished.complete(true);
      try {
        Runtime.getRuntime().removeShutdownHook(exitDelay);
      } catch (IllegalStateException exiting) {
        // The hook has returned.
      }
    }
  }

  private LockedFile lock() throws IOException {
    OwnerOnlyFiles.ensureDirectory(directory);
    for (long i = 0; i < LOCK_TIMEOUT.dividedBy(LOCK_POLL_INTERVAL); i++) {
      Optional<LockedFile> lock = LockedFile.tryLock(directory, "lock");
      if (lock.isPresent()) {
        return lock.get();
      }
      LockSupport.parkNanos(LOCK_POLL_INTERVAL.toNanos());
    }
    throw CliException.failed(file + " is locked by another quorate command; try again");
  }

  private void write(List<Entry> entries) throws IOException {
    try {
      AtomicFiles.replace(
          file, directory.resolve("tokens.json.new"), CliJson.MAPPER.writeValueAsBytes(entries));
    } catch (AccessDeniedException e) {
      // If only the directory cannot be synced, a power failure costs at most another sign-in.
      if (!directory.toAbsolutePath().toString().equals(e.getFile())) {
        throw e;
      }
    }
  }

  private static List<String> normalize(List<URI> servers) {
    return servers.stream()
        .map(
            url ->
                (url.getScheme() + "://" + url.getRawAuthority()).toLowerCase(Locale.ROOT)
                    + url.getRawPath())
        .toList();
  }
}
