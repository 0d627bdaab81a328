package io.quorate.protocol.zookeeper.client;

import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.zookeeper.ZooKeeperPortRig;
import io.quorate.testing.Waits;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;

/** Tests sessions with ZooKeeper's Java client. */
class JavaSessionsTest extends JavaClientTestBase {

  @Test
  void closingSessionDeletesItsEphemerals() throws Exception {
    ZooKeeper other = ZooKeeperPortRig.connect(rig.address(), 20_000);
    other.create("/e1", null, OPEN_ACL_UNSAFE, EPHEMERAL);
    other.create("/e2", null, OPEN_ACL_UNSAFE, EPHEMERAL);
    assertThat(other.getEphemerals()).containsExactlyInAnyOrder("/e1", "/e2");
    assertThat(other.getEphemerals("/e2")).containsExactly("/e2");
    ZooKeeperPortRig.sync(zk); // the other client may have written through another member
    assertThat(zk.exists("/e1", false).getEphemeralOwner()).isEqualTo(other.getSessionId());

    other.close();

    ZooKeeperPortRig.sync(zk);
    assertThat(zk.exists("/e1", false)).isNull();
    assertThat(zk.exists("/e2", false)).isNull();
  }

  @Test
  void sessionWithoutHeartbeatsExpires() throws Exception {
    ZooKeeper other = ZooKeeperPortRig.connect(rig.address(), rig.minTimeoutMs() + 2_000);
    other.create("/e", null, OPEN_ACL_UNSAFE, EPHEMERAL);
    var events = new Events();
    ZooKeeperPortRig.sync(zk);
    zk.exists("/e", events);
    assertThat(other.getSessionTimeout()).isEqualTo(rig.minTimeoutMs() + 2_000);

    // ZooKeeper's own test hook for stopping a client's heartbeats.
    other.getTestable().injectSessionExpiration();
    other.close(100);
    rig.elapse(Duration.ofMillis(other.getSessionTimeout()));

    assertThat(events.next()).isEqualTo("NodeDeleted /e");
  }

  @Test
  void sessionTimeoutIsClampedToLimits() throws Exception {
    // The client's connect timeout is the session timeout divided by the number of addresses.
    ZooKeeper shortest = ZooKeeperPortRig.connect(rig.address(), rig.minTimeoutMs() - 100);
    ZooKeeper longest = ZooKeeperPortRig.connect(rig.address(), 1_000_000);

    assertThat(shortest.getSessionTimeout()).isEqualTo(rig.minTimeoutMs());
    assertThat(longest.getSessionTimeout()).isEqualTo(rig.maxTimeoutMs());
    shortest.close();
    longest.close();
  }

  @Test
  void sessionAndWatchesSurviveReconnect() throws Exception {
    create("/w");
    zk.create("/e", null, OPEN_ACL_UNSAFE, EPHEMERAL);
    var data = new Events();
    var exists = new Events();
    var children = new Events();
    zk.getData("/w", data, null);
    zk.exists("/new", exists);
    zk.getChildren("/w", children);
    ZooKeeper other = rig.client();
    rig.dropConnection(zk);

    other.setData("/w", null, -1);
    other.create("/new", null, OPEN_ACL_UNSAFE, PERSISTENT);

    assertThat(data.next()).isEqualTo("NodeDataChanged /w");
    assertThat(exists.next()).isEqualTo("NodeCreated /new");
    assertThat(children.isEmpty()).isTrue();
    assertThat(zk.exists("/e", false).getEphemeralOwner()).isEqualTo(zk.getSessionId());
  }

  @Test
  void wrongSessionPasswordIsRejectedWithoutAffectingOwner() throws Exception {
    zk.create("/e", null, OPEN_ACL_UNSAFE, EPHEMERAL);
    var expired = new CountDownLatch(1);
    var stateChanges = new AtomicInteger();
    zk.register(
        event -> {
          if (event.getType() == EventType.None) {
            stateChanges.incrementAndGet();
          }
        });
    var impostor =
        new ZooKeeper(
            rig.address(),
            20_000,
            event -> {
              if (event.getState() == KeeperState.Expired) {
                expired.countDown();
              }
            },
            zk.getSessionId(),
            new byte[16]);

    assertThat(expired.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(zk.exists("/e", false)).isNotNull();
    assertThat(stateChanges.get()).isZero();
    impostor.close();
  }
}
