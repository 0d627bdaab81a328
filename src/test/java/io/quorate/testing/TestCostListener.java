package io.quorate.testing;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Profiles a test run on Linux. It appends a row per class and method to {@code costs.tsv} in the
 * directory {@code quorate.test-logs}: the CPU time and the elapsed time in milliseconds, then the
 * name. The CPU time includes the child processes that exited during the test.
 *
 * <p>JUnit loads this listener through {@code META-INF/services}. Tests must run sequentially.
 */
public final class TestCostListener implements TestExecutionListener {
  private static final Path PROCESS_STATUS = Path.of("/proc/self/stat");
  private static final int MS_PER_CLOCK_TICK = 10;

  private record Clocks(long cpuMs, long elapsedMs) {}

  private final Map<TestIdentifier, Clocks> starts = new HashMap<>();
  private @Nullable Path directory;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    if (Files.exists(PROCESS_STATUS)) {
      directory =
          plan.getConfigurationParameters().get("quorate.test-logs").map(Path::of).orElse(null);
    }
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (directory != null && name(test) != null) {
      starts.put(test, readClocks());
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Clocks start = starts.remove(test);
    if (directory == null || start == null) {
      return;
    }
    Clocks end = readClocks();
    String row =
        "%d\t%d\t%s\n"
            .formatted(end.cpuMs - start.cpuMs, end.elapsedMs - start.elapsedMs, name(test));
    try {
      Files.writeString(
          Files.createDirectories(directory).resolve("costs.tsv"), row, CREATE, APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns null for the engine, and for one invocation of a parameterized or dynamic test. */
  private static @Nullable String name(TestIdentifier test) {
    boolean isInvocation = test.getUniqueIdObject().getLastSegment().getValue().startsWith("#");
    return switch (test.getSource().orElse(null)) {
      case ClassSource source when !isInvocation -> source.getClassName();
      case MethodSource source when !isInvocation ->
          source.getClassName() + "#" + source.getMethodName();
      case null, default -> null;
    };
  }

  private static Clocks readClocks() {
    String status;
    try {
      status = Files.readString(PROCESS_STATUS);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // proc(5): field 3 follows the command's name; 14 to 17 are utime, stime, cutime and cstime.
    String[] fields = status.substring(status.lastIndexOf(')') + 2).split(" ");
    long ticks = 0;
    for (int field = 14; field <= 17; field++) {
      ticks += Long.parseLong(fields[field - 3]);
    }
    return new Clocks(ticks * MS_PER_CLOCK_TICK, System.nanoTime() / 1_000_000);
  }
}
