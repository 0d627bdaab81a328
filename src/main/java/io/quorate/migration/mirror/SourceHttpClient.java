package io.quorate.migration.mirror;

import io.quorate.protocol.http.connection.Https;
import io.quorate.security.tls.SourceTls;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Provides the HTTP client for source clusters. For HTTPS it trusts the CAs in {@code
 * quorate.tls.trusted}, where clusters keep their private CAs, and the JDK's default CAs, and
 * presents this member's certificate.
 */
@Component
final class SourceHttpClient implements Source.Connector {
  private final Https https;
  private final Closeable pool = this::closeConnections;
  private @Nullable HttpClient client;

  SourceHttpClient(Https https) {
    this.https = https;
  }

  @Override
  public SourceCluster source(Mirror mirror) {
    return new SourceCluster(client(), mirror);
  }

  /** Sends a request without the certificate, because a source does not report that setting. */
  @Override
  public boolean isOnlySourceBehindCertificates(Mirror mirror) {
    boolean presentsCertificate =
        https.credentials().isPresent() && mirror.from().getScheme().equalsIgnoreCase("https");
    if (!presentsCertificate || https.requiresCertificates()) {
      return false;
    }
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(mirror.from() + "/cluster"))
            .timeout(SourceCluster.TIMEOUT)
            .build();
    try (HttpClient anonymous =
        newBuilder()
            .sslContext(SourceTls.withoutCertificate(https.credentials(), "").context())
            .build()) {
      anonymous.send(request, HttpResponse.BodyHandlers.discarding());
      return false;
    } catch (IOException e) {
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  private static HttpClient.Builder newBuilder() {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .followRedirects(HttpClient.Redirect.NEVER)
        .connectTimeout(SourceCluster.TIMEOUT);
  }

  /** Creates the client lazily, because most members never run a mirror. */
  private synchronized HttpClient client() {
    HttpClient httpClient = client;
    if (httpClient == null) {
      HttpClient.Builder builder = newBuilder();
      https
          .credentials()
          .ifPresent(
              credentials -> builder.sslContext(SourceTls.of(credentials).httpContext(pool)));
      httpClient = builder.build();
      client = httpClient;
    }
    return httpClient;
  }

  /** Fails the calls in flight. The mirror then reconnects with a new client. */
  private synchronized void closeConnections() {
    if (client != null) {
      client.shutdownNow();
      client = null;
    }
  }
}
