package io.quorate.cli.init;

import io.quorate.cli.client.CliException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The CAs in the folder {@code ca}, as they are after a run. Its files record the progress of a
 * change of CA: {@code next.*} exist from the first step to the second, and {@code previous.*} from
 * the second to the third. Every step can be repeated, also after an interruption.
 *
 * @param issuer signs new certificates
 * @param next trusted, but not yet in use
 * @param previous trusted, but no longer in use
 * @param retired removed by this run
 */
record CaFolder(
    CertificateAuthority issuer,
    Optional<CertificateAuthority> next,
    Optional<CertificateAuthority> previous,
    Optional<CertificateAuthority> retired) {
  static final String NAME = "ca";

  private static final String NEXT = "next";
  private static final String PREVIOUS = "previous";
  private static final String RETIRED = "retired";
  private static final Optional<CertificateAuthority> NONE = Optional.empty();

  static CaFolder create(Path folder, PendingFiles pending) throws IOException {
    return new CaFolder(createCa(folder, CertificateAuthority.NAME, pending), NONE, NONE, NONE);
  }

  static CaFolder read(Path folder) throws IOException {
    Optional<CertificateAuthority> next = find(folder, NEXT);
    Optional<CertificateAuthority> previous = find(folder, PREVIOUS);
    if (next.isPresent() && previous.isPresent()) {
      // The second step was interrupted, possibly between authority.key and authority.crt.
      return new CaFolder(next.get(), next, previous, NONE);
    }
    return new CaFolder(CertificateAuthority.read(folder), next, previous, NONE);
  }

  CaFolder rotate(RotationStep step, Path folder, PendingFiles pending) throws IOException {
    return switch (step) {
      case TRUST -> trustNext(folder, pending);
      case ISSUE -> issueFromNext(folder, pending);
      case RETIRE -> retirePrevious(folder, pending);
    };
  }

  private CaFolder trustNext(Path folder, PendingFiles pending) throws IOException {
    if (previous.isPresent()) {
      throw outOfOrder("the last change of CA is unfinished", "retire");
    }
    return next.isPresent()
        ? this
        : new CaFolder(issuer, Optional.of(createCa(folder, NEXT, pending)), NONE, NONE);
  }

  private CaFolder issueFromNext(Path folder, PendingFiles pending) throws IOException {
    if (next.isEmpty()) {
      if (previous.isEmpty()) {
        throw outOfOrder("there is no new CA", "trust");
      }
      return this;
    }
    if (previous.isEmpty()) {
      copy(folder, CertificateAuthority.NAME, PREVIOUS, pending);
    }
    copy(folder, NEXT, CertificateAuthority.NAME, pending);
    delete(folder, NEXT, pending);
    return new CaFolder(next.get(), NONE, Optional.of(previous.orElse(issuer)), NONE);
  }

  private CaFolder retirePrevious(Path folder, PendingFiles pending) throws IOException {
    if (next.isPresent()) {
      throw outOfOrder("the old CA is still in use", "issue");
    }
    if (previous.isEmpty()) {
      throw outOfOrder("no change of CA is in progress", "trust");
    }
    String serial = previous.get().certificate().getSerialNumber().toString(16);
    copy(folder, PREVIOUS, RETIRED + "/" + serial, pending);
    delete(folder, PREVIOUS, pending);
    return new CaFolder(issuer, NONE, NONE, previous);
  }

  /** Returns the trusted CAs that have issued certificates, the older first. */
  List<CertificateAuthority> signers() {
    return Stream.concat(previous.stream(), Stream.of(issuer)).toList();
  }

  /** Returns the signers and all retired CAs, because open connections outlast their CA. */
  List<CertificateAuthority> crlIssuers(Path folder) throws IOException {
    var all = new ArrayList<>(signers());
    retired.ifPresent(all::add);
    Path archive = folder.resolve(RETIRED);
    if (Files.exists(archive)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(archive, "[!.]*.crt")) {
        for (Path file : files) {
          String name = String.valueOf(file.getFileName()).replace(".crt", "");
          all.add(CertificateAuthority.read(archive, name));
        }
      }
    }
    return all;
  }

  List<X509Certificate> trusted() {
    return Stream.concat(signers().stream(), next.stream())
        .map(CertificateAuthority::certificate)
        .toList();
  }

  boolean isChanging() {
    return next.isPresent() || previous.isPresent() || retired.isPresent();
  }

  private static CliException outOfOrder(String problem, String step) {
    return CliException.failed(
        "%s; first run --rotate-ca %s, and deploy all folders".formatted(problem, step));
  }

  private static CertificateAuthority createCa(Path folder, String name, PendingFiles pending)
      throws IOException {
    CertificateAuthority ca = CertificateAuthority.create();
    pending.addCredentials(folder, name, ca.credentials());
    return ca;
  }

  private static Optional<CertificateAuthority> find(Path folder, String name) throws IOException {
    return Files.exists(folder.resolve(name + ".crt"))
        ? Optional.of(CertificateAuthority.read(folder, name))
        : NONE;
  }

  private static void copy(Path folder, String from, String to, PendingFiles pending)
      throws IOException {
    for (String extension : List.of(".key", ".crt")) {
      pending.add(
          folder.resolve(to + extension), Files.readAllBytes(folder.resolve(from + extension)));
    }
  }

  private static void delete(Path folder, String name, PendingFiles pending) {
    pending.delete(folder.resolve(name + ".crt"));
    pending.delete(folder.resolve(name + ".key"));
  }
}
