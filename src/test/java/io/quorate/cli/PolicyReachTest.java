package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cli.CliTestBase.Result;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests {@code policy --who} without a path. */
class PolicyReachTest {
  private static final String ANN = "digest:ann:" + WebServer.digest("ann:pw");

  private final WebServer server =
      WebServer.start(WebServer.SETTINGS, "--quorate.super-digest=" + WebServer.SUPER);

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void listHasGrantsAndWhatTakesThemAway() {
    operator().put("/znodes/shop/card/child?parents=true", "");
    asOperator("acl --no-recursive /shop/card world:anyone:r");
    asOperator("policy /shop x509:CN=a:rw");
    asOperator("policy /shop/vault group:b:all");
    asOperator("policy /shop/vault/other group:b:all");
    asOperator("policy /wiki world:anyone:r");

    String open = asOperator("policy --who x509:cn=a -o raw");
    close();

    assertThat(open)
        .startsWith(
            "/\tread, write, create, delete, admin\tno policy applies, and the cluster is open")
        .contains("etcd keys\tread, write, admin");
    assertThat(asOperator("policy --who a -o raw").lines())
        .containsExactly(
            "/\tnone\tno policy applies, and the cluster is closed",
            "/shop\tread, write\tthe policy of /shop grants to x509:CN=a",
            "/shop/card\tread\tthe policy of /shop grants to x509:CN=a; the ACL denies write",
            "/shop/card/child\tread, write\tthe policy of /shop grants to x509:CN=a",
            "/shop/vault\tnone\tthe policy of /shop/vault grants nothing",
            "/wiki\tread\tthe policy of /wiki grants to world:anyone");
    assertThat(asOperator("policy --who admin -o raw")).contains("operators").hasLineCount(2);
    assertThat(run("--user=admin:secret policy --who jwt:bob").err()).contains("group:NAME");
  }

  @Test
  void restrictedCallerGetsAPartialListThatIgnoresHiddenPaths() {
    operator().put("/znodes/shop/private?parents=true", "");
    asOperator("acl /shop/private group:a:r");
    asOperator("policy /shop group:a:rw " + ANN + ":r");
    close();
    Result before = run("--user=ann:pw policy --who group:a -o raw");

    asOperator("policy /shop/secret group:a:all");
    asOperator("policy /secret group:a:all");
    asOperator("policy / group:a:all");

    assertThat(run("--user=ann:pw policy --who group:a -o raw")).isEqualTo(before);
    assertThat(before.out()).startsWith("/shop\t").hasLineCount(1);
    assertThat(before.status()).isOne();
    assertThat(before.err()).contains("may be incomplete");
    assertThat(run("--user=ann:pw policy --who ann").out())
        .contains("digest:ann:x")
        .doesNotContain(ANN);
    assertThat(run("policy --who group:a").err()).contains("NOAUTH");
  }

  @Test
  void listAgreesWithTheExplanationOfEachPath() {
    long seed = Long.getLong("seed", System.nanoTime());
    var random = new Random(seed);
    List<String> paths = List.of("/a", "/a/b", "/a/b/c", "/a/b-c", "/a/b/c/d", "/e", "/e/f");
    List<String> grantees = List.of("group:a", "group:b", "world:anyone");
    operator().put("/znodes/a/b/c/d?parents=true", "");
    operator().put("/znodes/a/b-c", "");

    for (int step = 0; step < 20; step++) {
      String path = paths.get(random.nextInt(paths.size()));
      boolean setsAcl = path.startsWith("/a") && random.nextBoolean();
      asOperator(
          "%s %s %s:%s"
              .formatted(
                  setsAcl ? "acl --no-recursive" : "policy",
                  path,
                  grantees.get(random.nextInt(grantees.size())),
                  List.of("r", "rw", "w", "all").get(random.nextInt(4))));

      JsonNode listed = operator().get("/access?who=group:a").json().at("/reach/paths");
      for (String checked : paths) {
        JsonNode nearest =
            listed
                .valueStream()
                .filter(entry -> isWithin(checked, entry.path("path").asString()))
                .toList()
                .getLast();
        JsonNode explained = operator().get("/permissions?who=group:a&path=" + checked).json();
        assertThat(nearest.path("perms"))
            .as("seed %d, %s in %s", seed, checked, listed)
            .isEqualTo(explained.path("perms"));
      }
    }
  }

  private static boolean isWithin(String path, String root) {
    return root.equals("/") || (path + "/").startsWith(root + "/");
  }

  private void close() {
    byte[] body = "{\"closed\":true}".getBytes(StandardCharsets.UTF_8);
    RawHttpClient json = operator().with("Content-Type", "application/json");
    assertThat(json.send("PATCH", "/cluster/settings", body).status()).isEqualTo(200);
  }

  private RawHttpClient operator() {
    return server.http().as("admin:secret");
  }

  private String asOperator(String line) {
    Result result = run("--user=admin:secret " + line);
    assertThat(result.status()).as(result.err()).isZero();
    return result.out();
  }

  private Result run(String line) {
    return CliTestBase.runAt("http://127.0.0.1:" + server.port, line.split(" ", -1));
  }
}
