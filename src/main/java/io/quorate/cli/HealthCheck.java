package io.quorate.cli;

import io.quorate.cli.client.CliException;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.MalformedURLException;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.URL;

/** A probe of a service instance. */
interface HealthCheck {
  HealthCheck NONE = () -> {};

  /** Returns if the instance is healthy, and otherwise throws this or a {@link CliException}. */
  void run() throws IOException;

  /** Kills any process of a check in progress. May be called from another thread. */
  default void cancel() {}

  static HealthCheck http(String address, int timeoutMs) {
    URL url = parseUrl(address);
    return () -> {
      var connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      try {
        connection.setConnectTimeout(timeoutMs);
        connection.setReadTimeout(timeoutMs);
        connection.setInstanceFollowRedirects(false);
        // A reused connection would hide a server that no longer accepts new ones.
        connection.setRequestProperty("Connection", "close");
        if (connection.getResponseCode() / 100 != 2) {
          throw new IOException("HTTP status " + connection.getResponseCode());
        }
      } finally {
        connection.disconnect();
      }
    };
  }

  private static URL parseUrl(String address) {
    try {
      URL url = URI.create(address).toURL();
      if (url.getProtocol().matches("https?")
          && !url.getHost().isEmpty()
          && url.getPort() <= RegisterCommand.MAX_PORT
          && url.getUserInfo() == null) {
        return url;
      }
    } catch (IllegalArgumentException | MalformedURLException e) {
      // Reported below.
    }
    throw CliException.failed(
        "--check-http needs a URL without credentials, such as http://localhost:8000/health");
  }

  /** Passes if any address of {@code host} accepts, since a server may listen only on IPv6. */
  static HealthCheck tcp(String host, int port, int timeoutMs) {
    return () -> {
      String reason = "";
      for (InetAddress address : InetAddress.getAllByName(host)) {
        try (var socket = new Socket(Proxy.NO_PROXY)) {
          socket.connect(new InetSocketAddress(address, port), timeoutMs);
          return;
        } catch (IOException e) {
          reason = CliException.reason(e);
        }
      }
      throw new IOException(host + " port " + port + ": " + reason);
    };
  }

  static HealthCheck command(ShellCommand command) {
    return new HealthCheck() {
      @Override
      public void run() {
        command.run(ProcessBuilder.Redirect.DISCARD);
      }

      @Override
      public void cancel() {
        command.cancel();
      }
    };
  }
}
