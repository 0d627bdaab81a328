package io.quorate.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import io.quorate.testing.ClientIdentity;
import io.quorate.testing.InitDirectory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The manual's everyday jobs need no {@code allow-wider-access} on a cluster from {@code init}. */
class EverydayJobsIT {
  /** {@code quorate apply} sends its transactions like this. */
  private static final String APPLY = "POST /txn?allow-wider-access=false ";

  private static WebServer server;
  private static ClientIdentity operator;
  private static ClientIdentity pipeline;
  private static ClientIdentity billing;

  @BeforeAll
  static void start(@TempDir Path directory) {
    InitDirectory files =
        InitDirectory.create(directory, List.of("127.0.0.1"), "pipeline", "billing");
    server = WebServer.start(files, "--quorate.default-acl=open");
    operator = files.operator();
    pipeline = files.client("pipeline");
    billing = files.client("billing");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void deploymentGrantAndRollback() {
    createForPipeline("/shop");
    ok(operator, "PUT /rules?path=/shop {'secret':true,'keepVersions':5}");
    String good =
        ok(
                pipeline,
                APPLY
                    + "{'then':[{'create':'/shop/db/url','data':'db1','parents':true},{'create':'/shop/old','data':'x'}]}")
            .header("Quorate-Zxid");
    ok(
        pipeline,
        APPLY
            + "{'then':[{'set':'/shop/db/url','data':'typo'},{'delete':'/shop/old'},{'create':'/shop/new','data':'y'}]}");

    ok(operator, "PATCH /policies?path=/shop {'add':[" + grant(billing, "read") + "]}");
    ok(pipeline, "POST /restore {'path':'/shop','at':'" + good + "'}");

    assertThat(ok(billing, "GET /znodes/shop/db/url").text()).isEqualTo("db1");
    assertThat(ok(billing, "GET /znodes/shop/old").text()).isEqualTo("x");
  }

  @Test
  void renameWithinAndWithItsPolicy() {
    createForPipeline("/mail");
    ok(pipeline, "PUT /znodes/mail/smtp/host?parents=true mx1");
    ok(pipeline, "PUT /znodes/mail/smtp/password?acl=creator hunter2");

    ok(pipeline, "POST /copy {'from':'/mail/smtp','to':'/mail/relay','move':true}");
    ok(operator, "PUT /policies?path=/post {'grants':[" + grant(pipeline, "all") + "]}");
    ok(operator, "POST /copy {'from':'/mail','to':'/post','move':true}");
    ok(operator, "DELETE /policies?path=/mail");

    assertThat(ok(pipeline, "GET /znodes/post/relay/password").text()).isEqualTo("hunter2");
  }

  @Test
  void grantsOfNewServiceAndOfDns() {
    ok(operator, "PUT /znodes/services/billing?parents=true");
    ok(operator, "PUT /policies?path=/services/billing {'grants':[" + grant(billing, "all") + "]}");
    ok(billing, "PUT /services/billing/old {'port':8000}");
    ok(billing, "DELETE /services/billing/old");
    ok(billing, "PUT /services/billing/new {'port':8000}");

    ok(
        operator,
        "PATCH /policies?path=/services/billing {'add':[{'who':'world:anyone','perms':['read']}]}");

    assertThat(ok(pipeline, "GET /services/billing").text()).contains("8000");
  }

  @Test
  void promotionToOtherReadersNamesThem() {
    createForPipeline("/staging");
    createForPipeline("/live");
    ok(operator, "PATCH /policies?path=/live {'add':[" + grant(billing, "read") + "]}");
    ok(pipeline, "PUT /znodes/staging/url db1");
    String body = " {'from':'/staging','to':'/live/v1'}";

    assertThat(send(pipeline, "POST /copy" + body).code()).isEqualTo("WIDERACCESS");
    ok(pipeline, "POST /copy?allow-wider-access=" + billing.principal() + body);
  }

  private static void createForPipeline(String path) {
    ok(operator, "PUT /znodes" + path);
    ok(operator, "PUT /policies?path=" + path + " {'grants':[" + grant(pipeline, "all") + "]}");
  }

  private static String grant(ClientIdentity client, String permission) {
    return "{'who':'%s','perms':['%s']}".formatted(client.principal(), permission);
  }

  private static RawResponse ok(ClientIdentity client, String request) {
    RawResponse response = send(client, request);
    assertThat(response.status()).as("%s -> %s", request, response.text()).isLessThan(300);
    return response;
  }

  /** The request has the method, the target and any body, with single quotes in JSON. */
  private static RawResponse send(ClientIdentity client, String request) {
    String[] parts = request.split(" ", 3);
    String body = parts.length == 3 ? parts[2].replace('\'', '"') : "";
    return new RawHttpClient(server.port, client.sslContext().getSocketFactory())
        .with("Content-Type", body.startsWith("{") ? "application/json" : "text/plain")
        .send(parts[0], parts[1], body.getBytes(UTF_8));
  }
}
