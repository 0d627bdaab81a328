package io.quorate.protocol.http.diagnostics;

import java.util.Locale;

/** The urgency of a finding, worst first. */
public enum Severity {
  /** Requests fail or wait now. */
  CRITICAL,
  /** Redundancy, data or security is at risk. */
  MAJOR,
  /** Performance suffers, or a task is unfinished. */
  MINOR;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
