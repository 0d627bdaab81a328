package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.Precondition;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Parses the body of {@code POST /txn} into a command. Rejects unknown JSON fields. */
final class TransactionReader {
  private static final int MAX_OPERATIONS = 10_000;

  /** Maximum number of reads per branch, since each may return a full-size znode. */
  private static final int MAX_READS = 100;

  private static final Set<String> TRANSACTION_FIELDS = Set.of("if", "then", "else", "dryRun");
  private static final Set<String> CONDITION_FIELDS =
      Set.of("path", "exists", "version", "etag", "holding", "fence");
  private static final Set<String> CREATE_FIELDS =
      Set.of(
          "create",
          "data",
          "dataBase64",
          "contentType",
          "mode",
          "ttl",
          "sequential",
          "acl",
          "parents");
  private static final Set<String> SET_FIELDS =
      Set.of("set", "data", "dataBase64", "contentType", "version", "etag", "mode", "ttl");
  private static final Set<String> SET_ACL_FIELDS = Set.of("setAcl", "acl");
  private static final Set<String> DELETE_FIELDS = Set.of("delete", "version", "etag", "recursive");
  private static final Set<String> CHECK_FIELDS = Set.of("check", "version");
  private static final Set<String> GET_FIELDS = Set.of("get");
  private static final Set<String> DONE_FIELDS = Set.of("done", "item", "fence");
  private static final Set<String> ADD_FIELDS = Set.of("add", "amount");
  private static final Set<String> SEQUENCE_FIELDS = Set.of("sequence", "next");

  private final long session;
  private final DefaultAcls defaultAcls;
  private final HttpCaller caller;

  /**
   * Creates a reader for one request.
   *
   * @param session the session that owns any ephemeral znodes that the transaction creates, or 0
   */
  TransactionReader(long session, DefaultAcls defaultAcls, HttpCaller caller) {
    this.session = session;
    this.defaultAcls = defaultAcls;
    this.caller = caller;
  }

  /**
   * Returns a {@link Command.Transaction}, or a {@link Command.Joint} if the body also refers to
   * etcd keys.
   */
  Command read(JsonNode body) {
    JsonFields.requireObject(body, "a transaction", TRANSACTION_FIELDS);
    var conditions = new ArrayList<Command.Condition>();
    List<JsonNode> keyConditions = keyElements(body, "if", KeyOperations::isCondition);
    for (JsonNode condition : list(body, "if")) {
      if (!keyConditions.contains(condition)) {
        conditions.add(parseCondition(condition));
      }
    }
    if (!body.has("then") && !body.has("else")) {
      throw Problem.badArguments("a transaction must have \"then\", \"else\" or both");
    }
    var znodes =
        new Command.Transaction(
            conditions, parseOperations(body, "then"), parseOperations(body, "else"));
    Txn keys =
        KeyOperations.parseTxn(
            keyConditions,
            keyElements(body, "then", KeyOperations::isOperation),
            keyElements(body, "else", KeyOperations::isOperation),
            MAX_OPERATIONS);
    return keys.equals(Txn.of()) ? znodes : new Command.Joint(znodes, keys);
  }

  private static List<JsonNode> keyElements(
      JsonNode body, String field, Predicate<JsonNode> refersToKey) {
    return list(body, field).stream().filter(refersToKey).toList();
  }

  private static List<JsonNode> list(JsonNode body, String name) {
    JsonNode list = body.path(name);
    if (list.isMissingNode() || list.isNull()) {
      return List.of();
    }
    if (!list.isArray()) {
      throw Problem.badArguments("\"" + name + "\" must be an array");
    }
    var nodes = new ArrayList<JsonNode>();
    list.forEach(nodes::add);
    return nodes;
  }

  private Command.Condition parseCondition(JsonNode json) {
    JsonFields.requireObject(json, "a condition", CONDITION_FIELDS);
    if (json.has("holding")) {
      return new Command.Condition(
          path(json, "holding"), new Precondition.Holding(parseFencingToken(json)));
    }
    ZPath path = path(json, "path");
    if ((json.has("exists") ? 1 : 0) + (json.has("version") ? 1 : 0) + (json.has("etag") ? 1 : 0)
        != 1) {
      throw Problem.badArguments(
          "a condition must have either \"path\" and exactly one of \"exists\", \"version\","
              + " \"etag\", or \"holding\" and \"fence\"");
    }
    Precondition precondition =
        json.has("exists")
            ? JsonFields.flag(json, "exists", false) ? Precondition.PRESENT : Precondition.ABSENT
            : precondition(json);
    return new Command.Condition(path, precondition);
  }

  private List<Command.Op> parseOperations(JsonNode body, String branch) {
    var operations = new ArrayList<Command.Op>();
    List<JsonNode> requested = list(body, branch);
    for (int i = 0; i < requested.size(); i++) {
      JsonNode operation = requested.get(i);
      if (!operation.isObject()) {
        throw Problem.badArguments("an operation must be a JSON object");
      }
      if (!KeyOperations.isOperation(operation)) {
        try {
          operations.add(parseOperation(operation));
        } catch (Problem invalid) {
          throw invalid.with("branch", branch).with("failed", i);
        }
      }
    }
    if (operations.size() > MAX_OPERATIONS) {
      throw Problem.tooLarge(
          "a transaction may have at most " + MAX_OPERATIONS + " operations per branch",
          MAX_OPERATIONS);
    }
    long reads = operations.stream().filter(Command.Read.class::isInstance).count();
    if (reads > MAX_READS) {
      throw Problem.tooLarge(
          "a transaction may read at most " + MAX_READS + " znodes per branch", MAX_READS);
    }
    return operations;
  }

  private Command.Op parseOperation(JsonNode json) {
    if (json.has("create")) {
      JsonFields.requireObject(json, "an operation", CREATE_FIELDS);
      return parseCreate(json);
    }
    if (json.has("set")) {
      JsonFields.requireObject(json, "an operation", SET_FIELDS);
      return parseSet(json);
    }
    if (json.has("setAcl")) {
      JsonFields.requireObject(json, "an operation", SET_ACL_FIELDS);
      return new Command.SetAcl(
          path(json, "setAcl"), Json.readAcl(json.path("acl")), Precondition.NONE);
    }
    if (json.has("delete")) {
      JsonFields.requireObject(json, "an operation", DELETE_FIELDS);
      ZPath path = path(json, "delete");
      return JsonFields.flag(json, "recursive", false)
          ? new Command.DeleteTree(path, precondition(json))
          : new Command.Delete(path, precondition(json));
    }
    if (json.has("check")) {
      JsonFields.requireObject(json, "an operation", CHECK_FIELDS);
      return new Command.Check(path(json, "check"), version(json));
    }
    if (json.has("get")) {
      JsonFields.requireObject(json, "an operation", GET_FIELDS);
      return new Command.Read(path(json, "get"));
    }
    if (json.has("done")) {
      JsonFields.requireObject(json, "an operation", DONE_FIELDS);
      return new Command.Done(path(json, "done"), requireItemName(json), parseFencingToken(json));
    }
    if (json.has("add")) {
      JsonFields.requireObject(json, "an operation", ADD_FIELDS);
      JsonNode amount = json.path("amount");
      if (!amount.isIntegralNumber() || !amount.canConvertToLong()) {
        throw Problem.badArguments("\"amount\" must be a 64-bit integer");
      }
      return new Command.Count(path(json, "add"), amount.longValue(), Command.CountMode.ADD);
    }
    if (json.has("sequence")) {
      JsonFields.requireObject(json, "an operation", SEQUENCE_FIELDS);
      int next = JsonFields.number(json, "next", -1, 0, Integer.MAX_VALUE);
      if (next < 0) {
        throw Problem.badArguments(
            "\"next\" is required: the sequence number of the next sequential child");
      }
      return new Command.Sequence(path(json, "sequence"), next);
    }
    throw Problem.badArguments(
        "an operation must be one of " + String.join(", ", TransactionController.OPERATIONS));
  }

  private static String requireItemName(JsonNode json) {
    String item = JsonFields.text(json, "item", "");
    if (!ItemQueue.isItemName(item)) {
      throw Problem.badArguments(
          "\"item\" must be the name of a leased item, as returned in Quorate-Item");
    }
    return item;
  }

  private static long parseFencingToken(JsonNode json) {
    return RequestTarget.zxid("fence", JsonFields.text(json, "fence", ""));
  }

  private Command.Create parseCreate(JsonNode json) {
    boolean sequential = JsonFields.flag(json, "sequential", false);
    String text = JsonFields.text(json, "create", "");
    ZPath parent;
    String name;
    if (sequential && text.endsWith("/")) {
      parent = text.length() == 1 ? ZPath.ROOT : parsePath(text.substring(0, text.length() - 1));
      name = "";
    } else {
      ZPath path = parsePath(text);
      parent = path.parent();
      name = path.name();
      if (path.isRoot()) {
        throw Problem.badArguments("the root znode already exists").with("path", "/");
      }
    }
    Lifetime lifetime = parseLifetime(json);
    return new Command.Create(
        parent,
        name,
        sequential ? Command.Naming.SEQUENTIAL : Command.Naming.EXACT,
        data(json),
        contentType(json),
        json.has("acl") ? Json.readAcl(json.get("acl")) : defaultAcls.defaultFor(caller),
        lifetime,
        defaultAcls.parents(JsonFields.flag(json, "parents", false), caller));
  }

  private Command.Op parseSet(JsonNode json) {
    Bytes data = data(json);
    ZPath path = path(json, "set");
    Precondition precondition = precondition(json);
    if (!json.has("mode") && !json.has("ttl")) {
      return new Command.SetData(path, data, contentType(json), precondition);
    }
    return new Command.Put(
        path,
        data,
        contentType(json),
        precondition.equals(Precondition.NONE) ? new Precondition.Version(-1) : precondition,
        Acl.OPEN, // unused, because the precondition requires an existing znode
        parseLifetime(json),
        Command.Parents.REQUIRED,
        Command.LifetimeScope.ANY_ZNODE);
  }

  private Lifetime parseLifetime(JsonNode json) {
    String mode = JsonFields.text(json, "mode", "persistent");
    if (!ZnodeWrites.MODES.contains(mode)) {
      throw Problem.badArguments(
          "\"mode\" must be one of "
              + String.join(", ", ZnodeWrites.MODES)
              + ", not \""
              + mode
              + "\"");
    }
    String ttl = JsonFields.text(json, "ttl", "");
    return ZnodeWrites.lifetime(mode, ttl.isEmpty() ? null : ZnodeWrites.parseTtl(ttl), session);
  }

  private static ZPath path(JsonNode json, String name) {
    return parsePath(JsonFields.text(json, name, ""));
  }

  private static ZPath parsePath(String text) {
    try {
      return ZPath.of(text);
    } catch (IllegalPathException e) {
      throw Problem.badArguments(String.valueOf(e.getMessage())).with("path", text);
    }
  }

  private static Precondition precondition(JsonNode json) {
    if (json.has("version") && json.has("etag")) {
      throw Problem.badArguments("\"version\" and \"etag\" are mutually exclusive");
    }
    if (json.has("etag")) {
      return new Precondition.OneOf(
          List.of(ConditionalHeaders.parseEtag(JsonFields.text(json, "etag", ""))));
    }
    return json.has("version") ? new Precondition.Version(version(json)) : Precondition.NONE;
  }

  private static int version(JsonNode json) {
    JsonNode version = json.path("version");
    if (!version.isIntegralNumber() || !version.canConvertToInt()) {
      throw Problem.badArguments("\"version\" must be an integer; -1 matches any version");
    }
    return version.intValue();
  }

  private static Bytes data(JsonNode json) {
    if (json.has("data") && json.has("dataBase64")) {
      throw Problem.badArguments("\"data\" and \"dataBase64\" are mutually exclusive");
    }
    if (json.has("dataBase64")) {
      try {
        return Bytes.wrap(Base64.getDecoder().decode(JsonFields.text(json, "dataBase64", "")));
      } catch (IllegalArgumentException e) {
        throw Problem.badArguments("\"dataBase64\" is not valid Base64");
      }
    }
    return Bytes.utf8(JsonFields.text(json, "data", ""));
  }

  private static @Nullable String contentType(JsonNode json) {
    String type = JsonFields.text(json, "contentType", "");
    if (type.isEmpty() || ContentTypes.isForm(type)) {
      return null;
    }
    if (!ContentTypes.isStorable(type)) {
      throw Problem.badArguments("\"contentType\" must be at most 128 ASCII characters");
    }
    return type;
  }
}
