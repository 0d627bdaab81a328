package io.quorate.protocol.http.query;

import io.quorate.protocol.http.description.Api;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Request and response bodies of the query endpoints. Responses are streamed, so their records only
 * describe them.
 */
final class QuerySchemas {
  static final String RESULT_EXAMPLE =
      "{\"zxid\":\"0x2a\",\"columns\":[{\"name\":\"path\",\"type\":\"text\"},{\"name\":\"size\","
          + "\"type\":\"bigint\"}],\"rows\":[[\"/app/config\",5]],\"truncated\":false}";

  private QuerySchemas() {}

  @Api.Sample(
      name = "largest znodes",
      value =
          "{\"sql\":\"SELECT path, size FROM znodes WHERE path LIKE ? ORDER BY size DESC LIMIT"
              + " 10\",\"parameters\":[\"/app/%\"]}")
  @Schema(name = "Query")
  record Query(
      @Schema(description = "One SELECT statement; ? is a parameter placeholder.") String sql,
      @Schema(implementation = Object[].class) JsonNode parameters) {}

  @Schema(name = "QueryColumn")
  record QueryColumn(
      String name,
      @Schema(
              allowableValues = {
                "text",
                "bigint",
                "double",
                "boolean",
                "timestamp",
                "interval",
                "binary",
                "json"
              })
          String type) {}

  @Schema(name = "QueryAnswer")
  record QueryAnswer(
      String zxid,
      List<QueryColumn> columns,
      List<List<Object>> rows,
      @Schema(description = "Whether further rows were omitted.") boolean truncated) {}
}
