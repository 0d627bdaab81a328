package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.subtree.CurrentSubtree.CurrentZnode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Consumer;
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

  private final @Nullable Consumer<TransactionBuilder> onFull;
  private final List<Map<String, Object>> conditions = new ArrayList<>();
  private final List<Map<String, Object>> operations = new ArrayList<>();
  private int bytes;

  /**
   * @param onFull commits the transaction before it exceeds the chunk limits, after which the
   *     builder starts a new one; null if all operations must be atomic
   */
  public TransactionBuilder(@Nullable Consumer<TransactionBuilder> onFull) {
    this.onFull = onFull;
  }

  public boolean isEmpty() {
    return operations.isEmpty();
  }

  public int size() {
    return operations.size();
  }

  private void add(Map<String, Object> operation) {
    if (onFull != null) {
      int size = CliJson.MAPPER.writeValueAsBytes(operation).length;
      if (size() == MAX_CHUNK_OPERATIONS || !isEmpty() && bytes + size > MAX_CHUNK_BYTES) {
        List<Map<String, Object>> folders = removeTrailingFoldersOf(operation);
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

  /** A rule accepts an empty znode as a folder only in the transaction that gives it a child. */
  private List<Map<String, Object>> removeTrailingFoldersOf(Map<String, Object> next) {
    var folders = new ArrayList<Map<String, Object>>();
    while (size() > 1 && createsFolderOf(operations.getLast(), descendantIn(next))) {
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

  /** Adds the precondition that {@code znode} still has the data that was read. */
  private void requireUnchanged(CurrentZnode znode) {
    conditions.add(Map.of("path", znode.path(), "etag", znode.etag()));
  }

  /** Adds a create of {@code path} with the given attributes, including any missing parents. */
  public void create(String path, byte[] data, Map<String, JsonNode> attributes) {
    var operation = new LinkedHashMap<String, Object>();
    operation.put("create", path);
    operation.put("parents", true);
    operation.putAll(attributes);
    operation.remove("sequence");
    add(RemoteZnode.withData(operation, data));
  }

  public void set(CurrentZnode before, byte[] data, @Nullable JsonNode contentType) {
    var operation = new LinkedHashMap<String, Object>();
    operation.put("set", before.path());
    if (contentType != null) {
      operation.put("contentType", contentType);
    }
    add(RemoteZnode.withData(operation, data));
    requireUnchanged(before);
  }

  public void delete(CurrentZnode znode) {
    add(Map.of("delete", znode.path()));
    requireUnchanged(znode);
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
    var chunker = new TransactionBuilder(full -> chunks.add(List.copyOf(full.operations)));
    var descendants =
        new TreeSet<>(operations.stream().map(TransactionBuilder::descendantIn).toList());
    for (Map<String, Object> operation : operations) {
      Object path = operation.getOrDefault("create", operation.get("set"));
      if (path != null && !createsFolderOf(operation, descendants.ceiling(path + "/"))) {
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

  /**
   * Sends the transaction.
   *
   * @return the zxid of the transaction
   * @throws CliException if a znode was modified concurrently, in which case nothing was applied
   */
  public String commit(CliClient client) {
    JsonNode response =
        client
            .send(Request.of("POST", "/txn").json(Map.of("if", conditions, "then", operations)))
            .json();
    if (!response.path("succeeded").asBoolean(false)) {
      throw CliException.failed(
          "another client modified a znode concurrently; nothing was applied. Run the command"
              + " again");
    }
    return response.path("zxid").asString("");
  }
}
