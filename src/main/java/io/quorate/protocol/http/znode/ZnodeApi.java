package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.enums.ParameterIn;
import io.swagger.v3.oas.annotations.media.ArraySchema;
import io.swagger.v3.oas.annotations.media.Content;
import io.swagger.v3.oas.annotations.media.ExampleObject;
import io.swagger.v3.oas.annotations.media.Schema;
import io.swagger.v3.oas.annotations.tags.Tag;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestMethod;

/**
 * Routes and OpenAPI description of {@code /znodes/<path>} (also {@code /znodes?path=}), plus one
 * route for each view of a znode.
 */
@Tag(name = "znodes")
interface ZnodeApi {
  /** The parameters common to all reads. */
  @Api.Param(
      name = "at",
      description = "Reads the state as of this zxid, which must be within the retained history.")
  @Api.ZnodePath
  @Api.ConsistencyParams
  @Retention(RetentionPolicy.RUNTIME)
  @interface Read {}

  /** {@code ?reveal=} on a listing. */
  @Api.Param(
      name = "reveal",
      description = "true includes secret values, and audits each. Default: they are masked.",
      type = "boolean")
  @Retention(RetentionPolicy.RUNTIME)
  @interface Reveal {}

  /** {@code ?reveal=} on a read whose body is the value. */
  @Api.Param(
      name = "reveal",
      description = "For a secret: true audits the read, and false rejects it.",
      type = "boolean")
  @Retention(RetentionPolicy.RUNTIME)
  @interface RevealValue {}

  /** {@code ?view=} on a read. */
  @Api.Variant(name = "view", value = "data")
  @Api.Variant(name = "view", value = "text", of = "readText")
  @Api.Variant(name = "view", value = "node", of = "readNode")
  @Api.Variant(name = "view", value = "stat", of = "readStat")
  @Api.Variant(name = "view", value = "acl", of = "readAcl")
  @Api.Variant(name = "view", value = "children", of = "listChildDetails")
  @Api.Variant(name = "view", value = "tree", of = "readTree")
  @Api.Variant(name = "view", value = "history", of = "readHistory")
  @Retention(RetentionPolicy.RUNTIME)
  @interface Views {}

  /** The pagination parameters of a child listing. */
  @Api.Param(
      name = "limit",
      description = "Maximum number of children per page, 1 to 10000. Default: 1000.",
      type = "integer",
      min = 1)
  @Api.Param(name = "after", description = "Lists only the names that sort after this one.")
  @Api.Param(
      name = "page",
      description =
          "Page token from the next field of the previous response. All pages are read at the same"
              + " zxid.")
  @Retention(RetentionPolicy.RUNTIME)
  @interface Page {}

  /** The parameters and responses common to writes of a znode's value. */
  @Api.Param(
      name = "If-None-Match",
      in = ParameterIn.HEADER,
      description = "* creates the znode only if it does not exist.")
  @Api.ZnodePath
  @Api.CreateParams
  @Api.AllowWiderAccess
  @Api.ExpectedVersion
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.Returns(description = "The znode was replaced.", json = ZnodeSchemas.Written.class)
  @Api.Returns(
      status = 201,
      description = "The znode was created; the Location header contains its URL.",
      json = ZnodeSchemas.Written.class)
  @Retention(RetentionPolicy.RUNTIME)
  @interface Put {}

  @RequestMapping(
      path = {"/znodes", "/znodes/**"},
      method = RequestMethod.GET)
  @Operation(
      operationId = "read",
      summary = "Read the value of a znode as bytes",
      description =
          "Returns the value with the Content-Type that it was stored with. To wait for a"
              + " change, send its ETag in If-None-Match, with Prefer: wait=30. The ETag \"0x0\""
              + " stands for a znode that does not exist. Add ?view=children to list the"
              + " children instead; the views node, stat, tree, acl, history and text likewise"
              + " respond as the route of that name does.")
  @Api.LongPollParams
  @Read
  @RevealValue
  @Views
  @Api.Returns(
      description = "The value.",
      content =
          @Content(mediaType = Api.BYTES, schema = @Schema(type = "string", format = "binary")))
  Response get(ApiRequest request);

  @RequestMapping(
      path = {"/znodes", "/znodes/**"},
      method = RequestMethod.HEAD)
  @Operation(
      operationId = "exists",
      summary = "Check whether a znode exists and read its headers",
      description =
          "Responds like GET without the body: 200 if the znode exists, and 404 if not."
              + " It accepts the same ?view=.")
  @Api.LongPollParams
  @Read
  @RevealValue
  @Views
  @Api.Returns(description = "The znode exists.")
  Response head(ApiRequest request);

  @PutMapping({"/znodes", "/znodes/**"})
  @Operation(
      operationId = "put",
      summary = "Create or replace a znode with a binary value",
      description =
          "Stores the request body as the value of the znode, and creates the znode if it"
              + " is missing. Its parent must exist unless parents is true. With ?view=acl, it"
              + " replaces the ACL instead, like PUT /acl.")
  @Api.Variant(name = "view", value = "data")
  @Api.Variant(name = "view", value = "acl", of = "setAcl")
  @Put
  @Api.BinaryBody
  Response put(ApiRequest request);

  @PostMapping({"/znodes", "/znodes/**"})
  @Operation(
      operationId = "create",
      summary = "Create a child of a znode",
      description =
          "Creates a znode below the given path, with the request body as its value, and"
              + " never replaces one. With sequential=true, each request gets a new name, which"
              + " the response contains.")
  @Api.CreateOnly
  @Api.Param(
      name = "name",
      description = "Name of the child; may be empty with sequential=true.",
      example = "lock-")
  @Api.Param(
      name = "sequential",
      description = "Appends a 10-digit sequence number to the name.",
      type = "boolean")
  @Api.ZnodePath
  @Api.CreateParams
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.BinaryBody
  @Api.Returns(
      status = 201,
      description = "The child was created; the Location header contains its URL.",
      json = ZnodeSchemas.Written.class)
  Response post(ApiRequest request);

  @DeleteMapping({"/znodes", "/znodes/**"})
  @Operation(
      operationId = "delete",
      summary = "Delete a znode",
      description =
          "Deletes the znode and its value. A znode with children gets 409 NOTEMPTY"
              + " unless recursive is true.")
  @Api.Param(
      name = "recursive",
      description = "Deletes the whole subtree atomically, at one zxid.",
      type = "boolean")
  @Api.ZnodePath
  @Api.ExpectedVersion
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.Returns(status = 204, description = "The znode was deleted.")
  Response delete(ApiRequest request);

  @GetMapping("/text")
  @Operation(
      operationId = "readText",
      summary = "Read the value of a znode as text",
      description =
          "Returns the value as a string, for generated clients. A value that is not"
              + " valid UTF-8 gets 406.")
  @Api.LongPollParams
  @Read
  @RevealValue
  @Api.Returns(
      description = "The value.",
      content =
          @Content(
              mediaType = "text/plain",
              schema = @Schema(type = "string"),
              examples = @ExampleObject(name = "text", value = "hello")))
  Response getText(ApiRequest request);

  @PutMapping("/text")
  @Operation(
      operationId = "putText",
      summary = "Create or replace a znode with a text value",
      description =
          "Stores the request body like PUT /znodes. Generated clients can pass it as a"
              + " string.")
  @Put
  @Api.Accepts(
      content =
          @Content(
              mediaType = "text/plain",
              schema = @Schema(type = "string"),
              examples = @ExampleObject(name = "text", value = "hello")))
  Response putText(ApiRequest request);

  @GetMapping("/children")
  @Operation(
      operationId = "listChildren",
      summary = "List the names of a znode's children",
      description =
          "Returns the names directly below the znode. If the response has a next field,"
              + " pass it as page to get more.")
  @Page
  @Api.LongPollParams
  @Read
  @Api.Returns(
      description = "One page of children, sorted by the UTF-8 bytes of their names.",
      json = ZnodeSchemas.Children.class)
  Response children(ApiRequest request);

  @GetMapping("/children/details")
  @Operation(
      operationId = "listChildDetails",
      summary = "List a znode's children with their values",
      description =
          "Returns the znodes directly below this one, each with its value and metadata."
              + " If the response has a next field, pass it as page to get more.")
  @Api.Param(
      name = "include",
      description = "Comma-separated list of stat, data and acl. Default: stat,data.")
  @Reveal
  @Page
  @Api.LongPollParams
  @Read
  @Api.Returns(
      description = "One page of children, sorted by the UTF-8 bytes of their names.",
      json = ZnodeSchemas.ChildDetails.class)
  Response childDetails(ApiRequest request);

  @GetMapping("/node")
  @Operation(
      operationId = "readNode",
      summary = "Read the value and the metadata of a znode",
      description = "Returns one JSON document with the value and the metadata of GET /stat.")
  @Api.Param(
      name = "reveal",
      description =
          "For a secret: false masks the value, and true audits the read. Default: the value is"
              + " returned as for any other znode.",
      type = "boolean")
  @Api.LongPollParams
  @Read
  @Api.Returns(description = "The znode.", json = ZnodeSchemas.Node.class)
  Response node(ApiRequest request);

  @GetMapping("/stat")
  @Operation(
      operationId = "readStat",
      summary = "Read the metadata of a znode",
      description =
          "Returns the version, the size, the number of children, and when the znode was"
              + " created and changed. A zxid is the position of a write in the order of all"
              + " writes.")
  @Api.LongPollParams
  @Read
  @Api.Returns(description = "The metadata.", json = ZnodeSchemas.StatDocument.class)
  Response stat(ApiRequest request);

  @GetMapping("/tree")
  @Operation(
      operationId = "readTree",
      summary = "Read a subtree as one JSON document",
      description =
          "Returns the znode and its descendants with their values, all from one"
              + " consistent snapshot.")
  @Api.Param(
      name = "depth",
      description = "Maximum number of levels below the znode. Default: unlimited.",
      type = "integer",
      min = 0)
  @Api.Param(
      name = "from",
      description =
          "Reads a page of 100000 znodes that starts at this path, with its ancestors. Pass the"
              + " root of the subtree first, then the next field of each page, with at set to the"
              + " first page's zxid. A page has no ETag.")
  @Api.Param(
      name = "include",
      description = "acl adds the ACL, mode, ttl and sequence of each znode.")
  @Reveal
  @Api.LongPollParams
  @Read
  @Api.Returns(description = "The subtree.", json = ZnodeSchemas.Tree.class)
  Response tree(ApiRequest request);

  @GetMapping("/acl")
  @Operation(
      operationId = "readAcl",
      summary = "Read the ACL of a znode",
      description =
          "Returns the access control list: the identities that may use the znode, and"
              + " their permissions.")
  @Api.LongPollParams
  @Read
  @Api.Returns(description = "The ACL.", json = ZnodeSchemas.AclDocument.class)
  Response acl(ApiRequest request);

  @PutMapping("/acl")
  @Operation(
      operationId = "setAcl",
      summary = "Replace the ACL of a znode",
      description =
          "Replaces the whole access control list, which needs the admin permission."
              + " To protect a subtree, prefer PUT /policies.")
  @Api.Param(
      name = "recursive",
      description =
          "With true, each znode below loses what the new ACL does not grant, in one transaction."
              + " With false, only this znode changes. Without it, the request gets WIDERACCESS if"
              + " an identity that loses read or write would keep it below.",
      type = "boolean")
  @Api.ZnodePath
  @Api.ExpectedVersion
  @Api.AllowLockout
  @Api.AllowWiderAccess
  @Api.IdempotencyKey
  @Api.FencingToken
  @Api.Accepts(required = true, json = ZnodeSchemas.NewAcl.class)
  @Api.Returns(description = "The ACL was replaced.", json = ZnodeSchemas.Written.class)
  Response putAcl(ApiRequest request);

  @GetMapping("/history")
  @Operation(
      operationId = "readHistory",
      summary = "List the change history of a znode",
      description =
          "Returns the recent changes of the znode. To get an earlier value, read the"
              + " znode with the zxid of a change as the parameter at.")
  @Api.Param(
      name = "limit",
      description = "Maximum number of changes, 1 to 10000. Default: 1000.",
      type = "integer",
      min = 1)
  @Api.ZnodePath
  @Api.ConsistencyParams
  @Api.LongPollParams
  @Api.Returns(
      description = "The changes in the retained history, newest first.",
      content =
          @Content(
              mediaType = Api.JSON,
              array =
                  @ArraySchema(schema = @Schema(implementation = ZnodeSchemas.PastChange.class))))
  Response history(ApiRequest request);
}
