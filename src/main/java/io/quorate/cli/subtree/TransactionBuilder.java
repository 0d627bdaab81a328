package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.subtree.CurrentSubtree.CurrentZnode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Builds a transaction over several znodes. The transaction fails if another client has modified
 * them since they were read. Not thread-safe.
 */
public final class TransactionBuilder {
  /** Limits on operations and bytes per chunk: 1/2 of what a cluster accepts by default. */
  private static final int MAX_CHUNK_OPERATIONS = 5_000;

  private static final int MAX_CHUNK_BYTES = 2 << 20;

  /**
   * The largest sequence counter that a cluster accepts for a znode that the transaction does not
   * create.
   */
  private static final int MAX_EXPLICIT_SEQUENCE = 1_000_000_000;

  private final String route;
  private final @Nullable Consumer<TransactionBuilder> onFull;
  private final List<Map<String, Object>> operations = new ArrayList<>();
  private final UnaryOperator<String> origin;

  /** The precondition of each znode that is set or deleted, by path. */
  private final Map<String, Map<String, Object>> conditions = new LinkedHashMap<>();

  /** The operation that replaces the provisional ACL of each folder, by path. */
  private final Map<Object, Map<String, Object>> finalAcls = new LinkedHashMap<>();

  /** Size of the operations, including the final ACLs that a dry run adds to them. */
  private int bytes;

  private int finalAclCount;
  private boolean isSplit;

  /**
   * @param route {@code /txn}, with a query parameter if ACLs are deferred
   * @param onFull commits the transaction before it exceeds the chunk limits, after which the
   *     builder starts a new one; null if all operations must be atomic
   * @param origin names the input for a path, such as a line of a file, in an error message
   */
  public TransactionBuilder(
      String route, @Nullable Consumer<TransactionBuilder> onFull, UnaryOperator<String> origin) {
    this.route = route;
    this.onFull = onFull;
    this.origin = origin;
  }

  public boolean isEmpty() {
    return operations.isEmpty();
  }

  /** Returns the operations in transactions that each stay within the chunk limits. */
  public List<TransactionBuilder> inBatches() {
    var batches = new ArrayList<TransactionBuilder>();
    var splitter = new TransactionBuilder(route, full -> batches.add(full.copy()), origin);
    for (Map<String, Object> operation : operations) {
      splitter.add(operation);
      if (conditions.get(pathOf(operation)) instanceof Map<String, Object> condition) {
        splitter.conditions.put(pathOf(operation), condition);
        splitter.bytes += CliJson.MAPPER.writeValueAsBytes(condition).length;
      }
    }
    if (!splitter.isEmpty()) {
      batches.add(splitter.copy());
    }
    return batches;
  }

  private TransactionBuilder copy() {
    var copy = new TransactionBuilder(route, null, origin);
    copy.conditions.putAll(conditions);
    copy.operations.addAll(operations);
    copy.isSplit = isSplit;
    return copy;
  }

  private void add(Map<String, Object> operation) {
    if (onFull != null) {
      int size = CliJson.MAPPER.writeValueAsBytes(operation).length;
      boolean isFull =
          operations.size() + finalAclCount >= MAX_CHUNK_OPERATIONS
              || bytes + size > MAX_CHUNK_BYTES;
      if (isFull && !isEmpty() && !isCounterOfNewZnode(operation)) {
        List<Map<String, Object>> folders = removeTrailingFoldersOf(operation);
        isSplit = true;
        finalAclCount = 0;
        onFull.accept(this);
        conditions.clear();
        operations.clear();
        operations.addAll(folders);
        bytes = CliJson.MAPPER.writeValueAsBytes(folders).length;
      }
      bytes += size;
    }
    operations.add(operation);
  }

  /** Only the transaction that creates a znode may set its counter regardless of its ACL. */
  private boolean isCounterOfNewZnode(Map<String, Object> operation) {
    return operation.get("sequence") instanceof String path
        && path.equals(operations.getLast().get("create"));
  }

  /** A rule accepts an empty znode as a folder only in the transaction that gives it a child. */
  private List<Map<String, Object>> removeTrailingFoldersOf(Map<String, Object> next) {
    var folders = new ArrayList<Map<String, Object>>();
    while (operations.size() > 1 && createsFolderOf(operations.getLast(), descendantIn(next))) {
      folders.addFirst(operations.removeLast());
    }
    return folders;
  }

  /** Returns the path that an operation creates. A sequence counter stands for deleted children. */
  private static String descendantIn(Map<String, Object> operation) {
    return operation.containsKey("sequence")
        ? operation.get("sequence") + "/"
        : String.valueOf(operation.getOrDefault("create", ""));
  }

  private static boolean createsFolderOf(
      Map<String, Object> operation, @Nullable String descendant) {
    return descendant != null
        && operation.get("create") instanceof String path
        && "".equals(operation.get("data"))
        && descendant.startsWith(path + "/");
  }

  private static boolean createsEmptyFolder(Map<String, Object> operation) {
    return operation.containsKey("create")
        && "".equals(operation.get("data"))
        && operation.get("contentType") instanceof JsonNode type
        && RemoteZnode.isFolderType(type);
  }

  /** Adds the precondition that {@code znode} still has the data that was read. */
  private void requireUnchanged(CurrentZnode znode) {
    conditions.put(znode.path(), Map.of("path", znode.path(), "etag", znode.etag()));
  }

  /** Adds the precondition that the znode at {@code path} has {@code version}. */
  public void requireVersion(String path, int version) {
    conditions.put(path, Map.of("path", path, "version", version));
  }

  /** Adds a create of {@code path} with further {@code fields}, including any missing parents. */
  public void create(String path, byte[] data, Map<String, Object> fields) {
    var operation = new LinkedHashMap<String, Object>();
    operation.put("create", path);
    operation.put("parents", true);
    operation.putAll(fields);
    add(RemoteZnode.withData(operation, data));
  }

  /** Records the ACL that {@link #addFinalAcls} gives to the znode that was just created. */
  public void deferAcl(String path, JsonNode acl) {
    Map<String, Object> update = Map.of("setAcl", path, "acl", acl);
    finalAcls.put(path, update);
    finalAclCount++;
    bytes += CliJson.MAPPER.writeValueAsBytes(update).length;
  }

  public void set(
      CurrentZnode before,
      byte[] data,
      @Nullable JsonNode contentType,
      @Nullable JsonNode valueOrigin) {
    var operation = new LinkedHashMap<String, Object>();
    operation.put("set", before.path());
    if (contentType != null) {
      operation.put("contentType", contentType);
    }
    if (valueOrigin != null) {
      operation.put("origin", valueOrigin);
    }
    add(RemoteZnode.withData(operation, data));
    requireUnchanged(before);
  }

  public void delete(CurrentZnode znode) {
    add(Map.of("delete", znode.path()));
    requireUnchanged(znode);
  }

  /**
   * Adds a delete of whatever is at and below {@code path}. It is left out if that is too much, or
   * if another client deletes the znode or a sibling first, so the caller must delete an ancestor
   * afterwards.
   */
  public void prune(String path) {
    add(Map.of("delete", path, "recursive", true));
  }

  /** Raises the sequence counter of {@code path} to at least {@code next}. */
  public void advanceSequence(String path, int next) {
    add(Map.of("sequence", path, "next", Math.min(next, MAX_EXPLICIT_SEQUENCE)));
  }

  /**
   * Returns the {@code path} and the {@code data} or {@code dataBase64} of every create and set, in
   * lists that each fit into one request. Omits new folders, which rules do not validate.
   */
  public List<List<Map<String, Object>>> valuesInChunks() {
    var chunks = new ArrayList<List<Map<String, Object>>>();
    var chunker =
        new TransactionBuilder(route, full -> chunks.add(List.copyOf(full.operations)), origin);
    var descendants =
        new TreeSet<>(operations.stream().map(TransactionBuilder::descendantIn).toList());
    for (Map<String, Object> operation : operations) {
      Object path = operation.getOrDefault("create", operation.get("set"));
      boolean isNewFolder =
          createsEmptyFolder(operation)
              || createsFolderOf(operation, descendants.ceiling(path + "/"));
      if (path != null && !isNewFolder) {
        var value = new LinkedHashMap<>(operation);
        value.keySet().retainAll(List.of("data", "dataBase64"));
        value.put("path", path);
        chunker.add(value);
      }
    }
    if (!chunker.isEmpty()) {
      chunks.add(chunker.operations);
    }
    return chunks;
  }

  /** Whether the operations have needed more than one transaction. */
  public boolean isSplit() {
    return isSplit;
  }

  /** Adds the operations that replace the provisional ACLs. No operation may follow. */
  public void addFinalAcls() {
    var updates = List.copyOf(finalAcls.values());
    finalAcls.clear();
    if (isSplit) {
      updates.forEach(this::add);
    } else {
      operations.addAll(updates);
    }
  }

  /**
   * Sends the transaction.
   *
   * @return the zxid of the transaction
   * @throws CliException if it was rejected, or a znode was modified concurrently
   */
  public String commit(CliClient client) {
    var sent = new ArrayList<>(operations);
    return requireSuccess(send(client, sent, Map.of()), sent).path("zxid").asString("");
  }

  /**
   * Lets a member predict the result of the transaction, as if it were the only one: earlier ones
   * are represented by {@code parents}, and the final ACLs of its folders are included.
   *
   * @return empty if the transaction would be applied
   */
  public Optional<Rejection> dryRun(CliClient client) {
    var complete = new ArrayList<>(operations);
    operations.stream()
        .map(operation -> finalAcls.get(operation.get("create")))
        .filter(Objects::nonNull)
        .forEach(complete::add);
    Response response = send(client, complete, Map.of("dryRun", true));
    try {
      requireSuccess(response, complete);
      return Optional.empty();
    } catch (CliException e) {
      return Optional.of(new Rejection(kindOf(response, complete), e));
    }
  }

  private Rejection.Kind kindOf(Response response, List<Map<String, Object>> sent) {
    return switch (response.raw().error().map(error -> error.code()).orElse("")) {
      case "NOAUTH" -> Rejection.Kind.DENIED;
      case "BADARGUMENTS", "MARSHALLINGERROR" ->
          isSplit && rejectsParent(response.json(), sent)
              ? Rejection.Kind.NOT_PREDICTABLE
              : Rejection.Kind.INVALID;
      default -> Rejection.Kind.INVALID;
    };
  }

  /** A parent is an invalid argument only if too many of its ancestors are missing. */
  private static boolean rejectsParent(JsonNode problem, List<Map<String, Object>> sent) {
    int failed = problem.path("failed").asInt(-1);
    return failed >= 0
        && failed < sent.size()
        && problem.hasNonNull("path")
        && pathOf(sent.get(failed)).startsWith(problem.path("path").asString("") + "/");
  }

  /** The failure of a dry run. */
  public record Rejection(Kind kind, CliException error) {
    public enum Kind {
      INVALID,
      DENIED,
      /** Earlier transactions create too many parents. */
      NOT_PREDICTABLE
    }
  }

  /** Removes from {@code then} the deletes whose failure does not concern the transaction. */
  private Response send(
      CliClient client, List<Map<String, Object>> then, Map<String, Object> options) {
    Response response;
    do {
      response = sendOnce(client, then, options);
    } while (removeDispensableDeletes(response, then, options.containsKey("dryRun")));
    return response;
  }

  /** A member checks the permission before it reports any of these errors. */
  private boolean removeDispensableDeletes(
      Response response, List<Map<String, Object>> sent, boolean isDryRun) {
    int failed = response.status() == 409 ? response.json().path("failed").asInt(-1) : -1;
    if (failed < 0 || failed >= sent.size() || !sent.get(failed).containsKey("delete")) {
      return false;
    }
    String path = pathOf(sent.get(failed));
    boolean isPruned = sent.get(failed).containsKey("recursive");
    return switch (response.json().path("code").asString("")) {
      // The consumers of a queue would win every race for its first items.
      case "NONODE" -> isPruned && sent.removeIf(each -> areSiblings(pathOf(each), path));
      case "TOOLARGE" -> isPruned && sent.remove(sent.get(failed));
      // An earlier transaction deletes the other descendants.
      case "NOTEMPTY" -> isDryRun && isSplit && sent.remove(sent.get(failed));
      default -> false;
    };
  }

  private static boolean areSiblings(String first, String second) {
    return RemoteZnode.parentPath(first).equals(RemoteZnode.parentPath(second));
  }

  private Response sendOnce(
      CliClient client, List<Map<String, Object>> then, Map<String, Object> options) {
    var body = new LinkedHashMap<>(options);
    body.put("if", conditions.values());
    body.put("then", then);
    // The client gives up only the permission that it has granted itself.
    boolean setsAcl = then.stream().anyMatch(operation -> operation.containsKey("setAcl"));
    return client.sendUnchecked(
        Request.of("POST", setsAcl ? route + "&allow-lockout=true" : route).json(body));
  }

  private JsonNode requireSuccess(Response response, List<Map<String, Object>> sent) {
    try {
      response.requireSuccess();
    } catch (CliException e) {
      int failed =
          List.of(400, 409, 422, 507).contains(response.status())
              ? response.json().path("failed").asInt(-1)
              : -1;
      if (failed < 0 || failed >= sent.size()) {
        throw e;
      }
      String reason =
          String.valueOf(e.getMessage()).replaceFirst("^operation \\d+ of the transaction: ", "");
      throw new CliException(
          e.exitStatus(), origin.apply(pathOf(sent.get(failed))) + ": " + reason);
    }
    if (!response.json().path("succeeded").asBoolean(false)) {
      throw CliException.failed(
          "another client modified a znode concurrently"
              + (isSplit ? "" : "; nothing was applied. Run the command again"));
    }
    return response.json();
  }

  private static String pathOf(Map<String, Object> operation) {
    return Stream.of("create", "set", "setAcl", "delete", "sequence")
        .map(operation::get)
        .filter(Objects::nonNull)
        .findFirst()
        .map(String::valueOf)
        .orElseThrow();
  }
}
