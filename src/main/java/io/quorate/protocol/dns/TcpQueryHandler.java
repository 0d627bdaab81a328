package io.quorate.protocol.dns;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.timeout.IdleStateEvent;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the queries of one TCP connection. It reads a query only after the previous response was
 * sent, so a client that pipelines can neither fill the heap nor monopolize the thread. Confined to
 * the DNS thread.
 */
final class TcpQueryHandler extends SimpleChannelInboundHandler<ByteBuf> {
  private static final Logger LOG = LoggerFactory.getLogger(TcpQueryHandler.class);
  private static final int MAX_RESPONSE_BYTES = 65_535;

  private final DnsResponder responder;
  private boolean isResponding;

  TcpQueryHandler(DnsResponder responder) {
    this.responder = responder;
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    context.read();
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf message) {
    DnsRequest request = DnsRequest.parse(message);
    if (request == null) {
      context.close();
      return;
    }
    isResponding = true;
    // Unlike execute, schedule lets other sockets go first.
    context
        .writeAndFlush(responder.respond(request, MAX_RESPONSE_BYTES))
        .addListener(
            sent -> context.executor().schedule(() -> readNext(context), 0, TimeUnit.SECONDS));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent) {
      context.close();
    }
  }

  /** A read may end with an incomplete query. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (!isResponding) {
      context.read();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("DNS query over TCP failed", cause);
    context.close();
  }

  private void readNext(ChannelHandlerContext context) {
    isResponding = false;
    context.read();
  }
}
