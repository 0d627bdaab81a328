package io.quorate.state.mvcc;

/**
 * The limits for automatic compaction, which drops the oldest revisions first even if no client
 * compacts.
 *
 * @param revisions number of revisions to retain before the current one
 * @param bytes size of the overwritten and deleted versions to retain, including {@value
 *     KeySpace#EVENT_OVERHEAD_BYTES} bytes of overhead per event. See {@link ApplyContext.Trimming}
 */
public record RevisionRetention(long revisions, long bytes) {
  public static final RevisionRetention DEFAULT = new RevisionRetention(100_000, 64L << 20);

  /**
   * Apply compacts nothing. Instead the leader drops the revisions beyond {@link #DEFAULT} once
   * they are 10 minutes old, or when their heap is needed.
   */
  public static final RevisionRetention BY_AGE =
      new RevisionRetention(Long.MAX_VALUE - 1, Long.MAX_VALUE);
}
