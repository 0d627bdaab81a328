package io.quorate.cli.subtree;

import io.quorate.cli.client.CliClient;
import io.quorate.cli.client.CliClient.Request;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ProvisionalAcl;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;

/** Derives the {@link ProvisionalAcl} of an imported folder, in JSON. Not thread-safe. */
public final class FolderAcls {
  private final CliClient client;

  /** Requested on first use, because most imports have only open ACLs. */
  private @Nullable List<Identity> identities;

  public FolderAcls(CliClient client) {
    this.client = client;
  }

  /** Returns empty if {@code acl} lets this client create children. */
  public Optional<JsonNode> provisional(JsonNode acl) {
    var creators =
        new Acl(acl.valueStream().filter(FolderAcls::grantsCreate).map(FolderAcls::entry).toList());
    if (creators.allows(Acl.CREATE, List.of())) {
      return Optional.empty();
    }
    return ProvisionalAcl.additionalEntry(creators, identities())
        .map(
            entry -> {
              var extended = (ArrayNode) acl.deepCopy();
              extended
                  .addObject()
                  .put("scheme", entry.scheme())
                  .put("id", entry.id())
                  .putArray("perms")
                  .add("create")
                  .add("admin");
              return extended;
            });
  }

  private static boolean grantsCreate(JsonNode entry) {
    return entry
        .path("perms")
        .valueStream()
        .anyMatch(name -> name.asString("").matches("create|all"));
  }

  private static Acl.Entry entry(JsonNode entry) {
    String scheme = entry.path("scheme").asString("");
    return new Acl.Entry(
        Acl.CREATE, scheme, entry.path("id").asString(scheme.equals("world") ? "anyone" : ""));
  }

  private List<Identity> identities() {
    if (identities == null) {
      identities =
          client
              .send(Request.of("GET", "/identity"))
              .json()
              .path("identities")
              .valueStream()
              .map(name -> name.asString("").split(":", 2))
              .map(parts -> new Identity(parts[0], parts[1]))
              .toList();
    }
    return identities;
  }
}
