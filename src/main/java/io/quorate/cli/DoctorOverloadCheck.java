package io.quorate.cli;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The check of {@link Doctor} for overloaded members. */
final class DoctorOverloadCheck {
  private DoctorOverloadCheck() {}

  /**
   * @param reporter receives each finding and its remedy
   * @param warner receives what does not change the exit status
   */
  static void run(CliClient client, BiConsumer<String, String> reporter, Consumer<String> warner) {
    JsonNode overload = client.send(Request.of("GET", "/diagnostics/overload")).json();
    int suspended = overload.path("expirySuspended").asInt(0);
    for (JsonNode member : overload.path("members")) {
      List<String> causes = member.path("causes").valueStream().map(JsonNode::asString).toList();
      String finding =
          "member %s is %s%s"
              .formatted(
                  member.path("id").asString(""),
                  describe(causes),
                  suspended == 0
                      ? ""
                      : "; sessions and leases whose expiry is suspended: " + suspended);
      String remedy =
          causes.stream().map(DoctorOverloadCheck::remedy).collect(Collectors.joining("; "));
      // A start or a short CPU spike can coincide with any run, and is no fault by itself.
      if (causes.contains("connections") || causes.contains("memory")) {
        reporter.accept(finding, remedy);
      } else {
        warner.accept(finding + ": " + remedy);
      }
    }
  }

  private static String describe(List<String> causes) {
    return causes.equals(List.of("starting"))
        ? "starting"
        : "overloaded (" + String.join(", ", causes) + ")";
  }

  private static String remedy(String cause) {
    return switch (cause) {
      case "starting" -> "wait until it has started";
      case "cpu" -> "add CPUs, or observers that take over clients";
      case "connections" ->
          "raise the limit that its log names, or spread the clients over more members";
      case "memory" -> "raise -Xmx, or spread the clients over more members";
      default -> "see docs/operating/troubleshooting.md";
    };
  }
}
