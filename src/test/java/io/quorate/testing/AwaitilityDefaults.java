package io.quorate.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Sets the defaults of {@code await().until(...)} for all tests: polls that back off, since many
 * are requests, and a long timeout, so that tests also pass on a loaded machine. JUnit loads this
 * listener through {@code META-INF/services}.
 */
public final class AwaitilityDefaults implements LauncherSessionListener {
  private static final int MAX_POLL_INTERVAL_MS = 50;

  @Override
  public void launcherSessionOpened(LauncherSession session) {
    Awaitility.setDefaultTimeout(Waits.TIMEOUT);
    // An exception in a thread of an earlier test must not fail the test that happens to wait.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    Awaitility.setDefaultPollInterval(
        (polls, previous) -> Duration.ofMillis(Math.min(2 + polls / 8, MAX_POLL_INTERVAL_MS)));
  }
}
