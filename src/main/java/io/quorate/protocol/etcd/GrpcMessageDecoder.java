package io.quorate.protocol.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.protocol.etcd.rpc.EtcdException;
import io.vertx.core.buffer.Buffer;
import io.vertx.grpc.common.GrpcStatus;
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

  /** A rope, so that a message is not copied as its frames arrive. */
  private ByteString buffer = ByteString.EMPTY;

  public GrpcMessageDecoder(Q prototype, int maxMessageBytes) {
    this.prototype = prototype;
    this.maxMessageBytes = maxMessageBytes;
  }

  public void append(Buffer data) {
    buffer = buffer.concat(UnsafeByteOperations.unsafeWrap(data.getBytes()));
  }

  /** Returns the number of bytes received but not yet decoded. */
  int bufferedBytes() {
    return buffer.size();
  }

  /** Returns the next message, or empty if it has not been fully received. */
  public Optional<Q> next() {
    if (bufferedBytes() < PREFIX_BYTES) {
      return Optional.empty();
    }
    long size =
        Integer.toUnsignedLong(buffer.substring(1, PREFIX_BYTES).asReadOnlyByteBuffer().getInt());
    if (size > maxMessageBytes) {
      throw tooLarge();
    }
    int end = PREFIX_BYTES + (int) size;
    if (end > buffer.size()) {
      return Optional.empty();
    }
    boolean isCompressed = buffer.byteAt(0) != 0;
    ByteString content = buffer.substring(PREFIX_BYTES, end);
    Q message = parse(isCompressed ? gunzip(content) : content);
    buffer = buffer.substring(end);
    return Optional.of(message);
  }

  private ByteString gunzip(ByteString compressed) {
    try (var in = new GZIPInputStream(compressed.newInput())) {
      byte[] content = in.readNBytes(maxMessageBytes + 1);
      if (content.length > maxMessageBytes) {
        throw tooLarge();
      }
      return UnsafeByteOperations.unsafeWrap(content);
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
    buffer = ByteString.EMPTY;
  }

  @SuppressWarnings("unchecked") // the parser returns the prototype's type
  private Q parse(ByteString message) {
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
