package io.quorate.server.discovery;

import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * The last known endpoint and ACL of an instance, by which it is listed and authorized while it is
 * absent. Its metadata is not stored.
 */
public record InstanceSnapshot(ServiceInstance instance, Acl acl) {
  public static Optional<InstanceSnapshot> of(ZPath path, Znode node) {
    return InstanceCodec.decode(path.name(), node)
        .map(found -> new InstanceSnapshot(found, node.acl()));
  }

  JsonNode encode() {
    ObjectNode json =
        JsonNodeFactory.instance
            .objectNode()
            .put("id", instance.id())
            .put("address", instance.host().text())
            .put(instance.secure() ? "sslPort" : "port", instance.port())
            .put("registeredMs", instance.registeredMs());
    InstanceCodec.putAcl(json, acl);
    return json;
  }

  static Optional<InstanceSnapshot> decode(JsonNode json) {
    return InstanceCodec.decode(
            json.path("id").asString(""), json, json.path("registeredMs").asLong(0))
        .map(found -> new InstanceSnapshot(found, InstanceCodec.acl(json)));
  }
}
