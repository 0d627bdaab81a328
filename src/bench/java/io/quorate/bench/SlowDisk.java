package io.quorate.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Delays the syncs of a cluster's members through {@code tools/lib/slow-disk.c}. The delay starts
 * at 0 and can be changed while the members run. Not thread-safe.
 */
final class SlowDisk {
  private final Path program;
  private final List<Path> stateFiles = new ArrayList<>();

  SlowDisk(Path home) {
    this.program = home.resolve("target/native/slow-disk");
  }

  /** Returns the command prefix for a member. */
  List<String> commandPrefix(SystemUnderTest system, SystemUnderTest.Member member) {
    Path stateFile = member.directory().resolve("slow-disk");
    stateFiles.add(stateFile);
    // Only Quorate uses O_DSYNC. Intercepting etcd's many page writes would slow it down.
    String scope = system == SystemUnderTest.QUORATE ? "writes" : "syncs";
    return List.of(program.toString(), stateFile.toString(), "0", scope);
  }

  void setDelay(Duration delay) throws IOException {
    var micros = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    micros.putLong(delay.toNanos() / 1_000);
    for (Path file : stateFiles) {
      Files.write(file, micros.array(), StandardOpenOption.WRITE); // in place: the file is mapped
    }
  }

  /** Returns each member's number of delayed syncs. */
  List<Long> delayedSyncs() throws IOException {
    var counters = new ArrayList<Long>();
    for (Path file : stateFiles) {
      var state = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
      counters.add(state.getLong(Long.BYTES));
    }
    return counters;
  }
}
