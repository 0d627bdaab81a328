package io.quorate.migration.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.security.auth.EtcdPasswords;
import io.quorate.state.Command;
import io.quorate.state.mvcc.KeyCommand;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.tree.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** An export for another system gives no client new read access. */
class ExportAccessHttpTest {
  private static final String ZOOKEEPER = "/export?format=zookeeper";
  private static final String ETCD = "/export?format=etcd";

  private WebServer server;
  private RawHttpClient operator;

  @BeforeEach
  void start() {
    server = WebServer.start(WebServer.SETTINGS, "--quorate.operators=digest:" + WebServer.SUPER);
    operator = server.http().as("admin:secret").with("Content-Type", "application/json");
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void valueThatOnlyPolicyRestrictsIsNotExportedForZooKeeper() {
    operator.put("/znodes/pay/password?parents=true", "secret");
    restrictToTeam("/pay");

    assertRejected(operator.get(ZOOKEEPER), "world:anyone would gain read access to 1 znode");
    assertRejected(operator.post(ZOOKEEPER, ""), "ACLs");
    assertThat(operator.put("/znodes/writable", "").status()).isEqualTo(201);
    assertThat(operator.get(ZOOKEEPER + "&allow-wider-access=true").status()).isEqualTo(200);
  }

  @Test
  void aclThatAdmitsOnlyGranteesLetsZooKeeperExportPass() {
    operator.put("/znodes/pay", "secret");
    restrictToTeam("/pay");

    setReader("/pay", "CN=other");
    assertRejected(operator.get(ZOOKEEPER), "x509:CN=other would gain");

    setReader("/pay", "CN=team");
    assertThat(operator.get(ZOOKEEPER).status()).isEqualTo(200);
  }

  @Test
  void itemIsExportedWithTheAclOfItsQueue() {
    operator.put("/znodes/mail", "");
    setReader("/mail", "CN=former");
    operator.post("/queues/mail", "letter");
    setReader("/mail", "CN=team");

    String archive = new String(operator.get(ZOOKEEPER).body(), StandardCharsets.ISO_8859_1);

    assertThat(archive).contains("letter", "CN=team").doesNotContain("CN=former");
  }

  @Test
  void keysThatOnlyPolicyRestrictsAreExportedOnceEtcdAuthenticationIsEnabled() {
    operator.post("/txn", "{\"then\":[{\"put\":\"password\",\"value\":\"secret\"}]}");
    restrictToTeam("/pay");
    assertThat(operator.get(ETCD).status()).isEqualTo(200);
    restrictToTeam("/");

    assertRejected(operator.get(ETCD), "world:anyone would gain read access to 1 etcd key");

    for (AccountChange change :
        List.of(
            new AccountChange.AddUser("root", EtcdPasswords.hash("password")),
            new AccountChange.GrantRole("root", "root"),
            new AccountChange.Enable(Bytes.utf8("secret")))) {
      server.member.submit(new Command.OfKeys(new KeyCommand.ChangeAccounts(change, true)));
    }

    assertThat(operator.get(ETCD).status()).isEqualTo(200);
  }

  private void restrictToTeam(String path) {
    String grants = "{\"grants\":[{\"who\":\"x509:CN=team\",\"perms\":[\"all\"]}]}";
    assertThat(operator.put("/policies?path=" + path, grants).status()).isEqualTo(200);
  }

  private void setReader(String path, String subject) {
    String acl = "[{\"scheme\":\"x509\",\"id\":\"%s\",\"perms\":[\"all\"]}]".formatted(subject);
    assertThat(operator.put("/znodes" + path + "?view=acl", acl).status()).isEqualTo(200);
  }

  private static void assertRejected(RawResponse response, String detail) {
    assertThat(response.status()).isEqualTo(409);
    assertThat(response.text()).contains("WIDERACCESS", detail);
  }
}
