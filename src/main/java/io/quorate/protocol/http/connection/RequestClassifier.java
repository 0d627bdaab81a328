package io.quorate.protocol.http.connection;

import io.quorate.server.overload.RequestClass;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;

/** Maps HTTP requests to their {@link RequestClass}. */
public final class RequestClassifier {
  private static final String SESSIONS = "/sessions/";
  private static final String ACTUATOR = "/actuator/";
  private static final int MAX_INSPECTED_BYTES = 1_024;

  /** The start of an absolute request target, as a proxy may send it. Tomcat ignores case. */
  private static final Pattern ORIGIN =
      Pattern.compile("^https?://[^/?]*", Pattern.CASE_INSENSITIVE);

  private RequestClassifier() {}

  public static RequestClass classOf(ApiRequest request) {
    String path = request.getRequestURI().substring(request.getContextPath().length());
    return classOf(request.getMethod(), path, LongPoll.requestedWaitSeconds(request).orElse(0) > 0);
  }

  /**
   * Estimates the class from a request's first bytes, without consuming them. A client can claim
   * any class, so the result must not exempt it from its own limits.
   */
  static RequestClass estimate(ByteBuffer input, String contextPath) {
    var bytes = new byte[Math.min(input.remaining(), MAX_INSPECTED_BYTES)];
    input.get(input.position(), bytes);
    String head = new String(bytes, StandardCharsets.ISO_8859_1);
    String[] line = head.split(" ", 3);
    String path = line.length < 3 ? "" : ORIGIN.matcher(line[1]).replaceFirst("");
    if (path.isEmpty() || !path.startsWith(contextPath)) {
      return RequestClass.ORDINARY;
    }
    String target = path.substring(contextPath.length());
    String headers = line[2].toLowerCase(Locale.ROOT);
    if (line[0].equals("GET")
        && target.startsWith("/watch")
        && headers.contains("\nupgrade: websocket")) {
      return RequestClass.HEARTBEAT; // the session's heartbeats wait for the socket
    }
    return classOf(line[0], target, headers.contains("\nprefer: wait"));
  }

  /** Like {@link #estimate}, but false for the {@code GET} that opens a WebSocket. */
  static boolean isProbeOrHeartbeat(ByteBuffer input, String contextPath) {
    RequestClass estimate = estimate(input, contextPath);
    return estimate == RequestClass.PROBE
        || (estimate == RequestClass.HEARTBEAT && input.get(input.position()) != 'G');
  }

  private static RequestClass classOf(String method, String path, boolean waits) {
    return switch (method) {
      case "DELETE" -> RequestClass.RELEASE;
      case "PUT" -> path.startsWith(SESSIONS) ? RequestClass.HEARTBEAT : RequestClass.ORDINARY;
      default ->
          path.startsWith(ACTUATOR)
              ? RequestClass.PROBE
              : waits ? RequestClass.WAITING : RequestClass.ORDINARY;
    };
  }
}
