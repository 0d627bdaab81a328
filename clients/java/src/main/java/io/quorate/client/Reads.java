package io.quorate.client;

/**
 * The consistency of a client's znode reads. Recipes, and reads through a {@link Holding}, are
 * always linearizable.
 */
public enum Reads {
  /** A read includes every write that was acknowledged before it began. Needs a quorum. */
  LINEARIZABLE,
  /**
   * A read includes this client's own writes and all that it has seen, also after a failover. Needs
   * no quorum.
   */
  SESSION,
  /** A read returns the state of one member, and may go back after a failover. Needs no quorum. */
  LOCAL
}
