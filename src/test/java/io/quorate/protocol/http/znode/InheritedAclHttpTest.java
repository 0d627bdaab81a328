package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the ACL of new znodes in a folder that restricts reading. */
class InheritedAclHttpTest {
  private static final String OPEN = "[{'scheme':'world','id':'anyone','perms':['all']}]";

  private static WebServer server;
  private static int folderCount;

  @BeforeAll
  static void start() {
    server = WebServer.start();
    send(server, "PUT", "/znodes/template", "public");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          PUT  | /znodes@/a/b?parents=true             | x | a/b
          PUT  | /znodes@/a/b?parents=true&ttl=1h      | x | a/b
          PUT  | /znodes@/a/b?parents=true&acl=creator | x | a
          PUT  | /text?path=@/a                        | x | a
          POST | /znodes@/a?name=b&parents=true        | x | a/b
          POST | /znodes@?sequential=true              | x | 0000000000
          POST | /txn          | {'then':[{'create':'@/a/b','parents':true}]}            | a/b
          POST | /txn          | {'then':[{'upsert':'@/a/b','data':'x','parents':true}]} | a/b
          POST | /txn          | {'then':[{'create':'@/a','origin':{},'inheritAcl':true}]} | a
          POST | /txn          | {'then':[{'add':'@/a/b','amount':1}]}                   | a/b
          POST | /counters@/a/b | {'add':1}                                              | a/b
          PUT  | /counters@/a   | {'value':1}                                            | a
          POST | /queues@/a/b   | x                                                      | a/b/ready
          PUT  | /queues@/a     | {'maxItems':1}                                         | a
          PUT  | /queues/open   | {'maxAttempts':1,'dead':'@/a/b'}                       | a/b
          POST | /copy          | {'from':'/template','to':'@/a/b'}                      | a
          """)
  void newZnodeAndItsParentsGetTheAclOfAPrivateFolder(
      String method, String target, String body, String created) {
    String folder = privateFolder(server);

    send(server, method, target.replace("@", folder), body.replace("@", folder));

    for (ZPath path = ZPath.of(folder + "/" + created); !path.isRoot(); path = path.parent()) {
      assertThat(aclOf(server, path.toString())).as("%s", path).isEqualTo(aclOf(server, folder));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          PUT  | /znodes@/a?acl=OPEN | x
          POST | /txn                | {'then':[{'create':'@/a','acl':OPEN}]}
          POST | /txn                | {'then':[{'create':'@/a','origin':{}}]}
          POST | /copy               | {'from':'/template','to':'@/a'}
          POST | /locks@/a           | {'ttl':'10s'}
          """)
  void namedImportedOrCopiedOpenAclStaysOpenAndSoDoesALock(
      String method, String target, String body) {
    String folder = privateFolder(server);

    send(
        server,
        method,
        target.replace("@", folder).replace("OPEN", RequestTarget.encode(OPEN.replace('\'', '"'))),
        body.replace("@", folder).replace("OPEN", OPEN));

    assertThat(aclOf(server, folder + "/a")).isEqualTo(Acl.OPEN);
  }

  @Test
  void firstValueOfALockIsPrivate() {
    String lock = privateFolder(server) + "/job";
    send(server, "POST", "/locks" + lock, "{'ttl':'10s'}");

    send(server, "PUT", "/znodes" + lock, "x");

    assertThat(server.http().get("/znodes" + lock).status()).isEqualTo(401);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          PUT  | /znodes@                 | x
          PUT  | /znodes@?mode=persistent | ""
          POST | /counters@               | {'add':1}
          POST | /queues@                 | x
          """)
  void dataWithoutAnAclIsRejectedInAGroupOfAPrivateFolder(
      String method, String target, String body) {
    String group = privateFolder(server) + "/workers";
    send(server, "POST", "/groups" + group, "{'ttl':'5m'}");

    RawResponse response = request(server, method, target.replace("@", group), body);

    assertThat(response.status()).as(response.text()).isEqualTo(409);
    assertThat(response.text()).contains("private folder", "another path");
    String open = RequestTarget.encode(OPEN.replace('\'', '"'));
    send(server, "PUT", "/znodes" + group + "?acl=" + open, "public");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          /barriers | {'parties':1,'ttl':'1m'}  | PUT  | /znodes@
          /barriers | {'parties':1,'ttl':'1m'}  | POST | /queues@
          /locks    | {'every':'1h','ttl':'1m'} | POST | /queues@
          /locks    | {'every':'1h','ttl':'1m'} | PUT  | /znodes@/child
          """)
  void containerWithTheStateOfARecipeGetsTheAclOfItsFolder(
      String recipe, String settings, String method, String target) {
    String folder = privateFolder(server);
    String container = folder + "/job";
    send(server, "POST", recipe + container, settings);

    send(server, method, target.replace("@", container), "x");

    assertThat(aclOf(server, container)).isEqualTo(aclOf(server, folder));
  }

  @Test
  void producerWithOnlyCreateSetsUpAQueueAndGainsNothing() {
    String acl = RequestTarget.encode(OPEN.replace("all", "create").replace('\'', '"'));
    send(server, "PUT", "/znodes/drop?acl=" + acl, "");

    send(server, "PUT", "/queues/drop/jobs", "{'maxAttempts':1,'dead':'/drop/dead'}");
    send(server, "POST", "/queues/drop/jobs", "x");

    assertThat(aclOf(server, "/drop/jobs")).isEqualTo(aclOf(server, "/drop"));
    assertThat(aclOf(server, "/drop/dead")).isEqualTo(aclOf(server, "/drop"));
    assertThat(request(server, "PUT", "/queues/drop/jobs", "{'maxItems':1}").status())
        .isEqualTo(403);
  }

  @Test
  void instanceOfANewServiceCanBeFoundBelowAPrivateFolder() {
    send(server, "PUT", "/znodes/services?acl=creator", "");

    send(server, "PUT", "/services/web/one", "{'port':80}");

    assertThat(aclOf(server, "/services/web")).isEqualTo(Acl.OPEN);
    assertThat(aclOf(server, "/services/web/one")).isEqualTo(Acl.OPEN);
  }

  @ParameterizedTest
  @CsvSource({"auth::all", "''", "%5B"})
  void malformedAclIsBlamedOnTheParameter(String acl) {
    RawResponse response = server.http().put("/znodes/malformed?acl=" + acl, "x");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.text()).contains("parameter", "creator").doesNotContain("body");
  }

  private static String privateFolder(WebServer on) {
    String folder = "/vault" + folderCount++;
    send(on, "PUT", "/znodes" + folder + "?acl=creator", "");
    return folder;
  }

  private static void send(WebServer to, String method, String target, String body) {
    RawResponse response = request(to, method, target, body);
    assertThat(response.status()).as(response.text()).isLessThan(300);
  }

  /** Sends a request as the owner of the folders. In a JSON body, ' stands for ". */
  private static RawResponse request(WebServer to, String method, String target, String body) {
    RawHttpClient owner =
        to.http()
            .as("team:secret")
            .with("Content-Type", body.startsWith("{") ? "application/json" : "text/plain");
    return owner.send(method, target, body.replace('\'', '"').getBytes(UTF_8));
  }

  private static Acl aclOf(WebServer on, String path) {
    return Objects.requireNonNull(on.member.coordinator().state().find(ZPath.of(path)), path).acl();
  }
}
