package io.quorate.app;

import io.quorate.protocol.http.diagnostics.SetupInspector;
import io.quorate.security.tls.SubjectName;
import io.quorate.server.Coordinator;
import io.quorate.state.tree.Identity;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Warns at startup of access that is wider or narrower than the operator is likely to intend. */
@Component
final class AccessWarnings implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger("quorate");
  private static final long POLL_MS = 200;

  private final SetupInspector inspector;
  private final Coordinator coordinator;
  private final Thread check =
      Thread.ofVirtual().name("quorate-access-check").unstarted(this::warnOfAnonymousWrites);

  AccessWarnings(SetupInspector inspector, Coordinator coordinator) {
    this.inspector = inspector;
    this.coordinator = coordinator;
  }

  @EventListener(ApplicationReadyEvent.class)
  void warn() {
    for (String operator : inspector.unmatchableOperators()) {
      LOG.warn(
          "An entry of quorate.operators cannot match a certificate: entry={}; {}",
          operator,
          SubjectName.REMEDY);
    }
    if (inspector.admitsRemoteStrangers()) {
      check.start();
    }
  }

  @Override
  public void close() {
    check.interrupt();
  }

  /**
   * Waits for the cluster's settings and policies, which a new or restarted member may still lack.
   */
  private void warnOfAnonymousWrites() {
    try {
      while (!coordinator.isCaughtUp()) {
        Thread.sleep(POLL_MS);
      }
    } catch (InterruptedException shuttingDown) {
      return;
    }
    List<String> writable =
        SetupInspector.anonymouslyWritable(coordinator.state(), List.of(Identity.SUPER));
    if (!writable.isEmpty()) {
      LOG.warn(
          "Anyone who can reach this member can write without credentials: writable={}."
              + " Set quorate.operators and a policy on /, or create a secure cluster with"
              + " \"quorate init\"",
          writable);
    }
  }
}
