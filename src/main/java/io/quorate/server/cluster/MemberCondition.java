package io.quorate.server.cluster;

/**
 * The part of a member's status that decides whether it may stop or lead.
 *
 * @param stopAuthorized whether it shuts down, or has an {@link StopRequester#AUTHORIZED} request
 * @param logFull see {@link io.quorate.consensus.Replicator#isLogFull}
 * @param checkpointFailing whether it cannot write a checkpoint, so that its log will become full
 */
record MemberCondition(
    StopIntent stop, boolean stopAuthorized, boolean logFull, boolean checkpointFailing) {
  static final MemberCondition UNKNOWN = new MemberCondition(StopIntent.NONE, false, false, false);

  private static final int STOP_MASK = 3;
  private static final int LOG_FULL = 4;
  private static final int CHECKPOINT_FAILING = 8;
  private static final int STOP_AUTHORIZED = 16;

  boolean canLead() {
    return !logFull && !checkpointFailing;
  }

  int encode() {
    return stop.ordinal()
        | (stopAuthorized ? STOP_AUTHORIZED : 0)
        | (logFull ? LOG_FULL : 0)
        | (checkpointFailing ? CHECKPOINT_FAILING : 0);
  }

  static MemberCondition decode(int bits) {
    return new MemberCondition(
        StopIntent.values()[bits & STOP_MASK],
        (bits & STOP_AUTHORIZED) != 0,
        (bits & LOG_FULL) != 0,
        (bits & CHECKPOINT_FAILING) != 0);
  }
}
