package io.quorate.protocol.http.description;

import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.StateReader;
import io.swagger.v3.oas.models.Operation;
import io.swagger.v3.oas.models.headers.Header;
import io.swagger.v3.oas.models.media.IntegerSchema;
import io.swagger.v3.oas.models.media.Schema;
import io.swagger.v3.oas.models.media.StringSchema;
import io.swagger.v3.oas.models.responses.ApiResponse;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The response headers in the OpenAPI document. */
final class ApiHeaders {
  /** Header definitions by name. */
  static final Map<String, Header> ALL = new TreeMap<>();

  private static final Set<String> ZNODE_DATA_OPERATIONS =
      Set.of("read", "readText", "exists", "put", "putText", "create");
  private static final Set<String> DOWNLOAD_OPERATIONS = Set.of("backup", "export", "leave");

  static {
    defineString(Response.ZXID, "The zxid of the state that the response reflects.", "0x2a");
    defineInteger(
        StateReader.STALENESS,
        "Upper bound on the staleness of the response, in milliseconds. Sent by observers, and for"
            + " reads with consistency=local or session.",
        420);
    defineString(
        Response.CLUSTER, "ID of the cluster, to which zxids and positions belong.", "5f3a9c1e");
    defineString(
        "Quorate-Access",
        "Differs between 2 streams of a watch if the client's read access does.",
        "9c41d07be2a6f318");
    defineString("ETag", "Entity tag, for If-Match and If-None-Match.", "\"0x2a\"");
    defineInteger("Quorate-Version", "Data version of the znode.", 3);
    defineString("Last-Modified", "Time of the last write.", "Tue, 01 Dec 2026 10:00:00 GMT");
    defineString(
        "Quorate-Ephemeral-Owner",
        "ID of the session that owns the ephemeral znode.",
        "0x100019e2f3a40001");
    defineString(
        "Link",
        "URI of the next page of children.",
        "</znodes?view=children&page=1f.Yg>; rel=\"next\"");
    defineString("Preference-Applied", "The long-poll timeout that was applied.", "wait=30");
    defineString("Location", "URI of the created resource.", "/znodes/app/config");
    defineString(
        "Quorate-Warning",
        "A probable mistake and its remedy, such as an unreachable address or wider read access.",
        "This request came through a proxy, whose address is the ip identity.");
    defineString("Quorate-Item", "Name of the queue item.", "5-0000000000000014");
    defineString(
        "Content-Disposition",
        "Suggested file name.",
        "attachment; filename=\"quorate-42.backup\"");
    defineInteger("Quorate-Backup-Bytes", "Size of the backup file, in bytes.", 4096);
    defineString(
        "Quorate-Keys",
        "Present if the cluster has etcd keys, which the export does not include.",
        "not exported");
    defineString(
        "Quorate-Znodes",
        "With format=etcd: present if the cluster has znodes, which the export does not include.",
        "not exported");
    defineInteger("Quorate-Revision", "With format=etcd: the revision of the snapshot.", 42);
    defineInteger(
        "Quorate-Passwords-Omitted",
        "With format=etcd: the number of users whose PBKDF2 passwords etcd cannot verify, if any.",
        1);
    defineString(
        "Quorate-Truncated", "true if the result has more rows than the CSV contains.", "true");
    defineString(
        "Idempotency-Replayed",
        "true if this is the replayed response to an earlier request with the same"
            + " Idempotency-Key.",
        "true");
    defineInteger("Retry-After", "Seconds to wait before retrying. Sent with 429 and 503.", 1);
    defineString(
        "WWW-Authenticate",
        "Authentication challenge. Sent with a 401 response.",
        Problems.CHALLENGE);
    defineInteger(
        Response.STATUS,
        "The real 4xx status of an error that was sent with status 200 because the request had"
            + " Quorate-Status: 200.",
        404);
    defineString(
        Response.PROBLEM,
        "Error code and detail, percent-encoded. Replaces the problem document in responses to"
            + " HEAD.",
        "NONODE: there is no /app");
  }

  private ApiHeaders() {}

  private static void defineString(String name, String description, String example) {
    ALL.put(name, header(description, new StringSchema().example(example)));
  }

  private static void defineInteger(String name, String description, int example) {
    ALL.put(name, header(description, new IntegerSchema().example(example)));
  }

  private static Header header(String description, Schema<?> schema) {
    return new Header().description(description).schema(schema);
  }

  /** Adds the headers of an error response that all operations share. */
  static void addToError(String status, ApiResponse response) {
    add(response, Response.ZXID, Response.CLUSTER, StateReader.STALENESS, "Idempotency-Replayed");
    add(response, "Quorate-Warning");
    switch (status) {
      case "401" -> add(response, "WWW-Authenticate");
      case "404" -> add(response, "ETag", "Preference-Applied");
      case "429", "503" -> add(response, "Retry-After");
      default -> {}
    }
    if (!status.equals("503")) {
      add(response, Response.STATUS);
    }
  }

  /** Adds the headers of a response that {@code operation} declares itself. */
  static void add(Operation operation, String status, ApiResponse response) {
    String id = operation.getOperationId();
    add(response, Response.ZXID, Response.CLUSTER, StateReader.STALENESS);
    if (ZNODE_DATA_OPERATIONS.contains(id)
        || ApiErrors.hasParameter(operation, "If-None-Match", "If-Match")) {
      add(response, "ETag");
    }
    if (ApiErrors.hasParameter(operation, "Prefer")) {
      add(response, "Preference-Applied");
    }
    if (ApiErrors.hasParameter(operation, "Idempotency-Key")) {
      add(response, "Idempotency-Replayed");
    }
    if (ZNODE_DATA_OPERATIONS.contains(id)) {
      add(response, "Quorate-Version", "Last-Modified", "Quorate-Ephemeral-Owner");
    }
    if (status.equals("201") && (ZNODE_DATA_OPERATIONS.contains(id) || id.equals("openSession"))) {
      add(response, "Location");
    }
    if (DOWNLOAD_OPERATIONS.contains(id)) {
      add(response, "Content-Disposition");
    }
    switch (id) {
      case "listChildren", "listChildDetails" -> add(response, "Link");
      case "identity",
          "registerInstance",
          "openSession",
          "lock",
          "joinGroup",
          "enterBarrier",
          "copy",
          "restore",
          "transact",
          "setPolicy",
          "changeGrants",
          "removePolicy",
          "exportSetup",
          "changeSettings" ->
          add(response, "Quorate-Warning");
      case "watch" -> add(response, "Quorate-Access");
      case "addOrTake" -> add(response, "Quorate-Item");
      case "backup" -> add(response, "Quorate-Backup-Bytes");
      case "export", "leave" ->
          add(
              response,
              "Quorate-Backup-Bytes",
              "Quorate-Keys",
              "Quorate-Znodes",
              "Quorate-Revision",
              "Quorate-Passwords-Omitted");
      case "queryCsv" -> add(response, "Quorate-Truncated");
      default -> {}
    }
  }

  static void add(ApiResponse response, String... names) {
    for (String name : names) {
      response.addHeaderObject(name, new Header().$ref("#/components/headers/" + name));
    }
  }
}
