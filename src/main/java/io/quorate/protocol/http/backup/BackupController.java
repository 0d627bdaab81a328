package io.quorate.protocol.http.backup;

import io.quorate.backup.BackupService;
import io.quorate.backup.BackupService.Backup;
import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.state.State;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code GET /backup}: a backup file from which {@code java -jar quorate.jar restore}
 * bootstraps a new cluster.
 */
@Controller
class BackupController implements BackupApi {
  private final StateReader stateReader;
  private final OperatorAuthorizer operatorAuthorizer;
  private final ClusterAdmin cluster;
  private final BackupService backupService;

  BackupController(
      StateReader stateReader,
      OperatorAuthorizer operatorAuthorizer,
      ClusterAdmin cluster,
      BackupService backupService) {
    this.stateReader = stateReader;
    this.operatorAuthorizer = operatorAuthorizer;
    this.cluster = cluster;
    this.backupService = backupService;
  }

  @Override
  public Response backup(ApiRequest request) {
    operatorAuthorizer.requireForControl(request, "takes backups");
    if (request.getMethod().equals("HEAD")) {
      throw Problem.badArguments(
          "HEAD is not supported because every request creates a new backup; use GET");
    }
    State state = stateReader.linearizableState();
    return backup(operatorAuthorizer.requireForBackup(request, "takes backups", state));
  }

  private Response backup(State state) {
    Backup backup;
    try {
      backup = backupService.create(state, cluster.view().clusterId());
    } catch (IOException e) {
      throw new UncheckedIOException("the backup could not be written to the data directory", e);
    }
    return Response.of(200)
        .zxid(backup.zxid())
        .header("Quorate-Backup-Bytes", Long.toString(backup.sizeBytes()))
        .header(
            "Content-Disposition", "attachment; filename=\"quorate-" + backup.zxid() + ".backup\"")
        .stream(
            "application/octet-stream",
            out -> {
              try (backup) {
                backup.writeTo(out);
              }
            });
  }
}
