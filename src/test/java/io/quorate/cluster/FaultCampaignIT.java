package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.cluster.FaultInjectionRun.Access;
import io.quorate.cluster.check.Operation;
import io.quorate.testing.Prerequisite;
import io.quorate.testing.Requires;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A short run of {@code tools/fault-campaign}. Options: {@code -Dquorate.campaign.seconds}, {@code
 * -Dquorate.campaign.members}, {@code -Dquorate.campaign.access} ({@code open} or {@code closed};
 * by default {@code closed}, and both with {@code quorate.campaigns}) and {@code -Dquorate.seed}.
 * An even seed puts the members in distant zones, unless {@code -Dquorate.campaign.apart} overrides
 * it.
 */
@Tag("campaign")
@Requires({Prerequisite.NETWORK_NAMESPACES, Prerequisite.MOUNT, Prerequisite.C_COMPILER})
class FaultCampaignIT {
  static List<Access> accessModes() {
    String only = System.getProperty("quorate.campaign.access");
    if (only != null) {
      return List.of(Access.valueOf(only.toUpperCase(Locale.ROOT)));
    }
    return Boolean.getBoolean("quorate.campaigns")
        ? List.of(Access.values())
        : List.of(Access.CLOSED);
  }

  @ParameterizedTest
  @MethodSource("accessModes")
  void faultsLoseNoWriteAndHistoriesAreLinearizable(Access access, @TempDir Path dir)
      throws Exception {
    int seconds = Integer.getInteger("quorate.campaign.seconds", 30);
    int size = Integer.getInteger("quorate.campaign.members", 3);
    long seed = Long.getLong("quorate.seed", System.nanoTime());
    boolean multiZone =
        Boolean.parseBoolean(System.getProperty("quorate.campaign.apart", "" + (seed % 2 == 0)));
    System.out.println("FaultCampaignIT, -Dquorate.seed=" + seed);
    String name = "fault-campaign-" + size + "-" + access.name().toLowerCase(Locale.ROOT);
    try (var run = new FaultInjectionRun(size, multiZone, access, seed, dir)) {
      FaultInjectionRun.Report report;
      try {
        report = run.run(Duration.ofSeconds(seconds));
      } finally {
        run.copyOutputsTo(Path.of("target", name));
      }
      System.out.println("FaultCampaignIT:\n" + report.markdown());
      Files.writeString(Path.of("target", name + ".md"), report.markdown(), StandardCharsets.UTF_8);

      assertThat(report.violations()).isEmpty();
      assertThat(report.operations()).containsKeys(Operation.Kind.values());
      assertThat(report.createdNodes()).isPositive();
    }
  }
}
