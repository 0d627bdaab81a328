package io.quorate.security.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/** Netty's TLS handler, which also registers its channel with {@link TlsConnections}. */
final class TrackedSslHandler extends SslHandler {
  private final TlsConnections connections;
  private final TlsConnections.Peer peer;
  private volatile boolean isRevoked;

  TrackedSslHandler(
      SSLEngine engine, Executor executor, TlsConnections connections, TlsConnections.Peer peer) {
    super(engine, executor);
    this.connections = connections;
    this.peer = peer;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) throws Exception {
    super.handlerAdded(context);
    handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                register(context);
              }
            });
  }

  private void register(ChannelHandlerContext context) {
    String address =
        context.channel().remoteAddress() instanceof InetSocketAddress remote
            ? remote.getHostString()
            : "";
    connections.add(
        this,
        engine().getSession(),
        peer,
        address,
        () -> {
          isRevoked = true;
          context.close(); // closing the channel would let HTTP/2 finish its streams first
        });
    context.channel().closeFuture().addListener(closed -> connections.remove(this));
  }

  /**
   * Omits the close_notify alert during the handshake. Netty cannot send it while a step waits for
   * its executor, and would keep the connection for up to 3 s, run the step, or log a warning.
   */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) throws Exception {
    if (handshakeFuture().isDone()) {
      super.close(context, promise);
    } else {
      context.close(promise);
    }
  }

  /** Netty would still decode the requests that it read before the connection was closed. */
  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws SSLException {
    if (isRevoked) {
      in.skipBytes(in.readableBytes());
    } else {
      super.decode(context, in, out);
    }
  }
}
