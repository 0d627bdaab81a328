package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** Routes and OpenAPI description of {@code /groups}. */
@Tag(name = "groups")
interface GroupApi {
  @PostMapping({"/groups", "/groups/**"})
  @Operation(operationId = "joinGroup", summary = "Join a group and its leader election")
  @RecipeOptions.GroupPath
  @Api.Accepts(json = RecipeSchemas.GroupRequest.class)
  @Api.Returns(
      status = 201,
      description = "The client joined the group; leader is true if it is the group's leader.",
      json = RecipeSchemas.JoinedGroup.class)
  Response join(ApiRequest request);

  @GetMapping({"/groups", "/groups/**"})
  @Operation(operationId = "readGroup", summary = "Get the leader and the members of a group")
  @Api.Param(
      name = "view",
      description =
          "view=leader returns only the leader, and the ETag changes only with the leader or"
              + " its data.",
      oneOf = {"members", "leader"})
  @RecipeOptions.GroupPath
  @Api.ChangesSince
  @Api.LongPollParams
  @Api.ConsistencyParams
  @Api.Returns(
      description = "The leader, and the members in join order.",
      json = RecipeSchemas.Group.class)
  Response read(ApiRequest request);

  @DeleteMapping({"/groups", "/groups/**"})
  @Operation(operationId = "leaveGroup", summary = "Leave a group")
  @RecipeOptions.GroupPath
  @Api.SessionToken
  @Api.Returns(status = 204, description = "The client left the group.")
  Response leave(ApiRequest request);
}
