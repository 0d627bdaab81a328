package io.quorate.migration.http;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** OpenAPI description of {@code /export}. */
@Tag(name = "migration")
@Api.Unfenced
interface ExportApi {
  @GetMapping("/export")
  @Operation(
      operationId = "export",
      summary = "Export the state in ZooKeeper's or etcd's format",
      description =
          "With format=zookeeper, returns a tar archive from which a ZooKeeper ensemble can start:"
              + " unpack it in the dataDir of every server. With format=etcd, returns the keys,"
              + " leases, users and roles as a snapshot for etcdutl snapshot restore. The"
              + " Quorate-Zxid header gives the zxid of the export."
              + " Does not block writes. Operators only. Without quorate.operators, the client must"
              + " be able to read every value outside /zookeeper.")
  @Api.Param(
      name = "format",
      required = true,
      example = "zookeeper",
      oneOf = {"zookeeper", "etcd"})
  @Api.AllowWiderAccess
  @Api.Returns(
      description = "The tar archive, or with format=etcd the snapshot (application/octet-stream).",
      file = "application/x-tar",
      name = "an archive")
  Response export(ApiRequest request);

  @PostMapping("/export")
  @Operation(
      operationId = "leave",
      summary = "Migrate back to ZooKeeper or etcd",
      description =
          "Makes this cluster read-only and returns the same file as GET /export, so that the"
              + " export contains every write. DELETE /migration makes the cluster writable again."
              + " Operators only.")
  @Api.Param(
      name = "format",
      required = true,
      example = "zookeeper",
      oneOf = {"zookeeper", "etcd"})
  @Api.AllowWiderAccess
  @Api.Returns(
      description = "The tar archive, or with format=etcd the snapshot (application/octet-stream).",
      file = "application/x-tar",
      name = "an archive")
  Response leave(ApiRequest request);
}
