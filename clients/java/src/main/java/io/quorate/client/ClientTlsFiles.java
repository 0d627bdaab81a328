package io.quorate.client;

import io.quorate.client.internal.support.PemFiles;
import io.quorate.client.internal.transport.Failures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;

/**
 * A TLS context that is rebuilt when the content of its files changes. Unusable files, such as
 * those of a half-finished renewal, leave the last context in use. A new context resumes no TLS
 * session of an earlier one. Thread-safe.
 */
public final class ClientTlsFiles {
  private final Function<Map<Path, byte[]>, Loaded> loader;

  /** Excludes pipes, whose second read could block. */
  private final List<Path> regularFiles;

  // Guarded by this.
  private Map<Path, byte[]> loadedContents = new LinkedHashMap<>();
  private Loaded loaded;
  private List<String> reportedProblems = List.of();
  private Optional<Consumer<String>> warningListener = Optional.empty();

  private record Loaded(SSLContext context, Instant expiry) {}

  private ClientTlsFiles(List<Path> files, Function<Map<Path, byte[]>, Loaded> loader) {
    this.loader = loader;
    regularFiles = files.stream().distinct().filter(Files::isRegularFile).toList();
    files.forEach(file -> loadedContents.computeIfAbsent(file, ClientTlsFiles::read));
    loaded = loader.apply(loadedContents);
  }

  /**
   * Loads PEM files.
   *
   * @param trusted the CA certificates; empty for the JDK's default CAs
   * @param certificate the client certificate and any intermediates; empty to present none
   * @param key its unencrypted private key, in PKCS#8, PKCS#1 or SEC 1
   * @throws UncheckedIOException if a file cannot be read
   * @throws IllegalArgumentException if a file has other content
   */
  public static ClientTlsFiles ofPem(
      Optional<Path> trusted, Optional<Path> certificate, Optional<Path> key) {
    if (certificate.isPresent() != key.isPresent()) {
      throw new IllegalArgumentException("the certificate and its key must be set together");
    }
    trusted.ifPresent(file -> requireFile("the CA certificates", file));
    certificate.ifPresent(file -> requireFile("the certificate", file));
    key.ifPresent(file -> requireFile("the private key", file));
    return new ClientTlsFiles(
        Stream.of(certificate, key, trusted).flatMap(Optional::stream).toList(),
        contents -> {
          var pem = new PemFiles(contents);
          Optional<List<X509Certificate>> authorities = trusted.map(pem::certificates);
          Optional<PrivateKeyEntry> identity =
              certificate.map(file -> pem.identity(file, key.orElseThrow()));
          return new Loaded(
              PemFiles.sslContext(authorities, identity),
              identity.map(ClientTlsFiles::expiry).orElse(Instant.MAX));
        });
  }

  /**
   * Loads files of another format, such as key stores.
   *
   * @param loader builds a context, now and after each change, or throws if the files are unusable
   * @throws UncheckedIOException if a file cannot be read
   */
  public static ClientTlsFiles of(List<Path> files, Supplier<SSLContext> loader) {
    return new ClientTlsFiles(files, contents -> new Loaded(loader.get(), Instant.MAX));
  }

  /** Sends the warnings about these files to {@code listener}, instead of to a client's logger. */
  public synchronized ClientTlsFiles onWarning(Consumer<String> listener) {
    warningListener = Optional.of(listener);
    return this;
  }

  /**
   * Reads the files, and returns the same context as before unless they have changed.
   *
   * @param warnings receives each problem once, when it begins, unless {@link #onWarning} is set
   */
  public synchronized SSLContext reload(Consumer<String> warnings) {
    var problems = new ArrayList<String>();
    var contents = new LinkedHashMap<>(loadedContents);
    for (Path file : regularFiles) {
      try {
        contents.put(file, read(file));
      } catch (UncheckedIOException e) {
        problems.add(e.getMessage() + "; keeping its last content: " + e.getCause());
      }
    }
    try {
      loadIfChanged(contents);
    } catch (RuntimeException e) {
      problems.add("Ignoring the changed TLS files until they are usable: " + Failures.reason(e));
    }
    if (Instant.now().isAfter(loaded.expiry())) {
      problems.add(
          "The TLS client certificate expired at " + loaded.expiry() + "; renew its files");
    }
    problems.stream()
        .filter(problem -> !reportedProblems.contains(problem))
        .forEach(warningListener.orElse(warnings));
    reportedProblems = problems;
    return loaded.context();
  }

  boolean isReloadable() {
    return !regularFiles.isEmpty();
  }

  private void loadIfChanged(Map<Path, byte[]> contents) {
    List<Path> changed =
        regularFiles.stream()
            .filter(file -> !Arrays.equals(contents.get(file), loadedContents.get(file)))
            .toList();
    if (!changed.isEmpty()) {
      changed.forEach(new PemFiles(contents)::requireComplete);
      loaded = loader.apply(contents);
      loadedContents = contents;
    }
  }

  /** Omits the name, which may be a key that was given instead of its file. */
  private static void requireFile(String purpose, Path file) {
    if (!Files.exists(file)) {
      throw new UncheckedIOException(
          "the file of " + purpose + " cannot be read",
          new IOException("no such file; pass its name, not its content"));
    }
  }

  private static Instant expiry(PrivateKeyEntry identity) {
    return ((X509Certificate) identity.getCertificate()).getNotAfter().toInstant();
  }

  private static byte[] read(Path file) {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new UncheckedIOException(file + " cannot be read", e);
    }
  }
}
