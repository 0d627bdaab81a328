package io.quorate.security.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * A TLS context that gets its delegate from a supplier for each new connection. A new delegate has
 * its own session cache and ticket keys, so it resumes no session of an earlier one.
 *
 * <p>A port discards all TLS sessions on a reload, or when a client's certificate expires. The JDK
 * cannot decline one ticket, and a rejection after the handshake would fail clients that have
 * already renewed. Each client's next connection then needs a full handshake.
 *
 * <p>Thread-safe if the supplier is. Servers must use an {@link SSLEngine}.
 */
public final class SwitchingSslContext extends SSLContext {
  public SwitchingSslContext(Supplier<SSLContext> current) {
    super(new Spi(current), current.get().getProvider(), "TLS");
  }

  private static final class Spi extends SSLContextSpi {
    private final Supplier<SSLContext> current;

    Spi(Supplier<SSLContext> current) {
      this.current = current;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random)
        throws KeyManagementException {
      throw new KeyManagementException("the SSL context is already initialized");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return new Sockets(current);
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      throw new UnsupportedOperationException("a server socket would keep its first context");
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      return current.get().createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      return current.get().createSSLEngine(host, port);
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return current.get().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return current.get().getClientSessionContext();
    }
  }

  private static final class Sockets extends SSLSocketFactory {
    private final Supplier<SSLContext> current;

    Sockets(Supplier<SSLContext> current) {
      this.current = current;
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return current.get().getSocketFactory().getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return current.get().getSocketFactory().getSupportedCipherSuites();
    }

    @Override
    public Socket createSocket() throws IOException {
      return current.get().getSocketFactory().createSocket();
    }

    @Override
    public Socket createSocket(Socket socket, String host, int port, boolean autoClose)
        throws IOException {
      return current.get().getSocketFactory().createSocket(socket, host, port, autoClose);
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return current.get().getSocketFactory().createSocket(host, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return current.get().getSocketFactory().createSocket(host, port);
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort)
        throws IOException {
      return current.get().getSocketFactory().createSocket(host, port, local, localPort);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
        throws IOException {
      return current.get().getSocketFactory().createSocket(host, port, local, localPort);
    }
  }
}
