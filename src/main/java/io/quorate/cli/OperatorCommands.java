package io.quorate.cli;

import io.quorate.backup.BucketFiles;
import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.config.BucketUrl;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * The cluster administration commands: {@code cluster}, {@code backup}, {@code restore}, {@code
 * migrate} and {@code recover}.
 */
final class OperatorCommands {
  private OperatorCommands() {}

  @Command(
      name = "cluster",
      description = "List the members, transfer leadership or finalize an upgrade.")
  static final class ClusterCommand extends CliCommand {
    @Option(
        names = "--lead",
        paramLabel = "ID",
        description = "Transfer leadership to this member.")
    @Nullable Integer leader;

    @Option(
        names = "--finalize-upgrade",
        description = "Raise the format level. Afterwards, no member can be rolled back.")
    boolean shouldFinalize;

    @Option(
        names = "--wait",
        paramLabel = "DURATION",
        converter = TimeOption.class,
        description =
            "Only wait up to this long until one of the servers is ready. Needs no permission.")
    @Nullable String maxWait;

    private Request request() {
      if (leader == null) {
        return shouldFinalize
            ? Request.of("POST", "/cluster/upgrade")
            : Request.of("GET", "/cluster");
      }
      if (shouldFinalize) {
        throw CliException.failed("--lead and --finalize-upgrade are mutually exclusive");
      }
      return Request.of("POST", "/cluster/leader").json(Map.of("id", leader));
    }

    @Override
    public Integer call() {
      if (maxWait != null) {
        if (leader != null || shouldFinalize) {
          throw CliException.failed("--wait cannot be combined with --lead or --finalize-upgrade");
        }
        ReadinessWait.awaitAny(client(), Duration.ofMillis(TimeOption.millis(maxWait)));
        return Cli.EXIT_OK;
      }
      JsonNode cluster = client().send(request()).json();
      if (shouldFinalize) {
        print(cluster, "the upgrade is finalized at format level " + cluster.path("formatLevel"));
        return Cli.EXIT_OK;
      }
      if (cli.isJson()) {
        printer().json(cluster);
        return Cli.EXIT_OK;
      }
      var rows = new ArrayList<List<String>>();
      for (JsonNode member : cluster.path("members")) {
        rows.add(
            List.of(
                member.path("id").asString(""),
                member.path("role").asString(""),
                member.path("lag").asString(""),
                member.path("health").asString(""),
                addressOf(member.path("addresses"))));
      }
      printer().table(List.of("ID", "ROLE", "LAG", "HEALTH", "HTTP"), rows);
      return Cli.EXIT_OK;
    }

    private static String addressOf(JsonNode addresses) {
      String replication = addresses.path("replication").asString("");
      return addresses
          .path("http")
          .asString(replication.isEmpty() ? "" : replication + " (replication)");
    }
  }

  @Command(
      name = "backup",
      description = {
        "Download a backup and verify it.",
        "With --verify, read an existing backup or a whole archive instead, and print the spans"
            + " that can be restored."
      },
      footer = {
        "Examples:",
        "quorate backup quorate.backup",
        "quorate backup --verify /mnt/archive"
      })
  static final class Backup extends CliCommand {
    private static final int BUFFER_BYTES = 1 << 20;

    @Parameters(
        paramLabel = "FILE",
        description =
            "Backup file to write. An existing file is replaced once the download is verified."
                + " With --verify: a backup file, or an archive directory or bucket.")
    String location = "";

    @Option(
        names = "--verify",
        description = "Verify without a server. Exits with 1 if a file is corrupt or missing.")
    boolean shouldVerify;

    @Mixin KeyFileOption keyFile = new KeyFileOption();

    @Override
    public Integer call() {
      if (shouldVerify) {
        BackupVerification.run(this, location, keyFile.load());
        return Cli.EXIT_OK;
      }
      if (keyFile.file != null) {
        throw CliException.failed("a download needs no key file; omit it, or add --verify");
      }
      Path file = ProcessArguments.path(location);
      var download = new FileDownload(file);
      try {
        CliClient.Response response =
            client().stream(Request.of("GET", "/backup").readTimeout(FileDownload.TIMEOUT));
        BackupSummary summary =
            download.save(
                response,
                printer(),
                part -> {
                  try (InputStream in =
                      new BufferedInputStream(Files.newInputStream(part), BUFFER_BYTES)) {
                    return BackupSummary.verify(in, response, client());
                  }
                });
        summary.print(this, file);
        return Cli.EXIT_OK;
      } catch (IOException e) {
        throw CliException.failed("the backup is incomplete: " + download.describe(e));
      }
    }
  }

  @Command(
      name = "restore",
      description = {
        "Restore znodes, etcd keys or a cluster to an earlier state.",
        "With PATH, --prefix or --all-keys, roll back a subtree or etcd keys in the running"
            + " cluster. The changes are shown for confirmation first.",
        "With --from-backup, the subtree comes from a backup or an archive instead of the"
            + " cluster's history.",
        "With --quorate.data-dir, create the data directory of a new single-member cluster from a"
            + " backup or an etcd snapshot, or from an archive at any point in time."
      },
      footer = {
        "Examples:",
        "quorate restore /app --at 2026-12-01T10:00:00Z",
        "quorate restore /app --from-backup quorate.backup",
        "quorate restore /app --from-backup /mnt/archive --at 0x2a",
        "quorate restore --prefix app/ --revision 42",
        "quorate restore quorate.backup --quorate.data-dir=/var/lib/quorate",
        "quorate restore snapshot.db --quorate.data-dir=/var/lib/quorate",
        "quorate restore /mnt/archive --to 2026-12-01T10:00:00Z \\",
        "  --quorate.data-dir=/var/lib/quorate",
        "quorate restore s3://bucket/archive --quorate.data-dir=/var/lib/quorate"
      })
  static final class Restore extends DataDirectoryCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "PATH|FILE|DIRECTORY|s3://BUCKET/PREFIX",
        description = "Znode path, backup file, etcd snapshot, or archive directory or bucket.")
    String source = "";

    @Option(
        names = "--prefix",
        paramLabel = "PREFIX",
        description = "Restore the etcd keys with this prefix.")
    @Nullable String prefix;

    @Option(names = "--all-keys", description = "Restore all etcd keys.")
    boolean isAllKeys;

    @Option(
        names = "--revision",
        paramLabel = "N",
        description = "Revision to restore etcd keys to.")
    @Nullable Long revision;

    @Option(
        names = "--at",
        paramLabel = "ZXID|TIME",
        description =
            "Zxid or timestamp to restore znodes or etcd keys to, for example 0x2a or"
                + " 2026-12-01T10:00:00Z.")
    @Nullable String at;

    @Option(
        names = "--from-backup",
        paramLabel = "SOURCE",
        description =
            "Restore PATH from this backup file, archive directory or s3://BUCKET/PREFIX. --at"
                + " needs an archive (default: its latest state).")
    @Nullable String backup;

    @Option(
        names = "--changed-in",
        paramLabel = "ZXID|N",
        description =
            "Restore only the znodes that this zxid changed, or the etcd keys that this revision changed.")
    @Nullable String changedIn;

    @Option(names = "--restore-acls", description = "Also restore the ACLs of existing znodes.")
    boolean restoresAcls;

    @Option(
        names = "--keep-acls",
        description = "Leave the ACLs of existing znodes as they are (default).")
    boolean keepsAcls;

    @Mixin InBatchesOption inBatches = new InBatchesOption();

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    @Option(
        names = "--to",
        paramLabel = "ZXID|TIME",
        description = "Zxid or timestamp to restore an archive to (default: the latest state).")
    @Nullable String to;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    boolean yes;

    @Option(names = "--dry-run", description = "Print the changes without applying them.")
    boolean isDryRun;

    @Mixin RevealOption reveal = new RevealOption();

    @Mixin BumpRevisionOption bump = new BumpRevisionOption();

    @Option(
        names = {"--quorate.data-dir", "--data-dir"},
        paramLabel = "DIRECTORY",
        description =
            "Data directory to create from the backup or archive. Must be empty or not exist.")
    @Nullable Path directory;

    @Option(
        names = {"--quorate.id", "--id"},
        defaultValue = "1",
        paramLabel = "ID",
        description = "ID of the new member when restoring a backup or an archive (default: 1).")
    int id;

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      boolean isForKeys = prefix != null || isAllKeys;
      if (backup != null && (directory != null || isForKeys || changedIn != null || to != null)) {
        throw CliException.failed(
            "--from-backup restores the znodes of a subtree, from an archive with --at; omit --quorate.data-dir, --to, --prefix, --all-keys and --changed-in");
      }
      if (directory == null && (bump.revisions != null || to != null)) {
        throw CliException.failed(
            "--to and --bump-revision apply only to a new cluster; add --quorate.data-dir");
      }
      if (directory != null && (changedIn != null || holding.namesLock())) {
        throw CliException.failed(
            "--changed-in and --holding apply only to a running cluster; remove them or --quorate.data-dir");
      }
      if (directory != null && isDryRun) {
        throw CliException.failed(
            "--dry-run applies only to a running cluster; to check a backup, use backup --verify");
      }
      boolean hasZnodeOption = keepsAcls || restoresAcls || widerAccess.isSet() || inBatches.isSet;
      if (hasZnodeOption && (directory != null || isForKeys)) {
        throw CliException.failed(
            "--in-batches, --keep-acls, --restore-acls and --allow-wider-access apply only to the znodes of a running cluster");
      }
      if (keepsAcls && restoresAcls) {
        throw CliException.failed("--keep-acls and --restore-acls are mutually exclusive");
      }
      if (isForKeys) {
        if (!source.isEmpty() || directory != null || prefix != null && isAllKeys) {
          throw CliException.failed(
              "a path, --prefix, --all-keys and a backup are mutually exclusive; run restore once"
                  + " for each");
        }
        var keys = new KeyRestore(this, prefix, changedIn, reveal.secrets());
        if (isDryRun) {
          keys.dryRun(revision, at);
        } else {
          keys.run(revision, at, yes);
        }
        return Cli.EXIT_OK;
      }
      if (revision != null) {
        throw CliException.failed(
            "--revision applies only to etcd keys (--prefix); use --at for znodes");
      }
      if (source.isEmpty()) {
        throw CliException.failed(
            "restore requires a znode path (/ for all), --prefix for etcd keys, or a backup");
      }
      if (backup != null) {
        RemoteZnode.requirePath(source);
        new BackupTransfer(this, source, backup, at, keyFile.load(), widerAccess, inBatches)
            .restore(reveal.secrets(), restoresAcls, yes, isDryRun);
        return Cli.EXIT_OK;
      }
      if ((at == null) == (directory == null)) {
        throw CliException.failed(
            "restore requires either --at or --from-backup for a znode, or --quorate.data-dir for a backup");
      }
      if (directory != null) {
        try {
          printer().line(restoreDataDirectory(directory.toAbsolutePath().normalize()));
          return Cli.EXIT_OK;
        } catch (IOException e) {
          throw CliException.of(e);
        }
      }
      RemoteZnode.requirePath(source);
      var subtree =
          new SubtreeRestore(
              this, source, String.valueOf(at), changedIn, restoresAcls, widerAccess, inBatches);
      if (isDryRun) {
        subtree.dryRun(reveal.secrets());
      } else {
        subtree.run(reveal.secrets(), yes);
      }
      return Cli.EXIT_OK;
    }

    private String restoreDataDirectory(Path dataDir) throws IOException {
      String location = BucketFiles.downloadIfFile(source);
      if (BucketUrl.isBucketUrl(location) || Files.isDirectory(Path.of(location))) {
        return bump.applyTo(offline()).restoreFromArchive(location, to, dataDir, id);
      }
      Path from = Path.of(location);
      if (to != null) {
        throw CliException.failed(
            "--to requires an archive directory, but " + from + " is not a directory");
      }
      return bump.applyTo(offline()).restore(from, dataDir, id);
    }
  }

  @Command(
      name = "migrate",
      description = {
        "Migrate from ZooKeeper or etcd.",
        "With --from, replicate a running ensemble or etcd cluster without stopping it, then cut"
            + " over with --finish. With DIR, convert the files of a stopped ZooKeeper server.",
        "Without arguments, print the migration status."
      },
      footer = {
        "Examples:",
        "quorate migrate --from zk1:2181,zk2:2181,zk3:2181",
        "quorate migrate --kind etcd --from http://a:2379,http://b:2379",
        "quorate migrate --finish",
        "quorate migrate /var/lib/zookeeper --quorate.data-dir=/var/lib/quorate"
      })
  static final class Migrate extends DataDirectoryCommand {
    /** Long, because the cutover waits for an operator to stop the ZooKeeper servers. */
    private static final Duration CUTOVER_TIMEOUT = Duration.ofMinutes(11);

    @Parameters(
        arity = "0..1",
        paramLabel = "DIR",
        description = "dataDir of a stopped ZooKeeper server. It is not modified.")
    @Nullable Path data;

    @Option(
        names = "--from",
        paramLabel = "SERVERS",
        description =
            "Start replicating this ensemble (host:port) or etcd cluster (client URLs),"
                + " comma-separated.")
    @Nullable String from;

    @Option(
        names = "--kind",
        paramLabel = "KIND",
        description = "With --from: zookeeper (default) or etcd.")
    @Nullable String kind;

    @Option(
        names = "--from-user",
        paramLabel = "NAME:PASSWORD",
        defaultValue = "${env:QUORATE_FROM_USER}",
        description = "An etcd user with the role root (or set QUORATE_FROM_USER).")
    @Nullable String fromUser;

    @Option(
        names = "--from-cacert",
        paramLabel = "FILE",
        description = "Path of etcd's CA file on every member.")
    @Nullable String fromCacert;

    @Option(
        names = "--from-cert",
        paramLabel = "FILE",
        description = "Path of a client certificate for etcd on every member.")
    @Nullable String fromCert;

    @Option(
        names = "--from-key",
        paramLabel = "FILE",
        description = "Path of that certificate's key on every member.")
    @Nullable String fromKey;

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    @Option(
        names = "--release",
        description =
            "With --abandon: serve etcd clients again. No client may know the addresses of both"
                + " clusters.")
    boolean shouldRelease;

    @Option(
        names = "--quorum",
        paramLabel = "SERVERS",
        description =
            "Quorum addresses of the ensemble, for example host:2888, if it does not report them.")
    @Nullable String quorum;

    @Option(
        names = "--finish",
        description =
            "Cut over: print which servers to stop, and wait for the cutover to" + " complete.")
    boolean shouldFinish;

    @Option(
        names = "--stopped",
        split = ",",
        paramLabel = "IDS",
        description =
            "With --finish: declare these servers permanently stopped, if the cluster cannot detect"
                + " it.")
    List<String> stopped = List.of();

    @Option(
        names = "--abandon",
        description =
            "Abort the migration and delete the replicated data. After an export that froze the"
                + " cluster, make it writable again.")
    boolean shouldAbandon;

    @Option(
        names = "--log-dir",
        paramLabel = "DIR",
        description = "dataLogDir of the stopped server, if it has one.")
    @Nullable Path logs;

    @Option(
        names = {"--quorate.data-dir", "--data-dir"},
        paramLabel = "DIRECTORY",
        description = "With DIR: the data directory to create. Must be empty or not exist.")
    @Nullable Path directory;

    @Option(
        names = {"--quorate.id", "--id"},
        defaultValue = "1",
        paramLabel = "ID",
        description = "With DIR: ID of the new member (default: 1).")
    int id;

    @Override
    public Integer call() {
      long actionCount =
          Stream.of(data != null, from != null, shouldFinish, shouldAbandon)
              .filter(isGiven -> isGiven)
              .count();
      if (actionCount > 1) {
        throw CliException.failed(
            "DIR, --from, --finish and --abandon are mutually exclusive; run migrate once for each");
      }
      if (widerAccess.isSet() && (from == null || !"etcd".equals(kind))) {
        throw CliException.failed("--allow-wider-access requires --kind etcd and --from");
      }
      if (data == null && directory != null) {
        throw CliException.failed("--quorate.data-dir requires DIR, the dataDir of ZooKeeper");
      }
      if (data == null) {
        return migrateLive();
      }
      if (directory == null) {
        throw CliException.failed(
            "migrating from a ZooKeeper data directory requires --quorate.data-dir");
      }
      try {
        printer().line(offline().migrate(data, logs, directory.toAbsolutePath().normalize(), id));
        return Cli.EXIT_OK;
      } catch (IOException e) {
        throw CliException.of(e);
      }
    }

    private int migrateLive() {
      if (shouldRelease && !shouldAbandon) {
        throw CliException.failed("--release requires --abandon");
      }
      if (from != null) {
        var source = new HashMap<String, @Nullable String>();
        source.put("kind", kind);
        source.put("from", from);
        source.put("quorum", quorum);
        source.put("user", "etcd".equals(kind) ? fromUser : null);
        source.put("cacert", fromCacert);
        source.put("cert", fromCert);
        source.put("key", fromKey);
        source.values().removeIf(Objects::isNull);
        String target = widerAccess.ifSet("/migration");
        client().send(Request.of("POST", target).json(source).readTimeout(CUTOVER_TIMEOUT));
      } else if (shouldAbandon) {
        return abandon();
      } else if (shouldFinish) {
        finish();
        return Cli.EXIT_OK;
      }
      show(status());
      return Cli.EXIT_OK;
    }

    private int abandon() {
      Request request =
          Request.of("DELETE", shouldRelease ? "/migration?release=true" : "/migration");
      CliClient.Response response = client().send(request.readTimeout(CUTOVER_TIMEOUT));
      if (response.status() == 202) {
        show(response.json());
        throw new CliException(
            CliException.EXIT_OUTCOME_UNKNOWN, "etcd is not unfrozen yet; the leader keeps trying");
      }
      if (statusResponse().status() == 200
          && status().path("phase").asString("").equals("abandoned")) {
        warn(
            "etcd clients stay locked out of this cluster; once none knows its addresses, run"
                + " \"quorate migrate --abandon --release\"");
      }
      return Cli.EXIT_OK;
    }

    private CliClient.Response statusResponse() {
      return client().sendUnchecked(Request.of("GET", "/migration?optional=true"));
    }

    private JsonNode status() {
      CliClient.Response response = statusResponse();
      if (response.status() == 204) {
        throw CliException.failed("no migration is in progress; start one with --from SERVERS");
      }
      return response.requireSuccess().json();
    }

    private void show(JsonNode status) {
      boolean isEtcd = status.has("revision");
      String text =
          "%s %s, %s %s behind, %s %s, digest %s"
              .formatted(
                  status.path("phase").asString(""),
                  status.path("from").asString(""),
                  status.path("lagTransactions").asString(""),
                  isEtcd ? "revisions" : "transactions",
                  status.path(isEtcd ? "keys" : "znodes").asString(""),
                  isEtcd ? "keys" : "znodes",
                  status.path("digest").asString(""));
      var problems = new StringBuilder();
      status
          .path("problems")
          .forEach(problem -> problems.append("\n! ").append(problem.asString()));
      print(status, text + problems);
      printWarnings(status);
    }

    private void printWarnings(JsonNode status) {
      status.path("warnings").forEach(warning -> warn(warning.asString()));
    }

    /** Never fails, because the cutover request outlasts its token and decides the result. */
    private String nextStep() {
      try {
        // The takeover may enable etcd's authentication, which then rejects this request.
        CliClient.Response status = statusResponse();
        return status.status() == 200 ? status.json().path("problems").path(0).asString("") : "";
      } catch (CliException e) {
        return "still waiting for the cutover; its status request failed: " + e.getMessage();
      }
    }

    /**
     * Requests the cutover on another thread, because the response arrives only after all ZooKeeper
     * servers have stopped. Meanwhile polls the status and prints the next step.
     */
    private void finish() {
      // ZooKeeper's server IDs are numbers; etcd's members have names.
      List<Object> servers =
          stopped.stream()
              .<Object>map(id -> id.matches("0|[1-9]\\d{0,17}") ? Long.valueOf(id) : id)
              .toList();
      Map<String, Object> body = stopped.isEmpty() ? Map.of() : Map.of("stopped", servers);
      CliClient.Response before = statusResponse();
      if (before.status() == 200) {
        printWarnings(before.json());
      }
      var cutover =
          CompletableFuture.supplyAsync(
              () ->
                  newClient()
                      .send(
                          Request.of("POST", "/migration/finish")
                              .json(body)
                              .readTimeout(CUTOVER_TIMEOUT))
                      .json());
      String lastPrinted = "";
      while (true) {
        try {
          JsonNode result = cutover.get(100, TimeUnit.MILLISECONDS);
          if (!result.has("took")) {
            throw new CliException(
                CliException.EXIT_OUTCOME_UNKNOWN,
                (result.has("revision") ? "etcd members" : "ZooKeeper servers")
                    + " are still running and the cutover is still in progress; run"
                    + " \"quorate migrate --finish\" to keep waiting");
          }
          print(result, "cutover completed in " + result.path("took").asString(""));
          return;
        } catch (TimeoutException e) {
          String next = nextStep();
          if (!next.isEmpty() && !next.equals(lastPrinted)) {
            warn(next);
            lastPrinted = next;
          }
        } catch (ExecutionException e) {
          throw e.getCause() instanceof CliException failure
              ? failure
              : new IllegalStateException(e);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw CliException.failed("interrupted; the cutover continues in the cluster");
        }
      }
    }
  }

  @Command(
      name = "recover",
      description = {
        "Recover from the permanent loss of a majority.",
        "Creates a new single-member cluster from the data of one member. First prints what the"
            + " member holds and what may be missing, and prompts for confirmation."
      })
  static final class Recover extends DataDirectoryCommand {
    @Option(
        names = {"--quorate.data-dir", "--data-dir"},
        required = true,
        paramLabel = "DIRECTORY",
        description = "Data directory of the surviving member, which must be stopped.")
    Path directory;

    @Option(names = "--yes", description = "Skip the confirmation prompt.")
    boolean yes;

    @Mixin BumpRevisionOption bump = new BumpRevisionOption();

    @Override
    public Integer call() {
      try {
        printer()
            .line(
                bump.applyTo(offline())
                    .recover(
                        directory.toAbsolutePath().normalize(),
                        summary -> {
                          printer().line(summary);
                          confirm("Create a new single-member cluster from this data?", yes);
                          return true;
                        }));
        return Cli.EXIT_OK;
      } catch (IOException e) {
        throw CliException.of(e);
      }
    }
  }
}
