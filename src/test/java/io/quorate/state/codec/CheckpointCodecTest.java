package io.quorate.state.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.Seeds;
import io.quorate.state.ClusterSettings;
import io.quorate.state.Command;
import io.quorate.state.FormatLevel;
import io.quorate.state.LeaderStamp;
import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.StateBuilder;
import io.quorate.state.Submission;
import io.quorate.state.apply.RandomCommands;
import io.quorate.state.apply.StateMachine;
import io.quorate.state.apply.States;
import io.quorate.state.bytes.ByteWriter;
import io.quorate.state.tree.DigestFunction;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CheckpointCodecTest {
  @Test
  void stateRoundTripsThroughFullCheckpoint() {
    Seeds.each(
        20,
        seed -> {
          State state = stateAfter(seed, 400);
          var store = new InMemoryCheckpoint();

          store.write(state, null);

          assertThat(States.describe(store.restore())).isEqualTo(States.describe(state));
        });
  }

  @Test
  void stateRoundTripsThroughIncrementalCheckpoints() {
    Seeds.each(
        20,
        seed -> {
          var commands = RandomCommands.withRecipes(seed);
          State state = State.initial(RandomCommands.TIGHT_LIMITS);
          @Nullable State baseline = null;
          var store = new InMemoryCheckpoint();

          for (int i = 0; i < 600; i++) {
            state = StateMachine.apply(state, commands.submission(), commands.stamp()).state();
            if (i % 37 == 0) {
              store.write(state, baseline);
              baseline = state;
            }
          }
          store.write(state, baseline);

          assertThat(States.describe(store.restore())).isEqualTo(States.describe(state));
        });
  }

  @Test
  void stateRoundTripsThroughSnapshot() {
    Seeds.each(
        20,
        seed -> {
          State state = stateAfter(seed, 400);

          State restored = readSnapshot(snapshot(state));

          assertThat(States.describe(restored)).isEqualTo(States.describe(state));
        });
  }

  @Test
  void incrementalCheckpointsWriteHistoryOnce() {
    var commands = new RandomCommands(5);
    State state =
        State.initial(new ClusterSettings(1 << 20, 100_000, 1 << 30, 1, 1, 1, 1, 1, 1, false));
    long written = 0;
    CheckpointCodec.Baseline baseline = CheckpointCodec.Baseline.EMPTY;
    for (int i = 1; i <= 6_000; i++) {
      state = StateMachine.apply(state, commands.submission(), commands.stamp()).state();
      if (i % 1_000 == 0) {
        var bytes = new AtomicLong();
        CheckpointCodec.write(
            state,
            baseline,
            new CheckpointCodec.Sink() {
              @Override
              public void put(String map, byte[] key, byte[] value) {
                bytes.addAndGet(map.equals(CheckpointCodec.HISTORY) ? value.length : 0);
              }

              @Override
              public void remove(String map, byte[] key) {
                assertThat(map).isNotEqualTo(CheckpointCodec.HISTORY);
              }

              @Override
              public void clear(String map) {
                remove(map, new byte[0]);
              }
            });
        written += bytes.get();
        baseline = CheckpointCodec.Baseline.of(state);
      }
    }
    assertThat(written)
        .isBetween(state.history().weightBytes(), state.history().weightBytes() + 6 * (1 << 20));
  }

  @Test
  void version1CheckpointIsReadableButNotUsedAsBaseline() throws CorruptCheckpointException {
    State state = atFirstLevel(stateAfter(6, 400));
    var store = new InMemoryCheckpoint();
    store.write(state, null);
    assertThat(CheckpointCodec.isCurrent(store.header)).isTrue();

    byte[] name = "version".getBytes(StandardCharsets.UTF_8);
    store.header.put("version", new ByteWriter(8).writeVarint(1).finishWithChecksum(name));
    SortedMap<byte[], byte[]> entries = store.entries(CheckpointCodec.HISTORY);
    var segments = List.copyOf(entries.values());
    entries.clear();
    for (byte[] segment : segments) {
      var in = ByteBuffer.wrap(segment, 0, segment.length - Integer.BYTES);
      while (in.hasRemaining()) {
        int length = in.getInt();
        long zxid = in.getLong();
        in.getInt();
        byte[] body = new byte[length - 16];
        in.get(body);
        if (zxid > state.history().retainedAfter()) {
          byte[] key = new ByteWriter(8).writeFixed64(zxid ^ Long.MIN_VALUE).toArray();
          entries.put(key, new ByteWriter(length).writeRaw(body).finishWithChecksum(key));
        }
      }
    }

    assertThat(entries.size()).isGreaterThan(10);
    assertThat(States.describe(store.restore())).isEqualTo(States.describe(state));
    assertThat(CheckpointCodec.isCurrent(store.header)).isFalse();
  }

  @Test
  void checkpointOfTheFirstFormatLevelKeepsItsLevel() throws Exception {
    State first = State.initial(ClusterSettings.DEFAULT);
    var store = new InMemoryCheckpoint();

    store.write(first, null);

    assertThat(store.restore().level()).isEqualTo(FormatLevel.FIRST);
    assertThat(CheckpointCodec.isCurrent(store.header)).isTrue();
  }

  @Test
  void checkpointFromNewerBuildIsRejectedWithRemedy() {
    var store = new InMemoryCheckpoint();
    store.write(raiseLevel(State.initial(ClusterSettings.DEFAULT), FormatLevel.NEWEST), null);
    byte[] name = "level".getBytes(StandardCharsets.UTF_8);
    store.header.put(
        "level", new ByteWriter(8).writeVarint(FormatLevel.NEWEST + 1).finishWithChecksum(name));

    assertThatThrownBy(store::read)
        .isInstanceOf(CorruptCheckpointException.class)
        .hasMessageContaining("it was written by a newer build; start that build");
  }

  private static State atFirstLevel(State state) {
    var parts = new StateBuilder(state);
    parts.level = FormatLevel.FIRST;
    parts.policies = Policies.NONE;
    return parts.assemble(state.tree().withDigestFunction(DigestFunction.FIRST));
  }

  private static State raiseLevel(State state, int level) {
    var raise = Submission.of(Submission.Author.CLUSTER, new Command.RaiseLevel(level));
    return StateMachine.apply(state, raise, new LeaderStamp(1)).state();
  }

  @Test
  void missingEntryIsDetectedInEveryMap() {
    State state = stateAfter(3, 400);
    for (String map : CheckpointCodec.MAPS) {
      var store = new InMemoryCheckpoint();
      store.write(state, null);
      SortedMap<byte[], byte[]> entries = store.entries(map);
      assertThat(entries).as(map).isNotEmpty();

      entries.remove(entries.lastKey());

      assertThatThrownBy(store::read).isInstanceOf(CorruptCheckpointException.class);
    }
  }

  @Test
  void bitFlipIsDetectedInEveryCheckpointEntry() {
    State state = stateAfter(4, 60);
    var intact = new InMemoryCheckpoint();
    intact.write(state, null);
    var random = new Random(4);
    for (String map : CheckpointCodec.MAPS) {
      for (byte[] key : intact.entries(map).keySet()) {
        var store = new InMemoryCheckpoint();
        store.write(state, null);
        byte[] value = Objects.requireNonNull(store.entries(map).get(key));
        value[random.nextInt(value.length)] ^= (byte) (1 << random.nextInt(8));

        assertThatThrownBy(store::read).isInstanceOf(CorruptCheckpointException.class);
      }
    }
    for (String name : intact.header.keySet()) {
      var store = new InMemoryCheckpoint();
      store.write(state, null);
      byte[] value = Objects.requireNonNull(store.header.get(name));
      value[random.nextInt(value.length)] ^= (byte) (1 << random.nextInt(8));

      assertThatThrownBy(store::read).isInstanceOf(CorruptCheckpointException.class);
    }
  }

  @Test
  void snapshotTruncationAndBitFlipsAreDetected() {
    byte[] snapshot = snapshot(stateAfter(4, 60));
    var random = new Random(4);

    for (int offset = 0; offset < snapshot.length; offset++) {
      byte[] flipped = snapshot.clone();
      flipped[offset] ^= (byte) (1 << random.nextInt(8));
      assertThatThrownBy(() -> SnapshotCodec.read(new ByteArrayInputStream(flipped)))
          .isInstanceOf(CorruptSnapshotException.class);
      byte[] truncated = Arrays.copyOf(snapshot, offset);
      assertThatThrownBy(() -> SnapshotCodec.read(new ByteArrayInputStream(truncated)))
          .isInstanceOf(CorruptSnapshotException.class);
    }
  }

  private static State stateAfter(long seed, int count) {
    var commands = RandomCommands.withRecipes(seed);
    State state = State.initial(RandomCommands.TIGHT_LIMITS);
    for (int i = 0; i < count; i++) {
      state = StateMachine.apply(state, commands.submission(), commands.stamp()).state();
    }
    return StateMachine.advanceBatch(state, 2, 3, 4);
  }

  private static byte[] snapshot(State state) {
    var out = new ByteArrayOutputStream();
    try {
      SnapshotCodec.write(state, out);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
    return out.toByteArray();
  }

  private static State readSnapshot(byte[] snapshot) {
    try {
      return SnapshotCodec.read(new ByteArrayInputStream(snapshot));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
