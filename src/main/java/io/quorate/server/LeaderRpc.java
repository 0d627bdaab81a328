package io.quorate.server;

/**
 * The types of RPC that members send to the leader outside the Raft log. The first byte of a
 * request is the ID of its type. Members that run other versions rely on these IDs, so an ID is
 * never reused.
 */
public enum LeaderRpc {
  /** Reports the sessions from which a member has received heartbeats. */
  SESSION_HEARTBEATS(1),
  /** Reports a member's status and returns the status of all other members. */
  MEMBER_STATUS(2),
  /** Returns the progress of the migration from a ZooKeeper ensemble. */
  MIGRATION_STATUS(3),
  /** Forwards a write to the ZooKeeper ensemble during a migration. */
  FORWARD_WRITE(4),
  /** Returns the progress of mirroring the source cluster. */
  MIRROR_STATUS(5),
  /** Renews leases or returns their remaining TTL. */
  LEASES(6),
  /** Returns the overloaded members. */
  OVERLOAD_SUMMARY(7),
  /** Returns the time until sessions expire. */
  SESSION_DEADLINES(8);

  /** Maps a request to its response. Must neither block nor throw. */
  interface Handler {
    byte[] handle(int fromMember, byte[] request);
  }

  private final byte id;

  LeaderRpc(int id) {
    this.id = (byte) id;
  }

  public byte id() {
    return id;
  }
}
