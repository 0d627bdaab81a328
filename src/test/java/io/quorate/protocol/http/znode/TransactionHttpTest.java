package io.quorate.protocol.http.znode;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** Tests dry runs of transactions, and the operation that replaces an ACL. */
class TransactionHttpTest extends ZnodeTestBase {
  private static final String READ_ONLY = "[{'scheme':'world','id':'anyone','perms':['read']}]";

  @Test
  void overwriteWithoutAValueIsRejected() {
    String target = uniqueTarget();
    http().put(target, "kept");

    for (String kind : List.of("set", "upsert", "put")) {
      String body = "{\"then\":[{\"%s\":\"%s\"}]}".formatted(kind, path(target));
      RawResponse response = http().with("Content-Type", "application/json").post("/txn", body);

      assertThat(response.status()).as(kind).isEqualTo(400);
    }
    assertThat(http().get(target).text()).isEqualTo("kept");
  }

  @Test
  void upsertCreatesOrReplaces() {
    String target = uniqueTarget();
    String body =
        """
        {"then":[{"upsert":"%1$s/a","data":"one","parents":true},
                 {"upsert":"%1$s/a","data":"two","contentType":"text/x-two"}]}"""
            .formatted(path(target));

    JsonNode results = http().post("/txn", body).json().path("results");

    assertThat(results.findValuesAsString("op")).containsExactly("upsert", "upsert");
    assertThat(results.findValuesAsString("version")).containsExactly("0", "1");
    assertThat(http().get(target + "/a").text()).isEqualTo("two");
    assertThat(http().get(target + "/a").header("Content-Type")).isEqualTo("text/x-two");
  }

  @Test
  void upsertWithoutItsParentNamesTheRemedy() {
    String body =
        "{\"then\":[{\"upsert\":\"%s/a\",\"data\":\"\"}]}".formatted(path(uniqueTarget()));

    RawResponse response = http().post("/txn", body);

    assertThat(response.code()).isEqualTo("NONODE");
    assertThat(response.text()).contains("creates missing parents");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'set':'@','data':null",
        "'set':'@','data':null,'dataBase64':null",
        "'set':'@','dataBase64':null",
        "'upsert':'@','data':null",
        "'put':'@','value':null",
        "'put':'@','valueBase64':null"
      })
  void nullDoesNotEraseAValue(String fields) {
    String target = uniqueTarget();
    http().put(target, "old");

    RawResponse response = transact(http(), "", "{'then':[{'get':'@'},{" + fields + "}]}", target);

    assertThat(response.status()).isEqualTo(400);
    assertThat(response.text()).contains("is null", "empty string", "\"failed\":1");
    assertThat(http().get(target).text()).isEqualTo("old");
  }

  @Test
  void otherNullsOfAGeneratedClientAreAbsent() {
    String target = uniqueTarget();
    String body =
        """
        {'then':[{'create':'@','set':null,'put':null,'data':null,'value':null},
                 {'set':'@','put':null,'data':null,'dataBase64':'bmV3','value':null}]}""";

    assertThat(transact(http(), "", body, target).status()).isEqualTo(200);
    assertThat(http().get(target).text()).isEqualTo("new");
  }

  @Test
  void dryRunAppliesNothing() {
    String target = uniqueTarget();

    RawResponse predicted = transact(http(), "", "{'dryRun':true,'then':[{'create':'@'}]}", target);

    assertThat(predicted.json().path("succeeded").asBoolean()).isTrue();
    assertThat(http().get(target).status()).isEqualTo(404);
  }

  @Test
  void dryRunGetsTheErrorOfTheTransaction() {
    String target = uniqueTarget();
    String operations = "'then':[{'create':'@','acl':" + READ_ONLY + "},{'create':'@/child'}]}";

    RawResponse predicted = transact(http(), "", "{'dryRun':true," + operations, target);
    RawResponse rejected = transact(http(), "", "{" + operations, target);

    assertThat(predicted.code()).isEqualTo("NOAUTH");
    assertThat(predicted.json().path("results")).isEqualTo(rejected.json().path("results"));
  }

  @Test
  void malformedOperationIsIdentifiedByItsIndex() {
    String body = "{'then':[{'create':'@'},{'create':'@/a','ttl':'never'}]}";

    RawResponse rejected = transact(http(), "", body, uniqueTarget());

    assertThat(rejected.status()).isEqualTo(400);
    assertThat(rejected.json().path("failed").asInt()).isEqualTo(1);
  }

  @Test
  void folderIsFilledAndMadeReadOnlyAtomically() {
    String target = uniqueTarget();
    String body =
        "{'then':[{'create':'@'},{'create':'@/a'},{'setAcl':'@','acl':" + READ_ONLY + "}]}";

    assertThat(transact(http(), "", body, target).status()).isEqualTo(200);

    assertThat(http().get(target + "/a").status()).isEqualTo(200);
    assertThat(http().put(target + "/b", "").code()).isEqualTo("NOAUTH");
  }

  @Test
  void aclThatLocksTheCallerOutNeedsAllowLockout() {
    String target = uniqueTarget();
    RawHttpClient owner = http().as("erp:pw");
    owner.put(target + "?acl=creator", "x");
    String body = "{'then':[{'setAcl':'@','acl':[{'scheme':'x509','id':'CN=a','perms':['all']}]}]}";

    assertThat(transact(owner, "", body, target).code()).isEqualTo("LOCKOUT");
    assertThat(transact(owner, "?allow-lockout=true", body, target).status()).isEqualTo(200);
  }

  /** Sends {@code body}, in which ' stands for " and @ for the target's path. */
  private static RawResponse transact(
      RawHttpClient client, String query, String body, String target) {
    return client
        .with("Content-Type", "application/json")
        .post("/txn" + query, body.replace('\'', '"').replace("@", path(target)));
  }
}
