package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.connection.LongPoll;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.data.ACL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that each GET that the OpenAPI description gives an ETag changes it exactly when the
 * response changes, and then wakes its long poll.
 */
class EtagConformanceTest extends WebServerTestBase {
  private static final String USAGE = "/zookeeper/quota/limited/zookeeper_stats";

  private static final List<String> TARGETS =
      List.of(
          "/znodes?path=/app",
          "/znodes?path=/app&view=children&include=data",
          "/znodes?path=/app&view=children&include=acl",
          "/znodes?path=" + USAGE,
          "/text?path=/app",
          "/node?path=/app",
          "/node?path=/app/a&reveal=false",
          "/stat?path=/app",
          "/acl?path=/app",
          "/history?path=/app",
          "/children?path=/app",
          "/children/details?path=/app",
          "/children/details?path=/app&limit=1",
          "/tree?path=/app",
          "/tree?path=/app&depth=1",
          "/tree?path=/app&include=acl&reveal=false",
          "/tree?path=/zookeeper",
          "/locks",
          "/locks?path=/recipes/lock",
          "/groups",
          "/groups?path=/recipes/group",
          "/groups?path=/recipes/group&view=leader",
          "/services",
          "/services/shop",
          "/services/shop?all=true",
          "/services/shop/one",
          "/service-targets",
          "/service-health",
          "/service-health/shop",
          "/queues",
          "/queues?path=/recipes/queue",
          "/counters?path=/recipes/counter",
          "/counters?path=/recipes/late",
          "/node?path=/recipes/late",
          "/rules",
          "/rules?path=/unrelated",
          "/rules?path=/app/a");

  private static final String ACL = "{'acl':[{'scheme':'world','id':'anyone','perms':[%s]}]}";

  private static final List<String> WRITES =
      List.of(
          "PUT /znodes/unrelated 1",
          "PUT /znodes/app 2",
          "PUT /znodes/app/a 2",
          "PUT /znodes/app/a 2",
          "PUT /znodes/app/b 1",
          "PUT /znodes/app/b/c 1",
          "PUT /znodes/app/b/c 2",
          "PUT /znodes/app/b/c/d 1",
          "PUT /acl?recursive=false&path=/app " + ACL.formatted("'read','write','create','delete'"),
          "PUT /acl?recursive=false&path=/app/b " + ACL.formatted("'write','admin','delete'"),
          "PUT /znodes/app/b hidden",
          "PUT /znodes/app/b/c hidden",
          "DELETE /znodes/app/b?recursive=true ",
          "PUT /rules?path=/app/a {'rules':[{'secret':true}]}",
          "PUT /znodes/app/a masked",
          "PUT /znodes/app/p 1",
          "PUT /policies?path=/app/p {'grants':[{'who':'world:anyone','perms':['admin']}]}",
          "PUT /znodes/limited/a 1",
          "POST /locks/recipes/lock {'owner':'a','ttl':'10m'}",
          "PUT /acl?recursive=false&path=/recipes/lock " + ACL.formatted("'read'"),
          "POST /groups/recipes/group {'id':'a','ttl':'10m'}",
          "POST /groups/recipes/group {'id':'b','ttl':'10m'}",
          "PUT /services/shop/one {'port':1}",
          "PUT /services/mail/one {'port':1}",
          "PATCH /services/shop/one {'enabled':false}",
          "PUT /znodes/services/shop/two host:2",
          "PUT /rules?path=/services/shop/two {'rules':[{'secret':true}]}",
          "DELETE /services/shop/one ",
          "POST /queues/recipes/queue first",
          "POST /queues/recipes/queue second",
          "POST /queues/recipes/queue?take=1 ",
          "PUT /rules?path=/unrelated {'rules':[{'keepVersions':2}]}",
          "PUT /znodes/recipes/late 1",
          "POST /txn {'then':[{'add':'/recipes/counter','amount':1}]}");

  @Test
  @Tag("campaign")
  void everyDescribedEtagIsChecked() {
    var described = new TreeSet<String>();
    for (var path : server.apiDescription().path("paths").properties()) {
      if (path.getValue().at("/get/responses/200/headers").has("ETag")) {
        described.add(
            path.getKey().replace("/{path}", "").replace("{name}", "shop").replace("{id}", "one"));
      }
    }

    assertThat(TARGETS.stream().map(target -> target.split("\\?")[0]).distinct())
        .containsExactlyInAnyOrderElementsOf(described);
  }

  @Test
  void etagChangesWithTheResponseAndWakesTheLongPoll() {
    write("PUT /znodes/app/a?parents=true 1");
    write("PUT /rules?path=/app/a {'rules':[{'keepVersions':2}]}");
    write("PUT /znodes/recipes/counter?parents=true 1");
    write("PUT /znodes/limited ");
    write("PUT /znodes/zookeeper/quota/limited/zookeeper_limits?parents=true count=100,bytes=-1");
    write("PUT /znodes" + USAGE + " ");
    List<Follower> followers = TARGETS.stream().map(Follower::new).toList();

    for (String request : WRITES) {
      await()
          .until(
              () -> {
                followers.forEach(Follower::renewExpiredPoll);
                return server.bean(LongPoll.class).waitingCount() == followers.size();
              });
      write(request);
      followers.forEach(follower -> follower.checkAfter(request));
    }

    assertThat(followers).allSatisfy(f -> assertThat(f.changes).as(f.target).isNotEmpty());
  }

  @Test
  void etagOfAJsonViewIsAPreconditionOnTheData() {
    write("PUT /znodes/edited 1");
    String etag = http().get("/node?path=/edited").header("ETag");
    write("PUT /znodes/edited/child 1");

    assertThat(http().with("If-Match", etag).put("/znodes/edited", "2").status()).isEqualTo(200);
    assertThat(http().with("If-Match", etag).put("/znodes/edited", "3").status()).isEqualTo(412);
  }

  private static void write(String request) {
    String[] parts = request.split(" ", 3);
    byte[] body = parts[2].replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    RawResponse response =
        http().with("Content-Type", "application/json").send(parts[0], parts[1], body);
    assertThat(response.status()).as("%s: %s", request, response).isLessThan(300);
  }

  /** A client that follows one target by long polling. */
  private static final class Follower {
    final String target;
    final List<String> changes = new ArrayList<>();
    RawResponse known;
    CompletableFuture<RawResponse> poll;

    Follower(String target) {
      this.target = target;
      known = http().get(target);
      assertThat(known.has("ETag")).as("%s: %s", target, known).isTrue();
      poll = startPoll();
    }

    CompletableFuture<RawResponse> startPoll() {
      RawHttpClient client =
          http().with("If-None-Match", known.header("ETag")).with("Prefer", "wait=60");
      return CompletableFuture.supplyAsync(() -> client.get(target), Thread::startVirtualThread);
    }

    void renewExpiredPoll() {
      if (poll.isDone()) {
        assertThat(poll.join().status()).as("unchanged %s", target).isEqualTo(304);
        poll = startPoll();
      }
    }

    void checkAfter(String request) {
      RawResponse now = http().get(target);
      boolean hasChanged = !content(now).equals(content(known));
      assertThat(!now.header("ETag").equals(known.header("ETag")))
          .as("the ETag of %s changed after %s:%n%s%n%s", target, request, known, now)
          .isEqualTo(hasChanged);
      if (hasChanged) {
        assertThat(poll)
            .as("poll of %s after %s", target, request)
            .succeedsWithin(30, TimeUnit.SECONDS);
        if (poll.join().status() == 304) { // it expired just before the write
          poll = startPoll();
        }
        assertThat(content(poll.join())).as(target).isEqualTo(content(now));
        changes.add(request);
        known = now;
        poll = startPoll();
      }
    }

    /** Returns the body without the fields that differ between reads of the same content. */
    static String content(RawResponse response) {
      return response.text().replaceAll("\"(zxid|next|oldestMs)\":\"?[^,}]*", "");
    }
  }
}
