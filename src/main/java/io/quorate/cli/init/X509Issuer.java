package io.quorate.cli.init;

import io.quorate.security.tls.CertificateChainAndKey;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECKey;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.CRLNumber;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CRLConverter;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.BigIntegers;
import org.bouncycastle.util.IPAddress;

/**
 * Issues certificates with new P-256 keys, and CRLs (RFC 5280). Bouncy Castle encodes them; the
 * JVM's providers generate the keys and sign.
 */
final class X509Issuer {
  /** A verifier's clock may be behind this one. */
  private static final Duration BACKDATING = Duration.ofHours(2);

  private static final BigInteger MAX_SERIAL_NUMBER =
      BigInteger.TWO.pow(64).subtract(BigInteger.ONE);
  private static final SecureRandom RANDOM = new SecureRandom();

  private X509Issuer() {}

  static boolean isIpAddress(String host) {
    return IPAddress.isValid(host);
  }

  /** Creates a self-signed CA. */
  static CertificateChainAndKey ca(String name, int days) throws IOException {
    try {
      KeyPair keys = generateKeys();
      var usage = new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign);
      X509v3CertificateBuilder certificate =
          newCertificate(subject(name), name, keys.getPublic(), days)
              .addExtension(Extension.keyUsage, true, usage)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
      return sign(certificate, keys, keys.getPrivate());
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException("cannot create the CA: " + e.getMessage(), e);
    }
  }

  /**
   * Issues a certificate for a TLS client.
   *
   * @param hosts the names under which it is also valid for a TLS server; may be empty
   */
  static CertificateChainAndKey leaf(
      CertificateAuthority ca, String name, List<String> hosts, int days) throws IOException {
    try {
      KeyPair keys = generateKeys();
      X509v3CertificateBuilder certificate =
          newCertificate(ca.certificate().getSubjectX500Principal(), name, keys.getPublic(), days);
      KeyPurposeId[] purposes = {KeyPurposeId.id_kp_clientAuth};
      if (!hosts.isEmpty()) {
        purposes =
            new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        certificate.addExtension(Extension.subjectAlternativeName, false, alternativeNames(hosts));
      }
      certificate
          .addExtension(Extension.authorityKeyIdentifier, false, keyIdentifier(ca.certificate()))
          .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
      return sign(certificate, keys, ca.credentials().key());
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException("cannot create the certificate: " + e.getMessage(), e);
    }
  }

  /**
   * Issues a CRL that lasts as long as the CA.
   *
   * @param revoked the times of revocation by serial number. Entries are never removed, so their
   *     count serves as the CRL number.
   */
  static X509CRL crl(CertificateAuthority ca, Map<BigInteger, Instant> revoked) throws IOException {
    try {
      var crl =
          new JcaX509v2CRLBuilder(
              ca.certificate().getSubjectX500Principal(),
              Date.from(Instant.now().minus(BACKDATING)));
      crl.setNextUpdate(ca.certificate().getNotAfter());
      revoked.forEach(
          (serial, time) -> crl.addCRLEntry(serial, Date.from(time), CRLReason.unspecified));
      crl.addExtension(Extension.authorityKeyIdentifier, false, keyIdentifier(ca.certificate()));
      crl.addExtension(
          Extension.cRLNumber, false, new CRLNumber(BigInteger.valueOf(revoked.size())));
      return new JcaX509CRLConverter().getCRL(crl.build(signer(ca.credentials().key(), "SHA256")));
    } catch (GeneralSecurityException | OperatorCreationException e) {
      throw new IOException("cannot sign the CRL: " + e.getMessage(), e);
    }
  }

  private static KeyPair generateKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private static X500Principal subject(String name) {
    return new X500Principal("CN=" + name);
  }

  private static X509v3CertificateBuilder newCertificate(
      X500Principal issuer, String name, PublicKey key, int days)
      throws IOException, GeneralSecurityException {
    Instant start = Instant.now().minus(BACKDATING);
    return new JcaX509v3CertificateBuilder(
            issuer,
            BigIntegers.createRandomInRange(BigInteger.ONE, MAX_SERIAL_NUMBER, RANDOM),
            Date.from(start),
            Date.from(start.plus(Duration.ofDays(days))),
            subject(name),
            key)
        .addExtension(
            Extension.subjectKeyIdentifier,
            false,
            new JcaX509ExtensionUtils().createSubjectKeyIdentifier(key));
  }

  private static GeneralNames alternativeNames(List<String> hosts) {
    return new GeneralNames(
        hosts.stream()
            .map(
                host ->
                    new GeneralName(
                        isIpAddress(host) ? GeneralName.iPAddress : GeneralName.dNSName, host))
            .toArray(GeneralName[]::new));
  }

  /** Verifiers match it with the CA's own identifier, which need not be a hash of the key. */
  private static AuthorityKeyIdentifier keyIdentifier(X509Certificate ca)
      throws IOException, GeneralSecurityException {
    byte[] extension = ca.getExtensionValue(Extension.subjectKeyIdentifier.getId());
    if (extension == null) {
      return new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(ca.getPublicKey());
    }
    return new AuthorityKeyIdentifier(
        SubjectKeyIdentifier.getInstance(JcaX509ExtensionUtils.parseExtensionValue(extension))
            .getKeyIdentifier());
  }

  private static CertificateChainAndKey sign(
      X509v3CertificateBuilder certificate, KeyPair subjectKeys, PrivateKey issuerKey)
      throws GeneralSecurityException, OperatorCreationException {
    X509Certificate signed =
        new JcaX509CertificateConverter()
            .getCertificate(certificate.build(signer(issuerKey, "SHA384")));
    return new CertificateChainAndKey(subjectKeys.getPrivate(), List.of(signed));
  }

  /** A user's own CA need not have an EC key. */
  private static ContentSigner signer(PrivateKey key, String digest)
      throws OperatorCreationException {
    String algorithm =
        key instanceof EdECKey edwards
            ? edwards.getParams().getName()
            : switch (key.getAlgorithm()) {
              case "EC" -> digest + "withECDSA";
              case "RSA" -> digest + "withRSA";
              default ->
                  throw new OperatorCreationException("use a CA with an EC, RSA or EdDSA key");
            };
    return new JcaContentSignerBuilder(algorithm).build(key);
  }
}
