package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.handler.DirectFilter;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Opens event streams without Spring's dispatcher, because a fleet opens all of them at once. */
@Configuration(proxyBeanMethods = false)
class WatchConfiguration {
  private static final String RESOURCE = "/watch";

  @Bean
  FilterRegistrationBean<DirectFilter> directWatches(
      DirectFilter.Factory filterFactory, WatchController watches) {
    return filterFactory.create(
        RESOURCE, WatchConfiguration::route, ApiRoutes.handlers(watches, RESOURCE));
  }

  private static @Nullable String route(ApiRequest request) {
    if ("websocket".equalsIgnoreCase(request.getHeader("Upgrade"))) {
      return null;
    }
    return RequestTarget.rawPath(request).equals(RESOURCE) ? RESOURCE : RESOURCE + "/**";
  }
}
