package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.protocol.http.RawHttpClient;
import io.quorate.protocol.http.WebServer;
import org.junit.jupiter.api.Test;

class RestrictedServicesTest {
  @Test
  void restrictedClientListsItsOwnServices() {
    try (WebServer server = WebServer.start()) {
      String url = "http://127.0.0.1:" + server.port;
      RawHttpClient http = server.http().with("Content-Type", "application/json");
      http.put("/services/shop/a", "{\"port\":1}");
      String table = CliTestBase.runAt(url, "services").out();
      http.put("/services/billing/a", "{\"port\":2}");
      String grant = "digest:shop:" + WebServer.digest("shop:pw") + ":read";
      CliTestBase.runAt(url, "--user=admin:secret", "policy", "/", "group:ops:all");
      CliTestBase.runAt(url, "--user=admin:secret", "policy", "/services/shop", grant);

      assertThat(CliTestBase.runAt(url, "--user=shop:pw", "services").out()).isEqualTo(table);
      assertThat(CliTestBase.runAt(url, "--user=shop:pw", "services", "-o", "raw").out())
          .isEqualTo("shop\t1\t0\t0\t0\n");
      assertThat(CliTestBase.runAt(url, "services").status()).isNotZero();
    }
  }
}
