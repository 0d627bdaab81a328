package io.quorate.cli.setup;

import io.quorate.cli.client.ControlCharacters;
import io.quorate.cli.client.Printer;
import io.quorate.cli.client.Printer.Colour;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** A member's response to {@code POST /setup}: what it would change, or has changed. */
public record SetupPlan(SetupFile file, JsonNode response) {

  /** Identifies the policies and rules that the plan saw. */
  public String etag() {
    return '"' + response.path("etag").asString("") + '"';
  }

  public boolean hasWrites() {
    return !response.path("changes").isEmpty() || !response.path("missingPaths").isEmpty();
  }

  /** A missing path is no difference. */
  public boolean hasDifferences() {
    return Stream.of("changes", "omitted", "outside")
        .flatMap(this::list)
        .anyMatch(difference -> !text(difference, "section").equals("path"));
  }

  private long droppedVersions() {
    return response.path("droppedVersions").asLong(0);
  }

  public List<String> warnings() {
    return describe("warnings", warning -> text(warning, "detail"));
  }

  /** Describes the changes that are left out, because they would hold up a revocation. */
  public List<String> omissions() {
    return describe(
        "omitted", omission -> text(omission, "detail") + " (" + text(omission, "code") + ")");
  }

  /** Describes the access and the rules that the file removes, but that stay in effect. */
  public List<String> unresolved() {
    return Stream.concat(
            list("retainedAccess").map(SetupPlan::describeRetainedAccess),
            list("outside").map(SetupPlan::describeOutside))
        .toList();
  }

  private static String describeRetainedAccess(JsonNode access) {
    String permissions =
        access
            .path("perms")
            .valueStream()
            .map(JsonNode::asString)
            .collect(Collectors.joining(", "));
    return ("%s keeps %s in the policy of %s, which the file lacks; add that policy, or pass --delete."
            + " Once the revocation is applied, repeating the command does not detect this")
        .formatted(text(access, "who"), permissions, text(access, "path"));
  }

  private static String describeOutside(JsonNode outside) {
    return ("--delete keeps the %1$s of %2$s, outside the file's paths; add the line \"%2$s:\" for"
            + " its removal, or pass a narrower PATH")
        .formatted(text(outside, "section"), text(outside, "path"));
  }

  /** Returns the plan for {@code -o json}. */
  public JsonNode document() {
    return ((ObjectNode) response).deepCopy().without(List.of("etag", "applied"));
  }

  public void print(Printer printer) {
    list("changes").forEach(change -> printChange(printer, change));
    list("missingPaths")
        .map(path -> ControlCharacters.escapeLine(path.asString()))
        .forEach(path -> printer.line("  " + path + " is missing; apply creates it"));
    int changeCount = response.path("changes").size();
    int outsideCount = response.path("outside").size();
    var summary = new StringBuilder(changeCount == 0 ? "no changes" : count(changeCount, "change"));
    if (droppedVersions() > 0) {
      summary.append("; ").append(count(droppedVersions(), "kept version") + " would be dropped");
    }
    if (outsideCount > 0) {
      summary.append("; ").append(count(outsideCount, "difference") + " outside the file's paths");
    }
    printer.line(summary.toString());
  }

  private static void printChange(Printer printer, JsonNode change) {
    String heading =
        ControlCharacters.escapeLine(text(change, "section") + " " + text(change, "path"));
    printer.line(
        switch (text(change, "action")) {
          case "add" -> printer.coloured(Colour.ADDED, "+ " + heading);
          case "remove" -> printer.coloured(Colour.REMOVED, "- " + heading);
          default -> printer.coloured(Colour.CHANGED, "~ " + heading);
        });
    for (JsonNode detail : change.path("details")) {
      printer.line("    " + ControlCharacters.escapeLine(detail.asString()));
    }
  }

  private List<String> describe(String field, Function<JsonNode, String> message) {
    return list(field)
        .map(finding -> file.locate(finding, message.apply(finding)))
        .distinct()
        .toList();
  }

  private Stream<JsonNode> list(String field) {
    return response.path(field).valueStream();
  }

  private static String text(JsonNode object, String field) {
    return object.path(field).asString("");
  }

  private static String count(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }
}
