/**
 * The {@code /diagnostics} endpoints: health and metrics for operators, independent of the
 * actuator's port, and the checks of {@code quorate doctor}. Read {@code Doctor} first.
 */
@NullMarked
package io.quorate.protocol.http.diagnostics;

import org.jspecify.annotations.NullMarked;
