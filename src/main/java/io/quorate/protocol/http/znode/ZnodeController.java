package io.quorate.protocol.http.znode;

import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.Response;
import org.springframework.stereotype.Controller;

/**
 * Serves {@code /znodes/<path>}, {@code /znodes?path=} and the per-view routes by delegating to
 * {@link ZnodeReads} and {@link ZnodeWrites}.
 *
 * <p>{@link ZnodeApi} declares the routes: {@code PUT /znodes/a} is {@link #put}. For {@code
 * /znodes}, the caller is the {@code DirectFilter} that {@link ZnodeConfiguration} registers;
 * Spring's dispatcher serves only the per-view routes, such as {@code /stat}.
 */
@Controller
class ZnodeController implements ZnodeApi {

  private final ZnodeReads reads;
  private final ZnodeWrites writes;

  ZnodeController(ZnodeReads reads, ZnodeWrites writes) {
    this.reads = reads;
    this.writes = writes;
  }

  @Override
  public Response get(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request));
  }

  @Override
  public Response head(ApiRequest request) {
    return get(request);
  }

  @Override
  public Response put(ApiRequest request) {
    return writes.put(request, RequestTarget.of(request));
  }

  @Override
  public Response post(ApiRequest request) {
    return writes.post(request, RequestTarget.of(request));
  }

  @Override
  public Response delete(ApiRequest request) {
    return writes.delete(request, RequestTarget.of(request));
  }

  @Override
  public Response getText(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("text"));
  }

  @Override
  public Response putText(ApiRequest request) {
    return writes.put(request, RequestTarget.of(request).asView("data"));
  }

  @Override
  public Response children(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("children"));
  }

  @Override
  public Response childDetails(ApiRequest request) {
    return reads.read(
        request, RequestTarget.of(request).asView("children").withDefault("include", "stat,data"));
  }

  @Override
  public Response node(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("node"));
  }

  @Override
  public Response stat(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("stat"));
  }

  @Override
  public Response tree(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("tree"));
  }

  @Override
  public Response acl(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("acl"));
  }

  @Override
  public Response putAcl(ApiRequest request) {
    return writes.put(request, RequestTarget.of(request).asView("acl"));
  }

  @Override
  public Response history(ApiRequest request) {
    return reads.read(request, RequestTarget.of(request).asView("history"));
  }
}
