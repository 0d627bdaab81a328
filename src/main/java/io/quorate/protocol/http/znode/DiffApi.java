package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;

/** Route and OpenAPI description of {@code GET /diff}. */
@Tag(name = "history")
interface DiffApi {
  @GetMapping("/diff")
  @Operation(operationId = "diff", summary = "Compare the tree at two zxids")
  @Api.Param(
      name = "from",
      description = "zxid of the older state.",
      required = true,
      example = "0x0")
  @Api.Param(name = "to", description = "zxid of the newer state. Default: the current zxid.")
  @ZnodeApi.Reveal
  @Api.ZnodePath
  @Api.ConsistencyParams
  @Api.Returns(description = "The differences, sorted by path.", json = ZnodeSchemas.Diff.class)
  Response diff(ApiRequest request);
}
