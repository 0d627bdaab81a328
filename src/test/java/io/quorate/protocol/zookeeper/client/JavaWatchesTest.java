package io.quorate.protocol.zookeeper.client;

import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.CREATOR_ALL_ACL;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.zookeeper.ZooKeeperPortRig;
import io.quorate.testing.Waits;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.AsyncCallback;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Watcher.WatcherType;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;

/** Tests watches with ZooKeeper's Java client. */
class JavaWatchesTest extends JavaClientTestBase {

  @Test
  void dataWatchFiresOnce() throws Exception {
    create("/w");
    var events = new Events();
    zk.getData("/w", events, null);

    zk.setData("/w", null, -1);
    zk.setData("/w", null, -1);
    zk.delete("/w", -1);

    assertThat(events.next()).isEqualTo("NodeDataChanged /w");
    assertThat(events.isEmpty()).isTrue();
  }

  @Test
  void existsWatchFiresOnCreation() throws Exception {
    var events = new Events();
    assertThat(zk.exists("/w", events)).isNull();

    create("/w");

    assertThat(events.next()).isEqualTo("NodeCreated /w");
  }

  @Test
  void deletionFiresDataAndChildWatchOnceEach() throws Exception {
    create("/w");
    var data = new Events();
    var children = new Events();
    zk.getData("/w", data, null);
    zk.getChildren("/w", children);

    zk.delete("/w", -1);
    create("/w");

    assertThat(data.next()).isEqualTo("NodeDeleted /w");
    assertThat(children.next()).isEqualTo("NodeDeleted /w");
    assertThat(data.isEmpty() && children.isEmpty()).isTrue();
  }

  @Test
  void childWatchFiresOnCreateAndDelete() throws Exception {
    create("/w");
    var events = new Events();
    zk.getChildren("/w", events);
    create("/w/c");
    assertThat(events.next()).isEqualTo("NodeChildrenChanged /w");

    zk.getChildren("/w", events, new Stat());
    zk.setData("/w/c", null, -1);
    zk.delete("/w/c", -1);

    assertThat(events.next()).isEqualTo("NodeChildrenChanged /w");
    assertThat(events.isEmpty()).isTrue();
  }

  @Test
  void eventPrecedesReplyToTriggeringWrite() throws Exception {
    create("/w");
    for (int i = 0; i < 200; i++) {
      List<String> order = new CopyOnWriteArrayList<>();
      var done = new CountDownLatch(2);
      zk.exists("/w", event -> recordCallback(order, "event", done));
      zk.setData("/w", null, -1, (rc, p, c, s) -> recordCallback(order, "reply", done), null);
      assertThat(done.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(order).containsExactly("event", "reply");
    }
  }

  @Test
  void eventPrecedesAnyReadOfNewState() throws Exception {
    ZooKeeper other = rig.client();
    create("/w");
    ZooKeeperPortRig.sync(other);
    for (int i = 0; i < 100; i++) {
      var eventCount = new AtomicInteger();
      int initialVersion = zk.exists("/w", event -> eventCount.incrementAndGet()).getVersion();
      var readsAheadOfEvent = new AtomicInteger();
      var done = new CountDownLatch(20);
      AsyncCallback.StatCallback check =
          (rc, path, ctx, stat) -> {
            if (stat.getVersion() > initialVersion && eventCount.get() == 0) {
              readsAheadOfEvent.incrementAndGet();
            }
            done.countDown();
          };
      other.setData("/w", null, -1, (rc, p, c, s) -> {}, null);
      for (int j = 0; j < 20; j++) {
        zk.exists("/w", false, check, null);
      }
      assertThat(done.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
      other.sync("/w", (rc, p, c) -> {}, null);
      other.exists("/w", false);
      assertThat(readsAheadOfEvent.get()).isZero();
    }
  }

  @Test
  void persistentWatchFiresRepeatedly() throws Exception {
    create("/w");
    var events = new Events();
    zk.addWatch("/w", events, AddWatchMode.PERSISTENT);

    zk.setData("/w", null, -1);
    create("/w/c");
    zk.setData("/w", null, -1);
    zk.delete("/w/c", -1);
    zk.delete("/w", -1);

    assertThat(List.of(events.next(), events.next(), events.next(), events.next(), events.next()))
        .containsExactly(
            "NodeDataChanged /w",
            "NodeChildrenChanged /w",
            "NodeDataChanged /w",
            "NodeChildrenChanged /w",
            "NodeDeleted /w");
  }

  @Test
  void recursiveWatchReportsDescendantsButNoChildrenChanged() throws Exception {
    create("/w");
    var events = new Events();
    zk.addWatch("/w", events, AddWatchMode.PERSISTENT_RECURSIVE);
    zk.addWatch("/", new Events(), AddWatchMode.PERSISTENT_RECURSIVE);

    create("/w/a");
    create("/w/a/b");
    zk.setData("/w/a/b", null, -1);
    zk.delete("/w/a/b", -1);
    create("/x");
    zk.setData("/w", null, -1);

    assertThat(List.of(events.next(), events.next(), events.next(), events.next(), events.next()))
        .containsExactly(
            "NodeCreated /w/a",
            "NodeCreated /w/a/b",
            "NodeDataChanged /w/a/b",
            "NodeDeleted /w/a/b",
            "NodeDataChanged /w");
    assertThat(events.isEmpty()).isTrue();
  }

  @Test
  void watchesAreRemoved() throws Exception {
    create("/w");
    var data = new Events();
    var persistent = new Events();
    zk.getData("/w", data, null);
    zk.addWatch("/w", persistent, AddWatchMode.PERSISTENT);
    zk.removeWatches("/w", data, WatcherType.Data, false);
    assertThat(data.next()).isEqualTo("DataWatchRemoved /w");
    assertFailsWith(Code.NOWATCHER, () -> zk.removeWatches("/w", data, WatcherType.Data, false));
    assertFailsWith(Code.NOWATCHER, () -> zk.removeAllWatches("/other", WatcherType.Any, false));

    zk.setData("/w", null, -1);

    assertThat(persistent.next()).isEqualTo("NodeDataChanged /w");
    assertThat(data.isEmpty()).isTrue();
  }

  @Test
  void watcherWithoutReadPermissionGetsNoEvent() throws Exception {
    ZooKeeper owner = rig.client();
    owner.addAuthInfo("digest", bytes("owner:pw"));
    var events = new Events();
    zk.exists("/secret", events);
    var ownerEvents = new Events();
    owner.exists("/secret", ownerEvents);

    owner.create("/secret", null, CREATOR_ALL_ACL, PERSISTENT);
    create("/open");

    assertThat(ownerEvents.next()).isEqualTo("NodeCreated /secret");
    assertThat(events.isEmpty()).isTrue();
  }

  @Test
  void reconnectedClientReceivesMissedEvents() throws Exception {
    create("/w");
    create("/gone");
    var events = new Events();
    var gone = new Events();
    var recursive = new Events();
    zk.getData("/w", events, null);
    zk.getChildren("/gone", gone);
    zk.addWatch("/w", recursive, AddWatchMode.PERSISTENT_RECURSIVE);
    ZooKeeper other = rig.client();

    zk.setData("/gone", null, -1);
    rig.dropConnection(zk);
    other.setData("/w", null, -1);
    other.delete("/gone", -1);

    assertThat(events.next()).isEqualTo("NodeDataChanged /w");
    assertThat(gone.next()).isEqualTo("NodeDeleted /gone");
  }
}
