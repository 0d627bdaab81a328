package io.quorate.protocol.http.policy;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class AccessHttpTest {
  private static final String OPERATOR = "admin:secret";

  private static WebServer server;

  @BeforeAll
  static void start() {
    server = WebServer.start(WebServer.SETTINGS, "--quorate.super-digest=" + WebServer.SUPER);
    grant("/", "reader", "read");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void operatorHasAllPermissionsFromTheRoot() {
    JsonNode access = access(OPERATOR, "?keyBase64=_w==");

    assertThat(access.path("name").asString()).isEqualTo("admin");
    assertThat(access.path("operator").asBoolean()).isTrue();
    assertThat(texts(access, "readableRoots")).containsExactly("/");
    assertThat(texts(access, "znodePerms")).hasSize(5);
    assertThat(texts(access, "keyPerms")).containsExactly("read", "write", "admin");
    assertThat(access.path("keyWritable").asBoolean()).isTrue();
    assertThat(access.has("readableServices")).isFalse();
  }

  @Test
  void rootsAreTheReadableZnodesWithoutAReadableParent() {
    create("/a/b/c/denied/again", "/acl/hidden/open");
    for (String path : List.of("/a/b", "/a/b/c", "/a/b/c/denied/again", "/acl", "/missing")) {
      grant(path, "ann", "read");
    }
    grant("/a/b/c/denied", "other", "read");
    setWorldAcl("/acl", "write");
    setWorldAcl("/acl/hidden", "write");

    JsonNode access = access("ann:pw", "");

    assertThat(texts(access, "readableRoots"))
        .containsExactlyInAnyOrder("/a/b", "/a/b/c/denied/again", "/acl/hidden/open");
    assertThat(texts(access, "znodePerms")).containsExactly("read");
  }

  @Test
  void writableChildrenFollowTheirOwnAclsAndPolicies() {
    create("/services/web/own", "/services/web/acl", "/services/web/policy", "/services/db");
    grant("/services/web", "web", "all");
    grant("/services/web/policy", "web", "read");
    setWorldAcl("/services/web/acl", "read");

    JsonNode access = access("web:pw", "?path=/services/web");

    assertThat(texts(access, "writableChildren")).containsExactly("own");
    assertThat(texts(access, "readableServices")).containsExactly("web");
  }

  @Test
  void rulesAreEditableOnlyWithTheAdminPermission() {
    grant("/mine", "eve", "admin");
    grant("/theirs", "eve", "read");
    put("/rules?path=/mine", "{'secret':true}");
    put("/rules?path=/theirs", "{'secret':true}");

    assertThat(texts(access("eve:pw", ""), "editableRules")).containsExactly("/mine");
  }

  @Test
  void secretRulesTagChangesOnlyWithSecretRules() {
    String before = access("reader:pw", "").required("secretRulesTag").asString();

    put("/rules?path=/tagged", "{'keepVersions':1}");
    String afterPlainRule = access("reader:pw", "").required("secretRulesTag").asString();
    put("/rules?path=/tagged", "{'secret':true}");

    assertThat(afterPlainRule).isEqualTo(before);
    assertThat(access("reader:pw", "").required("secretRulesTag").asString()).isNotEqualTo(before);
  }

  @Test
  void readerOfTheRootMayReadButNotWriteKeys() {
    JsonNode access = access("reader:pw", "?key=a");

    assertThat(texts(access, "keyPerms")).containsExactly("read");
    assertThat(access.required("keyWritable").asBoolean()).isFalse();
  }

  @Test
  void responseToACallerWithoutGrantsDoesNotDependOnTheTree() {
    JsonNode before = server.http().get("/access?path=/secret").json();

    create("/secret/child");
    grant("/secret", "other", "all");
    put("/rules?path=/secret", "{'secret':true}");

    assertThat(server.http().get("/access?path=/secret").json()).isEqualTo(before);
    assertThat(before.toString()).doesNotContain("/", "name");
    assertThat(texts(before, "znodePerms")).isEmpty();
  }

  private static JsonNode access(String credentials, String query) {
    RawResponse response = server.http().as(credentials).get("/access" + query);
    assertThat(response.status()).as(response.toString()).isEqualTo(200);
    return response.json();
  }

  private static List<String> texts(JsonNode access, String field) {
    return access.required(field).valueStream().map(JsonNode::asString).toList();
  }

  private static void create(String... paths) {
    for (String path : paths) {
      put("/znodes" + path + "?parents=true", "{}");
    }
  }

  private static void grant(String path, String user, String permission) {
    put(
        "/policies?path=" + path,
        "{'grants':[{'who':'digest:%s:%s','perms':['%s']}]}"
            .formatted(user, WebServer.digest(user + ":pw"), permission));
  }

  private static void setWorldAcl(String path, String permission) {
    put(
        "/znodes" + path + "?view=acl&recursive=false",
        "[{'scheme':'world','id':'anyone','perms':['" + permission + "']}]");
  }

  private static void put(String target, String json) {
    RawResponse response =
        server
            .http()
            .as(OPERATOR)
            .with("Content-Type", "application/json")
            .put(target, json.replace('\'', '"'));
    assertThat(response.status()).as(response.toString()).isIn(200, 201);
  }
}
