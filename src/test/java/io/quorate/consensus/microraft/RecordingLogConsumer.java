package io.quorate.consensus.microraft;

import static org.awaitility.Awaitility.await;

import io.quorate.consensus.LogConsumer;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LogConsumer} whose state is the list of committed entries. Its durable state is kept in
 * a {@link Checkpoint}, which survives restarts.
 */
class RecordingLogConsumer implements LogConsumer {
  /** The consumer's simulated on-disk state. */
  static final class Checkpoint {
    private RestorePoint point = RestorePoint.NONE;
    private List<String> state = List.of();

    synchronized void put(long index, byte[] meta, List<String> entries) {
      point = new RestorePoint(index, meta);
      state = List.copyOf(entries);
    }

    synchronized RestorePoint point() {
      return point;
    }

    synchronized List<String> state() {
      return state;
    }
  }

  final Checkpoint durableCheckpoint;
  private final List<String> state = new ArrayList<>();
  private final List<Long> newTerms = new ArrayList<>();
  private long lastIndex;
  private @Nullable LongConsumer durabilityListener;
  private boolean checkpointing = true;
  private int checkpoints;
  private int installs;

  RecordingLogConsumer(Checkpoint durableCheckpoint) {
    this.durableCheckpoint = durableCheckpoint;
  }

  RecordingLogConsumer() {
    this(new Checkpoint());
  }

  /**
   * Sets the listener that is called with the index of each checkpoint, which is durable
   * immediately.
   */
  RecordingLogConsumer onCheckpointDurable(LongConsumer listener) {
    durabilityListener = listener;
    return this;
  }

  synchronized void setCheckpointing(boolean enabled) {
    checkpointing = enabled;
  }

  @Override
  public synchronized RestorePoint restorePoint() {
    state.addAll(durableCheckpoint.state());
    lastIndex = durableCheckpoint.point().index();
    return durableCheckpoint.point();
  }

  @Override
  public synchronized void onCommitted(long index, long stampMs, ByteBuffer entry) {
    advance(index);
    state.add(StandardCharsets.UTF_8.decode(entry.duplicate()).toString());
  }

  @Override
  public synchronized void onInternalEntry(long index) {
    advance(index);
  }

  @Override
  public synchronized void onNewTerm(long index, long term, int leaderId, long stampMs) {
    advance(index);
    newTerms.add(term);
  }

  private void advance(long index) {
    if (index <= lastIndex) {
      throw new AssertionError("index " + index + " after " + lastIndex);
    }
    lastIndex = index;
  }

  @Override
  public void checkpoint(long index, byte[] logMeta) {
    LongConsumer listener;
    synchronized (this) {
      if (index != lastIndex) {
        throw new AssertionError("checkpoint at " + index + " but applied is " + lastIndex);
      }
      checkpoints++;
      if (!checkpointing) {
        return;
      }
      durableCheckpoint.put(index, logMeta, state);
      listener = durabilityListener;
    }
    if (listener != null) {
      listener.accept(index);
    }
  }

  @Override
  public synchronized CompletionStage<Snapshot> snapshotAt(long index) {
    if (index != lastIndex) {
      throw new AssertionError("snapshot at " + index + " but applied is " + lastIndex);
    }
    List<String> copy = List.copyOf(state);
    return CompletableFuture.completedFuture(
        new Snapshot() {
          @Override
          public void writeTo(OutputStream out) throws IOException {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(copy.size());
            for (String entry : copy) {
              data.writeUTF(entry);
            }
            data.flush();
          }

          @Override
          public void close() {}
        });
  }

  @Override
  public void installSnapshot(long index, byte[] logMeta, InputStream snapshot) throws IOException {
    LongConsumer listener;
    synchronized (this) {
      DataInputStream in = new DataInputStream(snapshot);
      state.clear();
      int size = in.readInt();
      for (int i = 0; i < size; i++) {
        state.add(in.readUTF());
      }
      lastIndex = index;
      installs++;
      if (!checkpointing) {
        return;
      }
      durableCheckpoint.put(index, logMeta, state);
      listener = durabilityListener;
    }
    if (listener != null) {
      listener.accept(index);
    }
  }

  synchronized List<String> state() {
    return List.copyOf(state);
  }

  synchronized List<Long> newTerms() {
    return List.copyOf(newTerms);
  }

  synchronized long lastIndex() {
    return lastIndex;
  }

  synchronized int checkpoints() {
    return checkpoints;
  }

  synchronized int installs() {
    return installs;
  }

  void awaitIndex(long index) {
    await().until(this::lastIndex, applied -> applied >= index);
  }

  @Override
  public byte[] handleRpc(int fromMember, byte[] request) {
    return request;
  }
}
