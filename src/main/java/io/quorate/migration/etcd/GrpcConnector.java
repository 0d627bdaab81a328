package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.protocol.etcd.client.GrpcEtcdCluster;
import io.quorate.security.tls.ReloadingCredentials;
import io.quorate.security.tls.SourceTls;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.util.Optional;

/** Connects to etcd by gRPC. */
public final class GrpcConnector implements EtcdConnector {
  private final Optional<ReloadingCredentials> credentials;
  private final boolean presentsCertificate;

  public GrpcConnector(Optional<ReloadingCredentials> credentials) {
    this(credentials, true);
  }

  private GrpcConnector(Optional<ReloadingCredentials> credentials, boolean presentsCertificate) {
    this.credentials = credentials;
    this.presentsCertificate = presentsCertificate;
  }

  /** Returns a connector that presents neither a named certificate nor the member's own. */
  public GrpcConnector withoutCertificate() {
    return new GrpcConnector(credentials, false);
  }

  @Override
  public EtcdCluster open(Migration.Source source, TlsPaths tls, long clusterId)
      throws IOException {
    try {
      Optional<SourceTls> sourceTls = source.tls() ? Optional.of(loadTls(tls)) : Optional.empty();
      return new GrpcEtcdCluster(
          new GrpcEtcdCluster.Options(clusterId, source.user(), source.password(), sourceTls));
    } catch (IOException | InvalidPathException e) {
      throw new IOException(
          "cannot use \"cacert\", \"cert\" or \"key\", which must be PEM files on every member: "
              + e.getMessage(),
          e);
    }
  }

  private SourceTls loadTls(TlsPaths tls) throws IOException {
    return presentsCertificate
        ? SourceTls.withFiles(credentials, tls.cacert(), tls.cert(), tls.key())
        : SourceTls.withoutCertificate(credentials, tls.cacert());
  }
}
