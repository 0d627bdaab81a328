package io.quorate.server.cluster;

/** The progress of a member's request to stop. Peers receive the ordinal. */
public enum StopIntent {
  NONE,
  /** The quorum depends on the member. */
  WAITING,
  /** The member will stop, unless it learns of a competing claim first. */
  CLAIMED,
  /** The member may stop at any moment. */
  STOPPING
}
