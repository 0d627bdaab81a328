package io.quorate.consensus.microraft;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.Seeds;
import io.quorate.consensus.microraft.Simulation.SimMember;
import io.quorate.consensus.wal.SegmentEncryption;
import io.quorate.storage.encryption.Encryption;
import io.quorate.testing.TestKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs randomized simulations in which each member has its own keys, and switches encryption on,
 * rotates its key and switches encryption off at random times.
 */
class EncryptedSimulationTest {
  private final Simulation.RaftErrorAppender errorAppender = Simulation.captureRaftErrors();

  @TempDir Path dir;

  @AfterEach
  void restoreLogging() {
    Simulation.restoreLogging(errorAppender);
  }

  @Test
  void invariantsHoldWhileKeysChange() {
    var acknowledged = new AtomicInteger();
    Seeds.each(30, seed -> acknowledged.addAndGet(run(seed)));
    assertThat(acknowledged).hasPositiveValue();
  }

  private int run(long seed) {
    Simulation simulation = new Simulation(seed);
    errorAppender.current = simulation;
    var random = new Random(seed);
    Map<SimMember, TestKeys> keys = new HashMap<>();
    simulation.beforeStep =
        () -> {
          SimMember member = simulation.members.get(random.nextInt(simulation.members.size()));
          changeKeys(member, keys.computeIfAbsent(member, m -> TestKeys.create(dir)), random);
        };

    int acknowledged = simulation.run(40).acknowledged();

    simulation.members.forEach(SimMember::crash);
    simulation.healAndVerify();
    awaitReencryption(simulation);
    simulation.members.forEach(SimMember::crash);
    simulation.healAndVerify();
    return acknowledged;
  }

  private static void changeKeys(SimMember member, TestKeys keys, Random random) {
    try {
      if (member.encryption == keys.encryption() && random.nextInt(4) > 0) {
        keys.rotate();
      } else {
        boolean switchesOff = member.encryption == keys.encryption();
        member.crash();
        member.encryption = switchesOff ? keys.decryptOnly() : keys.encryption();
        member.start();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Runs an idle cluster until every segment and spare is under its member's write key. */
  static void awaitReencryption(Simulation simulation) {
    simulation.await(
        "no log segment is stale",
        120_000,
        () ->
            simulation.members.stream()
                .filter(member -> member.running().thread.alive)
                .allMatch(member -> isUnderWriteKey(member.disk, member.encryption)));
  }

  private static boolean isUnderWriteKey(SimDisk disk, Encryption encryption) {
    long keyId = encryption.writeKeyId();
    for (String name : disk.list()) {
      ByteBuffer head = ByteBuffer.allocate(64);
      try {
        disk.open(name).read(head, 0);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      if (SegmentEncryption.keyIdOf(head.array()).orElse(keyId) != keyId) {
        return false;
      }
    }
    return true;
  }
}
