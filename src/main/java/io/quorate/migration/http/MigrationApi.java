package io.quorate.migration.http;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** OpenAPI description of {@code /migration}. */
@Tag(name = "migration")
@Api.Unfenced
interface MigrationApi {
  @PostMapping("/migration")
  @Operation(
      operationId = "startMigration",
      summary = "Start a migration from ZooKeeper or etcd",
      description =
          "From ZooKeeper: this cluster, which must have no znodes, joins the ZooKeeper ensemble as"
              + " an observer and replicates its tree, preserving zxids. The cluster is read-only"
              + " during the migration. The ensemble needs no configuration change. From etcd: this"
              + " cluster, which must have no etcd keys, leases or users, replicates them with"
              + " their revisions, and serves no etcd clients until the cutover. Its znodes stay"
              + " writable. If only client certificates protect etcd, and a client without"
              + " credentials could read the keys here, the response is 409 WIDERACCESS."
              + " Operators only.")
  @Api.AllowWiderAccess
  @Api.Accepts(json = MigrationSchemas.MigrationSource.class)
  @Api.Returns(
      status = 202,
      description = "The migration has started.",
      json = MigrationSchemas.MigrationStatus.class)
  Response start(ApiRequest request);

  @GetMapping("/migration")
  @Operation(
      operationId = "migration",
      summary = "Get the migration status",
      description =
          "Any member can serve it. Returns 404 if there is no migration. Operators only.")
  @Api.Param(
      name = "optional",
      description = "Return 204 instead of 404 if there is no migration.",
      type = "boolean")
  @Api.Returns(
      description = "The phase, the replication position, and any problems with their remedies.",
      json = MigrationSchemas.MigrationStatus.class)
  @Api.Returns(
      status = 204,
      description = "There is no migration, and the optional parameter was set.")
  Response status(ApiRequest request);

  @PostMapping("/migration/finish")
  @Operation(
      operationId = "finishMigration",
      summary = "Cut over from ZooKeeper or etcd",
      description =
          "Rejected with 409 unless the data has been verified to match the source's. etcd is"
              + " frozen first. While this request is pending, the problems field of GET /migration"
              + " names the server to stop next. If Quorate cannot detect that a server has"
              + " stopped, confirm it in a second request with the stopped field. Operators only.")
  @Api.Accepts(json = MigrationSchemas.MigrationEnd.class)
  @Api.Returns(
      description = "The cutover is complete. The took field is the write downtime.",
      json = MigrationSchemas.MigrationStatus.class,
      name = "done",
      example = "{\"took\":\"1.8s\",\"sessions\":14,\"znodes\":1200,\"zxid\":\"0x1000500000000\"}")
  @Api.Returns(
      status = 202,
      description =
          "Some of the source's servers are still running. Repeat the request to keep waiting.",
      json = MigrationSchemas.MigrationStatus.class)
  Response finish(ApiRequest request);

  @DeleteMapping("/migration")
  @Operation(
      operationId = "abandonMigration",
      summary = "Abort the migration",
      description =
          "Deletes the replicated data. After a migration from etcd, unfreezes etcd; etcd clients"
              + " stay locked out of this cluster until release is set. Operators only.")
  @Api.Param(
      name = "release",
      description = "Serve etcd clients again. No client may know the addresses of both clusters.",
      type = "boolean")
  @Api.Returns(status = 204, description = "The cluster has stopped replicating from the source.")
  @Api.Returns(
      status = 202,
      description = "The leader cannot reach etcd to unfreeze it, and keeps trying.",
      json = MigrationSchemas.MigrationStatus.class)
  Response abandon(ApiRequest request);
}
