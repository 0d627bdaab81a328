package io.quorate.app.jvm;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GcControlTest {
  @Test
  void fullGcShrinkRestoresHeapOptions() throws Exception {
    List<String> before = options();

    new GcControl().shrinkWithFullGc();

    assertThat(options()).isEqualTo(before);
  }

  @Test
  @Tag("campaign")
  void concurrentShrinkReleasesHeapWithoutFullGc() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseG1GC",
                "-Xms16m",
                "-Xmx512m",
                "-Xlog:gc",
                "-cp",
                System.getProperty("java.class.path"),
                ShrinkAfterLoad.class.getName())
            .redirectErrorStream(true)
            .start();

    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(output)
        .contains("less than half: true", "options as before: true")
        .doesNotContain("Pause Full");
  }

  /** Runs in a separate JVM that uses G1. */
  static final class ShrinkAfterLoad {
    private ShrinkAfterLoad() {}

    public static void main(String[] arguments) throws Exception {
      var load = new ArrayList<byte[]>();
      while (load.size() < 2_000) {
        load.add(new byte[100_000]);
      }
      load.clear();
      long heapBytes = Runtime.getRuntime().totalMemory();
      List<String> before = options();

      new GcControl().shrinkConcurrently();

      System.out.println("less than half: " + (Runtime.getRuntime().totalMemory() < heapBytes / 2));
      System.out.println("options as before: " + options().equals(before));
    }
  }

  private static List<String> options() {
    var vm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    return Stream.of("MinHeapFreeRatio", "MaxHeapFreeRatio", "G1PeriodicGCInterval")
        .map(name -> vm.getVMOption(name).getValue())
        .toList();
  }
}
