package io.quorate.protocol.etcd;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.GrpcStatus;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.GZIPInputStream;

/**
 * Decodes the length-prefixed messages in the body of a gRPC call. Each message is preceded by a
 * 1-byte compression flag and a 4-byte length. Not thread-safe.
 *
 * @param <Q> the message type
 */
public final class GrpcMessageDecoder<Q extends Message> {
  private static final int PREFIX_BYTES = 5;

  private final Q prototype;
  private final int maxMessageBytes;
  private Buffer buffer = Buffer.buffer();
  private int readOffset;

  /**
   * Whether {@code buffer} is a private copy that may be appended to, not the transport's buffer.
   */
  private boolean ownsBuffer;

  public GrpcMessageDecoder(Q prototype, int maxMessageBytes) {
    this.prototype = prototype;
    this.maxMessageBytes = maxMessageBytes;
  }

  public void append(Buffer data) {
    if (bufferedBytes() == 0) {
      buffer = data; // usually complete messages, so avoid a copy
      readOffset = 0;
      ownsBuffer = false;
      return;
    }
    if (!ownsBuffer || readOffset > 0) {
      buffer = Buffer.buffer().appendBuffer(buffer.slice(readOffset, buffer.length()));
      readOffset = 0;
      ownsBuffer = true;
    }
    buffer.appendBuffer(data);
  }

  /** Returns the number of bytes received but not yet decoded. */
  int bufferedBytes() {
    return buffer.length() - readOffset;
  }

  /** Returns the next message, or empty if it has not been fully received. */
  public Optional<Q> next() {
    if (bufferedBytes() < PREFIX_BYTES) {
      return Optional.empty();
    }
    long size = buffer.getUnsignedInt(readOffset + 1);
    if (size > maxMessageBytes) {
      throw tooLarge();
    }
    int start = readOffset + PREFIX_BYTES;
    int end = start + (int) size;
    if (end > buffer.length()) {
      return Optional.empty();
    }
    boolean isCompressed = buffer.getByte(readOffset) != 0;
    byte[] content = buffer.getBytes(start, end);
    Q message = parse(isCompressed ? gunzip(content) : content);
    readOffset = end;
    if (bufferedBytes() == 0) {
      clear();
    }
    return Optional.of(message);
  }

  private byte[] gunzip(byte[] compressed) {
    try (var in = new GZIPInputStream(new ByteArrayInputStream(compressed))) {
      byte[] content = in.readNBytes(maxMessageBytes + 1);
      if (content.length > maxMessageBytes) {
        throw tooLarge();
      }
      return content;
    } catch (IOException e) {
      throw new EtcdException(GrpcStatus.INTERNAL, "invalid gzip data: " + e.getMessage());
    }
  }

  private EtcdException tooLarge() {
    return new EtcdException(
        GrpcStatus.RESOURCE_EXHAUSTED, "received message larger than max " + maxMessageBytes);
  }

  /** Discards the buffered bytes. */
  void clear() {
    buffer = Buffer.buffer();
    readOffset = 0;
    ownsBuffer = true;
  }

  @SuppressWarnings("unchecked") // the parser returns the prototype's type
  private Q parse(byte[] message) {
    try {
      return (Q) prototype.getParserForType().parseFrom(message);
    } catch (InvalidProtocolBufferException e) {
      throw new EtcdException(GrpcStatus.INTERNAL, "invalid protobuf message: " + e.getMessage());
    }
  }

  public static Buffer frame(Message message) {
    int size = message.getSerializedSize();
    byte[] frame = new byte[PREFIX_BYTES + size];
    ByteBuffer.wrap(frame).putInt(1, size);
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(frame, PREFIX_BYTES, size);
      message.writeTo(out);
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("message does not fit its computed size", e);
    }
    return Buffer.buffer(frame);
  }
}
