package io.quorate.protocol.etcd;

import static io.quorate.testing.Growth.APPLY;
import static io.quorate.testing.Growth.CHARGED;
import static io.quorate.testing.Growth.NONE;
import static io.quorate.testing.Growth.SCAN;
import static io.vertx.grpc.common.GrpcStatus.FAILED_PRECONDITION;
import static io.vertx.grpc.common.GrpcStatus.INVALID_ARGUMENT;

import io.quorate.protocol.etcd.api.CampaignResponse;
import io.quorate.protocol.etcd.api.MemberAddResponse;
import io.quorate.protocol.etcd.api.RangeResponse;
import io.quorate.testing.Growth;
import io.vertx.grpc.common.GrpcStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.security.crypto.bcrypt.BCrypt;

/** A state of any size on a member, and at least 1 request for each gRPC method. */
public final class EtcdMemoryCases {
  private static final String ALL_KEYS = "key: '/k/' range_end: '/k0'";
  private static final String NEWEST_FIRST = " sort_target: MOD sort_order: DESCEND";
  private static final String GRANT = "Lease.LeaseGrant";
  private static final String PERMISSION = "perm { key: 'a' }";
  private static final String CHEAP_PASSWORD =
      "hashedPassword: '" + BCrypt.hashpw("a", BCrypt.gensalt(4)) + "'";
  private static final int BATCH_SIZE = 400;

  private final RawGrpcClient client;
  private final int itemCount;
  private final long oldestRevision;
  private int nextId;

  /** Makes the changes that a request needs, and returns the request. */
  @FunctionalInterface
  public interface Preparation {
    String prepare() throws IOException;
  }

  /**
   * @param maxMessages the responses to read from a stream that does not end
   */
  public record Case(
      String method, Growth growth, Preparation request, GrpcStatus status, int maxMessages) {
    private Case failingWith(GrpcStatus error) {
      return new Case(method, growth, request, error, maxMessages);
    }

    private Case reading(int messages) {
      return new Case(method, growth, request, status, messages);
    }
  }

  /**
   * Fills an empty member.
   *
   * @param keyCount the number of keys that are older than the history
   * @param itemCount the number of leases, of keys with one lease, and of events in one revision
   */
  public EtcdMemoryCases(RawGrpcClient client, int keyCount, int itemCount) throws IOException {
    this.client = client;
    this.itemCount = itemCount;
    putAll("/k/", keyCount, 0);
    oldestRevision = revision();
    client.require("KV.Compact", "revision: " + oldestRevision);
    for (int first = 1; first <= itemCount; first += BATCH_SIZE) {
      client.require(GRANT, batch(first, itemCount + 1).mapToObj(id -> grant(id)).toList());
    }
    putAll("/l/", itemCount, 1);
    client.require("KV.DeleteRange", deletableKeys("/w"));
    nextId = itemCount + 1;
  }

  /** Returns a request that fails once the history has been trimmed. */
  public String readOfOldestRevision() {
    return "key: '/k/0' revision: " + oldestRevision;
  }

  /** Returns the cases in the order in which they must run: the last one compacts. */
  public List<Case> all() {
    var cases = new ArrayList<>(reads());
    cases.addAll(administration());
    cases.addAll(accounts());
    cases.addAll(writes());
    return cases;
  }

  /** Returns the cases that leave the state as it is. */
  public List<Case> reads() {
    String range = "request_range { " + ALL_KEYS + " }";
    return List.of(
        of("KV.Range", NONE, "key: '/k/0'"),
        of("KV.Range", NONE, ALL_KEYS + " limit: 10"),
        of("KV.Range", NONE, ALL_KEYS + " count_only: true"),
        of("KV.Range", CHARGED, ALL_KEYS),
        of("KV.Range", CHARGED, ALL_KEYS + " revision: " + oldestRevision),
        of("KV.Range", CHARGED, ALL_KEYS + NEWEST_FIRST),
        of("KV.Range", CHARGED, ALL_KEYS + " min_mod_revision: " + oldestRevision),
        of("KV.Range", SCAN, ALL_KEYS + NEWEST_FIRST + " limit: 1"),
        of("KV.RangeStream", CHARGED, ALL_KEYS),
        of("KV.Txn", CHARGED, "success { request_txn { success { " + range + " } } }"),
        of("KV.Txn", CHARGED, "success { " + range + " } failure { request_put { key: 'a' } }"),
        of("KV.Txn", SCAN, "compare { " + ALL_KEYS + " result: GREATER target: VERSION }"),
        of(
                "Watch.Watch",
                CHARGED,
                "create_request { key: '/w/' range_end: '/w0' filters: NOPUT prev_kv: true"
                    + (" start_revision: " + oldestRevision + " }"))
            .reading(2),
        of("Lease.LeaseKeepAlive", NONE, "ID: 1").reading(1),
        of("Lease.LeaseTimeToLive", NONE, "ID: 1"),
        of("Lease.LeaseTimeToLive", CHARGED, "ID: 1 keys: true"),
        of("Lease.LeaseLeases", CHARGED, ""),
        of("Maintenance.Hash", CHARGED, ""),
        of("Maintenance.HashKV", CHARGED, ""),
        of("Maintenance.Snapshot", CHARGED, ""),
        of("Election.Leader", SCAN, "name: '/k'"),
        of("Election.Observe", SCAN, "name: '/k'").reading(1));
  }

  private List<Case> writes() {
    return List.of(
        of("KV.Put", NONE, "key: '/l/0' lease: 1 prev_kv: true"),
        of(GRANT, NONE, () -> grant(nextId++)),
        of("Lock.Lock", NONE, "name: 'lock' lease: 2"),
        of("Lock.Unlock", NONE, "key: 'lock/2'"),
        of("Election.Campaign", NONE, "name: 'election' lease: 2"),
        of("Election.Proclaim", NONE, this::campaign),
        of("Election.Resign", NONE, this::campaign),
        of("KV.DeleteRange", APPLY, () -> deletableKeys("/d")),
        of("KV.DeleteRange", CHARGED, () -> deletableKeys("/d") + " prev_kv: true"),
        of("Lease.LeaseRevoke", APPLY, this::revocableLease),
        of(
            "KV.Compact",
            APPLY,
            () -> {
              client.require("KV.DeleteRange", deletableKeys("/d"));
              return "revision: " + revision();
            }));
  }

  private List<Case> administration() {
    return List.of(
        of("Cluster.MemberList", NONE, ""),
        of("Cluster.MemberAdd", NONE, this::newPeerUrl),
        of("Cluster.MemberUpdate", NONE, () -> newMember() + " " + newPeerUrl()),
        of("Cluster.MemberRemove", NONE, this::newMember),
        of("Cluster.MemberPromote", NONE, "ID: 1").failingWith(FAILED_PRECONDITION),
        of("Maintenance.Alarm", NONE, ""),
        of("Maintenance.Status", NONE, ""),
        of("Maintenance.Defragment", NONE, ""),
        of("Maintenance.MoveLeader", NONE, "targetID: 1"),
        of("Maintenance.Downgrade", NONE, "version: '3.5'").failingWith(INVALID_ARGUMENT),
        of("Health.Check", NONE, ""),
        of("Health.Watch", NONE, "").reading(1));
  }

  /** Users and roles have a fixed size limit, so the state has only a few. */
  private List<Case> accounts() {
    return List.of(
        of("Auth.AuthEnable", NONE, "").failingWith(FAILED_PRECONDITION),
        of("Auth.AuthDisable", NONE, ""),
        of("Auth.AuthStatus", NONE, ""),
        of("Auth.Authenticate", NONE, "name: 'a' password: 'a'").failingWith(FAILED_PRECONDITION),
        of("Auth.UserAdd", NONE, () -> "name: 'u" + nextId++ + "' options { no_password: true }"),
        of("Auth.UserGet", NONE, () -> "name: " + newUser()),
        of("Auth.UserList", NONE, ""),
        of("Auth.UserDelete", NONE, () -> "name: " + newUser()),
        of("Auth.UserChangePassword", NONE, () -> "password: 'a' name: " + newUser()),
        of("Auth.UserGrantRole", NONE, () -> "user: " + newUser() + " role: " + newRole()),
        of("Auth.UserRevokeRole", NONE, this::grantedRole),
        of("Auth.RoleAdd", NONE, () -> "name: 'r" + nextId++ + "'"),
        of("Auth.RoleGet", NONE, () -> "role: " + newRole()),
        of("Auth.RoleList", NONE, ""),
        of("Auth.RoleDelete", NONE, () -> "role: " + newRole()),
        of("Auth.RoleGrantPermission", NONE, () -> PERMISSION + " name: " + newRole()),
        of("Auth.RoleRevokePermission", NONE, this::grantedPermission));
  }

  private static Case of(String method, Growth growth, String request) {
    return of(method, growth, () -> request);
  }

  private static Case of(String method, Growth growth, Preparation request) {
    return new Case(method, growth, request, GrpcStatus.OK, Integer.MAX_VALUE);
  }

  private void putAll(String prefix, int count, long lease) throws IOException {
    for (int first = 0; first < count; first += BATCH_SIZE) {
      String put = "success { request_put { key: '" + prefix + "%d' lease: " + lease + " } }";
      client.require(
          "KV.Txn", batch(first, count).mapToObj(put::formatted).collect(Collectors.joining(" ")));
    }
  }

  private static IntStream batch(int first, int end) {
    return IntStream.range(first, Math.min(first + BATCH_SIZE, end));
  }

  private static String grant(int id) {
    return "TTL: 36000 ID: " + id;
  }

  private long revision() throws IOException {
    return RangeResponse.parseFrom(client.require("KV.Range", "key: 'a'"))
        .getHeader()
        .getRevision();
  }

  private String deletableKeys(String folder) throws IOException {
    putAll(folder + "/", itemCount, 0);
    return "key: '" + folder + "/' range_end: '" + folder + "0'";
  }

  private String revocableLease() throws IOException {
    int id = nextId++;
    client.require(GRANT, grant(id));
    putAll("/d/", itemCount, id);
    return "ID: " + id;
  }

  private String campaign() throws IOException {
    byte[] response = client.require("Election.Campaign", "name: 'election' lease: 2");
    long revision = CampaignResponse.parseFrom(response).getLeader().getRev();
    return "leader { name: 'election' key: 'election/2' lease: 2 rev: " + revision + " }";
  }

  private String newPeerUrl() {
    return "peerURLs: 'http://127.0.0.1:" + nextId++ + "'";
  }

  private String newMember() throws IOException {
    byte[] response = client.require("Cluster.MemberAdd", newPeerUrl());
    return "ID: " + MemberAddResponse.parseFrom(response).getMember().getID();
  }

  private String newUser() throws IOException {
    String name = "'u" + nextId++ + "'";
    client.require("Auth.UserAdd", CHEAP_PASSWORD + " name: " + name);
    return name;
  }

  private String newRole() throws IOException {
    String name = "'r" + nextId++ + "'";
    client.require("Auth.RoleAdd", "name: " + name);
    return name;
  }

  private String grantedRole() throws IOException {
    String user = newUser();
    String role = newRole();
    client.require("Auth.UserGrantRole", "user: " + user + " role: " + role);
    return "name: " + user + " role: " + role;
  }

  private String grantedPermission() throws IOException {
    String role = newRole();
    client.require("Auth.RoleGrantPermission", PERMISSION + " name: " + role);
    return "key: 'a' role: " + role;
  }
}
