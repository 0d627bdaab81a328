package io.quorate.protocol.http.session;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.handler.DirectFilter;
import java.util.HashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Opens, renews and closes sessions, as fleets and locks often do, without Spring's dispatcher. */
@Configuration(proxyBeanMethods = false)
class SessionConfiguration {
  private static final String RESOURCE = "/sessions";
  private static final Pattern SESSION = Pattern.compile(RESOURCE + "/0x[0-9a-f]+");

  @Bean
  FilterRegistrationBean<DirectFilter> directSessions(
      DirectFilter.Factory filterFactory, SessionController sessions) {
    var handlers = new HashMap<>(ApiRoutes.handlers(sessions, RESOURCE));
    handlers.putAll(ApiRoutes.handlers(sessions, RESOURCE + "/{id}"));
    handlers.remove("GET"); // the dispatcher tells a read of one session from the list
    return filterFactory.create(RESOURCE, SessionConfiguration::route, handlers);
  }

  private static @Nullable String route(ApiRequest request) {
    String path = RequestTarget.rawPath(request);
    if (request.getMethod().equals("PUT") || request.getMethod().equals("DELETE")) {
      return SESSION.matcher(path).matches() ? RESOURCE + "/{id}" : null;
    }
    return path.equals(RESOURCE) ? RESOURCE : null;
  }
}
