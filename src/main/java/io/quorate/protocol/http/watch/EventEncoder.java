package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.watch.WatchMessages.Detail;
import io.quorate.state.history.TreeEvent;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a live event as JSON once for all subscriptions that see the same fields. Whether a
 * subscription may see the event at all is decided before, by its stream. Thread-safe.
 */
final class EventEncoder {
  private static final int SLOTS = 1_024;

  /** Weak, so that the cache needs no memory budget, and retains no purged value. */
  private final AtomicReferenceArray<@Nullable WeakReference<Encoding>> recent =
      new AtomicReferenceArray<>(SLOTS);

  /** Everything besides the event that its JSON depends on. */
  private record View(Detail detail, boolean showsDigests) {}

  private static final class Encoding {
    final TreeEvent event;
    final View view;
    final byte[] json;

    Encoding(TreeEvent event, View view, byte[] json) {
      this.event = event;
      this.view = view;
      this.json = json;
    }

    /** The applier gives all subscriptions the same instance of an event. */
    @SuppressWarnings("ReferenceEquality")
    boolean isOf(TreeEvent otherEvent, View otherView) {
      return event == otherEvent && view.equals(otherView);
    }
  }

  /** Returns a JSON object, which the caller must not modify. */
  byte[] encode(TreeEvent event, boolean isInitial, Detail detail, HttpCaller caller) {
    if (isInitial) {
      return Json.bytes(WatchMessages.message(event, true, detail, caller));
    }
    var view = new View(detail, detail == Detail.NODE && caller.isSuper());
    int slot = slotOf(event, view);
    WeakReference<Encoding> reference = recent.get(slot);
    Encoding cached = reference == null ? null : reference.get();
    if (cached != null && cached.isOf(event, view)) {
      return cached.json;
    }
    byte[] json = Json.bytes(WatchMessages.message(event, false, detail, caller));
    recent.set(slot, new WeakReference<>(new Encoding(event, view, json)));
    return json;
  }

  private static int slotOf(TreeEvent event, View view) {
    return Math.floorMod(31 * System.identityHashCode(event) + view.hashCode(), SLOTS);
  }

  /** Returns one JSON object with the fields of two, neither of which may be empty. */
  static byte[] merge(byte[] first, byte[] second) {
    int closingBrace = first.length - 1;
    byte[] merged = Arrays.copyOf(first, closingBrace + second.length);
    System.arraycopy(second, 0, merged, closingBrace, second.length);
    merged[closingBrace] = ',';
    return merged;
  }
}
