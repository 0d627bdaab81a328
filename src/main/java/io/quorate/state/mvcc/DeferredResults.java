package io.quorate.state.mvcc;

import java.util.AbstractList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The results of a transaction whose ranges have not been read yet. Each access reads the range
 * again, from the immutable keys that the operation saw. Applying an entry therefore builds no
 * listing, and a member on which no client waits never does. Immutable.
 */
final class DeferredResults extends AbstractList<TxnResult.OpResult> {
  private final List<Supplier<TxnResult.OpResult>> results;

  DeferredResults(List<Supplier<TxnResult.OpResult>> results) {
    this.results = results;
  }

  @Override
  public TxnResult.OpResult get(int index) {
    return results.get(index).get();
  }

  @Override
  public int size() {
    return results.size();
  }
}
