package io.quorate.protocol.http.watch;

import static io.quorate.protocol.http.connection.RequestThread.await;

import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.DetachedResponse;
import io.quorate.protocol.http.connection.LimitedHttpProtocol;
import io.quorate.protocol.http.connection.TimeSlice;
import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.RateLimitedStream;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.SessionTokens;
import io.quorate.protocol.http.watch.WatchMessages.Detail;
import io.quorate.server.overload.RateLimiter;
import io.quorate.server.watch.stream.ZnodeWatchStream;
import io.quorate.state.history.EventPosition;
import io.quorate.state.history.TreeEvent;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Controller;

/**
 * Serves watches as server-sent events. Each stream continues as a {@link DetachedResponse}, on a
 * virtual thread of its own.
 *
 * <p>A WebSocket upgrade of the same route goes to {@link WatchSockets} instead.
 */
@Controller
class WatchController implements WatchApi {
  private static final Logger LOG = LoggerFactory.getLogger(WatchController.class);

  private final HttpAuthenticator httpAuthenticator;
  private final SessionTokens sessionTokens;
  private final WatchStreams streams;
  private final RateLimiter rateLimiter;
  private final VirtualThreadExecutor executor;

  WatchController(
      HttpAuthenticator httpAuthenticator,
      SessionTokens sessionTokens,
      WatchStreams streams,
      RateLimiter rateLimiter,
      VirtualThreadExecutor executor) {
    this.httpAuthenticator = httpAuthenticator;
    this.sessionTokens = sessionTokens;
    this.streams = streams;
    this.rateLimiter = rateLimiter;
    this.executor = executor;
  }

  @Override
  public Response watch(ApiRequest request) {
    RequestTarget target = RequestTarget.of(request);
    WatchRequest watch = WatchRequest.of(request, target);
    ZnodeWatchStream.WatchSpec interest = watch.interest();
    Optional<Duration> duration = duration(target);
    HttpCaller caller = httpAuthenticator.authenticate(request);
    var sink = new Sink(watch, caller, () -> httpAuthenticator.requireUnexpiredToken(caller));
    sessionTokens.sessionOf(request);
    // A browser repeats initial=snapshot only because it cannot change its URL.
    ZnodeWatchStream.WatchSpec requested =
        WatchRequest.isReconnect(request)
            ? new ZnodeWatchStream.WatchSpec(
                interest.path(), interest.scope(), interest.since(), false)
            : interest;
    Optional<ZnodeWatchStream> stream =
        await(streams.open(requested, watch.clusterId(), null, caller, sink));
    if (stream.isEmpty() && interest.snapshot() && WatchRequest.isReconnect(request)) {
      stream = await(streams.open(sink.resetToSnapshot(interest), null, null, caller, sink));
    }
    return response(stream.orElseThrow(this::gone), sink, duration, request);
  }

  private Problem gone() {
    return Problem.gone(
            "that position is not in the event history; read the tree again, or watch with"
                + " initial=snapshot")
        .with("oldest", streams.oldest().toString());
  }

  private static Optional<Duration> duration(RequestTarget target) {
    Optional<Duration> duration =
        Optional.ofNullable(target.parameter("duration"))
            .map(text -> RequestTarget.duration("duration", text));
    if (duration.filter(Duration::isNegative).isPresent()) {
      throw Problem.badArguments("\"duration\" must not be negative");
    }
    return duration;
  }

  private Response response(
      ZnodeWatchStream stream, Sink sink, Optional<Duration> duration, ApiRequest request) {
    return Response.of(200)
        .zxid(streams.firedZxid())
        .header("Cache-Control", "no-store")
        .header("X-Accel-Buffering", "no")
        .header("Quorate-Access", stream.accessToken())
        .stream(
            "text/event-stream",
            out -> {
              out.flush();
              DetachedResponse detached = LimitedHttpProtocol.detachResponse(request).orElse(null);
              if (detached == null) {
                run(stream, sink, duration, out);
              } else {
                detached.whenInputEnds(() -> streams.probe(() -> sink.probe(stream)));
                executor.execute(() -> runDetached(stream, sink, duration, detached));
              }
            });
  }

  private void runDetached(
      ZnodeWatchStream stream, Sink sink, Optional<Duration> duration, DetachedResponse out) {
    try (out) {
      run(
          stream,
          sink,
          duration,
          rateLimiter.isEnabled()
              ? new RateLimitedStream(out, rateLimiter, sink.caller.client())
              : out);
    } catch (IOException e) {
      LOG.debug("Event stream client disconnected", e);
    }
  }

  private void run(
      ZnodeWatchStream stream, Sink sink, Optional<Duration> duration, OutputStream out)
      throws IOException {
    sink.setOutput(out);
    var timer = new CompletableFuture<Boolean>();
    duration.ifPresent(
        time ->
            timer
                .completeOnTimeout(true, time.toMillis(), TimeUnit.MILLISECONDS)
                .thenRun(() -> sink.endAtNextBookmark(stream)));
    try {
      streams.run(stream);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      timer.cancel(false);
      sink.setOutput(OutputStream.nullOutputStream());
    }
  }

  /**
   * Writes events in the {@code text/event-stream} format. Source: HTML Living Standard §9.2,
   * "Server-sent events".
   */
  private final class Sink implements ZnodeWatchStream.Sink {
    private final Detail detail;
    private final boolean startsNow;
    private final HttpCaller caller;
    private final Runnable authCheck;
    private final TimeSlice timeSlice = new TimeSlice();
    private final ReentrantLock writeLock = new ReentrantLock();

    /** Guarded by {@link #writeLock} once the stream has started. */
    private OutputStream out = OutputStream.nullOutputStream();

    /**
     * Whether the stream could not resume from the client's position, so the client must discard
     * its cached znodes.
     */
    private boolean needsReset;

    /** The stream, once its duration has elapsed. Set by the timer thread. */
    private volatile @Nullable ZnodeWatchStream expired;

    private volatile boolean hasStarted;

    /** Whether the final bookmark has been sent. */
    private boolean hasEnded;

    /**
     * @param authCheck throws a {@link Problem} if the client's token is no longer valid
     */
    Sink(WatchRequest watch, HttpCaller caller, Runnable authCheck) {
      this.detail = watch.detail();
      this.startsNow = watch.interest().since() == null && !watch.interest().snapshot();
      this.caller = caller;
      this.authCheck = authCheck;
    }

    /**
     * Returns the same interest without its position. The client gets a {@code reset} event and a
     * new snapshot.
     */
    ZnodeWatchStream.WatchSpec resetToSnapshot(ZnodeWatchStream.WatchSpec interest) {
      needsReset = true;
      return new ZnodeWatchStream.WatchSpec(interest.path(), interest.scope(), null, true);
    }

    /**
     * Closes the stream after a bookmark, which gives the client a position to resume from even if
     * there were no events.
     */
    void endAtNextBookmark(ZnodeWatchStream stream) {
      expired = stream;
      stream.requestBookmark();
    }

    void setOutput(OutputStream output) {
      writeLock.lock();
      try {
        out = output;
      } finally {
        writeLock.unlock();
      }
    }

    /**
     * Writes an empty comment, and closes the stream if that fails. Called on another thread,
     * because the stream's own may wait for memory or for the history.
     */
    void probe(ZnodeWatchStream stream) {
      stream.requestBookmark();
      try {
        if (hasStarted) { // clients take their position from the first comment
          sendComment("");
        }
      } catch (IOException disconnected) {
        stream.close();
      }
    }

    /**
     * Writes an SSE comment, so that the client sees immediately that it is connected. A browser
     * ignores comments, so it gets its first position as an ID without an event.
     */
    @Override
    public void onStart(long zxid) throws IOException {
      String id = startsNow ? "id: " + EventPosition.after(zxid) + "\n\n" : "";
      out.write((": " + Json.hex(zxid) + "\n\n" + id).getBytes(StandardCharsets.UTF_8));
      hasStarted = true;
      if (needsReset) {
        send("reset", null, Json.bytes(Map.of("zxid", Json.hex(zxid))));
      }
    }

    @Override
    public void onEvent(TreeEvent event, boolean isInitial) throws IOException {
      send(
          WatchMessages.kind(event),
          event.position(),
          streams.encode(event, isInitial, detail, caller));
    }

    @Override
    public void onAccessChanged(EventPosition position) throws IOException {
      Map<String, Object> message = streams.bookmark(new LinkedHashMap<>(), position);
      message.put("reload", true);
      send("bookmark", position, Json.bytes(message));
    }

    @Override
    public void onEffectiveAclsChanged(EventPosition position) throws IOException {
      Map<String, Object> message = streams.bookmark(new LinkedHashMap<>(), position);
      send("bookmark", position, Json.bytes(WatchMessages.withAclReload(message)));
    }

    @Override
    public void onTransactionEnd(EventPosition position) throws IOException {
      sendBookmark(position);
    }

    private void sendBookmark(EventPosition position) throws IOException {
      send("bookmark", position, Json.bytes(streams.bookmark(new LinkedHashMap<>(), position)));
    }

    @Override
    public void onBookmark(EventPosition position) throws IOException {
      sendBookmark(position);
      ZnodeWatchStream stream = expired;
      if (stream != null) {
        hasEnded = true;
        stream.close();
      }
    }

    @Override
    public void onLagged(EventPosition sent, EventPosition resume) throws IOException {
      var message = new LinkedHashMap<String, Object>();
      message.put("resume", resume.toString());
      message.put("sent", sent.toString());
      send("lagging", null, Json.bytes(message));
    }

    private void send(String kind, @Nullable EventPosition id, byte[] json) throws IOException {
      if (hasEnded) {
        return;
      }
      timeSlice.beginTask();
      try {
        authCheck.run();
      } catch (Problem e) {
        sendComment(String.valueOf(e.getMessage()));
        throw new IOException(e.getMessage(), e);
      }
      String head = "event: " + kind + (id == null ? "" : "\nid: " + id) + "\ndata: ";
      writeLock.lock();
      try {
        out.write(head.getBytes(StandardCharsets.UTF_8));
        out.write(json);
        out.write('\n');
        out.write('\n');
      } finally {
        writeLock.unlock();
      }
      timeSlice.endTask();
    }

    private void sendComment(String text) throws IOException {
      writeAndFlush(": " + text + "\n\n");
    }

    @Override
    public void flush() throws IOException {
      writeAndFlush("");
      timeSlice.endTask();
    }

    private void writeAndFlush(String text) throws IOException {
      writeLock.lock();
      try {
        out.write(text.getBytes(StandardCharsets.UTF_8));
        out.flush();
      } finally {
        writeLock.unlock();
      }
    }
  }
}
