package io.quorate.cli;

import java.util.Comparator;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * A problem that {@code doctor} prints, with the severity that {@code /diagnostics/doctor} uses.
 */
record DoctorFinding(String severity, String finding, String remedy) {
  private static final List<String> SEVERITIES = List.of("critical", "major", "minor");

  static final Comparator<DoctorFinding> WORST_FIRST =
      Comparator.comparingInt(found -> SEVERITIES.indexOf(found.severity));

  static DoctorFinding of(JsonNode document) {
    return new DoctorFinding(
        document.path("severity").asString("major"),
        document.path("finding").asString(""),
        document.path("remedy").asString(""));
  }
}
