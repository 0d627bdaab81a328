package io.quorate.protocol.http.keys;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.ALWAYS;
import static io.swagger.v3.oas.annotations.media.Schema.RequiredMode.REQUIRED;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.quorate.protocol.http.description.Api;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Request and response bodies of {@code /keys}. */
final class KeySchemas {
  private static final String BINARY =
      "Base64; replaces the string field if the bytes are not valid UTF-8.";
  private static final String LEASE = "Lease ID in hexadecimal; absent if the key has no lease.";

  private KeySchemas() {}

  @Schema(name = "KeySummary")
  record KeySummary(
      @Nullable String key,
      @Schema(description = BINARY) @Nullable String keyBase64,
      @Schema(description = "Size of the value in bytes.") int size,
      long version,
      @Schema(description = "etcd's create_revision.") long created,
      @Schema(description = "etcd's mod_revision.") long modified,
      @Schema(description = LEASE) @Nullable String lease) {}

  @Schema(name = "KeyFolder")
  record KeyFolder(
      @Nullable String prefix,
      @Schema(description = BINARY) @Nullable String prefixBase64,
      long count) {}

  @Api.Sample(
      name = "a folder and a key",
      value =
          "{\"revision\":42,\"count\":3,\"folders\":[{\"prefix\":\"app/db/\",\"count\":2}],"
              + "\"keys\":[{\"key\":\"app/colour\",\"size\":4,\"version\":1,\"created\":7,"
              + "\"modified\":7}]}")
  @Schema(name = "KeyList")
  record KeyList(
      long revision,
      @Schema(description = "Total number of keys with the prefix, across all pages.") long count,
      List<KeyFolder> folders,
      List<KeySummary> keys,
      @Schema(
              description =
                  "Token for the next page, to pass as the page parameter; absent on the last"
                      + " page.")
          @Nullable String next) {}

  @Api.Sample(
      name = "a key with a lease",
      value =
          "{\"key\":\"app/colour\",\"size\":4,\"version\":1,\"created\":7,\"modified\":7,"
              + "\"lease\":\"0x694d7\",\"value\":\"blue\",\"revision\":42,\"leaseTtlSeconds\":60,"
              + "\"leaseRemainingSeconds\":51}")
  @Schema(name = "KeyEntry")
  record KeyEntry(
      @Nullable String key,
      @Schema(description = BINARY) @Nullable String keyBase64,
      int size,
      long version,
      long created,
      long modified,
      @Schema(description = LEASE) @Nullable String lease,
      @Nullable String value,
      @Schema(description = BINARY) @Nullable String valueBase64,
      @Schema(description = "The cluster's current revision.") long revision,
      @Nullable Long leaseTtlSeconds,
      @Schema(description = "true if reveal=false left a secret value out.")
          @Nullable Boolean secret,
      @Schema(
              description =
                  "Remaining TTL of the lease. Present only in a linearizable read of the current"
                      + " revision.")
          @Nullable Long leaseRemainingSeconds) {}

  @Schema(name = "KeyChange")
  record KeyChange(
      long revision,
      @Schema(description = "Time of the change; absent if an earlier Quorate release wrote it.")
          @Nullable String time,
      @Schema(allowableValues = {"created", "changed", "deleted"}) String kind,
      @Nullable Long version,
      @Nullable Integer size,
      @Schema(description = LEASE) @Nullable String lease,
      @Schema(description = "Present if the revision is compacted, and the change kept by a rule.")
          @Nullable Boolean kept,
      @Schema(description = "Recorded only for the versions that a rule keeps.")
          @Nullable KeyAuthor by) {
    KeyChange withAuthor(KeyAuthor author) {
      return new KeyChange(revision, time, kind, version, size, lease, kept, author);
    }
  }

  @Schema(name = "KeyAuthor")
  record KeyAuthor(
      String identity, @Schema(nullable = true) @JsonInclude(ALWAYS) @Nullable String session) {}

  @Api.Sample(
      name = "one change",
      value =
          "{\"revision\":42,\"oldestRevision\":1,\"more\":false,\"changes\":[{\"revision\":7,"
              + "\"time\":\"2026-12-01T10:00:00Z\",\"kind\":\"created\",\"version\":1,\"size\":4}]}")
  @Schema(name = "KeyHistory")
  record KeyHistory(
      long revision,
      @Schema(description = "The oldest revision that has not been compacted.") long oldestRevision,
      @Schema(description = "Whether older changes were omitted because of the limit.")
          boolean more,
      List<KeyChange> changes) {}

  @Schema(name = "LeaseSummary")
  record LeaseSummary(String lease, long ttlSeconds, long keys) {}

  @Api.Sample(
      name = "no keys yet",
      value =
          "{\"revision\":1,\"oldestRevision\":1,\"keys\":0,\"bytes\":0,\"largestKeys\":[],"
              + "\"leases\":0,\"leasesWithoutKeys\":0,\"largestLeases\":[],\"authEnabled\":false,"
              + "\"anonymousRead\":true,\"anonymousWrite\":true,\"operatorsConfigured\":false}")
  @Schema(name = "KeyStatus")
  record KeyStatus(
      long revision,
      long oldestRevision,
      long keys,
      @Schema(description = "Total size of the keys and values at the current revision.")
          long bytes,
      @Schema(description = "Top 5 keys by value size.") List<KeySummary> largestKeys,
      long leases,
      long leasesWithoutKeys,
      @Schema(description = "Top 5 leases by number of attached keys.")
          List<LeaseSummary> largestLeases,
      @Schema(description = "Whether etcd authentication is enabled.") boolean authEnabled,
      @Schema(description = "Whether an unauthenticated client may read all keys.")
          boolean anonymousRead,
      boolean anonymousWrite,
      @Schema(description = "Whether quorate.operators is set.") boolean operatorsConfigured) {}

  @Api.Sample(name = "root", value = "{\"name\":\"root\",\"password\":\"secret\"}")
  @Schema(name = "EtcdLogin")
  record EtcdLogin(
      @Schema(requiredMode = REQUIRED) String name,
      @Schema(requiredMode = REQUIRED) String password) {}

  @Api.Sample(name = "token", value = "{\"token\":\"cm9vdA.c2lnbmF0dXJl\"}")
  @Schema(name = "EtcdToken")
  record EtcdToken(String token) {}
}
