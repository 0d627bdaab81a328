package io.quorate.bench;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Resident memory, heap in use and threads of a member after a full collection. */
record Footprint(long rssKb, long heapKb, int threads) {
  static Footprint of(ServerProcess server) throws Exception {
    String pid = Long.toString(server.pid());
    jcmd(pid, "GC.run");
    long heapKb = 0;
    for (String line : jcmd(pid, "GC.heap_info").lines().toList()) {
      var used = Pattern.compile("heap .*used (\\d+)K").matcher(line);
      if (used.find()) {
        heapKb = Long.parseLong(used.group(1));
      }
    }
    return new Footprint(
        (long) (server.usage().rssMb() * 1024),
        heapKb,
        Path.of("/proc", pid, "task").toFile().list().length);
  }

  private static String jcmd(String pid, String command) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(), pid, command)
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return output;
  }
}
