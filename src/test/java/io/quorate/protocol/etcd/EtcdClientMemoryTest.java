package io.quorate.protocol.etcd;

import static io.quorate.protocol.etcd.Http2Frames.frame;
import static io.quorate.protocol.etcd.Http2Frames.headers;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import io.quorate.protocol.etcd.api.PutRequest;
import io.quorate.server.overload.ClientMemory;
import io.quorate.server.overload.ClientMemory.Kind;
import io.quorate.server.overload.ClientMemoryBudget;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.tree.Bytes;
import io.quorate.testing.ClientMemories;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.zip.GZIPOutputStream;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Checks that partial requests and unread responses are limited by the per-client memory budget.
 */
class EtcdClientMemoryTest {
  private static final int MAX_CLIENT_BYTES = 8 << 20;
  private static final int VALUE_BYTES = 1 << 20;

  private final ClientMemoryBudget memoryBudget = ClientMemories.withShare(MAX_CLIENT_BYTES);
  private final List<Socket> sockets = new ArrayList<>();
  private EtcdTestServer server;
  private Socket earlierWatch;

  @BeforeEach
  void open() throws IOException {
    server = new EtcdTestServer(EtcdTestServer.anyPort(), tls(), memoryBudget);
    earlierWatch = watch("YQ==");
    sockets.remove(earlierWatch);
  }

  Optional<EtcdServer.Tls> tls() throws IOException {
    return Optional.empty();
  }

  SocketFactory clientSockets() {
    return SocketFactory.getDefault();
  }

  @AfterEach
  void close() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    earlierWatch.close();
    server.close();
  }

  private Socket connect() throws IOException {
    var socket = clientSockets().createSocket("127.0.0.1", server.port());
    socket.setSoTimeout(20_000);
    sockets.add(socket);
    return socket;
  }

  private Socket connectHttp2() throws IOException {
    Socket socket = connect();
    if (socket instanceof SSLSocket tls) {
      var parameters = tls.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      tls.setSSLParameters(parameters);
    }
    return socket;
  }

  private Socket post(String path, String body) throws IOException {
    Socket socket = connect();
    String head = "POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + body.length();
    socket.getOutputStream().write((head + "\r\n\r\n" + body).getBytes(ISO_8859_1));
    return socket;
  }

  private static String readUntil(Socket socket, String text) throws IOException {
    var received = new StringBuilder();
    while (received.indexOf(text, received.length() - text.length()) < 0) {
      int next = socket.getInputStream().read();
      assertThat(next).as("after %s", received).isNotNegative();
      received.append((char) next);
    }
    return received.toString();
  }

  private static String watchRequest(String key) {
    return "{\"create_request\":{\"key\":\"" + key + "\"}}\n";
  }

  private Socket watch(String key) throws IOException {
    Socket socket = post("/v3/watch", watchRequest(key));
    readUntil(socket, "created");
    return socket;
  }

  private void assertThatSmallClientsAreServed() throws Exception {
    assertThat(readUntil(post("/v3/kv/put", "{\"key\":\"YQ==\"}"), "\n")).contains("200");
    readUntil(earlierWatch, "events");
  }

  @Test
  void watchesAtTheirLimitLeaveMemoryForEvents() throws Exception {
    String request = watchRequest("YWFh".repeat(50_000));
    while (readUntil(post("/v3/watch", request), "}").contains("result")) {}

    assertThat(memoryBudget.memory().usedBytes(Kind.WATCHES)).isGreaterThan(MAX_CLIENT_BYTES / 2);
    assertThatSmallClientsAreServed();
  }

  @Test
  @Tag("campaign")
  void stalledWatchIsClosedWhenMemoryIsShort() throws Exception {
    ClientMemory memory = memoryBudget.memory();
    long oneWatchBytes = memory.usedBytes(Kind.WATCHES);
    watch("bGFyZ2Uw"); // large0
    memory.add(Kind.EVENTS, memory.payloadLimitBytes() - 2 * VALUE_BYTES);
    for (int i = 0; i < 20; i++) {
      putLargeValues(1);
    }

    await().until(() -> memory.usedBytes(Kind.WATCHES) == oneWatchBytes);

    assertThatSmallClientsAreServed();
  }

  private interface ResponseReader {
    String read(DataInputStream in) throws IOException;
  }

  /** Waits for a rejection on as many connections as exceed the budget, and returns them. */
  private List<String> awaitRejections(ResponseReader reader) throws InterruptedException {
    var rejections = new LinkedBlockingQueue<String>();
    for (Socket socket : sockets) {
      Thread.startVirtualThread(
          () -> {
            try {
              rejections.add(reader.read(new DataInputStream(socket.getInputStream())));
            } catch (IOException e) {
              // This connection was not rejected.
            }
          });
    }
    var received = new ArrayList<String>();
    while (received.size() < sockets.size() - MAX_CLIENT_BYTES / VALUE_BYTES) {
      received.add(rejections.take());
    }
    return received;
  }

  private void awaitBudgetReleased() {
    await().until(() -> memoryBudget.memory().usedBytes(Kind.REQUESTS), bytes -> bytes == 0);
  }

  @Test
  void partialJsonRequestsCountAgainstBudget() throws Exception {
    var partialBody = new byte[VALUE_BYTES];
    Arrays.fill(partialBody, (byte) ' ');
    for (int i = 0; i < 20; i++) {
      Socket socket = connect();
      socket
          .getOutputStream()
          .write(
              "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 1500000\r\n\r\n"
                  .getBytes(ISO_8859_1));
      socket.getOutputStream().write(partialBody);
    }

    assertThat(awaitRejections(in -> new String(in.readNBytes(12), ISO_8859_1)))
        .containsOnly("HTTP/1.1 429");
    assertThat(memoryBudget.memory().usedBytes(Kind.REQUESTS))
        .isLessThanOrEqualTo(MAX_CLIENT_BYTES);
    assertThatSmallClientsAreServed();
    for (Socket socket : sockets) {
      socket.close();
    }
    awaitBudgetReleased();
  }

  @Test
  void partialGrpcRequestsCountAgainstBudget() throws Exception {
    for (int i = 0; i < 20; i++) {
      var out = new DataOutputStream(connectHttp2().getOutputStream());
      Http2Frames.writePreface(out);
      frame(out, 1, 4, 1, headers("/etcdserverpb.KV/Put"));
      frame(out, 0, 0, 1, new byte[] {0, 0, 22, 0, 0}); // declares a message of 1.4 MB
      for (int sent = 0; sent < VALUE_BYTES; sent += 16 << 10) {
        frame(out, 0, 0, 1, new byte[16 << 10]);
      }
    }

    assertThat(awaitRejections(EtcdClientMemoryTest::headersFrame))
        .allSatisfy(rejection -> assertThat(rejection).contains("application/grpc"));
    assertThat(memoryBudget.memory().usedBytes(Kind.REQUESTS))
        .isLessThanOrEqualTo(MAX_CLIENT_BYTES);
    assertThatSmallClientsAreServed();
    for (Socket socket : sockets) {
      socket.close();
    }
    awaitBudgetReleased();
  }

  @Test
  void callOverMemoryBudgetIsRejectedWithoutLoggedException() throws Exception {
    var logger = (Logger) LoggerFactory.getLogger(EtcdServer.class);
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    logger.addAppender(log);
    try (var other = memoryBudget.open("another client", Kind.REQUESTS)) {
      other.charge(memoryBudget.memory().payloadLimitBytes());
      Socket socket = connectHttp2();
      var out = new DataOutputStream(socket.getOutputStream());
      Http2Frames.writePreface(out);
      for (int stream = 1; stream < 19; stream += 2) { // more than a connection's uncharged bytes
        frame(out, 1, 4, stream, headers("/etcdserverpb.KV/Range"));
        frame(out, 0, 0, stream, new byte[1]);
      }

      assertThat(headersFrame(new DataInputStream(socket.getInputStream())))
          .as("RESOURCE_EXHAUSTED")
          .containsPattern("grpc-status.8");
      assertThatSmallClientsAreServed();
    } finally {
      logger.detachAppender(log);
    }

    assertThat(log.list).allSatisfy(event -> assertThat(event.getThrowableProxy()).isNull());
  }

  /** Returns the payload of the first HEADERS frame as a string, without HPACK decoding. */
  private static String headersFrame(DataInputStream in) throws IOException {
    while (true) {
      Http2Frames.Frame frame = Http2Frames.read(in);
      if (frame.type() == Http2Frames.HEADERS) {
        return frame.payload();
      }
    }
  }

  private void putLargeValues(int count) {
    for (int i = 0; i < count; i++) {
      server.keys.transact(
          Txn.of(Txn.Put.of(Bytes.utf8("large" + i), Bytes.wrap(new byte[VALUE_BYTES]))), 1);
    }
  }

  @Test
  void unreadResponsesCountAgainstBudget() throws Exception {
    putLargeValues(20); // more than the socket buffers hold
    for (int i = 0; i < 20; i++) {
      String body = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
      connect()
          .getOutputStream()
          .write(
              ("POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: "
                      + body.length()
                      + "\r\n\r\n"
                      + body)
                  .getBytes(ISO_8859_1));
    }
    while (memoryBudget.memory().usedBytes(Kind.REQUESTS) == 0) {
      Thread.onSpinWait();
    }

    assertThat(memoryBudget.memory().usedBytes(Kind.REQUESTS))
        .isLessThanOrEqualTo(MAX_CLIENT_BYTES);
    assertThatSmallClientsAreServed();
    for (Socket socket : sockets) {
      socket.close();
    }
    awaitBudgetReleased();
  }

  @Test
  void parsedJsonObjectsCountAgainstBudget() throws Exception {
    String manyObjects = "{\"key\":\"YQ==\",\"unknown\":[" + "{},".repeat(500_000) + "{}]}";

    assertThat(readUntil(post("/v3/kv/range", manyObjects), "\n")).contains("429");
    awaitBudgetReleased();
  }

  @Test
  void messageSizeLimitAppliesAfterDecompression() throws Exception {
    for (int bytes : new int[] {VALUE_BYTES, 100 * VALUE_BYTES}) {
      var zipped = new ByteArrayOutputStream();
      try (var out = new GZIPOutputStream(zipped)) {
        PutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])).build().writeTo(out);
      }
      var decoder = new GrpcMessageDecoder<>(PutRequest.getDefaultInstance(), 2 * VALUE_BYTES);
      decoder.append(
          Buffer.buffer()
              .appendByte((byte) 1)
              .appendInt(zipped.size())
              .appendBytes(zipped.toByteArray()));

      if (bytes == VALUE_BYTES) {
        assertThat(decoder.next().orElseThrow().getValue().size()).isEqualTo(bytes);
      } else {
        assertThatThrownBy(decoder::next).hasMessageContaining("larger than max");
      }
    }
  }

  @Test
  void decoderReassemblesMessagesSplitAtArbitraryOffsets() {
    var value = ByteString.copyFrom(new byte[VALUE_BYTES]);
    PutRequest put = PutRequest.newBuilder().setValue(value).build();
    var decoder = new GrpcMessageDecoder<>(PutRequest.getDefaultInstance(), 2 * VALUE_BYTES);
    var sent = GrpcMessageDecoder.frame(put).appendBuffer(GrpcMessageDecoder.frame(put));

    for (int from = 0; from < sent.length(); from += 9_999) {
      decoder.append(sent.slice(from, Math.min(sent.length(), from + 9_999)));
    }

    assertThat(decoder.next()).contains(put);
    assertThat(decoder.next()).contains(put);
    assertThat(decoder.next()).isEmpty();
    assertThat(decoder.bufferedBytes()).isZero();
  }
}
