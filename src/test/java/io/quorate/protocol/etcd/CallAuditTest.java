package io.quorate.protocol.etcd;

import static io.quorate.protocol.etcd.GatewayClient.base64;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.config.AuditLevel;
import io.quorate.testing.TestServer;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@SuppressWarnings("NullAway.Init") // each test opens the port with its own audit level
class CallAuditTest {
  private static final String KEY = "{'key':'" + base64("vault/a") + "'}";
  private static final String WATCH = "{'create_request':" + KEY + "}";
  private static final String AUTH_HEADER = "Authorization";

  private final TestServer member = TestServer.start();
  private EtcdTestServer server;
  private GatewayClient client;

  @AfterEach
  void close() {
    client.close();
    server.close();
    member.close();
  }

  @Test
  void everyDeniedCallIsAuditedOnceWithItsTarget() throws Exception {
    open(AuditLevel.REFUSED);
    enableAuth();
    String web = login("web");
    String name = "{'name':'" + base64("job") + "','lease':7}";

    client.post("auth/authenticate", "{'name':'web','password':'wrong'}");
    client.post("kv/txn", "{'success':[{'request_put':" + KEY + "}]}", AUTH_HEADER, web);
    client.stream("watch", AUTH_HEADER, web).send(WATCH).next();
    client.stream("watch").send(WATCH).next();
    client.stream("watch", AUTH_HEADER, "forged").send(WATCH).next();
    client.post("lease/keepalive", "{'ID':255}");
    client.post("lock/lock", name);
    client.post("election/campaign", name);
    client.post("cluster/member/remove", "{'ID':2}", AUTH_HEADER, web);
    client.post("maintenance/snapshot", "{}", AUTH_HEADER, web);
    client.post("auth/user/grant", "{'user':'web','role':'root'}", AUTH_HEADER, web);

    assertThat(auditRecords())
        .containsExactly(
            "web|Authenticate||AUTHFAILED",
            "web|Txn|vault/a|NOAUTH",
            "web|Watch|vault/a|NOAUTH",
            "|Watch|vault/a|NOAUTH",
            "|Watch|vault/a|AUTHFAILED",
            "|LeaseKeepAlive|ff|NOAUTH",
            "|Lock|job|NOAUTH",
            "|Campaign|job|NOAUTH",
            "web|MemberRemove|2|NOAUTH",
            "web|Snapshot||NOAUTH",
            "web|UserGrantRole|web root|NOAUTH");
  }

  @Test
  void levelWritesRecordsAdminCallsWithoutPasswords() throws Exception {
    open(AuditLevel.WRITES);
    enableAuth();
    String root = login("root");

    client.post("kv/range", KEY, AUTH_HEADER, root);
    client.post("maintenance/snapshot", "{}", AUTH_HEADER, root);
    client.post("cluster/member/add", "{'peerURLs':['http://b:2380']}", AUTH_HEADER, root);
    client.post("cluster/member/remove", "{'ID':9}", AUTH_HEADER, root);
    client.post("auth/role/add", "{'name':'app'}", AUTH_HEADER, root);
    client.post(
        "auth/role/grant",
        "{'name':'app','perm':{'permType':'WRITE','key':'YQ==','range_end':'Yg=='}}",
        AUTH_HEADER,
        root);
    client.post("auth/user/changepw", "{'name':'root','password':'other'}", AUTH_HEADER, root);

    assertThat(auditRecords())
        .containsExactly(
            "|UserAdd|root|OK",
            "|UserAdd|web|OK",
            "|UserGrantRole|root root|OK",
            "|AuthEnable||OK",
            "root|Snapshot||OK",
            "root|MemberAdd|http://b:2380|OK",
            "root|MemberRemove|9|NOT_FOUND",
            "root|RoleAdd|app|OK",
            "root|RoleGrantPermission|app WRITE a..b|OK",
            "root|UserChangePassword|root|OK");
  }

  @Test
  void levelAllRecordsReadsButNoKeepAlives() throws Exception {
    open(AuditLevel.ALL);
    enableAuth();
    server.auditEvents.clear();
    String root = login("root");

    client.post("kv/range", "{'key':'YQ==','range_end':'AA=='}", AUTH_HEADER, root);
    client.post("kv/txn", "{'success':[{'request_range':" + KEY + "}]}", AUTH_HEADER, root);
    client.stream("watch", AUTH_HEADER, root).send(WATCH).next();
    client.post("lease/keepalive", "{'ID':7}", AUTH_HEADER, root);
    client.post("lease/timetolive", "{'ID':7}", AUTH_HEADER, root);

    assertThat(auditRecords())
        .containsExactly(
            "root|Authenticate||OK",
            "root|Range|a..|OK",
            "root|Txn|vault/a|OK",
            "root|Watch|vault/a|OK",
            "root|LeaseTimeToLive|7|OK");
  }

  @Test
  void watchThatLosesPermissionIsAudited() throws Exception {
    open(AuditLevel.REFUSED);
    enableAuth();
    String root = login("root");
    String membership = "{'user':'web','name':'web','role':'root'}";
    client.post("auth/user/grant", membership, AUTH_HEADER, root);
    var stream = client.stream("watch", AUTH_HEADER, login("web")).send(WATCH);
    stream.next();

    client.post("auth/user/revoke", membership, AUTH_HEADER, root);
    client.post("kv/put", KEY, AUTH_HEADER, root);

    assertThat(stream.next()).contains("permission denied");
    assertThat(auditRecords()).containsExactly("web|Watch||NOAUTH");
  }

  private void open(AuditLevel level) throws Exception {
    member.replicator.setLeading(true);
    server = new EtcdTestServer(member.server.keys(), level);
    client = new GatewayClient(server.port());
  }

  private void enableAuth() throws Exception {
    client.post("auth/user/add", "{'name':'root','password':'secret'}");
    client.post("auth/user/add", "{'name':'web','password':'secret'}");
    client.post("auth/user/grant", "{'user':'root','role':'root'}");
    client.post("auth/enable", "{}");
  }

  private String login(String user) throws Exception {
    return client
        .post("auth/authenticate", "{'name':'" + user + "','password':'secret'}")
        .body()
        .replaceAll(".*\"token\":\"([^\"]*)\".*", "$1");
  }

  private List<String> auditRecords() {
    return server.auditEvents.stream()
        .map(
            event ->
                String.join(
                    "|",
                    event.identities().size() > 1 ? event.identities().getLast().id() : "",
                    event.operation(),
                    event.path(),
                    event.outcome()))
        .toList();
  }
}
