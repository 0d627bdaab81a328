package io.quorate.server.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.keys.KeyCommand;
import io.quorate.keys.KeyEvent;
import io.quorate.keys.KeyRange;
import io.quorate.keys.KeySpace;
import io.quorate.keys.Txn;
import io.quorate.tree.Bytes;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class KeyWatchesTest {
  /** Enough for the longest pause. */
  private static final int CROWD = 500;

  private volatile KeySpace keys = KeySpace.EMPTY;
  private final KeyWatches watches = new KeyWatches(() -> keys);
  private final BlockingQueue<Watcher> woken = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    watches.close();
  }

  @Test
  void aCrowdIsWokenOnceInEachPauseAndMissesNothing() throws InterruptedException {
    List<Watcher> crowd = crowdOf("hot");
    long begunNanos = System.nanoTime();

    for (int i = 0; i < 200; i++) {
      put("hot");
      Thread.sleep(1);
    }
    awaitAll(crowd, 200);

    long pauses =
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos) / KeyWatches.LONGEST_PAUSE_MS;
    List<Long> revisions = LongStream.rangeClosed(2, 201).boxed().toList();
    for (Watcher each : crowd) {
      assertThat(each.told).isEqualTo(revisions);
      assertThat(each.wakes).hasValueLessThanOrEqualTo((int) pauses + 1);
    }
  }

  @Test
  void theFirstEventIsToldAtOnceAndNobodyElseWaitsForACrowd() throws InterruptedException {
    crowdOf("hot");
    var single = new Watcher("other");

    put("hot");
    put("other");

    for (int i = 0; i < CROWD; i++) {
      assertThat(woken.take()).isNotSameAs(single);
    }
    assertThat(woken.take()).isSameAs(single);
  }

  @Test
  void aWatchThatIsClosedTwiceLeavesTheOthersAwake() throws InterruptedException {
    var closed = new Watcher("a");
    var open = new Watcher("a");
    closed.watch.close();
    closed.watch.close();

    put("a");

    assertThat(woken.take()).isSameAs(open);
  }

  private List<Watcher> crowdOf(String key) {
    return Stream.generate(() -> new Watcher(key)).limit(CROWD).toList();
  }

  private void awaitAll(List<Watcher> crowd, int events) throws InterruptedException {
    while (crowd.stream().anyMatch(each -> each.told.size() < events)) {
      woken.take();
    }
  }

  private void put(String key) {
    var put = new KeyCommand.Transact(Txn.of(Txn.Put.of(Bytes.utf8(key), Bytes.EMPTY)));
    KeySpace before = keys;
    keys = before.apply(put).after();
    watches.changed();
  }

  /** Reads everything as soon as it is woken. */
  private final class Watcher {
    final List<Long> told = new CopyOnWriteArrayList<>();
    final AtomicInteger wakes = new AtomicInteger();
    final KeyWatch watch;

    Watcher(String key) {
      watch = watches.open(KeyRange.of(Bytes.utf8(key)), 0, this::wake);
      read();
    }

    private void wake() {
      wakes.incrementAndGet();
      read();
      woken.add(this);
    }

    private void read() {
      while (watch.next(Long.MAX_VALUE) instanceof KeyWatch.Events news) {
        told.addAll(news.events().stream().map(KeyEvent::revision).toList());
      }
    }
  }
}
