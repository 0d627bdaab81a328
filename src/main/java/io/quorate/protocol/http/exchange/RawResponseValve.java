package io.quorate.protocol.http.exchange;

import io.quorate.protocol.http.connection.ApiRequest;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;

/**
 * Allows a Content-Type to be sent exactly as it was stored. Tomcat would otherwise parse and
 * rewrite it, which changes whitespace and drops charsets that Java does not support.
 */
public final class RawResponseValve extends ValveBase {
  private static final String RESPONSE_ATTRIBUTE = RawResponseValve.class.getName();

  public RawResponseValve() {
    super(true);
  }

  @Override
  public void invoke(Request request, Response response) throws IOException, ServletException {
    request.setAttribute(RESPONSE_ATTRIBUTE, response.getCoyoteResponse());
    getNext().invoke(request, response);
  }

  static void setContentType(ApiRequest request, HttpServletResponse response, String type) {
    if (request.getAttribute(RESPONSE_ATTRIBUTE) instanceof org.apache.coyote.Response raw) {
      raw.setContentTypeNoCharset(type);
    } else {
      response.setContentType(type);
    }
  }
}
