package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.state.Command;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests {@code quorate requeue} and its route. */
class RequeueCommandTest extends RecipeTestBase {
  private static final String OPERATOR = "--user=admin:secret";

  @Test
  void itemsKeepOrderPriorityAndTypeAndGetNewAttempts() {
    runOk("create", "/order/jobs", "--parents");
    add("/order/dead", "second");
    ok(
        server
            .http()
            .with("Content-Type", "text/csv")
            .post("/queues/order/dead?priority=1", "first"));
    add("/order/dead", "third");
    JsonNode failed = take("/order/dead").path(0);
    ok(server.http().put("/queue-items/lease?path=/order/dead&lease=0s" + leaseOf(failed), ""));

    assertThat(runOk("requeue", "/order/dead", "/order/jobs"))
        .isEqualTo("moved 3 items to /order/jobs\n");

    JsonNode items = takeAll("/order/jobs");
    assertThat(items.findValuesAsString("data")).containsExactly("first", "second", "third");
    assertThat(items.findValuesAsString("attempt")).containsOnly("1");
    assertThat(items.path(0).path("contentType").asString()).isEqualTo("text/csv");
    assertThat(takeAll("/order/dead")).isEmpty();
  }

  @Test
  void laterBatchesLeaveLeasedAndNewItems() {
    var large = new Command.AddItem(ZPath.of("/big/dead"), Bytes.wrap(new byte[1_000]), null, 5, 0);
    for (int i = 0; i < 1_003; i++) {
      server.member.submit(large);
    }
    runOk("create", "/big/jobs");
    runOk("create", "/big/other");
    String body = "{'from':'/big/dead','to':'/big/jobs'}";
    JsonNode first = send("POST", "/queue-items/requeue", body).json();
    take("/big/dead");
    add("/big/dead", "new");

    JsonNode second =
        send("POST", "/queue-items/requeue?until=" + first.path("until").asString(), body).json();

    assertThat(List.of(first, second))
        .map(batch -> batch.path("moved") + " " + batch.path("more"))
        .containsExactly("1000 true", "2 false");
    assertThat(runOk("requeue", "/big/jobs", "/big/other")).startsWith("moved 1002 items");
  }

  @Test
  void retryWithTheSameKeyMovesNothingMore() {
    add("/retry/dead", "1");
    runOk("create", "/retry/jobs");
    RawResponse first = requeueWithKey();
    add("/retry/dead", "2");

    RawResponse retry = requeueWithKey();

    assertThat(retry.json().path("moved")).isEqualTo(first.json().path("moved"));
    assertThat(retry.json().path("more").asBoolean()).isFalse();
    assertThat(childCount("/retry/jobs/ready")).isOne();
  }

  private static RawResponse requeueWithKey() {
    byte[] body = "{\"from\":\"/retry/dead\",\"to\":\"/retry/jobs\"}".getBytes(UTF_8);
    return ok(
        server
            .http()
            .with("Content-Type", "application/json")
            .with("Idempotency-Key", "requeue-1")
            .send("POST", "/queue-items/requeue", body));
  }

  @Test
  void fullDestinationGetsWhatFits() {
    add("/full/dead", "1");
    add("/full/dead", "2");
    send("PUT", "/queues/full/jobs", "{'maxItems':1}");

    Result result = run("requeue", "/full/dead", "/full/jobs");

    assertThat(result.status()).isOne();
    assertThat(result.err()).contains("moved 1 item", "QUEUEFULL");
    assertThat(takeAll("/full/dead").findValuesAsString("data")).containsExactly("2");
  }

  @Test
  void quotaOfBothQueuesRejectsOnlyADestinationThatIsNoQueue() {
    add("/quota/dead", "12");
    add("/quota/other", "1");
    send("PUT", "/queues/quota/jobs", "{'maxItems':9}");
    send("PUT", "/queues/quota/small", "{'maxItems':9}");
    run("rule", "/quota/small", "--max-count=1", OPERATOR);
    run("rule", "/quota", "--max-count=1", "--max-bytes=1", OPERATOR);

    for (String to : List.of("/quota/small", "/quota/other/ready")) {
      assertThat(run("requeue", "/quota/dead", to).err()).as(to).contains("QUOTAEXCEEDED");
    }
    assertThat(runOk("requeue", "/quota/dead", "/quota/jobs")).startsWith("moved 1 item ");
  }

  @Test
  void widerAccessNeedsTheOptionAlsoForARenamedCopy() {
    add("/wide/jobs", "card");
    runOk("copy", "/wide/jobs", "/wide/dead");
    runOk("acl", "/wide/dead", "ip:127.0.0.1:all");

    assertThat(run("requeue", "/wide/dead", "/wide/jobs").err()).contains("WIDERACCESS");
    assertThat(childCount("/wide/dead/ready")).isOne();
    runOk("requeue", "/wide/dead", "/wide/jobs", "--allow-wider-access");
    assertThat(childCount("/wide/jobs/ready")).isEqualTo(2);
  }

  @Test
  void secretsAndFormatsAreProtected() {
    add("/ruled/dead", "card");
    runOk("create", "/ruled/json");
    runOk("create", "/ruled/jobs");
    runOk("rule", "/ruled/json", "--format=json", OPERATOR);
    assertThat(run("requeue", "/ruled/dead", "/ruled/json").err()).contains("INVALIDVALUE");

    runOk("rule", "/ruled/dead", "--secret", OPERATOR);
    assertThat(run("requeue", "/ruled/dead", "/ruled/jobs").err()).contains("unmasked");
  }

  @Test
  void mistypedPathsAreRejected() {
    add("/typo/dead", "1");
    set("/typo/value", "1");

    assertThat(run("requeue", "/typo/daed", "/typo/dead").err()).contains("NONODE", "/typo/daed");
    assertThat(run("requeue", "/typo/dead", "/typo/jobs").err())
        .contains("NONODE", "quorate create TO");
    assertThat(run("requeue", "/typo/dead", "/typo/dead").err()).contains("another queue");
    assertThat(run("requeue", "/typo/dead", "/typo/value").err()).contains("not a queue");
    for (String folder : List.of("ready", "taken", "delayed/jobs")) {
      assertThat(run("requeue", "/typo/dead", "/typo/dead/" + folder).err())
          .contains("outside its items");
    }
    assertThat(exists("/typo/jobs")).isFalse();
  }

  private static void add(String queue, String data) {
    ok(server.http().post("/queues" + queue, data));
  }

  private static JsonNode take(String queue) {
    return ok(server.http().post("/queue-items/take?path=" + queue, "")).json();
  }

  private static JsonNode takeAll(String queue) {
    return ok(server.http().post("/queue-items/take?take=9&path=" + queue, "")).json();
  }

  private static String leaseOf(JsonNode item) {
    return "&item=%s&fence=%s"
        .formatted(item.path("item").asString(), item.path("fence").asString());
  }
}
