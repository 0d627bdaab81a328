package io.quorate.protocol.etcd.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.protocol.etcd.api.Compare;
import io.quorate.protocol.etcd.api.Compare.CompareTarget;
import io.quorate.protocol.etcd.api.DeleteRangeRequest;
import io.quorate.protocol.etcd.api.DeleteRangeResponse;
import io.quorate.protocol.etcd.api.Event;
import io.quorate.protocol.etcd.api.KeyValue;
import io.quorate.protocol.etcd.api.PutRequest;
import io.quorate.protocol.etcd.api.PutResponse;
import io.quorate.protocol.etcd.api.RangeRequest;
import io.quorate.protocol.etcd.api.RangeRequest.SortOrder;
import io.quorate.protocol.etcd.api.RangeRequest.SortTarget;
import io.quorate.protocol.etcd.api.RangeResponse;
import io.quorate.protocol.etcd.api.RequestOp;
import io.quorate.protocol.etcd.api.ResponseHeader;
import io.quorate.protocol.etcd.api.ResponseOp;
import io.quorate.protocol.etcd.api.TxnRequest;
import io.quorate.protocol.etcd.api.TxnResponse;
import io.quorate.state.mvcc.KeyError;
import io.quorate.state.mvcc.KeyEvent;
import io.quorate.state.mvcc.KeyRange;
import io.quorate.state.mvcc.KeyValue.SliceFunction;
import io.quorate.state.mvcc.RangeQuery;
import io.quorate.state.mvcc.Txn;
import io.quorate.state.mvcc.TxnResult;
import io.quorate.state.tree.Bytes;
import io.vertx.grpc.common.GrpcStatus;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts etcd's protobuf requests to the types of {@code state.mvcc}, and the results back to
 * protobuf responses.
 */
public final class KeyMessages {
  private static final SliceFunction<ByteString> ZERO_COPY = UnsafeByteOperations::unsafeWrap;

  private KeyMessages() {}

  // Requests

  public static Bytes bytes(ByteString source) {
    return Bytes.wrap(source.toByteArray());
  }

  public static RangeQuery query(RangeRequest request) {
    return new RangeQuery(
        range(request.getKey(), request.getRangeEnd()),
        request.getRevision(),
        request.getLimit(),
        sorting(request.getSortOrder(), request.getSortTarget()),
        content(request),
        new RangeQuery.RevisionFilter(
            request.getMinModRevision(),
            request.getMaxModRevision(),
            request.getMinCreateRevision(),
            request.getMaxCreateRevision()));
  }

  /**
   * @throws EtcdException if the key is empty
   */
  private static KeyRange range(ByteString key, ByteString rangeEnd) {
    if (key.isEmpty()) {
      throw EtcdException.of(KeyError.KEY_MISSING);
    }
    return KeyRange.of(bytes(key), bytes(rangeEnd));
  }

  private static RangeQuery.Content content(RangeRequest request) {
    if (request.getCountOnly()) {
      return RangeQuery.Content.COUNT;
    }
    return request.getKeysOnly() ? RangeQuery.Content.KEYS : RangeQuery.Content.KEYS_AND_VALUES;
  }

  private static RangeQuery.Sorting sorting(SortOrder order, SortTarget target) {
    if (order == SortOrder.UNRECOGNIZED || target == SortTarget.UNRECOGNIZED) {
      throw EtcdException.serverError(GrpcStatus.INVALID_ARGUMENT, "invalid sort option");
    }
    return new RangeQuery.Sorting(
        switch (target) {
          case KEY, UNRECOGNIZED -> RangeQuery.SortTarget.KEY;
          case VERSION -> RangeQuery.SortTarget.VERSION;
          case CREATE -> RangeQuery.SortTarget.CREATED;
          case MOD -> RangeQuery.SortTarget.MODIFIED;
          case VALUE -> RangeQuery.SortTarget.VALUE;
        },
        order == SortOrder.DESCEND
            ? RangeQuery.SortOrder.DESCENDING
            : RangeQuery.SortOrder.ASCENDING);
  }

  public static Txn.Put put(PutRequest request) {
    if (request.getKey().isEmpty()) {
      throw EtcdException.of(KeyError.KEY_MISSING);
    }
    if (request.getIgnoreValue() && !request.getValue().isEmpty()) {
      throw EtcdException.of(KeyError.VALUE_GIVEN);
    }
    if (request.getIgnoreLease() && request.getLease() != 0) {
      throw EtcdException.of(KeyError.LEASE_GIVEN);
    }
    return new Txn.Put(
        bytes(request.getKey()),
        request.getIgnoreValue() ? Optional.empty() : Optional.of(bytes(request.getValue())),
        request.getIgnoreLease() ? OptionalLong.empty() : OptionalLong.of(request.getLease()),
        previous(request.getPrevKv()));
  }

  public static Txn.DeleteRange delete(DeleteRangeRequest request) {
    return new Txn.DeleteRange(
        range(request.getKey(), request.getRangeEnd()), previous(request.getPrevKv()));
  }

  private static Txn.Previous previous(boolean requested) {
    return requested ? Txn.Previous.INCLUDE : Txn.Previous.OMIT;
  }

  public static Txn txn(TxnRequest request) {
    return new Txn(
        request.getCompareList().stream().map(KeyMessages::compare).toList(),
        request.getSuccessList().stream().map(KeyMessages::op).toList(),
        request.getFailureList().stream().map(KeyMessages::op).toList());
  }

  private static Txn.Compare compare(Compare compare) {
    return new Txn.Compare(
        range(compare.getKey(), compare.getRangeEnd()),
        switch (compare.getResult()) {
          case EQUAL -> Txn.Relation.EQUAL;
          case GREATER -> Txn.Relation.GREATER;
          case LESS -> Txn.Relation.LESS;
          case NOT_EQUAL -> Txn.Relation.NOT_EQUAL;
          case UNRECOGNIZED -> throw unknown("comparison");
        },
        operand(compare));
  }

  /**
   * The compare target selects the operand. If another one is set, the operand defaults to 0 or
   * empty bytes.
   */
  private static Txn.Operand operand(Compare compare) {
    CompareTarget target = compare.getTarget();
    return switch (target) {
      case VERSION -> new Txn.Operand.Version(compare.getVersion());
      case CREATE -> new Txn.Operand.CreateRevision(compare.getCreateRevision());
      case MOD -> new Txn.Operand.ModRevision(compare.getModRevision());
      case VALUE -> new Txn.Operand.Value(bytes(compare.getValue()));
      case LEASE -> new Txn.Operand.Lease(compare.getLease());
      case UNRECOGNIZED -> throw unknown("compare target");
    };
  }

  private static Txn.Op op(RequestOp op) {
    return switch (op.getRequestCase()) {
      case REQUEST_RANGE -> new Txn.Range(query(op.getRequestRange()));
      case REQUEST_PUT -> put(op.getRequestPut());
      case REQUEST_DELETE_RANGE -> delete(op.getRequestDeleteRange());
      case REQUEST_TXN -> new Txn.Nested(txn(op.getRequestTxn()));
      case REQUEST_NOT_SET -> throw EtcdException.of(KeyError.KEY_NOT_FOUND);
    };
  }

  private static EtcdException unknown(String field) {
    return EtcdException.serverError(GrpcStatus.INVALID_ARGUMENT, "unknown " + field);
  }

  // Responses

  /** Wraps the bytes without copying, which is safe because they are immutable. */
  public static ByteString bytes(Bytes source) {
    return source.size() == 0
        ? ByteString.EMPTY
        : UnsafeByteOperations.unsafeWrap(source.backingArray());
  }

  public static KeyValue keyValue(io.quorate.state.mvcc.KeyValue source) {
    return KeyValue.newBuilder()
        .setKey(source.readKey(ZERO_COPY))
        .setValue(source.readValue(ZERO_COPY))
        .setCreateRevision(source.createRevision())
        .setModRevision(source.modRevision())
        .setVersion(source.version())
        .setLease(source.lease())
        .build();
  }

  public static RangeResponse.Builder rangeResponse(TxnResult.RangeResult found) {
    var response =
        RangeResponse.newBuilder()
            .setCount(found.count())
            .setMore(found.more() == TxnResult.More.YES);
    found.keys().forEach(entry -> response.addKvs(keyValue(entry)));
    return response;
  }

  public static PutResponse.Builder putResponse(TxnResult.PutResult stored) {
    var response = PutResponse.newBuilder();
    stored.previous().ifPresent(previousKv -> response.setPrevKv(keyValue(previousKv)));
    return response;
  }

  public static DeleteRangeResponse.Builder deleteResponse(TxnResult.DeleteResult deleted) {
    var response = DeleteRangeResponse.newBuilder().setDeleted(deleted.count());
    deleted.previous().forEach(entry -> response.addPrevKvs(keyValue(entry)));
    return response;
  }

  /**
   * Converts a transaction's result. The nested headers carry only a revision, which is the
   * previous revision up to the first operation that changes a key.
   */
  public static TxnResponse.Builder txnResponse(TxnResult result, long revision) {
    return txnResponse(
        result, new RevisionTracker(hasChanges(result) ? revision - 1 : revision, revision));
  }

  /** Tracks the revision that each successive operation of a transaction observes. */
  private static final class RevisionTracker {
    private long current;
    private final long committed;

    RevisionTracker(long current, long committed) {
      this.current = current;
      this.committed = committed;
    }

    ResponseHeader headerAfter(TxnResult.OpResult op) {
      current = hasChanges(op) ? committed : current;
      return ResponseHeader.newBuilder().setRevision(current).build();
    }
  }

  private static boolean hasChanges(TxnResult result) {
    return result.results().stream().anyMatch(KeyMessages::hasChanges);
  }

  private static boolean hasChanges(TxnResult.OpResult op) {
    return switch (op) {
      case TxnResult.RangeResult found -> false;
      case TxnResult.PutResult stored -> true;
      case TxnResult.DeleteResult deleted -> deleted.count() > 0;
      case TxnResult.Nested nested -> hasChanges(nested.result());
    };
  }

  private static TxnResponse.Builder txnResponse(TxnResult result, RevisionTracker revision) {
    var response = TxnResponse.newBuilder().setSucceeded(result.succeeded());
    for (TxnResult.OpResult opResult : result.results()) {
      var op = ResponseOp.newBuilder();
      switch (opResult) {
        case TxnResult.RangeResult found ->
            op.setResponseRange(rangeResponse(found).setHeader(revision.headerAfter(found)));
        case TxnResult.PutResult stored ->
            op.setResponsePut(putResponse(stored).setHeader(revision.headerAfter(stored)));
        case TxnResult.DeleteResult deleted ->
            op.setResponseDeleteRange(
                deleteResponse(deleted).setHeader(revision.headerAfter(deleted)));
        case TxnResult.Nested nested ->
            op.setResponseTxn(
                txnResponse(nested.result(), revision).setHeader(revision.headerAfter(nested)));
      }
      response.addResponses(op);
    }
    return response;
  }

  /**
   * A delete event has only its key and revision, plus the previous key-value pair if requested.
   */
  static Event event(KeyEvent source, Txn.Previous previous) {
    var event = Event.newBuilder();
    switch (source) {
      case KeyEvent.Put put -> event.setKv(keyValue(put.current()));
      case KeyEvent.Deleted deleted ->
          event
              .setType(Event.EventType.DELETE)
              .setKv(
                  KeyValue.newBuilder()
                      .setKey(deleted.before().readKey(ZERO_COPY))
                      .setModRevision(deleted.revision()));
    }
    if (previous == Txn.Previous.INCLUDE) {
      // Version 0 stands for a value that etcd had compacted before its snapshot was imported.
      source
          .previous()
          .filter(previousKv -> previousKv.version() != 0)
          .ifPresent(previousKv -> event.setPrevKv(keyValue(previousKv)));
    }
    return event.build();
  }

  public static List<Event> events(List<KeyEvent> source, Txn.Previous previous) {
    return source.stream().map(each -> event(each, previous)).toList();
  }
}
