package io.quorate.protocol.etcd.client;

import com.google.protobuf.Message;
import io.quorate.config.Authority;
import io.quorate.protocol.etcd.TlsEngineOptions;
import io.quorate.protocol.etcd.api.AuthenticateRequest;
import io.quorate.protocol.etcd.api.AuthenticateResponse;
import io.quorate.protocol.etcd.client.EtcdEndpoint.ErrorResponseException;
import io.quorate.security.tls.SourceTls;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The {@link EtcdCluster} that speaks gRPC. It owns one event loop until it is closed. */
public final class GrpcEtcdCluster implements EtcdCluster {
  private static final int CONNECT_TIMEOUT_MS = 3_000;

  /** Covers etcd's bcrypt and one Raft round. */
  private static final long LOGIN_TIMEOUT_MS = 5_000;

  private static final int STREAM_WINDOW_BYTES = 4 << 20;

  /** Larger than the windows of a paused watch and a snapshot, which must not block other calls. */
  private static final int CONNECTION_WINDOW_BYTES = 8 * STREAM_WINDOW_BYTES;

  /** The endings of etcd's errors that a missing or expired token can cause. */
  private static final List<String> LOGIN_ERROR_SUFFIXES =
      List.of(
          "user name is empty",
          "invalid auth token",
          "permission denied",
          "revision of auth store is old",
          "revision in header is old");

  private final Options options;
  private final Vertx vertx;
  private final HttpClientAgent http;

  /** For requests other than gRPC: on a plaintext port, etcd takes all HTTP/2 for gRPC. */
  private final HttpClientAgent http1;

  /** Valid on all members; empty until etcd has asked for a login. */
  private volatile String token = "";

  /**
   * How to authenticate etcd and this client.
   *
   * @param clusterId the ID that every response must carry; 0 for any
   * @param user empty to send no password
   * @param tls empty for plaintext
   */
  public record Options(long clusterId, String user, String password, Optional<SourceTls> tls) {
    /** Omits the password. */
    @Override
    public String toString() {
      return "user=" + user;
    }
  }

  public GrpcEtcdCluster(Options options) {
    this.options = options;
    vertx =
        Vertx.vertx(
            new VertxOptions()
                .setEventLoopPoolSize(1)
                .setWorkerPoolSize(1)
                .setInternalBlockingPoolSize(1)
                .setUseDaemonThread(true)
                .setFileSystemOptions(
                    new FileSystemOptions()
                        .setFileCachingEnabled(false)
                        .setClassPathResolvingEnabled(false)));
    var settings =
        new HttpClientOptions()
            .setProtocolVersion(HttpVersion.HTTP_2)
            .setHttp2ClearTextUpgrade(false)
            .setUseAlpn(true)
            .setConnectTimeout(CONNECT_TIMEOUT_MS)
            .setHttp2ConnectionWindowSize(CONNECTION_WINDOW_BYTES)
            .setInitialSettings(new Http2Settings().setInitialWindowSize(STREAM_WINDOW_BYTES));
    var http1Settings =
        new HttpClientOptions(settings).setProtocolVersion(HttpVersion.HTTP_1_1).setUseAlpn(false);
    if (options.tls().isPresent()) {
      settings.setSslEngineOptions(new TlsEngineOptions(options.tls().get(), "h2", "http/1.1"));
      http1Settings.setSslEngineOptions(new TlsEngineOptions(options.tls().get()));
    }
    http = newClient(settings);
    http1 = newClient(http1Settings);
  }

  private HttpClientAgent newClient(HttpClientOptions settings) {
    // The calls report a connection's failure; Vert.x would also log it as an error.
    return vertx
        .httpClientBuilder()
        .with(settings)
        .withConnectHandler(connection -> connection.exceptionHandler(failure -> {}))
        .build();
  }

  @Override
  public EtcdEndpoint endpoint(String url) {
    return new GrpcEtcdEndpoint(this, url, options.clusterId());
  }

  /**
   * Starts a call.
   *
   * @param method the service and method, such as {@code KV/Range}
   */
  <A extends Message> GrpcCall<A> start(String url, String method, Message request, A prototype)
      throws IOException {
    return start(url, method, request, prototype, GrpcCall.MAX_MESSAGE_BYTES);
  }

  <A extends Message> GrpcCall<A> start(
      String url, String method, Message request, A prototype, int maxMessageBytes)
      throws IOException {
    RequestOptions call =
        requestTo(url, "/etcdserverpb." + method)
            .setMethod(HttpMethod.POST)
            .putHeader("content-type", "application/grpc")
            .putHeader("te", "trailers");
    String current = token;
    if (!current.isEmpty() && !(request instanceof AuthenticateRequest)) {
      call.putHeader("token", current);
    }
    return new GrpcCall<>(
        url,
        http.request(call),
        request,
        prototype,
        maxMessageBytes,
        !method.equals("Watch/Watch"));
  }

  /** Returns the status of a GET request, without reading the body. */
  int httpStatus(String url, String path, long timeoutMs) throws IOException {
    try {
      return http1
          .request(requestTo(url, path).setIdleTimeout(timeoutMs))
          .compose(
              request ->
                  request
                      .send()
                      .map(
                          response -> {
                            response.exceptionHandler(closed -> {});
                            request.connection().close();
                            return response.statusCode();
                          }))
          .toCompletionStage()
          .toCompletableFuture()
          .get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(url + path + " did not respond", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for " + url);
    }
  }

  private static RequestOptions requestTo(String url, String path) throws IOException {
    URI uri = URI.create(url);
    Authority server = Authority.of(uri).orElseThrow();
    return new RequestOptions()
        .setSsl(uri.getScheme().equals("https"))
        .setServer(resolve(server))
        .setHost(server.host())
        .setPort(server.port())
        .setURI(path)
        .setConnectTimeout(CONNECT_TIMEOUT_MS);
  }

  /** Uses the JDK's resolver, like every other connection of a member. */
  private static SocketAddress resolve(Authority server) throws IOException {
    try {
      // Vert.x would resolve an address that still has its name again, with its own DNS client.
      String ip = InetAddress.getByName(server.host()).getHostAddress();
      return SocketAddress.inetSocketAddress(server.port(), ip);
    } catch (UnknownHostException e) {
      throw new IOException("the host " + server.host() + " does not resolve", e);
    }
  }

  /**
   * Obtains a new token if {@code error} may be due to a missing or expired one.
   *
   * @return whether the call should be repeated
   */
  boolean logInAfter(String url, ErrorResponseException error) throws IOException {
    String text = String.valueOf(error.getMessage());
    boolean needsLogin = LOGIN_ERROR_SUFFIXES.stream().anyMatch(text::endsWith);
    if (!needsLogin || options.user().isEmpty()) {
      return false;
    }
    var login =
        AuthenticateRequest.newBuilder().setName(options.user()).setPassword(options.password());
    token = ""; // stays empty if authentication was disabled meanwhile
    try (var call =
        start(url, "Auth/Authenticate", login.build(), AuthenticateResponse.getDefaultInstance())) {
      token = call.result(LOGIN_TIMEOUT_MS).getToken();
    }
    return true;
  }

  @Override
  public void close() {
    vertx.close();
  }
}
