package io.quorate.protocol.etcd;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.impl.HttpServerConnection;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;

/**
 * Reduces a gRPC call from 5 packets to 1 in each direction. Every packet costs a system call on
 * both sides.
 *
 * <p>Vert.x flushes the headers and the message of a response separately; Netty's {@link
 * FlushConsolidationHandler} merges the flushes. Go clients send a ping after a response to
 * estimate the bandwidth-delay product (BDP), and send the next one only after it is acknowledged.
 * This handler delays that ACK while too little data is sent for the flow control window to matter.
 * Other pings are keep-alives and are never delayed.
 *
 * <p>It depends on an internal Vert.x type and on Go's 8-byte ping payload. If either changes,
 * calls take more CPU time.
 *
 * <p>Confined to the connection's event loop.
 */
final class PacketCoalescing extends ChannelOutboundHandlerAdapter {
  /** Maximum delay of a BDP ping's ACK. */
  static final long MAX_ACK_DELAY_MS = 2_000;

  /**
   * Bytes sent since the last ACK that release a delayed ACK: 1/2 of the smallest flow control
   * window.
   */
  static final int ACK_THRESHOLD_BYTES = 32 << 10;

  /** Payload of the Go client's BDP ping, in hexadecimal. */
  static final String BDP_PING_PAYLOAD = "02041010090e0707";

  /** The ACK frame for the BDP ping: length 8, type 6, flag 1, stream 0. */
  private static final byte[] BDP_ACK_BYTES =
      HexFormat.of().parseHex("000008060100000000" + BDP_PING_PAYLOAD);

  private static final ByteBuf BDP_ACK_FRAME = Unpooled.wrappedBuffer(BDP_ACK_BYTES);

  /**
   * Whether anything was written since the last flush; initially true for the connection's SETTINGS
   * frame. If false, the next write starts a new frame.
   */
  private boolean hasUnflushedWrites = true;

  private boolean ackPending;
  private boolean timerScheduled;
  private long bytesSinceAck;

  /** Installs the handlers on an HTTP/2 connection. Has no effect on HTTP/1.1. */
  static void install(HttpConnection connection) {
    if (connection instanceof HttpServerConnection server) {
      ChannelHandlerContext http = server.channelHandlerContext();
      if (http.handler() instanceof Http2ConnectionHandler) {
        var flushConsolidation =
            new FlushConsolidationHandler(
                FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true);
        http.pipeline()
            .addBefore(http.name(), null, flushConsolidation)
            .addBefore(http.name(), null, new PacketCoalescing());
      }
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes) {
      if (isDelayableAck(bytes)) {
        bytes.release();
        delayAck(context);
        promise.trySuccess();
        return;
      }
      bytesSinceAck += bytes.readableBytes();
    }
    hasUnflushedWrites = true;
    context.write(message, promise);
  }

  private boolean isDelayableAck(ByteBuf bytes) {
    return !hasUnflushedWrites && !ackPending && ByteBufUtil.equals(bytes, BDP_ACK_FRAME);
  }

  private void delayAck(ChannelHandlerContext context) {
    ackPending = true;
    if (!timerScheduled) {
      timerScheduled = true;
      context
          .executor()
          .schedule(() -> onAckTimeout(context), MAX_ACK_DELAY_MS, TimeUnit.MILLISECONDS);
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (ackPending && bytesSinceAck >= ACK_THRESHOLD_BYTES) {
      writeAck(context);
    }
    if (hasUnflushedWrites) {
      hasUnflushedWrites = false;
      context.flush();
    }
  }

  private void onAckTimeout(ChannelHandlerContext context) {
    timerScheduled = false;
    if (ackPending) {
      writeAck(context);
      flush(context);
    }
  }

  private void writeAck(ChannelHandlerContext context) {
    ackPending = false;
    bytesSinceAck = 0;
    hasUnflushedWrites = true;
    context.write(Unpooled.wrappedBuffer(BDP_ACK_BYTES));
  }
}
