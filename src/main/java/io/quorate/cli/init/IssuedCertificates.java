package io.quorate.cli.init;

import io.quorate.cli.client.CliException;
import io.quorate.security.tls.CommonName;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The certificates that {@code init} has issued, so that it can revoke those that a renewal has
 * overwritten. {@code ca/issued/FOLDER.crt} holds a folder's certificates, the latest last. {@code
 * ca/issued/ca.crt} holds the CAs whose certificates have all been recorded.
 */
final class IssuedCertificates {
  private static final String EXTENSION = ".crt";

  private final Path records;
  private final PendingFiles pending;
  private final Consumer<String> warnings;
  private final Map<String, List<X509Certificate>> byFolder = new TreeMap<>();
  private final Map<String, X509Certificate> current = new HashMap<>();

  IssuedCertificates(
      Path directory, Inventory inventory, PendingFiles pending, Consumer<String> warnings)
      throws IOException {
    this.pending = pending;
    this.warnings = warnings;
    records = directory.resolve(CaFolder.NAME).resolve("issued");
    if (Files.exists(records)) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(records, "[!.]*" + EXTENSION)) {
        for (Path file : files) {
          String name = String.valueOf(file.getFileName());
          of(name.substring(0, name.length() - EXTENSION.length()))
              .addAll(PemBundles.certificates(file));
        }
      }
    }
    for (MemberEntry member : inventory.members()) {
      readCurrent(member.folder(), directory.resolve(member.folder()).resolve("member.crt"));
    }
    for (String client : inventory.clients()) {
      readCurrent(client, directory.resolve(client).resolve("client.crt"));
    }
  }

  private void readCurrent(String folder, Path file) {
    try {
      for (X509Certificate certificate : PemBundles.certificates(file)) {
        if (certificate.getBasicConstraints() < 0) {
          current.putIfAbsent(folder, certificate);
          if (!of(folder).contains(certificate)) {
            of(folder).add(certificate);
          }
        }
      }
    } catch (IOException e) {
      warnings.accept(CliException.of(e).getMessage()); // a renewal must be able to replace it
    }
  }

  private List<X509Certificate> of(String folder) {
    return byFolder.computeIfAbsent(folder, key -> new ArrayList<>());
  }

  /** Returns the certificate in a folder, or else the last that was issued to it. */
  Optional<X509Certificate> latest(String folder) {
    return Optional.ofNullable(current.get(folder))
        .or(() -> of(folder).reversed().stream().findFirst());
  }

  Optional<Integer> validityDays(String folder) {
    return latest(folder)
        .map(
            certificate ->
                Duration.between(
                    certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant()))
        .map(validity -> validity.plusHours(12).toDays()) // earlier releases counted local days
        .map(days -> Math.clamp(days, 1, CertificateAuthority.MAX_VALIDITY_DAYS));
  }

  /** Records a certificate. Expired ones stay, because open connections outlast them. */
  void record(String folder, X509Certificate certificate) throws IOException {
    List<X509Certificate> certificates = of(folder);
    certificates.remove(certificate);
    certificates.add(certificate);
    pending.add(records.resolve(folder + EXTENSION), PemBundles.formatCertificates(certificates));
  }

  /**
   * Returns the certificates that an argument of {@code --revoke} stands for, at least one.
   *
   * @param name a folder, a common name or a certificate file
   */
  List<X509Certificate> select(String name, CaFolder cas, List<CertificateAuthority> crlIssuers)
      throws IOException {
    var selected = new ArrayList<X509Certificate>();
    byFolder.forEach(
        (folder, certificates) ->
            certificates.stream()
                .filter(each -> folder.equals(name) || commonName(each).equalsIgnoreCase(name))
                .forEach(selected::add));
    if (selected.isEmpty()) {
      if (!Files.exists(Path.of(name)) || Files.isDirectory(Path.of(name))) {
        throw CliException.failed(
            "no certificate of \"%s\" is recorded; --revoke takes a client's name, a member's folder or host, or a certificate file"
                .formatted(name));
      }
      selected.addAll(PemBundles.certificates(Path.of(name)));
    } else if (!cas.signers().stream()
        .allMatch(ca -> of(CaFolder.NAME).contains(ca.certificate()))) {
      warnings.accept(
          "an earlier version recorded no serial numbers, so any certificate of %s that it has replaced stays valid; pass that file to --revoke, or change the CA with --rotate-ca"
              .formatted(name));
    }
    selected.removeIf(certificate -> certificate.getBasicConstraints() >= 0);
    if (selected.isEmpty()) {
      throw CliException.failed(name + " is a CA; replace it with --rotate-ca");
    }
    selected.removeIf(each -> crlIssuers.stream().noneMatch(ca -> ca.hasIssued(each)));
    if (selected.isEmpty()) {
      throw CliException.failed(
          name + " has a certificate of another CA; revoke it in the directory of that CA");
    }
    return selected;
  }

  private static String commonName(X509Certificate certificate) {
    return CommonName.of(certificate.getSubjectX500Principal().getName()).orElse("");
  }
}
