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

/** Regroups the responses of a watch stream, which may split a revision, into whole revisions. */
final class GrpcWatch implements EtcdEndpoint.Watch {
  private final GrpcEtcdEndpoint endpoint;
  private final GrpcCall<WatchResponse> call;
  private final Queue<List<Event>> complete = new ArrayDeque<>();
  private List<Event> partial = new ArrayList<>();

  GrpcWatch(GrpcEtcdEndpoint endpoint, GrpcCall<WatchResponse> call) {
    this.endpoint = endpoint;
    this.call = call;
  }

  @Override
  public List<Event> nextRevision(long timeoutMs) throws IOException {
    while (complete.isEmpty()) {
      Optional<WatchResponse> response = call.poll(timeoutMs);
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
    complete.add(partial);
    partial = new ArrayList<>();
  }

  @Override
  public void close() {
    call.close();
  }
}
