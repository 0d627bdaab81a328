package io.quorate.protocol.http.watch;

import static java.util.Objects.requireNonNull;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.watch.WatchMessages.Detail;
import io.quorate.server.watch.stream.ZnodeWatchStream;
import io.quorate.state.State;
import io.quorate.state.history.EventPosition;
import org.jspecify.annotations.Nullable;

/**
 * The watch parameters of a URL, for server-sent events or a WebSocket.
 *
 * @param start the state after which a watch without {@code since} starts; null for the state in
 *     which its stream opens
 */
record WatchRequest(
    ZnodeWatchStream.WatchSpec interest,
    Detail detail,
    @Nullable String clusterId,
    @Nullable State start) {

  WatchRequest(ZnodeWatchStream.WatchSpec interest, Detail detail, @Nullable String clusterId) {
    this(interest, detail, clusterId, null);
  }

  static WatchRequest of(ApiRequest request, RequestTarget target) {
    Detail detail = Detail.of(target.parameter("include"));
    boolean isSnapshot = WatchMessages.isSnapshot(target.parameter("initial"));
    return new WatchRequest(
        new ZnodeWatchStream.WatchSpec(
            target.znode("/watch"),
            detail.scope(WatchMessages.scope(target.parameter("depth"))),
            position(
                isReconnect(request)
                    ? requireNonNull(request.getHeader("Last-Event-ID")).trim()
                    : target.parameter("since"),
                isSnapshot),
            isSnapshot),
        detail,
        target.parameter("cluster"));
  }

  /**
   * Whether this is a browser's automatic reconnect after its stream broke. If it is rejected, the
   * browser stops retrying, and the page cannot change the position.
   */
  static boolean isReconnect(ApiRequest request) {
    String lastEventId = request.getHeader("Last-Event-ID");
    return lastEventId != null && !lastEventId.isBlank();
  }

  /**
   * Parses {@code since}; returns null if it is absent. An empty one may be a lost position, so it
   * counts as absent only if a snapshot makes up for the earlier events.
   */
  static @Nullable EventPosition position(@Nullable String text, boolean isSnapshot) {
    if (text == null || (text.isEmpty() && isSnapshot)) {
      return null;
    }
    return EventPosition.parse(text)
        .orElseThrow(
            () ->
                Problem.badArguments(
                    "\"since\" must be a zxid or an event position, such as 0x1f or 0x1f.2;"
                        + " omit it to start from now"));
  }
}
