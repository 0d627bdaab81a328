package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.GrpcEtcdCluster;
import io.quorate.security.tls.CertificateChainAndKey;
import io.quorate.security.tls.Pem;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.security.tls.TlsManagers;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Optional;
import javax.net.ssl.TrustManager;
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
              : Optional.of(TlsManagers.trustManager(Pem.certificates(read(tls.cacert()))));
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

  private static X509KeyManager keyManager(TlsPaths tls)
      throws IOException, GeneralSecurityException {
    var certificates = Pem.certificates(read(tls.cert()));
    if (certificates.isEmpty()) {
      throw new IOException(tls.cert() + " has no certificate");
    }
    CertificateChainAndKey pair =
        CertificateChainAndKey.find(certificates, read(tls.key()))
            .orElseThrow(() -> new IOException(tls.key() + " is not the key of " + tls.cert()));
    return TlsManagers.keyManager(pair, "client");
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
