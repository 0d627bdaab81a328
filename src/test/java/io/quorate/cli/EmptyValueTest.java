package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** An empty value is not mistaken for an absent one. */
class EmptyValueTest extends RecipeTestBase {
  @Test
  void importKeepsAValueThatWasEmptied() throws Exception {
    set("/shop/banner", "sale");
    set("/shop/banner", "");
    Path file =
        Files.writeString(dir.resolve("defaults"), "{\"path\":\"/banner\",\"data\":\"hi\"}");

    Result result = run("import", file.toString(), "/shop", "--keep");

    assertThat(result.err()).contains("existing values kept");
    assertThat(valueOf("/shop/banner")).isEmpty();
  }

  @Test
  void everyEmptyClusterSettingIsRejected() {
    assertThat(server.http().get("/cluster/settings").json().propertyNames())
        .isNotEmpty()
        .allSatisfy(
            name -> {
              byte[] patch = ("{\"" + name + "\":\"\"}").getBytes(StandardCharsets.UTF_8);
              var response = server.http().send("PATCH", "/cluster/settings", patch);
              assertThat(response.status()).as(name).isEqualTo(400);
            });
  }
}
