package io.quorate.state.tree;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The access control list of a znode. Access is allowed if any one entry grants it.
 *
 * <p>Source: ZooKeeper programmer's guide, "Access Control using ACLs".
 */
public record Acl(List<Entry> entries) {
  public static final int READ = 1;
  public static final int WRITE = 2;
  public static final int CREATE = 4;
  public static final int DELETE = 8;
  public static final int ADMIN = 16;
  public static final int ALL = 31;

  /** Limit on the entries of an ACL, because every access check scans them. */
  public static final int MAX_ENTRIES = 1_000;

  /**
   * Limit on the total length of the schemes and IDs in an ACL, because the history repeats the ACL
   * for each child.
   */
  public static final int MAX_CHARS = 64 << 10;

  /** Grants all permissions to anyone. */
  public static final Acl OPEN = new Acl(List.of(new Entry(ALL, "world", "anyone")));

  /**
   * In a command, lets apply choose the ACL of a new znode; it is never stored. It equals {@link
   * #OPEN}, which is its meaning below format level 12. Only {@link #isUnspecified} tells them
   * apart, so no client can send it as an ACL.
   */
  public static final Acl UNSPECIFIED = new Acl(OPEN.entries());

  /**
   * Grants all permissions to the creator's authenticated identities, like ZooKeeper's
   * CREATOR_ALL_ACL.
   */
  public static final Acl CREATOR = new Acl(List.of(new Entry(ALL, "auth", "")));

  /** Grants nothing, so only operators pass it. It is not valid for a znode. */
  public static final Acl NONE = new Acl(List.of());

  public Acl {
    entries = List.copyOf(entries);
  }

  public boolean isUnspecified() {
    return this == UNSPECIFIED;
  }

  /** Whether an entry has the scheme and ID of {@code other}, whatever its permissions. */
  public boolean hasGranteeOf(Entry other) {
    return entries.stream()
        .anyMatch(entry -> entry.id().equals(other.id()) && entry.scheme().equals(other.scheme()));
  }

  /**
   * Whether {@code other} lets all readers of this ACL read, and more. False if each has a reader
   * that the other lacks, even though one client may have both identities.
   */
  public boolean hasFewerReadersThan(Acl other) {
    return other.admitsReadersOf(this) && !admitsReadersOf(other);
  }

  private boolean admitsReadersOf(Acl other) {
    return allows(READ, List.of()) || readers().containsAll(other.readers());
  }

  private Set<Identity> readers() {
    return entries.stream()
        .filter(entry -> (entry.perms & READ) != 0)
        .map(entry -> new Identity(entry.scheme, entry.id))
        .collect(Collectors.toSet());
  }

  /** Returns the total length of the schemes and IDs of all entries. */
  public int chars() {
    int sum = 0;
    for (Entry entry : entries) {
      sum += entry.scheme.length() + entry.id.length();
    }
    return sum;
  }

  /** Whether this ACL exceeds {@link #MAX_ENTRIES} or {@link #MAX_CHARS}. */
  public boolean isTooLarge() {
    return entries.size() > MAX_ENTRIES || chars() > MAX_CHARS;
  }

  /**
   * Returns this ACL with each digest replaced by {@code user:x}, for a client without ADMIN.
   *
   * <p>Source: ZooKeeper's {@code FinalRequestProcessor}, {@code getACL}.
   */
  public Acl withoutHashes() {
    var masked = new ArrayList<Entry>(entries.size());
    for (Entry entry : entries) {
      int colon = entry.scheme.equals("digest") ? entry.id.indexOf(':') : -1;
      masked.add(
          colon < 0
              ? entry
              : new Entry(entry.perms, entry.scheme, entry.id.substring(0, colon) + ":x"));
    }
    return new Acl(masked);
  }

  /**
   * Grants permissions to one identity.
   *
   * @param perms bit mask of {@link #READ} to {@link #ADMIN}, 0..31
   */
  public record Entry(int perms, String scheme, String id) {
    private boolean matches(Identity identity) {
      if (!scheme.equals(identity.scheme())) {
        return false;
      }
      return scheme.equals("ip") ? IpRange.contains(id, identity.id()) : id.equals(identity.id());
    }

    /** Whether a cluster at the latest format level accepts the scheme and the ID. */
    public boolean isWellFormed() {
      return scheme.equals("auth") || isValid(ExternalSchemes.SUPPORTED);
    }

    private boolean isValid(ExternalSchemes externalSchemes) {
      return switch (scheme) {
        case "world" -> id.equals("anyone");
        case "digest" -> id.split(":").length == 2; // as in ZooKeeper, trailing colons are ignored
        case "ip" -> IpRange.isValid(id);
        case "x509" -> !id.isEmpty();
        case "sasl", "jwt", "group" ->
            !id.isEmpty() && externalSchemes == ExternalSchemes.SUPPORTED;
        default -> false;
      };
    }
  }

  /**
   * Whether the cluster supports the schemes that an external service authenticates: {@code sasl},
   * {@code jwt} and {@code group}.
   */
  public enum ExternalSchemes {
    UNSUPPORTED,
    SUPPORTED
  }

  /** Returns an ACL with the permissions that both grant to the same identity, or to anyone. */
  public Acl intersect(Acl other) {
    if (equals(other) || other.equals(OPEN)) {
      return this;
    }
    if (equals(OPEN)) {
      return other;
    }
    List<Entry> common = Stream.concat(limitedTo(other), other.limitedTo(this)).distinct().toList();
    return new Acl(common.isEmpty() ? List.of(new Entry(0, "world", "anyone")) : common);
  }

  /** Whether {@code limit} grants each of these permissions to the same identity, or to anyone. */
  public boolean isWithin(Acl limit) {
    return limitedTo(limit).toList().equals(entries.stream().filter(e -> e.perms != 0).toList());
  }

  private Stream<Entry> limitedTo(Acl limit) {
    var granted = new TreeMap<String, Integer>();
    limit.entries.forEach(
        entry -> granted.merge(entry.scheme + ":" + entry.id, entry.perms, (a, b) -> a | b));
    int toAnyone = granted.getOrDefault("world:anyone", 0);
    return entries.stream()
        .map(
            entry -> {
              int perms = toAnyone | granted.getOrDefault(entry.scheme + ":" + entry.id, 0);
              return new Entry(entry.perms & perms, entry.scheme, entry.id);
            })
        .filter(entry -> entry.perms != 0);
  }

  /**
   * Returns whether an entry grants all of {@code perms} to one of {@code identities}. Always true
   * for {@code super}.
   */
  public boolean allows(int perms, List<Identity> identities) {
    for (Identity identity : identities) {
      if (identity.scheme().equals("super")) {
        return true;
      }
    }
    for (Entry entry : entries) {
      if ((entry.perms & perms) == perms) {
        if (entry.scheme.equals("world") && entry.id.equals("anyone")) {
          return true;
        }
        for (Identity identity : identities) {
          if (entry.matches(identity)) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /**
   * Validates this ACL and expands its {@code auth} entries to the authenticated identities, like
   * ZooKeeper's {@code fixupACL}.
   *
   * @param externalSchemes whether entries may use the schemes {@code sasl}, {@code jwt} and {@code
   *     group}
   * @return the entries to store; empty if the ACL is invalid or too large, or has an {@code auth}
   *     entry and no identity is authenticated
   */
  public List<Entry> resolveFor(List<Identity> identities, ExternalSchemes externalSchemes) {
    if (entries.size() > MAX_ENTRIES
        || externalSchemes == ExternalSchemes.SUPPORTED && chars() > MAX_CHARS) {
      return List.of();
    }
    var resolved = new LinkedHashSet<Entry>();
    for (Entry entry : entries) {
      if (entry.perms < 0 || entry.perms > ALL) {
        return List.of();
      }
      if (entry.scheme.equals("auth")) {
        List<Entry> expanded = expandAuthEntry(entry.perms, identities, externalSchemes);
        if (expanded.isEmpty()) {
          return List.of();
        }
        resolved.addAll(expanded);
      } else if (entry.isValid(externalSchemes)) {
        resolved.add(entry);
      } else {
        return List.of();
      }
    }
    return List.copyOf(resolved);
  }

  private static List<Entry> expandAuthEntry(
      int perms, List<Identity> identities, ExternalSchemes externalSchemes) {
    return identities.stream()
        .filter(identity -> isAuthenticated(identity, externalSchemes))
        .map(identity -> new Entry(perms, identity.scheme(), identity.id()))
        .toList();
  }

  private static boolean isAuthenticated(Identity identity, ExternalSchemes externalSchemes) {
    return switch (identity.scheme()) {
      case "digest", "x509" -> true;
      case "sasl", "jwt" -> externalSchemes == ExternalSchemes.SUPPORTED;
      default -> false;
    };
  }
}
