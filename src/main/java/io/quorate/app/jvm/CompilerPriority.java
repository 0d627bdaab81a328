package io.quorate.app.jvm;

import io.quorate.cli.process.Libc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lowers the scheduling priority of HotSpot's C2 threads on Linux, where each thread has its own
 * nice value. C2 then gets little CPU time on busy cores. While its queue is long, HotSpot compiles
 * with C1 and without profiling, which is much cheaper.
 *
 * <p>An unprivileged process cannot raise a priority again, so it lasts as long as the thread.
 *
 * <p>Higher compile thresholds would help almost as much, but delay every cluster's peak
 * throughput. A safepoint may wait for C2, so its nice value is not the highest. A priority has
 * little effect under a CPU quota on a machine with idle cores.
 */
final class CompilerPriority {
  private static final Path THREADS = Path.of("/proc/self/task");

  /** Linux truncates the names of threads to 15 characters. */
  private static final String C2_THREAD_NAME = "C2 CompilerThre";

  private static final int PRIO_PROCESS = 0;

  /**
   * 1/10 of a normal thread's weight. Not lower, because a safepoint may have to wait until a C2
   * thread is scheduled.
   */
  private static final int NICE = 10;

  private CompilerPriority() {}

  /**
   * Affects only the C2 threads that exist now.
   *
   * @return false if there is none, or the operating system denies the change
   * @throws IOException if there is no {@code /proc}
   */
  static boolean lower() throws IOException {
    boolean isLowered = false;
    for (Path thread : c2Threads()) {
      long threadId = Long.parseLong(thread.getFileName().toString());
      isLowered |= Libc.call("setpriority", PRIO_PROCESS, threadId, NICE) == 0;
    }
    return isLowered;
  }

  private static List<Path> c2Threads() throws IOException {
    try (Stream<Path> threads = Files.list(THREADS)) {
      return threads.filter(CompilerPriority::isC2Thread).toList();
    }
  }

  private static boolean isC2Thread(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1)
          .startsWith(C2_THREAD_NAME);
    } catch (IOException exited) {
      return false;
    }
  }
}
