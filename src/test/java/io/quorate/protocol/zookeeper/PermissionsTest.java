package io.quorate.protocol.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.zookeeper.AccessProbes.Target;
import io.quorate.protocol.zookeeper.jute.OpCode;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.ZnodeTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tries every API on a znode under every combination of ACL and policy. All APIs must reach the
 * same authorization decision, whether they serve the current state, a past state or a change
 * stream.
 */
class PermissionsTest {
  private static final String OWNER = "billing:pw";
  private static final Acl OWNER_ONLY =
      acl(Acl.ALL, "digest", "billing:" + WebServer.digest(OWNER));
  private static final Acl WORLD_READ = acl(Acl.READ, "world", "anyone");
  private static final Acl WORLD_WRITE = acl(Acl.WRITE | Acl.CREATE, "world", "anyone");
  private static final Acl DENY_ALL = acl(Acl.ALL, "x509", "CN=nobody");

  /** The ACLs to set on the znode, by name. */
  private static final Map<String, Acl> ACLS =
      new TreeMap<>(
          Map.of(
              "open",
              Acl.OPEN,
              "owner",
              OWNER_ONLY,
              "readers",
              WORLD_READ,
              "writers",
              WORLD_WRITE));

  /** The policies to set, by name: the first on the parent, the second on the znode. */
  private static final Map<String, List<@Nullable Acl>> POLICIES = policies();

  private static WebServer web;
  private static ZooKeeperPort zooKeeperPort;
  private static AccessProbes probes;

  private static Acl acl(int perms, String scheme, String id) {
    return new Acl(List.of(new Acl.Entry(perms, scheme, id)));
  }

  private static Map<String, List<@Nullable Acl>> policies() {
    var policies = new LinkedHashMap<String, List<@Nullable Acl>>();
    policies.put("none", java.util.Arrays.asList(null, null));
    policies.put("open on parent", java.util.Arrays.asList(Acl.OPEN, null));
    policies.put("owner only on parent", java.util.Arrays.asList(OWNER_ONLY, null));
    policies.put("deny all on znode", java.util.Arrays.asList(null, DENY_ALL));
    policies.put(
        "deny all on parent, world read on znode", java.util.Arrays.asList(DENY_ALL, WORLD_READ));
    return policies;
  }

  @BeforeAll
  static void start() {
    web = WebServer.start();
    zooKeeperPort =
        ZooKeeperPortRig.serve(
            web.member,
            0,
            ZooKeeperPort.Options.HANDSHAKE_TIMEOUT,
            WebServer.SUPER,
            java.util.Optional.empty(),
            java.util.Optional.empty());
    probes = new AccessProbes(web, zooKeeperPort);
  }

  @AfterAll
  static void stop() throws InterruptedException {
    probes.close();
    zooKeeperPort.close();
    web.close();
  }

  private static Target createTarget(int number, Acl acl, List<@Nullable Acl> policies) {
    String parentPath = "/t" + number;
    String node = parentPath + "/n";
    String secret = "secret" + number;
    long zxidBefore = probes.create(parentPath, "");
    long createdZxid = probes.create(node, secret);
    probes.execute(new Command.SetAcl(ZPath.of(node), acl, Precondition.NONE));
    if (policies.get(0) != null) {
      probes.execute(
          new Command.SetPolicy(ZPath.of(parentPath), Objects.requireNonNull(policies.get(0))));
    }
    if (policies.get(1) != null) {
      probes.execute(
          new Command.SetPolicy(ZPath.of(node), Objects.requireNonNull(policies.get(1))));
    }
    // Streams are read up to this end marker, so it must be world-readable.
    probes.execute(new Command.SetPolicy(ZPath.of(parentPath + "/z"), Acl.OPEN));
    probes.create(parentPath + "/z", "the end");
    return new Target(parentPath, node, secret, zxidBefore, createdZxid);
  }

  @Test
  @Tag("campaign")
  void allApisAgreeForEveryAclAndPolicy() throws Exception {
    var mismatches = new ArrayList<String>();
    int number = 0;
    for (Map.Entry<String, Acl> acl : ACLS.entrySet()) {
      for (Map.Entry<String, List<@Nullable Acl>> policy : POLICIES.entrySet()) {
        Target target = createTarget(number++, acl.getValue(), policy.getValue());
        for (String credentials : List.of("", OWNER, "admin:secret")) {
          boolean expected =
              credentials.equals("admin:secret")
                  || allowsReads(acl.getValue(), credentials)
                      && allowsReads(effectivePolicy(policy.getValue()), credentials);
          boolean canReadParent =
              credentials.equals("admin:secret")
                  || allowsReads(policy.getValue().get(0), credentials);
          String scenario =
              "acl %s, policy %s, as %s".formatted(acl.getKey(), policy.getKey(), credentials);
          collectMismatches(
              probes.reads(target, credentials, canReadParent), expected, scenario, mismatches);
          boolean mayWrite =
              credentials.equals("admin:secret")
                  || allowsWrites(acl.getValue(), credentials)
                      && allowsWrites(effectivePolicy(policy.getValue()), credentials);
          boolean mayDelete =
              mayWrite
                  && (credentials.equals("admin:secret") || !acl.getValue().equals(WORLD_WRITE));
          collectMismatches(probes.writes(target, credentials), mayWrite, scenario, mismatches);
          collectMismatches(probes.deletions(target, credentials), mayDelete, scenario, mismatches);
        }
      }
    }
    assertThat(mismatches).isEmpty();
  }

  private static void collectMismatches(
      Map<String, Boolean> results, boolean expected, String scenario, List<String> mismatches) {
    results.forEach(
        (api, allowed) -> {
          if (allowed != expected) {
            mismatches.add(api + (allowed ? " is allowed, " : " is denied, ") + scenario);
          }
        });
  }

  @Test
  void historyOfDeletedZnodeIsProtectedByItsLastAcl() throws Exception {
    Target target = createTarget(900, OWNER_ONLY, Objects.requireNonNull(POLICIES.get("none")));
    probes.execute(new Command.Delete(ZPath.of(target.node()), Precondition.NONE));

    assertThat(probes.historyReads(target, "")).doesNotContainValue(true);
    assertThat(probes.historyReads(target, OWNER)).doesNotContainValue(false);

    // Recreating the znode does not grant access to its history.
    probes.create(target.node(), "another");

    assertThat(probes.historyReads(target, "")).doesNotContainValue(true);
    assertThat(probes.historyReads(target, OWNER)).doesNotContainValue(false);
  }

  /** Otherwise a client could use setWatches to search for the zxid of the last change. */
  @Test
  void setWatchesDoesNotRevealWhenUnreadableZnodeChanged() throws Exception {
    Target target = createTarget(901, OWNER_ONLY, Objects.requireNonNull(POLICIES.get("none")));

    try (var unauthorized = new RawClient(zooKeeperPort.port())) {
      unauthorized.handshake(0, 10_000, 0, new byte[16]);
      List<Integer> sinceCreation =
          eventsSince(target.createdZxid() - 1, target.node(), unauthorized);
      List<Integer> sinceNow = eventsSince(Long.MAX_VALUE, target.node(), unauthorized);

      assertThat(sinceNow).isEqualTo(sinceCreation);
    }
  }

  /**
   * Sends setWatches with a data watch and a child watch, and returns the resulting event types.
   */
  private static List<Integer> eventsSince(long zxid, String path, RawClient client)
      throws IOException {
    List<String> watched = List.of(path);
    client.request(
        -8,
        OpCode.SET_WATCHES,
        new RawClient.Body()
            .int64(zxid)
            .strings(watched)
            .strings(List.of())
            .strings(watched)
            .bytes());
    var types = new ArrayList<Integer>();
    RawClient.Frame frame = Objects.requireNonNull(client.readFrame());
    while (frame.xid() == -1) {
      types.add(frame.body().getInt());
      frame = Objects.requireNonNull(client.readFrame());
    }
    return types;
  }

  /** Permission to read a lock does not imply permission to read its lock nodes. */
  @Test
  void lockAndGroupListingsHideDataOfUnreadableLockNodes() {
    RawHttpClient json = web.http().with("Content-Type", "application/json");
    json.post("/locks/line", "{\"owner\":\"secret-lock\",\"ttl\":\"20s\"}");
    json.post("/groups/team", "{\"id\":\"secret-id\",\"data\":\"secret-data\",\"ttl\":\"20s\"}");
    for (String queuePath : List.of("/line", "/team")) {
      ZnodeTree.ChildCursor lockNodes =
          web.member.coordinator().state().tree().children(ZPath.of(queuePath));
      assertThat(lockNodes.next()).isTrue();
      probes.execute(
          new Command.SetAcl(
              ZPath.of(queuePath).child(lockNodes.name()), OWNER_ONLY, Precondition.NONE));
    }

    String rejection = json.post("/locks/line", "{\"ttl\":\"20s\"}").text();
    for (String url : List.of("/locks/line", "/groups/team", "/groups/team?view=leader")) {
      assertThat(web.http().get(url).text()).contains("fence").doesNotContain("secret");
      assertThat(probes.as(OWNER).get(url).text()).contains("secret");
    }
    assertThat(rejection).contains("LOCKED").doesNotContain("secret");
  }

  private static @Nullable Acl effectivePolicy(List<@Nullable Acl> policies) {
    return policies.get(1) == null ? policies.get(0) : policies.get(1);
  }

  private static boolean allowsReads(@Nullable Acl acl, String credentials) {
    return acl == null
        || acl.equals(Acl.OPEN)
        || acl.equals(WORLD_READ)
        || acl.equals(OWNER_ONLY) && credentials.equals(OWNER);
  }

  private static boolean allowsWrites(@Nullable Acl acl, String credentials) {
    return acl == null
        || acl.equals(Acl.OPEN)
        || acl.equals(WORLD_WRITE)
        || acl.equals(OWNER_ONLY) && credentials.equals(OWNER);
  }
}
