package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.zookeeper.RawClient.Body;
import io.quorate.protocol.zookeeper.RawClient.Frame;
import io.quorate.testing.Waits;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests that send raw ZooKeeper frames to a fresh in-process member. */
abstract class RawClientTestBase {
  static final byte[] NO_SECRET = new byte[16];
  static final byte[] OPEN_ACL =
      new Body().int32(1).int32(31).string("world").string("anyone").bytes();

  ZooKeeperPortRig rig;

  @BeforeEach
  void start() {
    rig = ZooKeeperPortRig.start();
    rig.member.pauseClock();
  }

  @AfterEach
  void stop() throws Exception {
    rig.close();
  }

  RawClient connect() throws IOException {
    var client = new RawClient(rig.zooKeeperPort.port());
    client.setReadTimeout(Waits.TIMEOUT_MS);
    return client;
  }

  RawClient openSession() throws IOException {
    RawClient client = connect();
    assertThat(client.handshake(0, 20_000, 0, NO_SECRET)).isNotNull();
    return client;
  }

  static Frame roundTrip(RawClient client, int op, byte[] body) throws IOException {
    client.request(1, op, body);
    return Objects.requireNonNull(client.readFrame());
  }

  static byte[] createRequest(String path, byte[] data) {
    return new Body().string(path).buffer(data).raw(OPEN_ACL).int32(0).bytes();
  }
}
