package io.quorate.state.kept;

import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Znode;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * What a {@link VersionStore} needs to know about znodes or keys.
 *
 * @param modified the position at which a value was written
 * @param created the position at which its znode or key was created
 * @param isEphemeral whether a value belongs to a session or lease, so that it is not worth keeping
 * @param prefixOf maps a name to its prefix in the {@link Coverage}
 */
record ValueType<V>(
    ToLongFunction<V> modified,
    ToLongFunction<V> created,
    ToLongFunction<V> sizeBytes,
    Predicate<V> isEphemeral,
    UnaryOperator<Bytes> prefixOf) {
  static final ValueType<Znode> ZNODE =
      new ValueType<>(
          Znode::mzxid,
          Znode::czxid,
          node ->
              (long) node.dataLength()
                  + node.contentType().map(String::length).orElse(0)
                  + node.acl().chars(),
          Znode::isEphemeral,
          name -> KeptVersions.prefixOf(KeptVersions.pathOf(name)));

  static final ValueType<KeyValue> KEY =
      new ValueType<>(
          KeyValue::modRevision,
          KeyValue::createRevision,
          KeyValue::size,
          key -> key.lease() != 0,
          key -> key);
}
