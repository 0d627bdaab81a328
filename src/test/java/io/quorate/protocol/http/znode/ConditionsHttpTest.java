package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.WebServer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests conditional requests, versions, parent creation, create modes, deletes and idempotency
 * keys.
 */
class ConditionsHttpTest extends ZnodeTestBase {
  // Conditions

  @Test
  void unchangedZnodeReturns304() {
    String target = uniqueTarget();
    String etag = http().put(target, "x").header("ETag");

    RawResponse same = http().with("If-None-Match", etag).get(target);
    RawResponse oneOfMany = http().with("If-None-Match", "\"0xffff\", W/" + etag).get(target);
    RawResponse other = http().with("If-None-Match", "\"0xffff\"").get(target);

    assertThat(same.status()).isEqualTo(304);
    assertThat(same.header("ETag")).isEqualTo(etag);
    assertThat(same.has("Quorate-Zxid")).isTrue();
    assertThat(oneOfMany.status()).isEqualTo(304);
    assertThat(other.status()).isEqualTo(200);
    assertThat(http().with("If-None-Match", "0x1").get(target).status()).isEqualTo(400);
  }

  @Test
  void missingZnodeHasEtag() {
    RawResponse response = http().get("/znodes/absent");

    assertThat(response.status()).isEqualTo(404);
    assertThat(response.header("ETag")).isEqualTo("\"0x0\"");
    assertThat(response.code()).isEqualTo("NONODE");
    assertThat(response.json().path("path").asString()).isEqualTo("/absent");
    assertThat(response.json().path("status").asInt()).isEqualTo(404);
    assertThat(response.json().has("title")).isTrue();
    assertThat(response.json().has("type")).isTrue();
    assertThat(response.json().path("instance").asString()).isEqualTo("/znodes/absent");
    assertThat(response.has("Quorate-Zxid")).isTrue();
  }

  @Test
  void etagConditionsGiveCreateOnlyAndReplaceOnly() {
    String target = uniqueTarget();
    RawResponse created = http().with("If-None-Match", "*").put(target, "1");
    String etag = created.header("ETag");

    RawResponse again = http().with("If-None-Match", "*").put(target, "2");
    RawResponse replaced = http().with("If-Match", etag).put(target, "3");
    RawResponse stale = http().with("If-Match", etag).put(target, "4");
    RawResponse weak = http().with("If-Match", "W/" + etag).put(target, "4");
    RawResponse absent = http().with("If-Match", etag).put("/znodes/absent", "5");
    RawResponse any = http().with("If-Match", "*").put("/znodes/absent", "5");

    assertThat(created.status()).isEqualTo(201);
    assertThat(again.status()).isEqualTo(412);
    assertThat(again.code()).isEqualTo("NODEEXISTS");
    assertThat(replaced.status()).isEqualTo(200);
    assertThat(stale.status()).isEqualTo(412);
    assertThat(stale.code()).isEqualTo("BADVERSION");
    assertThat(weak.status()).isEqualTo(412);
    assertThat(absent.status()).isEqualTo(412);
    assertThat(absent.code()).isEqualTo("NONODE");
    assertThat(any.status()).isEqualTo(412);
    assertThat(http().get(target).text()).isEqualTo("3");
  }

  /** Ignoring such a header would replace the data with a part of it, or lose an update. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "PUT|Content-Range|bytes 0-1/9|400",
        "PUT|If-Unmodified-Since|Mon, 21 Dec 2020 21:37:43 GMT|412",
        "DELETE|If-Unmodified-Since|Mon, 21 Dec 2020 21:37:43 GMT|412",
        "POST|Content-Range|bytes 0-1/9|400"
      })
  void contentRangeAndUnmodifiedSinceAreNotIgnored(
      String method, String header, String value, int status) {
    String target = uniqueTarget();
    http().put(target, "whole");
    String requestTarget = target + (method.equals("POST") ? "?name=child" : "");

    RawResponse response =
        http().with(header, value).send(method, requestTarget, new byte[] {1, 2});

    assertThat(response.status()).as(response.toString()).isEqualTo(status);
    assertThat(response.outcome()).isEqualTo("not-applied");
    assertThat(http().get(target).text()).isEqualTo("whole");
    assertThat(http().get(target + "/child").status()).isEqualTo(404);
  }

  /**
   * Source: RFC 9110 §13.1.4: the header is ignored if If-Match is present or its value is not a
   * date.
   */
  @Test
  void writeHonoursIfUnmodifiedSince() {
    String target = uniqueTarget();
    String longAgo = "Mon, 21 Dec 2020 21:37:43 GMT";

    RawResponse created = http().with("If-Unmodified-Since", longAgo).put(target, "1");
    String modified = created.header("Last-Modified");
    RawResponse unmodified = http().with("If-Unmodified-Since", modified).put(target, "2");
    RawResponse byTag =
        http()
            .with("If-Match", unmodified.header("ETag"))
            .with("If-Unmodified-Since", longAgo)
            .put(target, "3");
    RawResponse noDate = http().with("If-Unmodified-Since", "yesterday").put(target, "4");
    RawResponse first =
        withIdempotencyKey(target)
            .with("If-Unmodified-Since", noDate.header("Last-Modified"))
            .delete(target);
    RawResponse again =
        withIdempotencyKey(target)
            .with("If-Unmodified-Since", noDate.header("Last-Modified"))
            .delete(target);

    assertThat(created.status()).isEqualTo(201);
    assertThat(unmodified.status()).as(unmodified.toString()).isEqualTo(200);
    assertThat(byTag.status()).isEqualTo(200);
    assertThat(noDate.status()).isEqualTo(200);
    assertThat(List.of(first.status(), again.status())).containsExactly(204, 204);
  }

  @Test
  void readHonoursDateConditions() {
    String target = uniqueTarget();
    String modified = http().put(target, "1").header("Last-Modified");
    String longAgo = "Mon, 21 Dec 2020 21:37:43 GMT";

    assertThat(http().with("If-Modified-Since", modified).get(target).status()).isEqualTo(304);
    assertThat(http().with("If-Modified-Since", longAgo).get(target).text()).isEqualTo("1");
    assertThat(http().with("If-Modified-Since", "yesterday").get(target).text()).isEqualTo("1");
    assertThat(
            http()
                .with("If-None-Match", "\"0x1\"")
                .with("If-Modified-Since", modified)
                .get(target)
                .status())
        .isEqualTo(200);
    assertThat(http().with("If-Unmodified-Since", longAgo).get(target).status()).isEqualTo(412);
  }

  @Test
  void versionParameterHasZooKeeperSemantics() {
    String target = uniqueTarget();
    http().put(target, "0");

    RawResponse right = http().put(target + "?version=0", "1");
    RawResponse wrong = http().put(target + "?version=0", "2");
    RawResponse absent = http().put("/znodes/absent?version=0", "2");
    RawResponse both = http().with("If-Match", "*").put(target + "?version=1", "2");

    assertThat(right.status()).isEqualTo(200);
    assertThat(wrong.status()).isEqualTo(412);
    assertThat(wrong.code()).isEqualTo("BADVERSION");
    assertThat(absent.status()).isEqualTo(404);
    assertThat(absent.code()).isEqualTo("NONODE");
    assertThat(both.status()).isEqualTo(400);
  }

  @Test
  void rejectedWriteTakesNoZxid() {
    String target = uniqueTarget();
    String zxid = http().put(target, "0").header("Quorate-Zxid");

    RawResponse rejected = http().with("If-None-Match", "*").put(target, "2");

    assertThat(rejected.header("Quorate-Zxid")).isEqualTo(zxid);
  }

  // Creating

  @Test
  void parentsAreCreatedOnlyOnRequest() {
    String target = uniqueTarget();

    RawResponse withoutParents = http().put(target + "/a/b", "x");
    RawResponse withParents = http().put(target + "/a/b?parents=true", "x");

    assertThat(withoutParents.status()).isEqualTo(404);
    assertThat(withoutParents.json().path("path").asString()).isEqualTo(path(target) + "/a");
    assertThat(withParents.status()).isEqualTo(201);
    assertThat(http().get(target).status()).isEqualTo(200);
  }

  @Test
  void postCreatesChild() {
    String target = uniqueTarget();
    http().put(target, "");

    RawResponse created = http().post(target + "?name=a%20b", "x");
    RawResponse again = http().post(target + "?name=a%20b", "x");
    RawResponse nameless = http().post(target, "x");
    RawResponse slash = http().post(target + "?name=a%2Fb", "x");
    RawResponse orphan = http().post("/znodes/absent?name=a", "x");

    assertThat(created.status()).isEqualTo(201);
    assertThat(created.header("Location")).isEqualTo(target + "/a%20b");
    assertThat(again.status()).isEqualTo(409);
    assertThat(again.code()).isEqualTo("NODEEXISTS");
    assertThat(nameless.status()).isEqualTo(400);
    assertThat(slash.status()).isEqualTo(400);
    assertThat(orphan.status()).isEqualTo(404);
  }

  @Test
  void sequentialNamesHaveTenDigits() {
    String target = uniqueTarget();
    http().put(target, "");

    RawResponse first = http().post(target + "?name=n-&sequential=true", "");
    RawResponse second = http().post(target + "?name=&sequential", "");

    assertThat(first.header("Location")).isEqualTo(target + "/n-0000000000");
    assertThat(second.header("Location")).isEqualTo(target + "/0000000001");
    assertThat(second.json().path("path").asString()).isEqualTo(path(target) + "/0000000001");
  }

  @ParameterizedTest
  @CsvSource({
    "mode=container, 201",
    "mode=persistent, 201",
    "ttl=30s, 201",
    "ttl=PT1H, 201",
    "ttl=1h30m, 201",
    "ttl=30s&mode=container, 400",
    "ttl=0s, 400",
    "ttl=soon, 400",
    "mode=sometimes, 400",
    "mode=ephemeral, 401",
    "sequential=true, 400"
  })
  void modeAndTtlParametersAreValidated(String query, int status) {
    assertThat(http().put(uniqueTarget() + "?" + query, "").status()).isEqualTo(status);
  }

  // Deleting

  @Test
  void deleteChecksConditionsAndChildren() {
    String target = uniqueTarget();
    String etag = http().put(target, "").header("ETag");
    http().put(target + "/a", "");

    RawResponse notEmpty = http().delete(target);
    RawResponse stale = http().with("If-Match", "\"0xfff\"").delete(target + "/a");
    RawResponse wrong = http().delete(target + "/a?version=7");
    RawResponse child = http().delete(target + "/a?version=0");
    RawResponse node = http().with("If-Match", etag).delete(target);
    RawResponse absent = http().delete(target);

    assertThat(notEmpty.status()).isEqualTo(409);
    assertThat(notEmpty.code()).isEqualTo("NOTEMPTY");
    assertThat(stale.status()).isEqualTo(412);
    assertThat(wrong.status()).isEqualTo(412);
    assertThat(child.status()).isEqualTo(204);
    assertThat(child.body()).isEmpty();
    assertThat(child.has("Quorate-Zxid")).isTrue();
    assertThat(node.status()).isEqualTo(204);
    assertThat(absent.status()).isEqualTo(404);
    assertThat(http().delete("/znodes").status()).isEqualTo(400);
  }

  @Test
  void recursiveDeleteIsAllOrNothing() {
    String target = uniqueTarget();
    http().put(target, "");
    for (int i = 0; i < 10; i++) {
      http().put(target + "/" + i + "/x?parents=true", "");
    }
    String big = uniqueTarget();
    http().put(big, "");
    for (int i = 0; i < 50; i++) {
      http().put(big + "/" + i, "");
    }

    RawResponse deleted = http().delete(target + "?recursive=true");
    RawResponse rejected = http().delete(big + "?recursive=true");

    assertThat(deleted.status()).isEqualTo(204);
    assertThat(http().get(target).status()).isEqualTo(404);
    assertThat(rejected.status()).isEqualTo(413);
    assertThat(rejected.json().path("limit").asInt()).isEqualTo(50);
    assertThat(rejected.json().path("resultTooLarge").asBoolean(true)).isFalse();
    assertThat(rejected.outcome()).isEqualTo("not-applied");
    assertThat(http().get(big + "?view=stat").json().path("numChildren").asInt()).isEqualTo(50);
  }

  // Idempotency keys

  @Test
  void bodyThatIsTooLargeIsNoReasonToOmitTheKey() {
    RawResponse rejected =
        http().with("Idempotency-Key", "large-body").put(uniqueTarget(), "x".repeat((1 << 20) + 1));

    assertThat(rejected.status()).isEqualTo(413);
    assertThat(rejected.json().path("resultTooLarge").asBoolean(true)).isFalse();
  }

  @Test
  void resultThatIsTooLargeForAKeyIsNamedInAField() {
    String operations = ",{\"check\":\"/\",\"version\":0}".repeat(500).substring(1);

    RawResponse rejected =
        http()
            .with("Content-Type", "application/json")
            .with("Idempotency-Key", "large-result")
            .post("/txn", "{\"then\":[" + operations + "]}");

    assertThat(rejected.status()).isEqualTo(413);
    assertThat(rejected.header("Quorate-Zxid")).isNotEmpty();
    assertThat(rejected.json().path("resultTooLarge").asBoolean(false)).isTrue();
    assertThat(rejected.json().path("detail").asString()).contains("Idempotency-Key");
  }

  @Test
  void rejectedFencingTokenIsNamedInAFieldAlsoInAReplay() {
    for (int attempt = 0; attempt < 2; attempt++) {
      RawResponse rejected =
          http()
              .with("Quorate-Holding", "/not%20held@0x2a")
              .with("Idempotency-Key", "stale-token")
              .put("/znodes/fenced-write", "x");

      assertThat(rejected.status()).isEqualTo(412);
      assertThat(rejected.json().path("fence").asString()).isEqualTo("0x2a");
      assertThat(rejected.json().path("path").asString()).isEqualTo("/not held");
      assertThat(rejected.json().path("detail").asString()).endsWith(" 0x2a");
    }
  }

  @Test
  void repeatedIdempotencyKeyReplaysFirstResponse() {
    String target = uniqueTarget();
    http().put(target, "");

    RawResponse first = http().with("Idempotency-Key", "k1").post(target + "?name=a", "x");
    RawResponse again = http().with("Idempotency-Key", "k1").post(target + "?name=a", "x");
    RawResponse other = http().with("Idempotency-Key", "k1").post(target + "?name=a", "y");
    RawResponse otherUser =
        http().as("erp:pw").with("Idempotency-Key", "k1").post(target + "?name=a", "x");

    assertThat(first.status()).isEqualTo(201);
    assertThat(again.status()).isEqualTo(201);
    assertThat(again.header("Location")).isEqualTo(first.header("Location"));
    assertThat(again.header("Quorate-Zxid")).isEqualTo(first.header("Quorate-Zxid"));
    assertThat(again.json()).isEqualTo(first.json());
    assertThat(other.status()).isEqualTo(422);
    assertThat(otherUser.status()).isEqualTo(409);
  }

  @Test
  void rejectionIsReplayedForSameIdempotencyKey() {
    String target = uniqueTarget();

    RawResponse first = http().with("Idempotency-Key", "k2").delete(target);
    http().put(target, "");
    RawResponse again = http().with("Idempotency-Key", "k2").delete(target);

    assertThat(first.status()).isEqualTo(404);
    assertThat(again.status()).isEqualTo(404);
    assertThat(http().get(target).status()).isEqualTo(200);
    assertThat(http().with("Idempotency-Key", "x".repeat(257)).delete(target).status())
        .isEqualTo(400);
  }

  @Test
  void idempotencyKeyLimitRejectsInsteadOfEvicting() {
    RawResponse rejected;
    try (WebServer dedicatedServer = WebServer.start()) {
      rejected = dedicatedServer.http().get("/znodes");
      for (int i = 0; i < 101 && rejected.status() != 429; i++) {
        rejected = dedicatedServer.http().with("Idempotency-Key", "k" + i).put("/znodes/a", "" + i);
      }
    }

    assertThat(rejected.status()).isEqualTo(429);
    assertThat(rejected.has("Retry-After")).isTrue();
    assertThat(rejected.outcome()).isEqualTo("not-applied");
  }
}
