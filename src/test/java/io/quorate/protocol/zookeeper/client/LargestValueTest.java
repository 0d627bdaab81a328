package io.quorate.protocol.zookeeper.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.zookeeper.ZooKeeperPortRig;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;

class LargestValueTest {
  /** If the value were sent, ZooKeeper's Java client would disconnect and retry forever. */
  @Test
  void valueOverClientBufferLimitFailsWithMarshallingError() throws Exception {
    try (ZooKeeperPortRig rig = ZooKeeperPortRig.start()) {
      put(rig, "/largest", 1_048_487);
      put(rig, "/larger", 1_048_488);
      ZooKeeper zk = rig.client();

      assertThat(zk.getData("/largest", false, null)).hasSize(1_048_487);
      assertThatThrownBy(() -> zk.getData("/larger", false, null))
          .isInstanceOf(KeeperException.MarshallingErrorException.class);
      assertThat(zk.exists("/larger", false).getDataLength()).isEqualTo(1_048_488);
    }
  }

  /** Writes the value as the HTTP API does, which allows larger requests. */
  private static void put(ZooKeeperPortRig rig, String path, int bytes) {
    rig.member.submit(
        new Command.Put(
            ZPath.of(path),
            Bytes.wrap(new byte[bytes]),
            null,
            Precondition.NONE,
            Acl.OPEN,
            Lifetime.PERSISTENT,
            Command.Parents.REQUIRED));
  }
}
