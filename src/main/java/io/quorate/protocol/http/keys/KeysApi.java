package io.quorate.protocol.http.keys;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.Response;
import io.swagger.v3.oas.annotations.Operation;
import io.swagger.v3.oas.annotations.tags.Tag;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** Routes and OpenAPI description of {@code /keys}. */
@Tag(name = "keys")
interface KeysApi {
  String KEY = "The key as a UTF-8 string.";
  String KEY_BASE64 = "Alternative to key for binary keys, in Base64.";

  @GetMapping("/keys")
  @Operation(
      operationId = "listKeys",
      summary = "List etcd keys by prefix",
      description =
          "Lists keys in byte order, without values. Requires read permission on the whole prefix;"
              + " if denied, the error's readable field lists the prefixes and keys that the caller"
              + " may read.")
  @Api.Param(name = "prefix", description = "The prefix as a UTF-8 string. Default: all keys.")
  @Api.Param(
      name = "prefixBase64",
      description = "Alternative to prefix for binary prefixes, in Base64.")
  @Api.Param(
      name = "folders",
      description = "Groups keys into folders by the next / after the prefix.",
      type = "boolean")
  @Api.Param(
      name = "limit",
      description = "Maximum number of keys and folders per page, 1 to 1000. Default: 100.",
      type = "integer",
      min = 1,
      max = 1_000)
  @Api.Param(
      name = "page",
      description = "Page token from the next field of the previous response.")
  @Api.ConsistencyParams
  @Api.Returns(description = "One page of keys.", json = KeySchemas.KeyList.class)
  Response list(ApiRequest request);

  @GetMapping("/keys/entry")
  @Operation(operationId = "getKey", summary = "Read an etcd key with its value and lease")
  @Api.Param(name = "key", description = KEY)
  @Api.Param(name = "keyBase64", description = KEY_BASE64)
  @Api.Param(name = "revision", description = "Revision to read at. Default: the current revision.")
  @Api.Param(
      name = "reveal",
      description =
          "For a secret: false masks the value, and true audits the read. Default: the value is"
              + " returned as for any other key.",
      type = "boolean")
  @Api.ConsistencyParams
  @Api.Returns(description = "The key.", json = KeySchemas.KeyEntry.class)
  Response entry(ApiRequest request);

  @GetMapping("/keys/history")
  @Operation(
      operationId = "keyHistory",
      summary = "List the changes of an etcd key",
      description =
          "Lists the changes since the last compaction, newest first, including deletions.")
  @Api.Param(name = "key", description = KEY)
  @Api.Param(name = "keyBase64", description = KEY_BASE64)
  @Api.Param(
      name = "limit",
      description = "Maximum number of changes, 1 to 1000. Default: 100.",
      type = "integer",
      min = 1,
      max = 1_000)
  @Api.ConsistencyParams
  @Api.Returns(description = "The changes.", json = KeySchemas.KeyHistory.class)
  Response history(ApiRequest request);

  @GetMapping("/keys/status")
  @Operation(
      operationId = "keyStatus",
      summary = "Summarize etcd keys, leases and access control",
      description = "Requires read permission on all keys.")
  @Api.ConsistencyParams
  @Api.Returns(description = "The summary.", json = KeySchemas.KeyStatus.class)
  Response status(ApiRequest request);

  @PostMapping("/keys/login")
  @Operation(
      operationId = "loginEtcdUser",
      summary = "Authenticate as an etcd user",
      description =
          "Returns the same token as /v3/auth/authenticate; send it as Authorization: Bearer."
              + " Returns 401 for a wrong user name or password, and 409 if etcd authentication is"
              + " not enabled.")
  @Api.Accepts(required = true, json = KeySchemas.EtcdLogin.class)
  @Api.Returns(description = "The token.", json = KeySchemas.EtcdToken.class)
  Response login(ApiRequest request);
}
