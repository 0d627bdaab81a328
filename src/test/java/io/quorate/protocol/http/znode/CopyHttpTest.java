package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests copying, moving and restoring subtrees, and the authors that the history records. */
class CopyHttpTest extends ZnodeTestBase {
  @Test
  void subtreeRestoreCanBeUndone() {
    String target = uniqueTarget();
    http().put(target + "/a?parents=true", "old");
    String before = http().put(target + "/b", "gone").header("Quorate-Zxid");
    http().put(target + "/a", "new");
    http().delete(target + "/b");

    JsonNode planned = restore(target, before, true).json();
    assertThat(planned.path("changes")).hasSize(2);
    assertThat(http().get(target + "/a").text()).isEqualTo("new");
    String zxid = restore(target, before, false).json().path("zxid").asString();
    assertThat(http().get(target + "/a").text()).isEqualTo("old");
    assertThat(http().get(target + "/b").text()).isEqualTo("gone");
    restore(target, "0x" + Long.toHexString(Long.decode(zxid) - 1), false);
    assertThat(http().get(target + "/a").text()).isEqualTo("new");
    assertThat(http().get(target + "/b").status()).isEqualTo(404);
  }

  @Test
  void restoreRecreatesDeletedParents() {
    String target = uniqueTarget();
    http().put(target + "/a/b?parents=true", "deep");
    http().put(target + "/a", "middle");
    String before = http().put(target + "/a/other", "stays away").header("Quorate-Zxid");
    http().delete(target + "?recursive=true");

    RawResponse restored = restore(target + "/a/b", before, false);

    assertThat(restored.status()).as(restored.toString()).isEqualTo(200);
    assertThat(restored.json().path("changes").size()).isEqualTo(3);
    assertThat(http().get(target + "/a/b").text()).isEqualTo("deep");
    assertThat(http().get(target + "/a").text()).isEqualTo("middle");
    assertThat(http().get(target + "/a/other").status()).isEqualTo(404);
  }

  @Test
  void restoreRefillsReadOnlyFolders() {
    String target = uniqueTarget();
    RawHttpClient admin = http().as("admin:secret");
    String acl = "[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"%s\"]}]";
    admin.put(target + "/a/b?parents=true", "frozen");
    admin.put(target + "/a?view=acl&recursive=false", acl.formatted("read"));
    String before =
        admin
            .put(target + "?view=acl&recursive=false", acl.formatted("read"))
            .header("Quorate-Zxid");
    admin.put(target + "?view=acl", acl.formatted("all"));
    admin.delete(target + "/a?recursive=true");
    String restore =
        "{\"path\":\"%s\",\"at\":\"%s\",\"keepAcls\":false}".formatted(path(target), before);

    RawResponse restored = withIdempotencyKey(target).post("/restore", restore);
    RawResponse replayed = withIdempotencyKey(target).post("/restore", restore);

    assertThat(restored.json().path("changes")).as(restored.toString()).hasSize(3);
    assertThat(replayed.json().path("changes")).isEqualTo(restored.json().path("changes"));
    assertThat(http().get(target + "/a/b").text()).isEqualTo("frozen");
    assertThat(http().put(target + "/c", "").code()).isEqualTo("NOAUTH");
    assertThat(http().put(target + "/a/c", "").code()).isEqualTo("NOAUTH");
  }

  /** A retry after a lost response finds the source already moved, or nothing left to restore. */
  @Test
  void moveAndRestoreAreReplayedForSameIdempotencyKey() {
    String target = uniqueTarget();
    http().put(target + "/a?parents=true", "old");
    String before = http().post(target + "?name=b", "gone").header("Quorate-Zxid");
    http().put(target + "/a", "new");
    http().delete(target + "/b");
    String move = "{\"from\":\"%s\",\"to\":\"%s\",\"move\":true}";
    String restore = "{\"path\":\"%s\",\"at\":\"%s\"}".formatted(path(target), before);

    RawResponse restored = withIdempotencyKey(target + "-r").post("/restore", restore);
    http().put(target + "/a", "later");
    RawResponse restoredAgain = withIdempotencyKey(target + "-r").post("/restore", restore);
    move = move.formatted(path(target), path(target) + "-moved");
    RawResponse moved = withIdempotencyKey(target + "-m").post("/copy", move);
    RawResponse movedAgain = withIdempotencyKey(target + "-m").post("/copy", move);
    RawResponse other =
        withIdempotencyKey(target + "-m").post("/copy", move.replace("-moved", "-x"));

    assertThat(restored.json().path("changes")).hasSize(2);
    assertThat(restoredAgain.text()).isEqualTo(restored.text());
    assertThat(moved.json().path("znodes").asInt()).isEqualTo(3);
    assertThat(movedAgain.text()).isEqualTo(moved.text());
    assertThat(other.status()).isEqualTo(422);
    assertThat(http().get(target + "-moved/a").text()).isEqualTo("later");
  }

  /** Otherwise a mistyped year would delete everything. */
  @Test
  void restoreToTimeBeforeFirstWriteIsRejected() {
    String target = uniqueTarget();
    http().put(target, "x");

    assertThat(restore(target, "2020-01-01T00:00:00Z", false).status()).isEqualTo(410);
    assertThat(http().get(target).text()).isEqualTo("x");
  }

  private static RawResponse restore(String target, String at, boolean isDryRun) {
    return http()
        .with("Content-Type", "application/json")
        .post(
            "/restore",
            "{\"path\":\"%s\",\"at\":\"%s\",\"dryRun\":%s}".formatted(path(target), at, isDryRun));
  }

  /**
   * Creates a queue of 80 items with a large ACL. The items share the queue's ACL, so they take
   * little memory.
   */
  private static String createQueueWithLargeAcl() {
    String target = uniqueTarget();
    http().put(target, "");
    String acl =
        "[{\"scheme\":\"world\",\"perms\":[\"all\"]},"
            + "{\"scheme\":\"x509\",\"id\":\"CN=%s\",\"perms\":[\"all\"]}]";
    RawResponse aclUpdate =
        http()
            .with("Content-Type", "application/json")
            .put(target + "?view=acl", acl.formatted("x".repeat(60_000)));
    assertThat(aclUpdate.status()).as(aclUpdate.toString()).isEqualTo(200);
    for (int i = 0; i < 80; i++) {
      assertThat(http().post("/queues" + path(target), "").status()).isEqualTo(201);
    }
    return target;
  }

  @Test
  void pageEndsEarlyWhenAclsAreLarge() {
    String target = createQueueWithLargeAcl() + "/ready?view=children&include=acl";

    RawResponse page = http().get(target);

    assertThat(page.json().path("children")).hasSizeBetween(10, 20);
    assertThat(page.text()).hasSizeLessThan(2 << 20);
    String next = target + "&page=" + page.json().path("next").asString();
    assertThat(http().get(next).json().path("children")).hasSizeBetween(10, 20);
  }

  /** Otherwise a 50-byte request could fill the log, and the heap of every member that reads it. */
  @Test
  void aclsCountTowardsCopySizeLimit() {
    String body = "{\"from\":\"%s\",\"to\":\"%s\"}";
    String target = path(createQueueWithLargeAcl());

    RawResponse response =
        http()
            .with("Content-Type", "application/json")
            .post("/copy", body.formatted(target, target + "-copy"));

    assertThat(response.status()).as(response.toString()).isEqualTo(413);
    assertThat(http().get("/znodes" + target + "-copy").status()).isEqualTo(404);
  }

  @Test
  void aclsCountTowardsRestoreSizeLimit() {
    String target = createQueueWithLargeAcl();
    String before = http().get(target).header("Quorate-Zxid");
    assertThat(http().post("/queues" + path(target) + "?take=100", "").json()).hasSize(80);

    RawResponse response = restore(target, before, false);

    assertThat(response.status()).as(response.toString()).isEqualTo(413);
    JsonNode ready = http().get(target + "/ready?view=stat").json();
    assertThat(ready.path("numChildren").asInt()).isZero();
  }

  @Test
  void createAppliesAclParameter() {
    String target = uniqueTarget();
    String readers = "%5B%7B%22scheme%22:%22world%22,%22perms%22:%5B%22read%22%5D%7D%5D";

    assertThat(http().as("billing:pw").put(target + "?acl=creator", "x").status()).isEqualTo(201);
    assertThat(http().get(target).status()).isEqualTo(401);
    assertThat(http().as("billing:pw").get(target).text()).isEqualTo("x");
    assertThat(http().put(uniqueTarget() + "?acl=creator", "x").code()).isEqualTo("INVALIDACL");
    String read = uniqueTarget();
    assertThat(http().put(read + "?acl=" + readers, "x").status()).isEqualTo(201);
    assertThat(http().put(read, "y").status()).isEqualTo(401);
    assertThat(http().get(read).text()).isEqualTo("x");
  }

  @Test
  void movePreservesAclsAndContentTypes() {
    String source = uniqueTarget();
    String destination = uniqueTarget();
    RawHttpClient billing = http().as("billing:pw").with("Content-Type", "application/json");
    http().put(source, "top");
    billing.put(source + "/secret?acl=creator", "{}");
    String body =
        "{\"from\":\"%s\",\"to\":\"%s/deep\",\"move\":true}"
            .formatted(path(source), path(destination));

    RawResponse rejected = http().with("Content-Type", "application/json").post("/copy", body);
    RawResponse moved = billing.post("/copy", body);

    assertThat(rejected.code()).as("part of the subtree is unreadable").isEqualTo("NOAUTH");
    assertThat(moved.status()).as(moved.toString()).isEqualTo(200);
    assertThat(moved.json().path("znodes").asInt()).isEqualTo(2);
    assertThat(http().get(destination + "/deep").text()).isEqualTo("top");
    assertThat(http().get(destination + "/deep/secret").status()).isEqualTo(401);
    RawResponse secret = billing.get(destination + "/deep/secret");
    assertThat(secret.header("Content-Type")).isEqualTo("application/json");
    assertThat(http().get(source).status()).isEqualTo(404);
  }

  /**
   * Queues and elections depend on this order, and a create that hits an existing number would fail
   * forever.
   */
  @ParameterizedTest
  @ValueSource(strings = {"copied", "moved", "restored", "created again and restored", "by hand"})
  void sequenceCounterContinuesFromOriginal(String mode) {
    String source = uniqueTarget();
    String destination = mode.contains("restored") ? source : source + "-next";
    RawHttpClient json = http().with("Content-Type", "application/json");
    http().put(source + "/empty?parents=true", "");
    for (String parent : List.of(source, source + "/empty")) {
      for (int i = 0; i < 5; i++) {
        String child = http().post(parent + "?name=n-&sequential=true", "").header("Location");
        if (i < 4 || parent.endsWith("empty")) {
          http().delete(child);
        }
      }
    }
    int exported = json.get(source + "?view=tree&include=acl").json().path("sequence").asInt();
    String before = http().get(source).header("Quorate-Zxid");

    RawResponse response =
        switch (mode) {
          case "copied", "moved" ->
              json.post(
                  "/copy",
                  "{\"from\":\"%s\",\"to\":\"%s\",\"move\":%s}"
                      .formatted(path(source), path(destination), mode.equals("moved")));
          case "by hand" ->
              json.post(
                  "/txn",
                  """
                  {"then":[{"create":"%1$s"},{"create":"%1$s/empty"},{"sequence":"%1$s","next":%2$s},
                  {"sequence":"%1$s/empty","next":5}]}\
                  """
                      .formatted(path(destination), exported));
          default -> {
            http().delete(source + "?recursive=true");
            if (mode.startsWith("created")) {
              http().put(source + "/empty?parents=true", "");
            }
            yield restore(source, before, false);
          }
        };

    assertThat(response.status()).as(response.toString()).isEqualTo(200);
    assertThat(exported).isEqualTo(6);
    assertThat(http().post(destination + "?name=n-&sequential=true", "").header("Location"))
        .endsWith("/n-0000000006");
    assertThat(http().post(destination + "/empty?name=n-&sequential=true", "").header("Location"))
        .endsWith("/n-0000000005");
  }

  @Test
  void dryRunReportsPlanAndInvalidCopiesAreRejected() {
    String source = uniqueTarget();
    RawHttpClient json = http().with("Content-Type", "application/json");
    JsonNode session = json.post("/sessions", "{}").json();
    http().put(source, "x");
    json.put(
        "/policies?path=" + path(source),
        "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"all\"]}]}");
    http()
        .with("Quorate-Session", session.path("token").asString())
        .put(source + "/worker?mode=ephemeral", "");
    String body = "{\"from\":\"%s\",\"to\":\"%s\",\"%s\":true}";

    JsonNode plan =
        json.post("/copy", body.formatted(path(source), path(source) + "-copy", "dryRun")).json();

    assertThat(plan.path("znodes").asInt()).isEqualTo(1);
    assertThat(plan.path("ephemerals").asInt()).isEqualTo(1);
    assertThat(plan.path("policies").path(0).asString()).isEqualTo(path(source));
    assertThat(http().get(source + "-copy").status()).isEqualTo(404);
    assertThat(json.post("/copy", body.formatted(path(source), "/elsewhere", "move")).code())
        .isEqualTo("EPHEMERAL");
    assertThat(
            json.post("/copy", body.formatted(path(source), path(source) + "/in", "dryRun")).code())
        .isEqualTo("BADARGUMENTS");
    assertThat(json.post("/copy", body.formatted(path(source), path(source), "dryRun")).code())
        .isEqualTo("BADARGUMENTS");
    assertThat(json.post("/copy", body.formatted("/nowhere", "/elsewhere", "dryRun")).status())
        .isEqualTo(404);
  }

  @Test
  void historyRecordsAuthorOfEachChange() {
    String target = uniqueTarget();
    JsonNode session = http().post("/sessions", "{}").json();
    http().put(target, "by an address");
    http()
        .as("billing:pw")
        .with("Quorate-Session", session.get("token").asString())
        .put(target, "by a user");

    JsonNode changes = http().get(target + "?view=history").json();

    JsonNode newest = changes.get(0).get("by");
    assertThat(newest.get("identity").asString()).isEqualTo("digest:billing");
    assertThat(newest.get("session").asString()).isEqualTo(session.get("id").asString());
    assertThat(changes.get(1).get("by").get("identity").asString()).isEqualTo("ip:127.0.0.1");
    assertThat(changes.get(1).get("by").get("session").isNull()).isTrue();
  }
}
