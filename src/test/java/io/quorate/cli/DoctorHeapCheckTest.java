package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class DoctorHeapCheckTest {
  @Test
  void findingNamesTheLimitingVoterAndItsConsumers() {
    assertThat(findings(member(1, 256, 120), member(2, 128, 120)))
        .singleElement()
        .asString()
        .contains("member 2, which limits", "kept versions 120 MB", "quorate purge");
  }

  @Test
  void freeBudgetAndMembersWithoutAHeapReportAreNoFinding() {
    assertThat(findings(member(1, 256, 120), Map.of("id", 2))).isEmpty();
  }

  private static Object member(int id, int budgetMegabytes, int keptMegabytes) {
    int kept = keptMegabytes << 20;
    return Map.of(
        "id",
        id,
        "heap",
        Map.of("budget", budgetMegabytes << 20, "used", kept, "keptVersions", kept));
  }

  private static List<String> findings(Object... members) {
    var findings = new ArrayList<String>();
    DoctorHeapCheck.run(
        new JsonMapper().valueToTree(members),
        (finding, remedy) -> findings.add(finding + ": " + remedy));
    return findings;
  }
}
