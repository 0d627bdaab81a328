package io.quorate.protocol.http.setup;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.Readers;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The grants of a policy or an ACL. Immutable.
 *
 * @param permissions a bit mask as in {@link Acl}, by {@code scheme:id}. Grants of nothing are
 *     dropped, so that equal access compares as equal
 */
record Grants(SortedMap<String, Integer> permissions) {
  static final Grants NONE = new Grants(new TreeMap<>());
  private static final String ANYONE = "world:anyone";

  Grants {
    var granted = new TreeMap<>(permissions);
    granted.values().removeIf(mask -> mask == 0);
    permissions = Collections.unmodifiableSortedMap(granted);
  }

  static Grants of(Acl acl) {
    var permissions = new TreeMap<String, Integer>();
    for (Acl.Entry entry : acl.entries()) {
      permissions.merge(entry.scheme() + ":" + entry.id(), entry.perms(), (a, b) -> a | b);
    }
    return new Grants(permissions);
  }

  /** Returns the grants of the nearest policy, or their default. */
  static Grants at(State state, ZPath path) {
    return of(Readers.ofPolicy(state, path).policy());
  }

  /** Returns the grants that the paths above {@code path} pass on. Those of the root are not. */
  static Grants inherited(Map<ZPath, Grants> policies, ZPath path) {
    for (ZPath child = path; child.depth() > 1; child = child.parent()) {
      if (policies.get(child.parent()) instanceof Grants grants) {
        return grants;
      }
    }
    return NONE;
  }

  /** Returns these grants, with those of the same identities replaced. */
  Grants with(Map<String, Integer> replacements) {
    var merged = new TreeMap<>(permissions);
    merged.putAll(replacements);
    return new Grants(merged);
  }

  /** Returns the permissions that {@code other} grants neither to the same identity nor to all. */
  Grants minus(Grants other) {
    var rest = new TreeMap<>(permissions);
    rest.replaceAll((who, mask) -> mask & ~other.maskOf(ANYONE) & ~other.maskOf(who));
    return new Grants(rest);
  }

  int maskOf(String who) {
    return permissions.getOrDefault(who, 0);
  }

  boolean isEmpty() {
    return permissions.isEmpty();
  }

  /** A policy needs at least one entry. */
  Acl toAcl() {
    Map<String, Integer> listed = isEmpty() ? Map.of(ANYONE, 0) : permissions;
    return new Acl(listed.entrySet().stream().map(e -> entry(e.getKey(), e.getValue())).toList());
  }

  static Acl.Entry entry(String who, int mask) {
    int colon = who.indexOf(':');
    return new Acl.Entry(mask, who.substring(0, colon), who.substring(colon + 1));
  }

  /** Formats each grant with its identity and its list of permissions. */
  List<String> describe(String format) {
    var lines = new ArrayList<String>();
    permissions.forEach(
        (who, mask) ->
            lines.add(
                format.formatted(withoutHash(who), String.join(", ", Json.permissions(mask)))));
    return lines;
  }

  /** A plan ends up in the logs of CI, so it shows no password hash. */
  static String withoutHash(String who) {
    return who.startsWith("digest:") ? "digest:" + who.split(":", -1)[1] : who;
  }
}
