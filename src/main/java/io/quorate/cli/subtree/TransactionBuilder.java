package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.CliJson;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.state.tree.FolderType;
import io.quorate.state.tree.TransactionBatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Collects steps into a transaction, and sends it. The transaction fails if another client has
 * modified its znodes since they were planned. Not thread-safe.
 */
public final class TransactionBuilder {

  private static final ObjectNode RECURSIVE =
      CliJson.MAPPER.createObjectNode().put("recursive", true);

  /**
   * An operation of {@code POST /txn}. See {@code POST /plan} for the other components.
   *
   * @param kind the field of the operation that has its path, such as {@code create}
   * @param fields its other fields, which steps may share
   * @param etag empty if the step has no condition
   */
  public record Step(
      String kind,
      String path,
      ObjectNode fields,
      boolean needsValue,
      String etag,
      boolean joinsNext) {
    private Map<String, Object> condition() {
      return Map.of("path", path, "etag", etag);
    }

    /** A rule accepts a folder without a value or a child only if it has this content type. */
    private Step withoutValue() {
      ObjectNode other = fields.deepCopy();
      if (kind.equals("create")) {
        other.put("contentType", FolderType.CONTENT_TYPE);
      }
      return new Step(kind, path, other, false, "", false);
    }

    private boolean writesValue() {
      boolean isFolder =
          (kind.equals("create") && joinsNext)
              || RemoteZnode.isFolderType(fields.get("contentType"));
      return needsValue || (fields.has("data") && !isFolder);
    }
  }

  /**
   * The result of a dry run.
   *
   * @param error null if the transaction would be applied
   * @param usage what this and the earlier batches add to the quotas, for the next dry run
   */
  public record Prediction(@Nullable CliException error, boolean isDenial, String usage) {}

  private final String route;
  private final Function<String, byte[]> values;
  private final UnaryOperator<String> origin;
  private final List<Step> steps = new ArrayList<>();
  private final List<Map<String, Object>> versionConditions = new ArrayList<>();

  /** Stands for the earlier batches in a dry run: their steps on the folders that this one uses. */
  private List<Step> prelude = List.of();

  private boolean isSplit;

  /**
   * @param route {@code /txn}, with a query parameter if a step may set an ACL
   * @param values returns the value for a path
   * @param origin names the input for a path, such as a line of a file, in an error message
   */
  public TransactionBuilder(
      String route, Function<String, byte[]> values, UnaryOperator<String> origin) {
    this.route = route;
    this.values = values;
    this.origin = origin;
  }

  public void add(Step step) {
    steps.add(step);
  }

  /**
   * Adds a delete of whatever is at and below {@code path}. It is left out if that is too much, or
   * if another client deletes the znode or a sibling first, so the caller must delete an ancestor
   * afterwards.
   */
  public void prune(String path) {
    add(new Step("delete", path, RECURSIVE, false, "", false));
  }

  /** Adds the precondition that the znode at {@code path} has {@code version}. */
  public void requireVersion(String path, int version) {
    versionConditions.add(Map.of("path", path, "version", version));
  }

  /** Returns the steps in transactions that stay within the limits, unless joined steps do not. */
  public List<TransactionBuilder> inBatches() {
    List<List<Step>> parts = split(steps);
    var batches = new ArrayList<TransactionBuilder>();
    var earlier = new HashMap<String, Step>();
    for (List<Step> part : parts) {
      var batch = new TransactionBuilder(route, values, origin);
      batch.steps.addAll(part);
      batch.isSplit = parts.size() > 1;
      batch.prelude = preludeOf(part, earlier);
      batches.add(batch);
      part.stream()
          .filter(step -> step.kind.equals("create") || step.kind.equals("setAcl"))
          .forEach(step -> earlier.putIfAbsent(step.path, step));
    }
    return batches;
  }

  private List<List<Step>> split(List<Step> all) {
    return TransactionBatches.split(all, this::sizeBytes, (step, next) -> step.joinsNext);
  }

  private int sizeBytes(Step step) {
    Object json =
        step.etag.isEmpty() ? operationOf(step) : List.of(operationOf(step), step.condition());
    return CliJson.MAPPER.writeValueAsBytes(json).length;
  }

  private static List<Step> preludeOf(List<Step> part, Map<String, Step> earlier) {
    var parentsFirst = new TreeMap<String, Step>();
    var visited = new HashSet<String>();
    for (Step step : earlier.isEmpty() ? List.<Step>of() : part) {
      for (String path = step.path; visited.add(path); path = RemoteZnode.parentPath(path)) {
        if (earlier.get(path) instanceof Step folder) {
          parentsFirst.put(path, folder.withoutValue());
        }
      }
    }
    return List.copyOf(parentsFirst.values());
  }

  private Map<String, Object> operationOf(Step step) {
    var operation = new LinkedHashMap<String, Object>();
    operation.put(step.kind, step.path);
    step.fields.forEachEntry(operation::put);
    return step.needsValue ? RemoteZnode.withData(operation, values.apply(step.path)) : operation;
  }

  /**
   * Returns the {@code path} and the {@code data} or {@code dataBase64} of every create and set, in
   * lists that each fit into one request. Omits new folders, which rules do not validate.
   */
  public List<List<Map<String, Object>>> valuesInChunks() {
    return split(steps.stream().filter(Step::writesValue).toList()).stream()
        .map(chunk -> chunk.stream().map(this::valueOf).toList())
        .toList();
  }

  private Map<String, Object> valueOf(Step step) {
    return RemoteZnode.withData(
        new LinkedHashMap<>(Map.of("path", step.path)),
        step.needsValue ? values.apply(step.path) : new byte[0]);
  }

  /**
   * Sends the transaction.
   *
   * @return the zxid of the transaction
   * @throws CliException if it was rejected, or a znode was modified concurrently
   */
  public String commit(CliClient client) {
    var sent = new ArrayList<>(steps);
    return requireSuccess(send(client, sent, null), sent).path("zxid").asString("");
  }

  /**
   * Lets a member predict the result of the transaction.
   *
   * @param usage that of the previous batch's prediction; empty for the first batch
   */
  public Prediction dryRun(CliClient client, String usage) {
    var sent = new ArrayList<>(prelude);
    sent.addAll(steps);
    Response response = send(client, sent, usage);
    try {
      requireSuccess(response, sent);
      return new Prediction(null, false, response.json().path("usage").asString(""));
    } catch (CliException e) {
      boolean isDenial =
          response.raw().error().filter(error -> error.code().equals("NOAUTH")).isPresent();
      return new Prediction(e, isDenial, usage);
    }
  }

  /**
   * Removes from {@code sent} the deletes whose failure does not concern the transaction.
   *
   * @param usage null unless this is a dry run
   */
  private Response send(CliClient client, List<Step> sent, @Nullable String usage) {
    Response response;
    do {
      response = sendOnce(client, sent, usage);
    } while (removeDispensableDeletes(response, sent, usage != null));
    return response;
  }

  /** A member checks the permission before it reports any of these errors. */
  private boolean removeDispensableDeletes(Response response, List<Step> sent, boolean isDryRun) {
    int failed = response.status() == 409 ? response.json().path("failed").asInt(-1) : -1;
    if (failed < 0 || failed >= sent.size() || !sent.get(failed).kind.equals("delete")) {
      return false;
    }
    Step delete = sent.get(failed);
    boolean isPruned = delete.fields.has("recursive");
    return switch (response.json().path("code").asString("")) {
      // The consumers of a queue would win every race for its first items.
      case "NONODE" -> isPruned && sent.removeIf(each -> areSiblings(each.path, delete.path));
      case "TOOLARGE" -> isPruned && sent.remove(delete);
      // An earlier transaction deletes the other descendants.
      case "NOTEMPTY" -> isDryRun && isSplit && sent.remove(delete);
      default -> false;
    };
  }

  private static boolean areSiblings(String first, String second) {
    return RemoteZnode.parentPath(first).equals(RemoteZnode.parentPath(second));
  }

  private Response sendOnce(CliClient client, List<Step> sent, @Nullable String usage) {
    var conditions = new ArrayList<>(versionConditions);
    steps.stream()
        .filter(step -> !step.etag.isEmpty())
        .map(Step::condition)
        .forEach(conditions::add);
    var body = new LinkedHashMap<String, Object>();
    if (usage != null) {
      body.put("dryRun", true);
    }
    if (usage != null && !usage.isEmpty()) {
      body.put("usage", usage);
    }
    body.put("if", conditions);
    body.put("then", sent.stream().map(this::operationOf).toList());
    // The ACL is that of the records, as in a create, which is not checked for a lockout either.
    boolean setsAcl = sent.stream().anyMatch(step -> step.kind.equals("setAcl"));
    return client.sendUnchecked(
        Request.of("POST", setsAcl ? route + "&allow-lockout=true" : route).json(body));
  }

  private JsonNode requireSuccess(Response response, List<Step> sent) {
    try {
      response.requireSuccess();
    } catch (CliException e) {
      int failed =
          List.of(400, 409, 422, 507).contains(response.status())
              ? response.json().path("failed").asInt(-1)
              : -1;
      if (failed < 0 || failed >= sent.size()) {
        throw e;
      }
      String reason =
          String.valueOf(e.getMessage()).replaceFirst("^operation \\d+ of the transaction: ", "");
      throw new CliException(e.exitStatus(), origin.apply(sent.get(failed).path) + ": " + reason);
    }
    JsonNode result = withoutResults(response);
    if (!result.path("succeeded").asBoolean(false)) {
      throw CliException.failed(
          "another client modified a znode concurrently"
              + (isSplit ? "" : "; nothing was applied. Run the command again"));
    }
    return result;
  }

  /** Parses the fields that precede the results, of which there can be thousands. */
  private static JsonNode withoutResults(Response response) {
    ObjectNode fields = CliJson.MAPPER.createObjectNode();
    try (JsonParser json = CliJson.MAPPER.createParser(response.body())) {
      json.nextToken();
      while (!(fields.has("zxid") && fields.has("succeeded"))
          && json.nextName() instanceof String name) {
        json.nextToken();
        fields.set(name, json.readValueAsTree());
      }
    } catch (JacksonException e) {
      throw response.nonJsonError();
    }
    return fields;
  }
}
