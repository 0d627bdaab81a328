package io.quorate.cli;

import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.Printer.Colour;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.SubtreeRecords;
import io.quorate.cli.subtree.TransactionBuilder;
import io.quorate.cli.subtree.TransactionBuilder.Step;
import io.quorate.cli.subtree.ValueDiff;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A member's plan to make a subtree equal to a set of records. Collects the pages of {@code POST
 * /plan}, prints the changes, and turns the steps into transactions. Not thread-safe.
 */
final class SubtreePlan {
  /** Maximum number of changes to list. Further changes are only counted. */
  private static final int MAX_LISTED_CHANGES = 1_000;

  private static final String INCOMPLETE_QUEUE = "incomplete-queue";

  private static final List<String> OPERATIONS =
      List.of("create", "set", "delete", "setAcl", "sequence");

  /**
   * One line of the plan.
   *
   * @param values the formatted value or diff; empty if there is nothing to show
   */
  private record Change(String kind, String path, String values) {}

  private record Phase(List<Step> steps, List<Change> changes) {}

  private final CliCommand command;
  private final SubtreeRecords records;
  private final Map<Integer, Phase> phases = new TreeMap<>();
  private final Map<ObjectNode, ObjectNode> sharedFields = new HashMap<>();
  private final Map<String, String> skipReasons = new TreeMap<>();
  private final Map<String, Long> skippedCounters = new HashMap<>();
  private final List<String> warnings = new ArrayList<>();
  private final Set<String> unnormalized = new HashSet<>();
  private int created;
  private int changed;
  private int deleted;
  private int keptValues;
  private boolean discardsValues;
  private boolean hasRelatedKeys;
  private boolean hasDeletedQueues;

  private SubtreePlan(CliCommand command, SubtreeRecords records) {
    this.command = command;
    this.records = records;
  }

  /**
   * Lets a member plan.
   *
   * @param records must stay open until the plan's transactions are sent
   * @param options {@code mode}, and its further fields of the request
   */
  static SubtreePlan request(
      CliCommand command,
      String root,
      SubtreeRecords records,
      Map<String, Object> options,
      Secrets secrets) {
    return request(command, root, records, options, secrets, path -> path);
  }

  /**
   * @param origin names the input for a path, such as a line of a file, in an error message
   */
  static SubtreePlan request(
      CliCommand command,
      String root,
      SubtreeRecords records,
      Map<String, Object> options,
      Secrets secrets,
      UnaryOperator<String> origin) {
    var plan = new SubtreePlan(command, records);
    records.forEachPage(
        page -> {
          var body = new LinkedHashMap<>(options);
          body.put("path", root);
          boolean showsMore =
              !command.cli.isJson() && plan.created + plan.changed < MAX_LISTED_CHANGES;
          body.put("oldValues", showsMore ? MAX_LISTED_CHANGES : 0);
          body.putAll(page);
          Response response =
              secrets.send(
                  "/plan",
                  target ->
                      command
                          .client()
                          .sendUnchecked(Request.of("POST", target).readOnly().json(body)));
          plan.addPage(requirePlanned(response, origin));
        });
    return plan;
  }

  private static JsonNode requirePlanned(Response response, UnaryOperator<String> origin) {
    try {
      return response.requireSuccess().json();
    } catch (CliException e) {
      boolean isInvalid =
          response.raw().error().filter(error -> error.code().equals("BADARGUMENTS")).isPresent();
      String path = isInvalid ? response.json().path("path").asString("") : "";
      String message = String.valueOf(e.getMessage());
      String input = path.isEmpty() ? "" : origin.apply(path);
      throw CliException.failed(
          (message.contains(input) ? "" : input + ": ") + message + "; nothing was written");
    }
  }

  private void addPage(JsonNode page) {
    for (JsonNode step : page.path("steps")) {
      if (!isInDeletedQueue(step.path("path").asString(""))) {
        addStep(step);
      }
    }
    for (JsonNode znode : page.path("skipped")) {
      String reason = znode.path("reason").asString("");
      String path = znode.path("path").asString("");
      skipReasons.merge(path, reason, (old, later) -> old.equals(INCOMPLETE_QUEUE) ? old : later);
      if (znode.has("counter")) {
        skippedCounters.put(path, znode.path("counter").asLong());
      }
      hasDeletedQueues |= reason.equals("deleted-queue");
    }
    page.path("warnings").forEach(warning -> warnings.add(warning.asString("")));
    page.path("unnormalized").forEach(path -> unnormalized.add(path.asString("")));
    keptValues += page.path("keptValues").asInt(0);
    hasRelatedKeys |= page.has("keys");
  }

  /** A page that follows the items of a queue does not show that it is one. */
  private boolean isInDeletedQueue(String path) {
    for (String queue = path;
        hasDeletedQueues && !queue.equals("/");
        queue = RemoteZnode.parentPath(queue)) {
      if ("deleted-queue".equals(skipReasons.get(queue))) {
        return true;
      }
    }
    return false;
  }

  private void addStep(JsonNode json) {
    var operation = (ObjectNode) json.path("operation");
    String kind = OPERATIONS.stream().filter(operation::has).findFirst().orElseThrow();
    operation.remove(kind);
    var step =
        new Step(
            kind,
            json.path("path").asString(""),
            sharedFields.computeIfAbsent(operation, first -> first),
            json.has("needsValue"),
            json.path("etag").asString(""),
            json.has("joinsNext"));
    Phase phase =
        phases.computeIfAbsent(
            json.path("phase").asInt(0), number -> new Phase(new ArrayList<>(), new ArrayList<>()));
    phase.steps.add(step);
    String change = json.path("change").asString("");
    if (change.isEmpty()) {
      return;
    }
    switch (change) {
      case "create" -> created++;
      case "delete" -> deleted++;
      default -> changed++;
    }
    discardsValues |= json.path("oldSize").asInt(0) > 0;
    boolean isListed = !command.cli.isJson() && phase.changes.size() < MAX_LISTED_CHANGES;
    phase.changes.add(new Change(change, step.path(), isListed ? formatValues(step, json) : ""));
  }

  private String formatValues(Step step, JsonNode json) {
    if (Secrets.isMasked(json)) {
      return Secrets.PLACEHOLDER;
    }
    byte[] value = step.needsValue() ? records.valueOf(step.path()) : new byte[0];
    byte[] old =
        json.has("oldDataBase64")
            ? Base64.getDecoder().decode(json.path("oldDataBase64").asString(""))
            : json.path("oldData").asString("").getBytes(StandardCharsets.UTF_8);
    int oldSize = json.path("oldSize").asInt(0);
    if (!step.kind().equals("set")) {
      return ValueDiff.formatValue(step.kind().equals("create") ? value : old);
    }
    if (oldSize == 0
        && value.length == 0
        && RemoteZnode.isFolderType(step.fields().get("contentType"))) {
      return " (empty folder)";
    }
    String lifetime = formatLifetime(step.fields());
    if (old.length != oldSize) {
      return lifetime + ValueDiff.formatSizes(oldSize, value.length);
    }
    if (!Arrays.equals(old, value)) {
      return lifetime + ValueDiff.formatDiff(command.printer(), old, value);
    }
    String type = step.fields().path("contentType").asString("none");
    return lifetime.isEmpty() ? " (content type: " + type + ")" : lifetime;
  }

  /** Returns an empty string if a set keeps the lifetime. */
  private static String formatLifetime(JsonNode set) {
    if (set.has("ttl")) {
      return " (TTL: " + set.path("ttl").asString("") + ")";
    }
    return set.has("mode") ? " (mode: " + set.path("mode").asString("") + ")" : "";
  }

  boolean isEmpty() {
    return phases.isEmpty();
  }

  /** Whether the plan deletes a znode, or replaces a value. */
  boolean discardsData() {
    return deleted > 0 || discardsValues;
  }

  /** Returns the paths that the member leaves alone for {@code reason}, sorted. */
  List<String> skipped(String reason) {
    return skipReasons.keySet().stream()
        .filter(path -> reason.equals(skipReasons.get(path)))
        .toList();
  }

  /** Names a recipe that the plan leaves alone, and both values of a counter. */
  void warnAboutRecipe(String path, String format) {
    String source = new String(records.valueOf(path), StandardCharsets.UTF_8).strip();
    command.warn(
        format.formatted(path)
            + (skippedCounters.get(path) instanceof Long current
                ? formatCounter(current.toString(), source)
                : ""));
  }

  /** Returns an empty string unless both are numbers. */
  static String formatCounter(String current, String source) {
    boolean areNumbers = current.matches("-?\\d{1,19}") && source.matches("-?\\d{1,19}");
    return areNumbers ? ": it is %s, and %s in the source".formatted(current, source) : "";
  }

  /** Fails if a queue stays without items of the records, as after an interrupted import. */
  void requireCompleteQueues() {
    List<String> queues = skipped(INCOMPLETE_QUEUE);
    if (!queues.isEmpty()) {
      throw CliException.failed(
          "existing queues stay as they are, and these lack items of the source: %s. To add those, import to a side path, and use quorate requeue"
              .formatted(String.join(", ", queues)));
    }
  }

  boolean creates(String path) {
    return phases.values().stream()
        .flatMap(phase -> phase.steps.stream())
        .anyMatch(step -> step.kind().equals("create") && step.path().equals(path));
  }

  /** Returns the existing paths that are not in Unicode NFC, and their existing NFC forms. */
  Set<String> unnormalized() {
    return unnormalized;
  }

  /** Whether a restore leaves etcd keys under its path alone. */
  boolean hasRelatedKeys() {
    return hasRelatedKeys;
  }

  /** Prints the changes, the number of creates, updates and deletes, and the warnings. */
  void print() {
    Printer printer = command.printer();
    Stream<Change> changes = phases.values().stream().flatMap(phase -> phase.changes.stream());
    if (command.cli.isJson()) {
      changes.forEach(
          change ->
              printer.json(
                  CliJson.MAPPER
                      .createObjectNode()
                      .put("change", change.kind)
                      .put("path", change.path)));
    } else {
      changes
          .limit(MAX_LISTED_CHANGES)
          .forEach(
              change ->
                  printer.line(formatChange(printer, change.kind, change.path) + change.values));
      int unlisted = created + changed + deleted - MAX_LISTED_CHANGES;
      if (unlisted > 0) {
        printer.line("… and %d more".formatted(unlisted));
      }
      printer.line("%d to create, %d to change, %d to delete".formatted(created, changed, deleted));
    }
    warnings.stream().limit(MAX_LISTED_CHANGES).forEach(command::warn);
    skipped("recipe")
        .forEach(
            path ->
                warnAboutRecipe(
                    path, "%s is a queue, counter, lock, barrier or group, and stays as it is"));
    if (keptValues > 0) {
      command.warn("existing values kept instead of those in the file: " + keptValues);
    }
  }

  /**
   * Returns the transactions; none if the plan is empty, and at most one unless {@code inBatches}.
   *
   * @param origin names the input for a path in an error message
   */
  List<TransactionBuilder> transactions(
      WiderAccessOption widerAccess, boolean inBatches, UnaryOperator<String> origin) {
    var all = new TransactionBuilder(widerAccess.checked("/txn"), records::valueOf, origin);
    phases.values().forEach(phase -> phase.steps.forEach(all::add));
    return inBatches || isEmpty() ? all.inBatches() : List.of(all);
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
