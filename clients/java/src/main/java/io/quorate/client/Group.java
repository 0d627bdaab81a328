package io.quorate.client;

import io.quorate.client.internal.retry.Errors;
import io.quorate.client.internal.retry.Request;
import io.quorate.client.internal.session.ClusterClient;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A live list of the members of a group, such as the candidates of {@link Quorate#lead}. Reads are
 * served from memory, and an outage keeps the last list. Thread-safe. Holds a {@link Cache} until
 * it or its client is closed.
 */
public final class Group implements AutoCloseable {
  private static final int SEQUENCE_DIGITS = 10;
  private static final Comparator<String> JOIN_ORDER =
      Comparator.comparing(Group::sequenceNumber).thenComparing(Comparator.naturalOrder());
  private static final LiveList.Format<Member> FORMAT =
      new LiveList.Format<>("members", "place", JOIN_ORDER, Member::fromJson);

  private final LiveList<Member> list;

  /**
   * A member of a group.
   *
   * @param id the name under which it joined, which need not be unique
   * @param data the data that it published, such as its address
   * @param leads whether it is a candidate for leader. The earliest candidate is the leader
   * @param place the name of its znode, which is unique
   * @param since when it joined
   */
  public record Member(String id, String data, boolean leads, String place, Instant since) {
    static Member fromJson(Map<String, Object> json) {
      return new Member(
          json.get("id").toString(),
          json.getOrDefault("data", "").toString(),
          Boolean.TRUE.equals(json.get("leads")),
          json.get("place").toString(),
          Instant.ofEpochMilli(((Number) json.get("sinceMs")).longValue()));
    }
  }

  Group(ClusterClient cluster, String path) {
    if (!path.startsWith("/")) {
      throw Errors.notApplied(ErrorCode.BADARGUMENTS, "a path must start with /, unlike " + path);
    }
    // With ?path=, the response would also have all groups below this one.
    String resource = "/groups" + Request.encodePath(path);
    this.list = new LiveList<>(cluster, resource, FORMAT, first -> path);
  }

  private static String sequenceNumber(String place) {
    return place.substring(Math.max(0, place.length() - SEQUENCE_DIGITS));
  }

  /** Returns the members, in the order in which they joined. */
  public List<Member> members() {
    return list.entries();
  }

  /** Returns the leader, or empty if the group has no candidate. */
  public Optional<Leader> leader() {
    return list.leader();
  }

  /** Returns false while the list cannot follow the cluster. */
  public boolean current() {
    return list.current();
  }

  /**
   * Registers a listener that receives each subsequent list, in order, on a client thread.
   *
   * @return an action that removes the listener
   */
  public Runnable onChange(Consumer<List<Member>> listener) {
    return list.onChange(listener);
  }

  /** Stops updating the list, which remains readable. */
  @Override
  public void close() {
    list.close();
  }
}
