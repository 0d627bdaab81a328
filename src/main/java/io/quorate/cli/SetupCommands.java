package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.cli.client.CliClient.Response;
import io.quorate.cli.client.CliException;
import io.quorate.cli.client.RemoteZnode;
import io.quorate.cli.setup.SetupExport;
import io.quorate.cli.setup.SetupFile;
import io.quorate.cli.setup.SetupPlan;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The {@code --setup} forms of {@code plan}, {@code apply} and {@code export}. */
final class SetupCommands {
  private static final String NOTHING_CHANGED = "; nothing was changed";

  private final CliCommand command;
  private final SetupFile file;
  private final boolean deletes;
  private final String target;

  /**
   * Reads the file.
   *
   * @param path the subtree in which {@code --delete} reports what the file does not cover
   */
  SetupCommands(
      CliCommand command, Path file, String path, boolean deletes, WiderAccessOption widerAccess) {
    this.command = command;
    this.file = new SetupFile(file);
    this.deletes = deletes;
    target = widerAccess.ifSet(target(path) + "&delete=" + deletes);
  }

  /** Prints the setup at and below {@code path}. */
  static void export(CliCommand command, String path) {
    var export = new SetupExport(command.client().send(Request.of("GET", target(path))).body());
    if (command.cli.isJson()) {
      command.printer().json(export.document());
    } else {
      command.printer().bytes(export.yaml().getBytes(StandardCharsets.UTF_8));
    }
    EtcdKeySupport.warnIfKeysSkipped(
        command,
        RemoteZnode.normalizePath(path),
        "in a setup file",
        "etcd's roles or the policy of / govern them");
  }

  private static String target(String path) {
    return "/setup?path=" + CliClient.urlEncode(RemoteZnode.normalizePath(path));
  }

  /** Prints the plan, and returns whether the cluster differs from the file. */
  boolean plan() {
    SetupPlan plan = printPlan();
    findObstacle(plan).ifPresent(obstacle -> command.warn("apply would fail: " + obstacle));
    return plan.hasDifferences();
  }

  /**
   * Prints the plan, and applies it.
   *
   * @throws CliException unless the cluster then matches the file
   */
  void apply(boolean yes) {
    SetupPlan plan = printPlan();
    Optional<String> obstacle = findObstacle(plan);
    if (obstacle.isPresent()) {
      throw CliException.failed(obstacle.get() + NOTHING_CHANGED);
    }
    SetupPlan result = plan;
    if (plan.hasWrites()) {
      command.confirm("Apply?", yes);
      result = write(plan);
      if (!command.cli.isJson()) {
        command.printer().line("applied");
      }
    }
    requireComplete(result);
  }

  private SetupPlan printPlan() {
    SetupPlan plan = parse(send(Request.of("POST", target + "&dryRun=true").readOnly()));
    if (command.cli.isJson()) {
      command.printer().json(plan.document());
    } else {
      plan.print(command.printer());
    }
    plan.warnings().forEach(command::warn);
    plan.omissions().forEach(omission -> command.warn("apply would be incomplete: " + omission));
    plan.leftovers().forEach(command::warn);
    return plan;
  }

  private Optional<String> findObstacle(SetupPlan plan) {
    return plan.droppedVersions() > 0 && !deletes
        ? Optional.of("dropping " + plan.droppedVersions() + " kept versions needs --delete")
        : Optional.empty();
  }

  private SetupPlan write(SetupPlan plan) {
    Response response = send(Request.of("POST", target).ifMatch(plan.etag()));
    if (response.raw().error().isPresent() && !plan.omissions().isEmpty()) {
      // The rejected request may be the retry of an incomplete apply whose response was lost.
      throw new CliException(
          CliException.EXIT_OUTCOME_UNKNOWN,
          response.error().getMessage() + "; quorate plan shows whether anything was applied");
    }
    return parse(response);
  }

  private Response send(Request request) {
    return command.client().sendUnchecked(request.json(file.content()));
  }

  private SetupPlan parse(Response response) {
    if (response.raw().error().isEmpty()) {
      return new SetupPlan(file, response.json());
    }
    CliException error = response.error();
    boolean isAboutFile = error.isRejection() || response.status() == 507;
    boolean isFromMember = response.header("Content-Type").contains("problem+json");
    if (isAboutFile && isFromMember && error.exitStatus() == CliException.EXIT_FAILED) {
      throw CliException.failed(file.locate(response.json(), error.getMessage() + NOTHING_CHANGED));
    }
    throw error;
  }

  private static void requireComplete(SetupPlan result) {
    List<String> omissions = result.omissions();
    if (!omissions.isEmpty()) {
      throw new CliException(
          CliException.EXIT_OUTCOME_UNKNOWN,
          omissions.getFirst()
              + "; the other changes were applied. Remove the cause, and apply the file again");
    }
    List<String> leftovers = result.leftovers();
    if (!leftovers.isEmpty()) {
      throw CliException.failed("the result is incomplete: " + leftovers.getFirst());
    }
  }
}
