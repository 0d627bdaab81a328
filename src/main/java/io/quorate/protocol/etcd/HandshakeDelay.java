package io.quorate.protocol.etcd;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Withholds the server's HTTP/2 preface until clients are served. HTTP/1.1 is not affected.
 *
 * <p>A gRPC client sends no calls on a connection whose handshake is incomplete, and uses it as
 * soon as it completes. Failing the calls instead would fail the client's share of writes, and
 * closing the connection would make it back off for up to 2 min. The client also backs off if the
 * handshake takes 20 s, so after 10 s the handshake is completed together with a GOAWAY, upon which
 * it reconnects at once.
 *
 * <p>Confined to the connection's event loop.
 */
final class HandshakeDelay extends ChannelOutboundHandlerAdapter {
  private static final long POLL_INTERVAL_MS = 100;
  private static final int MAX_POLLS = 100;

  private final BooleanSupplier isServing;
  private final Queue<Write> withheld = new ArrayDeque<>();
  private @Nullable Future<?> timer;
  private int polls;

  private record Write(Object message, ChannelPromise promise) {}

  private HandshakeDelay(BooleanSupplier isServing) {
    this.isServing = isServing;
  }

  /** Adds the handler above TLS, which is in the pipeline by the time the first bytes arrive. */
  static void install(Channel channel, BooleanSupplier isServing) {
    channel
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                ChannelPipeline pipeline = context.pipeline();
                ChannelHandlerContext tls = pipeline.context(SslHandler.class);
                pipeline.addAfter(
                    (tls == null ? context : tls).name(), null, new HandshakeDelay(isServing));
                context.fireChannelRead(message);
                if (!context.isRemoved()) {
                  pipeline.remove(this);
                }
              }
            });
  }

  /** Completes the handshake, if it is being delayed. */
  static void cancel(Channel channel) {
    ChannelHandlerContext context = channel.pipeline().context(HandshakeDelay.class);
    if (context != null) {
      ((HandshakeDelay) context.handler()).release(context);
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (timer == null) {
      // A frame starts with the high byte of its length, a response with "HTTP".
      if (!(message instanceof ByteBuf bytes)
          || bytes.isReadable() && bytes.getByte(bytes.readerIndex()) != 0) {
        context.write(message, promise);
        context.pipeline().remove(this);
        return;
      }
      timer =
          context
              .executor()
              .scheduleWithFixedDelay(
                  () -> poll(context), POLL_INTERVAL_MS, POLL_INTERVAL_MS, TimeUnit.MILLISECONDS);
    }
    withheld.add(new Write(message, promise));
  }

  private void poll(ChannelHandlerContext context) {
    if (isServing.getAsBoolean()) {
      release(context);
    } else if (++polls == MAX_POLLS) {
      completeWithGoAway(context);
    }
  }

  private static void completeWithGoAway(ChannelHandlerContext context) {
    try (var frames = new DefaultHttp2FrameWriter()) {
      frames.writeSettings(context, new Http2Settings(), context.newPromise());
      frames
          .writeGoAway(
              context, 0, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, context.newPromise())
          .addListener((ChannelFutureListener) written -> context.close());
    }
    context.flush();
  }

  private void release(ChannelHandlerContext context) {
    if (polls >= MAX_POLLS) {
      return; // the connection is closing
    }
    for (Write write = withheld.poll(); write != null; write = withheld.poll()) {
      context.write(write.message, write.promise);
    }
    context.flush();
    context.pipeline().remove(this);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (timer != null) {
      timer.cancel(false);
    }
    for (Write write = withheld.poll(); write != null; write = withheld.poll()) {
      ReferenceCountUtil.release(write.message);
      write.promise.tryFailure(new ClosedChannelException());
    }
  }
}
