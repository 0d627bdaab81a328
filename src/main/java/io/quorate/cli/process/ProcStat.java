package io.quorate.cli.process;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The state, process group ID and session ID from {@code /proc/PID/stat}. */
public record ProcStat(char state, String group, String session) {
  /** Returns empty if the process does not exist, or the system is not Linux. */
  public static Optional<ProcStat> of(long pid) {
    String line;
    try {
      line = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return Optional.empty();
    }
    // The preceding field, the process name, can contain any character.
    String[] fields = line.substring(line.lastIndexOf(')') + 1).strip().split(" ");
    return fields.length < 4
        ? Optional.empty()
        : Optional.of(new ProcStat(fields[0].charAt(0), fields[2], fields[3]));
  }

  /** Whether the process is a zombie, which stays listed until its parent reaps it, or dead. */
  public boolean hasExited() {
    return state == 'Z' || state == 'X';
  }
}
