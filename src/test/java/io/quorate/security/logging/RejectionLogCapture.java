package io.quorate.security.logging;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/** Captures the messages of {@link RejectionLog} until it is closed. */
public final class RejectionLogCapture extends AppenderBase<ILoggingEvent>
    implements AutoCloseable {
  private final Logger log = (Logger) LoggerFactory.getLogger(RejectionLog.class);
  private final List<String> lines = new CopyOnWriteArrayList<>();

  public RejectionLogCapture() {
    start();
    log.addAppender(this);
  }

  @Override
  protected void append(ILoggingEvent event) {
    lines.add(event.getFormattedMessage());
  }

  public List<String> lines() {
    return lines;
  }

  @Override
  public void close() {
    log.detachAppender(this);
  }
}
