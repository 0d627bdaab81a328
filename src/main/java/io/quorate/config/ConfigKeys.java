package io.quorate.config;

import static io.quorate.config.ValueFormats.choice;
import static io.quorate.config.ValueFormats.directory;
import static io.quorate.config.ValueFormats.duration;
import static io.quorate.config.ValueFormats.file;
import static io.quorate.config.ValueFormats.flag;
import static io.quorate.config.ValueFormats.localAddress;
import static io.quorate.config.ValueFormats.localSocketAddress;
import static io.quorate.config.ValueFormats.number;
import static io.quorate.config.ValueFormats.retention;
import static io.quorate.config.ValueFormats.size;
import static io.quorate.config.ValueFormats.text;

import io.quorate.config.AuthConfiguration.Operator;
import io.quorate.config.ClusterConfiguration.Finalization;
import io.quorate.config.ClusterConfiguration.FollowFrom;
import io.quorate.config.HttpConfiguration.DefaultAcl;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * All configuration keys, each with its name, default, format and description. The table in
 * docs/operating/configuration.md is generated from this class.
 */
public final class ConfigKeys {
  private static final List<ConfigKey<?>> TABLE = new ArrayList<>();

  static final ConfigKey<Integer> ID =
      define("quorate.id", "1", number(1, 254), "ID of this member, unique within the cluster");

  static final ConfigKey<InetAddress> LISTEN =
      define(
          "quorate.listen",
          "127.0.0.1",
          localAddress(),
          "Bind address of the HTTP, ZooKeeper, etcd and DNS ports. `server.address` overrides it"
              + " for HTTP only. `management.server.port` binds to the HTTP address unless"
              + " `management.server.address` is set");

  static final ConfigKey<Optional<String>> ADVERTISE =
      define(
          "quorate.advertise",
          "",
          AdvertiseConfiguration.HOST_FORMAT.orEmpty(),
          "Host at which clients reach this member, in `/cluster` and in etcd's member list. Empty:"
              + " its host in `quorate.members`, or the bind address if that host leads elsewhere");

  static final ConfigKey<Path> DATA_DIR =
      define(
          "quorate.data-dir",
          "./data",
          directory(),
          "Directory for all persistent state. It is locked, so a second process cannot use it");

  static final ConfigKey<List<MemberAddress>> MEMBERS =
      define(
          "quorate.members",
          "",
          MemberAddress.LIST_FORMAT,
          "Voting members of the initial cluster. Empty: a single-member cluster with no"
              + " replication port");

  static final ConfigKey<Boolean> BOOTSTRAP =
      define(
          "quorate.bootstrap",
          "true",
          flag(),
          "Whether voters that all have no data form a new, empty cluster. The voter with the"
              + " lowest ID decides. Set `false` on all members once the cluster has formed");

  static final ConfigKey<List<MemberAddress>> OBSERVERS =
      define(
          "quorate.observers",
          "",
          MemberAddress.LIST_FORMAT,
          "Non-voting members (observers), in any number. See [multiple data"
              + " centres](data-centres.md)");

  static final ConfigKey<Optional<InetSocketAddress>> MEMBERS_LISTEN =
      define(
          "quorate.members-listen",
          "",
          localSocketAddress().orEmpty(),
          "Bind address of the replication port, if it differs from the advertised address, for"
              + " example behind port mapping or a proxy. Empty: this member's address in"
              + " `quorate.members`");

  static final ConfigKey<Optional<String>> ZONE =
      define(
          "quorate.zone",
          "",
          ClusterConfiguration.ZONE_FORMAT.orEmpty(),
          "Data centre or other failure domain of this member, such as `eu-west`");

  static final ConfigKey<List<String>> LEADER_ZONES =
      define(
          "quorate.leader-zones",
          "",
          ClusterConfiguration.ZONES_FORMAT,
          "Preferred zones for the leader, comma-separated. Must be the same on all members. Empty:"
              + " no preference");

  static final ConfigKey<FollowFrom> FOLLOW_FROM =
      define(
          "quorate.follow-from",
          "zone",
          choice(FollowFrom.class),
          "Where an observer replicates the log from. `zone`: a member in its own zone, if there is"
              + " one. `leader`: the leader");

  static final ConfigKey<Finalization> UPGRADE_FINALIZE =
      define(
          "quorate.upgrade.finalize",
          "auto",
          choice(Finalization.class),
          "When an upgrade becomes irreversible. `auto`: once all members run the new version."
              + " `manual`, on any voter: at `quorate cluster --finalize-upgrade`");

  static final ConfigKey<Optional<String>> MEMBERS_SECRET =
      define(
          "quorate.members-secret",
          "",
          text("a string, such as the output of `openssl rand -base64 32`").orEmpty(),
          "Shared secret with which members authenticate each other. A cluster that spans several"
              + " hosts requires either this or the `tls` keys");

  static final ConfigKey<Duration> TICK_TIME =
      define(
          "quorate.tick-time",
          "2s",
          duration("100ms", "1m"),
          "Length of a tick, like ZooKeeper's `tickTime`. Session timeouts are clamped to between 2"
              + " and 20 ticks");

  static final ConfigKey<Optional<Duration>> ELECTION_TIMEOUT =
      define(
          "quorate.election-timeout",
          "",
          duration("100ms", "1m").orEmpty(),
          "Maximum time without a message from the leader before a leader election starts. Empty:"
              + " 1s or 1 tick, whichever is shorter");

  static final ConfigKey<Duration> REQUEST_TIMEOUT =
      define(
          "quorate.request-timeout",
          "5s",
          duration("100ms", "10m"),
          "Maximum time that a request waits for a majority");

  static final ConfigKey<Duration> MAX_HTTP_SESSION =
      define(
          "quorate.max-http-session",
          "1h",
          duration("1s", "1d"),
          "Maximum timeout of a session created over HTTP");

  static final ConfigKey<Duration> MAX_EXPIRY_DELAY =
      define(
          "quorate.max-expiry-delay",
          "120s",
          duration("0ms", "1h"),
          "Maximum time by which an [overloaded or starting member](../guarantees.md#sessions-and-leases)"
              + " delays the expiry of a session or lease. `0`: no delay");

  static final ConfigKey<Duration> CONTAINER_DELAY =
      define(
          "quorate.container-delay",
          "60s",
          duration("0ms", "1d"),
          "Time after which a container znode without children is deleted");

  static final ConfigKey<Long> MAX_DATA_SIZE =
      define(
          "quorate.max-data-size",
          "1MB",
          size("1KB", "64MB"),
          "Maximum data size of a znode. An existing cluster takes only a raise: see"
              + " [cluster-wide settings](#cluster-wide-settings)");

  static final ConfigKey<RetentionLimit> HISTORY_RETENTION =
      define(
          "quorate.history.retention",
          "100000 events, 64MB",
          retention(
              "events?",
              0,
              size("0B", "1TB"),
              "a count and a size, such as \"100000 events, 64MB\""),
          "Retention of the change history, which limits how far back a watch can resume and a"
              + " historical read can go."
              + " An existing cluster takes only a raise: see [cluster-wide settings](#cluster-wide-settings)");

  static final ConfigKey<Duration> QUERY_TIMEOUT =
      define(
          "quorate.query.timeout",
          "10s",
          duration("10ms", "10m"),
          "Maximum time that a SQL query (`/query`) runs, including its waits for other work");

  static final ConfigKey<Integer> QUERY_ROWS =
      define(
          "quorate.query.rows",
          "100000",
          number(1, 10_000_000),
          "Maximum number of rows in a SQL query result (`/query`)");

  static final ConfigKey<String> SERVICES_PATH =
      define(
          "quorate.services.path",
          "/services",
          ValueFormats.matching(
              Pattern.compile("(/(?!\\.{1,2}(/|$))[!-~&&[^/]]+)+"),
              "a znode path",
              "an ASCII znode path below the root, such as /services"),
          "Parent znode of all [services](../using/services.md). Use the same value on every member");

  static final ConfigKey<ServicesConfiguration.Format> SERVICES_FORMAT =
      define(
          "quorate.services.format",
          "spring",
          choice(ServicesConfiguration.Format.class),
          "JSON that `PUT /services` stores. `spring`: with the payload of Spring Cloud ZooKeeper."
              + " `curator`: without a payload, for Curator applications that lack Spring's class");

  static final ConfigKey<Integer> DNS_PORT =
      define(
          "quorate.dns.port",
          "-1",
          number(-1, 65_535),
          "UDP and TCP port for [DNS lookups](../using/service-dns.md) of services, such as 8600."
              + " It has no TLS or authentication. `0`: any free port. `-1`: disabled");

  static final ConfigKey<String> DNS_DOMAIN =
      define(
          "quorate.dns.domain",
          "quorate",
          ValueFormats.matching(
              Pattern.compile("(?=.{1,128}$)[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?"),
              "a domain name",
              "a domain name of at most 128 characters, such as quorate.internal"),
          "DNS zone in which a service is `NAME.service.DOMAIN`");

  static final ConfigKey<Duration> DNS_TTL =
      define(
          "quorate.dns.ttl",
          "1s",
          duration("0s", "1h"),
          "TTL of DNS records and negative responses, in whole seconds. A drained instance may get"
              + " traffic for this long");

  static final ConfigKey<Optional<String>> DNS_WEIGHT_KEY =
      define(
          "quorate.dns.weight-key",
          "",
          text("a metadata name").orEmpty(),
          "Metadata entry that holds an instance's [SRV weight](../using/service-dns.md#weights)."
              + " Empty: all instances have weight 1");

  static final ConfigKey<Optional<String>> SUPER_DIGEST =
      define(
          "quorate.super-digest",
          "",
          text("`user:base64(sha1(user:password))`").orEmpty(),
          "User name and password hash of a superuser, who has all permissions. See [how to"
              + " generate it](security.md#digest-authentication)");

  static final ConfigKey<List<Operator>> OPERATORS =
      define(
          "quorate.operators",
          "",
          AuthConfiguration.OPERATORS_FORMAT,
          "Identities with all permissions (superusers)");

  static final ConfigKey<Boolean> CLOSED =
      define(
          "quorate.closed",
          "false",
          flag(),
          "Whether access that no policy or etcd role grants is denied to all but operators. See"
              + " [closed clusters](security.md#closed-clusters)");

  static final ConfigKey<String> DIGEST_ALGORITHM =
      define(
          "quorate.digest-algorithm",
          "SHA-1",
          AuthConfiguration.DIGEST_ALGORITHM_FORMAT,
          "Password hash algorithm of the `digest` scheme. Must be the same on all members. When"
              + " migrating from ZooKeeper, use the value of its"
              + " `DigestAuthenticationProvider.digestAlg`, such as `SHA-256`");

  static final ConfigKey<DefaultAcl> DEFAULT_ACL =
      define(
          "quorate.default-acl",
          "open",
          choice(DefaultAcl.class),
          "Default ACL of znodes, counters and queues created over HTTP. `open`: the ACL of the"
              + " folder if that restricts reading, else all permissions for everyone."
              + " `creator`: all permissions for the identities of the client, if it is"
              + " authenticated");

  static final ConfigKey<AuditLevel> AUDIT =
      define(
          "quorate.audit",
          "refused",
          choice(AuditLevel.class),
          "Requests that the audit log records. `refused`: denied requests. `writes`: those and all"
              + " writes. `all`: reads as well");

  static final ConfigKey<RetentionLimit> AUDIT_KEEP =
      define(
          "quorate.audit-keep",
          "90 days, 1GB",
          retention(
              "d(?:ays?)?",
              1,
              size("64MB", "1024TB"),
              "a number of days and a size, such as \"90 days, 1GB\""),
          "Retention of the audit log. Files beyond this age or total size are deleted");

  static final ConfigKey<Optional<URI>> TRACING_ENDPOINT =
      define(
          "quorate.tracing.endpoint",
          "",
          TracingConfiguration.ENDPOINT_FORMAT.orEmpty(),
          "OTLP/HTTP endpoint for OpenTelemetry traces, such as `http://collector:4318`. See"
              + " [monitoring](monitoring.md). Empty: tracing is disabled");

  static final ConfigKey<Integer> TRACING_SAMPLE_PERCENT =
      define(
          "quorate.tracing.sample-percent",
          "1",
          number(0, 100),
          "Sampling percentage for requests without a `traceparent` header. Requests with one"
              + " follow the caller's sampling decision");

  static final ConfigKey<Map<String, String>> TRACING_HEADERS =
      define(
          "quorate.tracing.headers",
          "",
          TracingConfiguration.HEADERS_FORMAT,
          "HTTP headers sent with each trace export, such as `Authorization=Bearer abc`");

  static final ConfigKey<Optional<Integer>> LIMITS_REQUESTS_PER_SECOND =
      define(
          "quorate.limits.requests-per-second",
          "",
          number(1, 1_000_000_000).orEmpty(),
          "Rate limit per client, in requests per second. Empty: no limit");

  static final ConfigKey<Optional<Long>> LIMITS_BYTES_PER_SECOND =
      define(
          "quorate.limits.bytes-per-second",
          "",
          size("1KB", "1024TB").orEmpty(),
          "Bandwidth limit per client, in bytes sent and received per second. Empty: no limit");

  static final ConfigKey<Optional<Integer>> LIMITS_CONNECTIONS =
      define(
          "quorate.limits.connections",
          "",
          number(1, 1_000_000_000).orEmpty(),
          "Maximum connections per client, counted separately for each of the 3 protocols."
              + ""
              + " Empty: only the [built-in limits](limits.md#connections) apply");

  static final ConfigKey<List<String>> ALLOWED_ORIGINS =
      define(
          "quorate.allowed-origins",
          "",
          HttpConfiguration.ORIGINS_FORMAT,
          "Browser origins that may send writes and open WebSockets, in addition to the member's"
              + " own origin");

  static final ConfigKey<List<String>> CORS_ORIGINS =
      define(
          "quorate.cors-origins",
          "",
          HttpConfiguration.ORIGINS_FORMAT,
          "Browser origins that may read responses (CORS). To write, an origin must also be in"
              + " `quorate.allowed-origins`");

  static final ConfigKey<List<String>> ALLOWED_HOSTS =
      define(
          "quorate.allowed-hosts",
          "",
          HttpConfiguration.HOSTS_FORMAT,
          "Host names accepted in the `Host` header. IP addresses, `localhost`, this machine's host"
              + " name, and the names in `quorate.members`, `quorate.advertise` and this member's"
              + " certificate are always accepted");

  static final ConfigKey<Boolean> HTTP_CALLS =
      define(
          "quorate.http.calls",
          "true",
          flag(),
          "Whether the WebSocket [`/calls`](../using/calls.md) is served. Set `false` behind a proxy"
              + " that filters or authenticates requests by path, because it cannot see the calls");

  static final ConfigKey<Duration> WARM_UP =
      define(
          "quorate.warm-up",
          "10s",
          duration("0ms", "30s"),
          "Maximum duration of the [warm-up](upgrading.md#warm-up) before readiness; `0ms` disables it");

  static final ConfigKey<Optional<String>> LOGIN_CLIENT_ID =
      define(
          "quorate.login.client-id",
          "",
          text("a client ID").orEmpty(),
          "Public OpenID Connect client with which the console, Swagger UI and `quorate login`"
              + " sign in. Requires `spring.security.oauth2.resourceserver.jwt.issuer-uri`");

  static final ConfigKey<List<String>> LOGIN_SCOPES =
      define(
          "quorate.login.scopes",
          "openid,profile,offline_access",
          ValueFormats.list(
              Pattern.compile("[!-~]+"), "`openid,groups,…`", "a comma-separated list of scopes"),
          "OAuth scopes that a sign-in requests");

  static final ConfigKey<List<String>> LOGIN_PROVIDER_ORIGINS =
      define(
          "quorate.login.provider-origins",
          "",
          HttpConfiguration.ORIGINS_FORMAT,
          "Origins of the provider's token and revocation endpoints, if they differ from the"
              + " issuer's. The console's content security policy blocks any other");

  static final ConfigKey<Optional<Integer>> ZOOKEEPER_PORT =
      define(
          "quorate.zookeeper.port",
          "",
          number(-1, 65_535).orEmpty(),
          "Plaintext ZooKeeper client port. `0`: any free port. `-1`: disabled. Empty: 2181, but"
              + " disabled with TLS unless `quorate.tls.http-port` is set");

  static final ConfigKey<Optional<Integer>> ZOOKEEPER_SECURE_PORT =
      define(
          "quorate.zookeeper.secure-port",
          "",
          number(-1, 65_535).orEmpty(),
          "ZooKeeper client port with TLS. Empty: 2281 if TLS is configured, otherwise disabled");

  static final ConfigKey<Set<String>> ZOOKEEPER_FOUR_LETTER_WORDS =
      define(
          "quorate.zookeeper.four-letter-words",
          "srvr,ruok,mntr,isro,stat,conf,envi",
          ZooKeeperConfiguration.FOUR_LETTER_WORDS_FORMAT,
          "Enabled four-letter-word commands");

  static final ConfigKey<Integer> ZOOKEEPER_MAX_CONNECTIONS_PER_ADDRESS =
      define(
          "quorate.zookeeper.max-connections-per-address",
          "60",
          number(0, 1_000_000),
          "Maximum ZooKeeper connections per client address. `0`: no limit");

  static final ConfigKey<Integer> ZOOKEEPER_MAX_CONNECTIONS =
      define(
          "quorate.zookeeper.max-connections",
          "10000",
          number(1, 10_000_000),
          "Maximum connections to both ZooKeeper ports together. The process's file descriptor"
              + " limit may lower it");

  static final ConfigKey<Duration> ZOOKEEPER_HANDSHAKE_TIMEOUT =
      define(
          "quorate.zookeeper.handshake-timeout",
          "10s",
          duration("100ms", "10m"),
          "Time after which a connection that has not sent its session handshake is closed");

  static final ConfigKey<Boolean> ZOOKEEPER_ENFORCE_QUOTA =
      define(
          "quorate.zookeeper.enforce-quota",
          "false",
          flag(),
          "Whether writes that exceed a quota under `/zookeeper/quota` are rejected. If `false`,"
              + " usage is only tracked");

  static final ConfigKey<Optional<Integer>> ETCD_PORT =
      define(
          "quorate.etcd.port",
          "",
          number(-1, 65_535).orEmpty(),
          "etcd v3 client port, for gRPC and the JSON gateway. Uses TLS if the `tls` keys are set."
              + " `0`: any free port. `-1`: disabled. Empty: 2379, or disabled if that port is in"
              + " use");

  static final ConfigKey<List<String>> ETCD_ADVERTISE_URLS =
      define(
          "quorate.etcd.advertise-urls",
          "",
          AdvertiseConfiguration.URLS_FORMAT,
          "Client URLs of this member in etcd's member list, for example behind port mapping."
              + " Empty: the host of `quorate.advertise` with `quorate.etcd.port`");

  static final ConfigKey<RetentionLimit> ETCD_RETENTION =
      define(
          "quorate.etcd.retention",
          "100000 revisions, 64MB",
          retention(
              "revisions?",
              0,
              size("0B", "1TB"),
              "a count and a size, such as \"100000 revisions, 64MB\""),
          "Auto-compaction limit: the old revisions of etcd keys that are retained if no client"
              + " calls `compact`. If not set, revisions are also retained for 10 minutes while the"
              + " heap allows");

  static final ConfigKey<SnapshotFormat> ETCD_SNAPSHOT_FORMAT =
      define(
          "quorate.etcd.snapshot-format",
          "quorate",
          choice(SnapshotFormat.class),
          "File that `etcdctl snapshot save` receives. `quorate`: a backup of the whole state."
              + " `etcd`: a snapshot that `etcdutl` reads, unencrypted and without znodes");

  static final ConfigKey<Duration> ETCD_PROGRESS_INTERVAL =
      define(
          "quorate.etcd.progress-interval",
          "10m",
          duration("100ms", "1d"),
          "Interval between progress notifications to idle etcd watches that request them, like"
              + " etcd's `--watch-progress-notify-interval`");

  static final ConfigKey<Optional<InetSocketAddress>> ETCD_METRICS_PORT =
      define(
          "quorate.etcd.metrics-port",
          "",
          EtcdConfiguration.METRICS_PORT_FORMAT.orEmpty(),
          "Plaintext port without authentication for `/metrics`, `/health`, `/livez` and `/readyz`,"
              + " like etcd's `--listen-metrics-urls`. A port alone binds to `quorate.listen`."
              + " Empty: disabled");

  static final ConfigKey<Path> TLS_CERTIFICATES =
      define(
          "quorate.tls.certificates",
          "",
          TlsFiles.FORMAT,
          "This member's certificate chain. Must be set together with `quorate.tls.key` and"
              + " `quorate.tls.trusted`");

  static final ConfigKey<Path> TLS_KEY =
      define(
          "quorate.tls.key",
          "",
          TlsFiles.FORMAT,
          "This member's private key, unencrypted, in PKCS#8, PKCS#1 or SEC 1 format");

  static final ConfigKey<Path> TLS_TRUSTED =
      define(
          "quorate.tls.trusted",
          "",
          TlsFiles.FORMAT,
          "Trusted CA certificates for verifying members and clients");

  static final ConfigKey<Optional<Path>> TLS_CRL =
      define(
          "quorate.tls.crl",
          "",
          ValueFormats.readableFile("a PEM or DER file", "a readable PEM or DER file").orEmpty(),
          "[Certificate revocation lists](security.md#certificate-revocation) (CRLs) for all ports."
              + " Empty: no certificate is revoked");

  static final ConfigKey<Boolean> TLS_REQUIRED =
      define(
          "quorate.tls.required",
          "true",
          flag(),
          "Whether members must authenticate to each other. `false` admits members without a secret"
              + " or certificates, for a rolling restart that adds them to a running cluster");

  static final ConfigKey<ClientAuthMode> TLS_CLIENTS =
      define(
          "quorate.tls.clients",
          "want",
          choice(ClientAuthMode.class),
          "Client certificate authentication (mutual TLS) on HTTPS, the etcd port and the ZooKeeper"
              + " TLS port. `want`: optional. `need`: required");

  static final ConfigKey<Optional<Integer>> TLS_HTTP_PORT =
      define(
          "quorate.tls.http-port",
          "",
          number(-1, 65_535).orEmpty(),
          "Additional plaintext HTTP port, for use while clients migrate to TLS. It also keeps"
              + " `quorate.zookeeper.port` open. Empty: disabled");

  static final ConfigKey<Optional<Path>> SASL_USERS =
      define(
          "quorate.sasl.users",
          "",
          file().orEmpty(),
          "File of `name:password` lines for SASL DIGEST-MD5 authentication. It must be readable"
              + " only by its owner. If root owns it, as in a Kubernetes Secret, it may also be"
              + " group-readable");

  static final ConfigKey<Path> SASL_KEYTAB =
      define("quorate.sasl.keytab", "", file(), "Kerberos keytab of this member");

  static final ConfigKey<String> SASL_PRINCIPAL =
      define(
          "quorate.sasl.principal",
          "",
          text("`zookeeper/host.example@EXAMPLE.COM`"),
          "Kerberos service principal of this member. The part before the slash is the service name"
              + " that clients request");

  static final ConfigKey<Boolean> SASL_REMOVE_HOST =
      define(
          "quorate.sasl.remove-host",
          "false",
          flag(),
          "Whether to strip the host from Kerberos client principals, giving"
              + " `sasl:worker@EXAMPLE.COM`. Equivalent to ZooKeeper's"
              + " `kerberos.removeHostFromPrincipal`");

  static final ConfigKey<Boolean> SASL_REMOVE_REALM =
      define(
          "quorate.sasl.remove-realm",
          "false",
          flag(),
          "Whether to strip the realm from Kerberos client principals, giving"
              + " `sasl:worker/host.example`. Equivalent to ZooKeeper's"
              + " `kerberos.removeRealmFromPrincipal`");

  static final ConfigKey<Long> LOG_SEGMENT_SIZE =
      define(
          "quorate.log.segment-size",
          "8MB",
          size("64KB", "1GB"),
          "Size of a write-ahead log (WAL) segment file");

  static final ConfigKey<Long> LOG_CHECKPOINT_AFTER =
      define(
          "quorate.log.checkpoint-after",
          "128MB",
          size("64KB", "4GB"),
          "Amount of write-ahead log that triggers a checkpoint. A checkpoint is also triggered"
              + " after 200,000 entries");

  static final ConfigKey<Duration> LOG_STALL_TIMEOUT =
      define(
          "quorate.log.stall-timeout",
          "10s",
          duration("1s", "1h"),
          "Time for which a member may be unable to sync or apply the log before it is"
              + " [stalled](recovery.md#stalled-member)");

  static final ConfigKey<Optional<Path>> ENCRYPTION_KEY_FILE =
      define(
          "quorate.encryption.key-file",
          "",
          file().orEmpty(),
          "Key file for [encryption at rest](encryption.md), created by `quorate encryption-key`."
              + " It is reloaded when it changes. Empty: files are written in plain text");

  static final ConfigKey<Boolean> ENCRYPTION_DECRYPT =
      define(
          "quorate.encryption.decrypt",
          "false",
          flag(),
          "Switches encryption at rest off: the key file is used only for reading, and all files"
              + " are rewritten in plain text");

  static final ConfigKey<String> ARCHIVE_DIRECTORY =
      define(
          "quorate.archive.directory",
          "",
          ArchiveConfiguration.LOCATION_FORMAT,
          "Location of the continuous backup archive, which holds periodic backups and all changes"
              + " between them. Use another disk, typically a mounted volume. It must exist, and"
              + " several members may share it. See also [archives in an object"
              + " store](recovery.md#in-an-object-store). Empty: archiving is disabled");

  static final ConfigKey<Duration> ARCHIVE_EVERY =
      define(
          "quorate.archive.every",
          "1h",
          duration("1m", "1d"),
          "Interval between backups in the archive");

  static final ConfigKey<Duration> ARCHIVE_KEEP =
      define(
          "quorate.archive.keep",
          "30d",
          duration("1h", "3660d"),
          "Retention of the archive: the window for point-in-time recovery");

  private static final List<ConfigKey<?>> ALL = List.copyOf(TABLE);
  private static final List<String> NAMES = ALL.stream().<String>map(ConfigKey::name).toList();

  private ConfigKeys() {}

  public static List<ConfigKey<?>> all() {
    return ALL;
  }

  public static List<String> names() {
    return NAMES;
  }

  private static <T> ConfigKey<T> define(
      String name, String defaultValue, ValueFormat<T> format, String description) {
    var key = new ConfigKey<>(name, defaultValue, format, description);
    TABLE.add(key);
    return key;
  }
}
