package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;
import static io.quorate.protocol.http.diagnostics.Severity.MINOR;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.security.auth.CallerView;
import io.quorate.state.KeyPermissions;
import io.quorate.state.State;
import io.quorate.state.mvcc.KeyCursor;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeySpace;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.ZPath;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The checks of etcd keys and leases. */
final class KeyChecks {
  private static final int MAX_VALUE_BYTES = 512 << 10;
  private static final int MAX_KEYS_PER_LEASE = 10_000;
  private static final int MAX_UNUSED_LEASES = 1_000;

  private final State state;
  private final KeySpace keys;
  private final Findings findings;

  KeyChecks(State state, Findings findings) {
    this.state = state;
    this.keys = state.keys();
    this.findings = findings;
  }

  void checkAnonymousWrites(ClusterFacts cluster) {
    boolean hasKeys = keys.keys().size() > 0;
    boolean isInUse = hasKeys || cluster.anyEtcdAddress().isPresent();
    if (!isInUse || !KeyPermissions.of(state, List.of()).mayWrite(KeyRange.ALL)) {
      return;
    }
    String finding =
        "any client can write etcd keys through "
            + cluster
                .anyEtcdAddress()
                .map(address -> "the etcd port " + address)
                .orElse("POST /txn");
    String remedy =
        "set a policy on / (\"quorate policy /\") or run \"etcdctl auth enable\"; ACLs and subtree"
            + " policies do not apply to etcd keys";
    boolean isTreeRestricted =
        !state.policies().isEmpty()
            || !CallerView.of(state, List.of()).mayAt(Acl.CREATE, ZPath.ROOT);
    if (isTreeRestricted) {
      findings.report(MAJOR, "access to znodes is restricted, but " + finding, remedy);
    } else if (cluster.isExposed() && hasKeys) {
      findings.report(MAJOR, finding, remedy);
    }
  }

  /** For a member without {@code quorate.operators}. */
  void checkDefaultOperator() {
    if (keys.accounts().enabled() && !state.policies().isEmpty()) {
      findings.report(
          MAJOR,
          "no client can change settings, or back up what root may not read: etcd authentication is"
              + " enabled, a policy exists, and quorate.operators is empty",
          "add an operator to quorate.operators, for example etcd:root");
    }
  }

  /** Scans all keys. */
  void checkSizes() {
    var sizes = new LinkedHashMap<Bytes, Integer>();
    var keysByLease = new HashMap<Long, Integer>();
    KeyCursor cursor = keys.keys().cursor(KeyRange.ALL);
    for (KeyValue key = cursor.next(); key != null; key = cursor.next()) {
      if (key.valueBytes() > MAX_VALUE_BYTES) {
        sizes.put(key.key(), key.valueBytes());
      }
      if (key.lease() != 0) {
        keysByLease.merge(key.lease(), 1, Integer::sum);
      }
    }
    for (Map.Entry<Bytes, Integer> size : ZnodeChecks.largest(sizes, MAX_VALUE_BYTES)) {
      var name = TextOrBase64.of(size.getKey());
      findings.report(
          MINOR,
          "the etcd key %s has %d bytes"
              .formatted(
                  name.text() != null ? name.text() : name.base64() + " (base64)", size.getValue()),
          "store large data elsewhere and keep a reference here; every put replicates the whole"
              + " value to every member, and the old value stays in memory until it is"
              + " compacted");
    }
    checkLeases(keysByLease);
  }

  private void checkLeases(Map<Long, Integer> keysByLease) {
    for (Map.Entry<Long, Integer> count : ZnodeChecks.largest(keysByLease, MAX_KEYS_PER_LEASE)) {
      findings.report(
          MINOR,
          "the lease %s has %d keys".formatted(Json.hex(count.getKey()), count.getValue()),
          "spread them over several leases; expiry deletes all keys of a lease in one revision,"
              + " which blocks other writes");
    }
    long unused = (long) keys.leases().size() - keysByLease.size();
    if (unused > MAX_UNUSED_LEASES && 2 * unused > keys.leases().size()) {
      findings.report(
          MINOR,
          "%d of %d leases have no keys".formatted(unused, keys.leases().size()),
          "check for a client that grants a lease for each put and never revokes it");
    }
  }
}
