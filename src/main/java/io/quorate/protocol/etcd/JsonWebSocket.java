package io.quorate.protocol.etcd;

import com.google.protobuf.Message;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.quorate.protocol.etcd.rpc.ActiveCall;
import io.quorate.protocol.etcd.rpc.ChunkWriter;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.quorate.protocol.etcd.rpc.ResponseStream;
import io.quorate.protocol.etcd.rpc.RpcMethod;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.core.http.WebSocketFrame;
import java.util.Optional;

/**
 * One JSON gateway call over a WebSocket, with one WebSocket message per request or response. The
 * socket closes when the call ends.
 *
 * <p>Confined to the connection's event loop.
 */
final class JsonWebSocket<Q extends Message, A extends Message> extends ResponseStream<A> {
  /** Limits what Netty buffers outside the memory budget. A message may have several frames. */
  static final int MAX_FRAME_BYTES = 64 << 10;

  private final RpcMethod<Q, A> rpc;
  private final ServerWebSocket socket;
  private final JsonStreamSplitter splitter;

  private JsonWebSocket(
      RpcMethod<Q, A> rpc, ServerWebSocket socket, EtcdCaller client, int maxBytes) {
    super(EtcdEventLoops.current(), client.memory());
    this.rpc = rpc;
    this.socket = socket;
    this.splitter = new JsonStreamSplitter(maxBytes);
  }

  static boolean isUpgrade(HttpServerRequest request) {
    return "websocket".equalsIgnoreCase(request.getHeader("Upgrade"));
  }

  /**
   * Whether the {@code Origin} header comes from a WebSocket library, several of which derive it
   * from the URL. A web page can obtain the same origin through DNS rebinding, but it cannot omit
   * the browser's {@code User-Agent}.
   */
  static boolean isFromLibrary(HttpServerRequest request) {
    String serverOrigin = (request.isSSL() ? "https://" : "http://") + request.getHeader("Host");
    return isUpgrade(request)
        && request.getHeader("User-Agent") == null
        && serverOrigin.equalsIgnoreCase(request.getHeader("Origin"));
  }

  /**
   * Completes the handshake and opens the call. Vert.x responds to a malformed handshake itself.
   *
   * @param maxBytes size limit for one request
   */
  static <Q extends Message, A extends Message> void open(
      RpcMethod<Q, A> rpc,
      HttpServerRequest request,
      CallDispatcher dispatcher,
      EtcdCaller client,
      int maxBytes) {
    request
        .toWebSocket()
        .onSuccess(
            socket ->
                new JsonWebSocket<>(rpc, socket, client, maxBytes)
                    .serve(dispatcher, client, request.headers()));
  }

  private void serve(CallDispatcher dispatcher, EtcdCaller client, MultiMap headers) {
    socket.exceptionHandler(
        failure -> {
          onDisconnect();
          closeAfter(failure);
        });
    socket.closeHandler(closed -> onDisconnect());
    ActiveCall<Q> activeCall = dispatcher.open(rpc, this, client, headers);
    if (!isClosed()) {
      socket.drainHandler(drained -> activeCall.onReady());
      socket.frameHandler(frame -> onFrame(frame, activeCall));
    }
  }

  private void closeAfter(Throwable failure) {
    WebSocketCloseStatus tooBig = WebSocketCloseStatus.MESSAGE_TOO_BIG;
    if (failure instanceof CorruptedWebSocketFrameException corrupted
        && corrupted.closeStatus().equals(tooBig)) {
      socket.close(
          (short) tooBig.code(),
          "a frame has at most " + MAX_FRAME_BYTES + " bytes; split the message into frames");
    } else {
      socket.close();
    }
  }

  private void onFrame(WebSocketFrame frame, ActiveCall<Q> activeCall) {
    boolean hasData = frame.isText() || frame.isBinary() || frame.isContinuation();
    if (hasData && acquireMemory(frame.binaryData().length())) {
      run(() -> parse(frame.binaryData(), activeCall));
    }
    if (isClosed()) {
      splitter.clear();
    }
  }

  private void parse(Buffer data, ActiveCall<Q> activeCall) {
    int bufferedBefore = splitter.bufferedBytes();
    for (String text : splitter.feed(data.getBytes())) {
      JsonGatewayHandler.deliver(text, rpc, activeCall, this);
    }
    if (rpc.method().isClientStreaming()) {
      releaseMemory(bufferedBefore + data.length() - splitter.bufferedBytes());
    }
  }

  @Override
  protected Future<?> write(A response) {
    String json = JsonMessages.write(response);
    return socket.writeTextMessage(wrapIfStreaming("result", json));
  }

  /** A unary response is not wrapped in {@code result} and is never chunked. */
  @Override
  protected Optional<ChunkWriter> chunkWriter() {
    return rpc.method().isServerStreaming()
        ? Optional.of(JsonChunkWriter.webSocket(socket))
        : Optional.empty();
  }

  private String wrapIfStreaming(String field, String json) {
    return rpc.method().isServerStreaming() ? "{\"" + field + "\":" + json + "}" : json;
  }

  @Override
  protected boolean isWriteQueueFull() {
    return socket.isClosed() || socket.writeQueueFull();
  }

  @Override
  protected Future<?> writeEnd() {
    return socket.close();
  }

  @Override
  protected Future<?> writeEnd(A response) {
    return write(response).eventually(socket::close);
  }

  @Override
  protected Future<?> writeError(EtcdException error) {
    return socket
        .writeTextMessage(wrapIfStreaming("error", JsonGatewayHandler.errorJson(error)))
        .eventually(socket::close);
  }
}
