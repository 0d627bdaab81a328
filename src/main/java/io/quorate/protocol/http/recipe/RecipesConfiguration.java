package io.quorate.protocol.http.recipe;

import io.quorate.protocol.http.connection.VirtualThreadExecutor;
import io.quorate.protocol.http.description.ApiRoutes;
import io.quorate.protocol.http.handler.DirectFilter;
import io.quorate.server.Coordinator;
import io.quorate.server.recipes.RecipeService;
import io.quorate.server.session.SessionService;
import io.quorate.server.watch.WatchTable;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Creates the {@link RecipeService}, ends its pending waits on shutdown, and registers filters that
 * serve the most used recipes without Spring's dispatcher.
 */
@Configuration(proxyBeanMethods = false)
class RecipesConfiguration {

  @Bean
  RecipeService recipes(
      Coordinator coordinator,
      SessionService sessions,
      WatchTable watches,
      VirtualThreadExecutor executor) {
    return new RecipeService(coordinator, sessions, watches, executor);
  }

  @Bean
  FilterRegistrationBean<DirectFilter> directLocks(
      DirectFilter.Factory filterFactory, LockController locks) {
    return filterFactory.create("/locks", ApiRoutes.handlers(locks, "/locks"));
  }

  @Bean
  FilterRegistrationBean<DirectFilter> directQueues(
      DirectFilter.Factory filterFactory, QueueController queues) {
    return filterFactory.create("/queues", ApiRoutes.handlers(queues, "/queues"));
  }

  @Bean
  FilterRegistrationBean<DirectFilter> directCounters(
      DirectFilter.Factory filterFactory, CounterController counters) {
    return filterFactory.create("/counters", ApiRoutes.handlers(counters, "/counters"));
  }

  /**
   * Ends pending waits before the web server stops, because its graceful shutdown waits for
   * in-flight requests.
   */
  @Bean
  SmartLifecycle recipeShutdown(RecipeService recipes) {
    return new SmartLifecycle() {
      private volatile boolean running;

      @Override
      public void start() {
        running = true;
      }

      @Override
      public void stop() {
        running = false;
        recipes.stop();
      }

      @Override
      public boolean isRunning() {
        return running;
      }
    };
  }
}
