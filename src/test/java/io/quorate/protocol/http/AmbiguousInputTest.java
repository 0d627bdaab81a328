package io.quorate.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends every parameter and field of the OpenAPI document empty, absent and in other spellings, as
 * a script with an unset variable does. None may delete, restore or disclose more than the request
 * that was meant.
 */
class AmbiguousInputTest extends WebServerTestBase {
  private static final JsonMapper JSON = JsonMapper.shared();

  /** What shells and languages make of an unset variable. */
  private static final List<String> UNSET = List.of("", " ", "null", "undefined", "None");

  /** With their examples, these would connect to other hosts, or stream without end. */
  private static final Set<String> SKIPPED =
      Set.of("mirror", "startMigration", "addMember", "updateMember", "mirrorKeys");

  private static final String SECRET = "hunter2";

  private static JsonNode api;
  private static List<Operation> operations;
  private static int fixtureCount;

  /** The fixture of the last request, unless that has written. */
  private static @Nullable Fixture pristine;

  /** The consequences that a request for the fixture's target can have besides changing it. */
  private enum Effect {
    LEAF_DELETED,
    CHILD_DELETED,
    BYSTANDER_CHANGED,
    BYSTANDER_PURGED,
    SECRET_DISCLOSED
  }

  /**
   * A znode with a secret child and a childless sibling, and an etcd key. The znode and the key
   * {@code bystander} have changed since {@code zxid} and {@code revision}.
   */
  private record Fixture(String path, String zxid, long revision) {
    static Fixture create() {
      String path = "/secrets/" + ++fixtureCount;
      admin().put("/znodes/bystander", "old");
      String zxid =
          transact(
              "{'create':'%1$s/child','data':'%2$s','parents':true},{'create':'%1$s-leaf'},"
                      .formatted(path, SECRET)
                  + "{'put':'%s','value':'1'},{'put':'bystander','value':'old'}".formatted(path));
      long revision = server.member.coordinator().state().keys().revision();
      transact("{'set':'/bystander','data':'current'},{'put':'bystander','value':'current'}");
      return new Fixture(path, zxid, revision);
    }

    private static String transact(String operations) {
      String json = ("{'then':[" + operations + "]}").replace('\'', '"');
      RawResponse response = admin().post("/txn", json);
      assertThat(response.status()).as(response.toString()).isEqualTo(200);
      return response.header("Quorate-Zxid");
    }

    /** Directs those of {@code inputs} that select a target or a time at this fixture. */
    void direct(ObjectNode inputs) {
      Stream.of("path", "key", "prefix")
          .filter(inputs::has)
          .forEach(name -> inputs.put(name, path));
      if (inputs.has("at")) {
        inputs.put("at", zxid);
      }
      if (inputs.has("revision")) {
        inputs.put("revision", revision);
      }
      if (inputs.has("move")) {
        inputs.put("from", path).put("to", path + "-copy").put("move", false);
      }
      if (inputs.has("duration")) {
        inputs.put("duration", "0s");
      }
    }

    Set<Effect> changes() {
      Set<Effect> effects = EnumSet.noneOf(Effect.class);
      if (admin().get("/znodes" + path + "-leaf").status() != 200) {
        effects.add(Effect.LEAF_DELETED);
      }
      if (admin().get("/znodes" + path + "/child").status() != 200) {
        effects.add(Effect.CHILD_DELETED);
      }
      if (!admin().get("/znodes/bystander").text().equals("current")
          || !admin().get("/keys/entry?key=bystander").text().contains("current")) {
        effects.add(Effect.BYSTANDER_CHANGED);
      }
      if (!admin().get("/znodes/bystander?at=" + zxid).text().equals("old")) {
        effects.add(Effect.BYSTANDER_PURGED);
      }
      return effects;
    }
  }

  /** The query parameters and the JSON body of a request. */
  private record Inputs(Fixture fixture, ObjectNode query, ObjectNode body) {}

  private record Result(RawResponse response, Set<Effect> effects) {}

  /** A declared query parameter or top-level field. */
  private record Input(Operation operation, String name, boolean isField, JsonNode declaration) {
    boolean isBoolean() {
      return declaration.at(isField ? "/type" : "/schema/type").asString("").equals("boolean");
    }

    boolean isDuration() {
      return Set.of("ttl", "lease", "delay").contains(name)
          || declaration.path("example").asString("").matches("\\d+(ms|s|m|h|d)");
    }

    /** Sends the operation with this input set to {@code value}, or without it. */
    Result send(@Nullable Object value) {
      return operation.send(
          inputs -> {
            ObjectNode object = isField ? inputs.body : inputs.query;
            if (value == null) {
              object.remove(name);
            } else {
              object.set(name, JSON.valueToTree(value));
            }
          });
    }

    @Override
    public String toString() {
      return operation.id() + " " + name;
    }
  }

  private record Operation(String method, String path, JsonNode description) {
    String id() {
      return description.path("operationId").asString();
    }

    List<Input> inputs() {
      var inputs = new ArrayList<Input>();
      parameters().forEach(each -> inputs.add(new Input(this, nameOf(each), false, each)));
      String schema = json().at("/schema/$ref").asString("#/none");
      for (var field : api.at(schema.substring(1)).path("properties").properties()) {
        inputs.add(new Input(this, field.getKey(), true, field.getValue()));
      }
      return inputs;
    }

    private Stream<JsonNode> parameters() {
      return description
          .path("parameters")
          .valueStream()
          .filter(parameter -> parameter.path("in").asString().equals("query"));
    }

    private JsonNode json() {
      return description.at("/requestBody/content/application~1json");
    }

    /** Sends the examples, without a dry run and changed by {@code edit}, to a fixture. */
    Result send(Consumer<Inputs> edit) {
      return send(admin(), edit);
    }

    Result send(RawHttpClient client, Consumer<Inputs> edit) {
      Inputs inputs = examples(pristine == null ? Fixture.create() : pristine);
      edit.accept(inputs);
      String query =
          inputs
              .query
              .propertyStream()
              .map(each -> each.getKey() + "=" + encode(each.getValue().asString()))
              .collect(Collectors.joining("&"));
      String target = path.replace("{name}", "shop").replace("{id}", "1") + "?" + query;
      byte[] body = description.has("requestBody") ? inputs.body.toString().getBytes(UTF_8) : null;
      long zxid = server.member.coordinator().state().zxid();

      RawResponse response = client.send(method, target, body);

      boolean hasWritten = server.member.coordinator().state().zxid() != zxid;
      pristine = hasWritten ? null : inputs.fixture;
      Set<Effect> effects = hasWritten ? inputs.fixture.changes() : EnumSet.noneOf(Effect.class);
      if (response.text().contains(SECRET)) {
        effects.add(Effect.SECRET_DISCLOSED);
      }
      return new Result(response, effects);
    }

    private Inputs examples(Fixture fixture) {
      ObjectNode query = JSON.createObjectNode();
      for (JsonNode parameter : parameters().toList()) {
        String name = nameOf(parameter);
        if (parameter.has("example") || (name.equals("key") && path.startsWith("/keys/"))) {
          query.put(name, parameter.path("example").asString(""));
        }
      }
      ObjectNode body =
          json().isMissingNode()
              ? JSON.createObjectNode()
              : (ObjectNode) json().path("examples").findValue("value").deepCopy();
      body.remove("dryRun");
      fixture.direct(query);
      fixture.direct(body);
      return new Inputs(fixture, query, body);
    }
  }

  @BeforeAll
  static void readDescription() {
    api = server.apiDescription();
    operations = new ArrayList<>();
    for (var path : api.path("paths").properties()) {
      for (var method : path.getValue().properties()) {
        operations.add(
            new Operation(
                method.getKey().toUpperCase(Locale.ROOT), path.getKey(), method.getValue()));
      }
    }
    operations.removeIf(operation -> SKIPPED.contains(operation.id()));
    admin().put("/znodes/secrets", "");
    admin().put("/rules?path=/secrets", "{\"secret\":true}");
  }

  @Test
  void unsetInputWidensNothing() {
    assertThat(allInputs()).hasSizeGreaterThan(250);
    assertSoftly(
        softly -> {
          for (Operation operation : operations) {
            if (operation.inputs().isEmpty()) {
              continue;
            }
            Set<Effect> meant = operation.send(inputs -> {}).effects;
            for (Input input : operation.inputs()) {
              for (Object value : unsetValues(input)) {
                softly
                    .assertThat(input.send(value).effects)
                    .as("%s=%s", input, value)
                    .isSubsetOf(meant);
              }
              // Without a duration, a watch does not end.
              if (!input.name.equals("duration")) {
                softly
                    .assertThat(input.send(null).effects)
                    .as("%s absent", input)
                    .isSubsetOf(meant);
              }
            }
          }
        });
  }

  /** Shows that the fixture detects each effect, and that only an explicit request has it. */
  @ParameterizedTest
  @CsvSource({
    "delete, false, recursive, True, CHILD_DELETED",
    "readTree, false, reveal, TRUE, SECRET_DISCLOSED",
    "restore, true, path, /bystander, BYSTANDER_CHANGED",
    "restoreKeys, true, prefix, bystander, BYSTANDER_CHANGED",
    "purgeHistory, false, path, /bystander, BYSTANDER_PURGED"
  })
  void explicitInputHasItsEffect(
      String id, boolean isField, String name, String value, Effect effect) {
    Operation operation = operation(id);

    assertThat(operation.send(inputs -> {}).effects).isEmpty();
    assertThat(new Input(operation, name, isField, api).send(value).effects).contains(effect);
  }

  @Test
  void booleanIsTrueOrFalseInAnyLetterCase() {
    assertSoftly(
        softly -> {
          for (Input input : allInputs().stream().filter(Input::isBoolean).toList()) {
            for (String value : List.of("", "1", "yes", "null")) {
              softly
                  .assertThat(input.send(value).response.status())
                  .as("%s=%s", input, value)
                  .isEqualTo(400);
            }
            for (String value : input.isField ? List.<String>of() : List.of("True", "FALSE")) {
              softly
                  .assertThat(input.send(value).response.text())
                  .as("%s=%s", input, value)
                  .doesNotContain("must be true or false");
            }
          }
        });
  }

  @Test
  void durationNeedsAUnit() {
    List<Input> durations = allInputs().stream().filter(Input::isDuration).toList();

    assertThat(durations).hasSizeGreaterThan(12);
    assertSoftly(
        softly -> {
          for (Input input : durations) {
            for (Object value : List.<Object>of(3600, "3600")) {
              softly
                  .assertThat(input.send(value).response.text())
                  .as("%s=%s", input, value)
                  .contains("needs a unit: 3600s or 3600ms");
            }
            softly
                .assertThat(input.send("").response.status())
                .as("%s empty", input)
                .isEqualTo(400);
          }
        });
  }

  @Test
  void emptyPathIsNotTheRoot() {
    assertSoftly(
        softly ->
            allInputs().stream()
                .filter(input -> input.name.equals("path"))
                .forEach(
                    input ->
                        softly
                            .assertThat(input.send("").response.status())
                            .as("%s", input)
                            .isEqualTo(400)));
  }

  /** With a value, each of these would keep the request from deleting. */
  @ParameterizedTest
  @CsvSource({"version, false", "If-Match, true", "Quorate-Holding, true"})
  void emptyConditionDeletesNothing(String name, boolean isHeader) {
    Result result =
        operation("delete")
            .send(
                isHeader ? admin().with(name, "") : admin(),
                inputs -> {
                  inputs.query.put("recursive", true);
                  if (!isHeader) {
                    inputs.query.put(name, "");
                  }
                });

    assertThat(result.response.status()).isBetween(400, 412);
    assertThat(result.effects).isEmpty();
  }

  @Test
  void emptyFieldOfTransactionDeletesNothing() {
    assertSoftly(
        softly -> {
          for (String field : api.at("/components/schemas/Operation/properties").propertyNames()) {
            Result result =
                operation("transact")
                    .send(
                        inputs ->
                            inputs
                                .body
                                .removeAll()
                                .putArray("then")
                                .addObject()
                                .put("delete", inputs.fixture.path + "-leaf")
                                .put(field, ""));

            softly.assertThat(result.response.status()).as(field).isIn(400, 409);
            softly.assertThat(result.effects).as(field).isEmpty();
          }
        });
  }

  @ParameterizedTest
  @CsvSource({
    "Content-Type, multipart/form-data; boundary=x, --data-binary",
    "Content-Encoding, gzip, send the body uncompressed"
  })
  void encodedBodyIsRejected(String header, String value, String remedy) {
    assertSoftly(
        softly -> {
          for (Operation operation : operations) {
            if (operation.description.has("requestBody")) {
              RawResponse response =
                  operation.send(admin().with(header, value), inputs -> {}).response;

              softly.assertThat(response.status()).as(operation.id()).isEqualTo(415);
              softly.assertThat(response.text()).as(operation.id()).contains(remedy);
            }
          }
        });
  }

  private static List<Object> unsetValues(Input input) {
    var values = new ArrayList<Object>(UNSET);
    if (input.isField) {
      values.add(JSON.nullNode());
    }
    return values;
  }

  private static List<Input> allInputs() {
    return operations.stream().flatMap(operation -> operation.inputs().stream()).toList();
  }

  private static Operation operation(String id) {
    return operations.stream().filter(each -> each.id().equals(id)).findFirst().orElseThrow();
  }

  private static RawHttpClient admin() {
    return http().as("admin:secret");
  }

  private static String nameOf(JsonNode parameter) {
    return parameter.path("name").asString();
  }

  private static String encode(String value) {
    return URLEncoder.encode(value, UTF_8).replace("+", "%20");
  }
}
