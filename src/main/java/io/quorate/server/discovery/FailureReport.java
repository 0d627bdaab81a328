package io.quorate.server.discovery;

import io.quorate.config.ServicesConfiguration;
import io.quorate.security.auth.CallerView;
import io.quorate.state.Command;
import io.quorate.state.Precondition;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Bytes;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.Lifetime;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An instance whose health check fails. It has no znode of its own, so that no client finds it.
 * Each reporting session has an ephemeral znode in {@link DiscoveryTree#FAILURES} instead.
 *
 * @param hasRegistered whether the process has registered the instance before
 * @param deregistrationZxid the deletion that this failure caused, if that came before the report
 * @param acl the ACL that the instance's znode would have
 */
public record FailureReport(
    ServiceInstance instance,
    Optional<String> process,
    boolean hasRegistered,
    OptionalLong deregistrationZxid,
    String output,
    Acl acl) {
  /** A longer output is truncated. */
  public static final int MAX_OUTPUT_CHARS = 1024;

  public FailureReport {
    if (output.codePointCount(0, output.length()) > MAX_OUTPUT_CHARS) {
      output = output.substring(0, output.offsetByCodePoints(0, MAX_OUTPUT_CHARS));
    }
  }

  /** Returns the report of the process that began to fail last. */
  public static Optional<FailureReport> latest(State state, ZPath instance) {
    return latestNode(state, instance).flatMap(node -> decode(instance, node));
  }

  /**
   * Returns the report that explains the deletion of {@code instanceNode} at {@code zxid}. It comes
   * from the session and the process that owned the znode, and either names that zxid or was
   * created while the znode existed. Another process of the same instance may fail meanwhile, as in
   * a rolling restart.
   */
  static Optional<FailureReport> explainingDeletion(
      State state, ZPath instance, Znode instanceNode, long zxid) {
    if (!instanceNode.isEphemeral()) {
      return Optional.empty();
    }
    Znode node = DiscoveryTree.find(state, path(instance, instanceNode.ephemeralOwner()));
    if (node == null) {
      return Optional.empty();
    }
    boolean beganWhileRegistered = instanceNode.czxid() < node.czxid() && node.czxid() < zxid;
    return decode(instance, node)
        .filter(report -> report.process.equals(InstanceCodec.declaredProcess(instanceNode)))
        .filter(
            report ->
                beganWhileRegistered || report.deregistrationZxid.equals(OptionalLong.of(zxid)));
  }

  static Optional<Znode> latestNode(State state, ZPath instance) {
    ZPath parent = DiscoveryTree.FAILURES.ofInstance(instance);
    return DiscoveryTree.childNames(state, parent).stream()
        .flatMap(name -> Optional.ofNullable(state.find(parent.child(name))).stream())
        .max(Comparator.comparingLong(Znode::czxid));
  }

  public static Optional<FailureReport> ofSession(State state, ZPath instance, long session) {
    return Optional.ofNullable(DiscoveryTree.find(state, path(instance, session)))
        .flatMap(node -> decode(instance, node));
  }

  /** Returns the command that withdraws a session's report, if it has one. */
  public static Optional<Command> withdrawal(State state, ZPath instance, long session) {
    ZPath path = path(instance, session);
    return Optional.ofNullable(DiscoveryTree.find(state, path))
        .map(node -> new Command.Delete(path, Precondition.NONE));
  }

  private static ZPath path(ZPath instance, long session) {
    return DiscoveryTree.FAILURES.ofInstance(instance).child(Long.toHexString(session));
  }

  /** The instance counts as drained only if it stays drained once its check passes. */
  InstanceHealth health(Optional<DrainRecord> drain, boolean showsOutput) {
    boolean enabled = drain.filter(found -> found.drains(process, hasRegistered)).isEmpty();
    return new InstanceHealth(instance.withEnabled(enabled), showsOutput ? output : "", false);
  }

  /** Read permission for {@code world:anyone}, which DNS needs, does not extend to the output. */
  boolean showsOutputTo(List<Identity> identities, State state, ZPath path) {
    var policy = state.policies().nearest(path);
    return CallerView.of(state, identities).may(Acl.WRITE, path, acl)
        || namesReader(acl, identities)
        || (policy != null && namesReader(policy.grants(), identities));
  }

  private static boolean namesReader(Acl grants, List<Identity> identities) {
    var named = grants.entries().stream().filter(entry -> !entry.scheme().equals("world")).toList();
    return !named.isEmpty() && new Acl(named).allows(Acl.READ, identities);
  }

  /**
   * Returns the command that stores this report, or empty if it is unchanged. Its author must be
   * {@code super}, with that session.
   */
  public Optional<Command> store(State state, ZPath instancePath, long session) {
    ZPath path = path(instancePath, session);
    Bytes data = encode(instancePath.parent().name());
    Znode stored = DiscoveryTree.find(state, path);
    return stored != null && stored.data().equals(Optional.of(data))
        ? Optional.empty()
        : Optional.of(
            new Command.Multi(
                DiscoveryTree.put(state, path, data, new Lifetime.Ephemeral(session))));
  }

  private Bytes encode(String service) {
    ObjectNode json = InstanceCodec.toJson(service, instance, ServicesConfiguration.Format.CURATOR);
    process.ifPresent(id -> json.put("process", id));
    deregistrationZxid.ifPresent(zxid -> json.put("deregistrationZxid", zxid));
    InstanceCodec.putAcl(json.put("registered", hasRegistered).put("output", output), acl);
    return Bytes.utf8(json.toString());
  }

  static Optional<FailureReport> decode(ZPath path, Znode node) {
    JsonNode json = InstanceCodec.parse(node);
    Acl acl = InstanceCodec.acl(json);
    return InstanceCodec.decode(path.name(), json, node.ctime())
        .map(
            instance ->
                new FailureReport(
                    instance,
                    json.path("process").stringValueOpt(),
                    json.path("registered").asBoolean(false),
                    json.path("deregistrationZxid").longValueOpt(),
                    json.path("output").asString(""),
                    acl));
  }
}
