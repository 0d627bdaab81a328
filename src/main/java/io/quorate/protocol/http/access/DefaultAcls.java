package io.quorate.protocol.http.access;

import io.quorate.config.HttpConfiguration.DefaultAcl;
import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.connection.RequestThread;
import io.quorate.protocol.http.exchange.HttpCaller;
import io.quorate.protocol.http.exchange.Json;
import io.quorate.server.Consistency;
import io.quorate.server.Coordinator;
import io.quorate.state.Command;
import io.quorate.state.ProtectiveAcl;
import io.quorate.state.Submission;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Lifetime;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;

/**
 * Chooses the ACL of znodes created over HTTP. With {@code quorate.default-acl=creator}, an
 * authenticated client owns the znodes that it creates, including missing parents.
 */
@Component
public final class DefaultAcls {
  private final boolean creatorOwns;
  private final Coordinator coordinator;

  DefaultAcls(MemberConfiguration configuration, Coordinator coordinator) {
    this.coordinator = coordinator;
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
        : Json.normalizeSubjects(
            Json.readAcl(Json.parse(requested.getBytes(StandardCharsets.UTF_8))), Optional::empty);
  }

  /** Returns the ACL for a request that specifies none. */
  public Acl defaultFor(HttpCaller caller) {
    return usesCreatorAcl(caller) ? Acl.CREATOR : Acl.OPEN;
  }

  public Command.Parents parents(boolean createMissing, HttpCaller caller) {
    if (!createMissing) {
      return Command.Parents.REQUIRED;
    }
    return usesCreatorAcl(caller) ? Command.Parents.OWNED : Command.Parents.CREATED;
  }

  /**
   * Returns {@code parents}, or {@link Command.Parents#PROTECTIVE} instead of open ones if the new
   * znode needs that. Other kinds of znodes share their parent with those of other clients, which
   * must be able to delete theirs.
   */
  public Command.Parents parentsOf(
      Command.Parents parents, Acl acl, Lifetime lifetime, Command.Naming naming) {
    boolean needsProtection =
        parents == Command.Parents.CREATED
            && ProtectiveAcl.isNeededFor(acl)
            && lifetime.equals(Lifetime.PERSISTENT)
            && naming == Command.Naming.EXACT;
    return needsProtection && isFinalized(ProtectiveAcl.LEVEL)
        ? Command.Parents.PROTECTIVE
        : parents;
  }

  private boolean isFinalized(int level) {
    // A lagging member may not have applied the finalization.
    return coordinator.state().level() >= level
        || RequestThread.await(coordinator.read(Consistency.LINEARIZABLE)).level() >= level;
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
