package io.quorate.bench.libraries;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.LongStream;

/** Runs the measurement windows that standard input requests, and prints the result of each. */
final class WindowRunner {
  static final int VALUE_BYTES = 100;
  static final int LISTED_ENTRIES = 20_000;

  /** A library call on the znode of one thread. */
  interface Call {
    void run(String path) throws Exception;
  }

  private WindowRunner() {}

  static void requireComplete(Map<String, ?> listing) {
    if (listing.size() != LISTED_ENTRIES) {
      throw new IllegalStateException("incomplete listing: entries=" + listing.size());
    }
  }

  /** Returns at the end of the input, and throws if a call fails. */
  static void serve(Map<String, Call> callsByName, List<String> paths) throws Exception {
    var requests = new BufferedReader(new InputStreamReader(System.in, US_ASCII));
    try (ExecutorService threads = Executors.newFixedThreadPool(paths.size())) {
      for (String line = requests.readLine(); line != null; line = requests.readLine()) {
        String[] words = line.split(" ", -1);
        Call call = callsByName.get(words[0]);
        if (call == null) {
          throw new IllegalArgumentException("unknown call: " + line);
        }
        List<String> usedPaths = paths.subList(0, Integer.parseInt(words[1]));
        long lengthNanos = (long) (Double.parseDouble(words[2]) * 1e9);
        System.out.println(runWindow(call, usedPaths, lengthNanos, threads));
      }
    }
  }

  private static String runWindow(
      Call call, List<String> paths, long lengthNanos, ExecutorService threads) throws Exception {
    long startNanos = System.nanoTime();
    var loops = new ArrayList<Future<LongStream>>();
    for (String path : paths) {
      loops.add(threads.submit(() -> repeat(call, path, startNanos + lengthNanos)));
    }
    LongStream.Builder merged = LongStream.builder();
    for (Future<LongStream> loop : loops) {
      loop.get().forEach(merged);
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    long[] latenciesNanos = merged.build().toArray();
    Arrays.sort(latenciesNanos);
    double p99Ms = latenciesNanos[(int) (latenciesNanos.length * 0.99)] / 1e6;
    return latenciesNanos.length + " " + seconds + " " + p99Ms;
  }

  /** Returns the latency of each call, in nanoseconds. */
  private static LongStream repeat(Call call, String path, long endNanos) throws Exception {
    LongStream.Builder latenciesNanos = LongStream.builder();
    long nowNanos = System.nanoTime();
    do {
      long startNanos = nowNanos;
      call.run(path);
      nowNanos = System.nanoTime();
      latenciesNanos.add(nowNanos - startNanos);
    } while (nowNanos - endNanos < 0);
    return latenciesNanos.build();
  }
}
