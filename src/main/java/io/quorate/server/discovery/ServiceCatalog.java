package io.quorate.server.discovery;

import io.quorate.security.auth.SecretMask;
import io.quorate.state.State;
import io.quorate.state.tree.Acl;
import io.quorate.state.tree.Identity;
import io.quorate.state.tree.ZPath;
import io.quorate.state.tree.Znode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The services in one state, as one client may see them. Thread-safe. */
public final class ServiceCatalog {
  private final State state;
  private final List<Identity> identities;
  private final SecretMask mask;

  public ServiceCatalog(State state, List<Identity> identities, SecretMask mask) {
    this.state = state;
    this.identities = identities;
    this.mask = mask;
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

  /** Whether the znode exists and the client may read it. */
  public boolean isVisible(ZPath path) {
    return findVisible(path) != null;
  }

  /** Returns empty if the znode is absent, denied, a masked secret, or not an instance. */
  public Optional<ServiceInstance> instance(ZPath path) {
    Znode node = findVisible(path);
    return node == null || mask.hides(state, path, node)
        ? Optional.empty()
        : InstanceCodec.decode(path.name(), node);
  }

  /** Parses the instances among {@code paths} lazily, including drained ones. */
  public Stream<ServiceInstance> instances(List<ZPath> paths) {
    return paths.stream().map(this::instance).flatMap(Optional::stream);
  }

  private @Nullable Znode findVisible(ZPath path) {
    Znode node = state.find(path);
    return node != null && state.isAllowed(Acl.READ, identities, path, node) ? node : null;
  }
}
