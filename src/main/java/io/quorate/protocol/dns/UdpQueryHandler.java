package io.quorate.protocol.dns;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves queries over UDP. Confined to the DNS thread. */
final class UdpQueryHandler extends SimpleChannelInboundHandler<DatagramPacket> {
  private static final Logger LOG = LoggerFactory.getLogger(UdpQueryHandler.class);

  private final DnsResponder responder;
  private final ResponseRateLimiter rateLimiter;

  UdpQueryHandler(DnsResponder responder, ResponseRateLimiter rateLimiter) {
    this.responder = responder;
    this.rateLimiter = rateLimiter;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
    DnsRequest request = DnsRequest.parse(packet.content().slice());
    if (request == null || !context.channel().isWritable()) {
      return;
    }
    InetAddress client = packet.sender().getAddress();
    // An empty response is no larger than its query, and a real client retries over TCP.
    ByteBuf response =
        rateLimiter.hasCapacityFor(client)
            ? responder.respond(request, request.maxUdpBytes())
            : new DnsResponseBuilder(request, 0).truncated().build(DnsResponseCode.NOERROR);
    rateLimiter.charge(client, response.readableBytes());
    context.writeAndFlush(new DatagramPacket(response, packet.sender()));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("DNS query over UDP failed", cause);
  }
}
