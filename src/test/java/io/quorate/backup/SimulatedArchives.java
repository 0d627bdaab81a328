package io.quorate.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.backup.RestoreChecker.Result;
import io.quorate.server.AppliedEntryListener;
import io.quorate.server.Clock;
import io.quorate.server.CommittedEntry;
import io.quorate.simulation.Trace;
import io.quorate.state.State;
import io.quorate.storage.encryption.Encryption;
import io.quorate.storage.encryption.FileCipher;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.BooleanSupplier;

/**
 * The archives of a simulated cluster, in one directory or bucket, with their faults: outages,
 * failed requests, lost responses, a full disk, damaged and missing files, and key changes.
 * Restores run throughout. The seed chooses the configuration and the kinds of fault. Not
 * thread-safe.
 */
public final class SimulatedArchives {
  private final Random random;
  private final Trace trace;
  private final TestKeys keys;
  private final SimulatedStorage storage;
  private final SyncLedger ledger = new SyncLedger();
  private final ClusterHistory history = new ClusterHistory();
  private final SimulatedArchiver.Settings settings;
  private final RestoreChecker checker;
  private final List<SimulatedArchiver> archivers = new ArrayList<>();
  private final int maxMember;
  private final boolean injectsDamage;
  private final boolean injectsOutages;

  /** The archive's timers take minutes, so its clock runs this much faster than the cluster's. */
  private final int clockRate;

  private long skippedMs;
  private double requestFailureRate;
  private long outageEndMs;
  private boolean isEncrypted;
  private boolean isDamaged;
  private boolean isFinishing;
  private boolean isInArchiver;
  private boolean archivesDuringRestore;

  /** The highest log index that a member has reported as archived. */
  private long promisedIndex = -1;

  public SimulatedArchives(Random random, Trace trace, TestKeys keys) {
    this.random = random;
    this.trace = trace;
    this.keys = keys;
    var bucket = new SimulatedBucket();
    bucket.hidesChildren = random.nextBoolean();
    storage = random.nextBoolean() ? bucket : new SimulatedDirectory(random);
    storage.beforeRequest = this::onRequest;
    storage.afterChange = this::failRandomly;
    bucket.afterUpload = this::truncateRandomly;
    bucket.beforeDelete = this::requireReplaced;
    settings =
        new SimulatedArchiver.Settings(
            storage,
            ledger,
            pick(3_000, 30_000, 4 << 20),
            Duration.ofMinutes(pick(2, 10, 60)),
            Duration.ofSeconds(pick(3, 3_600, 3_600)));
    checker = new RestoreChecker(random, trace, storage, history, keys.encryption());
    maxMember = pick(1, 1, 2, 3, 9);
    injectsDamage = random.nextBoolean();
    injectsOutages = random.nextBoolean();
    clockRate = pick(1, 20, 100);
    requestFailureRate = pick(0.0, 0.0, 0.02);
    isEncrypted = oneIn(3);
    trace.add(
        "archives of members up to %d in %s, pendingBytes=%d, retention=%s, clockRate=%d"
            .formatted(
                maxMember, storage, settings.pendingBytes(), settings.retention(), clockRate));
  }

  /** Starts archiving in a new process, and returns a listener that also feeds {@code next}. */
  public AppliedEntryListener attach(
      int member, Clock clock, BooleanSupplier isAlive, AppliedEntryListener next) {
    var archiver =
        new SimulatedArchiver(
            member,
            settings,
            isEncrypted ? keys.encryption() : Encryption.NONE,
            accelerated(clock),
            isAlive);
    if (member <= maxMember) {
      archivers.removeIf(other -> other.member == member);
      archivers.add(archiver);
    }
    List<AppliedEntryListener> listeners = List.of(next, archiver.listener());
    return new AppliedEntryListener() {
      @Override
      public void onStateReplaced(State state, long index) {
        history.onState(index, state);
        listeners.forEach(listener -> listener.onStateReplaced(state, index));
      }

      @Override
      public void onStateReleased() {
        listeners.forEach(AppliedEntryListener::onStateReleased);
      }

      @Override
      public void onApplied(CommittedEntry entry, State after) {
        history.onApplied(entry, after);
        listeners.forEach(listener -> listener.onApplied(entry, after));
      }

      @Override
      public void onInternalEntry(long index) {
        listeners.forEach(listener -> listener.onInternalEntry(index));
      }
    };
  }

  private Clock accelerated(Clock clock) {
    return new Clock() {
      @Override
      public long wallMs() {
        return clock.wallMs();
      }

      @Override
      public long monotonicMs() {
        return trace.nowMs() * clockRate + skippedMs;
      }
    };
  }

  /** Lets some members archive, and sometimes injects a fault or restores. */
  public void step() {
    archivers.removeIf(archiver -> !archiver.isAlive.getAsBoolean());
    archiveRandomly();
    if (injectsOutages && oneIn(60)) {
      outageEndMs = trace.nowMs() + random.nextInt(8_000);
      trace.add("the archive is unavailable until " + outageEndMs);
    }
    if (oneIn(150)) {
      changeKeys();
    }
    if (storage instanceof SimulatedDirectory directory) {
      if (injectsOutages && oneIn(directory.isFull ? 20 : 150)) {
        directory.isFull = !directory.isFull;
        trace.add("the archive's disk is full: " + directory.isFull);
      }
    } else if (!archivers.isEmpty() && oneIn(50)) {
      changeBucket(archivers.get(random.nextInt(archivers.size())));
    }
    boolean damages = injectsDamage && !storage.objects.isEmpty() && oneIn(40);
    if (damages) {
      damage();
    }
    if ((damages || oneIn(20)) && history.lastIndex() > 0) {
      checkRestores();
    }
  }

  private void archiveRandomly() {
    for (SimulatedArchiver archiver : archivers) {
      if (random.nextBoolean()) {
        archive(archiver, random.nextBoolean());
      }
    }
  }

  private void archive(SimulatedArchiver archiver, boolean runsJob) {
    isInArchiver = true;
    if (runsJob) {
      archiver.runJob();
    }
    promisedIndex = Math.max(promisedIndex, archiver.flush());
    isInArchiver = false;
  }

  /** Only the members' requests fail. Between those of a restore, the members may work. */
  private void onRequest() throws IOException {
    if (isInArchiver && trace.nowMs() < outageEndMs) {
      throw new IOException("simulated outage");
    }
    failRandomly();
    if (!isInArchiver && archivesDuringRestore && oneIn(4)) {
      skippedMs += oneIn(10) ? Duration.ofMinutes(1).toMillis() : 0;
      archiveRandomly();
    }
  }

  private void failRandomly() throws IOException {
    if (isInArchiver && random.nextDouble() < requestFailureRate) {
      throw new IOException("simulated failure");
    }
  }

  private void changeKeys() {
    trace.add(isEncrypted ? "the archive's key is rotated" : "members that start use encryption");
    if (isEncrypted) {
      keys.rotate();
    }
    isEncrypted = true;
  }

  /** Does what a lifecycle rule or an earlier release may do. Neither is damage. */
  private void changeBucket(SimulatedArchiver archiver) {
    if (oneIn(3)) {
      trace.add("the owner object of member " + archiver.member + " expires");
      storage.objects.remove(archiver.folder() + "owner");
      return;
    }
    List<String> parts =
        storage.objectsUnder(archiver.folder()).keySet().stream()
            .filter(key -> key.contains(".changes/"))
            .toList();
    if (parts.isEmpty() || isDamaged) {
      return;
    }
    String key = pick(parts);
    String fileKey = fileKeyOf(key);
    // An earlier release knows only low attempts, and re-encrypts only closed files.
    if (key.matches(".*/\\d{1,6}-0-\\d+")
        && storage.objectsUnder(fileKey).size() == 1
        && !key.equals(parts.getLast())) {
      trace.add("a whole object replaces " + key);
      storage.objects.put(fileKey, Objects.requireNonNull(storage.objects.get(key)).clone());
    }
  }

  /** Truncates a re-encrypted changes file while the attempt that it replaces still exists. */
  private void truncateRandomly(String key) {
    byte[] bytes = Objects.requireNonNull(storage.objects.get(key));
    if (injectsDamage
        && !isFinishing
        && key.contains(".changes/")
        && bytes.length > 0
        && oneIn(4)) {
      isDamaged = true;
      int length = random.nextInt(bytes.length);
      trace.add("the upload of " + key + " is truncated at " + length);
      storage.objects.put(key, Arrays.copyOf(bytes, length));
      ledger.onDamaged(fileKeyOf(key), length, bytes.length);
    }
  }

  /** A part of a live file may be deleted only if another object has taken its place. */
  private void requireReplaced(String key) {
    String fileKey = fileKeyOf(key);
    if (ledger.isLive(fileKey) && !storage.objects.containsKey(fileKey)) {
      StoredPart deleted = partAt(key);
      assertThat(storage.objectsUnder(fileKey).keySet())
          .as("replacement of %s", key)
          .anyMatch(other -> !other.equals(key) && partAt(other).replaces(deleted));
    }
  }

  private record StoredPart(long attempt, long begin, long end, long sizeBytes) {
    boolean replaces(StoredPart other) {
      return attempt == other.attempt
          ? begin <= other.begin && begin + sizeBytes >= other.end
          : attempt > other.attempt && begin == 0 && sizeBytes == end;
    }
  }

  private StoredPart partAt(String key) {
    long[] numbers =
        Arrays.stream(key.substring(key.lastIndexOf('/') + 1).split("-"))
            .mapToLong(Long::parseLong)
            .toArray();
    return new StoredPart(
        numbers[0],
        numbers[1],
        numbers[2],
        Objects.requireNonNull(storage.objects.get(key)).length);
  }

  /** Flips a bit, truncates or deletes an object, or deletes a file. Prefers the newest files. */
  private void damage() {
    isDamaged = true;
    List<String> all = List.copyOf(storage.objects.keySet());
    String folder = SimulatedArchiver.CLUSTER + "/" + pick(all).split("/")[1] + "/0";
    List<String> own = List.copyOf(storage.objectsUnder(folder).keySet());
    if (own.isEmpty()) {
      return;
    }
    String fileKey = fileKeyOf(random.nextBoolean() ? own.getLast() : pick(own));
    String key = pick(List.copyOf(storage.objectsUnder(fileKey).keySet()));
    byte[] bytes = Objects.requireNonNull(storage.objects.get(key)).clone();
    boolean isPart = !key.equals(fileKey);
    long begin = beginOf(key);
    int offset = random.nextInt(Math.max(1, bytes.length));
    int kind = bytes.length == 0 ? 0 : random.nextInt(6);
    trace.add("damage of kind " + kind + " to " + key + " at " + offset + " of " + bytes.length);
    if (kind == 0) {
      storage.objectsUnder(fileKey).clear();
      ledger.onDeleted(fileKey);
    } else if (kind == 1 && isPart) {
      storage.objects.remove(key);
      ledger.onDamaged(fileKey, begin, begin + bytes.length);
    } else if (kind == 2) {
      storage.objects.put(key, Arrays.copyOf(bytes, offset));
      ledger.onDamaged(fileKey, begin + offset, begin + bytes.length);
    } else {
      bytes[offset] ^= (byte) (1 << random.nextInt(8));
      storage.objects.put(key, bytes);
      ledger.onDamaged(fileKey, begin + offset, begin + offset + 1);
    }
  }

  /** Restores while a bit of the newest changes file is flipped, and then repairs it. */
  private void restoreWithFlippedBit() {
    List<String> parts =
        storage.objects.keySet().stream().filter(key -> key.contains(".changes")).toList();
    if (parts.isEmpty()) {
      return;
    }
    String key = pick(List.copyOf(storage.objectsUnder(fileKeyOf(parts.getLast())).keySet()));
    byte[] bytes = Objects.requireNonNull(storage.objects.get(key));
    if (bytes.length > 0) {
      int offset = random.nextInt(bytes.length);
      byte bit = (byte) (1 << random.nextInt(8));
      trace.add("a bit flips for one restore in " + key + " at " + offset + " of " + bytes.length);
      bytes[offset] ^= bit;
      checker.restoreNewest(ledger.visibleIndexWithout(fileKeyOf(key), beginOf(key) + offset));
      bytes[offset] ^= bit;
    }
  }

  /** Returns the offset of an object in its file. */
  private static long beginOf(String key) {
    String part = key.substring(fileKeyOf(key).length());
    return part.isEmpty() ? 0 : Long.parseLong(part.split("-")[1]);
  }

  private static String fileKeyOf(String key) {
    return String.join("/", List.of(key.split("/")).subList(0, 3));
  }

  private void checkRestores() {
    long promisedZxid = promisedIndex < 0 ? -1 : history.stateAt(promisedIndex).zxid();
    Result newest = checker.restoreNewest(ledger.visibleIndex());
    checker.checkLastPoint(newest);
    checker.checkLastPoint(checker.restoreAnyPoint());
    restoreWithFlippedBit();
    if (!storage.objectsUnder(SimulatedArchiver.CLUSTER).isEmpty() && newest.zxid() >= 0) {
      List<String> problems = checker.checkSpans().problems();
      if (!isDamaged) {
        assertThat(problems)
            .as("problems of an undamaged archive")
            .allMatch(problem -> !newest.isRestored() && problem.contains("no intact backup"));
      }
    }
    if (!isDamaged) {
      assertThat(newest.zxid())
          .as("zxid of an undamaged archive")
          .isGreaterThanOrEqualTo(promisedZxid);
      if (isEncrypted && oneIn(4)) {
        checker.restoreWithoutKeys(promisedZxid);
      }
      archivesDuringRestore = true;
      long duringArchiving = checker.restore(ArchiveReader.RecoveryTarget.NEWEST).zxid();
      archivesDuringRestore = false;
      assertThat(duringArchiving)
          .as("zxid of a running archive")
          .isGreaterThanOrEqualTo(promisedZxid);
    }
  }

  /** Stops the faults, after the cluster has stopped. The archive must then become complete. */
  public void finish() {
    trace.add("the archive's faults stop");
    outageEndMs = 0;
    isFinishing = true;
    if (storage instanceof SimulatedDirectory directory) {
      directory.isFull = false;
    }
    requestFailureRate = 0;
    archivers.removeIf(
        archiver -> !archiver.isAlive.getAsBoolean() || !archiver.hasAppliedEntries());
    // 12 rounds outlast every backoff and backup interval. Verification reads 1 file per round, so
    // it may find old damage late. That ends the span, and the next backup has 4 more rounds.
    for (int roundsLeft = 12; roundsLeft > 0; roundsLeft--) {
      long damagedBefore = damagedFileCount();
      skippedMs += Duration.ofMinutes(20).toMillis();
      for (int job = 0; job < 4; job++) {
        archivers.forEach(archiver -> archive(archiver, true));
      }
      if (damagedFileCount() > damagedBefore) {
        assertThat(isDamaged).as("damage was injected").isTrue();
        roundsLeft = Math.max(roundsLeft, 5);
      }
    }
    for (SimulatedArchiver archiver : archivers) {
      long index = archiver.flush();
      assertThat(index).as("archived index of member %d", archiver.member).isNotNegative();
      promisedIndex = Math.max(promisedIndex, index);
      if (!isDamaged && archiver.encryption.hasKeyFile()) {
        checkEncrypted(archiver);
      }
    }
    if (!archivers.isEmpty()) {
      checkRestores();
    }
  }

  private long damagedFileCount() {
    return archivers.stream().mapToLong(archiver -> archiver.status.damagedFiles()).sum();
  }

  /** Looks at the objects themselves, including those that listings hide. */
  private void checkEncrypted(SimulatedArchiver archiver) {
    storage
        .objectsUnder(archiver.folder() + "0")
        .forEach(
            (key, bytes) -> {
              if (key.equals(fileKeyOf(key)) || key.matches(".*/\\d+-0-\\d+")) {
                try {
                  assertThat(FileCipher.keyIdOf(bytes))
                      .as("key of %s", key)
                      .isEqualTo(archiver.encryption.writeKeyId());
                } catch (IOException e) {
                  throw new UncheckedIOException(e);
                }
              }
            });
  }

  public int successfulRestores() {
    return checker.successes;
  }

  public int failedRestores() {
    return checker.failures;
  }

  private boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  @SafeVarargs
  private <T> T pick(T... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
