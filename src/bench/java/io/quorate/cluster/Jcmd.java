package io.quorate.cluster;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** The JDK's program that asks a running JVM. */
public final class Jcmd {
  private Jcmd() {}

  /** Waits for the command, and returns its output with its error messages. Any thread. */
  public static String ask(String pid, String command) throws Exception {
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
