package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import io.quorate.protocol.http.handler.LockoutGuard;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.List;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code /znodes/<path>}, {@code /znodes?path=} and the per-view routes by delegating to
 * {@link ZnodeReads} and {@link ZnodeWrites}.
 */
@Controller
class ZnodeController implements ZnodeApi {
  private static final List<String> READ_PARAMS =
      List.of(
          "path",
          "view",
          "limit",
          "after",
          "page",
          "include",
          "depth",
          "at",
          "consistency",
          "reveal");
  private static final List<String> PUT_PARAMS =
      List.of("path", "view", "version", "parents", "mode", "ttl", "acl", LockoutGuard.PARAMETER);
  private static final List<String> PUT_TEXT_PARAMS =
      List.of("path", "version", "parents", "mode", "ttl", "acl");
  private static final List<String> PUT_ACL_PARAMS =
      List.of("path", "version", LockoutGuard.PARAMETER);
  private static final List<String> POST_PARAMS =
      List.of("path", "name", "mode", "ttl", "sequential", "parents", "acl");
  private static final List<String> DELETE_PARAMS = List.of("path", "version", "recursive");

  private final ZnodeReads reads;
  private final ZnodeWrites writes;

  ZnodeController(ZnodeReads reads, ZnodeWrites writes) {
    this.reads = reads;
    this.writes = writes;
  }

  @Override
  public Response get(HttpServletRequest request) {
    return reads.read(request, RequestTarget.of(request, READ_PARAMS));
  }

  @Override
  public Response head(HttpServletRequest request) {
    return get(request);
  }

  @Override
  public Response put(HttpServletRequest request) {
    return writes.put(request, RequestTarget.of(request, PUT_PARAMS));
  }

  @Override
  public Response post(HttpServletRequest request) {
    return writes.post(request, RequestTarget.of(request, POST_PARAMS));
  }

  @Override
  public Response delete(HttpServletRequest request) {
    return writes.delete(request, RequestTarget.of(request, DELETE_PARAMS));
  }

  @Override
  public Response getText(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "text", "at", "reveal"));
  }

  @Override
  public Response putText(HttpServletRequest request) {
    return writes.put(request, RequestTarget.of(request, PUT_TEXT_PARAMS).asView("data"));
  }

  @Override
  public Response children(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "children", "at", "limit", "after", "page"));
  }

  @Override
  public Response childDetails(HttpServletRequest request) {
    return reads.read(
        request,
        viewTarget(request, "children", "at", "limit", "after", "page", "include", "reveal")
            .withDefault("include", "stat,data"));
  }

  @Override
  public Response node(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "node", "at", "reveal"));
  }

  @Override
  public Response stat(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "stat", "at"));
  }

  @Override
  public Response tree(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "tree", "at", "depth", "include", "reveal"));
  }

  @Override
  public Response acl(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "acl", "at"));
  }

  @Override
  public Response putAcl(HttpServletRequest request) {
    return writes.put(request, RequestTarget.of(request, PUT_ACL_PARAMS).asView("acl"));
  }

  @Override
  public Response history(HttpServletRequest request) {
    return reads.read(request, viewTarget(request, "history", "limit"));
  }

  /**
   * Parses a read of one view, which accepts {@code options} in addition to the common query
   * parameters.
   */
  private static RequestTarget viewTarget(
      HttpServletRequest request, String view, String... options) {
    var allowed = new ArrayList<>(List.of("path", "consistency"));
    allowed.addAll(List.of(options));
    return RequestTarget.of(request, allowed).asView(view);
  }
}
