package io.quorate.protocol.http.diagnostics;

import static io.quorate.protocol.http.diagnostics.Severity.MAJOR;
import static io.quorate.protocol.http.diagnostics.Severity.MINOR;

import io.quorate.server.monitoring.ActivityTracker.SlowRequest;
import io.quorate.server.session.SessionDiagnostics.Contact;
import io.quorate.server.session.SessionDiagnostics.EndedSession;
import java.util.List;
import java.util.TreeMap;

/** The checks for sessions that keep expiring, and for slow requests. */
final class ClientChecks {
  private static final long WINDOW_MS = 600_000;

  /** A client address is flapping if this many of its sessions expired within the window. */
  private static final int FLAP_THRESHOLD = 3;

  private static final int SLOW_REQUEST_THRESHOLD = 20;

  private ClientChecks() {}

  static void checkExpiries(List<EndedSession> ended, long nowMs, Findings findings) {
    var expiriesByAddress = new TreeMap<String, Integer>();
    for (EndedSession session : ended) {
      if (session.expired() && session.timeMs() > nowMs - WINDOW_MS) {
        expiriesByAddress.merge(
            session.contact().map(Contact::address).orElse("an unknown address"), 1, Integer::sum);
      }
    }
    expiriesByAddress.forEach(
        (address, count) -> {
          if (count >= FLAP_THRESHOLD) {
            findings.report(
                MAJOR,
                count + " sessions from " + address + " expired in the last 10 minutes",
                "check for long client pauses (GC, a suspended machine) and for a session timeout"
                    + " that is too short");
          }
        });
  }

  /**
   * @param slow the latest slow requests, however old they are
   */
  static void checkSlowRequests(List<SlowRequest> slow, long nowMs, Findings findings) {
    long count = slow.stream().filter(request -> request.wallMs() > nowMs - WINDOW_MS).count();
    if (count >= SLOW_REQUEST_THRESHOLD) {
      findings.report(
          MINOR,
          count + " requests took longer than 100 ms in the last 10 minutes",
          "run \"quorate top\" to list them");
    }
  }
}
