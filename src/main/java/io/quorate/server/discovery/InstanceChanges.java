package io.quorate.server.discovery;

import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Describes a change of a znode as that of a service's instance. */
public final class InstanceChanges {
  /** The Java library and the CLI deregister an instance first, and then report its failure. */
  private static final long MAX_REPORT_DELAY_MS = 5_000;

  private InstanceChanges() {}

  /**
   * Returns a description such as "billing/web-1 registered"; null if the znode is no instance. A
   * deregistration counts as a failure only while {@code state} still has the failure report, and
   * {@code reader} may read it.
   */
  public static @Nullable String describe(
      State state,
      List<Identity> reader,
      ZPath path,
      long zxid,
      long timeMs,
      @Nullable Znode before,
      @Nullable Znode after) {
    Optional<ServiceInstance> previous = decode(path, before);
    Optional<ServiceInstance> next = decode(path, after);
    String name = path.parent().name() + "/" + path.name();
    if (after == null && before != null && previous.isPresent()) {
      boolean hasFailed =
          FailureReport.nodeOfOwner(state, path, before)
              .filter(node -> mayReadService(state, reader, path.parent()))
              .filter(node -> explainsDeletion(state, reader, path, zxid, timeMs, node))
              .isPresent();
      return name + (hasFailed ? " failed its health check" : " deregistered");
    }
    if (next.isEmpty()) {
      return null;
    }
    boolean isEnabled = next.get().enabled();
    if (previous.isEmpty()) {
      return name + (isEnabled ? " registered" : " registered as drained");
    }
    if (previous.get().enabled() == isEnabled) {
      return name + " updated";
    }
    return name + (isEnabled ? " enabled" : " drained");
  }

  private static boolean explainsDeletion(
      State state, List<Identity> reader, ZPath path, long zxid, long timeMs, Znode reportNode) {
    FailureReport report = FailureReport.decode(path, reportNode).orElse(null);
    if (report == null || !report.isAllowed(Acl.READ, reader, state, path)) {
      return false;
    }
    boolean precedesDeletion = reportNode.czxid() < zxid;
    boolean isPrompt = reportNode.ctime() - timeMs <= MAX_REPORT_DELAY_MS;
    return precedesDeletion || (report.hasRegistered() && isPrompt);
  }

  private static boolean mayReadService(State state, List<Identity> reader, ZPath service) {
    Znode node = state.find(service);
    return node == null || state.isAllowed(Acl.READ, reader, service, node);
  }

  private static Optional<ServiceInstance> decode(ZPath path, @Nullable Znode node) {
    return node == null ? Optional.empty() : InstanceCodec.decode(path.name(), node);
  }
}
