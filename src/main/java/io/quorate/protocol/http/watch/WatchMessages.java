package io.quorate.protocol.http.watch;

import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.protocol.http.exchange.TextOrBase64;
import io.quorate.server.watch.WatchTable.Scope;
import io.quorate.state.Precondition.Etags;
import io.quorate.state.RecipeZnodes;
import io.quorate.state.history.TreeEvent;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.Znode;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts watch events to JSON, for both server-sent events and WebSockets. */
final class WatchMessages {
  private WatchMessages() {}

  static String kind(TreeEvent event) {
    return event.kind().name().toLowerCase(Locale.ROOT);
  }

  /** What an event includes in addition to its path and kind. */
  enum Detail {
    NONE,
    /** The data and its content type. */
    DATA,
    /** All fields of the znode, enough to mirror it. Also enables ACL change events. */
    NODE;

    static Detail of(@Nullable String include) {
      return switch (include == null ? "" : include) {
        case "" -> NONE;
        case "data" -> DATA;
        case "node" -> NODE;
        default ->
            throw Problem.badArguments("\"include\" must be data or node, not \"" + include + "\"");
      };
    }

    /** Returns the watch scope that this level of detail requires. */
    Scope scope(Scope requested) {
      if (this == NODE && requested != Scope.SUBTREE) {
        throw Problem.badArguments("include=node requires depth=*");
      }
      return this == NODE ? Scope.SUBTREE_WITH_ACLS : requested;
    }
  }

  /**
   * Adds the fields of {@code event} to {@code message}.
   *
   * @param caller sees the password digests in ACLs only if it is an operator
   */
  private static void putEventFields(
      Map<String, Object> message,
      TreeEvent event,
      boolean isInitial,
      Detail detail,
      HttpCaller caller) {
    message.put("event", kind(event));
    message.put("path", event.path().toString());
    message.put("zxid", Json.hex(event.position().zxid()));
    message.put("pos", event.position().toString());
    message.put("version", event.version());
    Znode node = event.node();
    message.put("etag", node == null ? Etags.listing(event.position().zxid()) : Etags.data(node));
    if (isInitial) {
      message.put("initial", true);
    }
    if (event.hasMore()) {
      message.put("more", true);
    }
    if (node == null || event.kind() == TreeEvent.Kind.DELETED) {
      return;
    }
    if (detail != Detail.NONE) {
      var data = TextOrBase64.of(node.data().orElse(null));
      if (data.text() != null) {
        message.put("data", data.text());
      } else if (data.base64() != null) {
        message.put("dataBase64", data.base64());
      }
      // A mirror needs a recipe's marker.
      (detail == Detail.NODE ? node.contentType() : RecipeZnodes.valueType(node))
          .ifPresent(type -> message.put("contentType", type));
    }
    if (detail == Detail.NODE) {
      message.put("acl", Json.acl(caller.isSuper() ? event.acl() : event.acl().withoutHashes()));
      if (!event.acl().equals(node.acl())) { // a mirror copies the stored ACL
        message.put("ownAcl", Json.acl(caller.isSuper() ? node.acl() : node.acl().withoutHashes()));
      }
      switch (node.lifetime()) {
        case Lifetime.Persistent persistent -> message.put("mode", "persistent");
        case Lifetime.Ephemeral ephemeral -> message.put("mode", "ephemeral");
        case Lifetime.Container container -> message.put("mode", "container");
        case Lifetime.Ttl ttl -> {
          message.put("mode", "persistent");
          message.put("ttlMs", ttl.ttlMs());
        }
      }
      message.put("children", node.numChildren());
      message.put("creations", node.childCreations());
    }
  }

  /** Adds the fields with which a bookmark reports other effective ACLs, but the same access. */
  static Map<String, Object> withAclReload(Map<String, Object> bookmark) {
    bookmark.put("reload", true);
    bookmark.put("aclsOnly", true);
    return bookmark;
  }

  static Map<String, Object> message(
      TreeEvent event, boolean isInitial, Detail detail, HttpCaller caller) {
    var message = new LinkedHashMap<String, Object>();
    putEventFields(message, event, isInitial, detail, caller);
    return message;
  }

  static Scope scope(@Nullable String depth) {
    return switch (depth == null ? "0" : depth) {
      case "0" -> Scope.NODE;
      case "1" -> Scope.CHILDREN;
      case "*" -> Scope.SUBTREE;
      default -> throw Problem.badArguments("\"depth\" must be 0, 1 or *, not \"" + depth + "\"");
    };
  }

  static boolean isSnapshot(@Nullable String initial) {
    if (initial == null || initial.isEmpty()) {
      return false;
    }
    if (!initial.equals("snapshot")) {
      throw Problem.badArguments("\"initial\" must be snapshot, not \"" + initial + "\"");
    }
    return true;
  }
}
