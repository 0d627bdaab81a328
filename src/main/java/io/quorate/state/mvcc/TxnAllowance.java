package io.quorate.state.mvcc;

/**
 * The work beyond which a transaction is rejected with {@link KeyError#TOO_LARGE}.
 *
 * @param keptBytes the size of the values that its puts keep with etcd's {@code ignore_value}. Each
 *     is hashed, and is stored again in checkpoints and snapshots
 */
public record TxnAllowance(long keysScanned, long keptBytes) {
  /** Leaves only the scan limit that every transaction has. */
  public static final TxnAllowance UNLIMITED = new TxnAllowance(Long.MAX_VALUE, Long.MAX_VALUE);
}
