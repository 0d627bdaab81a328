package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.ConditionalHeaders;
import io.quorate.protocol.http.exchange.ContentTypes;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.exchange.ResponseWriter;
import io.quorate.protocol.http.exchange.Route;
import io.quorate.security.auth.CallerView;
import io.quorate.server.Coordinator;
import io.quorate.server.WriteResult;
import io.quorate.state.ApplyResult;
import io.quorate.state.Outcome;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import jakarta.servlet.FilterChain;
import jakarta.servlet.http.HttpFilter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Serves the requests of the JIT warm-up. They are parsed and answered by the same code as a GET or
 * PUT of a znode, but refer to a znode that is not in the tree. They reach neither the log nor the
 * request metrics, the audit log or the rate limits.
 */
public final class WarmUpFilter extends HttpFilter {
  /** The end of every response, and of no prefix of one. */
  public static final String RESPONSE_END = "}}";

  private static final long serialVersionUID = 1L;
  private static final int MAX_BODY_BYTES = 1_024;
  private static final Bytes VALUE = Bytes.wrap(RESPONSE_END.getBytes(StandardCharsets.UTF_8));

  /**
   * Random, so that only this process can send requests. Requests to the actuator are not traced.
   */
  private final String resource = "/actuator/warm-up-" + UUID.randomUUID();

  private final transient Coordinator coordinator;
  private final transient ResponseWriter writer;

  WarmUpFilter(Coordinator coordinator, ResponseWriter writer) {
    this.coordinator = coordinator;
    this.writer = writer.withoutRateLimits();
  }

  /** Returns the path that takes the place of {@code /znodes}. */
  public String resource() {
    return resource;
  }

  @Override
  protected void doFilter(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws IOException {
    ApiRequest apiRequest = ApiRequest.of(request);
    writer.write(respond(apiRequest), apiRequest, response);
  }

  private Response respond(ApiRequest request) throws IOException {
    RequestTarget target = RequestTarget.parse(request, Route.EMPTY);
    ZPath path = target.znode(resource);
    // Parks the thread, like the wait for a commit or a read index.
    State state =
        RequestThread.await(
            CompletableFuture.supplyAsync(coordinator::state, Thread::startVirtualThread));
    Znode node =
        Znode.create(VALUE, null, Acl.OPEN, Lifetime.PERSISTENT, state.zxid(), state.timeMs());
    if (request.getMethod().equals("GET")) {
      return ZnodeViews.data(CallerView.of(state, List.of()), node);
    }
    ConditionalHeaders.writePrecondition(request, target);
    ContentTypes.typeToStore(request);
    request.getInputStream().readNBytes(MAX_BODY_BYTES);
    var result = new ApplyResult(new Outcome.Updated(path, node.stat()), state.zxid());
    return ZnodeWrites.writeResponse(new WriteResult(result, state, false));
  }
}
