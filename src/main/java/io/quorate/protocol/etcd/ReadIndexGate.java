package io.quorate.protocol.etcd;

import com.google.protobuf.Message;
import io.quorate.protocol.etcd.auth.EtcdAuthenticator;
import io.quorate.protocol.etcd.rpc.ActiveCall;
import io.quorate.protocol.etcd.rpc.EtcdCaller;
import io.quorate.protocol.etcd.rpc.ResponseHeaders;
import io.quorate.protocol.etcd.rpc.ResponseStream;
import io.quorate.protocol.etcd.rpc.RpcMethod;
import io.quorate.server.kv.KvStore;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Delays a call until this member has applied a read index, in the cases where the local state may
 * be too stale to authenticate and authorize the client: after a start, for a token that the member
 * does not know yet, and for administrative methods, which are not authorized in {@code apply}.
 */
final class ReadIndexGate {
  private static final String HEALTH_SERVICE = "grpc.health.v1.Health";

  private static final Set<String> ADMIN_METHODS =
      Set.of(
          "MemberAdd",
          "MemberRemove",
          "MemberUpdate",
          "MemberPromote",
          "MoveLeader",
          "UserAdd",
          "UserChangePassword",
          "UserGet",
          "UserList",
          "RoleGet",
          "RoleList");

  /**
   * Methods that need a read index only while a leader is known. Without a quorum, the local state
   * authorizes and serves them.
   */
  private static final Set<String> BEST_EFFORT_METHODS = Set.of("Snapshot", "AuthStatus");

  /** Methods that expose no data. Operators need them to find out that there is no leader. */
  private static final Set<String> DIAGNOSTIC_METHODS = Set.of("Status", "MemberList");

  /** Heap overhead of a buffered request, in addition to its serialized size. */
  private static final int REQUEST_OVERHEAD_BYTES = 256;

  private final KvStore store;
  private final EtcdAuthenticator authenticator;
  private final ResponseHeaders responseHeaders;

  ReadIndexGate(KvStore store, EtcdAuthenticator authenticator, ResponseHeaders responseHeaders) {
    this.store = store;
    this.authenticator = authenticator;
    this.responseHeaders = responseHeaders;
  }

  <Q extends Message> ActiveCall<Q> wrap(
      RpcMethod<Q, ?> rpc, EtcdCaller client, ResponseStream<?> responses, ActiveCall<Q> delegate) {
    if (!needsReadIndex(rpc, client)) {
      return delegate;
    }
    var delayed = new DelayedCall<>(delegate, responses);
    store
        .readIndex()
        .whenComplete(
            (ignored, failure) -> responses.execute(() -> delayed.open(errorAfter(failure))));
    return delayed;
  }

  /** A member that has just started may learn of a migration from etcd only now. */
  private @Nullable Throwable errorAfter(@Nullable Throwable readIndexFailure) {
    return readIndexFailure == null && !store.isServing()
        ? TakeoverGate.rejection()
        : readIndexFailure;
  }

  private boolean needsReadIndex(RpcMethod<?, ?> rpc, EtcdCaller client) {
    String method = rpc.method().getName();
    if (rpc.service().equals(HEALTH_SERVICE)) {
      return false;
    }
    if (ADMIN_METHODS.contains(method)
        || !store.isCaughtUp() && !DIAGNOSTIC_METHODS.contains(method)) {
      return true;
    }
    return (!store.isCaughtUp()
            || BEST_EFFORT_METHODS.contains(method)
            || authenticator.hasUnknownToken(client))
        && responseHeaders.hasLeader();
  }

  /**
   * Buffers a call's requests until the read index completes. Confined to the connection's event
   * loop.
   */
  private static final class DelayedCall<Q extends Message> implements ActiveCall<Q> {
    private final ActiveCall<Q> delegate;
    private final ResponseStream<?> responses;
    private final Queue<Q> buffered = new ArrayDeque<>();
    private boolean isOpen;
    private boolean halfClosed;

    DelayedCall(ActiveCall<Q> delegate, ResponseStream<?> responses) {
      this.delegate = delegate;
      this.responses = responses;
    }

    void open(@Nullable Throwable failure) {
      if (failure != null) {
        responses.fail(failure);
        return;
      }
      isOpen = true;
      try {
        while (!buffered.isEmpty() && !responses.isClosed()) {
          Q request = buffered.remove();
          responses.releaseMemory(heapBytes(request));
          delegate.onRequest(request);
        }
      } catch (RuntimeException rejection) {
        responses.fail(rejection);
      }
      if (halfClosed && !responses.isClosed()) {
        delegate.onHalfClose();
      }
    }

    private static long heapBytes(Message request) {
      return REQUEST_OVERHEAD_BYTES + request.getSerializedSize();
    }

    @Override
    public void onRequest(Q request) {
      if (isOpen) {
        delegate.onRequest(request);
      } else if (responses.acquireMemory(heapBytes(request))) {
        buffered.add(request);
      }
    }

    @Override
    public void onHalfClose() {
      halfClosed = true;
      if (isOpen) {
        delegate.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      delegate.onReady();
    }

    @Override
    public void onClose() {
      buffered.clear();
      delegate.onClose();
    }
  }
}
