package io.quorate.server;

import io.quorate.consensus.LogConsumer.RestorePoint;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.codec.CheckpointCodec;
import io.quorate.state.codec.CorruptCheckpointException;
import io.quorate.storage.checkpoint.CheckpointStore;
import java.util.function.LongConsumer;

/**
 * The state loaded from the latest checkpoint, and the log position at which it was saved.
 *
 * @param incremental whether the next checkpoint may be incremental
 */
public record RestoredState(State state, RestorePoint point, boolean incremental) {

  static RestoredState empty() {
    return new RestoredState(State.initial(ClusterSettings.DEFAULT), RestorePoint.NONE, false);
  }

  /** Returns the log time of the latest checkpoint without loading it; 0 if there is none. */
  public static long logTimeMs(CheckpointStore store) throws CorruptCheckpointException {
    CheckpointStore.Meta meta = store.latest().orElse(null);
    return meta == null ? 0 : CheckpointCodec.timeMs(meta.header());
  }

  /**
   * Loads the latest checkpoint. Takes 1 to 2 s for 1 million znodes.
   *
   * @throws CorruptCheckpointException if the checkpoint does not match what was written
   */
  public static RestoredState load(CheckpointStore store) throws CorruptCheckpointException {
    return load(store, bytes -> {});
  }

  /** Like {@link #load(CheckpointStore)}, and passes the size of each entry to {@code onRead}. */
  static RestoredState load(CheckpointStore store, LongConsumer onRead)
      throws CorruptCheckpointException {
    CheckpointStore.Meta meta = store.latest().orElse(null);
    if (meta == null) {
      return empty();
    }
    CheckpointCodec.ChunkedSource source =
        (map, entries, largeEntries) ->
            store.readChunked(
                map,
                (key, value) -> {
                  onRead.accept((long) key.length + value.length);
                  entries.accept(key, value);
                },
                (key, chunks) -> {
                  onRead.accept(
                      key.length + chunks.stream().mapToLong(chunk -> chunk.length).sum());
                  largeEntries.accept(key, chunks);
                });
    return new RestoredState(
        CheckpointCodec.readChunked(meta.header(), source),
        new RestorePoint(meta.index(), meta.logMeta()),
        CheckpointCodec.isCurrent(meta.header()));
  }

  /** Saves {@code state} to an empty store, as the initial state of an empty log. */
  public static RestoredState bootstrap(CheckpointStore store, State state) {
    store.save(
        CheckpointStore.Base.EMPTY,
        edit -> {
          CheckpointCodec.Baseline written =
              CheckpointCodec.write(state, CheckpointCodec.Baseline.EMPTY, Checkpointer.sink(edit));
          return new CheckpointStore.Meta(
              RestorePoint.NONE.index(),
              RestorePoint.NONE.logMeta(),
              CheckpointCodec.header(state, written.history()));
        });
    return new RestoredState(state, RestorePoint.NONE, true);
  }
}
