package io.quorate.migration.mirror;

import io.quorate.state.Command;
import io.quorate.state.MirroredTree;
import io.quorate.state.Policies;
import io.quorate.state.Policies.Policy;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * The source's policies as last fetched, and the commands that give them to the standby. They are
 * not part of the event streams, so they can be ahead of the data. Not thread-safe.
 */
final class MirroredPolicies {
  private final Source source;
  private Policies policies = Policies.NONE;
  private String digest = "";
  private long zxid = -1;
  private boolean isClosed;

  MirroredPolicies(Source source) {
    this.source = source;
  }

  /** Returns the source's zxid at the last fetch, or -1. */
  long zxid() {
    return zxid;
  }

  boolean isSourceClosed() {
    return isClosed;
  }

  /** Fetches the policies, and fails if they are older than {@code minZxid}. */
  void fetch(long minZxid) throws IOException {
    JsonNode response = source.policies(digest);
    long sourceZxid = response.path("zxid").asLong(-1);
    if (sourceZxid < minZxid) {
      throw new IOException("the source's policies are older than the mirrored data");
    }
    String sourceDigest = response.path("digest").asString("");
    if (digest.isEmpty() || !digest.equals(sourceDigest)) {
      policies = PolicyFeed.read(response);
      digest = sourceDigest;
    }
    zxid = sourceZxid;
    isClosed = SourceCluster.readClosed(response);
  }

  /**
   * Returns the commands. The deepest policy is set first and removed last, so that each path has
   * either its old or its new grants in between.
   */
  List<Command> changes(Mirror mirror, Policies local) {
    var wanted = new LinkedHashMap<ZPath, Acl>();
    Policy inherited = policies.nearest(mirror.path());
    if (inherited != null && mirror.replicates(mirror.path())) {
      wanted.put(mirror.into(), inherited.grants());
    }
    policies
        .within(mirror.path())
        .filter(policy -> mirror.replicates(policy.path()))
        .forEach(policy -> wanted.put(mirror.toLocalPath(policy.path()), policy.grants()));
    var commands = new ArrayList<Command>();
    wanted
        .reversed()
        .forEach(
            (path, grants) -> {
              if (!new Policy(path, grants).equals(local.at(path))) {
                commands.add(new Command.SetPolicy(path, grants));
              }
            });
    local
        .within(mirror.into())
        .map(Policy::path)
        .filter(path -> MirroredTree.isMirrored(mirror.into(), path) && !wanted.containsKey(path))
        .forEach(path -> commands.add(new Command.RemovePolicy(path)));
    return commands;
  }

  /** Ignores the order of grants, and whether the standby has them by inheritance. */
  List<String> differingPaths(Mirror mirror, Policies local) {
    return changes(mirror, local).stream()
        .filter(change -> !(change instanceof Command.SetPolicy set && isInEffect(set, local)))
        .map(change -> String.valueOf(change.path()))
        .sorted()
        .toList();
  }

  private static boolean isInEffect(Command.SetPolicy set, Policies local) {
    Policy nearest = local.nearest(set.path());
    return nearest != null
        && Set.copyOf(nearest.grants().entries()).equals(Set.copyOf(set.grants().entries()));
  }
}
