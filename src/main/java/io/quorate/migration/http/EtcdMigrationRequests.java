package io.quorate.migration.http;

import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.EtcdMigration;
import io.quorate.state.EtcdMigration.Member;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** Parses the parts of {@code /migration} requests that are specific to etcd. */
final class EtcdMigrationRequests {

  private EtcdMigrationRequests() {}

  /** Resolves the names or hexadecimal IDs of the members that the operator declares stopped. */
  static List<Long> stoppedMembers(JsonNode array, EtcdMigration etcd) {
    if (!array.isMissingNode() && !array.isArray()) {
      throw unknownMember(etcd);
    }
    var ids = new ArrayList<Long>();
    for (JsonNode element : array) {
      String text = element.asString("");
      List<Member> matches =
          etcd.members().stream()
              .filter(
                  member ->
                      text.equals(member.name()) || text.equals(Long.toHexString(member.id())))
              .toList();
      if (matches.size() != 1) {
        throw unknownMember(etcd);
      }
      ids.add(matches.getFirst().id());
    }
    return ids;
  }

  private static Problem unknownMember(EtcdMigration etcd) {
    return Problem.badArguments(
        "\"stopped\" must be a list of names or IDs of etcd's members: "
            + etcd.members().stream()
                .map(member -> member.name() + " (" + Long.toHexString(member.id()) + ")")
                .toList());
  }
}
