package io.quorate.server;

import io.quorate.server.monitoring.AuditLog;
import io.quorate.server.tracing.WriteTrace;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Per-write options for {@link Coordinator#submit}.
 *
 * @param timeout the request timeout, or null for the configured default
 * @param client a negative ID that gives a pipelining client without a session its own share in
 *     fair scheduling; 0 for all other clients
 * @param isolated whether the results of earlier writes must carry a state that excludes this write
 * @param protocol the protocol on which the command arrived, for the audit log
 * @param abandoned whether the client has given up; polled under a lock on each tick, so it must be
 *     fast
 * @param trace set by the {@link Coordinator} for a sampled write
 * @param connection identifies a connection whose concurrent writes are unordered but share one
 *     slot in fair scheduling; null if there is none
 */
public record SubmitOptions(
    @Nullable Duration timeout,
    long client,
    boolean isolated,
    Flush flush,
    AuditLog.Protocol protocol,
    BooleanSupplier abandoned,
    WriteTrace trace,
    @Nullable Object connection) {
  private SubmitOptions(
      @Nullable Duration timeout,
      long client,
      boolean isolated,
      Flush flush,
      AuditLog.Protocol protocol) {
    this(timeout, client, isolated, flush, protocol, () -> false, WriteTrace.NONE, null);
  }

  /** Determines when a write is proposed. */
  public enum Flush {
    IMMEDIATE,
    /** Together with the next immediate write, or at the next tick. */
    DEFERRED
  }

  /** Proposes immediately, with the configured timeout. */
  public static final SubmitOptions DEFAULT =
      new SubmitOptions(null, 0, false, Flush.IMMEDIATE, AuditLog.Protocol.HTTP);

  /**
   * For a command whose client is about to wait much longer for something else. It shares the log
   * entry of the next command, or is proposed alone at the next tick.
   */
  public static final SubmitOptions DEFERRED =
      new SubmitOptions(null, 0, false, Flush.DEFERRED, AuditLog.Protocol.HTTP);

  /** For ZooKeeper clients. */
  public static final SubmitOptions ZOOKEEPER =
      new SubmitOptions(null, 0, false, Flush.IMMEDIATE, AuditLog.Protocol.ZOOKEEPER);

  /** For etcd clients. */
  public static final SubmitOptions ETCD =
      new SubmitOptions(null, 0, false, Flush.IMMEDIATE, AuditLog.Protocol.ETCD);

  /**
   * For a ZooKeeper client that pipelined this write behind reads that are still pending. Those
   * reads are served from the {@link WriteResult#state} of the preceding write, which excludes this
   * one.
   */
  public static final SubmitOptions ZOOKEEPER_AFTER_READS =
      new SubmitOptions(null, 0, true, Flush.IMMEDIATE, AuditLog.Protocol.ZOOKEEPER);

  /**
   * Returns a copy for a client that may cancel its request. An abandoned command is applied
   * promptly or never.
   */
  public SubmitOptions withAbandonCheck(BooleanSupplier isAbandoned) {
    return new SubmitOptions(
        timeout, client, isolated, flush, protocol, isAbandoned, trace, connection);
  }

  /** Returns a copy whose write is scheduled as part of the given connection. */
  public SubmitOptions withConnection(Object newConnection) {
    return new SubmitOptions(
        timeout, client, isolated, flush, protocol, abandoned, trace, newConnection);
  }

  public SubmitOptions withProtocol(AuditLog.Protocol newProtocol) {
    return new SubmitOptions(
        timeout, client, isolated, flush, newProtocol, abandoned, trace, connection);
  }

  SubmitOptions withTimeout(Duration newTimeout) {
    return new SubmitOptions(
        newTimeout, client, isolated, flush, protocol, abandoned, trace, connection);
  }

  SubmitOptions withTrace(WriteTrace newTrace) {
    return new SubmitOptions(
        timeout, client, isolated, flush, protocol, abandoned, newTrace, connection);
  }

  public static SubmitOptions ofTimeout(Duration timeout) {
    return new SubmitOptions(timeout, 0, false, Flush.IMMEDIATE, AuditLog.Protocol.HTTP);
  }

  /**
   * Returns the options for a pipelining client without a session, which is scheduled fairly like a
   * session.
   *
   * @param client a unique negative ID
   */
  public static SubmitOptions forPipeliningClient(long client) {
    return new SubmitOptions(null, client, false, Flush.IMMEDIATE, AuditLog.Protocol.HTTP);
  }
}
