package io.quorate.protocol.http.handler;

import io.quorate.protocol.http.exchange.HttpCaller;

/**
 * The rest of a write that was parked while it waited. The {@link Responder} runs it instead of the
 * route's handler. The write has taken effect, so its caller is not authenticated again.
 */
public record Continuation(HttpCaller caller, Responder.Handler handler) {}
