package io.quorate.migration.http;

import io.quorate.protocol.http.description.Api;
import io.quorate.protocol.http.exchange.JsonRecords.For;
import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Request and response bodies of the migration API. */
final class MigrationSchemas {
  static final String ZOOKEEPER = "zookeeper";
  static final String ETCD = "etcd";

  private static final int MAX_ADDRESSES_LENGTH = 4096;
  private static final int MAX_CREDENTIAL_LENGTH = 256;
  private static final int MAX_PATH_LENGTH = 1_024;

  private MigrationSchemas() {}

  @Api.Sample(name = "three servers", value = "{\"from\":\"zk1:2181,zk2:2181,zk3:2181\"}")
  @Schema(
      name = "MigrationSource",
      description = "The ZooKeeper ensemble or etcd cluster to migrate from.")
  record MigrationSource(
      @Schema(
              description = "The default is zookeeper.",
              allowableValues = {ZOOKEEPER, ETCD})
          @For({ZOOKEEPER, ETCD})
          String kind,
      @Schema(
              description = "The ensemble's client addresses, or etcd's client URLs.",
              example = "zk1:2181,zk2:2181,zk3:2181",
              maxLength = MAX_ADDRESSES_LENGTH)
          @For({ZOOKEEPER, ETCD})
          String from,
      @Schema(
              description =
                  "The ensemble's quorum addresses. Needed only if the ensemble does not report"
                      + " them.",
              maxLength = MAX_ADDRESSES_LENGTH)
          @For(ZOOKEEPER)
          String quorum,
      @Schema(description = "Whether the ensemble has sslQuorum=true.") @For(ZOOKEEPER) boolean tls,
      @Schema(description = "Credentials for quorum SASL authentication, if the ensemble uses it.")
          @For(ZOOKEEPER)
          @Nullable QuorumLogin sasl,
      @Schema(
              description = "etcd only: NAME:PASSWORD of a user with the role root.",
              maxLength = MAX_CREDENTIAL_LENGTH)
          @For(ETCD)
          String user,
      @Schema(
              description = "etcd only: path of the CA file on every member.",
              maxLength = MAX_PATH_LENGTH)
          @For(ETCD)
          String cacert,
      @Schema(
              description = "etcd only: path of the client certificate on every member.",
              maxLength = MAX_PATH_LENGTH)
          @For(ETCD)
          String cert,
      @Schema(
              description = "etcd only: path of the certificate's key on every member.",
              maxLength = MAX_PATH_LENGTH)
          @For(ETCD)
          String key) {}

  @Schema(name = "QuorumLogin")
  record QuorumLogin(
      @Schema(maxLength = MAX_CREDENTIAL_LENGTH) String user,
      @Schema(maxLength = MAX_CREDENTIAL_LENGTH) String password) {}

  @Api.Sample(
      name = "status",
      value =
          "{\"phase\":\"following\",\"from\":\"zk1:2181,zk2:2181,zk3:2181\",\"zxid\":\"0x500000007\","
              + "\"lagTransactions\":0,\"znodes\":1200,\"sessions\":14,\"digest\":\"equal\","
              + "\"problems\":[]}")
  @Schema(name = "MigrationStatus", description = "The status of a migration.")
  record MigrationStatus(
      @Schema(
              allowableValues = {
                "copying",
                "following",
                "taking-over",
                "done",
                "leaving",
                "abandoned"
              })
          @Nullable String phase,
      @Nullable String from,
      @Schema(example = "0x500000007") @Nullable String zxid,
      @Schema(description = "Number of transactions received but not yet applied.")
          @Nullable Long lagTransactions,
      @Nullable Integer znodes,
      @Nullable Integer sessions,
      @Schema(
              description =
                  "Present only for etcd, whose status has revision, keys and leases in place of"
                      + " zxid, znodes and sessions.",
              allowableValues = "etcd")
          @Nullable String kind,
      @Nullable Long revision,
      @Nullable Integer keys,
      @Nullable Integer leases,
      @Schema(
              description =
                  "etcd only: whether etcd is frozen and verified, so that its members can be"
                      + " stopped.")
          @Nullable Boolean frozen,
      @Schema(description = "etcd only: why the latest cutover was cancelled.")
          @Nullable String cancelled,
      @Schema(
              description = "Result of comparing this cluster's data with the source's digest.",
              allowableValues = {"equal", "unknown", "different"})
          @Nullable String digest,
      @Schema(description = "Problems that block the migration, each with its remedy.")
          @Nullable List<String> problems,
      @Schema(description = "What to check before the cutover. Warnings do not block it.")
          @Nullable List<String> warnings,
      @Schema(description = "The write downtime. Present only after the cutover.", example = "1.8s")
          @Nullable String took) {}

  @Api.Sample(name = "verified", value = "{}")
  @Schema(name = "MigrationEnd")
  record MigrationEnd(
      @Schema(
              description =
                  "Cut over even if the tree cannot be verified because the ensemble is older than"
                      + " ZooKeeper 3.6.")
          boolean unproven,
      @Schema(
              description =
                  "IDs of ZooKeeper servers that have stopped permanently, for cases where Quorate"
                      + " cannot detect it. For etcd, the members' names or hexadecimal IDs as"
                      + " strings.",
              example = "[2,3]",
              implementation = Object[].class)
          JsonNode stopped) {}
}
