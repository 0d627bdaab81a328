package io.quorate.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.state.ItemQueue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Checks that every operation accepts what the OpenAPI document describes, and ignores no
 * condition.
 */
class DeclaredRequestsTest extends WebServerTestBase {
  /** The parameters that select another operation, which only an operation's text describes. */
  private static final Map<String, List<String>> SELECTORS =
      Map.of(
          "read",
          List.of("view"),
          "exists",
          List.of("view"),
          "put",
          List.of("view"),
          "readService",
          List.of("view"),
          "listServices",
          List.of("view"),
          "addOrTake",
          List.of("take"),
          "lendOrSet",
          List.of("item"),
          "policies",
          List.of("path"),
          "rules",
          List.of("path", "prefix", "prefixBase64"));

  /** The fields that the described body lacks or has in addition, because of a second body type. */
  private static final Map<String, List<String>> OTHER_FORM =
      Map.of(
          "restore",
          List.of("prefix", "prefixBase64", "allKeys", "revision"),
          "restoreKeys",
          List.of("path"),
          "setRules",
          List.of("rules"));

  /** Each line has a request for {@code $PATH}, and the same operation in a transaction. */
  private static final String ALONE_AND_IN_TRANSACTION =
      """
      PUT /znodes$PATH 7 | {'upsert':'$PATH','data':'7'}
      PUT /znodes$PATH?parents=true 7 | {'upsert':'$PATH','data':'7','parents':true}
      PUT /znodes$PATH?version=0 7 | {'set':'$PATH','data':'7','version':0}
      PUT /znodes$PATH?version=9 7 | {'set':'$PATH','data':'7','version':9}
      PUT /znodes$PATH?version=0&ttl=1h 7 | {'set':'$PATH','data':'7','version':0,'ttl':'1h'}
      PUT /znodes$PATH/?parents=true 7 | {'upsert':'$PATH/','data':'7','parents':true}
      POST /znodes$PATH?name=n 7 | {'create':'$PATH/n','data':'7'}
      POST /znodes$PATH?name=n&parents=true 7 | {'create':'$PATH/n','data':'7','parents':true}
      POST /znodes$PATH?name=n&ttl=1h 7 | {'create':'$PATH/n','data':'7','ttl':'1h'}
      POST /znodes$PATH?name=n&sequential=true 7 | {'create':'$PATH/n','data':'7','sequential':true}
      POST /znodes$PATH?name=n&mode=container&parents=true | {'create':'$PATH/n','mode':'container','parents':true}
      PUT /acl?recursive=false&path=$PATH $ACL | {'setAcl':'$PATH','acl':$ACL}
      PUT /acl?recursive=false&path=$PATH [] | {'setAcl':'$PATH','acl':[]}
      PUT /acl?recursive=false&path=$PATH $READ_ONLY | {'setAcl':'$PATH','acl':$READ_ONLY}
      DELETE /znodes$PATH | {'delete':'$PATH'}
      DELETE /znodes$PATH?version=9 | {'delete':'$PATH','version':9}
      DELETE /znodes$PATH?recursive=true | {'delete':'$PATH','recursive':true}
      DELETE /znodes$PATH/?recursive=true | {'delete':'$PATH/','recursive':true}
      GET /znodes$PATH | {'get':'$PATH'}
      POST /counters$PATH {'add':5} | {'add':'$PATH','amount':5}
      DELETE /queues$PATH?item=$ITEM&fence=0x1 | {'done':'$PATH','item':'$ITEM','fence':'0x1'}
      """;

  /** The operations of a transaction that no other HTTP request has. */
  private static final List<String> ONLY_IN_TRANSACTION =
      List.of("check", "sequence", "put", "deleteKey");

  private static JsonNode api;

  private static List<Operation> operations;

  private record Operation(String method, String path, JsonNode description) {
    String id() {
      return description.path("operationId").asString();
    }

    Stream<JsonNode> query() {
      return description
          .path("parameters")
          .valueStream()
          .filter(parameter -> parameter.path("in").asString().equals("query"));
    }

    /** Sends the examples of the parameters, with {@code name} set to {@code value}. */
    RawResponse sendWith(String name, String value) {
      String examples =
          query()
              .filter(parameter -> !nameOf(parameter).equals(name))
              .map(DeclaredRequestsTest::example)
              .collect(Collectors.joining("&"));
      return send(
          examples + "&" + name + "=" + value, hasJsonBody() ? exampleBody().toString() : null);
    }

    boolean hasJsonBody() {
      return !jsonContent().isMissingNode();
    }

    JsonNode jsonContent() {
      return description.at("/requestBody/content/application~1json");
    }

    ObjectNode exampleBody() {
      return (ObjectNode) jsonContent().path("examples").findValue("value").deepCopy();
    }

    Set<String> describedFields() {
      return fieldsOf(jsonContent().at("/schema/$ref").asString());
    }

    /** Sends the examples, with the field {@code name} set to a value that no field accepts. */
    RawResponse sendWithField(String name) {
      String json = exampleBody().put(name, 0.5).toString();
      return send(
          query().map(DeclaredRequestsTest::example).collect(Collectors.joining("&")), json);
    }

    RawResponse send(String query, @Nullable String json) {
      RawHttpClient client = http().as("admin:secret");
      String id = "1";
      if (path.startsWith("/sessions/")) {
        JsonNode session = http().post("/sessions", "{}").json();
        client = client.with("Quorate-Session", session.path("token").asString());
        id = session.path("id").asString();
      }
      String target = path.replace("{name}", "shop").replace("{id}", id) + "?" + query;
      return json == null
          ? client.send(method, target, null)
          : client
              .with("Content-Type", "application/json")
              .send(method, target, json.getBytes(UTF_8));
    }
  }

  @BeforeAll
  static void readDescription() {
    api = server.apiDescription();
    operations = new ArrayList<>();
    for (var path : api.path("paths").properties()) {
      for (var operation : path.getValue().properties()) {
        String method = operation.getKey().toUpperCase(Locale.ROOT);
        operations.add(new Operation(method, path.getKey(), operation.getValue()));
      }
    }
    http().put("/znodes/app/config?parents=true", "hello");
    http().post("/txn", "{\"then\":[{\"put\":\"app/config\",\"value\":\"hello\"}]}");
  }

  @Test
  void acceptedParametersAreTheDescribedOnes() {
    assertThat(operations).hasSizeGreaterThan(80);
    assertSoftly(
        softly -> {
          for (Operation operation : operations) {
            if (operation.id().equals("keepSessionAlive")) {
              continue; // it ignores the query
            }
            var described = new TreeSet<>(operation.query().map(each -> nameOf(each)).toList());
            for (String selector : SELECTORS.getOrDefault(operation.id(), List.of())) {
              softly
                  .assertThat(operation.description.path("description").asString(""))
                  .contains("?" + selector + "=");
              described.add(selector);
            }

            softly
                .assertThat(
                    expectedNames(
                        operation.send(unknownName(operation, "closeSession") + "=1", null)))
                .as(operation.id())
                .isEqualTo(described);
          }
        });
  }

  /** A value is checked when the handler looks it up, so an ignored parameter fails this test. */
  @Test
  void invalidValueOfEveryTypedParameterIsRejected() {
    assertSoftly(
        softly -> {
          for (Operation operation : operations) {
            for (JsonNode parameter : operation.query().toList()) {
              JsonNode schema = parameter.path("schema");
              boolean isTyped =
                  schema.has("enum") || !schema.path("type").asString().equals("string");
              if (isTyped) {
                RawResponse response = operation.sendWith(nameOf(parameter), "bogus");

                softly
                    .assertThat(response.status() + " " + detail(response))
                    .as(operation.id())
                    .startsWith("400 ")
                    .contains('"' + nameOf(parameter) + '"');
              }
            }
          }
        });
  }

  @Test
  void acceptedFieldsAreTheDescribedOnes() {
    assertThat(operations.stream().filter(Operation::hasJsonBody)).hasSizeGreaterThan(20);
    assertSoftly(
        softly -> {
          for (Operation operation : operations.stream().filter(Operation::hasJsonBody).toList()) {
            RawResponse response = operation.sendWithField("no-such");

            if (operation.id().equals("updateMember")) {
              softly.assertThat(detail(response)).isEqualTo("only \"address\" can be changed");
              continue;
            }
            if (operation.id().equals("applySetup")) { // its keys are paths
              softly.assertThat(detail(response)).startsWith("expected a path");
              continue;
            }
            var accepted = new TreeSet<>(expectedNames(response));
            Set<String> described = operation.describedFields();
            OTHER_FORM
                .getOrDefault(operation.id(), List.of())
                .forEach(
                    name -> {
                      accepted.add(name);
                      described.add(name);
                    });
            softly.assertThat(accepted).as(operation.id()).isEqualTo(described);
          }
        });
  }

  @Test
  void invalidValueOfEveryFieldIsRejected() {
    assertSoftly(
        softly -> {
          for (Operation operation : operations.stream().filter(Operation::hasJsonBody).toList()) {
            for (String field : operation.describedFields()) {
              softly
                  .assertThat(operation.sendWithField(field).status())
                  .as(operation.id() + " " + field)
                  .isEqualTo(400);
            }
          }
        });
  }

  @ParameterizedTest
  @CsvSource({
    "if, Condition, path holding key",
    "then, Operation, create set upsert setAcl delete check get done add sequence put deleteKey"
  })
  void acceptedFieldsOfTransactionElementsAreTheDescribedOnes(
      String list, String schema, String kinds) {
    var accepted = new TreeSet<String>();

    for (String kind : kinds.split(" ")) {
      String json = "{'%s':[{'%s':'/a','no-such':1}],'else':[]}".formatted(list, kind);
      accepted.addAll(expectedNames(http().post("/txn", json.replace('\'', '"'))));
    }

    assertThat(accepted).isEqualTo(fieldsOf("#/components/schemas/" + schema));
  }

  @Test
  void everyOperationOfATransactionIsComparedWithItsRequest() {
    String error = detail(http().post("/txn", "{\"then\":[{}]}"));
    List<String> kinds = List.of(error.replaceFirst(".* one of ", "").split(", "));

    assertThat(kinds)
        .contains("create")
        .allMatch(
            kind ->
                ONLY_IN_TRANSACTION.contains(kind)
                    || ALONE_AND_IN_TRANSACTION.contains("| {'" + kind + "':"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/open",
        "/open/value",
        "/open/new",
        "/open/new/deep",
        "/own",
        "/own/new",
        "/own/new/deep",
        "/foreign",
        "/foreign/new"
      })
  void operationHasTheSameResultAloneAndInATransaction(String path) {
    assertSoftly(
        softly -> {
          for (String line : ALONE_AND_IN_TRANSACTION.lines().toList()) {
            String[] forms = line.split(" \\| ");

            softly
                .assertThat(resultOf("POST /txn {'then':[" + forms[1] + "]}", path))
                .as(line)
                .isEqualTo(resultOf(forms[0], path));
          }
        });
  }

  /** Sends a request to a new subtree, and returns its error code and the resulting znodes. */
  private static List<String> resultOf(String request, String path) {
    String root = "/" + UUID.randomUUID();
    http().put("/znodes" + root + "/open/value?parents=true", "1");
    http().as("ann:secret").put("/znodes" + root + "/own?acl=creator", "1");
    http().as("bob:secret").put("/znodes" + root + "/foreign?acl=creator", "1");
    String[] parts =
        request
            .replace("$PATH", root + path)
            .replace("$ACL", "[{'scheme':'auth','id':'','perms':['all']}]")
            .replace("$READ_ONLY", "[{'scheme':'world','id':'anyone','perms':['read']}]")
            .replace("$ITEM", ItemQueue.itemName(5, 1))
            .replace('\'', '"')
            .split(" ", 3);

    RawResponse response =
        http()
            .as("ann:secret")
            .send(parts[0], parts[1], parts.length < 3 ? null : parts[2].getBytes(UTF_8));

    var result = new ArrayList<>(List.of(response.status() < 300 ? "OK" : response.code()));
    server
        .member
        .coordinator()
        .state()
        .tree()
        .forEachBelow(
            ZPath.of(root),
            (znode, node) ->
                result.add(
                    List.of(
                            znode.toString().substring(root.length()),
                            node.data().orElse(Bytes.EMPTY),
                            node.contentType(),
                            node.version(),
                            node.acl(),
                            node.lifetime())
                        .toString()));
    return result;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POST | /txn                | {"if":[{"holding":"/a","fence":"1","exists":true}],"then":[]}     | exists
          POST | /txn                | {"if":[{"path":"/a","exists":false,"fence":"1"}],"then":[]}       | fence
          POST | /rules/validate-all | {"values":[{"path":"/a","data":"x","dataBase64":"eQ=="}]}         | data
          POST | /rules/validate-all | {"values":[{"path":"/a","data":"y","dataBase64":"eQ=="}]}         | data
          POST | /txn                | {"if":[{"holding":"/a","path":"/a","fence":"1"}],"then":[]}       | path
          POST | /cluster/members    | {"id":4,"address":"localhost:1","rol":"observer"}                 | rol
          PUT  | /acl?path=/app      | [{"scheme":"world","user":"ann","perms":["all"]}]                 | user
          PUT  | /policies?path=/a   | {"grants":[{"who":"world:anyone","perms":["all"],"path":"/a/b"}]} | path
          """)
  void nestedFieldWithoutEffectIsRejected(String method, String target, String json, String field) {
    RawResponse response = http().send(method, target, json.getBytes(UTF_8));

    assertThat(response.status()).isEqualTo(400);
    assertThat(detail(response)).contains('"' + field + '"');
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          GET | view=data&limit=1         | limit
          GET | view=tree&limit=1         | limit
          GET | view=children&depth=1     | depth
          GET | view=node&include=data    | include
          GET | view=history&reveal=false | reveal
          PUT | allow-lockout=true        | allow-lockout
          PUT | view=acl&parents=true     | parents
          PUT | view=acl&acl=creator      | acl
          """)
  void parameterOfAnotherViewIsRejected(String method, String query, String parameter) {
    RawResponse response = new Operation(method, "/znodes/app", api).send(query, null);

    assertThat(response.status()).isEqualTo(400);
    assertThat(detail(response)).contains('"' + parameter + '"', "expected one of");
  }

  @ParameterizedTest
  @CsvSource({"PUT, _=1&_=a+b", "DELETE, _=1"})
  void sessionSurvivesAnUnknownParameter(String method, String query) {
    RawResponse response = new Operation(method, "/sessions/{id}", api).send(query, null);

    assertThat(response.status()).as(response.toString()).isBetween(200, 204);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /cluster/members | {"id":4,"address":"localhost:1","voting":false}    | voting
          /cluster/members | {"id":4,"address":"localhost:1","role":"follower"} | role
          /cluster/leader  | {"id":1,"force":true}                              | force
          """)
  void misspelledMembershipRequestChangesNothing(String path, String json, String field) {
    RawResponse response = new Operation("POST", path, api).send("", json);

    assertThat(response.status()).isEqualTo(400);
    assertThat(detail(response)).contains('"' + field + '"');
    assertThat(http().get("/cluster").json().path("members")).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"node", "stat", "tree", "history"})
  void viewIsConditionalOnItsOwnEtag(String view) {
    String target = "/znodes/matched?view=" + view;
    http().put("/znodes/matched", "1");
    RawHttpClient client = http().with("If-Match", http().get(target).header("ETag"));

    assertThat(client.get(target).status()).isEqualTo(200);
    http().put("/znodes/matched", "2");
    assertThat(client.get(target).status()).isEqualTo(412);
  }

  @Test
  void aclAndPolicyResponsesCanBeSentBack() {
    String grants = "{\"grants\":[{\"who\":\"world:anyone\",\"perms\":[\"all\"]}]}";
    String policy = http().put("/policies?path=/sent-back", grants).text();
    String acl = http().get("/acl?path=/app").text();

    assertThat(http().put("/policies?path=/sent-back", policy).status()).isEqualTo(200);
    assertThat(http().put("/acl?path=/app", acl).status()).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          GET | /znodes/app?view=history&at=0x1    | "at" requires view=data or view=text
          PUT | /znodes/app?view=acl&ttl=1h        | "ttl" requires view=data
          PUT | /queues/mail?lease=1h              | "lease" requires "item"
          GET | /policies?who=ann                  | "who" requires "path"
          """)
  void parameterOfAnotherVariantIsRejected(String method, String target, String remedy) {
    RawResponse response = http().send(method, target, "[]".getBytes(UTF_8));

    assertThat(response.status()).isEqualTo(400);
    assertThat(detail(response)).contains(remedy);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PUT    | /counters/hits        | {"value":0}  | If-None-Match   | *
          PUT    | /counters/hits        | {"value":0}  | If-Match        | "0x1"
          POST   | /znodes/app?name=a    | x            | If-Match        | "0x1"
          POST   | /txn                  | {"then":[]}  | If-Match        | "0x1"
          PATCH  | /cluster/settings     | {}           | If-Match        | "0x1"
          POST   | /cluster/upgrade      | {}           | Quorate-Holding | /locks/ops@0x1
          DELETE | /migration            | {}           | Quorate-Holding | /locks/ops@0x1
          """)
  void conditionThatWriteCannotEvaluateIsRejected(
      String method, String target, String body, String header, String value) {
    RawResponse response = http().with(header, value).send(method, target, body.getBytes(UTF_8));

    assertThat(response.status()).isEqualTo(400);
    assertThat(detail(response)).contains("cannot evaluate " + header);
  }

  @Test
  void childCreationAcceptsIfNoneMatch() {
    RawResponse response = http().with("If-None-Match", "*").post("/znodes?name=child", "");

    assertThat(response.status()).isEqualTo(201);
  }

  @Test
  void localReadWaitsForMinZxid() {
    RawHttpClient client = http().with("Quorate-Min-Zxid", "0xffffff");
    server.member.pauseClock();

    RawResponse response = server.member.timeOut(() -> client.get("/znodes/app?consistency=local"));

    assertThat(response.status()).isEqualTo(503);
  }

  /** The tolerant operations reject no unknown name but that of a dry run. */
  private static String unknownName(Operation operation, String... tolerant) {
    return List.of(tolerant).contains(operation.id()) ? "dryRun" : "no-such";
  }

  private static String example(JsonNode parameter) {
    if (parameter.has("example")) {
      return nameOf(parameter) + "=" + parameter.path("example").asString();
    }
    return nameOf(parameter).equals("key") ? "key=app/config" : "";
  }

  private static Set<String> fieldsOf(String reference) {
    return new TreeSet<>(api.at(reference.substring(1)).path("properties").propertyNames());
  }

  private static String nameOf(JsonNode parameter) {
    return parameter.path("name").asString();
  }

  private static String detail(RawResponse response) {
    if (response.has("Quorate-Problem")) {
      return RequestTarget.decode(response.header("Quorate-Problem"));
    }
    return response.status() < 400 ? "" : response.json().path("detail").asString();
  }

  /** Returns the names that an error lists as valid, or else the whole response. */
  private static Set<String> expectedNames(RawResponse response) {
    String[] parts = detail(response).split("expected one of: ", 2);
    return parts.length < 2
        ? Set.of(response.toString())
        : Arrays.stream(parts[1].split(", "))
            .filter(name -> !name.isEmpty())
            .collect(Collectors.toCollection(TreeSet::new));
  }
}
