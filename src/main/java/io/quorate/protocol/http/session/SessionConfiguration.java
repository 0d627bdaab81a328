package io.quorate.protocol.http.session;

import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Route;
import io.quorate.protocol.http.handler.DirectFilter;
import io.quorate.protocol.http.handler.Responder;
import java.util.Map;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Serves heartbeats, the most frequent request of a quiet client, without Spring's dispatcher. */
@Configuration(proxyBeanMethods = false)
class SessionConfiguration {
  private static final String RESOURCE = "/sessions";

  @Bean
  FilterRegistrationBean<DirectFilter> directHeartbeats(
      DirectFilter.Factory filterFactory, SessionController sessions) {
    Route route = ApiRoutes.of(SessionApi.class, "keepSessionAlive");
    Responder.Handler keepAlive =
        request -> {
          RequestTarget.parse(request, route);
          return sessions.keepAlive(
              request, RequestTarget.rawPath(request).substring(RESOURCE.length() + 1));
        };
    return filterFactory.createForId(RESOURCE, "0x[0-9a-f]+", Map.of("PUT", keepAlive));
  }
}
