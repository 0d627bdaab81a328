package io.quorate.query;

import io.quorate.security.auth.CallerView;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data that a query runs against.
 *
 * @param view has the visible rows. A value that it masks reads as null, so no expression can
 *     observe it
 * @param now the value of {@code now()} in the query
 */
public record QuerySource(CallerView view, Instant now, Cluster cluster, Services services) {

  /**
   * Service discovery, as this member is configured.
   *
   * @param base the parent of all services
   */
  public record Services(ZPath base, InstanceDescriber instances) {}

  /** Describes the change of a znode at the depth of an instance. */
  public interface InstanceDescriber {
    /** Returns null if the znode is no instance. */
    @Nullable String describe(
        CallerView view, ZPath path, long zxid, @Nullable Znode before, @Nullable Znode after);
  }

  /**
   * Runtime data that is not part of the replicated state. Each method throws if the client is not
   * an operator.
   */
  public interface Cluster {
    /** Authorizes access to the {@code sessions} table, and returns each session's last contact. */
    Contacts contacts();

    /** Returns one row per member, in the column order of the {@code members} table. */
    List<@Nullable Object[]> members();
  }

  /** Looks up the last contact of a session, as far as this member knows it. */
  public interface Contacts {
    @Nullable Contact of(long sessionId);
  }

  /**
   * The last contact with a session's client.
   *
   * @param address the client's address
   * @param protocol {@code http} or {@code zookeeper}; shown in the {@code door} column
   */
  public record Contact(String address, String protocol, Instant lastSeen) {}
}
