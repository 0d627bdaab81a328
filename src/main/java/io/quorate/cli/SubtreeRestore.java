package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.client.Secrets;
import io.quorate.cli.subtree.ValueDiff;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Implements {@code restore PATH}: previews a restore of znodes, prompts for confirmation and
 * applies it.
 *
 * @param changedIn the zxid whose changes are restored; null for the whole subtree
 * @param restoresAcls whether existing znodes get their earlier ACLs
 */
record SubtreeRestore(
    CliCommand command,
    String root,
    String at,
    @Nullable String changedIn,
    boolean restoresAcls,
    WiderAccessOption widerAccess,
    InBatchesOption inBatches) {
  /** Maximum number of znodes for which the preview shows a value diff. */
  private static final int MAX_VALUE_DIFFS = 20;

  /** Maximum number of consecutive requests that do not reduce the remaining transactions. */
  private static final int MAX_ATTEMPTS = 10;

  /** One request applies all batches of a queue. */
  private static final Duration BATCHES_TIMEOUT = Duration.ofMinutes(10);

  /** The errors of a plan that a concurrent write has outdated. Nothing was applied. */
  private static final Set<String> CONFLICT_CODES =
      Set.of("NOTEMPTY", "NONODE", "NODEEXISTS", "BADVERSION");

  static final String CHANGED_SINCE_PREVIEW =
      "another client has changed %s since the preview, so review the new one; --yes restores without this check";

  static final String SKIPPED_RECIPE =
      "%s is a queue, counter, lock, barrier or group, and is not restored";

  /** The result of a dry run. */
  private record Preview(JsonNode plan, String zxid, String etag, boolean isSplit) {
    boolean isEmpty() {
      return plan.path("changes").isEmpty();
    }
  }

  void dryRun(Secrets secrets) {
    preview(secrets);
  }

  void run(Secrets secrets, boolean yes) {
    var progress = new BatchProgress(command);
    Preview first = preview(secrets);
    if (first.isEmpty()) {
      return;
    }
    // The first transactions are unknown if their response is lost.
    long undoZxid = Long.decode(first.zxid);
    String undoOptions = restoresAcls ? " --restore-acls" : "";
    try {
      for (Preview shown = first; !shown.isEmpty(); shown = preview(secrets)) {
        command.confirm("Restore?", yes);
        if (shown.isSplit && progress.count() == 0) {
          progress.announceUndo(undoZxid, root, undoOptions);
        }
        if (apply(shown, yes, progress)) {
          break;
        }
        command.warn(CHANGED_SINCE_PREVIEW.formatted(root));
      }
    } catch (CliException e) {
      throw progress.interruptedBy(e);
    }
    String verb = skipsKeys(first.plan) ? "restored the znodes only" : "restored";
    if (progress.count() == 0) {
      command.warn("nothing left to restore at " + at);
    } else if (first.isSplit || progress.count() > 1) {
      progress.printWithUndoTo(undoZxid, verb, root, undoOptions);
    } else {
      progress.printWithUndo(verb, root, undoOptions);
    }
  }

  /** Prints what a restore would change now. */
  private Preview preview(Secrets secrets) {
    Response atomic = command.client().sendUnchecked(request(true, false));
    boolean isSplit = inBatches.isSet && atomic.status() == 413;
    Response dryRun = isSplit ? command.client().sendUnchecked(request(true, true)) : atomic;
    JsonNode plan = dryRun.requireSuccess().json();
    printChanges(plan, secrets);
    for (JsonNode recipe : plan.path("skipped")) {
      String path = recipe.asString("");
      String values =
          compare(
              secrets,
              path,
              plan.path("at").asString(""),
              (current, past) ->
                  SubtreePlan.formatCounter(
                      new String(current, StandardCharsets.UTF_8),
                      new String(past, StandardCharsets.UTF_8)));
      command.warn(SKIPPED_RECIPE.formatted(path) + values);
    }
    if (skipsKeys(plan)) {
      command.warn(
          "etcd keys are not restored with znodes; to restore them: quorate restore %s --at %s"
              .formatted(root.equals("/") ? "--all-keys" : "--prefix " + root + "/", at));
    }
    return new Preview(plan, dryRun.header("Quorate-Zxid"), dryRun.header("ETag"), isSplit);
  }

  private boolean skipsKeys(JsonNode plan) {
    return plan.has("keys") && changedIn == null;
  }

  private void printChanges(JsonNode plan, Secrets secrets) {
    int diffCount = 0;
    for (JsonNode change : plan.path("changes")) {
      String kind = change.path("change").asString("");
      String path = change.path("path").asString("");
      boolean showsDiff =
          kind.equals("set") && !command.cli.isJson() && diffCount++ < MAX_VALUE_DIFFS;
      command.print(
          change,
          SubtreePlan.formatChange(command.printer(), kind, path)
              + (showsDiff ? valueDiff(secrets, path, plan.path("at").asString("")) : ""));
    }
  }

  /** Returns the diff from the current value to that at {@code zxid}; empty if either is absent. */
  private String valueDiff(Secrets secrets, String path, String zxid) {
    return compare(
        secrets,
        path,
        zxid,
        (current, past) -> ValueDiff.formatDiff(command.printer(), current, past));
  }

  private String compare(
      Secrets secrets, String path, String zxid, BiFunction<byte[], byte[], String> format) {
    CliClient client = command.client();
    try {
      JsonNode current = secrets.read(client, CliClient.target("/znodes", path, "view", "node"));
      JsonNode restored =
          secrets.read(client, CliClient.target("/znodes", path, "view", "node", "at", zxid));
      return Secrets.isMasked(current) || Secrets.isMasked(restored)
          ? Secrets.PLACEHOLDER
          : format.apply(RemoteZnode.decodeData(current), RemoteZnode.decodeData(restored));
    } catch (CliException e) {
      if (!List.of(401, 403, 404, 410).contains(e.httpStatus())) {
        throw e;
      }
      return "";
    }
  }

  /**
   * The member cannot plan again itself, because the rejection consumes the idempotency key.
   *
   * @return false if the user has confirmed a preview that is outdated
   */
  private boolean apply(Preview shown, boolean yes, BatchProgress progress) {
    String etag = yes ? "" : shown.etag;
    int minRemaining = Integer.MAX_VALUE;
    int attempts = 0;
    while (minRemaining > 0) {
      if (++attempts > MAX_ATTEMPTS) {
        throw CliException.failed("other clients change " + root + " faster than it is restored");
      }
      Response response =
          command.client().sendUnchecked(request(false, shown.isSplit).ifMatch(etag));
      if (response.isPlanOutdated()) {
        return false;
      }
      boolean isConflict =
          response.raw().error().filter(error -> CONFLICT_CODES.contains(error.code())).isPresent();
      if (!isConflict || attempts == MAX_ATTEMPTS) {
        int remaining = addToProgress(response.requireSuccess().json(), progress);
        attempts = remaining < minRemaining ? 0 : attempts;
        minRemaining = Math.min(minRemaining, remaining);
        etag = etag.isEmpty() ? "" : response.header("ETag");
      }
    }
    return true;
  }

  /** Returns the number of remaining transactions. */
  private static int addToProgress(JsonNode result, BatchProgress progress) {
    if (result.has("transactions")) {
      result.path("transactions").forEach(zxid -> progress.add(zxid.asString("")));
    } else if (result.hasNonNull("zxid")) {
      progress.add(result.path("zxid").asString(""));
    }
    int remaining = result.path("remainingTransactions").asInt(0);
    progress.show(remaining);
    return remaining;
  }

  private Request request(boolean isDryRun, boolean isSplit) {
    var body = new LinkedHashMap<String, Object>();
    body.put("path", root);
    body.put("at", at);
    if (changedIn != null) {
      body.put("changedIn", changedIn);
    }
    body.put("keepAcls", !restoresAcls);
    body.put("dryRun", isDryRun);
    Request request = Request.of("POST", widerAccess.ifSet("/restore"));
    if (isSplit) {
      body.put("inBatches", true);
      request.readTimeout(BATCHES_TIMEOUT);
    }
    return request.json(body);
  }
}
