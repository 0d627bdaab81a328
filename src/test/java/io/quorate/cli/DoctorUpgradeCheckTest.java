package io.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class DoctorUpgradeCheckTest {
  private static final Object NEW = Map.of("id", 1, "version", "0.2.0", "formatLevel", 6);
  private static final Object OLD = Map.of("id", 2, "version", "unknown", "formatLevel", 5);
  private static final Object UNREACHABLE = Map.of("id", 3);

  @Test
  void completeUpgradeNamesTheFinalization() {
    assertThat(finding(5, NEW)).contains("level 5", "version 0.2.0, level 6", "--finalize-upgrade");
  }

  @Test
  void incompleteUpgradeNamesTheMembers() {
    assertThat(finding(5, NEW, OLD)).contains("member 2 has version unknown", "start all members");
    assertThat(finding(5, NEW, UNREACHABLE)).contains("start all members");
  }

  @Test
  void finalizedUpgradeAndUnreachableMembersAreNoFinding() {
    assertThat(finding(6, NEW, UNREACHABLE)).isEmpty();
    assertThat(finding(0, UNREACHABLE)).isEmpty();
  }

  private static String finding(int level, Object... members) {
    var text = new StringBuilder();
    DoctorUpgradeCheck.run(
        new JsonMapper().valueToTree(Map.of("formatLevel", level, "members", List.of(members))),
        (finding, remedy) -> text.append(finding).append(remedy));
    return text.toString();
  }
}
