package io.quorate.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Samples the resources of one full member in each round of {@link SoakIT}, to detect leaks. */
final class SoakResources {
  private final Map<Resource, List<Long>> samples = new EnumMap<>(Resource.class);

  private enum Resource {
    HEAP_MB(32),
    DISK_MB(512),
    THREADS(16),
    DESCRIPTORS(32);

    /** The variation between rounds that does not depend on the heap size. */
    final long noise;

    Resource(long noise) {
      this.noise = noise;
    }
  }

  /** Takes a sample after a full GC, and describes it. */
  String sample(SoakCluster cluster, int id) {
    var sample = new EnumMap<Resource, Long>(Resource.class);
    cluster.eventually(
        "metrics of member " + id,
        () -> {
          String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
          int status =
              new ProcessBuilder(jcmd, Long.toString(cluster.member(id).pid()), "GC.run")
                  .redirectErrorStream(true)
                  .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                  .start()
                  .waitFor();
          String metrics = cluster.send(id, "GET", "/actuator/prometheus", "").body();
          sample.put(Resource.HEAP_MB, metric(metrics, "jvm_memory_used_bytes.*G1 Old Gen") >> 20);
          sample.put(Resource.DISK_MB, sizeBytes(cluster.dataDirectory(id)) >> 20);
          sample.put(Resource.THREADS, metric(metrics, "jvm_threads_live_threads"));
          sample.put(Resource.DESCRIPTORS, metric(metrics, "process_files_open_files"));
          return status == 0;
        });
    sample.forEach(
        (resource, value) ->
            samples.computeIfAbsent(resource, unused -> new ArrayList<>()).add(value));
    return sample.toString();
  }

  /** Fails if the last 1/3 of the samples are all well above the first 1/2. */
  void requireNoGrowth() {
    samples.forEach(
        (resource, values) -> {
          int count = values.size();
          long early = Collections.max(values.subList(0, Math.ceilDiv(count, 2)));
          long late = Collections.min(values.subList(count - Math.ceilDiv(count, 3), count));
          assertThat(late)
              .as("%s in each round: %s", resource, values)
              .isLessThanOrEqualTo(early + early / 5 + resource.noise);
        });
  }

  private static long metric(String metrics, String name) throws IOException {
    Matcher line = Pattern.compile("(?m)^" + name + ".* (\\S+)$").matcher(metrics);
    if (!line.find()) {
      throw new IOException("no metric " + name);
    }
    return (long) Double.parseDouble(line.group(1));
  }

  private static long sizeBytes(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (UncheckedIOException deletedMeanwhile) {
      throw new IOException(deletedMeanwhile);
    }
  }
}
