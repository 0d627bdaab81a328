package io.quorate.server.overload;

import io.quorate.server.expiry.HeartbeatRoute;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Measures on the leader for how long heartbeats may have been waiting, per member and protocol.
 *
 * <p>A route counts the overload of its member. Once that member is unreachable or sends its
 * clients away, they may be at any member that offers the protocol, and need not come back. The
 * route is then <em>lost</em> for good, and counts the overload of all those members.
 *
 * <p>The member and protocol of a session's last renewal are not replicated, so a new leader knows
 * neither.
 *
 * <p>Not thread-safe; the owner must synchronize access.
 */
public final class HeartbeatRoutes {
  /** A member that sends the leader no RPC for this long is unreachable. */
  static final long MAX_SILENCE_MS = 2_000;

  private final ClusterOverload cluster;
  private final Map<ClientProtocol, AnyMember> anyMember = new EnumMap<>(ClientProtocol.class);

  /** The routes that are not lost: at most one per member and protocol. */
  private final List<OneMember> routes = new ArrayList<>();

  public HeartbeatRoutes(ClusterOverload cluster) {
    this.cluster = cluster;
  }

  /** Returns the route of entries whose last member is unknown. */
  public HeartbeatRoute unknown(ClientProtocol protocol) {
    return anyMember(protocol);
  }

  public HeartbeatRoute through(int member, ClientProtocol protocol) {
    for (OneMember route : routes) {
      if (route.member == member && route.any.protocol == protocol) {
        return route;
      }
    }
    var route = new OneMember(member, anyMember(protocol));
    routes.add(route);
    return route;
  }

  /** Returns whether any route is overloaded. */
  public boolean hasOverload() {
    return anyMember.values().stream().anyMatch(AnyMember::isOverloaded);
  }

  private AnyMember anyMember(ClientProtocol protocol) {
    return anyMember.computeIfAbsent(protocol, AnyMember::new);
  }

  /**
   * Attributes the time since the last call to the members that are overloaded now.
   *
   * @param elapsedMs excludes pauses of the leader, in which it could hear from no member
   */
  public void advance(long elapsedMs) {
    List<ClusterOverload.Member> members = cluster.members();
    routes.removeIf(route -> !route.advance(elapsedMs, find(members, route.member)));
    for (AnyMember any : anyMember.values()) {
      any.isOverloaded = members.stream().anyMatch(member -> delays(member, any.protocol));
      any.overloadMs += any.isOverloaded ? elapsedMs : 0;
    }
  }

  private static ClusterOverload.@Nullable Member find(
      List<ClusterOverload.Member> members, int id) {
    return members.stream().filter(member -> member.id() == id).findAny().orElse(null);
  }

  private static boolean delays(ClusterOverload.Member member, ClientProtocol protocol) {
    return member.report().overloaded() && member.report().protocols().contains(protocol);
  }

  private static final class AnyMember implements HeartbeatRoute {
    final ClientProtocol protocol;
    long overloadMs;
    boolean isOverloaded;

    AnyMember(ClientProtocol protocol) {
      this.protocol = protocol;
    }

    @Override
    public long overloadMs() {
      return overloadMs;
    }

    @Override
    public long protocolOverloadMs() {
      return overloadMs;
    }

    @Override
    public boolean isOverloaded() {
      return isOverloaded;
    }

    @Override
    public boolean isProtocolOverloaded() {
      return isOverloaded;
    }
  }

  private static final class OneMember implements HeartbeatRoute {
    final int member;
    final AnyMember any;
    private long memberOverloadMs;
    private boolean isMemberOverloaded;
    private long contactMs = Long.MIN_VALUE;
    private long silenceMs;
    private boolean isLost;

    /** The overload of {@link #any} when this route was lost. */
    private long anyOverloadAtLossMs;

    OneMember(int member, AnyMember any) {
      this.member = member;
      this.any = any;
    }

    /**
     * @param state null if the member has never contacted this leader
     * @return false if the route is lost
     */
    boolean advance(long elapsedMs, ClusterOverload.@Nullable Member state) {
      if (state != null && state.contactMs() != contactMs) {
        contactMs = state.contactMs();
        silenceMs = 0;
      } else {
        silenceMs += elapsedMs;
      }
      if (silenceMs > MAX_SILENCE_MS || (state != null && !state.report().serving())) {
        isLost = true;
        anyOverloadAtLossMs = any.overloadMs;
        return false;
      }
      isMemberOverloaded = state != null && delays(state, any.protocol);
      memberOverloadMs += isMemberOverloaded ? elapsedMs : 0;
      return true;
    }

    @Override
    public long overloadMs() {
      return memberOverloadMs + (isLost ? any.overloadMs - anyOverloadAtLossMs : 0);
    }

    @Override
    public long protocolOverloadMs() {
      return any.overloadMs;
    }

    @Override
    public boolean isOverloaded() {
      return isLost ? any.isOverloaded : isMemberOverloaded;
    }

    @Override
    public boolean isProtocolOverloaded() {
      return any.isOverloaded;
    }
  }
}
