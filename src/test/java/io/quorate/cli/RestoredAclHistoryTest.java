package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.state.State;
import io.quorate.state.history.Change;
import io.quorate.state.history.History;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restore of both a value and its ACL leaves no version under the wider of the two ACLs. */
class RestoredAclHistoryTest extends RecipeTestBase {
  private static final String OPEN = "world:anyone:all";

  @ParameterizedTest
  @CsvSource({
    "/writable, auth::all, ''",
    "/readonly, auth::ra, ''",
    "/lifetime, auth::ra, ?ttl=1h"
  })
  void restoredValueStaysClosedAfterTheZnodeIsOpened(String path, String acl, String query) {
    String secret = "secret of " + path;
    ok(ann().put("/znodes" + path + "?acl=creator", secret));
    setAcl(path, acl);
    String restore = restoreRequest(path, "");
    setAcl(path, "auth::all");
    ok(ann().put("/znodes" + path + query, "public"));
    setAcl(path, OPEN);
    RawHttpClient retrying = annWithJson().with("Idempotency-Key", "restore" + path);

    RawResponse restored = ok(retrying.post("/restore", restore));

    assertThat(retrying.post("/restore", restore).text()).isEqualTo(restored.text());
    assertThat(restored.json().findValuesAsString("change")).containsExactly("set", "acl");
    assertThat(ann().get("/znodes" + path).text()).isEqualTo(secret);
    assertThat(ann().get("/znodes" + path + "?view=acl").text()).doesNotContain("anyone");
    assertThat(isInOpenVersion(secret)).isFalse();
    setAcl(path, "auth::all");
    ok(ann().put("/znodes" + path, "public again"));
    ok(annWithJson().put("/znodes" + path + "?view=acl", aclOfEveryone()));
    assertThat(ok(server.http().get("/znodes" + path + "?view=history")).text())
        .doesNotContain(secret);
  }

  @Test
  void replacedValueStaysClosedIfTheRestoredAclIsWider() {
    set("/reopened", "public");
    String restore = restoreRequest("/reopened", "");
    setAcl("/reopened", "auth::all");
    ok(ann().put("/znodes/reopened", "replaced secret"));

    ok(annWithJson().post("/restore?allow-wider-access=true", restore));

    assertThat(valueOf("/reopened")).isEqualTo("public");
    assertThat(isInOpenVersion("replaced secret")).isFalse();
  }

  @Test
  void interimAclHasOneEntryPerGrantee() {
    restoreLargeAcl("/shared", addresses(600) + " " + OPEN, 600);

    assertThat(isInOpenVersion("secret of /shared")).isFalse();
  }

  @Test
  void restoreSucceedsIfNoInterimAclFits() {
    restoreLargeAcl("/largest", OPEN, Acl.MAX_ENTRIES - 1);
  }

  /** Restores a value, and an ACL that has ann and {@code addressCount} more entries. */
  private static void restoreLargeAcl(String path, String currentAcl, int addressCount) {
    ok(ann().put("/znodes" + path + "?acl=creator", "secret of " + path));
    setAcl(path, "auth::all " + addresses(addressCount));
    String restore = restoreRequest(path, "");
    ok(ann().put("/znodes" + path, "public"));
    setAcl(path, currentAcl);

    ok(annWithJson().post("/restore", restore));

    assertThat(ann().get("/znodes" + path).text()).isEqualTo("secret of " + path);
  }

  private static String addresses(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> "ip:10.0.%d.%d:all".formatted(i / 256, i % 256))
        .collect(Collectors.joining(" "));
  }

  /** The lifetime is restored in the first batch, and the final ACL in the last. */
  @Test
  void confirmedBatchesContinueAfterAnInterimAcl() {
    List<String> large = List.of("/batched/a", "/batched/b", "/batched/c");
    large.forEach(path -> set(path, "x".repeat(1_000_000)));
    ok(ann().put("/znodes/batched/z?acl=creator", "batched secret"));
    String restore = restoreRequest("/batched", ",'inBatches':true");
    String preview = restoreRequest("/batched", ",'inBatches':true,'dryRun':true");
    large.forEach(path -> set(path, ""));
    ok(ann().put("/znodes/batched/z?ttl=1h", "public"));
    setAcl("/batched/z", OPEN);

    RawResponse previewed = ok(annWithJson().post("/restore", preview));
    RawResponse first = confirm(previewed, restore);
    RawResponse second = confirm(first, restore);

    assertThat(first.json().path("remainingTransactions").asInt()).isOne();
    assertThat(second.json().path("remainingTransactions").asInt()).isZero();
    assertThat(ann().get("/znodes/batched/z").text()).isEqualTo("batched secret");
    assertThat(isInOpenVersion("batched secret")).isFalse();
  }

  private static RawResponse confirm(RawResponse previous, String restore) {
    return ok(annWithJson().with("If-Match", previous.header("ETag")).post("/restore", restore));
  }

  private static RawHttpClient ann() {
    return server.http().as("ann:pw");
  }

  private static RawHttpClient annWithJson() {
    return ann().with("Content-Type", "application/json");
  }

  private static void setAcl(String path, String acl) {
    runOk("acl %s %s --user=ann:pw --allow-wider-access".formatted(path, acl).split(" "));
  }

  private static String aclOfEveryone() {
    return "[{'scheme':'world','id':'anyone','perms':['all']}]".replace('\'', '"');
  }

  /** Returns the request that restores the present state of {@code path}, with its ACLs. */
  private static String restoreRequest(String path, String moreFields) {
    return "{'path':'%s','at':'%d','keepAcls':false%s}"
        .formatted(path, server.member.coordinator().state().zxid(), moreFields)
        .replace('\'', '"');
  }

  private static boolean isInOpenVersion(String value) {
    State state = server.member.coordinator().state();
    for (History.Entries entries = state.history().entries(); entries.nextOffset(); ) {
      for (Change change : entries.value().changes()) {
        if (change.after() instanceof Znode version
            && version.data().filter(Bytes.utf8(value)::equals).isPresent()
            && version.acl().allows(Acl.READ, List.of())) {
          return true;
        }
      }
    }
    return false;
  }
}
