package io.quorate.protocol.etcd.client;

import io.quorate.protocol.etcd.api.Event.EventType;
import io.quorate.protocol.etcd.api.WatchResponse;
import io.quorate.protocol.etcd.client.EtcdEndpoint.CompactedException;
import io.quorate.protocol.etcd.client.EtcdEndpoint.Event;
import io.quorate.state.mvcc.KeyValue;
import io.quorate.state.tree.Bytes;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/**
 * Regroups the responses of a watch stream, which may split a revision, into whole revisions.
 *
 * <p>etcd's time to build a fragment is quadratic in its number of events, so a large delete takes
 * minutes. Fragments are therefore requested only after a response has exceeded {@link
 * #MAX_UNFRAGMENTED_BYTES}.
 */
final class GrpcWatch implements EtcdEndpoint.Watch {
  static final int MAX_UNFRAGMENTED_BYTES = 16 << 20;

  private final GrpcEtcdEndpoint endpoint;
  private final Queue<List<Event>> complete = new ArrayDeque<>();
  private List<Event> partial = new ArrayList<>();
  private GrpcCall<WatchResponse> call;
  private boolean isFragmented;
  private long firstIncompleteRevision;

  GrpcWatch(GrpcEtcdEndpoint endpoint, long fromRevision) throws IOException {
    this.endpoint = endpoint;
    firstIncompleteRevision = fromRevision;
    call = endpoint.startWatch(fromRevision, isFragmented);
  }

  @Override
  public List<Event> nextRevision(long timeoutMs) throws IOException {
    while (complete.isEmpty()) {
      Optional<WatchResponse> response = poll(timeoutMs);
      if (call.hasEnded()) {
        throw new IOException(endpoint.url() + " ended the watch");
      }
      if (response.isEmpty()) {
        return List.of();
      }
      accept(endpoint.verified(response.get()));
    }
    return complete.remove();
  }

  private Optional<WatchResponse> poll(long timeoutMs) throws IOException {
    try {
      return call.poll(timeoutMs);
    } catch (GrpcCall.ResponseTooLargeException e) {
      if (isFragmented) {
        throw e;
      }
      call.close();
      isFragmented = true;
      call = endpoint.startWatch(firstIncompleteRevision, isFragmented);
      return call.poll(timeoutMs);
    }
  }

  private void accept(WatchResponse response) throws IOException {
    if (response.getCompactRevision() > 0) {
      throw new CompactedException(
          "etcd has compacted its history up to revision " + response.getCompactRevision());
    }
    if (response.getCanceled()) {
      throw new IOException(endpoint.url() + " cancelled the watch: " + response.getCancelReason());
    }
    for (var event : response.getEventsList()) {
      var key = event.getKv();
      if (!partial.isEmpty()
          && partial.getFirst().keyValue().modRevision() != key.getModRevision()) {
        endRevision();
      }
      var keyValue =
          new KeyValue(
              Bytes.wrap(key.getKey().toByteArray()),
              Bytes.wrap(key.getValue().toByteArray()),
              key.getCreateRevision(),
              key.getModRevision(),
              key.getVersion(),
              key.getLease());
      partial.add(new Event(keyValue, event.getType() == EventType.DELETE));
    }
    if (!response.getFragment() && response.getEventsCount() > 0) {
      endRevision();
    }
  }

  private void endRevision() {
    firstIncompleteRevision = partial.getFirst().keyValue().modRevision() + 1;
    complete.add(partial);
    partial = new ArrayList<>();
  }

  @Override
  public void close() {
    call.close();
  }
}
