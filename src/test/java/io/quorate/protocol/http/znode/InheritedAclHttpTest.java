package io.quorate.protocol.http.znode;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the ACL of new znodes in a private folder. */
class InheritedAclHttpTest {
  private static final String OWNER = "{'scheme':'auth','id':'','perms':['all']}";
  private static final String OPEN = "[{'scheme':'world','id':'anyone','perms':['all']}]";

  /** The method, target and body of each way to create znodes in the folder {@code @}. */
  private static final List<String> CREATING_ROUTES =
      """
      PUT  | /znodes@/a/b?parents=true        | x
      PUT  | /znodes@/a/b?parents=true&ttl=1h | x
      PUT  | /text?path=@/a                   | x
      POST | /znodes@/a?name=b&parents=true   | x
      POST | /znodes@?sequential=true         | x
      POST | /txn           | {'then':[{'create':'@/a/b','parents':true}]}
      POST | /txn           | {'then':[{'upsert':'@/a/b','data':'x','parents':true}]}
      POST | /txn           | {'then':[{'create':'@/a','origin':{},'inheritAcl':true}]}
      POST | /txn           | {'then':[{'add':'@/a/b','amount':1}]}
      POST | /counters@/a/b | {'add':1}
      PUT  | /counters@/a   | {'value':1}
      POST | /queues@/a/b   | x
      PUT  | /queues@/a     | {'maxItems':1}
      PUT  | /queues/open   | {'maxAttempts':1,'dead':'@/a/b'}
      POST | /copy          | {'from':'/template','to':'@/a/b'}
      POST | /locks@/a/b    | {'ttl':'1m'}
      POST | /locks@/a/b    | {'ttl':'1m','every':'1h'}
      POST | /groups@/a/b   | {'ttl':'1m','data':'x'}
      POST | /groups@/a/b   | {'ttl':'1m','leads':false}
      POST | /barriers@/a/b | {'ttl':'1m','parties':1}
      """
          .lines()
          .toList();

  private static WebServer server;
  private static int folderCount;

  @BeforeAll
  static void start() {
    server = WebServer.start();
    send(server, "PUT", "/znodes/template/child?parents=true", "public");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void everyNewZnodeGetsTheAclOfItsFolderUnlessThatIsPublic() {
    Seeds.each(
        40,
        seed -> {
          var random = new Random(seed);
          for (String route : CREATING_ROUTES) {
            List<String> forAnyone = new ArrayList<>(List.of("read", "write", "create", "delete"));
            forAnyone.removeIf(permission -> random.nextBoolean());
            String folder = folderThatGrantsToAnyone(forAnyone);
            String[] request = route.replace("@", folder).split(" +\\| ", -1);

            send(server, request[0], request[1], request[2]);

            boolean isPublic = forAnyone.containsAll(List.of("read", "create"));
            assertThat(aclsBelow(folder))
                .as("%s, where anyone may %s", route, forAnyone)
                .isNotEmpty()
                .containsOnly(isPublic ? Acl.OPEN : aclOf(server, folder));
          }
        });
  }

  @Test
  void parentOfARestrictedZnodeGetsTheAclOfAPrivateFolder() {
    String folder = folderThatGrantsToAnyone(List.of("read"));

    send(server, "PUT", "/znodes" + folder + "/a/b?parents=true&acl=creator", "x");

    assertThat(aclOf(server, folder + "/a")).isEqualTo(aclOf(server, folder));
  }

  @Test
  void openZnodeStaysOpenOnlyBetweenEquallyPrivateFolders() {
    String folder = privateFolder(server);
    String equal = privateFolder(server);
    String other = folderThatGrantsToAnyone(List.of("delete"));
    send(server, "PUT", "/znodes" + folder + "/a?acl=" + encode(OPEN), "public");

    send(server, "POST", "/copy", "{'from':'%s/a','to':'%s/a'}".formatted(folder, equal));
    send(
        server,
        "POST",
        "/copy",
        "{'from':'%s/a','to':'%s/a','move':true}".formatted(folder, other));

    assertThat(aclOf(server, equal + "/a")).isEqualTo(Acl.OPEN);
    assertThat(aclOf(server, other + "/a")).isEqualTo(aclOf(server, other));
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
          """)
  void namedOrRestoredOpenAclStaysOpen(String method, String target, String body) {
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
    String lock = openRecipeInPrivateFolder("/locks", "{'ttl':'10s'}");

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
  void dataWithoutAnAclIsRejectedInAnOpenGroupOfAPrivateFolder(
      String method, String target, String body) {
    String group = openRecipeInPrivateFolder("/groups", "{'ttl':'5m'}");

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
    String container = openRecipeInPrivateFolder(recipe, settings);
    String folder = ZPath.of(container).parent().toString();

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
  void instanceGetsTheAclOfAPrivateFolder() {
    send(server, "PUT", "/znodes/services?acl=creator", "");

    send(server, "PUT", "/services/web/one", "{'port':80}");

    assertThat(aclOf(server, "/services/web")).isEqualTo(aclOf(server, "/services"));
    assertThat(aclOf(server, "/services/web/one")).isEqualTo(aclOf(server, "/services"));
  }

  @ParameterizedTest
  @CsvSource({"auth::all", "''", "%5B"})
  void malformedAclIsBlamedOnTheParameter(String acl) {
    RawResponse response = server.http().put("/znodes/malformed?acl=" + acl, "x");

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.text()).contains("parameter", "creator").doesNotContain("body");
  }

  /** Creates the recipe first, and restricts only its folder afterwards. */
  private static String openRecipeInPrivateFolder(String resource, String settings) {
    String folder = "/vault" + folderCount++;
    send(server, "PUT", "/znodes" + folder, "");
    send(server, "POST", resource + folder + "/job", settings);
    send(server, "PUT", "/acl?recursive=false&path=" + folder, "{'acl':[" + OWNER + "]}");
    return folder + "/job";
  }

  private static String folderThatGrantsToAnyone(List<String> permissions) {
    String folder = "/vault" + folderCount++;
    var entries = new ArrayList<>(List.of(OWNER));
    permissions.forEach(
        each -> entries.add("{'scheme':'world','id':'anyone','perms':['" + each + "']}"));
    send(server, "PUT", "/znodes" + folder + "?acl=" + encode(entries.toString()), "");
    return folder;
  }

  private static String encode(String json) {
    return RequestTarget.encode(json.replace('\'', '"'));
  }

  private static List<Acl> aclsBelow(String folder) {
    var acls = new ArrayList<Acl>();
    server
        .member
        .coordinator()
        .state()
        .tree()
        .forEachBelow(ZPath.of(folder), (path, node) -> acls.add(node.acl()));
    return acls;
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
