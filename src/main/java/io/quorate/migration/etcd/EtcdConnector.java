package io.quorate.migration.etcd;

import io.quorate.protocol.etcd.client.EtcdCluster;
import io.quorate.state.EtcdMigration.TlsPaths;
import io.quorate.state.Migration;
import java.io.IOException;

/** Creates the client of a source cluster. */
@FunctionalInterface
public interface EtcdConnector {
  /**
   * Returns a client that the caller closes.
   *
   * @param clusterId the ID that every response must carry; 0 for any
   * @throws IOException if a TLS file cannot be used
   */
  EtcdCluster open(Migration.Source source, TlsPaths tls, long clusterId) throws IOException;
}
