package io.quorate.spring;

import java.util.concurrent.Executor;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.scheduling.TaskScheduler;

/**
 * Makes Spring destroy all executors and schedulers before the beans of one type. Their tasks use
 * the client and its locks until they end, but no bean dependency says so.
 */
record ShutdownOrder(ConfigurableApplicationContext context, Class<?> destroyedLater)
    implements ApplicationListener<ContextClosedEvent> {
  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    if (event.getApplicationContext() == context) {
      destroyEarlier(Executor.class);
      destroyEarlier(TaskScheduler.class);
    }
  }

  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }

  private void destroyEarlier(Class<?> type) {
    for (String later : context.getBeanNamesForType(destroyedLater, false, false)) {
      for (String earlier : context.getBeanNamesForType(type, false, false)) {
        context.getBeanFactory().registerDependentBean(later, earlier);
      }
    }
  }
}
