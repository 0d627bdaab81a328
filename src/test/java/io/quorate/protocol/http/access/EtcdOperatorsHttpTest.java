package io.quorate.protocol.http.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.WebServer;
import io.quorate.security.auth.EtcdPasswords;
import io.quorate.state.Command;
import io.quorate.state.mvcc.auth.AccountChange;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import io.quorate.testing.EtcdAccounts;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests operator authorization when etcd authentication is enabled and no operators are configured.
 */
class EtcdOperatorsHttpTest {
  private static final String HASH = "alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=";
  private static final Command POLICY =
      new Command.SetPolicy(
          ZPath.of("/payments"), new Acl(List.of(new Acl.Entry(Acl.ALL, "digest", HASH))));

  @Test
  void rootReplacesLocalClientsButCannotReadPolicyProtectedZnodes() {
    try (WebServer server = WebServer.start()) {
      server.http().put("/znodes/payments", "card-number");
      assertThat(server.http().get("/backup").status()).isEqualTo(200);
      var root = server.http().with("Authorization", "Bearer " + enableAuth(server));

      assertThat(server.http().get("/backup").status()).isEqualTo(401);
      assertThat(root.get("/backup").status()).isEqualTo(200);
      assertThat(root.get("/identity").text()).contains("etcd:root").doesNotContain("revision");

      server.member.submit(POLICY);

      assertThat(root.get("/backup").status()).isEqualTo(403);
      assertThat(root.get("/export?format=zookeeper").status()).isEqualTo(403);
      assertThat(root.get("/mirror").status()).as("no mirror, but allowed").isEqualTo(404);
    }
  }

  @Test
  void invalidTokenIsRejectedEvenWithoutQuorum() {
    try (WebServer server = WebServer.start()) {
      String token = enableAuth(server);
      server.replicator().setQuorum(false);
      server.replicator().loseLeader();
      var root = server.http().with("Authorization", "Bearer " + token);
      var forged =
          server.http().with("Authorization", "Bearer " + token.replace("root.", "root.1"));

      assertThat(server.member.timeOut(() -> root.get("/activity")).status()).isEqualTo(200);
      assertThat(server.member.timeOut(() -> forged.get("/activity")).status()).isEqualTo(401);
    }
  }

  /** Returns root's token. */
  private static String enableAuth(WebServer server) {
    List.of(
            new AccountChange.AddUser("root", EtcdPasswords.hash("password")),
            new AccountChange.GrantRole("root", "root"),
            new AccountChange.Enable(Bytes.utf8("secret")))
        .forEach(change -> server.member.submit(EtcdAccounts.command(change)));
    return server
        .member
        .server
        .keys()
        .logins()
        .login("root", "password", "test", () -> false)
        .join();
  }
}
