package io.quorate.cli.init;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The CRLs of a cluster directory, one for each of its CAs. They unite the entries of all copies,
 * so that restoring an older {@code ca} folder readmits no certificate.
 */
final class RevocationLists {
  static final String FILE = CertificateAuthority.NAME + ".crl";

  private final List<CertificateAuthority> cas;
  private final Set<X509CRL> found = new LinkedHashSet<>();
  private final List<X509CRL> own = new ArrayList<>();

  /**
   * @param folders those of the CA and the members
   * @param revoked the certificates to add
   * @param isRequired false to create no CRL where none exists, as the members may be too old
   */
  RevocationLists(
      List<CertificateAuthority> cas,
      List<Path> folders,
      Collection<X509Certificate> revoked,
      boolean isRequired)
      throws IOException {
    this.cas = cas;
    for (Path folder : folders) {
      found.addAll(PemBundles.crls(folder.resolve(FILE)));
    }
    if (isRequired || !found.isEmpty()) {
      for (CertificateAuthority ca : cas) {
        own.add(unite(ca, revoked));
      }
    }
  }

  private X509CRL unite(CertificateAuthority ca, Collection<X509Certificate> revoked)
      throws IOException {
    List<X509CRL> copies = found.stream().filter(ca::hasSigned).toList();
    var entries = new TreeMap<BigInteger, Instant>();
    revoked.stream()
        .filter(ca::hasIssued)
        .forEach(certificate -> entries.put(certificate.getSerialNumber(), Instant.now()));
    copies.forEach(crl -> entries.putAll(entries(crl)));
    Optional<X509CRL> complete =
        copies.stream().filter(crl -> entries(crl).size() == entries.size()).findFirst();
    return complete.isPresent() ? complete.get() : X509Issuer.crl(ca, entries);
  }

  private static Map<BigInteger, Instant> entries(X509CRL crl) {
    var entries = new TreeMap<BigInteger, Instant>();
    if (crl.getRevokedCertificates() != null) {
      for (var entry : crl.getRevokedCertificates()) {
        entries.put(entry.getSerialNumber(), entry.getRevocationDate().toInstant());
      }
    }
    return entries;
  }

  boolean exist() {
    return !own.isEmpty();
  }

  boolean isRevoked(X509Certificate certificate) {
    return own.stream().anyMatch(crl -> crl.isRevoked(certificate));
  }

  /**
   * Updates a folder's file, and keeps the CRLs of other CAs in it.
   *
   * @param inherits whether it also gets those of all other folders
   */
  void update(Path folder, boolean inherits, PendingFiles pending) throws IOException {
    Path file = folder.resolve(FILE);
    var current = new LinkedHashSet<>(PemBundles.crls(file));
    var updated = new LinkedHashSet<>(own);
    (inherits ? found : current).stream().filter(this::isForeign).forEach(updated::add);
    if (!updated.equals(current)) {
      pending.add(file, PemBundles.formatCrls(updated));
    }
  }

  private boolean isForeign(X509CRL crl) {
    return cas.stream().noneMatch(ca -> ca.hasSigned(crl));
  }
}
