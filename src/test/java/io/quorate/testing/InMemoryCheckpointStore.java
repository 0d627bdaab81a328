package io.quorate.testing;

import io.quorate.state.bytes.ByteWriter;
import io.quorate.storage.checkpoint.CheckpointStore;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An in-memory {@link CheckpointStore}. A member can be restarted from the same instance. */
public class InMemoryCheckpointStore implements CheckpointStore {
  private final Map<String, TreeMap<byte[], byte[]>> maps = new HashMap<>();
  private @Nullable Meta meta;

  @Override
  public synchronized Optional<Meta> latest() {
    return Optional.ofNullable(meta);
  }

  @Override
  public synchronized void readChunked(
      String map,
      BiConsumer<byte[], byte[]> entries,
      BiConsumer<byte[], Queue<byte[]>> largeEntries) {
    map(map).forEach(entries);
  }

  @Override
  public synchronized void save(Base base, Function<Edit, Meta> changes) {
    if (base == Base.EMPTY) {
      maps.clear();
    }
    meta =
        changes.apply(
            new Edit() {
              @Override
              public void put(String map, byte[] key, byte[] value) {
                beforePut(map);
                map(map).put(key, value);
              }

              @Override
              public void putStreamed(String map, byte[] key, CheckpointStore.Content value) {
                var out = new ByteWriter(0);
                value.writeTo(out::writeRaw);
                put(map, key, out.toArray());
              }

              @Override
              public void remove(String map, byte[] key) {
                map(map).remove(key);
              }

              @Override
              public void clear(String map) {
                maps.remove(map);
              }
            });
  }

  /** Hook for tests that act while a checkpoint is being written. */
  protected void beforePut(String map) {}

  @Override
  public void disableThrottling() {}

  @Override
  public void compact() {}

  @Override
  public void setUrgency(int percent) {}

  @Override
  public long sizeBytes() {
    return 0;
  }

  private TreeMap<byte[], byte[]> map(String name) {
    return maps.computeIfAbsent(name, n -> new TreeMap<>(Arrays::compareUnsigned));
  }

  @Override
  public void close() {}
}
