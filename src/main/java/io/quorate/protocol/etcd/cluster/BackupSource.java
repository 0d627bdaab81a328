package io.quorate.protocol.etcd.cluster;

import io.quorate.state.tree.Identity;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** Creates a backup of the cluster's data for the {@code Snapshot} RPC. */
@FunctionalInterface
public interface BackupSource {
  /** The content of a backup and its size, which is known in advance. */
  record BackupStream(InputStream content, long sizeBytes) {}

  /**
   * Creates the backup. May block for seconds.
   *
   * @throws io.quorate.protocol.etcd.rpc.EtcdException if {@code reader} may not read its content
   */
  BackupStream open(List<Identity> reader) throws IOException;
}
