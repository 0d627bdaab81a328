package io.quorate.protocol.http.query;

import io.quorate.protocol.http.access.OperatorAuthorizer;
import io.quorate.protocol.http.connection.ApiRequest;
import io.quorate.query.QuerySource;
import io.quorate.server.cluster.ClusterAdmin;
import io.quorate.server.cluster.ClusterAdmin.MemberView;
import io.quorate.server.session.SessionService;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/** Supplies the data of the operator-only SQL tables {@code sessions} and {@code members}. */
@Component
class ClusterTables {
  private final OperatorAuthorizer operatorAuthorizer;
  private final ClusterAdmin cluster;
  private final SessionService sessions;

  ClusterTables(
      OperatorAuthorizer operatorAuthorizer, ClusterAdmin cluster, SessionService sessions) {
    this.operatorAuthorizer = operatorAuthorizer;
    this.cluster = cluster;
    this.sessions = sessions;
  }

  QuerySource.Cluster forCaller(ApiRequest request) {
    return new QuerySource.Cluster() {
      @Override
      public QuerySource.Contacts contacts() {
        operatorAuthorizer.require(request, "queries the sessions table");
        return session ->
            sessions
                .diagnostics()
                .contact(session)
                .map(
                    contact ->
                        new QuerySource.Contact(
                            contact.address(),
                            contact.protocol(),
                            Instant.ofEpochMilli(contact.lastHeartbeatMs())))
                .orElse(null);
      }

      @Override
      public List<@Nullable Object[]> members() {
        operatorAuthorizer.require(request, "queries the members table");
        var rows = new ArrayList<@Nullable Object[]>();
        for (MemberView member : cluster.view().members()) {
          rows.add(row(member));
        }
        return rows;
      }
    };
  }

  private static @Nullable Object[] row(MemberView member) {
    return new @Nullable Object[] {
      (long) member.id(),
      member.role().name().toLowerCase(Locale.ROOT),
      member.term(),
      member.applied(),
      member.committed(),
      member.lagEntries(),
      member.http(),
      member.zookeeper(),
      member.address(),
      member.health().name().toLowerCase(Locale.ROOT).replace('_', '-')
    };
  }
}
