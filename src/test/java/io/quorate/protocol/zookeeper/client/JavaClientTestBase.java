package io.quorate.protocol.zookeeper.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.protocol.zookeeper.ClientRig;
import io.quorate.testing.Waits;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Base class for tests that use ZooKeeper's Java client against a {@link ClientRig}. */
abstract class JavaClientTestBase {
  ClientRig rig;
  ZooKeeper zk;

  @BeforeEach
  void start() throws Exception {
    rig = ClientRig.start();
    zk = rig.client();
  }

  @AfterEach
  void stop() throws Exception {
    rig.close();
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  void create(String path) throws Exception {
    zk.create(path, bytes(path), OPEN_ACL_UNSAFE, PERSISTENT);
  }

  /** A watcher that queues znode events for the test to wait on. */
  static final class Events implements Watcher {
    private final BlockingQueue<WatchedEvent> queue = new LinkedBlockingQueue<>();

    @Override
    public void process(WatchedEvent event) {
      if (event.getType() != EventType.None) {
        queue.add(event);
      }
    }

    String next() throws InterruptedException {
      WatchedEvent event = queue.poll(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS);
      return event == null ? "nothing" : event.getType() + " " + event.getPath();
    }

    boolean isEmpty() {
      return queue.isEmpty();
    }
  }

  static void assertFailsWith(
      Code code, org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(KeeperException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  static void recordCallback(List<String> order, String label, CountDownLatch done) {
    order.add(label);
    done.countDown();
  }
}
