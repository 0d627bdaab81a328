package io.quorate.protocol.http.backup;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI description of {@code GET /backup}. */
@Tag(name = "cluster")
interface BackupApi {
  @GetMapping("/backup")
  @Operation(
      operationId = "backup",
      summary = "Download a backup",
      description =
          "Returns a consistent backup of the state at the zxid in the Quorate-Zxid header: znodes,"
              + " ACLs, sessions and settings, but not the history. Does not block writes. Any"
              + " member can serve it. Operators only. Without quorate.operators, the client must be"
              + " able to read every value outside /zookeeper.")
  @Api.Returns(
      description = "The checksummed backup file. Quorate-Backup-Bytes gives its size.",
      file = "application/octet-stream",
      name = "backup file")
  Response backup(ApiRequest request);
}
