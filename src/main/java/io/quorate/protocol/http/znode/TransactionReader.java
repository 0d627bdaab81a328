package io.quorate.protocol.http.znode;

import static io.quorate.protocol.http.exchange.RequestTarget.path;
import static java.util.Objects.requireNonNullElse;

import io.quorate.protocol.http.access.DefaultAcls;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.znode.ZnodeSchemas.Condition;
import io.quorate.protocol.http.znode.ZnodeSchemas.Operation;
import io.quorate.protocol.http.znode.ZnodeSchemas.Transaction;
import io.quorate.server.access.AccessChange.Origin;
import io.quorate.state.Command;
import io.quorate.state.ItemQueue;
import io.quorate.state.Precondition;
import io.quorate.state.Readers;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Parses the body of {@code POST /txn} into a command. Rejects unknown JSON fields. Certificate
 * subjects are not normalized, because {@code quorate import} of every release sends stored ACLs
 * this way.
 */
final class TransactionReader {
  private static final int MAX_OPERATIONS = 10_000;

  /** Maximum number of reads per branch, since each may return a full-size znode. */
  private static final int MAX_READS = 100;

  private final long session;
  private final DefaultAcls defaultAcls;
  private final HttpCaller caller;
  private final Map<ZPath, Origin> origins = new HashMap<>();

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

  /** Removes null fields, which generated clients send for absent ones. */
  static void dropNulls(JsonNode body) {
    Stream.of("if", "then", "else").forEach(list -> body.path(list).forEach(JsonFields::dropNulls));
  }

  /** Rejects an operation that would erase a value because it has none. */
  private static void requireValues(JsonNode operations, String branch) {
    for (int i = 0; i < operations.size(); i++) {
      JsonNode operation = operations.get(i);
      String field = operation.has(KeyOperations.PUT) ? "value" : "data";
      boolean overwrites = Stream.of("set", "upsert", KeyOperations.PUT).anyMatch(operation::has);
      if (overwrites && !operation.has(field) && !operation.has(field + "Base64")) {
        throw Problem.badArguments(
                "\"" + field + "\" is null or missing; to erase the value, send an empty string")
            .with("branch", branch)
            .with("failed", i);
      }
    }
  }

  /**
   * Returns a {@link Command.Transaction}, or a {@link Command.Joint} if the body also refers to
   * etcd keys.
   */
  Command read(Transaction body) {
    var conditions = new ArrayList<Command.Condition>();
    List<JsonNode> keyConditions = keyElements(body.conditions(), KeyOperations::isCondition);
    for (JsonNode condition : list(body.conditions(), "if")) {
      if (!KeyOperations.isCondition(condition)) {
        conditions.add(parseCondition(condition));
      }
    }
    if (body.then().isMissingNode() && body.otherwise().isMissingNode()) {
      throw Problem.badArguments("a transaction must have \"then\", \"else\" or both");
    }
    var znodes =
        new Command.Transaction(
            conditions,
            parseOperations(body.then(), "then"),
            parseOperations(body.otherwise(), "else"));
    Txn keys =
        KeyOperations.parseTxn(
            keyConditions,
            keyElements(body.then(), KeyOperations::isOperation),
            keyElements(body.otherwise(), KeyOperations::isOperation),
            MAX_OPERATIONS);
    requireValues(body.then(), "then");
    requireValues(body.otherwise(), "else");
    return keys.equals(Txn.of()) ? znodes : new Command.Joint(znodes, keys);
  }

  /** Returns the origins that {@link #read} has found, by the path that gets the value. */
  Map<ZPath, Origin> origins() {
    return origins;
  }

  private static List<JsonNode> keyElements(JsonNode list, Predicate<JsonNode> refersToKey) {
    return list.valueStream().filter(refersToKey).toList();
  }

  private static List<JsonNode> list(JsonNode list, String name) {
    if (list.isMissingNode() || list.isNull()) {
      return List.of();
    }
    if (!list.isArray()) {
      throw Problem.badArguments("\"" + name + "\" must be an array");
    }
    return list.valueStream().toList();
  }

  private Command.Condition parseCondition(JsonNode json) {
    String kind = json.has("holding") ? "holding" : "path";
    Condition condition = JsonRecords.read(json, "a condition", Condition.class, kind);
    if (kind.equals("holding")) {
      long token = RequestTarget.zxid("fence", condition.fence());
      return new Command.Condition(path(condition.holding()), new Precondition.Holding(token));
    }
    ZPath path = path(condition.path());
    if (json.size() != 2) {
      throw Problem.badArguments(
          "a condition must have either \"path\" and exactly one of \"exists\", \"version\","
              + " \"etag\", or \"holding\" and \"fence\"");
    }
    Precondition precondition =
        condition.exists() == null
            ? precondition(condition.version(), condition.etag())
            : condition.exists() ? Precondition.PRESENT : Precondition.ABSENT;
    return new Command.Condition(path, precondition);
  }

  private List<Command.Op> parseOperations(JsonNode json, String branch) {
    var operations = new ArrayList<Command.Op>();
    List<JsonNode> requested = list(json, branch);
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
    String kind =
        TransactionController.OPERATIONS.stream()
            .filter(json::has)
            .findFirst()
            .orElseThrow(TransactionReader::unknownOperation);
    Operation op = JsonRecords.read(json, "an operation", Operation.class, kind);
    if (!op.origin().isMissingNode()) {
      origins.put(path(kind.equals("set") ? op.set() : op.create()), parseOrigin(op));
    }
    return switch (kind) {
      case "create" -> parseCreate(op);
      case "set" -> parseSet(op);
      case "upsert" -> parseUpsert(op);
      case "setAcl" ->
          new Command.SetAcl(
              path(op.setAcl()), Json.readAcl(op.acl()), precondition(null, op.etag()));
      case "delete" ->
          op.recursive()
              ? new Command.DeleteTree(path(op.delete()), precondition(op.version(), op.etag()))
              : new Command.Delete(path(op.delete()), precondition(op.version(), op.etag()));
      case "check" -> new Command.Check(path(op.check()), version(op.version()));
      case "get" -> new Command.Read(path(op.get()));
      case "done" ->
          new Command.Done(
              path(op.done()), requireItemName(op.item()), RequestTarget.zxid("fence", op.fence()));
      case "add" -> {
        if (op.amount() == null) {
          throw Problem.badArguments("\"amount\" must be a 64-bit integer");
        }
        yield new Command.Count(path(op.add()), op.amount(), Command.CountMode.ADD);
      }
      case "sequence" -> {
        if (op.next() == null) {
          throw Problem.badArguments(
              "\"next\" is required: the sequence number of the next sequential child");
        }
        yield new Command.Sequence(path(op.sequence()), op.next());
      }
      default -> throw new IllegalStateException("not an operation on a znode: " + kind);
    };
  }

  private Origin parseOrigin(Operation op) {
    if (op.sequential()) {
      throw Problem.badArguments("\"origin\" and \"sequential\" are mutually exclusive");
    }
    var origin = JsonRecords.read(op.origin(), "\"origin\"", ZnodeSchemas.ValueOrigin.class);
    Acl acl = origin.acl().isMissingNode() ? Acl.OPEN : Json.readAcl(origin.acl());
    var resolved = new Acl(acl.resolveFor(caller.identities(), Acl.ExternalSchemes.SUPPORTED));
    return new Origin(
        new Readers(Acl.OPEN, List.of(resolved)),
        origin.secret(),
        /* isFromAuthor= */ true,
        origin.restricted());
  }

  private static Problem unknownOperation() {
    return Problem.badArguments(
        "an operation must be one of " + String.join(", ", TransactionController.OPERATIONS));
  }

  private static String requireItemName(String item) {
    if (!ItemQueue.isItemName(item)) {
      throw Problem.badArguments(
          "\"item\" must be the name of a leased item, as returned in Quorate-Item");
    }
    return item;
  }

  private Command.Create parseCreate(Operation op) {
    boolean sequential = op.sequential();
    String text = op.create();
    ZPath parent;
    String name;
    if (sequential && text.endsWith("/")) {
      parent = text.length() == 1 ? ZPath.ROOT : path(text.substring(0, text.length() - 1));
      name = "";
    } else {
      ZPath path = path(text);
      parent = path.parent();
      name = path.name();
      if (path.isRoot()) {
        throw Problem.badArguments("the root znode already exists").with("path", "/");
      }
    }
    Lifetime lifetime = parseLifetime(op);
    Command.Naming naming = sequential ? Command.Naming.SEQUENTIAL : Command.Naming.EXACT;
    Acl acl = parseAcl(op);
    Command.Parents parents = defaultAcls.parents(op.parents(), caller);
    return new Command.Create(
        parent,
        name,
        naming,
        data(op),
        contentType(op),
        acl,
        lifetime,
        op.inheritAcl() ? parents : defaultAcls.parentsOf(parents, acl, lifetime, naming));
  }

  private Acl parseAcl(Operation op) {
    if (!op.acl().isMissingNode()) {
      if (op.inheritAcl()) {
        throw Problem.badArguments("\"acl\" and \"inheritAcl\" are mutually exclusive");
      }
      return Json.readAcl(op.acl());
    }
    // An export omits an open ACL, so an imported znode without one was open.
    boolean wasOpen = !op.inheritAcl() && !op.origin().isMissingNode();
    return wasOpen ? defaultAcls.withoutInheritance(caller) : defaultAcls.defaultFor(caller);
  }

  private Command.Op parseSet(Operation op) {
    Bytes data = data(op);
    ZPath path = path(op.set());
    Precondition precondition = precondition(op.version(), op.etag());
    if (op.mode() == null && op.ttl() == null) {
      return new Command.SetData(path, data, contentType(op), precondition);
    }
    return new Command.Put(
        path,
        data,
        contentType(op),
        precondition.equals(Precondition.NONE) ? new Precondition.Version(-1) : precondition,
        defaultAcls.defaultFor(caller), // for a lock's container; no znode is created
        parseLifetime(op),
        Command.Parents.REQUIRED,
        Command.LifetimeScope.ANY_ZNODE);
  }

  /** Takes no ACL, which an existing znode would silently not get. */
  private Command.Put parseUpsert(Operation op) {
    Acl acl = defaultAcls.defaultFor(caller);
    Command.Parents parents = defaultAcls.parents(op.parents(), caller);
    return new Command.Put(
        path(op.upsert()),
        data(op),
        contentType(op),
        Precondition.NONE,
        acl,
        Lifetime.PERSISTENT,
        defaultAcls.parentsOf(parents, acl, Lifetime.PERSISTENT, Command.Naming.EXACT));
  }

  private Lifetime parseLifetime(Operation op) {
    String mode = requireNonNullElse(op.mode(), "persistent");
    if (!ZnodeWrites.MODES.contains(mode)) {
      throw Problem.badArguments(
          "\"mode\" must be one of "
              + String.join(", ", ZnodeWrites.MODES)
              + ", not \""
              + mode
              + "\"");
    }
    String ttl = op.ttl();
    return ZnodeWrites.lifetime(
        mode, ttl == null ? null : RequestTarget.duration("ttl", ttl), session);
  }

  private static Precondition precondition(@Nullable JsonNode version, @Nullable String etag) {
    if (version != null && etag != null) {
      throw Problem.badArguments("\"version\" and \"etag\" are mutually exclusive");
    }
    if (etag != null) {
      return new Precondition.OneOf(List.of(ConditionalHeaders.parseEtag(etag)));
    }
    return version != null ? new Precondition.Version(version(version)) : Precondition.NONE;
  }

  private static int version(@Nullable JsonNode version) {
    if (version == null || !version.isIntegralNumber() || !version.canConvertToInt()) {
      throw Problem.badArguments("\"version\" must be an integer; -1 matches any version");
    }
    return version.intValue();
  }

  private static Bytes data(Operation op) {
    if (op.data() != null && op.dataBase64() != null) {
      throw Problem.badArguments("\"data\" and \"dataBase64\" are mutually exclusive");
    }
    if (op.dataBase64() != null) {
      try {
        return Bytes.wrap(Base64.getDecoder().decode(op.dataBase64()));
      } catch (IllegalArgumentException e) {
        throw Problem.badArguments("\"dataBase64\" is not valid Base64");
      }
    }
    return Bytes.utf8(requireNonNullElse(op.data(), ""));
  }

  private static @Nullable String contentType(Operation op) {
    String type = op.contentType();
    if (type.isEmpty() || ContentTypes.isForm(type)) {
      return null;
    }
    if (!ContentTypes.isStorable(type)) {
      throw Problem.badArguments("\"contentType\" must be at most 128 ASCII characters");
    }
    return type;
  }
}
