package io.quorate.client;

import io.quorate.client.internal.retry.Response;
import java.time.Instant;

/**
 * The metadata of a znode, with ZooKeeper's field names.
 *
 * @param czxid the zxid that created the znode
 * @param mzxid the zxid of the last data change
 * @param pzxid the zxid of the last change to the list of children
 * @param ctime the creation time
 * @param mtime the time of the last data change
 * @param version the number of data changes
 * @param cversion the number of changes to the list of children
 * @param aversion the number of ACL changes
 * @param ephemeralOwner the ID of the owning session, or 0 if the znode is not ephemeral
 * @param dataLength the length of the data in bytes
 * @param numChildren the number of children
 */
public record Stat(
    long czxid,
    long mzxid,
    long pzxid,
    Instant ctime,
    Instant mtime,
    int version,
    int cversion,
    int aversion,
    long ephemeralOwner,
    int dataLength,
    int numChildren) {

  static Stat of(Response response) {
    return new Stat(
        response.longField("czxid"),
        response.longField("mzxid"),
        response.longField("pzxid"),
        Instant.ofEpochMilli(response.longField("ctime")),
        Instant.ofEpochMilli(response.longField("mtime")),
        (int) response.longField("version"),
        (int) response.longField("cversion"),
        (int) response.longField("aversion"),
        response.longField("ephemeralOwner"),
        (int) response.longField("dataLength"),
        (int) response.longField("numChildren"));
  }

  /** Returns whether the znode is ephemeral, that is, owned by a session. */
  public boolean isEphemeral() {
    return ephemeralOwner != 0;
  }
}
