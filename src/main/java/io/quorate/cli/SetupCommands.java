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

/** The {@code --setup} forms of {@code plan}, {@code apply} and {@code export}. */
final class SetupCommands {
  private static final String NOTHING_CHANGED = "; nothing was changed";

  private final CliCommand command;
  private final SetupFile file;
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
        RemoteZnode.requirePath(path),
        "in a setup file",
        "etcd's roles or the policy of / govern them");
  }

  private static String target(String path) {
    return "/setup?path=" + CliClient.urlEncode(RemoteZnode.requirePath(path));
  }

  /** Prints the plan, and returns whether the cluster differs from the file. */
  boolean plan() {
    return printPlan().hasDifferences();
  }

  /**
   * Prints the plan, and applies it.
   *
   * @throws CliException unless the cluster then matches the file
   */
  void apply(boolean yes) {
    SetupPlan plan = printPlan();
    List<String> omissions = plan.omissions();
    if (plan.hasWrites()) {
      command.confirm("Apply?", yes);
      omissions = parse(send(Request.of("POST", target).ifMatch(plan.etag()))).omissions();
      if (!command.cli.isJson()) {
        command.printer().line("applied");
      }
    }
    if (!omissions.isEmpty()) {
      String others = plan.hasWrites() ? "; the other changes were applied" : NOTHING_CHANGED;
      throw new CliException(
          CliException.EXIT_OUTCOME_UNKNOWN,
          omissions.getFirst() + others + ". Remove the cause, and apply the file again");
    }
    // The response to a retry lacks these, and the write was conditional on the plan.
    if (!plan.unresolved().isEmpty()) {
      throw CliException.failed("the result is incomplete: " + plan.unresolved().getFirst());
    }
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
    plan.unresolved().forEach(command::warn);
    return plan;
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
}
