package io.quorate.client;

import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.Session;
import io.quorate.client.internal.support.Json;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A builder for a multi-operation transaction, which {@link #commit} applies atomically. Not
 * thread-safe.
 */
public final class Transaction {
  private final Znodes znodes;
  private final List<Map<String, Object>> conditions = new ArrayList<>();
  private final List<Map<String, Object>> operations = new ArrayList<>();

  /** The ephemeral znodes that the transaction creates, by operation index. */
  private final Map<Integer, EphemeralRegistry.CreateArgs> ephemerals = new HashMap<>();

  private final List<Item> items = new ArrayList<>();

  Transaction(Znodes znodes) {
    this.znodes = znodes;
  }

  /** Adds the condition that the znode has the given data version. */
  public Transaction ifVersion(String path, int version) {
    conditions.add(Map.of("path", path, "version", version));
    return this;
  }

  /** Adds the condition that the znode exists. */
  public Transaction ifExists(String path) {
    conditions.add(Map.of("path", path, "exists", true));
    return this;
  }

  /** Adds the condition that the znode does not exist. */
  public Transaction ifAbsent(String path) {
    conditions.add(Map.of("path", path, "exists", false));
    return this;
  }

  /** Creates a persistent znode and any missing parents. */
  public Transaction create(String path, byte[] data) {
    return create(path, data, CreateMode.PERSISTENT);
  }

  /** Creates a znode with the given mode, and any missing parents. */
  public Transaction create(String path, byte[] data, CreateMode mode) {
    return create(new EphemeralRegistry.CreateArgs(path, data.clone(), mode, Optional.empty()));
  }

  /**
   * Creates a znode with the given ACL instead of the cluster's default, and any missing parents.
   */
  public Transaction create(String path, byte[] data, CreateMode mode, List<Acl> acl) {
    return create(
        new EphemeralRegistry.CreateArgs(path, data.clone(), mode, Optional.of(List.copyOf(acl))));
  }

  private Transaction create(EphemeralRegistry.CreateArgs createArgs) {
    if (createArgs.mode().isEphemeral()) {
      ephemerals.put(operations.size(), createArgs);
    }
    var options = new LinkedHashMap<String, Object>();
    options.put("dataBase64", encode(createArgs.data()));
    options.put("parents", true);
    options.put("mode", createArgs.mode().lifetime);
    options.put("sequential", createArgs.mode().sequential);
    createArgs.acl().ifPresent(acl -> options.put("acl", Acl.toJson(acl)));
    return add("create", createArgs.path(), options);
  }

  /** Replaces the data of an existing znode. */
  public Transaction set(String path, byte[] data) {
    return add("set", path, Map.of("dataBase64", encode(data)));
  }

  /** Deletes a znode that has no children. */
  public Transaction delete(String path) {
    return add("delete", path, Map.of());
  }

  /** Adds {@code amount} to a counter. */
  public Transaction add(String path, long amount) {
    return add("add", path, Map.of("amount", amount));
  }

  /**
   * Acknowledges a queue item. Writing the item's result in the same transaction records exactly
   * one result per item.
   *
   * <p>If the transaction does not succeed, {@link ItemQueue#work} redelivers the item even if the
   * task returns. The exception is a duplicate, which it acknowledges: the transaction got {@code
   * NODEEXISTS}, or a condition was false and all its conditions are {@link #ifAbsent}.
   */
  public Transaction done(Item item) {
    items.add(item);
    return add("done", item.queue(), Map.of("item", item.name(), "fence", item.fence()));
  }

  private static String encode(byte[] data) {
    return Base64.getEncoder().encodeToString(data);
  }

  private Transaction add(String operation, String path, Map<String, Object> options) {
    var document = new LinkedHashMap<String, Object>();
    document.put(operation, path);
    document.putAll(options);
    operations.add(document);
    return this;
  }

  /**
   * Applies the transaction atomically. A transaction of more than about 70 operations is not
   * retried once it has been sent: if the response is lost, it fails with the outcome {@code
   * UNKNOWN}.
   *
   * @return false if a condition did not hold, in which case nothing was applied
   * @throws QuorateException with the code of the first rejected operation, in which case nothing
   *     was applied
   */
  public boolean commit() {
    boolean needsRedelivery = true;
    try {
      boolean succeeded =
          ephemerals.isEmpty()
              ? commit(Optional.empty())
              : znodes.withSession(false, owner -> commit(Optional.of(owner)));
      needsRedelivery = !succeeded && !hasOnlyAbsenceConditions();
      return succeeded;
    } catch (QuorateException e) {
      needsRedelivery =
          e.errorCode() != ErrorCode.NODEEXISTS || e.outcome() == QuorateException.Outcome.UNKNOWN;
      throw e;
    } finally {
      for (Item item : items) {
        item.afterTransaction(needsRedelivery);
      }
    }
  }

  /** A response does not say which condition was false. */
  private boolean hasOnlyAbsenceConditions() {
    return conditions.stream().allMatch(each -> Boolean.FALSE.equals(each.get("exists")));
  }

  private boolean commit(Optional<Session> owner) {
    List<EphemeralRegistry.Deletion> deletions =
        operations.stream()
            .flatMap(operation -> Stream.ofNullable(operation.get("delete")))
            .map(path -> znodes.ephemeralRegistry.beginDeletion(path.toString(), false))
            .toList();
    boolean mayBeApplied = false;
    Response response;
    try {
      response =
          znodes.cluster.execute(
              Request.of("POST", "/txn")
                  .json(
                      Map.of(
                          "if", withCurrentPaths(conditions), "then", withCurrentPaths(operations)))
                  .fencedBy(znodes.holder().map(Holding::asFence))
                  .headers(owner.map(Session::headers).orElse(Map.of())));
      mayBeApplied = Boolean.TRUE.equals(response.field("succeeded"));
    } catch (QuorateException e) {
      mayBeApplied = e.outcome() == QuorateException.Outcome.UNKNOWN;
      throw e;
    } finally {
      for (EphemeralRegistry.Deletion deletion : deletions) {
        deletion.finish(mayBeApplied);
      }
    }
    if (mayBeApplied) {
      onApplied(response, owner);
    }
    return mayBeApplied;
  }

  /** Returns a copy in which re-created sequential ephemerals have their current paths. */
  private List<Map<String, Object>> withCurrentPaths(List<Map<String, Object>> documents) {
    var resolved = new ArrayList<Map<String, Object>>();
    for (Map<String, Object> document : documents) {
      var copy = new LinkedHashMap<>(document);
      for (String field : List.of("path", "set", "delete")) {
        copy.computeIfPresent(
            field, (key, path) -> znodes.ephemeralRegistry.resolve(path.toString()));
      }
      resolved.add(copy);
    }
    return resolved;
  }

  /** Records the effects on the client's ephemeral znodes and items. */
  private void onApplied(Response response, Optional<Session> owner) {
    items.forEach(Item::markSettled);
    List<Map<String, Object>> results = Json.objects(response.field("results"));
    var created = new LinkedHashMap<String, EphemeralRegistry.CreateArgs>();
    for (int i = 0; i < operations.size(); i++) {
      Map<String, Object> operation = operations.get(i);
      EphemeralRegistry.CreateArgs createArgs = ephemerals.get(i);
      if (createArgs != null) {
        created.put(results.get(i).getOrDefault("path", createArgs.path()).toString(), createArgs);
      } else if (operation.get("set") instanceof String path) {
        byte[] data = Json.data(operation).orElseThrow();
        created.computeIfPresent(path, (key, previous) -> previous.withData(data));
        znodes.ephemeralRegistry.onDataChanged(path, data);
      } else if (operation.get("delete") instanceof String path) {
        created.remove(path);
      }
    }
    created.forEach(
        (path, createArgs) -> znodes.onEphemeralCreated(path, createArgs, owner.orElseThrow()));
  }
}
