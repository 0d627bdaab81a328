package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.RequestTarget;
import io.quorate.protocol.http.exchange.RequestWork;
import io.quorate.protocol.http.rules.RuleDocuments;
import io.quorate.state.Command.SetQueue;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.SetupScope;
import io.quorate.state.State;
import io.quorate.state.rules.RuleSet;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Describes a subtree as a setup that plans no change. */
final class SetupExport {
  /** The heap of an entry, apart from its grants and rules. */
  private static final int ENTRY_BYTES = 500;

  private SetupExport() {}

  /** Returns the entries by path. That of {@code root} makes the setup cover the whole subtree. */
  static Map<String, SetupSchemas.Entry> of(State state, List<Identity> caller, ZPath root) {
    var scope = new SetupScope(List.of(root));
    var policies = new HashMap<ZPath, Grants>();
    scope
        .policiesIn(state)
        .forEach(policy -> policies.put(policy.path(), Grants.of(policy.grants())));
    Map<ZPath, RuleSet> rules = scope.rulesIn(state);
    var queues = new HashMap<ZPath, SetQueue>();
    scope.forEachZnode(
        state,
        (path, node) -> {
          if (RecipeZnodes.hasQueueSettings(state.tree(), path, node)) {
            RequestWork.reserve(ENTRY_BYTES + 2L * path.toString().length());
            SetupDiff.readableQueue(state, caller, path)
                .filter(SetupDiff::hasSettings)
                .ifPresent(queue -> queues.put(path, queue));
          }
        });
    var paths = new TreeSet<ZPath>(ZPath.DEPTH_FIRST);
    Stream.of(Set.of(root), policies.keySet(), rules.keySet(), queues.keySet())
        .forEach(paths::addAll);
    var entries = new LinkedHashMap<String, SetupSchemas.Entry>();
    for (ZPath path : paths) {
      Grants grants = policies.get(path);
      Grants inherited = Grants.inherited(policies, path);
      // A grant that is later added above must not reach a policy that withholds others.
      boolean withholds = grants != null && !includes(grants, inherited);
      entries.put(
          path.toString(),
          new SetupSchemas.Entry(
              withholds ? false : null,
              grants == null ? null : ownGrants(grants, withholds ? Grants.NONE : inherited),
              rules.get(path) instanceof RuleSet set
                  ? set.rules().stream().map(RuleDocuments::withoutDefaults).toList()
                  : null,
              queues.get(path) instanceof SetQueue set ? SetupSchemas.Queue.of(set) : null));
    }
    return entries;
  }

  private static boolean includes(Grants grants, Grants inherited) {
    return inherited.permissions().entrySet().stream()
        .allMatch(grant -> (grant.getValue() & ~grants.maskOf(grant.getKey())) == 0);
  }

  private static Map<String, List<String>> ownGrants(Grants grants, Grants inherited) {
    var own = new LinkedHashMap<String, List<String>>();
    grants
        .permissions()
        .forEach(
            (who, mask) -> {
              if (mask != inherited.maskOf(who)) {
                own.put(who, mask == Acl.ALL ? List.of("all") : Json.permissions(mask));
              }
            });
    return own;
  }

  /** Returns a sentence for a header, if a policy may hide queues from the caller. */
  static Optional<String> omittedQueues(State state, List<Identity> caller, ZPath root) {
    List<String> unreadable =
        state
            .policies()
            .within(root)
            .filter(policy -> !policy.grants().allows(Acl.READ, caller))
            .map(policy -> RequestTarget.encode(policy.path().toString()))
            .toList();
    String more = unreadable.size() > 1 ? " and " + (unreadable.size() - 1) + " more paths" : "";
    return unreadable.stream()
        .findFirst()
        .map(
            first ->
                "You may not read %.200s%s, so the queues there are not exported."
                    .formatted(first, more));
  }
}
