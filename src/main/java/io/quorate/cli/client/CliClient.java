package io.quorate.cli.client;

import io.quorate.client.ErrorCode;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import io.quorate.client.RawResponse;
import io.quorate.client.SendOption;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Adapts {@link Quorate#send}, which implements failover and retries, to the CLI: JSON bodies, exit
 * statuses, and remedies that name CLI options. Thread-safe.
 */
public final class CliClient {
  private static final Queue<Quorate> OPEN_CLIENTS = new ConcurrentLinkedQueue<>();

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);

  /** Maximum length of a non-JSON response body that is quoted in an error message. */
  private static final int MAX_QUOTED_BODY_CHARS = 200;

  private final ConnectionSettings settings;
  private final Quorate quorate;
  private final Map<String, String> writeHeaders;
  private final Consumer<String> warnings;
  private final Map<URI, CliClient> serverClients = new ConcurrentHashMap<>();
  private volatile boolean wasTokenAccepted;
  private volatile boolean isWaitingForToken;

  public CliClient(ConnectionSettings settings) {
    this(settings, Map.of(), warning -> {});
  }

  /**
   * @param writeHeaders added to every request that may write
   * @param warnings receives the {@code Quorate-Warning} headers of the responses
   */
  public CliClient(
      ConnectionSettings settings, Map<String, String> writeHeaders, Consumer<String> warnings) {
    this.writeHeaders = Map.copyOf(writeHeaders);
    this.warnings = warnings;
    this.settings = settings;
    // The owner is unused, and its default costs a DNS lookup.
    quorate = connection().owner("cli").connectLater().uninterruptibly();
    OPEN_CLIENTS.add(quorate);
  }

  /** A request that can be sent several times. */
  public static final class Request {
    private final String method;
    private final String target;
    private final Map<String, String> headers = new LinkedHashMap<>();
    private byte[] body = new byte[0];
    private Duration timeout = RESPONSE_TIMEOUT;
    private SendOption[] options = {};

    private Request(String method, String target) {
      this.method = method;
      this.target = target;
    }

    /**
     * @param target the URL-encoded path and query
     */
    public static Request of(String method, String target) {
      return new Request(method, target);
    }

    /**
     * Creates a request for a znode. {@code options} are alternating query parameter names and
     * values.
     */
    public static Request znode(String method, String path, String... options) {
      return of(method, CliClient.target("/znodes", path, options));
    }

    public Request header(String name, @Nullable String value) {
      if (value != null) {
        headers.put(name, value);
      }
      return this;
    }

    /** Makes the request conditional, unless {@code etag} is empty. */
    public Request ifMatch(String etag) {
      return etag.isEmpty() ? this : header("If-Match", etag);
    }

    public Request headers(Map<String, String> extraHeaders) {
      headers.putAll(extraHeaders);
      return this;
    }

    public Request body(byte[] bytes) {
      body = bytes;
      return this;
    }

    public Request json(Object document) {
      headers.put("Content-Type", "application/json");
      return body(CliJson.MAPPER.writeValueAsBytes(document));
    }

    /** Marks the request as read-only. Its first response is final, even a 502, 503 or 504. */
    public Request readOnly() {
      options = new SendOption[] {SendOption.READ_ONLY};
      return this;
    }

    /** Lets the server hold the request for up to {@code wait} before it responds. */
    public Request longPoll(Duration wait) {
      headers.put("Prefer", "wait=" + wait.toSeconds());
      timeout = wait.plus(RESPONSE_TIMEOUT);
      return this;
    }

    /** Sets the timeout for each read of the response. */
    public Request readTimeout(Duration duration) {
      timeout = duration;
      return this;
    }
  }

  /** A final response. */
  public record Response(RawResponse raw) {
    public int status() {
      return raw.status();
    }

    /** Whether the plan of a restore differs from the dry run in {@code If-Match}. */
    public boolean isPlanOutdated() {
      return status() == 412
          && raw.error().filter(error -> error.code().equals("BADVERSION")).isPresent();
    }

    public byte[] body() {
      return raw.body();
    }

    public String header(String name) {
      return raw.headers().firstValue(name).orElse("");
    }

    public JsonNode json() {
      try {
        return CliJson.MAPPER.readTree(body());
      } catch (JacksonException e) {
        throw nonJsonError();
      }
    }

    /** Returns the error for a non-JSON body, which suggests that the server is not a member. */
    public CliException nonJsonError() {
      return CliException.failed(
          "the response is not JSON: is " + raw.uri() + " a member of a Quorate cluster?");
    }

    /** Returns this response, or throws its error as a {@link CliException}. */
    public Response requireSuccess() {
      if (raw.error().isEmpty()) {
        return this;
      }
      throw error();
    }

    /** Returns the error of this response, which must have one. */
    public CliException error() {
      QuorateException error = raw.error().orElseThrow();
      return CliException.of(
          error,
          status(),
          error.code().equals("HTTP" + status())
              ? describeHttpError()
              : translateRemedies(String.valueOf(error.getMessage())) + " (" + error.code() + ")");
    }

    /** Describes an error that has no code, because a proxy or Tomcat itself has responded. */
    private String describeHttpError() {
      String body = quotedBody();
      return status() == 400 && body.contains("requires TLS")
          ? raw.uri().getAuthority() + " requires TLS: use https:// in --server or QUORATE_SERVER"
          : "request failed with HTTP status " + status() + body;
    }

    private String quotedBody() {
      String text;
      try {
        text = CliJson.MAPPER.readTree(body()).path("detail").asString("");
      } catch (JacksonException e) {
        text = new String(body(), StandardCharsets.UTF_8).strip().replaceAll("\\s+", " ");
      }
      return text.isEmpty() || text.length() > MAX_QUOTED_BODY_CHARS ? "" : ": " + text;
    }
  }

  /**
   * Builds the URL-encoded request target for {@code path} under {@code root}. {@code options} are
   * alternating query parameter names and values.
   */
  public static String target(String root, String path, String... options) {
    var target = new StringBuilder(root);
    for (String segment : RemoteZnode.requirePath(path).substring(1).split("/", -1)) {
      target.append('/').append(urlEncode(segment));
    }
    char separator = '?';
    for (int i = 0; i < options.length; i += 2) {
      target.append(separator).append(options[i]).append('=').append(urlEncode(options[i + 1]));
      separator = '&';
    }
    return target.toString();
  }

  public static String urlEncode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  /**
   * Sends {@code request}, retrying until a server gives a final response.
   *
   * @throws CliException if the response is an error or no server responds
   */
  public Response send(Request request) {
    return sendUnchecked(request).requireSuccess();
  }

  /** Like {@link #send}, but returns an error response instead of throwing. */
  public Response sendUnchecked(Request request) {
    try {
      return exchange(request);
    } catch (QuorateException e) {
      throw withRemedy(e);
    }
  }

  /**
   * Like {@link #sendUnchecked}, for a request that a long-running command repeats.
   *
   * @return empty, after a pause, if the token has expired and a new one may still come
   */
  public Optional<Response> poll(Request request) {
    boolean canWait = settings.tokens().isPresent() && wasTokenAccepted;
    QuorateException failure;
    try {
      Response response = exchange(request);
      if (!canWait
          || response.status() != 401
          || response.header("WWW-Authenticate").equals("Quorate-Session")) {
        isWaitingForToken = false;
        return Optional.of(response);
      }
      failure = response.raw.error().orElseThrow();
    } catch (QuorateException e) {
      boolean isFinal = e.getCause() instanceof QuorateException; // see TokenSource.finalFailure
      if (!canWait || e.errorCode() != ErrorCode.AUTHFAILED || isFinal) {
        throw withRemedy(e);
      }
      failure = e;
    }
    if (!isWaitingForToken) {
      isWaitingForToken = true;
      onTokenWait(failure);
    }
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TokenSource.MIN_RELOAD_INTERVAL_MS));
    return Optional.empty();
  }

  private void onTokenWait(QuorateException failure) {
    settings.tokens().ifPresent(TokenSource::onRejected);
    System.err.println(
        "quorate: waiting for a valid token: "
            + ControlCharacters.escapeLine(CliException.describe(failure)));
  }

  private static CliException withRemedy(QuorateException failure) {
    if (failure.errorCode() == ErrorCode.AUTHFAILED) {
      return CliException.of(failure);
    }
    String message = String.valueOf(failure.getMessage());
    if (message.contains("certification path")) {
      message += ". Set QUORATE_TRUSTED to the file with the CA certificate";
    } else if (failure.outcome() == QuorateException.Outcome.NOT_APPLIED) {
      message += ". Use --server to specify other members";
    }
    return CliException.of(failure, 0, message);
  }

  private Response exchange(Request request) {
    if (!request.method.equals("GET") && !List.of(request.options).contains(SendOption.READ_ONLY)) {
      request.headers(writeHeaders);
    }
    var response =
        new Response(
            quorate
                .withTimeout(request.timeout)
                .send(
                    request.method,
                    request.target,
                    request.headers,
                    request.body,
                    request.options));
    if (!request.target.startsWith("/identity")) { // its warning only signals a proxy to libraries
      response.raw.headers().allValues("Quorate-Warning").forEach(warnings);
    }
    if (response.status() != 401) {
      wasTokenAccepted = true;
    }
    if (response.status() < 400 && response.raw.error().isPresent()) {
      throw CliException.of(
          response.raw.error().get(),
          0,
          "%s returned %d with a redirect to %s; pass the final URL to --server"
              .formatted(response.raw.uri(), response.status(), response.header("Location")));
    }
    return response;
  }

  /** Like {@link #send}, but the caller reads and closes {@link RawResponse#stream}. */
  public Response stream(Request request) {
    request.options = new SendOption[] {SendOption.STREAM};
    return send(request);
  }

  /** Converts a failure of a client from {@link #connection}, with remedies for the CLI. */
  public static CliException toCliException(QuorateException failure) {
    String message = translateRemedies(CliException.describe(failure));
    return CliException.of(failure, failure.status(), message + " (" + failure.code() + ")");
  }

  /** Rewrites remedies meant for HTTP clients as CLI options and environment variables. */
  private static String translateRemedies(String detail) {
    return detail
        .replaceAll("\\??\\b(allow-lockout|allow-wider-access|parents|recursive)=true", "--$1")
        .replace("recursive=false", "--no-recursive")
        .replace("send \"inBatches\":true", "pass --in-batches")
        .replace("send \"Authorization: Bearer TOKEN\" with", "set QUORATE_TOKEN to");
  }

  /** Requests the ID of the cluster; empty if the member does not know it yet. */
  public String clusterId() {
    return sendUnchecked(Request.of("GET", "/znodes?view=stat")).header("Quorate-Cluster");
  }

  public Map<String, String> writeHeaders() {
    return writeHeaders;
  }

  public List<URI> servers() {
    return settings.servers();
  }

  /** Returns a client with the same credentials that uses only {@code server}. */
  public CliClient forServer(URI server) {
    return serverClients.computeIfAbsent(server, this::newServerClient);
  }

  private CliClient newServerClient(URI server) {
    return new CliClient(
        new ConnectionSettings(
            List.of(server), settings.credentials(), settings.tokens(), settings.tls()),
        writeHeaders,
        warnings);
  }

  /**
   * Closes all clients of this process. The JVM's exit would wait 300 ms for the I/O thread of an
   * open one.
   */
  public static void closeAll() {
    for (Quorate client = OPEN_CLIENTS.poll(); client != null; client = OPEN_CLIENTS.poll()) {
      client.close();
    }
  }

  /**
   * Configures the Java client for the same servers. That client retries through outages, keeps
   * sessions alive and resumes watches.
   *
   * @param probe sent first, so that an unreachable cluster fails fast and with the same message as
   *     in other commands
   * @throws CliException if no member responds to the probe
   */
  public Quorate.Connection connection(Request probe) {
    sendUnchecked(probe);
    return connection();
  }

  /** Like {@link #connection(Request)}, for a command that can start during an outage. */
  public Quorate.Connection connection() {
    try {
      var connection = Quorate.to(servers().stream().map(URI::toString).toArray(String[]::new));
      settings.tls().ifPresent(connection::tls);
      settings.credentials().forEach(connection::header);
      settings.tokens().ifPresent(tokens -> connection.auth(tokens).onTokenWait(this::onTokenWait));
      return connection.shortLived();
    } catch (IllegalArgumentException e) {
      throw CliException.failed(String.valueOf(e.getMessage()));
    }
  }
}
