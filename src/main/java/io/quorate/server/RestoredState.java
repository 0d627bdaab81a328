package io.quorate.server;

import io.quorate.consensus.LogConsumer.RestorePoint;
import io.quorate.state.ClusterSettings;
import io.quorate.state.State;
import io.quorate.state.codec.CheckpointCodec;
import io.quorate.state.codec.CorruptCheckpointException;
import io.quorate.storage.checkpoint.CheckpointStore;

/**
 * The state loaded from the latest checkpoint, and the log position at which it was saved.
 *
 * @param incremental whether the next checkpoint may be incremental
 */
public record RestoredState(State state, RestorePoint point, boolean incremental) {

  /**
   * Loads the latest checkpoint. Takes 1 to 2 s for 1 million znodes.
   *
   * @throws CorruptCheckpointException if the checkpoint does not match what was written
   */
  public static RestoredState load(CheckpointStore store) throws CorruptCheckpointException {
    CheckpointStore.Meta meta = store.latest().orElse(null);
    if (meta == null) {
      return new RestoredState(State.initial(ClusterSettings.DEFAULT), RestorePoint.NONE, false);
    }
    return new RestoredState(
        CheckpointCodec.readChunked(meta.header(), store::readChunked),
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
