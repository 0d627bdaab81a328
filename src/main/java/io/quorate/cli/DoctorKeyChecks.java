package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import java.util.function.BiConsumer;
import tools.jackson.databind.JsonNode;

/** The checks of {@link Doctor} on etcd keys and leases. */
final class DoctorKeyChecks {
  private static final int MAX_VALUE_BYTES = 512 << 10;
  private static final int MAX_KEYS_PER_LEASE = 10_000;
  private static final int MAX_UNUSED_LEASES = 1_000;

  private final CliClient client;
  private final BiConsumer<String, String> reporter;

  /**
   * @param reporter receives each finding and its remedy
   */
  DoctorKeyChecks(CliClient client, BiConsumer<String, String> reporter) {
    this.client = client;
    this.reporter = reporter;
  }

  /**
   * Runs all checks.
   *
   * @param etcdAddress the etcd address of one member; empty if no member serves the etcd protocol
   * @param isReachable whether other machines can connect
   */
  void run(String etcdAddress, boolean isReachable) {
    JsonNode status = client.send(Request.of("GET", "/keys/status")).json();
    if (!etcdAddress.isEmpty() || status.path("keys").asLong(0) > 0) {
      checkAnonymousWrites(status, etcdAddress, isReachable);
    }
    if (status.path("authEnabled").asBoolean(false)
        && !status.path("operatorsConfigured").asBoolean(true)
        && hasPolicies()) {
      reporter.accept(
          "no client can change settings, or back up what root may not read: etcd authentication is"
              + " enabled, a policy exists, and quorate.operators is empty",
          "add an operator to quorate.operators, for example etcd:root");
    }
    for (JsonNode key : status.path("largestKeys")) {
      if (key.path("size").asInt(0) > MAX_VALUE_BYTES) {
        reporter.accept(
            "the etcd key %s has %d bytes"
                .formatted(EtcdKeySupport.displayName(key), key.path("size").asInt(0)),
            "store large data elsewhere and keep a reference here; every put replicates the whole"
                + " value to every member, and the old value stays in memory until it is"
                + " compacted");
      }
    }
    checkLeases(status);
  }

  private void checkAnonymousWrites(JsonNode status, String etcdAddress, boolean isReachable) {
    if (!status.path("anonymousWrite").asBoolean(false)) {
      return;
    }
    String remedy =
        "set a policy on / (\"quorate policy /\") or run \"etcdctl auth enable\"; ACLs and subtree"
            + " policies do not apply to etcd keys";
    String endpoint = etcdAddress.isEmpty() ? "POST /txn" : "the etcd port " + etcdAddress;
    if (isTreeRestricted()) {
      reporter.accept(
          "access to znodes is restricted, but any client can write etcd keys through " + endpoint,
          remedy);
    } else if (isReachable && status.path("keys").asLong(0) > 0) {
      reporter.accept("any client can write etcd keys through " + endpoint, remedy);
    }
  }

  /** Whether the root's ACL is restricted or any subtree has a policy. */
  private boolean isTreeRestricted() {
    Response root = readUnlessUnavailable(Request.znode("GET", "/", "view", "acl"));
    if (root.status() == 401 || root.status() == 403) {
      return true;
    }
    boolean isRootOpen =
        root.json().path("acl").valueStream().anyMatch(DoctorKeyChecks::grantsCreateToAnyone);
    return !isRootOpen || hasPolicies();
  }

  private boolean hasPolicies() {
    return !readUnlessUnavailable(Request.of("GET", "/policies")).json().path("policies").isEmpty();
  }

  /** Returns a denial too, but throws on an error that says nothing about the permissions. */
  private Response readUnlessUnavailable(Request request) {
    Response response = client.sendUnchecked(request);
    boolean isUnavailable = response.status() == 429 || response.status() >= 500;
    return isUnavailable ? response.requireSuccess() : response;
  }

  private static boolean grantsCreateToAnyone(JsonNode entry) {
    return entry.path("id").asString("").equals("anyone")
        && entry
            .path("perms")
            .valueStream()
            .anyMatch(permission -> permission.asString("").equals("create"));
  }

  private void checkLeases(JsonNode status) {
    for (JsonNode lease : status.path("largestLeases")) {
      if (lease.path("keys").asLong(0) > MAX_KEYS_PER_LEASE) {
        reporter.accept(
            "the lease %s has %d keys"
                .formatted(lease.path("lease").asString(""), lease.path("keys").asLong(0)),
            "spread them over several leases; expiry deletes all keys of a lease in one revision,"
                + " which blocks other writes");
      }
    }
    long unused = status.path("leasesWithoutKeys").asLong(0);
    if (unused > MAX_UNUSED_LEASES && 2 * unused > status.path("leases").asLong(0)) {
      reporter.accept(
          "%d of %d leases have no keys".formatted(unused, status.path("leases").asLong(0)),
          "check for a client that grants a lease for each put and never revokes it");
    }
  }
}
