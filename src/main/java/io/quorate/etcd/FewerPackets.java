package io.quorate.etcd;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.impl.HttpServerConnection;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Sends the answer to a gRPC call in one packet instead of three, each of which would cost both
 * sides a system call.
 *
 * <p>Vert.x flushes the headers and the message of an answer apart; Netty's {@link
 * FlushConsolidationHandler} joins them. Go's clients send a ping after each answer, to measure the
 * link. Its acknowledgement waits for the next answer, as those of TCP do. A ping after a silence
 * asks whether the member lives, and is acknowledged at once.
 *
 * <p>Belongs to the thread of the connection.
 */
final class FewerPackets extends ChannelOutboundHandlerAdapter {
  /** Longest wait of a ping's acknowledgement. */
  static final long PING_DELAY_MS = 100;

  /**
   * Time after an answer in which a ping may wait. Clients probe after 10 s of silence at least.
   */
  private static final long AFTER_ANSWER_MS = 1_000;

  private static final int PING_BYTES =
      Http2CodecUtil.FRAME_HEADER_LENGTH + Http2CodecUtil.PING_FRAME_PAYLOAD_LENGTH;

  /** Place of the type in a frame, behind its length. */
  private static final int TYPE_INDEX = 3;

  /** What was written since the last flush. */
  private enum Unsent {
    NOTHING,
    ONE_PING,
    MORE
  }

  /** At first the settings of the connection, which were written before this handler came. */
  private Unsent unsent = Unsent.MORE;

  private boolean hasTimer;
  private long answeredNanos;

  private final LongSupplier nanoTime;

  FewerPackets(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Does nothing to a connection of HTTP/1.1. */
  static void on(HttpConnection connection) {
    if (connection instanceof HttpServerConnection server) {
      ChannelHandlerContext http = server.channelHandlerContext();
      if (http.handler() instanceof Http2ConnectionHandler) {
        var joining =
            new FlushConsolidationHandler(
                FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true);
        http.pipeline()
            .addBefore(http.name(), null, joining)
            .addBefore(http.name(), null, new FewerPackets(System::nanoTime));
      }
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    unsent = unsent == Unsent.NOTHING && isPing(message) ? Unsent.ONE_PING : Unsent.MORE;
    context.write(message, promise);
  }

  private static boolean isPing(Object message) {
    return message instanceof ByteBuf frame
        && frame.readableBytes() == PING_BYTES
        && frame.getByte(frame.readerIndex() + TYPE_INDEX) == Http2FrameTypes.PING;
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (unsent == Unsent.MORE) {
      answeredNanos = nanoTime.getAsLong();
      send(context);
    } else if (unsent == Unsent.ONE_PING) {
      sendPing(context);
    }
  }

  private void sendPing(ChannelHandlerContext context) {
    if (TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - answeredNanos) > AFTER_ANSWER_MS) {
      send(context);
    } else if (!hasTimer) {
      hasTimer = true;
      context.executor().schedule(() -> sendLate(context), PING_DELAY_MS, TimeUnit.MILLISECONDS);
    }
  }

  private void sendLate(ChannelHandlerContext context) {
    hasTimer = false;
    if (unsent == Unsent.ONE_PING) {
      send(context);
    }
  }

  private void send(ChannelHandlerContext context) {
    unsent = Unsent.NOTHING;
    context.flush();
  }
}
