package io.quorate.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.protocol.http.exchange.JsonSchemas;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Checks a member's responses against the OpenAPI document that clients are generated from. */
class OpenApiConformanceTest {
  /** Headers that any response may have, regardless of the operation. */
  private static final Set<String> COMMON_HEADERS =
      Set.of(
          "cache-control",
          "x-content-type-options",
          "x-frame-options",
          "x-accel-buffering",
          "content-security-policy",
          "cross-origin-resource-policy",
          "content-type",
          "content-length",
          "transfer-encoding",
          "connection",
          "allow",
          "date");

  private final TreeSet<String> differences = new TreeSet<>();

  @Test
  void responsesHaveDocumentedStatusHeadersAndFields() {
    try (WebServer server = WebServer.start()) {
      JsonNode api = server.apiDescription();
      var client = new ValidatingClient(server, api);

      client.send("PUT /znodes/a blue");
      client.send("PUT /znodes/a green");
      client.send("POST /znodes/a?name=b-&sequential=true x");
      client.send("POST /znodes/a?name=b-&sequential=true x", "Idempotency-Key: one");
      client.send("POST /znodes/a?name=b-&sequential=true x", "Idempotency-Key: one");
      client.send("PUT /znodes/a/image \u00ff", "Content-Type: image/png");
      client.send("GET /znodes/a");
      client.send("HEAD /znodes/a");
      client.send("GET /znodes/a", "If-None-Match: *");
      client.send("GET /znodes/a", "If-None-Match: *", "Prefer: wait=0");
      client.send("HEAD /znodes/a", "If-None-Match: *");
      client.send("GET /znodes/none");
      client.send("GET /znodes/a?limt=1");
      for (String view : List.of("text", "node", "stat", "acl", "children", "tree", "history")) {
        client.send("GET /" + view + "?path=/a");
        client.send("GET /" + view + "?path=/none");
      }
      client.send("PUT /text?path=/a/text hello");
      client.send("PUT /text?path=/a/text hello", "If-None-Match: *");
      client.send("GET /node?path=/a/image");
      client.send("GET /tree?path=/a&include=acl");
      client.send("GET /children?path=/a&limit=1");
      client.send("GET /children?path=/a", "If-None-Match: *");
      client.send("GET /children/details?path=/a&include=stat,data,acl&limit=1");
      client.send("PUT /acl?path=/a {'acl':[{'scheme':'world','id':'anyone','perms':['all']}]}");
      client.send("GET /diff?from=0x1");
      client.send(
          "POST /txn {'if':[{'path':'/a','exists':true}],'then':[{'get':'/a/image'},"
              + "{'get':'/a'},{'set':'/a','data':'x'},{'create':'/c'},{'check':'/c','version':0},"
              + "{'delete':'/c'},{'add':'/number','amount':2}]}");
      client.send("POST /txn {'then':[{'get':'/a'},{'create':'/a'},{'delete':'/a'}]}");
      client.send("POST /txn {'then':[{'put':'key','value':'1'},{'deleteKey':'other'}]}");
      client.send("POST /txn {'then':[{'put':'key','value':'2'}]}");
      client.send("GET /keys");
      client.send("GET /keys/entry?key=key");
      client.send("GET /keys/entry?key=none");
      client.send("GET /keys/history?key=key");
      client.send("GET /keys/status");
      client.send("POST /keys/restore {'prefix':'k','revision':2,'dryRun':true}");
      client.send("POST /copy {'from':'/a','to':'/copy'}");
      client.send("POST /restore {'path':'/copy','at':'0x2','dryRun':true}");
      client.send("POST /restore {'path':'/copy','at':'0x2'}");
      client.send("POST /query {'sql':'SELECT * FROM znodes'}");
      client.send("POST /query/csv SELECT path FROM znodes");

      String session = client.send("POST /sessions {'timeout':'30s'}").json().toString();
      String id = session.replaceAll(".*\"id\":\"([^\"]*).*", "$1");
      String token = "Quorate-Session: " + session.replaceAll(".*\"token\":\"([^\"]*).*", "$1");
      client.send("PUT /znodes/a/mine?mode=ephemeral x", token);
      client.send("GET /znodes/a/mine");
      client.send("PUT /sessions/" + id, token);
      client.send("GET /sessions/" + id, token);
      client.send("GET /sessions");
      client.send("POST /locks/lock {}", token);
      client.send("POST /locks/lock {'ttl':'10s'}");
      client.send("POST /locks/lock {'ttl':'10s'}", "Prefer: wait=0");
      client.send("GET /locks/lock");
      client.send("POST /groups/group {'id':'x','data':'y'}", token);
      client.send("GET /groups/group");
      client.send(
          "PUT /services/shop/a/failure {'port':1,'output':'x'}", token, "Quorate-Process: p");
      client.send("GET /service-health");
      client.send("GET /service-health/shop");
      client.send("POST /barriers/barrier {'parties':2}", token);
      client.send("POST /barriers/barrier {'parties':2,'ttl':'10s'}");
      client.send("DELETE /groups/group", token);
      client.send("DELETE /locks/lock", token);
      client.send("DELETE /sessions/" + id, token);
      client.send("DELETE /sessions/" + id, token);

      client.send("GET /groups/group");
      client.send("PUT /services/shop/a {'port':1,'metadata':{'zone':'a'}}");
      client.send("PUT /services/shop/a {'port':1,'ttl':'30s'}");
      client.send("GET /services");
      client.send("GET /services/shop");
      client.send("GET /services/shop/a");
      client.send("GET /service-targets");
      client.send("PATCH /services/shop/a {'enabled':false}");
      client.send("DELETE /services/shop/a");
      client.send("GET /services/shop/a");
      client.send("POST /queues/queue one");
      client.send("POST /queues/queue two");
      client.send("POST /queues/queue three");
      client.send("GET /queues/queue");
      client.send("GET /queues/queue", "If-None-Match: *");
      JsonNode item = client.send("POST /queue-items/take?path=/queue").json().path(0);
      String itemQuery =
          "?path=/queue&item=%s&fence=%s"
              .formatted(item.path("item").asString(), item.path("fence").asString());
      assertThat(client.send("PUT /queue-items/lease" + itemQuery).status()).isEqualTo(200);
      assertThat(client.send("DELETE /queues" + itemQuery).status()).isEqualTo(204);
      assertThat(client.send("POST /queue-items/take?path=/queue&take=5").json()).hasSize(2);
      assertThat(client.send("POST /queue-items/take?path=/queue").text()).isEqualTo("[]");
      client.send("POST /queue-items/requeue {'from':'/dead','to':'/queue'}");
      client.send("PUT /queues/queue {'maxAttempts':3,'dead':'/dead'}");
      client.send("GET /queues/queue");
      client.send("POST /counters/counter {'add':2}");
      client.send("PUT /counters/counter {'value':2}");
      client.send("GET /counters/counter");

      client.send("PUT /policies?path=/a {'grants':[{'who':'world:anyone','perms':['all']}]}");
      client.send("GET /policies");
      client.send("PUT /znodes/ruled {'a':1}");
      client.send("PUT /rules?path=/ruled {'schema':{'required':['b']}}");
      client.send("GET /rules");
      client.send("PUT /znodes/ruled {'a':2}");
      client.send("POST /rules/validate?path=/ruled {'a':2}");
      client.send("POST /rules/validate-all {'values':[{'path':'/ruled','data':'1x'}]}");
      client.send(
          "POST /setup?dryRun=true {'/ruled':{'grants':{'world:anyone':['all']},'rules':[]}}");
      client.send("GET /setup");
      client.send("DELETE /rules?path=/ruled");
      client.send("GET /identity");
      client.send("GET /access?path=/a&key=a");
      client.send("GET /permissions?path=/a");
      client.send("DELETE /policies?path=/a");
      client.send("POST /digests {'user':'alice','password':'secret'}");
      client.send("GET /activity");
      client.send("GET /cluster");
      client.send("GET /cluster/settings");
      client.send("PATCH /cluster/settings {'maxDataSize':'1MB'}");
      client.send("GET /migration");
      client.send("GET /migration?optional=true");
      client.send("GET /mirror");
      client.send("GET /backup");
      client.send("GET /export?format=zookeeper");
      client.send("DELETE /znodes/a?recursive=true");

      assertThat(differences).isEmpty();
      assertThat(client.statuses).contains(200, 201, 202, 204, 304, 400, 404, 409, 410, 412);
    }
  }

  private final class ValidatingClient {
    final WebServer server;
    final JsonNode api;
    final JsonSchemas schemas;
    final Set<Integer> statuses = new TreeSet<>();

    ValidatingClient(WebServer server, JsonNode api) {
      this.server = server;
      this.api = api;
      this.schemas = new JsonSchemas(api);
    }

    /**
     * Sends a request and records how its response differs from the OpenAPI document.
     *
     * @param request the method, target and body, with single quotes in place of double quotes
     */
    RawResponse send(String request, String... headers) {
      String[] parts = request.split(" ", 3);
      RawHttpClient http = server.http();
      for (String header : headers) {
        http.with(header.split(": ")[0], header.split(": ", 2)[1]);
      }
      byte @Nullable [] body =
          parts.length < 3
              ? null
              : parts[2].replace('\'', '"').getBytes(StandardCharsets.ISO_8859_1);
      RawResponse response = http.send(parts[0], parts[1], body);
      statuses.add(response.status());
      validate(parts[0], parts[1].replaceAll("\\?.*", ""), response);
      return response;
    }

    private void validate(String method, String target, RawResponse response) {
      String path = documentedPath(target);
      String name = method + " " + path + " " + response.status();
      JsonNode responses =
          api.path("paths").path(path).path(method.toLowerCase(Locale.ROOT)).path("responses");
      JsonNode documented = responses.path(String.valueOf(response.status()));
      documented = schemas.resolve(documented);
      if (documented.isMissingNode()) {
        differences.add(name + " is not described");
        return;
      }
      for (String header : response.headers().keySet()) {
        boolean known =
            COMMON_HEADERS.contains(header.toLowerCase(Locale.ROOT))
                || documented.path("headers").has(header);
        if (!known) {
          differences.add(name + ": the header " + header + " is not described");
        }
      }
      if (response.body().length == 0) {
        return;
      }
      String type = response.header("Content-Type").replaceAll(";.*", "");
      JsonNode content = documented.path("content").path(type);
      if (content.isMissingNode()) {
        // A znode's data may have any content type.
        if (!documented.path("content").has("application/octet-stream")) {
          differences.add(name + ": the type " + type + " is not described");
        }
      } else if (type.endsWith("json")) {
        for (String violation : schemas.validate(response.json(), content.path("schema"), "")) {
          differences.add(name + violation);
        }
      }
    }

    private String documentedPath(String target) {
      JsonNode paths = api.path("paths");
      if (paths.has(target)) {
        return target;
      }
      if (target.startsWith("/service")) {
        return target.replace("/shop", "/{name}").replace("/a", "/{id}");
      }
      String resource = target.substring(0, target.indexOf('/', 1));
      return paths.has(resource + "/{id}") ? resource + "/{id}" : resource;
    }
  }
}
