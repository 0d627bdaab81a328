package io.quorate.bench;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A minimal gRPC client for small messages, as light as the benchmark's HTTP client. It decodes no
 * headers: a call has failed if it ends without a message. Not thread-safe.
 */
final class GrpcConnection {
  static final String PUT = "/etcdserverpb.KV/Put";

  // RFC 9113 §6
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int GOAWAY = 7;
  private static final int WINDOW_UPDATE = 8;
  private static final int END_STREAM = 1;
  private static final int ACK = 1;
  private static final int END_HEADERS = 4;
  private static final short INITIAL_WINDOW_SIZE = 4;
  private static final int FRAME_HEADER_BYTES = 9;
  private static final int MESSAGE_HEADER_BYTES = 5;
  private static final int WINDOW_BYTES = 1 << 30;

  /** The index of the newest entry in HPACK's dynamic table (RFC 7541 §2.3.3). */
  private static final int FIRST_DYNAMIC_INDEX = 62;

  final ClientChannel channel;

  private final String scheme;
  private final ByteBuffer in = ByteBuffer.allocate(36 * 1024);
  private final ByteBuffer out = ByteBuffer.allocate(4 * 1024);
  private final List<Map.Entry<String, String>> headerTable = new ArrayList<>();
  private final Map<Integer, Call> calls = new HashMap<>();
  private int nextStream = 1;

  interface Listener {
    void onMessage(ByteString message) throws IOException;
  }

  private static final class Call {
    final String method;
    final boolean isUnary;
    final Listener listener;
    ByteString received = ByteString.EMPTY;

    Call(String method, boolean isUnary, Listener listener) {
      this.method = method;
      this.isUnary = isUnary;
      this.listener = listener;
    }
  }

  GrpcConnection(Transport transport, int port) throws IOException {
    channel = transport.channel(port, "h2");
    scheme = transport.uri(port).getScheme();
    out.put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
    frame(6, SETTINGS, 0, 0).putShort(INITIAL_WINDOW_SIZE).putInt(WINDOW_BYTES);
    frame(4, WINDOW_UPDATE, 0, 0).putInt(WINDOW_BYTES);
    flush();
  }

  /** Makes a unary call on a connection that still blocks. */
  ByteString call(String method, MessageLite request) throws IOException {
    var responses = new ArrayList<ByteString>();
    begin(method, request.toByteArray(), true, responses::add);
    flush();
    while (responses.isEmpty()) {
      receive();
    }
    return responses.getFirst();
  }

  /** Buffers a call until {@link #flush}, or the end of {@link #receive}. */
  void begin(String method, byte[] request, boolean isUnary, Listener listener) throws IOException {
    var headers = ByteBuffer.allocate(256);
    encode(headers, ":method", "POST");
    encode(headers, ":scheme", scheme);
    encode(headers, ":path", method);
    encode(headers, ":authority", "127.0.0.1");
    encode(headers, "content-type", "application/grpc");
    encode(headers, "te", "trailers");
    frame(headers.position(), HEADERS, END_HEADERS, nextStream).put(headers.flip());
    frame(MESSAGE_HEADER_BYTES + request.length, DATA, isUnary ? END_STREAM : 0, nextStream)
        .put((byte) 0)
        .putInt(request.length)
        .put(request);
    calls.put(nextStream, new Call(method, isUnary, listener));
    nextStream += 2;
  }

  private void encode(ByteBuffer headers, String name, String value) {
    int index = headerTable.indexOf(Map.entry(name, value));
    if (index >= 0) {
      headers.put((byte) (0x80 | (FIRST_DYNAMIC_INDEX + index)));
    } else {
      headerTable.addFirst(Map.entry(name, value));
      headers.put((byte) 0x40).put((byte) name.length()).put(name.getBytes(US_ASCII));
      headers.put((byte) value.length()).put(value.getBytes(US_ASCII));
    }
  }

  boolean hasCalls() {
    return !calls.isEmpty();
  }

  void receive() throws IOException {
    channel.read(in);
    in.flip();
    while (in.remaining() >= FRAME_HEADER_BYTES
        && in.remaining() >= FRAME_HEADER_BYTES + (in.getInt(in.position()) >>> 8)) {
      int lengthAndType = in.getInt();
      onFrame(
          lengthAndType & 0xff,
          in.get(),
          in.getInt(),
          ByteString.copyFrom(in, lengthAndType >>> 8));
    }
    in.compact();
    flush();
  }

  private void onFrame(int type, int flags, int stream, ByteString payload) throws IOException {
    Call call = calls.get(stream);
    if (type == SETTINGS && flags != ACK) {
      frame(0, SETTINGS, ACK, 0);
    } else if (type == PING && flags != ACK) {
      payload.copyTo(frame(payload.size(), PING, ACK, 0));
    } else if (type == GOAWAY || (type == RST_STREAM && call != null)) {
      throw new IOException("the server reset a call or the connection: " + payload);
    } else if (type == DATA && call != null) {
      call.received = call.received.concat(payload);
      while (!call.isUnary && deliverMessage(call)) {
        // A frame may hold several messages.
      }
    } else if (type == HEADERS && call != null && (flags & END_STREAM) != 0) {
      calls.remove(stream);
      if (!deliverMessage(call)) {
        throw new IOException(call.method + " ended with an error: " + payload);
      }
    }
  }

  private static boolean deliverMessage(Call call) throws IOException {
    ByteString bytes = call.received;
    if (bytes.size() < MESSAGE_HEADER_BYTES) {
      return false;
    }
    int end = MESSAGE_HEADER_BYTES + bytes.substring(1).asReadOnlyByteBuffer().getInt();
    if (bytes.size() < end) {
      return false;
    }
    call.received = bytes.substring(end);
    call.listener.onMessage(bytes.substring(MESSAGE_HEADER_BYTES, end));
    return true;
  }

  private ByteBuffer frame(int length, int type, int flags, int stream) throws IOException {
    if (out.remaining() < FRAME_HEADER_BYTES + length) {
      flush();
    }
    return out.putInt(length << 8 | type).put((byte) flags).putInt(stream);
  }

  void flush() throws IOException {
    if (out.position() > 0) {
      channel.write(out.flip());
      out.clear();
    }
  }
}
