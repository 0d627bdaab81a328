package io.quorate.protocol.http.description;

import io.swagger.v3.oas.models.OpenAPI;
import io.swagger.v3.oas.models.PathItem;
import io.swagger.v3.oas.models.Paths;
import io.swagger.v3.oas.models.tags.Tag;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The tags of the OpenAPI document, in the order in which a new user needs them. */
final class ApiTags {
  private static final List<Tag> TAGS =
      List.of(
          tag("znodes", "Create, read, update, delete and list znodes."),
          tag("watches", "Stream changes as server-sent events or over a WebSocket."),
          tag("transactions", "Apply several conditional operations atomically."),
          tag("sessions", "Sessions own ephemeral znodes, locks and group memberships."),
          tag("locks", "Exclusive locks, shared locks and semaphores, with fencing tokens."),
          tag("groups", "Group membership and leader election."),
          tag("services", "Service discovery: register, drain and look up instances."),
          tag("queues", "Work queues that lease each item to one worker at a time."),
          tag("counters", "Atomic 64-bit counters."),
          tag("barriers", "Wait until a number of parties have arrived."),
          tag("history", "Compare and restore earlier states."),
          tag("queries", "Read-only SQL queries over a consistent snapshot."),
          tag("keys", "The etcd key-value store, over HTTP."),
          tag("policies", "Access policies for subtrees, and identities."),
          tag("rules", "Schemas, secrets and kept versions for subtrees and key prefixes."),
          tag("setup", "Plan, apply and export the policies, rules and queues of subtrees."),
          tag("cluster", "Membership, settings, backups and mirroring."),
          tag("diagnostics", "Health and metrics of a member, for operators."),
          tag("migration", "Migrate from or to ZooKeeper."));

  /** Paths that are listed first under their tag. The others follow alphabetically. */
  private static final List<String> FIRST_PATHS =
      List.of(
          "/znodes",
          "/text",
          "/children",
          "/children/details",
          "/node",
          "/stat",
          "/tree",
          "/services/{name}/{id}",
          "/services/{name}",
          "/services",
          "/queues",
          "/cluster",
          "/policies",
          "/migration");

  private ApiTags() {}

  private static Tag tag(String name, String description) {
    return new Tag().name(name).description(description);
  }

  /** Lists the tags that are in use and sorts the paths by tag. */
  static void arrange(OpenAPI api) {
    Set<String> used =
        api.getPaths().values().stream()
            .flatMap(path -> path.readOperations().stream())
            .flatMap(operation -> operation.getTags().stream())
            .collect(Collectors.toSet());
    api.setTags(TAGS.stream().filter(tag -> used.contains(tag.getName())).toList());
    List<String> names = TAGS.stream().map(Tag::getName).toList();
    var sorted = new Paths();
    api.getPaths().entrySet().stream()
        .sorted(
            Comparator.<Map.Entry<String, PathItem>>comparingInt(
                    path ->
                        rank(
                            names,
                            path.getValue().readOperations().getFirst().getTags().getFirst()))
                .thenComparingInt(path -> rank(FIRST_PATHS, path.getKey()))
                .thenComparing(Map.Entry::getKey))
        .forEachOrdered(path -> sorted.addPathItem(path.getKey(), path.getValue()));
    api.setPaths(sorted);
  }

  private static int rank(List<String> order, String name) {
    return order.contains(name) ? order.indexOf(name) : order.size();
  }
}
