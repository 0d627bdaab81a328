package io.quorate.protocol.http.znode;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.GainSchemas;
import io.quorate.protocol.http.exchange.GainSchemas.Gains;
import io.quorate.protocol.http.exchange.Json.AclEntry;
import io.quorate.protocol.http.exchange.JsonRecords.For;
import io.quorate.state.tree.Stat;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Request and response bodies of znodes, transactions, copies and the history. {@link Tree} and
 * {@link Diff} only describe streamed responses, and {@link FailedTransaction} an error.
 */
final class ZnodeSchemas {
  static final String STAT_EXAMPLE =
      "{\"czxid\":41,\"mzxid\":42,\"ctime\":1767225600000,\"mtime\":1767225660000,\"version\":1,"
          + "\"cversion\":0,\"aversion\":0,\"ephemeralOwner\":0,\"dataLength\":5,"
          + "\"numChildren\":0,\"pzxid\":41}";

  static final String NODE_EXAMPLE =
      "{\"path\":\"/app/config\",\"data\":\"hello\",\"contentType\":\"text/plain\",\"stat\":"
          + STAT_EXAMPLE
          + "}";

  static final String CHILDREN_EXAMPLE =
      "{\"path\":\"/app\",\"zxid\":\"0x2a\",\"total\":3,\"children\":[\"config\",\"lock\"],"
          + "\"next\":\"5f0c8a9b1d2e3f4a5b6c7d8e.2a.9c41e07b.bG9jaw\"}";

  private static final String RESTRICTED =
      "Whether an ACL, a policy or a closed cluster denies reading to an anonymous client.";

  private static final String RECIPE =
      "The role of the znode in a lock, a barrier, a queue or a counter, if it has one: lockNode, item,"
          + " barrierRound, lastGrant, queueSettings, counter or container. Present only with include=acl.";

  static final String TREE_EXAMPLE =
      "{\"path\":\"/app\",\"zxid\":\"0x2a\",\"name\":\"app\",\"data\":\"\",\"stat\":"
          + STAT_EXAMPLE
          + ",\"children\":[{\"name\":\"config\",\"data\":\"hello\",\"stat\":"
          + STAT_EXAMPLE
          + ",\"children\":[]}]}";

  static final String ACL_EXAMPLE =
      "{\"acl\":[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"read\"]}],\"aversion\":1}";

  static final String FAILED_TRANSACTION_EXAMPLE =
      "{\"type\":\"about:blank\",\"title\":\"Conflict\",\"status\":409,\"detail\":\"operation 1 of"
          + " the transaction: /app exists\",\"code\":\"NODEEXISTS\","
          + "\"path\":\"/app\",\"zxid\":\"0x2a\",\"succeeded\":false,\"branch\":\"then\",\"failed\":1,"
          + "\"results\":[{\"op\":\"check\",\"path\":\"/\",\"code\":\"OK\"},"
          + "{\"op\":\"create\",\"path\":\"/app\",\"code\":\"NODEEXISTS\"}],"
          + "\"outcome\":\"not-applied\"}";

  private static final String MASKED =
      "true if the value is a secret and was left out; otherwise absent.";

  private static final String TTL_MS = "The TTL in milliseconds, if the znode has one.";

  private ZnodeSchemas() {}

  @Api.Sample(name = "stat", value = STAT_EXAMPLE)
  @Schema(
      name = "Stat",
      description = "Metadata of a znode, with the field names of ZooKeeper's Stat.",
      requiredProperties = {
        "czxid",
        "mzxid",
        "ctime",
        "mtime",
        "version",
        "cversion",
        "aversion",
        "ephemeralOwner",
        "dataLength",
        "numChildren",
        "pzxid"
      })
  record StatDocument(
      long czxid,
      long mzxid,
      long ctime,
      long mtime,
      int version,
      int cversion,
      int aversion,
      long ephemeralOwner,
      int dataLength,
      int numChildren,
      long pzxid,
      @Schema(
              description = "Present only in view=stat, as is ttlMs.",
              allowableValues = {"persistent", "ephemeral", "container"})
          @Nullable String mode,
      @Schema(description = TTL_MS) @Nullable Long ttlMs) {
    static StatDocument of(Stat stat) {
      return of(stat, null, null);
    }

    static StatDocument of(Stat stat, @Nullable String mode, @Nullable Long ttlMs) {
      return new StatDocument(
          stat.czxid(),
          stat.mzxid(),
          stat.ctime(),
          stat.mtime(),
          stat.version(),
          stat.cversion(),
          stat.aversion(),
          stat.ephemeralOwner(),
          stat.dataLength(),
          stat.numChildren(),
          stat.pzxid(),
          mode,
          ttlMs);
    }
  }

  @Api.Sample(name = "node", value = NODE_EXAMPLE)
  @Schema(
      name = "Node",
      requiredProperties = {"path", "stat"})
  record Node(
      String path,
      @Schema(description = "The data, if it is valid UTF-8.") @Nullable String data,
      @Schema(description = "The data in Base64, if it is not valid UTF-8.")
          @Nullable String dataBase64,
      @Schema(description = MASKED) @Nullable Boolean secret,
      @Nullable String contentType,
      @Schema(allowableValues = {"persistent", "ephemeral", "container"}) String mode,
      @Schema(description = TTL_MS) @Nullable Long ttlMs,
      StatDocument stat) {}

  @Api.Sample(
      name = "written",
      value = "{\"path\":\"/app/config\",\"zxid\":\"0x2a\",\"stat\":" + STAT_EXAMPLE + "}")
  @Schema(name = "Written", description = "The result of a write.")
  record Written(String path, @Schema(example = "0x2a") String zxid, StatDocument stat) {}

  @Api.Sample(
      name = "open",
      value = "{\"acl\":[{\"scheme\":\"world\",\"id\":\"anyone\",\"perms\":[\"all\"]}]}")
  @Schema(name = "NewAcl", requiredProperties = "acl")
  @JsonIgnoreProperties({"aversion", "path"})
  record NewAcl(@Schema(implementation = AclEntry[].class) JsonNode acl) {}

  @Api.Sample(name = "acl", value = ACL_EXAMPLE)
  @Schema(
      name = "Acl",
      requiredProperties = {"acl", "aversion"})
  record AclDocument(List<AclEntry> acl, int aversion) {}

  @Api.Sample(name = "children", value = CHILDREN_EXAMPLE)
  @Schema(
      name = "Children",
      requiredProperties = {"path", "zxid", "total", "children"})
  record Children(
      String path,
      @Schema(example = "0x2a") String zxid,
      int total,
      List<String> children,
      @Schema(
              description =
                  "Token for the next page, to pass as the page parameter; absent on the last"
                      + " page.")
          @Nullable String next) {}

  @Api.Sample(
      name = "children",
      value =
          "{\"path\":\"/app\",\"zxid\":\"0x2a\",\"total\":1,\"children\":[{\"name\":\"config\",\"data\":\"hello\",\"stat\":"
              + STAT_EXAMPLE
              + "}]}")
  @Schema(
      name = "ChildDetails",
      requiredProperties = {"path", "zxid", "total", "children"})
  record ChildDetails(
      String path,
      String zxid,
      int total,
      List<Child> children,
      @Schema(
              description =
                  "Token for the next page, to pass as the page parameter; absent on the last"
                      + " page.")
          @Nullable String next) {}

  @Schema(name = "Child", requiredProperties = "name")
  record Child(
      String name,
      @Schema(
              description =
                  "NOAUTH if the caller may not read the znode; all fields except name are then"
                      + " absent.")
          @Nullable String code,
      @Nullable String data,
      @Nullable String dataBase64,
      @Schema(description = MASKED) @Nullable Boolean secret,
      @Nullable String contentType,
      @Schema(description = "Present, as is etag, with the data of a child that has no stat.")
          @Nullable Integer version,
      @Nullable String etag,
      @Nullable StatDocument stat,
      @Schema(
              description =
                  "Present only with include=acl, as are restricted, mode, ttl and sequence.")
          @Nullable List<AclEntry> acl,
      @Schema(description = RESTRICTED) @Nullable Boolean restricted,
      @Schema(description = "Sequence number of the next sequential child.")
          @Nullable Integer sequence,
      @Schema(allowableValues = {"container"}) @Nullable String mode,
      @Nullable String ttl,
      @Schema(description = RECIPE) @Nullable String recipe,
      @Schema(description = "Present only in a tree response.") @Nullable List<Child> children) {
    static Child denied(String name) {
      return new Child(
          name, "NOAUTH", null, null, null, null, null, null, null, null, null, null, null, null,
          null, null);
    }
  }

  @Api.Sample(name = "tree", value = TREE_EXAMPLE)
  @Schema(
      name = "Tree",
      description = "A subtree.",
      requiredProperties = {"path", "zxid", "name", "stat"})
  record Tree(
      String path,
      String zxid,
      String name,
      String data,
      String dataBase64,
      @Schema(description = MASKED) boolean secret,
      String contentType,
      StatDocument stat,
      @Schema(description = "Present only with include=acl, as are restricted, mode and ttl.")
          List<AclEntry> acl,
      @Schema(description = RESTRICTED) boolean restricted,
      @Schema(allowableValues = {"container"}) String mode,
      String ttl,
      @Schema(
              description =
                  "Sequence number of the next sequential child; present only with include=acl.")
          int sequence,
      @Schema(description = RECIPE) String recipe,
      List<Child> children,
      @Schema(description = "The last znode of a full page, to pass as from.") String next) {}

  @Schema(name = "Author")
  record Author(
      String identity, @Schema(nullable = true) @JsonInclude(ALWAYS) @Nullable String session) {}

  @Schema(
      name = "PastChange",
      requiredProperties = {"zxid", "time", "kind"})
  record PastChange(
      String zxid,
      @Schema(example = "2026-12-01T10:00:00Z") String time,
      @Schema(allowableValues = {"created", "changed", "deleted", "acl"}) String kind,
      @Nullable Integer version,
      @Nullable Integer size,
      @Schema(description = "Present, in place of size, if an operator has purged the value.")
          @Nullable Boolean purged,
      @Nullable String etag,
      @Schema(
              description =
                  "The identity and the session that made the change; null if not recorded.")
          @JsonInclude(ALWAYS)
          @Nullable Author by,
      @Schema(description = "Present if the change is older than the history, and kept by a rule.")
          @Nullable Boolean kept) {}

  @Schema(
      name = "Condition",
      description =
          "A transaction condition: a path or a key plus one comparison field, or holding plus"
              + " fence.")
  record Condition(
      String path,
      @For({"path", "key"}) @Nullable Boolean exists,
      @Schema(implementation = int.class) @For({"path", "key"}) @Nullable JsonNode version,
      @For("path") @Nullable String etag,
      @Schema(
              description =
                  "Alternative to path: a lock that must still be held with the fencing token in"
                      + " fence.")
          String holding,
      @Schema(description = "The fencing token of the lock in holding.") @For("holding")
          String fence,
      @Schema(description = "Alternative to path: an etcd key.") String key,
      @Schema(description = "Alternative to key for binary keys, in Base64.") @For("key")
          @Nullable String keyBase64,
      @Schema(description = "For a key: the expected create_revision; 0 if the key must not exist.")
          @For("key")
          @Nullable Long created,
      @Schema(description = "For a key: the expected mod_revision.") @For("key")
          @Nullable Long modified) {}

  @Api.Sample(
      name = "create if absent",
      value =
          "{\"if\":[{\"path\":\"/app/config\",\"exists\":false}],"
              + "\"then\":[{\"create\":\"/app/config\",\"data\":\"hello\",\"parents\":true},"
              + "{\"put\":\"app/config\",\"value\":\"hello\"}],"
              + "\"else\":[{\"get\":\"/app/config\"}]}")
  @Schema(name = "Transaction")
  record Transaction(
      @Schema(name = "if", implementation = Condition[].class) JsonNode conditions,
      @Schema(implementation = Operation[].class) JsonNode then,
      @Schema(name = "else", implementation = Operation[].class) JsonNode otherwise,
      @Schema(
              description =
                  "Applies nothing. The response is the transaction's error, or has no results.")
          boolean dryRun,
      @Schema(
              description =
                  "For a dry run that follows others of one change: the usage in the previous response.")
          String usage) {}

  @Schema(
      name = "Operation",
      description =
          "Exactly one of create, set, upsert, setAcl, delete, check, get, done, add, sequence,"
              + " put and deleteKey, plus the fields of that operation.")
  record Operation(
      @Schema(description = "Creates the znode at this path.") String create,
      @Schema(description = "Replaces the value of the znode at this path.") String set,
      @Schema(description = "Creates the znode at this path, or replaces its value.") String upsert,
      @Schema(description = "Replaces the ACL of the znode at this path.") String setAcl,
      @Schema(description = "Deletes the znode at this path.") String delete,
      @Schema(description = "Fails unless the znode at this path has the given version.")
          String check,
      @Schema(description = "Reads the znode at this path.") String get,
      @Schema(description = "Acknowledges and deletes a leased item of the queue at this path.")
          String done,
      @Schema(description = "Adds amount to the counter at this path.") String add,
      @Schema(description = "Raises the sequence counter of the znode at this path to next.")
          String sequence,
      @Schema(description = "Writes this etcd key.") String put,
      @Schema(description = "Deletes this etcd key.") String deleteKey,
      @Schema(description = "create, set, upsert: the value as text.")
          @For({"create", "set", "upsert"})
          @Nullable String data,
      @Schema(description = "create, set, upsert: the value in Base64, instead of data.")
          @For({"create", "set", "upsert"})
          @Nullable String dataBase64,
      @Schema(description = "create, set, upsert: the content type to store with the value.")
          @For({"create", "set", "upsert"})
          String contentType,
      @Schema(
              description = "set, delete, check: the expected version; -1 matches any version.",
              implementation = int.class)
          @For({"set", "delete", "check"})
          @Nullable JsonNode version,
      @Schema(
              description =
                  "set, delete: the expected ETag, instead of version. setAcl: the expected ETag of the ACL.")
          @For({"set", "delete", "setAcl"})
          @Nullable String etag,
      @Schema(
              description =
                  "create, set: the mode, as in a PUT. A new znode is persistent by default.",
              allowableValues = {"persistent", "ephemeral", "container"})
          @For({"create", "set"})
          @Nullable String mode,
      @Schema(description = "create, set: a TTL, e.g. 30s.") @For({"create", "set"})
          @Nullable String ttl,
      @Schema(description = "create: appends a 10-digit sequence number to the name.")
          @For("create")
          boolean sequential,
      @Schema(description = "create, upsert: creates missing parents.") @For({"create", "upsert"})
          boolean parents,
      @Schema(description = "create, setAcl: the ACL.", implementation = AclEntry[].class)
          @For({"create", "setAcl"})
          JsonNode acl,
      @Schema(
              description =
                  "create: gives the znode the ACL of its folder, if that restricts reading, also"
                      + " with origin. Otherwise that is the default. No effect if the default ACL"
                      + " is creator.")
          @For("create")
          boolean inheritAcl,
      @Schema(implementation = ValueOrigin.class) @For({"create", "set"}) JsonNode origin,
      @Schema(description = "delete: deletes the subtree.") @For("delete") boolean recursive,
      @Schema(description = "done: the name of the item.") @For("done") String item,
      @Schema(description = "done: the fencing token of the item.") @For("done") String fence,
      @Schema(description = "add: the amount; may be negative.") @For("add") @Nullable Long amount,
      @Schema(description = "sequence: the next sequence number.", minimum = "0") @For("sequence")
          @Nullable Integer next,
      @Schema(
              description =
                  "put, deleteKey: a binary key in Base64; put or deleteKey must then be an empty"
                      + " string.")
          @For({"put", "deleteKey"})
          @Nullable String keyBase64,
      @Schema(description = "put: the value as text.") @For("put") String value,
      @Schema(description = "put: the value in Base64, instead of value.") @For("put")
          @Nullable String valueBase64,
      @Schema(description = "put: ID of the lease to attach the key to.") @For("put")
          @Nullable String lease) {}

  @Schema(
      name = "ValueOrigin",
      description =
          "create, set: the restrictions that an imported value had. The transaction fails with"
              + " WIDERACCESS if it would lose one, unless allow-wider-access permits that. A new"
              + " znode with an origin inherits its folder's ACL only with inheritAcl.")
  record ValueOrigin(
      @Schema(
              description = "Only the readers in this ACL may read the value.",
              implementation = AclEntry[].class)
          JsonNode acl,
      @Schema(description = "Not everyone may read the value.") boolean restricted,
      @Schema(description = "A rule must mask the value.") boolean secret) {}

  @Schema(name = "TransactionResult")
  record TransactionResult(
      String op,
      @Nullable String path,
      @Schema(description = "put, deleteKey: the etcd key, instead of path.") @Nullable String key,
      @Nullable String zxid,
      @Nullable StatDocument stat,
      @Nullable String data,
      @Nullable String dataBase64,
      @Nullable String contentType,
      @Schema(description = "add, sequence: the new value; previous is the old value.")
          @Nullable Long value,
      @Nullable Long previous,
      @Schema(description = "done: the name of the item.") @Nullable String item,
      @Schema(description = "put, deleteKey: the etcd revision after the transaction.")
          @Nullable Long revision,
      @Schema(description = "deleteKey: 1, or 0 if the key did not exist.") @Nullable Long deleted,
      @Schema(
              description =
                  "Present only if the transaction failed: the error code of this operation; OK for"
                      + " operations before the failed one.")
          @Nullable String code) {
    static TransactionResult notApplied(
        String op, @Nullable String path, @Nullable String key, String code) {
      return new TransactionResult(
          op, path, key, null, null, null, null, null, null, null, null, null, null, code);
    }
  }

  @Api.Sample(
      name = "else",
      value =
          "{\"zxid\":\"0x2a\",\"succeeded\":false,\"results\":[{\"op\":\"get\","
              + "\"path\":\"/app/config\",\"zxid\":\"0x2a\",\"stat\":"
              + STAT_EXAMPLE
              + ",\"data\":\"hello\"}]}")
  @Schema(name = "TransactionAnswer")
  record TransactionAnswer(
      String zxid,
      boolean succeeded,
      List<TransactionResult> results,
      @Schema(
              description =
                  "The clients that gain read access. Only in a dry run, and with allow-wider-access.")
          @Nullable Gains gains,
      @Schema(
              description =
                  "Only in a dry run: what it and the earlier ones add to the quotas. Opaque.")
          @Nullable String usage) {}

  @Schema(
      name = "FailedTransaction",
      description = "A problem details document with a result for each operation of the branch.")
  record FailedTransaction(
      String type,
      String title,
      int status,
      String detail,
      String instance,
      @Schema(example = "BADVERSION") String code,
      String path,
      String zxid,
      @Schema(description = "Always false.") boolean succeeded,
      @Schema(
              description = "The branch selected by the conditions.",
              allowableValues = {"then", "else"})
          String branch,
      @Schema(description = "Index of the rejected operation.") int failed,
      List<TransactionResult> results,
      @Schema(allowableValues = {"not-applied", "unknown"}) String outcome) {}

  @Schema(name = "Side", description = "A znode before or after a change.")
  record Side(
      @Nullable String data,
      @Nullable String dataBase64,
      @Schema(description = MASKED) @Nullable Boolean secret,
      StatDocument stat) {}

  @Schema(name = "Difference")
  record Difference(
      String path,
      @Schema(allowableValues = {"created", "changed", "recreated", "deleted", "acl", "children"})
          String change,
      @Nullable Side before,
      @Nullable Side after) {}

  @Api.Sample(
      name = "diff",
      value =
          "{\"path\":\"/app\",\"from\":\"0x29\",\"to\":\"0x2a\",\"changes\":[{\"path\":"
              + "\"/app/config\",\"change\":\"created\",\"after\":{\"data\":\"hello\",\"stat\":"
              + STAT_EXAMPLE
              + "}}]}")
  @Schema(name = "Diff")
  record Diff(String path, String from, String to, List<Difference> changes) {}

  @Api.Sample(
      name = "dry run of a move",
      value = "{\"from\":\"/app\",\"to\":\"/teams/app\",\"move\":true," + "\"dryRun\":true}")
  @Schema(name = "CopyRequest")
  record CopyRequest(
      String from,
      @Schema(
              description =
                  "The destination path, which must not exist. Missing parents are created.")
          String to,
      @Schema(
              description =
                  "Copies the subtree as it was at this zxid, or at a time such as 2026-12-01T10:00:00Z.")
          @Nullable String at,
      boolean move,
      boolean dryRun,
      @Schema(
              description =
                  "Allows several transactions for a copy. After an interruption, delete the destination and repeat it.")
          boolean inBatches,
      @Schema(description = GainSchemas.REQUEST_FIELD) boolean gains) {}

  @Api.Sample(
      name = "moved",
      value =
          "{\"from\":\"/app\",\"to\":\"/teams/app\",\"znodes\":2,\"bytes\":11,"
              + "\"ephemerals\":0,\"policies\":[],\"zxid\":\"0x2c\"}")
  @Schema(name = "CopyAnswer")
  record CopyAnswer(
      String from,
      String to,
      int znodes,
      long bytes,
      @Schema(
              description =
                  "Number of ephemeral znodes that were skipped; absent in the response to an"
                      + " idempotent retry of a copy.")
          @Nullable Integer ephemerals,
      @Schema(
              description =
                  "Paths of the policies that apply to the source but not to the destination.")
          List<String> policies,
      @Schema(
              description =
                  "Number of secret values that no rule masks at the destination; absent if 0, and"
                      + " in the response to an idempotent retry.")
          @Nullable Integer unmasked,
      @Schema(description = GainSchemas.RESPONSE_FIELD) @Nullable Gains gains,
      @Nullable String zxid) {}
}
