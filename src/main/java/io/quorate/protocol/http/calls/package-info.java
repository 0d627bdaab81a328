/**
 * Serves {@code /calls}, a WebSocket that carries many concurrent API requests. {@code CallSocket}
 * admits the calls that {@code RecordDecoder} finds, {@code CallRunner} passes each to its HTTP
 * handler, and {@code RecordWriter} sends the responses.
 */
@NullMarked
package io.quorate.protocol.http.calls;

import org.jspecify.annotations.NullMarked;
