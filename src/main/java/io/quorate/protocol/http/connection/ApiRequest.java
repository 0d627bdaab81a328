package io.quorate.protocol.http.connection;

import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to the API, whatever its envelope. Methods that the servlet API also has mean the same
 * here. Used by one thread at a time.
 */
public interface ApiRequest {
  /** Returns a view of {@code request}. All views share its attributes. */
  static ApiRequest of(HttpServletRequest request) {
    return new ServletApiRequest(request);
  }

  String getMethod();

  /** Returns the undecoded path, including the context path. */
  String getRequestURI();

  String getContextPath();

  @Nullable String getQueryString();

  /** Returns the first value of a header. Names ignore case. */
  @Nullable String getHeader(String name);

  List<String> getHeaders(String name);

  @Nullable String getContentType();

  /** Returns -1 if the length is unknown. */
  long getContentLengthLong();

  InputStream getInputStream() throws IOException;

  @Nullable Object getAttribute(String name);

  void setAttribute(String name, Object value);

  String getRemoteAddr();

  boolean isSecure();

  /** Returns the subject of the client's verified certificate, if it has presented one. */
  @Nullable String getCertificateSubject();

  /** Returns the key of the connection in the per-client connection limit. */
  String getConnectionId();

  /** Returns the scheme, host and port that the client has addressed, as a URL. */
  String getServerUrl();
}
