package io.quorate.migration.mirror;

import io.quorate.state.Command;
import io.quorate.state.Policies;
import io.quorate.state.State;
import io.quorate.state.rules.Rule;
import io.quorate.state.rules.RuleScope;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The source's <i>restrictions</i> as last fetched: its policies, its rules, and whether it is
 * closed. Not thread-safe.
 *
 * <p>They are not part of the event streams, so they are ahead of the standby's data. The standby
 * therefore copies them in 2 steps:
 *
 * <ol>
 *   <li>It <i>narrows</i> its own before it commits data up to {@link #zxid}. This step grants and
 *       unmasks nothing, so no value arrives unprotected.
 *   <li>It <i>widens</i> them once its data has reached {@link #unchangedSinceZxid}. A value that
 *       the source deleted before a grant is then deleted here too.
 * </ol>
 *
 * <p>A change that the source undoes between 2 fetches is not seen.
 */
final class SourceRestrictions {
  static final String STANDBY_IS_OPEN =
      "the source is closed, and this cluster is not: set quorate.operators on its members, and close"
          + " it with {\"closed\":true} at PATCH /cluster/settings";

  private final Source source;
  private final Mirror mirror;

  private Policies policies = Policies.NONE;
  private String policiesDigest = "";
  private boolean isClosed;
  private Source.@Nullable RuleList ruleList;
  private Map<RuleScope, List<Rule>> rules = Map.of();

  private long zxid = -1;
  private long unchangedSinceZxid = -1;

  // The standby's restrictions when a step last found nothing to change, since the source's
  // changed.
  private @Nullable LocalVersion narrowed;
  private @Nullable LocalVersion widened;

  private record LocalVersion(Policies policies, long rulesVersion) {
    static LocalVersion of(State state) {
      return new LocalVersion(state.policies(), state.rules().version());
    }
  }

  SourceRestrictions(Source source, Mirror mirror) {
    this.source = source;
    this.mirror = mirror;
  }

  /** Returns the source's zxid at the last fetch, or -1. */
  long zxid() {
    return zxid;
  }

  /** Returns the source's zxid at the first fetch that had the same result as the last. */
  long unchangedSinceZxid() {
    return unchangedSinceZxid;
  }

  /** Fetches the restrictions, and fails if they are older than {@code minZxid}. */
  void fetch(long minZxid) throws IOException {
    boolean hasChanged = zxid < 0;
    boolean wasClosed = isClosed;
    long policiesZxid = Long.MAX_VALUE;
    if (mirror.hasPolicies()) {
      JsonNode response = source.policies(policiesDigest);
      String digest = response.path("digest").asString("");
      if (policiesDigest.isEmpty() || !policiesDigest.equals(digest)) {
        policies = PolicyFeed.read(response);
        policiesDigest = digest;
        hasChanged = true;
      }
      policiesZxid = response.path("zxid").asLong(-1);
      isClosed = SourceCluster.readClosed(response);
    }
    Source.RuleList list = source.rules(ruleList);
    if (ruleList == null || !ruleList.document().equals(list.document())) {
      Map<RuleScope, List<Rule>> read = MirroredRules.read(mirror, list.document());
      hasChanged |= !read.equals(rules); // the document also has the usage of quotas
      rules = read;
    }
    ruleList = list;
    if (!mirror.hasPolicies()) {
      isClosed = source.isClosed(); // has no zxid, and so must follow the rules
    }
    zxid = Math.min(policiesZxid, list.zxid());
    if (zxid < minZxid) {
      throw new IOException("the source's policies and rules are older than the mirrored data");
    }
    if (hasChanged || isClosed != wasClosed) {
      unchangedSinceZxid = list.zxid();
      narrowed = null;
      widened = null;
    }
  }

  /** Whether the standby would serve what the source denies for lack of a policy. */
  boolean isOnlySourceClosed(State standby) {
    return isClosed && !standby.policies().isClosed();
  }

  List<Command> narrowingChanges(State standby) {
    var commands = new ArrayList<Command>();
    LocalVersion version = LocalVersion.of(standby);
    if (!version.equals(narrowed)) {
      if (mirror.hasPolicies()) {
        commands.addAll(policies(standby).narrowingChanges());
      }
      commands.addAll(MirroredRules.narrowingChanges(rules, standby));
      narrowed = commands.isEmpty() ? version : null;
    }
    return commands;
  }

  /** Returns the commands that remove all differences. */
  List<Command> wideningChanges(State standby) {
    var commands = new ArrayList<Command>();
    LocalVersion version = LocalVersion.of(standby);
    if (!version.equals(widened)) {
      if (mirror.hasPolicies()) {
        commands.addAll(policies(standby).changes());
      }
      commands.addAll(MirroredRules.changes(mirror, rules, standby));
      widened = commands.isEmpty() ? version : null;
    }
    return commands;
  }

  MirroredPolicies policies(State standby) {
    return new MirroredPolicies(mirror, policies, isClosed, standby.policies());
  }
}
