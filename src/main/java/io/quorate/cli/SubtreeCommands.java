package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.SubtreeReader;
import io.quorate.cli.subtree.SubtreeRecords;
import io.quorate.cli.subtree.TransactionBuilder;
import io.quorate.storage.files.OwnerOnlyFiles;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * The subtree commands: {@code copy}, {@code move}, {@code export} and {@code import}. All of them
 * skip ephemeral znodes.
 */
final class SubtreeCommands {
  private SubtreeCommands() {}

  /** Base class of {@code copy} and {@code move}. */
  abstract static class Transfer extends CliCommand {
    @Parameters(index = "0", paramLabel = "FROM", description = "Root of the source subtree.")
    String source;

    @Parameters(
        index = "1",
        paramLabel = "TO",
        description = "Destination path, which must not exist. Missing parents are created.")
    String target;

    @Option(
        names = "--dry-run",
        description = "Print the number of znodes and bytes without changing anything.")
    boolean isDryRun;

    @Option(names = "--yes", description = "Has no effect, because there is no prompt.")
    boolean yes;

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    String withRemedy(String error) {
      return error.endsWith("(NODEEXISTS)")
          ? error
              + "; if apply --setup has only just created %s, delete it: its policies and rules stay"
                  .formatted(target)
          : super.withRemedy(error);
    }

    /**
     * @param transfer gets the normalized paths, and returns the response of {@code POST /copy}
     */
    int transfer(String verb, BiFunction<String, String, JsonNode> transfer) {
      String from = RemoteZnode.requirePath(source);
      EtcdKeySupport.warnIfKeysSkipped(this, from, verb, "copy them with an etcd client");
      JsonNode result = transfer.apply(from, RemoteZnode.requirePath(target));
      String summary =
          "%d znodes with %d bytes"
              .formatted(result.path("znodes").asInt(0), result.path("bytes").asLong(0));
      print(
          result,
          isDryRun
              ? summary + " would be " + verb
              : summary + " " + verb + " at zxid " + result.path("zxid").asString(""));
      return Cli.EXIT_OK;
    }

    Request request(String from, String to, Map<String, Object> options) {
      var body = new LinkedHashMap<>(options);
      body.putAll(Map.of("from", from, "to", to, "dryRun", isDryRun));
      return Request.of("POST", widerAccess.ifSet("/copy")).json(body);
    }
  }

  @Command(name = "copy", description = "Copy a subtree, as it is or as it was.")
  static final class Copy extends Transfer {
    /** One request applies all batches. */
    private static final Duration BATCHES_TIMEOUT = Duration.ofMinutes(10);

    @Option(
        names = "--at",
        paramLabel = "ZXID|TIME",
        description = "Copy the subtree as it was at this zxid or timestamp.")
    @Nullable String at;

    @Option(
        names = "--from-backup",
        paramLabel = "SOURCE",
        description =
            "Copy FROM out of this backup file, archive directory or s3:// location. --at needs an archive.")
    @Nullable String backup;

    @Mixin InBatchesOption inBatches = new InBatchesOption();
    @Mixin KeyFileOption keyFile = new KeyFileOption();

    @Override
    public Integer call() {
      return transfer("copied", this::copy);
    }

    private JsonNode copy(String from, String to) {
      if (backup != null) {
        return new BackupTransfer(this, from, backup, at, keyFile.load(), widerAccess, inBatches)
            .copy(to, isDryRun);
      }
      Map<String, Object> options = new HashMap<>(at == null ? Map.of() : Map.of("at", at));
      Response atomic = client().sendUnchecked(request(from, to, options));
      if (atomic.status() != 413 || !inBatches.isSet) {
        return atomic.requireSuccess().json();
      }
      options.put("inBatches", true);
      return client().send(request(from, to, options).readTimeout(BATCHES_TIMEOUT)).json();
    }

    @Override
    String withRemedy(String error) {
      boolean mayBePartial =
          inBatches.isSet
              && error.matches("(?s).*\\((NODEEXISTS|CONNECTIONLOSS|OPERATIONTIMEOUT)\\)");
      return mayBePartial
          ? error + "; if a copy was interrupted, delete " + target + " and repeat it"
          : super.withRemedy(error);
    }
  }

  @Command(name = "move", description = "Move a subtree in one transaction.")
  static final class Move extends Transfer {
    @Override
    public Integer call() {
      return transfer(
          "moved", (from, to) -> client().send(request(from, to, Map.of("move", true))).json());
    }
  }

  @Command(
      name = "export",
      description = {
        "Export a subtree as JSON Lines, one znode per line.",
        "With --etcd, export the etcd keys as a snapshot that etcd can restore.",
        "With --setup, print the grants, rules and queues as a file for apply --setup."
      })
  static final class Export extends CliCommand {
    private static final String OPEN_ACL =
        "[{\"scheme\":\"world\",\"id\":\"anyone\","
            + "\"perms\":[\"read\",\"write\",\"create\",\"delete\",\"admin\"]}]";

    private static final Pattern MASKED_DIGEST = Pattern.compile("\"digest\",\"id\":\"[^\"]*:x\"");
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int MAX_PENDING_ZNODES = 1_000;
    private static final int MAX_PENDING_BYTES = 256 << 10;

    @Parameters(
        index = "0",
        arity = "0..1",
        paramLabel = "PATH",
        description = "Root of the subtree.")
    String path = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "FILE",
        description =
            "Output file, which only a complete export replaces, or - for standard output.")
    String file = "";

    @Option(
        names = "--setup",
        description =
            "Print the setup at and below PATH (default: /) as YAML, instead of the data.")
    boolean exportsSetup;

    @Mixin EtcdExportOptions etcd = new EtcdExportOptions();

    /** Znodes that wait for the request that determines which of them are secret. */
    private final List<RemoteZnode> pending = new ArrayList<>();

    private long pendingBytes;
    private OutputStream out = OutputStream.nullOutputStream();
    private int count;
    private int maskedAclCount;
    private int unreadableCount;
    private boolean skipsKeys;

    /** Whether there is more than an empty root and the built-in znodes. */
    private boolean hasContent;

    @Override
    public Integer call() {
      if (exportsSetup) {
        if (!file.isEmpty() || etcd.isAnySet()) {
          throw new ParameterException(
              spec.commandLine(), "--setup takes only PATH, and prints to standard output");
        }
        boolean hasPath = spec.commandLine().getParseResult().hasMatchedPositional(0);
        SetupCommands.export(this, hasPath ? path : "/");
        return Cli.EXIT_OK;
      }
      if (etcd.runIfRequested(this, path, file)) {
        return Cli.EXIT_OK;
      }
      path = RemoteZnode.requirePath(path);
      skipsKeys =
          EtcdKeySupport.warnIfKeysSkipped(
              this, path, "exported", "\"quorate backup\" includes them");
      try {
        if (file.equals("-")) {
          exportToStream(printer().stream());
        } else {
          exportToFile(ProcessArguments.path(file));
        }
      } catch (IOException e) {
        throw writeError(e);
      }
      if (printer().isInteractive()) {
        System.err.println(count + " znodes");
      }
      return Cli.EXIT_OK;
    }

    private void exportToFile(Path target) throws IOException {
      OutputFile output = OutputFile.following(target).orElse(null);
      if (output == null) {
        exportToStream(OwnerOnlyFiles.overwrite(target));
        return;
      }
      try {
        try (FileChannel channel = output.createPart()) {
          export(Channels.newOutputStream(channel));
          channel.force(true);
        }
        output.commit();
      } catch (CliException e) {
        throw new CliException(e.exitStatus(), e.getMessage() + "; " + file + " was not changed");
      } catch (FileSystemException e) {
        throw CliException.failed(
            "%s cannot be replaced: %s. If it is a mount point or its directory is read-only, export to - and redirect the output"
                .formatted(file, CliException.reason(e)));
      } finally {
        output.discard();
      }
    }

    private void exportToStream(OutputStream stream) throws IOException {
      try (stream) {
        export(stream);
      } catch (CliException e) {
        throw count == 0
            ? e
            : new CliException(e.exitStatus(), "the export is incomplete: " + e.getMessage());
      }
    }

    private void export(OutputStream destination) throws IOException {
      out = new BufferedOutputStream(destination, BUFFER_BYTES);
      SubtreeReader.walk(
          client(),
          path,
          SubtreeReader.UNLIMITED_DEPTH,
          SubtreeReader.Detail.ALL,
          Secrets.REVEALED,
          this::add);
      writePending();
      out.flush();
      String remedy = " (an export to - writes the rest)";
      if (unreadableCount > 0) {
        throw CliException.failed(
            "%d znodes and their descendants are missing: read permission denied%s"
                .formatted(unreadableCount, remedy));
      }
      if (skipsKeys && !hasContent) {
        throw CliException.failed(
            path + " has no znodes to export; for etcd keys, use export --etcd FILE or backup");
      }
      if (maskedAclCount > 0) {
        throw CliException.failed(
            "omitted %d ACLs because their digests are masked without the admin permission%s"
                .formatted(maskedAclCount, remedy));
      }
    }

    private void add(RemoteZnode node) {
      boolean isEmptyRoot = node.path().equals(path) && node.data().length == 0;
      hasContent |= !isEmptyRoot && !node.isEphemeral() && !node.path().matches("/zookeeper(/.*)?");
      pending.add(node);
      pendingBytes += node.path().length() + node.data().length;
      if (pending.size() == MAX_PENDING_ZNODES || pendingBytes >= MAX_PENDING_BYTES) {
        writePending();
      }
    }

    private void writePending() {
      Set<String> secrets =
          Secrets.match(
              client(),
              pending.stream()
                  .filter(node -> node.data().length > 0)
                  .map(RemoteZnode::path)
                  .toList());
      pending.forEach(node -> write(node, secrets));
      pending.clear();
      pendingBytes = 0;
    }

    private void write(RemoteZnode node, Set<String> secrets) {
      if (!node.isReadable()) {
        unreadableCount++;
      } else if (!node.isEphemeral() && file.equals("-") && printer().isStdoutTerminal()) {
        printer().json(toRecord(node, secrets));
        count++;
      } else if (!node.isEphemeral()) {
        try {
          out.write(CliJson.MAPPER.writeValueAsBytes(toRecord(node, secrets)));
          out.write('\n');
          count++;
        } catch (IOException e) {
          throw writeError(e);
        }
      }
    }

    private CliException writeError(IOException e) {
      return CliException.failed(file + " cannot be written: " + CliException.reason(e));
    }

    private Map<String, Object> toRecord(RemoteZnode node, Set<String> secrets) {
      var fields = new LinkedHashMap<String, Object>();
      fields.put("path", node.path().substring(path.equals("/") ? 0 : path.length()));
      RemoteZnode.withData(fields, node.data());
      if (secrets.contains(node.path())) {
        fields.put("secret", true);
      }
      if (node.isRestricted() && node.data().length > 0) {
        fields.put("restricted", true);
      }
      node.attributes()
          .forEach(
              (name, value) -> {
                String text = name.equals("acl") ? value.toString() : "";
                if (MASKED_DIGEST.matcher(text).find()) {
                  maskedAclCount++;
                } else if (!text.equals(OPEN_ACL)) {
                  fields.put(name, value);
                }
              });
      return fields;
    }
  }

  @Command(
      name = "import",
      description = {
        "Import a subtree from a Quorate or Consul export.",
        "Creates or replaces znodes under PATH from the output of quorate export or consul kv"
            + " export. Uses one transaction, or several if there are more than 2 MB or 5000 znodes"
            + " to write."
      })
  static final class Import extends CliCommand {
    @Parameters(
        index = "0",
        paramLabel = "FILE",
        description = "Input file, or - for standard input.")
    String file;

    @Parameters(
        index = "1",
        paramLabel = "PATH",
        description = "Destination path for the root of the export.")
    String path;

    @Option(names = "--dry-run", description = "Print the changes without applying them.")
    boolean isDryRun;

    @Option(names = "--keep", description = "Create missing znodes only, and keep existing values.")
    boolean keepsExisting;

    @Mixin RevealOption reveal = new RevealOption();

    @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

    @Mixin HoldingOption holding = new HoldingOption();

    @Override
    public Integer call() {
      String root = RemoteZnode.requirePath(path);
      try (var records = new SubtreeRecords()) {
        ExportFile exportFile = ExportFile.read(file, root, records);
        if (exportFile.flaggedKeyCount() > 0) {
          throw CliException.failed(
              "znodes cannot store Consul flags; keys with flags: %d. To drop the flags, filter the export with jq 'map(.flags = 0)'"
                  .formatted(exportFile.flaggedKeyCount()));
        }
        Map<String, Object> options =
            Map.of("mode", "import", "keep", keepsExisting, "allowIncompleteQueues", true);
        SubtreePlan plan =
            SubtreePlan.request(this, root, records, options, reveal.secrets(), exportFile::origin);
        plan.print();
        List<TransactionBuilder> batches = plan.transactions(widerAccess, true, exportFile::origin);
        if (isDryRun || batches.size() > 1) { // several transactions are not atomic
          PlanValidation.requireApplicable(this, batches);
        }
        if (!isDryRun && !plan.isEmpty()) {
          new BatchProgress(this).commitWithUndo(batches, false, "imported", root, "");
        }
        plan.requireCompleteQueues();
      } catch (IOException e) {
        throw CliException.failed(file + " cannot be read: " + CliException.reason(e));
      }
      return Cli.EXIT_OK;
    }
  }
}
