package io.quorate.security.tls;

import java.nio.ByteBuffer;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/**
 * Runs an in-memory mutual TLS handshake of a member with itself. It fails for the same reasons for
 * which peers would reject the certificate.
 */
final class HandshakeSelfTest {
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
  private static final int PORT = 1; // only part of the key of a TLS session that is never resumed

  private HandshakeSelfTest() {}

  /**
   * @param host the host name that the certificate must match
   * @throws SSLException with the reason of the side that rejected the handshake
   */
  static void run(KeyManager keys, TrustManager trust, String host) throws SSLException {
    SSLContext context = TlsManagers.context(keys, trust);
    SSLEngine client = context.createSSLEngine(host, PORT);
    SSLEngine server = context.createSSLEngine();
    client.setUseClientMode(true);
    SSLParameters parameters = client.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    client.setSSLParameters(parameters);
    server.setUseClientMode(false);
    server.setNeedClientAuth(true);
    client.beginHandshake();
    server.beginHandshake();
    ByteBuffer toServer = ByteBuffer.allocate(2 * client.getSession().getPacketBufferSize());
    ByteBuffer toClient = ByteBuffer.allocate(toServer.capacity());
    while (isHandshaking(client) || isHandshaking(server)) {
      step(client, toClient, toServer);
      step(server, toServer, toClient);
    }
  }

  private static boolean isHandshaking(SSLEngine engine) {
    return engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
  }

  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    switch (engine.getHandshakeStatus()) {
      case NEED_TASK -> {
        for (Runnable task = engine.getDelegatedTask();
            task != null;
            task = engine.getDelegatedTask()) {
          task.run();
        }
      }
      case NEED_WRAP -> engine.wrap(EMPTY, out);
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        in.flip();
        engine.unwrap(in, ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()));
        in.compact();
      }
      case NOT_HANDSHAKING, FINISHED -> {}
    }
  }
}
