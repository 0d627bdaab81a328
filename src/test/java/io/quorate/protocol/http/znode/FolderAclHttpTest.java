package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import io.quorate.protocol.http.exchange.RequestTarget;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what a change of a folder's ACL means for the znodes below it. */
class FolderAclHttpTest {
  private static final String TEAM = "team:secret";
  private static final String BOB = "bob:secret";
  private static final String TEAM_ONLY = "[" + entry(TEAM, "all") + "]";
  private static final String WITH_BOB = "[" + entry(TEAM, "all") + "," + entry(BOB, "read") + "]";

  private static WebServer server;
  private static int folderCount;

  private final String folder = "/folder" + folderCount++;

  @BeforeAll
  static void start() {
    server = WebServer.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void createFolder() {
    create("", WITH_BOB);
  }

  @Test
  void removalOfAReaderNeedsAChoiceIfItKeepsAccessBelow() {
    succeed(as(TEAM).put("/znodes" + folder + "/a/password?parents=true", "old"));

    RawResponse rejected = setAcl("", TEAM_ONLY);

    assertThat(rejected.code()).isEqualTo("WIDERACCESS");
    assertThat(rejected.text()).contains("recursive=true", "recursive=false", "policy");
    assertThat(statusOfRead(BOB, "")).isEqualTo(200);

    succeed(setAcl("&recursive=false", TEAM_ONLY));

    assertThat(statusOfRead(BOB, "")).isEqualTo(403);
    assertThat(statusOfRead(BOB, "/a/password")).isEqualTo(200);

    succeed(setAcl("&recursive=true", TEAM_ONLY));

    assertThat(statusOfRead(BOB, "/a/password")).isEqualTo(403);
    assertThat(statusOfRead(TEAM, "/a/password")).isEqualTo(200);
  }

  @Test
  void changeThatLeavesNoAccessBehindNeedsNoChoice() {
    create("/shared", "[" + entry(TEAM, "all") + "," + entry("carol:secret", "read") + "]");

    succeed(setAcl("", TEAM_ONLY));
    succeed(setAcl("", WITH_BOB));
  }

  @Test
  void itemsOfAQueueFollowItsAclWithoutAChoice() {
    succeed(as(TEAM).post("/queues" + folder, "job"));

    succeed(setAcl("", TEAM_ONLY));

    assertThat(statusOfRead(BOB, "/ready")).isEqualTo(403);
  }

  @Test
  void recursiveChangeGrantsNothingBelow() {
    create("/vault", TEAM_ONLY);

    succeed(setAcl("&recursive=true", WITH_BOB));

    assertThat(statusOfRead(BOB, "/vault")).isEqualTo(403);
  }

  @Test
  void recursiveChangeRestrictsRecipes() {
    succeed(as(TEAM).post("/queues" + folder + "/jobs", "job"));
    succeed(json().post("/groups" + folder + "/primary", "{\"ttl\":\"1m\",\"data\":\"x\"}"));

    succeed(setAcl("&recursive=true", TEAM_ONLY));

    assertThat(as(BOB).get("/queues" + folder + "/jobs").status()).isEqualTo(403);
    assertThat(as(BOB).get("/groups" + folder + "/primary").status()).isEqualTo(403);
    assertThat(succeed(as(TEAM).post("/queues" + folder + "/jobs?take=1", "")).text())
        .contains("job");
  }

  @Test
  void recursiveChangeFailsAsAWholeWithoutAdminOnOneZnode() {
    create("/hidden", "[" + entry(BOB, "all") + "]");
    create("/value", WITH_BOB);

    RawResponse rejected = setAcl("&recursive=true", TEAM_ONLY);

    assertThat(rejected.code()).isEqualTo("NOAUTH");
    assertThat(rejected.text()).doesNotContain("hidden");
    assertThat(statusOfRead(BOB, "")).isEqualTo(200);
    assertThat(statusOfRead(BOB, "/value")).isEqualTo(200);
  }

  @Test
  void newWatchIsDeniedOnlyIfItsClientMayReadNothingThere() {
    String watch = "/watch?duration=0s&path=" + folder;
    RawHttpClient carol = as("carol:secret");

    assertThat(carol.get(watch + "&depth=*").code()).isEqualTo("NOAUTH");
    assertThat(carol.get(watch + "&depth=*&initial=snapshot").code()).isEqualTo("NOAUTH");
    assertThat(server.http().get(watch).status()).isEqualTo(401);
    succeed(carol.get(watch + "/missing"));
    succeed(carol.get(watch + "&since=" + carol.get("/znodes?view=stat").header("Quorate-Zxid")));

    create("/shared", "[" + entry("carol:secret", "read") + "]");

    succeed(carol.get(watch + "&depth=*"));
    assertThat(carol.get(watch).code()).isEqualTo("NOAUTH");
  }

  @Test
  void watchOfTheChildrenIsDeniedIfOnlyAGrandchildIsReadable() {
    create("/a", TEAM_ONLY);
    create("/a/shared", "[" + entry("carol:secret", "read") + "]");

    assertThat(as("carol:secret").get("/watch?duration=0s&depth=1&path=" + folder).code())
        .isEqualTo("NOAUTH");
  }

  @Test
  void recursiveChangeThatNamesItsAuthorDifferentlyIsALockout() {
    create("/a", TEAM_ONLY);
    String byAddress = "[{\"scheme\":\"ip\",\"id\":\"127.0.0.1\",\"perms\":[\"all\"]}]";

    assertThat(setAcl("&recursive=true", byAddress).code()).isEqualTo("LOCKOUT");
    assertThat(statusOfRead(TEAM, "/a")).isEqualTo(200);
    succeed(setAcl("&recursive=true&allow-lockout=true", byAddress));
  }

  private void create(String child, String acl) {
    succeed(as(TEAM).put("/znodes" + folder + child + "?acl=" + RequestTarget.encode(acl), ""));
  }

  private RawResponse setAcl(String parameters, String acl) {
    return json().put("/znodes" + folder + "?view=acl" + parameters, acl);
  }

  private int statusOfRead(String login, String child) {
    return as(login).get("/znodes" + folder + child).status();
  }

  private static String entry(String login, String permission) {
    return "{\"scheme\":\"digest\",\"id\":\"%s:%s\",\"perms\":[\"%s\"]}"
        .formatted(login.replace(":secret", ""), WebServer.digest(login), permission);
  }

  private static RawHttpClient json() {
    return as(TEAM).with("Content-Type", "application/json");
  }

  private static RawHttpClient as(String login) {
    return server.http().as(login);
  }

  private static RawResponse succeed(RawResponse response) {
    assertThat(response.status()).as(response.text()).isLessThan(300);
    return response;
  }
}
