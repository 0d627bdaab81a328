package io.quorate.protocol.http.calls;

import static java.util.Objects.requireNonNull;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.description.RouteHandlers;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.Problems;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.ResponseWriter;
import io.quorate.protocol.http.handler.RequestTimer;
import io.quorate.protocol.http.handler.Responder;
import io.quorate.server.IndeterminateException;
import io.quorate.server.tracing.Tracers;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Passes a call through the same handler, writer, trace and timer as an HTTP request. */
@Component
final class CallRunner {
  private static final Logger LOG = LoggerFactory.getLogger(CallRunner.class);

  private final RouteHandlers handlers;
  private final Responder responder;
  private final ResponseWriter writer;
  private final ResponseWriter unthrottledWriter;
  private final RequestTimer timer;

  CallRunner(
      RouteHandlers handlers, Responder responder, ResponseWriter writer, RequestTimer timer) {
    this.handlers = handlers;
    this.responder = responder;
    this.writer = writer;
    this.unthrottledWriter = writer.withoutRateLimits();
    this.timer = timer;
  }

  /**
   * Serves a call on its own thread.
   *
   * @param isInTime false if the call has waited too long for the CPUs
   */
  void run(Call call, boolean isInTime, CallSocket socket) {
    String method = call.request().getMethod();
    long startNanos = System.nanoTime();
    int status =
        Tracers.current()
            .traceCall(
                method,
                call.route().resource(),
                call.request()::getHeader,
                () -> send(call, respond(call, isInTime), socket));
    timer.recordRequest(
        call.route().pattern(), method, status, null, System.nanoTime() - startNanos);
  }

  private Response respond(Call call, boolean isInTime) {
    ApiRequest request = call.request();
    if (!isInTime) {
      return responder.errorResponse(
          request,
          Problems.throttled("this member is overloaded and could not start the call in time"));
    }
    // A release takes effect even if its client closes the socket right after it.
    if (call.cancellation().isCancelled() && !call.requestClass().isUrgent()) {
      return cancelled(request);
    }
    String route = call.route().pattern();
    Response response =
        responder.respond(
            request, route, requireNonNull(handlers.find(route, request.getMethod())));
    if (response.hasRollback() && call.cancellation().isCancelled()) {
      response.onUndelivered();
      return cancelled(request);
    }
    return response;
  }

  private Response cancelled(ApiRequest request) {
    return responder.errorResponse(
        request, new Problem(408, "REQUESTTIMEOUT", "the client has cancelled the call"));
  }

  /** Returns the status of the final response, which is an error if the body could not be built. */
  private int send(Call call, Response response, CallSocket socket) {
    var envelope = new CallEnvelope(call.id(), socket.outputOf(call, response.hasRollback()));
    try {
      writer.write(response, call.request(), envelope);
    } catch (IOException | Problem e) {
      LOG.debug("Call response was interrupted", e);
    } catch (RuntimeException e) {
      LOG.error("Call response failed: uri={}", call.request().getRequestURI(), e);
    }
    if (!envelope.isFinished()) {
      var failure = new IndeterminateException("the call's response could not be completed");
      reject(call.request(), failure, envelope);
    }
    return envelope.status();
  }

  /** Responds with an error. Blocks only if the envelope's output does. */
  void reject(ApiRequest request, RuntimeException failure, CallEnvelope envelope) {
    try {
      envelope.reset();
      unthrottledWriter.write(responder.errorResponse(request, failure), request, envelope);
    } catch (IOException e) {
      LOG.debug("WebSocket client disconnected", e);
    }
  }
}
