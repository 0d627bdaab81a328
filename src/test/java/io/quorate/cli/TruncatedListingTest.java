package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A listing of locks, groups or queues says whether it has stopped at its limit. */
class TruncatedListingTest extends RecipeTestBase {
  private static final int LIMIT = 10_000;

  @ParameterizedTest
  @CsvSource({"locks, lock, a", "locks, lock, b", "groups, latch, a", "groups, latch, b"})
  void lockNodeBeyondTheLimitTruncatesTheListing(String kind, String marker, String lastParent) {
    String token = send("POST", "/sessions", "{}").json().path("token").asString();
    RawHttpClient session = server.http().with("Quorate-Session", token);
    String root = "/" + kind + "-" + lastParent;
    String create =
        "{'create':'%s/%s/_c_00000000-0000-0000-0000-000000000000-%s-%010d','mode':'ephemeral','parents':true}";
    submit(session, 0, LIMIT, i -> create.formatted(root, "a", marker, i));
    RawResponse complete = list(kind, root);

    submit(session, LIMIT, LIMIT + 1, i -> create.formatted(root, lastParent, marker, i));

    RawResponse truncated = list(kind, root);
    assertThat(complete.json().has("truncated")).isFalse();
    assertThat(truncated.json().path("truncated").asBoolean(false)).isTrue();
    assertThat(truncated.json().path(kind).size()).isOne();
    assertThat(truncated.header("ETag")).isNotEqualTo(complete.header("ETag"));
    boolean exceedsLimitAlone = lastParent.equals("a");
    assertThat(list(kind, root + "/a").json().has("truncated")).isEqualTo(exceedsLimitAlone);
    String statusCommand = kind.equals("locks") ? "lock" : "lead";
    if (exceedsLimitAlone) {
      assertIncomplete(statusCommand, root + "/a");
    } else {
      runOk(statusCommand, root + "/a");
    }
    if (kind.equals("locks")) {
      assertIncomplete("locks", root);
    }
  }

  @Test
  void queueBeyondTheLimitTruncatesTheListing() {
    String create = "{'create':'/many/q%d/ready/5-0000000000000001','parents':true}";
    submit(server.http(), 0, LIMIT, create::formatted);
    RawResponse complete = list("queues", "/many");

    submit(server.http(), LIMIT, LIMIT + 1, create::formatted);

    RawResponse truncated = list("queues", "/many");
    assertThat(complete.json().has("truncated")).isFalse();
    assertThat(truncated.json().path("truncated").asBoolean(false)).isTrue();
    assertThat(truncated.json().path("queues").size()).isEqualTo(LIMIT);
    assertIncomplete("queues", "/many");
  }

  /** The command prints what it has received, and then fails. */
  private static void assertIncomplete(String command, String path) {
    for (String format : List.of("--output=table", "--output=json")) {
      Result result = run(command, path, format);
      assertThat(result.status()).as("%s %s %s", command, path, format).isOne();
      assertThat(result.out()).isNotEmpty();
      assertThat(result.err()).contains("the list is truncated");
    }
  }

  private static RawResponse list(String kind, String path) {
    return ok(server.http().get("/" + kind + "?path=" + path));
  }

  private static void submit(RawHttpClient client, int from, int to, IntFunction<String> create) {
    for (int first = from; first < to; first += 1_000) {
      String operations =
          IntStream.range(first, Math.min(first + 1_000, to))
              .mapToObj(create)
              .collect(Collectors.joining(",", "{'then':[", "]}"));
      ok(
          client
              .with("Content-Type", "application/json")
              .post("/txn", operations.replace('\'', '"')));
    }
  }
}
