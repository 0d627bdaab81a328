package io.quorate.protocol.http.connection;

import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.InputStream;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A request that has arrived as HTTP. */
record ServletApiRequest(HttpServletRequest request) implements ApiRequest {
  @Override
  public String getMethod() {
    return request.getMethod();
  }

  @Override
  public String getRequestURI() {
    return request.getRequestURI();
  }

  @Override
  public String getContextPath() {
    return request.getContextPath();
  }

  @Override
  public @Nullable String getQueryString() {
    return request.getQueryString();
  }

  @Override
  public @Nullable String getContentType() {
    return request.getContentType();
  }

  @Override
  public long getContentLengthLong() {
    return request.getContentLengthLong();
  }

  @Override
  public String getRemoteAddr() {
    return request.getRemoteAddr();
  }

  @Override
  public boolean isSecure() {
    return request.isSecure();
  }

  @Override
  public @Nullable String getHeader(String name) {
    return request.getHeader(name);
  }

  @Override
  public List<String> getHeaders(String name) {
    return Collections.list(request.getHeaders(name));
  }

  @Override
  public InputStream getInputStream() throws IOException {
    return request.getInputStream();
  }

  @Override
  public @Nullable Object getAttribute(String name) {
    return request.getAttribute(name);
  }

  @Override
  public void setAttribute(String name, Object value) {
    request.setAttribute(name, value);
  }

  @Override
  public @Nullable String getCertificateSubject() {
    return request.getAttribute("jakarta.servlet.request.X509Certificate")
                instanceof X509Certificate[] chain
            && chain.length > 0
        ? chain[0].getSubjectX500Principal().getName()
        : null;
  }

  @Override
  public String getConnectionId() {
    return request.getServletConnection().getConnectionId();
  }

  @Override
  public String getServerUrl() {
    return request.getScheme() + "://" + request.getServerName() + ":" + request.getServerPort();
  }
}
