package io.quorate.server.discovery;

import io.quorate.security.auth.CallerView;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Describes a change of a znode as that of a service's instance. */
public final class InstanceChanges {
  private InstanceChanges() {}

  /**
   * Returns a description such as "billing/web-1 registered"; null if the znode is no instance. A
   * deregistration counts as a failure only while the state still has the report that {@linkplain
   * FailureReport#explainingDeletion explains it}, and the caller may read it.
   */
  public static @Nullable String describe(
      CallerView view, ZPath path, long zxid, @Nullable Znode before, @Nullable Znode after) {
    Optional<ServiceInstance> previous = decode(path, before);
    Optional<ServiceInstance> next = decode(path, after);
    String name = path.parent().name() + "/" + path.name();
    if (after == null && before != null && previous.isPresent()) {
      boolean hasFailed =
          FailureReport.explainingDeletion(view.state(), path, before, zxid)
              .filter(report -> view.may(Acl.READ, path, report.acl()))
              .filter(report -> !view.isDenied(path.parent()))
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

  private static Optional<ServiceInstance> decode(ZPath path, @Nullable Znode node) {
    return node == null ? Optional.empty() : InstanceCodec.decode(path.name(), node);
  }
}
