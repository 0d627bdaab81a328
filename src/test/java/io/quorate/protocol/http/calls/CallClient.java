package io.quorate.protocol.http.calls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.protocol.http.RawHttpClient.RawResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A client of {@code /calls} on the JDK's WebSocket, written from the documented format. */
public final class CallClient implements WebSocket.Listener, AutoCloseable {
  static final int CALL = 1;
  static final int CANCEL = 2;
  static final int PING = 3;
  static final int RESPONSE = 4;
  static final int PART = 5;
  static final int RESET = 6;
  static final int PONG = 7;

  private static final long TIMEOUT_SECONDS = 60;

  final CompletableFuture<Integer> closeCode = new CompletableFuture<>();
  final CompletableFuture<Integer> pong = new CompletableFuture<>();
  final WebSocket socket;

  private final HttpClient http;
  private final Map<Integer, CompletableFuture<RawResponse>> responses = new ConcurrentHashMap<>();
  private final Map<Integer, ByteArrayOutputStream> bodies = new HashMap<>();
  private final ByteArrayOutputStream frame = new ByteArrayOutputStream();
  private volatile boolean isReading = true;
  private int lastId;

  /**
   * @param headers the names and values of the upgrade's headers
   */
  public CallClient(int port, String... headers) {
    this(HttpClient.newHttpClient(), URI.create("ws://127.0.0.1:" + port + "/calls"), headers);
  }

  /** Takes ownership of {@code http}. */
  public CallClient(HttpClient http, URI uri, String... headers) {
    this.http = http;
    WebSocket.Builder builder = http.newWebSocketBuilder();
    for (int i = 0; i < headers.length; i += 2) {
      builder.header(headers[i], headers[i + 1]);
    }
    try {
      socket = builder.buildAsync(uri, this).join();
    } catch (RuntimeException e) {
      http.shutdownNow();
      throw e;
    }
  }

  static byte[] record(int kind, int id, String head, byte[] body) {
    return ByteBuffer.allocate(11 + head.length() + body.length)
        .put((byte) kind)
        .putInt(id)
        .putShort((short) head.length())
        .putInt(body.length)
        .put(head.getBytes(ISO_8859_1))
        .put(body)
        .array();
  }

  /** Encodes {@code count} equal calls with consecutive IDs. */
  public static byte[] calls(int firstId, int count, String head, byte[] body) {
    var records = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      records.writeBytes(record(CALL, firstId + i, head, body));
    }
    return records.toByteArray();
  }

  void sendFrame(byte[] records) {
    get(socket.sendBinary(ByteBuffer.wrap(records), true));
  }

  /** Sends {@code count} equal calls in one frame, and returns the first of their IDs. */
  public int start(int count, String head, String body) {
    int firstId = lastId + 1;
    lastId += count;
    sendFrame(calls(firstId, count, head, body.getBytes(UTF_8)));
    return firstId;
  }

  public RawResponse call(String head, String body) {
    return response(start(1, head, body));
  }

  public RawResponse call(String head) {
    return call(head, "");
  }

  void cancel(int id) {
    sendFrame(record(CANCEL, id, "", new byte[0]));
  }

  public RawResponse response(int id) {
    CompletableFuture<RawResponse> response = pending(id);
    closeCode.whenComplete(
        (code, failure) ->
            response.completeExceptionally(new IOException("closed: " + code, failure)));
    return get(response);
  }

  /** Returns once the member has read the earlier frames. Call it at most once. */
  public void awaitPong() {
    sendFrame(record(PING, 0, "", new byte[0]));
    get(pong);
  }

  void stopReading() {
    isReading = false;
  }

  static <T> T get(CompletableFuture<T> result) {
    return result.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  private CompletableFuture<RawResponse> pending(int id) {
    return responses.computeIfAbsent(id, key -> new CompletableFuture<>());
  }

  @Override
  public @Nullable CompletionStage<?> onBinary(WebSocket source, ByteBuffer data, boolean last) {
    var bytes = new byte[data.remaining()];
    data.get(bytes);
    frame.writeBytes(bytes);
    if (last) {
      ByteBuffer records = ByteBuffer.wrap(frame.toByteArray());
      frame.reset();
      while (records.hasRemaining()) {
        readRecord(records);
      }
    }
    if (isReading) {
      source.request(1);
    }
    return null;
  }

  private void readRecord(ByteBuffer records) {
    int kind = records.get();
    int id = records.getInt();
    var head = new byte[Short.toUnsignedInt(records.getShort())];
    var body = new byte[records.getInt()];
    records.get(head).get(body);
    ByteArrayOutputStream parts = bodies.computeIfAbsent(id, key -> new ByteArrayOutputStream());
    parts.writeBytes(body);
    switch (kind) {
      case RESPONSE -> pending(id).complete(parse(new String(head, ISO_8859_1), parts));
      case PONG -> pong.complete(id);
      case PART, RESET -> {}
      default -> throw new IllegalStateException("unknown record: " + kind);
    }
    if (kind != PART) {
      bodies.remove(id);
    }
  }

  private static RawResponse parse(String head, ByteArrayOutputStream body) {
    String[] lines = head.split("\n", -1);
    var headers = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
    for (int i = 1; i < lines.length; i++) {
      String[] field = lines[i].split(": ", 2);
      headers.put(field[0], field[1]);
    }
    return new RawResponse(Integer.parseInt(lines[0]), headers, body.toByteArray());
  }

  @Override
  public @Nullable CompletionStage<?> onClose(WebSocket source, int code, String reason) {
    closeCode.complete(code);
    return null;
  }

  @Override
  public void onError(WebSocket source, Throwable error) {
    closeCode.completeExceptionally(error);
  }

  @Override
  public void close() {
    socket.abort();
    http.shutdownNow();
  }
}
