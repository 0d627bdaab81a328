package io.quorate.client;

import io.quorate.client.internal.support.Json;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An entry in the access control list (ACL) of a znode.
 *
 * @param scheme the authentication scheme, such as {@code world}, {@code digest}, {@code ip} or
 *     {@code auth}
 * @param id an identity within the scheme
 * @param perms the permissions granted to that identity
 */
public record Acl(String scheme, String id, Set<Permission> perms) {
  /** ZooKeeper's permissions. */
  public enum Permission {
    READ,
    WRITE,
    CREATE,
    DELETE,
    ADMIN
  }

  /** Makes an unmodifiable copy of the permissions. */
  public Acl {
    var copy = EnumSet.noneOf(Permission.class);
    copy.addAll(perms);
    perms = Collections.unmodifiableSet(copy);
  }

  /** Grants permissions to every client. */
  public static Acl anyone(Permission... perms) {
    return new Acl("world", "anyone", Set.copyOf(List.of(perms)));
  }

  /** Grants all permissions to the identities with which this client has authenticated. */
  public static Acl creator() {
    return new Acl("auth", "", EnumSet.allOf(Permission.class));
  }

  static Acl of(Map<String, Object> entry) {
    return new Acl(
        entry.getOrDefault("scheme", "").toString(),
        entry.getOrDefault("id", "").toString(),
        Json.strings(entry.getOrDefault("perms", List.of())).stream()
            .map(name -> Permission.valueOf(name.toUpperCase(Locale.ROOT)))
            .collect(Collectors.toSet()));
  }

  static List<Map<String, Object>> toJson(List<Acl> acl) {
    return acl.stream().map(Acl::toJson).toList();
  }

  private Map<String, Object> toJson() {
    List<String> names =
        perms.stream().map(permission -> permission.name().toLowerCase(Locale.ROOT)).toList();
    return Map.of("scheme", scheme, "id", id, "perms", names);
  }
}
