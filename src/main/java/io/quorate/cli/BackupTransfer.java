package io.quorate.cli;

import io.quorate.backup.BackupSubtree;
import io.quorate.backup.BackupSubtree.Entry;
import io.quorate.backup.BucketFiles;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.ProcessArguments;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.SubtreeRecords;
import io.quorate.cli.subtree.TransactionBuilder;
import io.quorate.config.BucketUrl;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.IllegalPathException;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.storage.encryption.Encryption;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Implements {@code --from-backup} of {@code restore} and {@code copy}: turns a subtree of a backup
 * into records, for which the member plans. The source is read completely before the first request.
 *
 * @param source a backup file, or an archive's directory or bucket
 * @param at the zxid or time in an archive; null for its newest state
 */
record BackupTransfer(
    CliCommand command,
    String root,
    String source,
    @Nullable String at,
    Encryption encryption,
    WiderAccessOption widerAccess,
    InBatchesOption inBatches) {
  /** In the order of their bits. */
  private static final List<String> PERMISSION_NAMES =
      List.of("read", "write", "create", "delete", "admin");

  /**
   * @param restoresAcls whether existing znodes get their earlier ACLs
   */
  void restore(Secrets secrets, boolean restoresAcls, boolean yes, boolean isDryRun) {
    try (var records = new SubtreeRecords()) {
      BackupSubtree subtree = readSource();
      addRecords(records, subtree.ancestors(), path -> path);
      addRecords(records, subtree.znodes(), path -> path);
      Map<String, Object> options = Map.of("mode", "restore", "restoreAcls", restoresAcls);
      SubtreePlan plan = SubtreePlan.request(command, root, records, options, secrets);
      plan.print();
      warnAboutOmissions(plan);
      if (plan.isEmpty()) {
        return;
      }
      List<TransactionBuilder> batches =
          plan.transactions(widerAccess, inBatches.isSet, path -> path);
      PlanValidation.requireApplicable(command, batches);
      if (isDryRun) {
        return;
      }
      command.confirm("Restore?", yes);
      String verb = plan.hasRelatedKeys() ? "restored the znodes only" : "restored";
      new BatchProgress(command)
          .commitWithUndo(
              batches, inBatches.isSet, verb, root, restoresAcls ? " --restore-acls" : "");
    } catch (IOException e) {
      throw CliException.of(e);
    }
  }

  /** Copies the subtree to {@code to}, and returns the fields of {@code POST /copy}'s response. */
  JsonNode copy(String to, boolean isDryRun) {
    try (var records = new SubtreeRecords()) {
      List<Entry> znodes = readSource().znodes();
      int rootLength = root.equals("/") ? 0 : root.length();
      addRecords(records, znodes, path -> path.equals(root) ? to : to + path.substring(rootLength));
      SubtreePlan plan =
          SubtreePlan.request(
              command,
              to,
              records,
              Map.of("mode", "import", "source", root, "allowIncompleteQueues", true),
              Secrets.MASKED);
      if (!plan.creates(to)) {
        throw CliException.failed(to + " exists; nothing was copied (NODEEXISTS)");
      }
      List<TransactionBuilder> batches =
          plan.transactions(widerAccess, inBatches.isSet, path -> path);
      PlanValidation.requireApplicable(command, batches);
      ObjectNode result = CliJson.MAPPER.createObjectNode().put("from", root).put("to", to);
      result.put("znodes", znodes.size());
      result.put("bytes", znodes.stream().mapToLong(entry -> entry.node().dataLength()).sum());
      if (!isDryRun) {
        var progress = new BatchProgress(command, "Delete " + to + ", and repeat the copy");
        progress.commitAll(batches, 0);
        result.put("zxid", progress.lastZxid());
      }
      return result;
    } catch (IOException e) {
      throw CliException.of(e);
    }
  }

  private static void addRecords(
      SubtreeRecords records, List<Entry> entries, UnaryOperator<String> destination)
      throws IOException {
    long nowMs = System.currentTimeMillis();
    for (Entry entry : entries) {
      byte[] data = entry.node().data().map(Bytes::toArray).orElse(null);
      records.add(destination.apply(entry.path().toString()), fieldsOf(entry, nowMs), data);
    }
  }

  private BackupSubtree readSource() throws IOException {
    String location =
        BucketUrl.isBucketUrl(source) ? source : ProcessArguments.path(source).toString();
    try {
      BackupSubtree subtree =
          BackupSubtree.read(
              BucketFiles.downloadIfFile(location), at, ZPath.of(root), encryption, command::warn);
      command.warn(
          "%s has %d znodes at and below %s, at zxid 0x%x (%s)"
              .formatted(source, subtree.znodes().size(), root, subtree.zxid(), subtree.time()));
      return subtree;
    } catch (IllegalPathException e) {
      throw CliException.failed(String.valueOf(e.getMessage()));
    } catch (OutOfMemoryError e) { // only this thread runs, and the partial state is garbage now
      throw CliException.failed(
          ("a heap of %d MB is too small to read %s; nothing was written. Raise it with"
                  + " JAVA_TOOL_OPTIONS=-XmxSIZE; an archive needs as much as a member")
              .formatted(Runtime.getRuntime().maxMemory() >> 20, source));
    }
  }

  /** Returns the fields of an export record, except for its path and data. */
  private static ObjectNode fieldsOf(Entry entry, long nowMs) {
    Znode node = entry.node();
    ObjectNode fields = CliJson.MAPPER.createObjectNode();
    node.contentType().ifPresent(type -> fields.put("contentType", type));
    if (!entry.acl().equals(Acl.OPEN)) {
      addEntries(entry.acl(), fields.putArray("acl"));
    }
    switch (entry.lifetimeAt(nowMs)) {
      case Lifetime.Container container -> fields.put("mode", "container");
      case Lifetime.Ttl ttl -> fields.put("ttl", ttl.ttlMs() + "ms");
      default -> {}
    }
    if (node.childCreations() > 0) {
      fields.put("sequence", node.childCreations());
    }
    if (entry.isRestricted() && node.dataLength() > 0) {
      fields.put("restricted", true);
    }
    if (entry.isSecret() && node.dataLength() > 0) {
      fields.put("secret", true);
    }
    return fields;
  }

  private static void addEntries(Acl acl, ArrayNode entries) {
    for (Acl.Entry entry : acl.entries()) {
      ArrayNode perms =
          entries.addObject().put("scheme", entry.scheme()).put("id", entry.id()).putArray("perms");
      for (int bit = 0; bit < PERMISSION_NAMES.size(); bit++) {
        if ((entry.perms() & (1 << bit)) != 0) {
          perms.add(PERMISSION_NAMES.get(bit));
        }
      }
    }
  }

  private void warnAboutOmissions(SubtreePlan plan) {
    for (String path : plan.skipped("in-use")) {
      plan.warnAboutRecipe(path, SubtreeRestore.SKIPPED_RECIPE);
    }
    for (String queue : plan.skipped("deleted-queue")) {
      command.warn(
          queue
              + " is a queue that no longer exists, and its items may have been processed; to"
              + " bring them back, restore that path");
    }
    if (plan.hasRelatedKeys()) {
      command.warn(
          "etcd keys are not restored from a backup; %s stay as they are"
              .formatted(root.equals("/") ? "they" : "those with the prefix " + root + "/"));
    }
  }
}
