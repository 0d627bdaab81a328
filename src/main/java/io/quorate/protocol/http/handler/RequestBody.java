package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.RequestClassifier;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.server.limit.HeapSize;
import io.quorate.server.limit.HeapUsage;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Reads a request body with limits on memory and time. A large body is charged to the client's
 * {@link ClientMemoryBudget} until the request completes, and every body must arrive at a minimum
 * rate. A client that declares a large body and then stalls can therefore neither fill the heap nor
 * keep the request open.
 */
final class RequestBody {
  /** A smaller body is not charged: it is less than the buffers that its connection has anyway. */
  private static final int UNBUDGETED_BYTES = 8 << 10;

  /** Time allowed for any body, in addition to the time that the minimum rate allows. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long MIN_BYTES_PER_SECOND = 16 << 10;

  /** Measured maximum heap usage of one node of a JSON tree. */
  private static final long JSON_NODE_BYTES = 120;

  private static final String ACCOUNT_ATTRIBUTE = RequestBody.class.getName();

  private final ClientMemoryBudget memoryBudget;
  private final HeapSize heap;
  private final LongSupplier nanoTime;

  RequestBody(ClientMemoryBudget memoryBudget, HeapSize heap, LongSupplier nanoTime) {
    this.heap = heap;
    this.memoryBudget = memoryBudget;
    this.nanoTime = nanoTime;
  }

  /** Reads the entire body, unmodified. */
  byte[] read(ApiRequest request, String client, int limit) {
    long length = request.getContentLengthLong();
    if (length > limit) {
      throw tooLarge(limit);
    }
    if (length == 0) {
      return new byte[0];
    }
    try {
      return length > 0
          ? readFixedLength(request, client, (int) length)
          : readChunked(request, client, limit);
    } catch (IOException e) {
      throw new Problem(
          400, "MARSHALLINGERROR", "the connection closed before the body was complete");
    }
  }

  private byte[] readFixedLength(ApiRequest request, String client, int length) throws IOException {
    reserve(request, client, HeapUsage.arrayBytes(length, heap));
    byte[] body = new byte[length];
    int filled = fill(request.getInputStream(), body, 0, nanoTime.getAsLong());
    return filled == length ? body : Arrays.copyOf(body, filled);
  }

  /** Reads a chunked body into an array that doubles as needed. */
  private byte[] readChunked(ApiRequest request, String client, int limit) throws IOException {
    long startNanos = nanoTime.getAsLong();
    InputStream in = request.getInputStream();
    byte[] body = new byte[Math.min(UNBUDGETED_BYTES, limit + 1)];
    int filled = fill(in, body, 0, startNanos);
    while (filled == body.length) {
      if (filled > limit) {
        throw tooLarge(limit);
      }
      int length = (int) Math.min(2L * body.length, limit + 1L);
      reserve(
          request,
          client,
          HeapUsage.arrayBytes(length, heap) - HeapUsage.arrayBytes(body.length, heap));
      body = Arrays.copyOf(body, length);
      filled = fill(in, body, filled, startNanos);
    }
    return Arrays.copyOf(body, filled);
  }

  /**
   * Reads until {@code body} is full or the stream ends, and returns the total number of bytes in
   * it.
   */
  private int fill(InputStream in, byte[] body, int from, long startNanos) throws IOException {
    int filled = from;
    while (filled < body.length) {
      int count = in.read(body, filled, body.length - filled);
      if (count < 0) {
        break;
      }
      filled += count;
      long allowedNanos = GRACE_NANOS + filled * TimeUnit.SECONDS.toNanos(1) / MIN_BYTES_PER_SECOND;
      if (filled < body.length && nanoTime.getAsLong() - startNanos > allowedNanos) {
        throw new Problem(
            408,
            "REQUESTTIMEOUT",
            "timed out reading the request body: the upload is slower than "
                + MIN_BYTES_PER_SECOND
                + " bytes per second");
      }
    }
    return filled;
  }

  private void reserve(ApiRequest request, String client, long bytes) {
    if (!tryReserve(request, client, bytes)) {
      throw throttled();
    }
  }

  private boolean tryReserve(ApiRequest request, String client, long bytes) {
    return bytes < UNBUDGETED_BYTES
        || accountOf(request, client).tryReserve(bytes, RequestClassifier.classOf(request));
  }

  private ClientMemoryBudget.Account accountOf(ApiRequest request, String client) {
    if (request.getAttribute(ACCOUNT_ATTRIBUTE) instanceof ClientMemoryBudget.Account existing) {
      return existing;
    }
    ClientMemoryBudget.Account account = memoryBudget.open(client, Kind.REQUESTS);
    request.setAttribute(ACCOUNT_ATTRIBUTE, account);
    return account;
  }

  /**
   * Reserves the estimated heap usage of the parsed {@code body}: 1 MB of brackets becomes 40 MB of
   * objects.
   *
   * @throws Problem 413 if the request would not fit even on an idle member
   */
  void reserveForJson(ApiRequest request, String client, byte[] body) {
    if (body.length < UNBUDGETED_BYTES) {
      return;
    }
    int values = Json.countValues(body);
    long treeBytes = values * JSON_NODE_BYTES;
    if (tryReserve(request, client, treeBytes)) {
      return;
    }
    long spareBytes = accountOf(request, client).idleCapacityBytes();
    int maxValues = Math.clamp(spareBytes / JSON_NODE_BYTES, 0, Integer.MAX_VALUE);
    if (values > maxValues) {
      throw Problem.tooLarge(
          "the body has %d JSON values, but this member's client memory holds only %d;"
                  .formatted(values, maxValues)
              + " split the request, or raise -Xmx",
          maxValues);
    }
    throw throttled();
  }

  /** Releases the request's reserved memory. Call when the request completes. */
  static void release(ApiRequest request) {
    if (request.getAttribute(ACCOUNT_ATTRIBUTE) instanceof ClientMemoryBudget.Account account) {
      account.close();
    }
  }

  private static Problem throttled() {
    return Problems.throttled("this client has too many large requests in flight");
  }

  private static Problem tooLarge(int limit) {
    return Problem.tooLarge("the body exceeds " + limit + " bytes", limit);
  }
}
