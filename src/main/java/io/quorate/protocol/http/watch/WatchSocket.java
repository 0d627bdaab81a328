package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.access.AdmissionControl;
import io.quorate.protocol.http.access.ClearanceGuard;
import io.quorate.protocol.http.access.HttpAuthenticator;
import io.quorate.protocol.http.connection.TimeSlice;
import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.JsonFields;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.handler.SessionTokens;
import io.quorate.protocol.http.handler.SocketResource;
import io.quorate.security.auth.ClientName;
import io.quorate.server.NotAppliedException;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.state.Clearance;
import io.quorate.state.tree.IllegalPathException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.PingMessage;
import org.springframework.web.socket.WebSocketSession;
import tools.jackson.databind.JsonNode;

/**
 * One open WebSocket. Dispatches the client's messages, keeps the attached session alive and holds
 * the client's identities. {@link Subscriptions} handles watches, and each {@link SocketResource}
 * handles its own operations.
 */
final class WatchSocket implements SocketResource.Socket {
  static final int MAX_MESSAGE_CHARS = 64 * 1024;
  private static final int MAX_ID_CHARS = 200;

  /** The subscription ID of the watch given in the URL. */
  private static final String URL_SUBSCRIPTION = "url";

  private static final long CLOSING_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * Operations that are exempt from throttling and remain allowed after the client's token has
   * expired.
   */
  private static final Set<String> EXEMPT_OPS =
      Set.of(
          "authenticate",
          "ping",
          "attach",
          "heartbeat",
          "resume",
          "progress",
          "unsubscribe",
          "release");

  private static final Logger LOG = LoggerFactory.getLogger(WatchSocket.class);

  private final WebSocketSession socket;
  private final HttpAuthenticator httpAuthenticator;
  private final SessionTokens sessionTokens;
  private final AdmissionControl admissionControl;
  private final ClearanceGuard clearanceGuard;
  private final WatchStreams streams;
  private final VirtualThreadExecutor executor;
  private final FrameWriter writer;
  private final Subscriptions subscriptions;
  private final Runnable shutdownHook = this::onShutdown;

  /** Reserves memory for a partially received message. */
  private final ClientMemoryBudget.Account account;

  /** The fragments of that message so far. Confined to the container's thread. */
  private @Nullable StringBuilder partialMessage;

  /** The identities that new subscriptions use. */
  private volatile HttpCaller caller;

  /** The verified token of the session that this socket keeps alive. */
  private volatile @Nullable String token;

  /** Stops the keep-alive loop of the latest attach. Written under this object's lock. */
  private volatile CountDownLatch keepAliveStop = new CountDownLatch(1);

  /** The session ID that the latest attach resolved to; 0 for none. */
  private volatile CompletableFuture<Long> attachedSession = CompletableFuture.completedFuture(0L);

  /**
   * A message since the last ping interval was a heartbeat, and makes the next ping unnecessary.
   */
  private final AtomicBoolean hasReceivedMessage = new AtomicBoolean();

  private volatile boolean closed;

  /** Whether this member has started closing the socket. */
  private volatile boolean closing;

  private final TimeSlice timeSlice = new TimeSlice();
  private final List<SocketResource.MessageHandler> resourceHandlers = new ArrayList<>();

  WatchSocket(
      WebSocketSession socket,
      HttpAuthenticator httpAuthenticator,
      SessionTokens sessionTokens,
      AdmissionControl admissionControl,
      ClearanceGuard clearanceGuard,
      WatchStreams streams,
      VirtualThreadExecutor executor,
      HttpCaller caller) {
    this.socket = socket;
    this.httpAuthenticator = httpAuthenticator;
    this.sessionTokens = sessionTokens;
    this.admissionControl = admissionControl;
    this.clearanceGuard = clearanceGuard;
    this.streams = streams;
    this.executor = executor;
    this.caller = caller;
    this.writer = new FrameWriter(socket, executor);
    this.subscriptions =
        new Subscriptions(
            httpAuthenticator, admissionControl, streams, executor, writer, this::caller);
    this.account = streams.account(caller);
  }

  /**
   * @param resources the resources that add operations to this socket
   */
  void onOpen(@Nullable String sessionToken, List<SocketResource> resources) {
    streams.addShutdownHook(shutdownHook);
    resources.forEach(resource -> resourceHandlers.add(resource.onOpen(this)));
    if (sessionToken != null && writer.acquirePermit()) {
      attach(sessionToken, null);
    }
  }

  /** Subscribes to the watch in the socket's URL. */
  void subscribe(WatchRequest watch) {
    if (acquirePermit()) {
      subscriptions.subscribe(URL_SUBSCRIPTION, watch);
    }
  }

  void onClose() {
    closed = true;
    keepAliveStop.countDown();
    account.close();
    streams.removeShutdownHook(shutdownHook);
    subscriptions.close();
    resourceHandlers.forEach(SocketResource.MessageHandler::onClose);
  }

  private void onShutdown() {
    close(CloseStatus.GOING_AWAY);
    subscriptions.closeStreams();
  }

  private void close(CloseStatus status) {
    closing = true;
    executor.execute(
        () -> {
          try {
            socket.close(status);
          } catch (IOException e) {
            LOG.debug("Failed to close WebSocket", e);
          }
        });
  }

  // Inbound messages; the container delivers one at a time

  /**
   * @param last whether {@code part} is the message's final fragment
   */
  void onText(String part, boolean last) {
    timeSlice.beginTask();
    try {
      appendFragment(part, last);
    } finally {
      timeSlice.endTask();
    }
  }

  private void appendFragment(String part, boolean last) {
    if (closing) {
      // Discard input, at a throttled rate, until the client has received the close frame.
      LockSupport.parkNanos(CLOSING_PAUSE_NANOS);
      return;
    }
    StringBuilder buffer = partialMessage;
    if (buffer == null && last) {
      onText(part);
      return;
    }
    if (buffer == null) {
      if (!account.tryReserve(MAX_MESSAGE_CHARS)) {
        close(CloseStatus.SERVICE_OVERLOAD.withReason("too many incomplete messages"));
        return;
      }
      buffer = new StringBuilder();
      partialMessage = buffer;
      if (closed) { // closed concurrently, possibly before the memory was reserved
        discardPartialMessage();
        return;
      }
    }
    buffer.append(part);
    if (buffer.length() > MAX_MESSAGE_CHARS) {
      discardPartialMessage();
      close(
          CloseStatus.TOO_BIG_TO_PROCESS.withReason(
              "a message must have at most " + MAX_MESSAGE_CHARS + " characters"));
    } else if (last) {
      discardPartialMessage();
      onText(buffer.toString());
    }
  }

  private void discardPartialMessage() {
    partialMessage = null;
    account.close();
  }

  void onBinary() {
    onHeartbeat();
    if (!acquirePermit()) {
      return;
    }
    sendError(null, Problem.badArguments("binary frames are not supported; send text frames"));
  }

  /**
   * Waits for a request permit, and closes the socket if the client does not read its responses.
   */
  private boolean acquirePermit() {
    boolean acquired = writer.acquirePermit();
    if (!acquired) {
      close(CloseStatus.POLICY_VIOLATION.withReason("the client is not reading its responses"));
    }
    return acquired;
  }

  private void onText(String text) {
    hasReceivedMessage.set(true);
    onHeartbeat();
    if (!acquirePermit()) {
      return;
    }
    String id = null;
    try {
      JsonNode message = JsonFields.dropNulls(Json.parse(text.getBytes(StandardCharsets.UTF_8)));
      if (!message.isObject()) {
        throw Problem.badArguments("a message must be a JSON object with \"op\"");
      }
      id = id(message);
      String op = message.path("op").asString("");
      if (!EXEMPT_OPS.contains(op)) {
        admissionControl.throttleInbound(caller, text.length());
        httpAuthenticator.requireUnexpiredToken(caller);
      }
      switch (op) {
        case "subscribe" -> {
          requireReadClearance();
          subscriptions.subscribe(id, message);
        }
        case "unsubscribe" -> subscriptions.unsubscribe(id);
        case "resume" -> subscriptions.resume(id);
        case "progress" -> subscriptions.requestProgress(id);
        case "heartbeat" -> heartbeat(message.path("token").asString(""), id);
        case "attach" -> attach(message.path("token").asString(""), id);
        case "authenticate" -> authenticate(message.path("authorization").asString(""), id);
        case "ping" -> ping(id);
        default -> dispatchToResource(op, id, message);
      }
    } catch (Problem | NotAppliedException e) {
      sendError(id, e);
    } catch (IllegalPathException e) {
      sendError(id, Problem.badArguments(String.valueOf(e.getMessage())));
    }
  }

  private void requireReadClearance() {
    try {
      clearanceGuard.require(caller, Clearance.PUBLIC_READ);
    } catch (Problem denial) {
      admissionControl.auditDenial(caller);
      throw denial;
    }
  }

  private void dispatchToResource(String op, @Nullable String id, JsonNode message) {
    for (SocketResource.MessageHandler handler : resourceHandlers) {
      if (handler.onMessage(op, id, message)) {
        writer.releasePermit();
        return;
      }
    }
    throw Problem.badArguments(
        "\"op\" must be subscribe, unsubscribe, resume, progress, heartbeat, attach, authenticate, ping,"
            + " lock, group, release, put, take, done, add or barrier");
  }

  /** Returns the client-chosen request or subscription ID, which every response echoes. */
  private static @Nullable String id(JsonNode message) {
    String id = message.path("id").isMissingNode() ? null : message.path("id").asString(null);
    if (id != null && id.length() > MAX_ID_CHARS) {
      throw Problem.badArguments("\"id\" must have at most " + MAX_ID_CHARS + " characters");
    }
    return id;
  }

  /** Counts inbound traffic as a heartbeat of the attached session. */
  void onHeartbeat() {
    String currentToken = token;
    if (currentToken != null) {
      sessionTokens.verify(currentToken).exceptionally(this::onSessionCheckFailed);
    }
  }

  /** Renews any session once. Unlike a ping, it does not wait for the socket's watches. */
  private void heartbeat(String sessionToken, @Nullable String id) {
    sessionTokens
        .verify(sessionToken)
        .thenCompose(sessionTokens::renew)
        .whenCompleteAsync(
            (ephemerals, failure) ->
                writer.respond(
                    failure == null
                        ? SocketMessages.alive(id, ephemerals)
                        : SocketMessages.error(id, failure)),
            executor);
  }

  private void ping(@Nullable String id) {
    long zxid = streams.firedZxid();
    String sessionToken = token;
    CompletableFuture<?> heartbeat =
        sessionToken == null
            ? CompletableFuture.completedFuture(null)
            : sessionTokens.verify(sessionToken).thenCompose(sessionTokens::acknowledgeHeartbeat);
    subscriptions
        .sync()
        .thenCompose(synced -> heartbeat)
        .whenComplete(
            (acknowledged, failure) -> {
              if (failure != null) {
                sendError(id, failure);
                return;
              }
              if (closing) { // the streams were closed, possibly with events unsent
                writer.releasePermit();
                return;
              }
              var pong = SocketMessages.of(id, "pong");
              pong.put("zxid", Json.hex(zxid));
              writer.respond(pong);
            });
  }

  /**
   * Adds credentials, which apply to later subscriptions. For browsers, which cannot set WebSocket
   * headers.
   */
  private void authenticate(String authorization, @Nullable String id) {
    admissionControl.throttleInbound(caller, authorization.length());
    try {
      caller = httpAuthenticator.addCredentials(caller, authorization);
    } catch (Problem authFailure) {
      admissionControl.auditAuthFailure(caller);
      throw authFailure;
    }
    writer.respond(SocketMessages.of(id, "authenticated"));
  }

  private void attach(String sessionToken, @Nullable String id) {
    CompletableFuture<Long> verified = sessionTokens.verify(sessionToken);
    attachedSession = verified;
    verified
        .thenCompose(sessionTokens::acknowledgeHeartbeat)
        .whenCompleteAsync(
            (session, failure) -> {
              if (failure != null) {
                sendError(id, failure);
                return;
              }
              token = sessionToken;
              var attached = SocketMessages.of(id, "attached");
              attached.put("session", Json.hex(session.id()));
              attached.put("timeoutMs", session.timeoutMs());
              writer.respond(attached);
              keepAlive(session.id(), session.timeoutMs());
            },
            executor);
  }

  /**
   * Pings a quiet client 4 times per session timeout while the socket is open; each pong is a
   * session heartbeat. A member that is partitioned from the leader closes the socket, so that the
   * client can fail over before its session expires.
   */
  private void keepAlive(long session, int timeoutMs) {
    String sessionToken = token;
    CountDownLatch stopSignal = restartKeepAlive();
    try {
      // Wait on a latch, so that a replaced loop exits immediately: the timeout may be 1 hour, and
      // a client may attach 1,000 times per second.
      while (!closed
          && socket.isOpen()
          && sessionToken != null
          && sessionToken.equals(token)
          && !stopSignal.await(Math.max(50, timeoutMs / 4), TimeUnit.MILLISECONDS)) {
        if (!hasReceivedMessage.getAndSet(false)) {
          writer.write(PingMessage::new);
        }
        if (sessionToken.equals(token)
            && !sessionTokens.canConfirmAlive(session)
            && !checkWithQuorum(sessionToken)) {
          socket.close(CloseStatus.SERVICE_RESTARTED);
        }
      }
    } catch (IOException e) {
      LOG.debug("WebSocket client disconnected", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized CountDownLatch restartKeepAlive() {
    keepAliveStop.countDown();
    keepAliveStop = new CountDownLatch(1);
    return keepAliveStop;
  }

  /**
   * Checks the session with a linearizable read, since a newly elected leader may not have
   * acknowledged this member's heartbeat report yet.
   *
   * @return whether a quorum was reached, even if the session has expired
   */
  private boolean checkWithQuorum(String sessionToken) {
    try {
      sessionTokens.verify(sessionToken).thenCompose(sessionTokens::confirmedState).join();
      return true;
    } catch (CompletionException e) {
      onSessionCheckFailed(e);
      return e.getCause() instanceof Problem;
    }
  }

  private @Nullable Long onSessionCheckFailed(Throwable failure) {
    boolean isRejected = failure instanceof Problem || failure.getCause() instanceof Problem;
    if (isRejected && token != null) {
      token = null;
      writer.push(SocketMessages.error(null, failure));
    }
    return null;
  }

  // SocketResource.Socket

  @Override
  public HttpCaller caller() {
    return caller;
  }

  @Override
  public String address() {
    return socket.getRemoteAddress() == null
        ? ""
        : ClientName.network(socket.getRemoteAddress().getAddress().getHostAddress());
  }

  @Override
  public CompletableFuture<Long> session() {
    return attachedSession;
  }

  @Override
  public void send(Map<String, Object> message, Runnable onWritten) {
    writer.push(message, onWritten);
  }

  @Override
  public void sendLazily(Supplier<@Nullable Map<String, Object>> message, Runnable onFailure) {
    writer.pushLazily(message, onFailure);
  }

  @Override
  public void sendError(@Nullable String id, Throwable failure, Runnable onWritten) {
    writer.push(SocketMessages.error(id, failure), onWritten);
  }

  // Outbound messages

  private void sendError(@Nullable String id, Throwable failure) {
    writer.respond(SocketMessages.error(id, failure));
  }
}
