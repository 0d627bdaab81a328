package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.GrpcEtcdCluster;
import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509KeyManager;

/**
 * Connects to etcd by gRPC. TLS uses the files that the operator named; without them, this member's
 * own CAs and certificate; and without those, the JDK's CAs.
 */
public final class GrpcConnector implements EtcdConnector {
  private static final int MAX_FILE_BYTES = 1 << 20;

  private final Optional<ReloadingCredentials> credentials;

  public GrpcConnector(Optional<ReloadingCredentials> credentials) {
    this.credentials = credentials;
  }

  @Override
  public EtcdCluster open(Migration.Source source, TlsPaths tls, long clusterId)
      throws IOException {
    try {
      Optional<TrustManager> trust =
          tls.cacert().isEmpty()
              ? credentials.map(ReloadingCredentials::trustManager)
              : Optional.of(trustManager(tls.cacert()));
      Optional<X509KeyManager> identity =
          tls.cert().isEmpty()
              ? credentials.map(ReloadingCredentials::keyManager)
              : Optional.of(keyManager(tls));
      return new GrpcEtcdCluster(
          new GrpcEtcdCluster.Options(
              clusterId, source.user(), source.password(), trust, identity));
    } catch (IOException | GeneralSecurityException | InvalidPathException e) {
      throw new IOException(
          "cannot use \"cacert\", \"cert\" or \"key\", which must be PEM files on every member: "
              + e.getMessage(),
          e);
    }
  }

  private static TrustManager trustManager(String path)
      throws IOException, GeneralSecurityException {
    KeyStore store = emptyStore();
    for (X509Certificate certificate : Pem.certificates(read(path))) {
      store.setCertificateEntry("ca" + store.size(), certificate);
    }
    if (store.size() == 0) {
      throw new IOException(path + " has no certificate");
    }
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return factory.getTrustManagers()[0];
  }

  private static X509KeyManager keyManager(TlsPaths tls)
      throws IOException, GeneralSecurityException {
    var certificates = Pem.certificates(read(tls.cert()));
    if (certificates.isEmpty()) {
      throw new IOException(tls.cert() + " has no certificate");
    }
    CertificateChainAndKey pair =
        CertificateChainAndKey.find(certificates, read(tls.key()))
            .orElseThrow(() -> new IOException(tls.key() + " is not the key of " + tls.cert()));
    KeyStore store = emptyStore();
    var noPassword = new char[0];
    store.setKeyEntry("client", pair.key(), noPassword, pair.chain().toArray(Certificate[]::new));
    var factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    factory.init(store, noPassword);
    return (X509KeyManager) factory.getKeyManagers()[0];
  }

  private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    return store;
  }

  private static byte[] read(String path) throws IOException {
    Path file = Path.of(path);
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IOException(path + " is not a readable file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(MAX_FILE_BYTES);
    }
  }
}
