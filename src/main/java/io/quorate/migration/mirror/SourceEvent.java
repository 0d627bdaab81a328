package io.quorate.migration.mirror;

import io.quorate.protocol.http.exchange.Json;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import java.io.IOException;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Reads the fields of a watch event with {@code include=node}. */
record SourceEvent(JsonNode json) {
  ZPath path() {
    return ZPath.of(json.path("path").asString(""));
  }

  String position() {
    return json.path("pos").asString("");
  }

  /** Whether the event belongs to a snapshot. */
  boolean isInitial() {
    return json.path("initial").asBoolean(false);
  }

  /** Whether the source has just created the znode, which advanced its parent's counter. */
  boolean isCreation() {
    assert !isInitial() : "a snapshot reports existing znodes as created";
    return kind().equals("created");
  }

  boolean isDataChange() {
    return kind().equals("changed");
  }

  boolean isDeletion() {
    return kind().equals("deleted");
  }

  private String kind() {
    return json.path("event").asString("");
  }

  boolean isEphemeral() {
    return json.path("mode").asString("").equals("ephemeral");
  }

  /** Returns the lifetime of a znode that is not ephemeral. */
  Lifetime lifetime() {
    if (json.has("ttlMs")) {
      return new Lifetime.Ttl(json.path("ttlMs").asLong());
    }
    return json.path("mode").asString("").equals("container")
        ? Lifetime.CONTAINER
        : Lifetime.PERSISTENT;
  }

  @Nullable Bytes data() {
    if (json.has("dataBase64")) {
      return Bytes.wrap(Base64.getDecoder().decode(json.path("dataBase64").asString("")));
    }
    return json.has("data") ? Bytes.utf8(json.path("data").asString("")) : null;
  }

  @Nullable String contentType() {
    return json.path("contentType").asString(null);
  }

  Acl acl() throws IOException {
    Acl acl = Json.readStoredAcl(json.path(json.has("ownAcl") ? "ownAcl" : "acl"));
    for (Acl.Entry entry : acl.entries()) {
      if (entry.scheme().equals("digest") && entry.id().endsWith(":x")) {
        throw new IOException(
            "the source redacts its ACLs: \"user\" must be an operator of the source");
      }
    }
    return acl;
  }

  /** Returns the counter that numbers the znode's sequential children. */
  int childCreations() {
    return json.path("creations").asInt(0);
  }
}
