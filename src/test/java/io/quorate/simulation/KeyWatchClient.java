package io.quorate.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.kv.KeyWatch;
import io.quorate.state.mvcc.KeyEvent;
import org.jspecify.annotations.Nullable;

/** Watches the keys. It reads only when notified, so a lost wakeup leaves it behind. */
final class KeyWatchClient extends WatchClient {
  private @Nullable KeyWatch watch;
  private long nextRevision = 1;

  KeyWatchClient(Requests requests, Registers keys) {
    super(requests, keys);
  }

  @Override
  void open(Node target) {
    if (watch != null) {
      watch.close();
    }
    watch =
        target
            .server()
            .keys()
            .watch(
                KvWorkload.RANGE,
                nextRevision,
                () -> target.schedule(() -> read(target), readDelayMs()));
    read(target);
  }

  private void read(Node source) {
    if (watch == null || source != node) {
      return;
    }
    switch (watch.next(requests.random.nextInt(1, 2_000))) {
      case KeyWatch.Events events -> {
        for (KeyEvent event : events.events()) {
          onUpdate(
              Registers.text(event.key()),
              event instanceof KeyEvent.Put
                  ? Registers.text(event.keyValue().value())
                  : Registers.DELETED);
        }
        onProgress(events.revision());
        nextRevision = events.revision() + 1;
        source.schedule(() -> read(source), readDelayMs() / 10);
      }
      case KeyWatch.UpToDate upToDate -> onProgress(upToDate.revision());
      case KeyWatch.Compacted(long oldest) -> {
        assertThat(oldest)
            .as("compaction revision of a cancelled watch")
            .isGreaterThan(nextRevision);
        nextRevision = oldest;
        nextUpdate = model.updateCountAt(oldest - 1);
        onGone();
      }
      case KeyWatch.Denied denied -> throw new AssertionError(denied);
    }
  }
}
