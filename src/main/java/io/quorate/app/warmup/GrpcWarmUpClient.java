package io.quorate.app.warmup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** Sends gRPC health checks to this member's etcd port, as HTTP/2 frames (RFC 9113). */
final class GrpcWarmUpClient extends WarmUpClient {
  private static final int CALLS_PER_ROUND = 4;
  private static final int FRAME_HEADER_BYTES = 9;

  private static final byte DATA = 0;
  private static final byte HEADERS = 1;
  private static final byte SETTINGS = 4;
  private static final byte WINDOW_UPDATE = 8;

  private static final byte END_STREAM = 1;
  private static final byte END_HEADERS = 4;

  /** HPACK (RFC 7541): the first call adds its fields to the dynamic table, later ones index it. */
  private static final int LITERAL_FIELD = 0x40;

  private static final int INDEXED_FIELD = 0x80;
  private static final int STATIC_TABLE_SIZE = 61;

  private static final List<String> FIELDS =
      List.of(
          ":method POST",
          ":scheme http",
          ":path /grpc.health.v1.Health/Check",
          ":authority localhost",
          "content-type application/grpc",
          "te trailers");
  private static final byte[] EMPTY_MESSAGE = new byte[5];

  private final ByteBuffer buffer = ByteBuffer.allocate(2_048);
  private int streamId = 1;

  GrpcWarmUpClient() {
    super("h2");
  }

  @Override
  int sendRequests() throws IOException {
    buffer.clear();
    if (streamId == 1) {
      buffer.put("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(ISO_8859_1));
      putFrame(SETTINGS, 0, 0, new byte[0]);
      putFrame(WINDOW_UPDATE, 0, 0, ByteBuffer.allocate(Integer.BYTES).putInt(1 << 30).array());
    }
    for (int i = 0; i < CALLS_PER_ROUND; i++) {
      putFrame(HEADERS, END_HEADERS, streamId, headerBlock());
      putFrame(DATA, END_STREAM, streamId, EMPTY_MESSAGE);
      streamId += 2;
    }
    return CALLS_PER_ROUND * exchange(Arrays.copyOf(buffer.array(), buffer.position()));
  }

  private byte[] headerBlock() {
    var block = new StringBuilder();
    for (int i = 0; i < FIELDS.size(); i++) {
      if (streamId == 1) {
        block.append((char) LITERAL_FIELD);
        for (String nameOrValue : FIELDS.get(i).split(" ")) {
          block.append((char) nameOrValue.length()).append(nameOrValue);
        }
      } else {
        block.append((char) (INDEXED_FIELD + STATIC_TABLE_SIZE + FIELDS.size() - i));
      }
    }
    return block.toString().getBytes(ISO_8859_1);
  }

  private void putFrame(byte type, int flags, int stream, byte[] payload) {
    buffer.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream).put(payload);
  }

  /** Reads whole frames until all calls of the round have ended. A failed call has no message. */
  @Override
  void readResponse(Socket socket) throws IOException {
    buffer.clear();
    int ended = 0;
    int messages = 0;
    for (int offset = 0; ended < CALLS_PER_ROUND || offset < buffer.position(); ) {
      readUpTo(offset + FRAME_HEADER_BYTES, socket);
      int lengthAndType = buffer.getInt(offset);
      byte flags = buffer.get(offset + Integer.BYTES);
      offset += FRAME_HEADER_BYTES + (lengthAndType >>> 8);
      readUpTo(offset, socket);
      switch ((byte) lengthAndType) {
        case DATA -> messages++;
        case HEADERS -> ended += flags & END_STREAM;
        case SETTINGS, WINDOW_UPDATE -> {}
        default -> throw new IOException("unexpected HTTP/2 frame of type " + (byte) lengthAndType);
      }
    }
    if (messages < ended) {
      throw new IOException("a gRPC health check was rejected");
    }
  }

  private void readUpTo(int offset, Socket socket) throws IOException {
    while (buffer.position() < offset) {
      int count =
          socket.getInputStream().read(buffer.array(), buffer.position(), buffer.remaining());
      if (count <= 0) {
        throw new EOFException("the response is incomplete");
      }
      buffer.position(buffer.position() + count);
    }
  }
}
