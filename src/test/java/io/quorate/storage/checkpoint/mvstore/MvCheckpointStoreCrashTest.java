package io.quorate.storage.checkpoint.mvstore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.storage.checkpoint.CheckpointStore.Base;
import io.quorate.storage.checkpoint.CheckpointStore.Meta;
import io.quorate.storage.checkpoint.mvstore.MvCheckpointStore.Limits;
import io.quorate.testing.ChildJvm;
import io.quorate.testing.TestCheckpoints;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills a process that saves checkpoints. {@code -Dquorate.crash.rounds=N} sets the
 * number of kills.
 */
class MvCheckpointStoreCrashTest {
  private static final int ROUNDS = Integer.getInteger("quorate.crash.rounds", Seeds.scaled(8));
  private static final long SEED =
      Long.getLong("quorate.seed", new Random().nextLong() & 0xffff_ffffL);

  @TempDir private Path directory;

  @Test
  void latestCheckpointIsIntactAfterEveryKill() throws Exception {
    System.out.println("MvCheckpointStoreCrashTest seed " + SEED + " (-Dquorate.seed=)");
    var random = new Random(SEED);
    long index = 0;
    for (int round = 0; round < ROUNDS; round++) {
      long durableIndex = runAndKillSaver(round == 0 ? 1 : random.nextInt(4), random.nextInt(150));

      try (var store = MvCheckpointStore.open(directory, Limits.DEFAULT)) {
        long found = store.latest().map(Meta::index).orElse(0L);
        assertThat(found).isGreaterThanOrEqualTo(Math.max(index, durableIndex));
        assertThat(CheckpointStoreTestBase.read(store, "tree")).isEqualTo(Saver.modelAt(found));
        index = found;
      }
    }
    System.out.println(ROUNDS + " kills, last snapshot " + index);
    assertThat(index).isPositive();
  }

  /**
   * Starts a child process and kills it {@code afterMs} after it has reported {@code snapshots}
   * checkpoints as durable.
   *
   * @return the last index that the child reported
   */
  private long runAndKillSaver(int snapshots, int afterMs) throws Exception {
    List<String> command = ChildJvm.command(Saver.class, "-Xmx128m");
    command.add(directory.toString());
    Process child =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    long durableIndex = 0;
    try (var lines = new BufferedReader(new InputStreamReader(child.getInputStream(), UTF_8))) {
      lines.readLine(); // the child has started
      for (int i = 0; i < snapshots; i++) {
        durableIndex = Long.parseLong(lines.readLine());
      }
      child.waitFor(afterMs, TimeUnit.MILLISECONDS);
      child.toHandle().destroyForcibly(); // SIGKILL; the pipe stays readable
      child.waitFor();
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        durableIndex = Long.parseLong(line);
      }
    }
    assertThat(child.exitValue()).isEqualTo(128 + 9);
    return durableIndex;
  }

  /**
   * Saves checkpoints until it is killed, using all 3 save paths. The contents of a checkpoint are
   * a function of its index.
   */
  static final class Saver {
    private static final int KEYS = 3_000;

    public static void main(String[] arguments) {
      var limits = new Limits(1L << 40, 200L << 10);
      try (var store = MvCheckpointStore.open(Path.of(arguments[0]), limits)) {
        long index = store.latest().map(Meta::index).orElse(0L);
        var model = modelAt(index);
        System.out.println("begun");
        while (true) {
          index++;
          save(store, index, model);
          System.out.println(index);
        }
      }
    }

    private static void save(MvCheckpointStore store, long index, Map<String, String> model) {
      var meta = new Meta(index, new byte[0], new TreeMap<>());
      var changes = changes(index);
      apply(changes, model);
      if (index % 5 == 0) {
        TestCheckpoints.save(
            store,
            meta,
            Base.EMPTY,
            edit -> model.forEach((key, value) -> edit.put("tree", utf8(key), utf8(value))));
        return;
      }
      TestCheckpoints.save(
          store,
          meta,
          Base.NEWEST,
          edit ->
              changes.forEach(
                  (key, value) -> {
                    if (value.isEmpty()) {
                      edit.remove("tree", utf8(key));
                    } else {
                      edit.put("tree", utf8(key), utf8(value));
                    }
                  }));
    }

    static Map<String, String> modelAt(long index) {
      var model = new TreeMap<String, String>();
      for (long i = 1; i <= index; i++) {
        apply(changes(i), model);
      }
      return model;
    }

    /** An empty value stands for a removal. Every third save exceeds the memory limit. */
    private static Map<String, String> changes(long index) {
      var random = new Random(index);
      var changes = new TreeMap<String, String>();
      int count = index % 3 == 0 ? KEYS : random.nextInt(100);
      for (int i = 0; i < count; i++) {
        boolean removal = random.nextInt(4) == 0;
        changes.put("k" + random.nextInt(KEYS), removal ? "" : "v" + index + "x".repeat(100));
      }
      return changes;
    }

    private static void apply(Map<String, String> changes, Map<String, String> model) {
      changes.forEach(
          (key, value) -> {
            if (value.isEmpty()) {
              model.remove(key);
            } else {
              model.put(key, value);
            }
          });
    }

    private static byte[] utf8(String text) {
      return text.getBytes(UTF_8);
    }
  }
}
