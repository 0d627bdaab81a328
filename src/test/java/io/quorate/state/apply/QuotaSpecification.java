package io.quorate.state.apply;

import io.quorate.state.FormatLevel;
import io.quorate.state.rules.Quota;
import io.quorate.state.rules.Usage;

/** The documented rule of a quota, for the models. */
public final class QuotaSpecification {
  private QuotaSpecification() {}

  /** Whether a write may change the usage from {@code from} to {@code to}. */
  public static boolean admits(Quota quota, Usage from, Usage to, int level) {
    if (level < FormatLevel.QUOTA_RESERVE) {
      return to.count() <= Math.max(from.count(), quota.maxCount())
          && to.bytes() <= Math.max(from.bytes(), quota.maxBytes());
    }
    long countReserve = Math.max(quota.maxCount() / 10, 100);
    long allContainers = to.containerCount() + to.itemFolderCount();
    return admits(
            new Amount(from.count(), from.permanentCount(), from.temporaryCount()),
            new Amount(to.count(), to.permanentCount(), to.temporaryCount()),
            quota.maxCount(),
            countReserve,
            allContainers)
        && admits(
            new Amount(from.bytes(), from.permanentBytes(), from.temporaryBytes()),
            new Amount(to.bytes(), to.permanentBytes(), to.temporaryBytes()),
            quota.maxBytes(),
            Math.max(quota.maxBytes() / 10, 65_536),
            0)
        && admitsContainers(from, to, quota.maxCount(), countReserve);
  }

  private static boolean admitsContainers(Usage from, Usage to, long limit, long reserve) {
    boolean addsEphemeral = to.temporaryCount() > from.temporaryCount();
    long allowance = (addsEphemeral ? 2 * reserve : reserve) + to.itemFolderCount();
    return to.containerCount() <= Math.max(from.containerCount(), allowance)
        || to.count() - allowance <= limit;
  }

  private record Amount(long total, long permanent, long temporary) {}

  private static boolean admits(Amount from, Amount to, long limit, long reserve, long containers) {
    boolean permanentFits =
        to.permanent <= from.permanent
            || (to.permanent <= limit && to.total <= Math.max(from.total, limit));
    boolean temporaryFits =
        to.temporary <= Math.max(from.temporary, reserve)
            || to.total - containers - reserve <= limit;
    return permanentFits && temporaryFits;
  }
}
