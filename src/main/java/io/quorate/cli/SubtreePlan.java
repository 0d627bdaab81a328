package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.Printer.Colour;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.CurrentSubtree.CurrentZnode;
import io.quorate.cli.subtree.TransactionBuilder;
import io.quorate.cli.subtree.ValueDiff;
import io.quorate.state.tree.FolderType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.StringNode;

/**
 * Base class of the commands that reconcile a subtree with a desired state. Prints each difference
 * and adds the operation that resolves it to a transaction.
 */
abstract class SubtreePlan extends CliCommand {
  /** Maximum number of changes to list. Further changes are only counted. */
  private static final int MAX_LISTED_CHANGES = 1_000;

  static final JsonNode FOLDER_TYPE = StringNode.valueOf(FolderType.CONTENT_TYPE);

  @Mixin RevealOption reveal = new RevealOption();

  @Mixin WiderAccessOption widerAccess = new WiderAccessOption();

  /** Whether existing znodes keep their values. */
  boolean keepsExisting;

  /** The paths that the input marks as secret, whatever the rules of the cluster say. */
  Set<String> markedSecrets = Set.of();

  private int created;
  private int changed;
  private int deleted;
  private int keptValues;
  private int keptLifetimes;

  /** Whether the plan is complete, so that a further pass over the input prints nothing. */
  private boolean isPrinted;

  /**
   * The changes to print. They are buffered, so that one request determines which are secret: a
   * listing cannot mark a znode that is new or empty.
   */
  private final List<ListedChange> listed = new ArrayList<>();

  /**
   * One line of the plan.
   *
   * @param values the formatted value or diff; empty if there is nothing to show
   */
  private record ListedChange(String change, String path, String values) {}

  /**
   * The desired state of a znode.
   *
   * @param data null to keep the data of an existing znode
   * @param attributes {@code contentType}, and for a new znode {@code acl}, {@code mode} and {@code
   *     ttl}
   * @param origin the restrictions of an imported value, as {@code POST /txn} takes them; null for
   *     a value that has no earlier readers
   * @param inheritsAcl whether a new znode gets the ACL of its folder, if that restricts reading
   */
  record DesiredState(
      byte @Nullable [] data,
      Map<String, JsonNode> attributes,
      @Nullable JsonNode origin,
      boolean inheritsAcl) {
    static DesiredState ofFile(byte @Nullable [] data) {
      return new DesiredState(data, Map.of(), null, true);
    }

    static DesiredState ofEmptyFolder() {
      return new DesiredState(null, Map.of("contentType", FOLDER_TYPE), null, true);
    }

    DesiredState withAcl(JsonNode acl) {
      var changed = new LinkedHashMap<>(attributes);
      changed.put("acl", acl);
      return new DesiredState(data, changed, origin, inheritsAcl);
    }

    /** Returns the fields of the operation that creates the znode, except for its data. */
    Map<String, Object> createFields() {
      var fields = new LinkedHashMap<String, Object>(attributes);
      fields.remove("sequence");
      if (origin != null) {
        fields.put("origin", origin);
      }
      if (inheritsAcl) {
        fields.put("inheritAcl", true);
      }
      return fields;
    }
  }

  /** Returns the target of the plan's transactions. */
  String route() {
    return widerAccess.checked("/txn");
  }

  /**
   * Adds the operation, if any, that brings a znode to its desired state.
   *
   * @param current null if the znode does not exist
   */
  void reconcile(
      TransactionBuilder changes,
      String znode,
      DesiredState desired,
      @Nullable CurrentZnode current) {
    byte[] bytes = desired.data == null ? new byte[0] : desired.data;
    if (current == null) {
      created++;
      show("create", znode, ValueDiff.formatValue(bytes));
      changes.create(znode, bytes, desired.createFields());
    } else if (desired.data != null && keepsExisting && !takesFirstValue(current, desired, bytes)) {
      // A secret is not read just to be counted.
      boolean isKnownEqual =
          current.isReadable() && !current.isMasked() && current.hasData(client(), bytes);
      if (!isPrinted && !isKnownEqual) {
        keptValues++;
      }
    } else if (desired.data != null) {
      if (!current.isRecipeContainer() || bytes.length == 0) {
        compareLifetimes(desired, current, bytes.length > 0);
      }
      // A value replaces an empty folder, and does not inherit its content type.
      JsonNode keptType =
          RemoteZnode.isFolderType(current.contentType()) ? null : current.contentType();
      JsonNode contentType = desired.attributes.getOrDefault("contentType", keptType);
      if (!requireReadable(current).hasData(client(), bytes)
          || (!Objects.equals(contentType, current.contentType())
              && !RemoteZnode.isRecipeMarker(contentType))) {
        set(changes, current, bytes, contentType, desired.origin);
      }
    }
  }

  /** A znode that was created empty, such as the destination of an import, has no value to keep. */
  private boolean takesFirstValue(CurrentZnode current, DesiredState desired, byte[] bytes) {
    boolean isEmpty = current.isReadable() && current.size() == 0 && !current.isInUse();
    boolean hasSameLifetime = current.lifetime().equals(RemoteZnode.lifetimeOf(desired.attributes));
    return bytes.length > 0 && isEmpty && hasSameLifetime && versionOf(current) == 0;
  }

  private int versionOf(CurrentZnode znode) {
    Request read = Request.znode("GET", znode.path(), "view", "node");
    return client().send(read).json().path("stat").path("version").asInt(-1);
  }

  /** An existing znode keeps its lifetime, so a value would vanish, or never expire. */
  private void compareLifetimes(DesiredState desired, CurrentZnode current, boolean hasValue) {
    String lifetime = RemoteZnode.lifetimeOf(desired.attributes);
    if (isPrinted || !current.isReadable() || lifetime.equals(current.lifetime())) {
      return;
    }
    String difference =
        "%s stays %s, but is %s in the source; delete it first to change its lifetime"
            .formatted(current.path(), current.lifetime(), lifetime);
    if (hasValue) {
      throw CliException.failed(difference + ", or remove it from the source. Nothing was changed");
    }
    if (++keptLifetimes <= MAX_LISTED_CHANGES) {
      warn(difference);
    }
  }

  void set(
      TransactionBuilder changes,
      CurrentZnode znode,
      byte[] data,
      @Nullable JsonNode contentType,
      @Nullable JsonNode origin) {
    changed++;
    boolean onlyMarksFolder =
        znode.size() == 0 && data.length == 0 && RemoteZnode.isFolderType(contentType);
    show("set", znode.path(), onlyMarksFolder ? " (empty folder)" : valueDiff(znode, data));
    changes.set(znode, data, contentType, origin);
  }

  private String valueDiff(CurrentZnode current, byte[] bytes) {
    if (current.isMasked()) {
      return Secrets.PLACEHOLDER;
    }
    return current.data() == null
        ? ValueDiff.formatSizes(current.size(), bytes.length)
        : ValueDiff.formatDiff(printer(), current.data(), bytes);
  }

  void delete(TransactionBuilder changes, CurrentZnode znode) {
    deleted++;
    byte[] data = requireReadable(znode).data();
    show(
        "delete",
        znode.path(),
        znode.isMasked() ? Secrets.PLACEHOLDER : data == null ? "" : ValueDiff.formatValue(data));
    changes.delete(znode);
  }

  private static CurrentZnode requireReadable(CurrentZnode znode) {
    if (!znode.isReadable()) {
      throw CliException.failed(
          "cannot compare " + znode.path() + ": read permission denied; nothing was changed");
    }
    return znode;
  }

  /** Prints the changes, and the number of creates, updates and deletes. */
  void printSummary() {
    isPrinted = true;
    if (!cli.isJson()) {
      printListed();
      int hidden = count() - MAX_LISTED_CHANGES;
      if (hidden > 0) {
        printer().line("… and %d more".formatted(hidden));
      }
      printer()
          .line("%d to create, %d to change, %d to delete".formatted(created, changed, deleted));
    }
    if (keptValues > 0) {
      warn("existing values kept instead of those in the file: " + keptValues);
    }
  }

  private void printListed() {
    Set<String> secret =
        reveal.isSet
            ? Set.of()
            : Secrets.match(
                client(),
                listed.stream()
                    .filter(line -> !line.values.isEmpty())
                    .map(ListedChange::path)
                    .toList());
    for (ListedChange line : listed) {
      printer()
          .line(
              formatChange(printer(), line.change, line.path)
                  + (secret.contains(line.path) ? Secrets.PLACEHOLDER : line.values));
    }
  }

  private int count() {
    return created + changed + deleted;
  }

  private void show(String change, String znode, String text) {
    if (isPrinted) {
      return;
    }
    if (cli.isJson()) {
      var document = new LinkedHashMap<String, Object>();
      document.put("change", change);
      document.put("path", znode);
      printer().json(document);
    } else if (count() <= MAX_LISTED_CHANGES) {
      boolean isMasked = !reveal.isSet && markedSecrets.contains(znode);
      listed.add(new ListedChange(change, znode, isMasked ? Secrets.PLACEHOLDER : text));
    }
  }

  /** Formats a path with the marker and colour of its change: create, set, acl or delete. */
  static String formatChange(Printer printer, String change, String path) {
    return switch (change) {
      case "create" -> printer.coloured(Colour.ADDED, "+ " + path);
      case "delete" -> printer.coloured(Colour.REMOVED, "- " + path);
      case "acl" -> printer.coloured(Colour.CHANGED, "~ " + path) + " (ACL)";
      default -> printer.coloured(Colour.CHANGED, "~ " + path);
    };
  }

  static String shellQuote(String text) {
    return text.matches("[\\w@%+=:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
