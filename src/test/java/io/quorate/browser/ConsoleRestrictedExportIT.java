package io.quorate.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.http.HttpRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the export of a client that may read only a part of the subtree. */
@Tag("campaign")
@ExtendWith(SecureConsole.Selector.class)
class ConsoleRestrictedExportIT extends ConsoleActionTestBase {
  @Test
  void fileOmitsUnreadableZnodesAndIsNamedIncomplete(@TempDir Path dir) throws Exception {
    put("/partly/open", "visible");
    put("/partly/private/key", "confidential");
    secure.grant("/partly=read");
    var others =
        HttpRequest.BodyPublishers.ofString(
            "{\"grants\":[{\"who\":\"x509:CN=another\",\"perms\":[\"read\"]}]}");
    assertThat(send(post("/policies?path=/partly/private", "").PUT(others)).statusCode())
        .isIn(200, 201);
    select("/partly");
    browser.setDownloadDirectory(dir);

    browser.click("#export");

    awaitText("#notices", "Incomplete export");
    Path file = dir.resolve("partly.incomplete.jsonl");
    await().until(() -> file.toFile().length() > 0);
    assertThat(Files.readString(file))
        .contains("{\"path\":\"/open\",\"data\":\"visible\",\"restricted\":true")
        .doesNotContain("private", "confidential");
  }
}
