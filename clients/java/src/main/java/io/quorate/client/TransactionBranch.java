package io.quorate.client;

import io.quorate.client.internal.retry.Response;
import io.quorate.client.internal.session.Session;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The operations that a {@link Transaction} applies if its conditions hold, or those that it
 * applies otherwise, with their effects on the client's ephemeral znodes and items. Not
 * thread-safe.
 */
final class TransactionBranch {
  final List<Item> items = new ArrayList<>();

  private final Znodes znodes;
  private final EphemeralRegistry ephemerals;
  private final List<Operation> operations = new ArrayList<>();

  private sealed interface Operation {}

  private record Create(EphemeralRegistry.CreateArgs args) implements Operation {}

  private record Write(String path, ZnodeValue value, boolean mayCreate) implements Operation {}

  private record Delete(String path) implements Operation {}

  /** Affects no ephemeral znode. */
  private record Other(Map<String, Object> json) implements Operation {}

  TransactionBranch(Znodes znodes) {
    this.znodes = znodes;
    this.ephemerals = znodes.ephemeralRegistry;
  }

  void create(EphemeralRegistry.CreateArgs args) {
    operations.add(new Create(args));
  }

  void set(String path, ZnodeValue value) {
    operations.add(new Write(path, value, /* mayCreate= */ false));
  }

  void upsert(String path, ZnodeValue value) {
    operations.add(new Write(path, value, /* mayCreate= */ true));
  }

  void delete(String path) {
    operations.add(new Delete(path));
  }

  void add(String path, long amount) {
    operations.add(new Other(Map.of("add", path, "amount", amount)));
  }

  void done(Item item) {
    items.add(item);
    operations.add(
        new Other(Map.of("done", item.queue(), "item", item.name(), "fence", item.fence())));
  }

  boolean isEmpty() {
    return operations.isEmpty();
  }

  boolean createsEphemerals() {
    return operations.stream()
        .anyMatch(each -> each instanceof Create create && create.args().mode().isEphemeral());
  }

  /** Returns the operations, in which re-created sequential ephemerals have their current paths. */
  List<Map<String, Object>> toJson() {
    return operations.stream().map(this::toJson).toList();
  }

  private Map<String, Object> toJson(Operation operation) {
    return switch (operation) {
      case Create(EphemeralRegistry.CreateArgs args) -> {
        Map<String, Object> json = args.value().toJson();
        json.put("create", args.path());
        json.put("parents", true);
        json.put("mode", args.mode().lifetime);
        json.put("sequential", args.mode().sequential);
        args.acl().ifPresent(acl -> json.put("acl", Acl.toJson(acl)));
        yield json;
      }
      case Write(String path, ZnodeValue value, boolean mayCreate) -> {
        Map<String, Object> json = value.toJson();
        if (mayCreate && !staysEphemeral(path)) {
          json.put("upsert", path);
          json.put("parents", true);
        } else {
          json.put("set", ephemerals.resolve(path));
        }
        yield json;
      }
      case Delete(String path) -> Map.of("delete", ephemerals.resolve(path));
      case Other(Map<String, Object> json) -> json;
    };
  }

  /** After a session expiry, an upsert would replace such a znode with a persistent one. */
  private boolean staysEphemeral(String path) {
    return ephemerals.isTracked(path) && !operations.contains(new Delete(path));
  }

  /** The caller must finish each deletion. */
  List<EphemeralRegistry.Deletion> beginDeletions() {
    return operations.stream()
        .filter(Delete.class::isInstance)
        .map(delete -> ephemerals.beginDeletion(((Delete) delete).path(), false))
        .toList();
  }

  /** Records the effects on the client's ephemeral znodes and items. */
  void onApplied(List<Transaction.Applied> results, Response response, Optional<Session> owner) {
    items.forEach(Item::markSettled);
    var created = new LinkedHashMap<String, EphemeralRegistry.CreateArgs>();
    for (int i = 0; i < operations.size(); i++) {
      switch (operations.get(i)) {
        case Create create -> {
          if (create.args().mode().isEphemeral()) {
            created.put(results.get(i).path(), create.args());
          }
        }
        case Write write -> {
          created.computeIfPresent(write.path(), (path, args) -> args.withValue(write.value()));
          ephemerals.onOperationApplied(write.path(), write.value(), response, i);
        }
        case Delete delete -> created.remove(delete.path());
        case Other other -> {}
      }
    }
    created.forEach((path, args) -> znodes.onEphemeralCreated(path, args, owner.orElseThrow()));
  }
}
