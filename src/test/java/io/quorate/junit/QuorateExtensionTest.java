package io.quorate.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.member.EmbeddedMember;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.RegisterExtension;

@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@ExtendWith(QuorateExtensionTest.OuterExtension.class)
class QuorateExtensionTest {
  @RegisterExtension static final QuorateExtension SHARED = new QuorateExtension();
  @RegisterExtension final QuorateExtension perTest = new QuorateExtension();
  private static QuorateExtension firstTestsExtension = SHARED;

  /** Ends after the {@link QuorateExtension}, as Spring's extension does. */
  static final class OuterExtension implements AfterAllCallback {
    @Override
    public void afterAll(ExtensionContext context) throws Exception {
      assertThat(exists(SHARED.connectString())).isTrue();
    }
  }

  static ZooKeeper connect(String connectString) throws Exception {
    var connected = new CountDownLatch(1);
    var client =
        new ZooKeeper(
            connectString,
            40_000,
            event -> {
              if (event.getState() == Watcher.Event.KeeperState.SyncConnected) {
                connected.countDown();
              }
            });
    assertThat(connected.await(60, TimeUnit.SECONDS)).isTrue();
    return client;
  }

  private static void create(String connectString) throws Exception {
    try (ZooKeeper client = connect(connectString)) {
      byte[] data = "1".getBytes(StandardCharsets.UTF_8);
      client.create("/a", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
    }
  }

  private static boolean exists(String connectString) throws Exception {
    try (ZooKeeper client = connect(connectString)) {
      return client.exists("/a", false) != null;
    }
  }

  @Test
  @Order(1)
  void clientWritesToBothMembers() throws Exception {
    create(SHARED.connectString());
    create(perTest.connectString());
    firstTestsExtension = perTest;
  }

  @Test
  @Order(2)
  void staticMemberKeepsDataAndPerTestMemberIsFresh() throws Exception {
    assertThat(exists(SHARED.connectString())).isTrue();
    assertThat(exists(perTest.connectString())).isFalse();
    assertThatThrownBy(firstTestsExtension::member).hasMessageContaining("no member is running");
  }

  @Nested
  class NestedClass {
    @Test
    void staticMemberIsShared() throws Exception {
      assertThat(exists(SHARED.connectString())).isTrue();
    }
  }

  @AfterAll
  static void staticMemberIsStillRunning() throws Exception {
    assertThat(exists(SHARED.connectString())).isTrue();
  }
}

/** Registers the extension by annotation, so that tests receive the member as a parameter. */
@ExtendWith(QuorateExtension.class)
class QuorateParameterTest {

  @Test
  void memberIsInjectedAsParameter(EmbeddedMember member) throws Exception {
    try (ZooKeeper client = QuorateExtensionTest.connect(member.connectString())) {
      assertThat(client.getChildren("/", false)).containsExactly("zookeeper");
    }
  }
}
