package io.quorate.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A server child process, with its resource usage read from {@code /proc}. A shutdown hook kills
 * the process when this JVM exits.
 */
final class ServerProcess {
  private static final double TICKS_PER_SECOND = 100; // USER_HZ, the unit of CPU times in /proc

  private final Process process;

  private ServerProcess(Process process) {
    this.process = process;
  }

  static ServerProcess start(
      List<String> command, Map<String, String> environment, Path directory, Path pidFile)
      throws IOException {
    Files.createDirectories(directory);
    var builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("output").toFile()));
    builder.environment().putAll(environment);
    var process = builder.start();
    Files.writeString(
        pidFile, process.pid() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return new ServerProcess(process);
  }

  long pid() {
    return process.pid();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  /** Sends SIGTERM, then SIGKILL if the process is still running after 20 s. */
  void stop() throws InterruptedException {
    process.destroy();
    if (!process.waitFor(20, TimeUnit.SECONDS)) {
      kill();
    }
  }

  Usage usage() throws IOException {
    Path proc = Path.of("/proc", Long.toString(process.pid()));
    return new Usage(
        cpuSeconds(Files.readString(proc.resolve("stat"))),
        readField(proc.resolve("status"), "VmRSS:") / 1024.0);
  }

  /** Returns the CPU time of the JIT compiler's threads, if the process is a JVM. */
  double compilerSeconds() throws IOException {
    double seconds = 0;
    try (var threads = Files.newDirectoryStream(Path.of("/proc/" + process.pid() + "/task"))) {
      for (Path thread : threads) {
        try {
          String stat = Files.readString(thread.resolve("stat"));
          seconds += stat.contains(" CompilerThre") ? cpuSeconds(stat) : 0;
        } catch (IOException e) {
          // The thread has exited.
        }
      }
    }
    return seconds;
  }

  private static double cpuSeconds(String stat) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
  }

  private static long readField(Path file, String name) throws IOException {
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.substring(name.length()).replaceAll("\\D", ""));
      }
    }
    throw new NoSuchFileException(file + " has no " + name);
  }

  /** CPU time since the process started, and its current RSS. */
  record Usage(double cpuSeconds, double rssMb) {}
}
