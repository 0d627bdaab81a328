package io.quorate.protocol.http.znode;

import io.quorate.protocol.etcd.EtcdServer;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.JsonRecords;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.znode.ZnodeSchemas.Condition;
import io.quorate.protocol.http.znode.ZnodeSchemas.Operation;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.TxnValidator;
import io.quorate.state.tree.Bytes;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Parses the conditions and operations on etcd keys in a {@code POST /txn} body. */
final class KeyOperations {
  static final String PUT = "put";
  static final String DELETE = "deleteKey";

  private KeyOperations() {}

  static boolean isCondition(JsonNode json) {
    return json.has("key") || json.has("keyBase64");
  }

  static boolean isOperation(JsonNode json) {
    return json.has(PUT) || json.has(DELETE);
  }

  /**
   * Builds and validates the etcd part of a transaction. The three lists must contain only the
   * elements that refer to keys.
   */
  static Txn parseTxn(
      List<JsonNode> conditions, List<JsonNode> then, List<JsonNode> otherwise, int maxOperations) {
    var compares = new ArrayList<Txn.Compare>();
    conditions.forEach(condition -> compares.add(parseCondition(condition)));
    var txn = new Txn(compares, parseOperations(then), parseOperations(otherwise));
    KeyError error = TxnValidator.validate(txn, maxOperations).orElse(null);
    if (error != null) {
      throw Problem.badArguments(error.text());
    }
    return txn;
  }

  /**
   * Rejects a transaction whose keys and values exceed the request size limit of the etcd protocol.
   */
  static void checkSize(Txn txn, int maxDataBytes) {
    int limit = EtcdServer.Options.requestBytes(maxDataBytes);
    long bytes = txn.compares().stream().mapToLong(compare -> compare.range().from().size()).sum();
    bytes +=
        Stream.concat(txn.success().stream(), txn.failure().stream())
            .mapToLong(KeyOperations::size)
            .sum();
    if (bytes > limit) {
      throw Problem.tooLarge(
          "the keys and values of a transaction must not exceed "
              + limit
              + " bytes, but total "
              + bytes
              + "; split the transaction",
          limit);
    }
  }

  private static long size(Txn.Op op) {
    if (op instanceof Txn.Put put) {
      return (long) put.key().size() + put.value().map(Bytes::size).orElse(0);
    }
    return op instanceof Txn.DeleteRange delete ? delete.range().from().size() : 0;
  }

  private static List<Txn.Op> parseOperations(List<JsonNode> json) {
    return json.stream().map(KeyOperations::parseOperation).toList();
  }

  private static Txn.Compare parseCondition(JsonNode json) {
    Condition condition = JsonRecords.read(json, "a condition on a key", Condition.class, "key");
    KeyRange key =
        KeyRange.of(parseBytes("key", condition.key(), "keyBase64", condition.keyBase64()));
    int operands = json.size() - (json.has("key") ? 1 : 0) - (json.has("keyBase64") ? 1 : 0);
    if (operands != 1) {
      throw Problem.badArguments(
          "a condition on a key must have exactly one of \"version\", \"created\", \"modified\","
              + " \"exists\"");
    }
    if (condition.exists() != null) {
      return new Txn.Compare(
          key,
          condition.exists() ? Txn.Relation.GREATER : Txn.Relation.EQUAL,
          new Txn.Operand.Version(0));
    }
    return new Txn.Compare(
        key,
        Txn.Relation.EQUAL,
        condition.created() != null
            ? new Txn.Operand.CreateRevision(condition.created())
            : condition.modified() != null
                ? new Txn.Operand.ModRevision(condition.modified())
                : new Txn.Operand.Version(JsonFields.requireLong(json, "version")));
  }

  private static Txn.Op parseOperation(JsonNode json) {
    String kind = json.has(DELETE) ? DELETE : PUT;
    Operation op = JsonRecords.read(json, "an operation", Operation.class, kind);
    if (kind.equals(DELETE)) {
      return new Txn.DeleteRange(
          KeyRange.of(parseBytes(DELETE, op.deleteKey(), "keyBase64", op.keyBase64())),
          Txn.Previous.OMIT);
    }

    return new Txn.Put(
        parseBytes(PUT, op.put(), "keyBase64", op.keyBase64()),
        Optional.of(parseBytes("value", op.value(), "valueBase64", op.valueBase64())),
        OptionalLong.of(op.lease() == null ? 0 : parseLeaseId(op.lease())),
        Txn.Previous.OMIT);
  }

  /** Parses a lease ID in hexadecimal, as etcdctl prints it, or in decimal, as in etcd's JSON. */
  private static long parseLeaseId(String text) {
    try {
      return text.startsWith("0x")
          ? Long.parseUnsignedLong(text.substring(2), 16)
          : text.matches("-?\\d{1,19}") ? Long.parseLong(text) : Long.parseUnsignedLong(text, 16);
    } catch (NumberFormatException e) {
      throw Problem.badArguments("\"lease\" must be a lease ID, not \"" + text + "\"");
    }
  }

  /**
   * Reads bytes from a string field or its Base64 alternative. With Base64, the string field must
   * be absent or empty.
   */
  private static Bytes parseBytes(
      String textField, String text, String base64Field, @Nullable String base64) {
    if (base64 == null) {
      return Bytes.utf8(text);
    }
    if (!text.isEmpty()) {
      throw Problem.badArguments(
          "\"" + textField + "\" and \"" + base64Field + "\" are mutually exclusive");
    }
    try {
      return Bytes.wrap(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException e) {
      throw Problem.badArguments("\"" + base64Field + "\" is not valid Base64");
    }
  }
}
