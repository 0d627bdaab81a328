package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.exchange.ResponseWriter;
import io.quorate.protocol.http.handler.DirectFilter;
import io.quorate.server.Coordinator;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.servlet.filter.OrderedCharacterEncodingFilter;
import org.springframework.boot.servlet.filter.OrderedRequestContextFilter;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.filter.CharacterEncodingFilter;
import org.springframework.web.filter.RequestContextFilter;
import org.springframework.web.filter.ServerHttpObservationFilter;

/** Registers the filter that serves {@code /znodes} without Spring's dispatcher. */
@Configuration(proxyBeanMethods = false)
class ZnodeConfiguration {

  /**
   * Ordered before Spring's filters: direct requests record their own metrics, read only bytes and
   * need no request scope.
   */
  @Bean
  FilterRegistrationBean<DirectFilter> directZnodes(
      DirectFilter.Factory filterFactory,
      ZnodeController znodes,
      ObjectProvider<FilterRegistrationBean<ServerHttpObservationFilter>> observationFilter,
      ObjectProvider<CharacterEncodingFilter> encodingFilter,
      ObjectProvider<RequestContextFilter> contextFilter) {
    if (encodingFilter.getIfAvailable() instanceof OrderedCharacterEncodingFilter filter) {
      filter.setOrder(DirectFilter.ORDER + 1);
    }
    if (contextFilter.getIfAvailable() instanceof OrderedRequestContextFilter filter) {
      filter.setOrder(DirectFilter.ORDER + 1);
    }
    observationFilter.ifAvailable(filter -> filter.setOrder(DirectFilter.ORDER + 1));
    return filterFactory.create("/znodes", ApiRoutes.handlers(znodes, "/znodes"));
  }

  @Bean
  WarmUpFilter warmUpFilter(Coordinator coordinator, ResponseWriter writer) {
    return new WarmUpFilter(coordinator, writer);
  }

  @Bean
  FilterRegistrationBean<WarmUpFilter> warmUpRoute(WarmUpFilter filter) {
    var registration = new FilterRegistrationBean<>(filter);
    registration.addUrlPatterns(filter.resource() + "/*");
    registration.setOrder(DirectFilter.ORDER);
    return registration;
  }
}
