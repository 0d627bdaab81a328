package io.quorate.protocol.http.cluster;

import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.cluster.ClusterSchemas.ActivityDocument;
import io.quorate.protocol.http.cluster.ClusterSchemas.Busy;
import io.quorate.protocol.http.cluster.ClusterSchemas.LargeScope;
import io.quorate.protocol.http.cluster.ClusterSchemas.RecentSpan;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.server.Coordinator;
import io.quorate.server.limit.LargestScopes;
import io.quorate.server.limit.LargestScopes.ScopeSize;
import io.quorate.server.monitoring.ActivityTracker;
import io.quorate.server.monitoring.ActivityTracker.RequestRate;
import io.quorate.server.monitoring.ActivityTracker.SlowRequest;
import io.quorate.server.monitoring.RequestRateHistory;
import io.quorate.state.State;
import io.quorate.state.rules.RuleScope;
import io.quorate.state.tree.Identity;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code GET /activity}: this member's busiest paths and clients, slow requests, recent
 * request rates and largest data.
 */
@Controller
class ActivityController implements ActivityApi {
  private static final int MAX_ENTRIES = 50;

  private final OperatorAuthorizer operatorAuthorizer;
  private final ActivityTracker activity;
  private final Coordinator coordinator;
  private final LargestScopes largestScopes = new LargestScopes();

  ActivityController(OperatorAuthorizer operatorAuthorizer, Coordinator coordinator) {
    this.coordinator = coordinator;
    this.operatorAuthorizer = operatorAuthorizer;
    this.activity = coordinator.activity();
  }

  @Override
  public Response activity(ApiRequest request) {
    operatorAuthorizer.require(request, "views client activity");
    List<Identity> reader = operatorAuthorizer.readerOf(request);
    State state = coordinator.state();
    ActivityTracker.Report report = activity.report(MAX_ENTRIES).visibleTo(reader, state);
    List<ScopeSize> largest = largestScopes.visibleTo(reader, state);
    var document =
        new ActivityDocument(
            report.paths().stream().map(ActivityController::rateDocument).toList(),
            report.clients().stream().map(ActivityController::rateDocument).toList(),
            report.slowRequests().stream().map(ActivityController::slowRequestDocument).toList(),
            report.history().stream().map(ActivityController::spanDocument).toList(),
            largest.stream().map(ActivityController::scopeDocument).toList());
    return Response.of(200).json(document);
  }

  private static LargeScope scopeDocument(ScopeSize size) {
    TextOrBase64 prefix =
        TextOrBase64.of(size.scope() instanceof RuleScope.KeyPrefix keys ? keys.prefix() : null);
    return new LargeScope(
        size.scope() instanceof RuleScope.Subtree subtree ? subtree.path().toString() : null,
        prefix.text(),
        prefix.base64(),
        size.heapBytes());
  }

  private static Busy rateDocument(RequestRate rate) {
    return new Busy(
        rate.name(), roundToTenths(rate.readsPerSecond()), roundToTenths(rate.writesPerSecond()));
  }

  private static double roundToTenths(double number) {
    return Math.round(10 * number) / 10.0;
  }

  private static RecentSpan spanDocument(RequestRateHistory.Interval span) {
    return new RecentSpan(
        Instant.ofEpochMilli(span.wallMs()).toString(),
        roundToTenths(span.readsPerSecond()),
        roundToTenths(span.writesPerSecond()),
        roundToTenths(span.meanWriteMs()),
        roundToTenths(span.maxWriteMs()));
  }

  private static ClusterSchemas.SlowRequest slowRequestDocument(SlowRequest request) {
    return new ClusterSchemas.SlowRequest(
        Instant.ofEpochMilli(request.wallMs()).toString(),
        request.latencyMs(),
        request.kind().name().toLowerCase(Locale.ROOT),
        request.path(),
        request.client());
  }
}
