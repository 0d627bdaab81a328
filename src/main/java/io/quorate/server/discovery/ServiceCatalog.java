package io.quorate.server.discovery;

import io.quorate.security.auth.CallerView;
import io.quorate.security.auth.SecretMask;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import io.quorate.state.tree.ZnodeTree;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The services in one state, as one client may see them. Thread-safe. */
public final class ServiceCatalog {
  private final State state;
  private final CallerView view;

  public ServiceCatalog(State state, List<Identity> identities, SecretMask mask) {
    this.state = state;
    this.view = CallerView.of(state, identities).masking(mask);
  }

  /** Returns the children of a znode, sorted by name; none if it is absent or denied. */
  public List<ZPath> children(ZPath parent) {
    var children = new ArrayList<ZPath>();
    if (isVisible(parent)) {
      for (var cursor = state.tree().children(parent); cursor.next(); ) {
        children.add(parent.child(cursor.name()));
      }
    }
    return children;
  }

  /**
   * Returns the next of the {@link #children}; null after the last.
   *
   * @param previous null for the first
   */
  public @Nullable ZPath childAfter(ZPath parent, @Nullable ZPath previous) {
    var cursor = cursorAfter(parent, previous);
    return isVisible(parent) && cursor.next() ? parent.child(cursor.name()) : null;
  }

  /**
   * Returns the services that the client may read, sorted, even if it may not read their parent.
   */
  public List<ZPath> services(ZPath base) {
    var services = new ArrayList<ZPath>();
    for (ZPath next = serviceAfter(base, null); next != null; next = serviceAfter(base, next)) {
      services.add(next);
    }
    return services;
  }

  /**
   * Returns the next of the {@link #services}; null after the last.
   *
   * @param previous null for the first
   */
  public @Nullable ZPath serviceAfter(ZPath base, @Nullable ZPath previous) {
    var cursor = cursorAfter(base, previous);
    while (cursor.next()) {
      ZPath service = base.child(cursor.name());
      if (isVisible(service)) {
        return service;
      }
    }
    return null;
  }

  private ZnodeTree.ChildCursor cursorAfter(ZPath parent, @Nullable ZPath previous) {
    return previous == null
        ? state.tree().children(parent)
        : state.tree().childrenAfter(parent, previous.name());
  }

  /** Whether the znode exists and the client may read it. */
  public boolean isVisible(ZPath path) {
    return view.find(path) != null;
  }

  /** Returns empty if the znode is absent, denied, a masked secret, or not an instance. */
  public Optional<ServiceInstance> instance(ZPath path) {
    Znode node = view.find(path);
    return node == null || view.isMasked(path, node)
        ? Optional.empty()
        : InstanceCodec.decode(path.name(), node).map(found -> withDrain(state, path, node, found));
  }

  /** Applies a status that the process has overwritten, until the leader has written it again. */
  public static ServiceInstance withDrain(
      State state, ZPath path, Znode node, ServiceInstance instance) {
    boolean enabled = instance.enabled();
    return DrainRecord.find(state, path)
            .filter(drain -> enabled ? drain.outlasts(node, true) : drain.enables(node))
            .isPresent()
        ? instance.withEnabled(!enabled)
        : instance;
  }

  /** Parses the instances among {@code paths} lazily, including drained ones. */
  public Stream<ServiceInstance> instances(List<ZPath> paths) {
    return paths.stream().map(this::instance).flatMap(Optional::stream);
  }

  /**
   * Returns the registered and the failing instances of a service, and the absent ones that are
   * under maintenance. Parses them lazily.
   */
  public Stream<InstanceHealth> health(ZPath service) {
    return Stream.concat(children(service).stream(), unregistered(service).stream())
        .flatMap(path -> healthOf(path).stream());
  }

  /** Returns the instances without a znode that have a failure report or a drain, sorted by ID. */
  public List<ZPath> unregistered(ZPath service) {
    return Stream.of(DiscoveryTree.DRAINS, DiscoveryTree.FAILURES)
        .flatMap(tree -> tree.instances(state, service).stream())
        .filter(path -> state.find(path) == null && isVisibleOrAbsent(service))
        .distinct()
        .sorted(Comparator.comparing(ZPath::name))
        .toList();
  }

  /** Returns the {@link #health} of one of the {@link #children} or the {@link #unregistered}. */
  public Optional<InstanceHealth> healthOf(ZPath path) {
    return state.find(path) == null
        ? failing(path).or(() -> absent(path))
        : instance(path).map(instance -> new InstanceHealth(instance, null, false));
  }

  /** Like {@link #services}, with those that have reports or drains and no znode. */
  public List<ZPath> servicesWithHealth(ZPath base) {
    Stream<ZPath> reported =
        Stream.of(DiscoveryTree.values())
            .flatMap(tree -> tree.services(state).stream())
            .filter(service -> base.equals(service.parent()) && isVisibleOrAbsent(base));
    return Stream.concat(services(base).stream(), reported).distinct().sorted().toList();
  }

  private Optional<InstanceHealth> failing(ZPath path) {
    Znode node = FailureReport.latestNode(state, path).orElse(null);
    if (node == null || state.find(path) != null) {
      return Optional.empty();
    }
    return FailureReport.decode(path, node)
        .filter(report -> view.may(Acl.READ, path, report.acl()))
        .filter(report -> !view.isMasked(path, node))
        .map(
            report ->
                report.health(
                    DrainRecord.find(state, path),
                    report.showsOutputTo(view.identities(), state, path)));
  }

  private Optional<InstanceHealth> absent(ZPath path) {
    Znode stored = DiscoveryTree.find(state, DrainRecord.path(path));
    if (stored == null
        || state.find(path) != null
        || FailureReport.latestNode(state, path).isPresent()) {
      return Optional.empty();
    }
    return DrainRecord.findMaintenance(state, path)
        .flatMap(DrainRecord::snapshot)
        .filter(last -> view.may(Acl.READ, path, last.acl()))
        .filter(last -> !view.isMasked(path, stored))
        .map(last -> new InstanceHealth(last.instance().withEnabled(false), null, true));
  }

  public boolean isUnderMaintenance(ZPath instance) {
    return DrainRecord.findMaintenance(state, instance).isPresent();
  }

  private boolean isVisibleOrAbsent(ZPath path) {
    return state.find(path) == null || isVisible(path);
  }
}
