package io.quorate.protocol.zookeeper.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.zookeeper.CreateMode.CONTAINER;
import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.CreateMode.PERSISTENT_SEQUENTIAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT_WITH_TTL;
import static org.apache.zookeeper.ZooDefs.Ids.CREATOR_ALL_ACL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;
import static org.apache.zookeeper.ZooDefs.Ids.READ_ACL_UNSAFE;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.zookeeper.ClientRig;
import io.quorate.testing.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Transaction;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs.Perms;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.apache.zookeeper.data.ClientInfo;
import org.apache.zookeeper.data.Id;
import org.apache.zookeeper.data.Stat;
import org.junit.jupiter.api.Test;

/** Tests ZooKeeper's unmodified Java client against the ZooKeeper port. */
class JavaClientTest extends JavaClientTestBase {
  // Nodes

  @Test
  void nodeIsCreatedReadSetAndDeleted() throws Exception {
    var created = new Stat();
    assertThat(zk.create("/a", bytes("one"), OPEN_ACL_UNSAFE, PERSISTENT, created)).isEqualTo("/a");

    var read = new Stat();
    assertThat(zk.getData("/a", false, read)).isEqualTo(bytes("one"));
    assertThat(read).isEqualTo(created);

    Stat set = zk.setData("/a", bytes("three"), 0);
    assertThat(set.getVersion()).isEqualTo(1);
    assertThat(set.getDataLength()).isEqualTo(5);
    assertThat(set.getMzxid()).isGreaterThan(set.getCzxid());

    zk.delete("/a", 1);
    assertThat(zk.exists("/a", false)).isNull();
  }

  @Test
  void nullDataIsNotEmptyData() throws Exception {
    zk.create("/null", null, OPEN_ACL_UNSAFE, PERSISTENT);
    zk.create("/empty", new byte[0], OPEN_ACL_UNSAFE, PERSISTENT);

    assertThat(zk.getData("/null", false, null)).isNull();
    assertThat(zk.getData("/empty", false, null)).isEmpty();
  }

  @Test
  void invalidOperationsReturnZooKeeperErrorCodes() throws Exception {
    create("/a");
    create("/a/b");
    zk.create("/e", null, OPEN_ACL_UNSAFE, EPHEMERAL);

    assertFailsWith(Code.NODEEXISTS, () -> create("/a"));
    assertFailsWith(Code.NONODE, () -> create("/none/b"));
    assertFailsWith(Code.NONODE, () -> zk.getData("/none", false, null));
    assertFailsWith(Code.NOCHILDRENFOREPHEMERALS, () -> create("/e/b"));
    assertFailsWith(Code.NOTEMPTY, () -> zk.delete("/a", -1));
    assertFailsWith(Code.BADVERSION, () -> zk.delete("/a", 7));
    assertFailsWith(Code.BADVERSION, () -> zk.setData("/a", null, 7));
    assertFailsWith(Code.BADARGUMENTS, () -> zk.delete("/zookeeper", -1));
    assertFailsWith(Code.INVALIDACL, () -> zk.create("/x", null, List.of(), PERSISTENT));
  }

  @Test
  void sequenceNumbersCountCreationsAndSurviveDeletions() throws Exception {
    create("/q");
    String first = zk.create("/q/n-", null, OPEN_ACL_UNSAFE, PERSISTENT_SEQUENTIAL);
    zk.delete(first, -1);
    assertFailsWith(
        Code.NODEEXISTS,
        () ->
            zk.multi(
                List.of(
                    Op.create("/q/n-", null, OPEN_ACL_UNSAFE, PERSISTENT_SEQUENTIAL),
                    Op.create("/q", null, OPEN_ACL_UNSAFE, PERSISTENT))));

    assertThat(first).isEqualTo("/q/n-0000000000");
    assertThat(zk.create("/q/", null, OPEN_ACL_UNSAFE, EPHEMERAL_SEQUENTIAL))
        .isEqualTo("/q/0000000001");
    assertThat(zk.create("/q/.", null, OPEN_ACL_UNSAFE, PERSISTENT_SEQUENTIAL))
        .isEqualTo("/q/.0000000002");
    Stat parent = zk.exists("/q", false);
    assertThat(parent.getCversion()).isEqualTo(2 * 3 - 2);
    assertThat(parent.getPzxid()).isEqualTo(zk.exists("/q/.0000000002", false).getCzxid());
  }

  @Test
  void childrenAreListedAndCounted() throws Exception {
    create("/p");
    for (String name : List.of("c", "a", "b")) {
      create("/p/" + name);
    }
    create("/p/a/x");

    var stat = new Stat();
    assertThat(zk.getChildren("/p", false)).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(zk.getChildren("/p", false, stat)).hasSize(3);
    assertThat(stat.getNumChildren()).isEqualTo(3);
    assertThat(zk.getAllChildrenNumber("/p")).isEqualTo(4);
    assertThat(zk.getAllChildrenNumber("/")).isEqualTo(3 + 5);
  }

  @Test
  void builtInZnodesExist() throws Exception {
    assertThat(zk.getChildren("/", false)).containsExactly("zookeeper");
    assertThat(zk.getChildren("/zookeeper", false)).containsExactlyInAnyOrder("config", "quota");
    assertThat(zk.getConfig(false, new Stat())).isEmpty();
  }

  // Multi

  @Test
  void multiAppliesAllOperationsUnderOneZxid() throws Exception {
    List<OpResult> results =
        zk.multi(
            List.of(
                Op.create("/m", bytes("1"), OPEN_ACL_UNSAFE, PERSISTENT),
                Op.setData("/m", bytes("2"), 0),
                Op.check("/m", 1),
                Op.create("/m/c", null, OPEN_ACL_UNSAFE, CONTAINER),
                Op.delete("/m/c", -1)));

    assertThat(results).hasSize(5);
    assertThat(((OpResult.CreateResult) results.get(0)).getPath()).isEqualTo("/m");
    assertThat(((OpResult.SetDataResult) results.get(1)).getStat().getVersion()).isEqualTo(1);
    assertThat(((OpResult.CreateResult) results.get(3)).getStat()).isNotNull();
    Stat stat = zk.exists("/m", false);
    assertThat(stat.getMzxid()).isEqualTo(stat.getCzxid()).isEqualTo(stat.getPzxid());
  }

  @Test
  void failedMultiHasOneErrorPerOperation() throws Exception {
    var done = new CompletableFuture<List<OpResult>>();
    var code = new AtomicInteger();
    zk.multi(
        List.of(
            Op.create("/m", null, OPEN_ACL_UNSAFE, PERSISTENT),
            Op.delete("/none", -1),
            Op.create("/n", null, OPEN_ACL_UNSAFE, PERSISTENT)),
        (rc, path, ctx, results) -> {
          code.set(rc);
          done.complete(results);
        },
        null);

    assertThat(done.get(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS))
        .extracting(result -> ((OpResult.ErrorResult) result).getErr())
        .containsExactly(0, Code.NONODE.intValue(), Code.RUNTIMEINCONSISTENCY.intValue());
    assertThat(code.get()).isEqualTo(Code.NONODE.intValue());
    assertThat(zk.exists("/m", false)).isNull();
  }

  @Test
  void multiReadReturnsIndependentResults() throws Exception {
    create("/a");
    create("/a/b");

    List<OpResult> results =
        zk.multi(List.of(Op.getData("/a"), Op.getData("/none"), Op.getChildren("/a")));

    assertThat(((OpResult.GetDataResult) results.get(0)).getData()).isEqualTo(bytes("/a"));
    assertThat(((OpResult.ErrorResult) results.get(1)).getErr()).isEqualTo(Code.NONODE.intValue());
    assertThat(((OpResult.GetChildrenResult) results.get(2)).getChildren()).containsExactly("b");
  }

  @Test
  void emptyTransactionSucceeds() throws Exception {
    Transaction empty = zk.transaction();

    assertThat(empty.commit()).isEmpty();
  }

  // Ordering

  @Test
  void pipelinedRequestsCompleteInOrder() throws Exception {
    create("/n");
    int count = 600;
    List<Integer> replyOrder = new CopyOnWriteArrayList<>();
    List<String> failures = new CopyOnWriteArrayList<>();
    var done = new CountDownLatch(2 * count);
    for (int i = 0; i < count; i++) {
      int number = i;
      zk.setData(
          "/n",
          bytes("" + number),
          -1,
          (rc, path, ctx, stat) -> {
            replyOrder.add(2 * number);
            if (rc != 0 || stat.getVersion() != number + 1) {
              failures.add("set " + number + " returned " + rc + " " + stat);
            }
            done.countDown();
          },
          null);
      zk.getData(
          "/n",
          false,
          (rc, path, ctx, data, stat) -> {
            replyOrder.add(2 * number + 1);
            if (rc != 0 || !new String(data, UTF_8).equals("" + number)) {
              failures.add("get " + number + " returned " + rc);
            }
            done.countDown();
          },
          null);
    }

    assertThat(done.await(30, TimeUnit.SECONDS)).isTrue();
    assertThat(failures).isEmpty();
    assertThat(replyOrder).isSorted();
  }

  @Test
  void syncCompletesInRequestOrder() throws Exception {
    create("/n");
    List<String> order = new CopyOnWriteArrayList<>();
    var done = new CountDownLatch(3);
    zk.setData("/n", bytes("1"), -1, (rc, p, c, s) -> recordCallback(order, "set", done), null);
    zk.sync("/n", (rc, p, c) -> recordCallback(order, "sync " + rc + " " + p, done), null);
    zk.getData(
        "/n",
        false,
        (rc, p, c, data, s) -> recordCallback(order, "get " + new String(data, UTF_8), done),
        null);

    assertThat(done.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertThat(order).containsExactly("set", "sync 0 /n", "get 1");
  }

  // Authentication and ACLs

  @Test
  void authSchemeExpandsToAuthenticatedIdentities() throws Exception {
    assertFailsWith(Code.INVALIDACL, () -> zk.create("/mine", null, CREATOR_ALL_ACL, PERSISTENT));
    zk.addAuthInfo("digest", bytes("me:pw"));
    zk.create("/mine", bytes("x"), CREATOR_ALL_ACL, PERSISTENT);
    ZooKeeper other = rig.client();

    assertFailsWith(Code.NOAUTH, () -> other.getData("/mine", false, null));
    assertFailsWith(Code.NOAUTH, () -> other.create("/mine/c", null, OPEN_ACL_UNSAFE, PERSISTENT));
    assertFailsWith(Code.NOAUTH, () -> other.getACL("/mine", new Stat()));
    assertThat(zk.getACL("/mine", new Stat()).get(0).getId().getScheme()).isEqualTo("digest");
    other.addAuthInfo("digest", bytes("super:secret"));
    assertThat(other.getData("/mine", false, null)).isEqualTo(bytes("x"));
  }

  @Test
  void duplicateAclEntriesAreRemoved() throws Exception {
    zk.addAuthInfo("digest", bytes("me:pw"));
    var duplicated = new ArrayList<ACL>(READ_ACL_UNSAFE);
    duplicated.addAll(CREATOR_ALL_ACL);
    duplicated.addAll(READ_ACL_UNSAFE);
    duplicated.addAll(CREATOR_ALL_ACL);

    zk.create("/twice", null, duplicated, PERSISTENT);

    assertThat(zk.getACL("/twice", new Stat())).hasSize(2);
  }

  @Test
  void getAclMasksDigestsForReadOnlyClients() throws Exception {
    zk.addAuthInfo("digest", bytes("me:pw"));
    var acl = new ArrayList<ACL>(CREATOR_ALL_ACL);
    acl.add(new ACL(Perms.READ, new Id("world", "anyone")));
    zk.create("/half", null, acl, PERSISTENT);

    List<ACL> seen = rig.client().getACL("/half", new Stat());

    assertThat(seen.get(0).getId().getId()).isEqualTo("me:x");
    assertThat(zk.getACL("/half", new Stat()).get(0).getId().getId()).isNotEqualTo("me:x");
  }

  @Test
  void setAclReplacesAcl() throws Exception {
    create("/a");
    Stat stat =
        zk.setACL(
            "/a", new ArrayList<>(List.of(new ACL(Perms.READ, new Id("ip", "127.0.0.0/8")))), 0);

    assertThat(stat.getAversion()).isEqualTo(1);
    assertFailsWith(Code.NOAUTH, () -> zk.setData("/a", null, -1));
    assertThat(zk.getData("/a", false, null)).isEqualTo(bytes("/a"));
  }

  @Test
  void whoAmIReturnsUsersWithoutDigests() throws Exception {
    zk.addAuthInfo("digest", bytes("me:pw"));

    List<ClientInfo> infos = zk.whoAmI();

    assertThat(infos)
        .extracting(info -> info.getAuthScheme() + " " + info.getUser())
        .containsExactly("ip 127.0.0.1", "digest me");
  }

  @Test
  void unknownSchemeFailsAuthentication() throws Exception {
    var failed = new CountDownLatch(1);
    zk.register(
        event -> {
          if (event.getState() == KeeperState.AuthFailed) {
            failed.countDown();
          }
        });

    zk.addAuthInfo("nonsense", bytes("x"));

    assertThat(failed.await(Waits.TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
    assertFailsWith(Code.AUTHFAILED, () -> zk.exists("/", false));
  }

  // Containers and TTL nodes

  @Test
  void emptyContainersAndExpiredTtlNodesAreDeleted() throws Exception {
    zk.create("/c", null, OPEN_ACL_UNSAFE, CONTAINER);
    create("/c/x");
    var stat = new Stat();
    var events = new Events();
    zk.addWatch("/ttl", events, AddWatchMode.PERSISTENT); // set before the TTL starts
    zk.create("/ttl", null, OPEN_ACL_UNSAFE, PERSISTENT_WITH_TTL, stat, 300);
    assertThat(events.next()).isEqualTo("NodeCreated /ttl");
    assertThat(stat.getEphemeralOwner()).isZero();
    assertThat(zk.exists("/c", false).getEphemeralOwner()).isZero();
    zk.exists("/c", events);

    zk.delete("/c/x", -1);

    assertThat(List.of(events.next(), events.next()))
        .containsExactlyInAnyOrder("NodeDeleted /c", "NodeDeleted /ttl");
  }

  // Quota

  @Test
  void quotasAreEnforcedWhenEnabled() throws Exception {
    rig.close();
    rig = ClientRig.startEnforcingQuota();
    zk = rig.client();
    create("/q");
    zk.create("/zookeeper/quota/q", null, OPEN_ACL_UNSAFE, PERSISTENT);
    zk.create(
        "/zookeeper/quota/q/zookeeper_limits",
        bytes("count=-1,bytes=-1=;byteHardLimit=20;countHardLimit=3"),
        OPEN_ACL_UNSAFE,
        PERSISTENT);
    zk.create(
        "/zookeeper/quota/q/zookeeper_stats",
        bytes("count=0,bytes=0"),
        OPEN_ACL_UNSAFE,
        PERSISTENT);

    create("/q/a");
    create("/q/b");
    assertFailsWith(Code.QUOTAEXCEEDED, () -> create("/q/c"));
    assertFailsWith(Code.QUOTAEXCEEDED, () -> zk.setData("/q/a", new byte[30], -1));
    assertThat(new String(zk.getData("/zookeeper/quota/q/zookeeper_stats", false, null), UTF_8))
        .isEqualTo("count=3,bytes=10");
  }
}
