package io.quorate.app.warmup;

import static io.netty.handler.codec.http2.Http2CodecUtil.writeFrameHeader;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.SETTINGS;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2FrameReader;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2FrameReader;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;

/**
 * Sends gRPC health checks to this member's etcd port. It uses Netty's HTTP/2 codec outside a
 * pipeline, with the default allocator, so that the JIT compiler's type profiles stay the server's.
 */
final class GrpcWarmUpClient extends WarmUpClient {
  private static final int CALLS_PER_ROUND = 4;
  private static final int READ_BYTES = 2_048;

  /** Larger than all responses of a warm-up together. */
  private static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 30;

  /** The compression flag and the length of an empty gRPC message, all 0. */
  private static final int EMPTY_MESSAGE_BYTES = 5;

  private final Http2Headers headers =
      new DefaultHttp2Headers()
          .method("POST")
          .scheme("http")
          .path("/grpc.health.v1.Health/Check")
          .authority("localhost")
          .add("content-type", "application/grpc")
          .add("te", "trailers");

  /** All connections are sent the same bytes, so they share one HPACK table. */
  private final DefaultHttp2HeadersEncoder headersEncoder = new DefaultHttp2HeadersEncoder();

  private final Map<Socket, Http2FrameReader> frameReaders = new HashMap<>();

  /** Carries no data: a frame reader needs a handler's context for its allocator. */
  private final EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());

  private final ByteBuf buffer = ByteBufAllocator.DEFAULT.ioBuffer(READ_BYTES);
  private final ByteBuf headerBlock = ByteBufAllocator.DEFAULT.ioBuffer();
  private int streamId = 1;

  GrpcWarmUpClient() {
    super("h2");
  }

  @Override
  int sendRequests() throws IOException {
    buffer.clear();
    if (streamId == 1) {
      writePreface();
    }
    for (int i = 0; i < CALLS_PER_ROUND; i++) {
      writeCall();
      streamId += 2;
    }
    return CALLS_PER_ROUND * exchange(ByteBufUtil.getBytes(buffer));
  }

  private void writePreface() {
    buffer.writeBytes(Http2CodecUtil.connectionPrefaceBuf());
    writeFrameHeader(buffer, 0, SETTINGS, new Http2Flags(), 0);
    writeFrameHeader(buffer, Integer.BYTES, WINDOW_UPDATE, new Http2Flags(), 0);
    buffer.writeInt(FLOW_CONTROL_WINDOW_BYTES);
  }

  private void writeCall() throws IOException {
    try {
      headersEncoder.encodeHeaders(streamId, headers, headerBlock.clear());
    } catch (Http2Exception e) {
      throw new IOException(e.getMessage(), e);
    }
    writeFrameHeader(
        buffer,
        headerBlock.readableBytes(),
        HEADERS,
        new Http2Flags().endOfHeaders(true),
        streamId);
    buffer.writeBytes(headerBlock);
    writeFrameHeader(
        buffer, EMPTY_MESSAGE_BYTES, DATA, new Http2Flags().endOfStream(true), streamId);
    buffer.writeZero(EMPTY_MESSAGE_BYTES);
  }

  /** Reads until all calls of the round have ended and the buffer holds no partial frame. */
  @Override
  void readResponse(Socket socket) throws IOException {
    Http2FrameReader reader =
        frameReaders.computeIfAbsent(socket, unused -> new DefaultHttp2FrameReader());
    var round = new Round();
    buffer.clear();
    while (round.endedCalls < CALLS_PER_ROUND || buffer.isReadable()) {
      if (buffer.writeBytes(socket.getInputStream(), READ_BYTES) <= 0) {
        throw new EOFException("the response is incomplete");
      }
      try {
        reader.readFrame(channel.pipeline().firstContext(), buffer, round);
      } catch (Http2Exception e) {
        throw new IOException(e.getMessage(), e);
      }
    }
    if (round.messages < round.endedCalls) {
      throw new IOException("a gRPC health check was rejected");
    }
  }

  @Override
  public void close() throws IOException {
    buffer.release();
    headerBlock.release();
    headersEncoder.close();
    frameReaders.values().forEach(Http2FrameReader::close);
    channel.finishAndReleaseAll();
    super.close();
  }

  /** Counts the responses of one round on one connection. A failed call has no message. */
  private static final class Round extends Http2FrameAdapter {
    private int messages;
    private int endedCalls;

    @Override
    public int onDataRead(
        ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean endOfStream) {
      messages++;
      return data.readableBytes() + padding;
    }

    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int stream,
        Http2Headers responseHeaders,
        int padding,
        boolean endOfStream) {
      if (endOfStream) {
        endedCalls++;
      }
    }

    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int stream,
        Http2Headers responseHeaders,
        int parentStream,
        short weight,
        boolean exclusive,
        int padding,
        boolean endOfStream) {
      onHeadersRead(context, stream, responseHeaders, padding, endOfStream);
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext context, int stream, long errorCode)
        throws Http2Exception {
      throw new Http2Exception(Http2Error.CANCEL, "a gRPC health check was reset");
    }

    @Override
    public void onGoAwayRead(
        ChannelHandlerContext context, int lastStream, long errorCode, ByteBuf debugData)
        throws Http2Exception {
      throw new Http2Exception(Http2Error.CANCEL, "the server sent GOAWAY");
    }
  }
}
