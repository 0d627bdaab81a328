package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.DoctorFixtures.findingsOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.server.monitoring.ActivityTracker;
import io.quorate.server.monitoring.ActivityTracker.SlowRequest;
import io.quorate.server.session.SessionDiagnostics.EndedSession;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ClientChecksTest {
  private static final long NOW_MS = 7_200_000;

  @Test
  void onlyRecentSlowRequestsAreAFinding() {
    assertThat(slowRequestsAt(NOW_MS)).singleElement().asString().startsWith("50 requests took");
    assertThat(slowRequestsAt(NOW_MS - 3_600_000)).isEmpty();
  }

  @Test
  void onlyExpiredSessionsAreAFinding() {
    assertThat(endedSessions(/* expired= */ true))
        .singleElement()
        .asString()
        .startsWith("20 sessions from");
    assertThat(endedSessions(/* expired= */ false)).isEmpty();
  }

  private static List<String> slowRequestsAt(long timeMs) {
    var slow =
        Collections.nCopies(50, new SlowRequest(timeMs, 200, ActivityTracker.Kind.READ, "/", ""));
    return findingsOf(findings -> ClientChecks.checkSlowRequests(slow, NOW_MS, findings));
  }

  private static List<String> endedSessions(boolean expired) {
    var session = new EndedSession(1, NOW_MS, expired, 4_000, 1, 0, List.of(), Optional.empty());
    return findingsOf(
        findings -> ClientChecks.checkExpiries(Collections.nCopies(20, session), NOW_MS, findings));
  }
}
