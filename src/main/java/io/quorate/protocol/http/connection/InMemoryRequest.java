package io.quorate.protocol.http.connection;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A request that is made on the connection of another one, and whose body is in memory. */
public final class InMemoryRequest implements ApiRequest {
  private final Parent parent;
  private final String method;
  private final String uri;
  private final @Nullable String query;
  private final List<Header> headers;
  private final byte[] body;
  private final Map<String, Object> attributes = new HashMap<>();

  public record Header(String name, String value) {}

  /**
   * What a request inherits. It is a copy, so it may outlive the request that it was taken from.
   *
   * @param headers those that apply unless the request has its own of that name
   */
  public record Parent(
      String remoteAddress,
      boolean isSecure,
      @Nullable String certificateSubject,
      String connectionId,
      String serverUrl,
      String contextPath,
      List<Header> headers) {
    public static Parent of(ApiRequest request, List<String> headerNames) {
      var headers = new ArrayList<Header>();
      for (String name : headerNames) {
        String value = request.getHeader(name);
        if (value != null) {
          headers.add(new Header(name, value));
        }
      }
      return new Parent(
          request.getRemoteAddr(),
          request.isSecure(),
          request.getCertificateSubject(),
          request.getConnectionId(),
          request.getServerUrl(),
          request.getContextPath(),
          List.copyOf(headers));
    }
  }

  /**
   * @param target the undecoded path and query, without the context path
   * @param body is not copied
   */
  public InMemoryRequest(
      Parent parent, String method, String target, List<Header> headers, byte[] body) {
    int queryStart = target.indexOf('?');
    this.parent = parent;
    this.method = method;
    this.uri = parent.contextPath + (queryStart < 0 ? target : target.substring(0, queryStart));
    this.query = queryStart < 0 ? null : target.substring(queryStart + 1);
    this.headers = headers;
    this.body = body;
  }

  private static @Nullable String firstValue(List<Header> headers, String name) {
    for (Header header : headers) {
      if (header.name.equalsIgnoreCase(name)) {
        return header.value;
      }
    }
    return null;
  }

  @Override
  public String getMethod() {
    return method;
  }

  @Override
  public String getRequestURI() {
    return uri;
  }

  @Override
  public String getContextPath() {
    return parent.contextPath;
  }

  @Override
  public @Nullable String getQueryString() {
    return query;
  }

  @Override
  public @Nullable String getContentType() {
    return getHeader("Content-Type");
  }

  @Override
  public long getContentLengthLong() {
    return body.length;
  }

  @Override
  public InputStream getInputStream() {
    return new ByteArrayInputStream(body);
  }

  @Override
  public @Nullable Object getAttribute(String name) {
    return attributes.get(name);
  }

  @Override
  public String getRemoteAddr() {
    return parent.remoteAddress;
  }

  @Override
  public boolean isSecure() {
    return parent.isSecure;
  }

  @Override
  public @Nullable String getCertificateSubject() {
    return parent.certificateSubject;
  }

  @Override
  public String getConnectionId() {
    return parent.connectionId;
  }

  @Override
  public String getServerUrl() {
    return parent.serverUrl;
  }

  @Override
  public void setAttribute(String name, Object value) {
    attributes.put(name, value);
  }

  @Override
  public @Nullable String getHeader(String name) {
    String own = firstValue(headers, name);
    return own != null ? own : firstValue(parent.headers, name);
  }

  @Override
  public List<String> getHeaders(String name) {
    List<Header> source = firstValue(headers, name) != null ? headers : parent.headers;
    return source.stream()
        .filter(header -> header.name.equalsIgnoreCase(name))
        .map(Header::value)
        .toList();
  }
}
