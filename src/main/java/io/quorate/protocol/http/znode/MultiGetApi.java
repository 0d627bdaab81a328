package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PostMapping;
import tools.jackson.databind.JsonNode;

/** Route and OpenAPI description of {@code POST /get}. */
@Tag(name = "znodes")
interface MultiGetApi {
  @PostMapping("/get")
  @Operation(
      operationId = "readMany",
      summary = "Read several znodes from one snapshot",
      description = "Omits absent znodes, and fails if the caller may not read one.")
  @Api.ConsistencyParams
  @Api.Accepts(required = true, json = Paths.class)
  @Api.Returns(description = "The znodes, each once, in request order.", json = Values.class)
  Response readMany(ApiRequest request);

  @Api.Sample(name = "paths", value = "{\"paths\":[\"/app/config\",\"/app/absent\"]}")
  @Schema(name = "ZnodePaths", requiredProperties = "paths")
  record Paths(@Schema(implementation = String[].class) JsonNode paths) {}

  @Api.Sample(
      name = "values",
      value =
          "{\"zxid\":\"0x2a\",\"znodes\":[{\"path\":\"/app/config\",\"data\":\"hello\","
              + "\"version\":1,\"etag\":\"0x2a\"}]}")
  @Schema(
      name = "ZnodeValues",
      requiredProperties = {"zxid", "znodes"})
  record Values(String zxid, List<Value> znodes) {}

  @Schema(
      name = "ZnodeValue",
      requiredProperties = {"path", "version", "etag"})
  record Value(
      String path,
      @Schema(description = "The data, if it is valid UTF-8.") @Nullable String data,
      @Schema(description = "The data in Base64, if it is not valid UTF-8.")
          @Nullable String dataBase64,
      @Nullable String contentType,
      int version,
      String etag) {}
}
