package io.quorate.protocol.http.access;

import io.quorate.config.HttpConfiguration.DefaultAcl;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.protocol.http.exchange.Problem;
import io.quorate.state.Command;
import io.quorate.state.ProtectiveAcl;
import io.quorate.state.Submission;
import io.quorate.state.apply.AclInheritance;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;

/**
 * Chooses the ACL of znodes created over HTTP. With {@code quorate.default-acl=creator}, an
 * authenticated client owns the znodes that it creates, including missing parents. Otherwise apply
 * gives them the ACL of their folder; see {@link AclInheritance}.
 */
@Component
public final class DefaultAcls {
  private final boolean creatorOwns;

  DefaultAcls(MemberConfiguration configuration) {
    creatorOwns = configuration.http().defaultAcl() == DefaultAcl.CREATOR;
  }

  /**
   * Resolves the {@code acl} query parameter.
   *
   * @param requested an ACL as JSON, or {@code creator}; null for the default
   */
  public Acl of(@Nullable String requested, HttpCaller caller) {
    if (requested == null) {
      return defaultFor(caller);
    }
    return requested.equals("creator")
        ? Acl.CREATOR
        : Json.normalizeSubjects(Json.readAcl(parseParameter(requested)), Optional::empty);
  }

  private static JsonNode parseParameter(String text) {
    try {
      return Json.parse(text.getBytes(StandardCharsets.UTF_8));
    } catch (Problem notJson) {
      throw Problem.badArguments(
          "the parameter \"acl\" must be creator, which stands for auth::all, or a URL-encoded JSON"
              + " list such as [{\"scheme\":\"group\",\"id\":\"ops\",\"perms\":[\"all\"]}]");
    }
  }

  /** Returns the ACL for a request that specifies none. */
  public Acl defaultFor(HttpCaller caller) {
    return usesCreatorAcl(caller) ? Acl.CREATOR : Acl.UNSPECIFIED;
  }

  /** Like {@link #defaultFor}, but open also in a private folder. */
  public Acl withoutInheritance(HttpCaller caller) {
    return usesCreatorAcl(caller) ? Acl.CREATOR : Acl.OPEN;
  }

  public Command.Parents parents(boolean createMissing, HttpCaller caller) {
    if (!createMissing) {
      return Command.Parents.REQUIRED;
    }
    return usesCreatorAcl(caller) ? Command.Parents.OWNED : Command.Parents.CREATED;
  }

  /**
   * Returns {@code parents}, or {@link Command.Parents#PROTECTIVE} instead of default ones if the
   * new znode needs that. Other kinds of znodes share their parent with those of other clients,
   * which must be able to delete theirs.
   */
  public Command.Parents parentsOf(
      Command.Parents parents, Acl acl, Lifetime lifetime, Command.Naming naming) {
    boolean needsProtection =
        parents == Command.Parents.CREATED
            && ProtectiveAcl.isNeededFor(acl)
            && lifetime.equals(Lifetime.PERSISTENT)
            && naming == Command.Naming.EXACT;
    return needsProtection ? Command.Parents.PROTECTIVE : parents;
  }

  /**
   * Returns {@code caller} with the default ACL that apply gives to counters and lock containers.
   */
  public HttpCaller forWrite(HttpCaller caller) {
    return usesCreatorAcl(caller) ? caller.withDefaultAcl(Submission.DefaultAcl.CREATOR) : caller;
  }

  private boolean usesCreatorAcl(HttpCaller caller) {
    return creatorOwns && caller.hasCredentials();
  }
}
