package io.quorate.spring;

import io.quorate.client.Cache;
import io.quorate.client.ErrorCode;
import io.quorate.client.Quorate;
import io.quorate.client.QuorateException;
import io.quorate.client.RecipeData;
import io.quorate.client.Znode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.core.env.MapPropertySource;

/**
 * One imported subtree, with the property sources of its last accepted snapshot. An application has
 * one instance per path. Thread-safe.
 */
final class ConfigImport extends ConfigDataResource {
  private final String path;
  private final boolean optional;
  private final Function<Binder, Quorate.Connection> connections;
  private final ConfigLayout layout;
  private volatile Quorate.Connection connection;
  private volatile ConfigOrigin origin;
  private volatile @Nullable Snapshot accepted;
  private volatile Set<String> loggedWarnings = Set.of();
  private volatile Optional<String> rejection = Optional.empty();

  /**
   * The properties of one state of the subtree.
   *
   * @param documents in ascending order of precedence
   * @param paths the znodes that were readable
   * @param hasContent whether any file or value was loaded
   */
  record Snapshot(List<ConfigDocument> documents, Set<String> paths, boolean hasContent) {
    static final Snapshot EMPTY = new Snapshot(List.of(), Set.of(), false);
  }

  ConfigImport(
      String path,
      boolean optional,
      Binder binder,
      Function<Binder, Quorate.Connection> connections,
      ConfigLayout layout) {
    super(optional);
    this.path = path;
    this.optional = optional;
    this.connections = connections;
    this.layout = layout;
    this.connection = connections.apply(binder);
    this.origin = ConfigOrigin.of(binder);
  }

  String path() {
    return path;
  }

  boolean optional() {
    return optional;
  }

  ConfigOrigin origin() {
    return origin;
  }

  /** Switches to the binder's cluster. Only for an import that has loaded nothing. */
  void reconnect(Binder binder) {
    connection = connections.apply(binder);
    origin = new ConfigOrigin(ConfigOrigin.of(binder).members(), origin.layout());
  }

  /** Names the empty property source that marks this import's position in the environment. */
  String markerName() {
    return ConfigImportResolver.PREFIX + path;
  }

  /** Names the marker of the {@link #profileSources}, above the local profile files. */
  String profileMarkerName() {
    return markerName() + " (profiles)";
  }

  /** Returns the accepted documents, in ascending order of precedence. */
  List<MapPropertySource> sources() {
    return accepted().documents().stream()
        .map(document -> document.toSource(markerName(), name -> true))
        .toList();
  }

  /**
   * Returns copies of the properties that a profile file sets, in ascending order of precedence.
   * The copies include the overrides by one-value znodes and later imports, which the profile files
   * would otherwise overtake.
   */
  List<MapPropertySource> profileSources(List<ConfigImport> laterImports) {
    var names = new HashSet<ConfigurationPropertyName>();
    var sources = new ArrayList<MapPropertySource>();
    for (ConfigDocument document : accepted().documents()) {
      if (document.isProfileSpecific()) {
        names.addAll(document.names());
      }
      sources.add(document.toSource(profileMarkerName(), names::contains));
    }
    for (ConfigImport later : laterImports) {
      for (ConfigDocument document : later.accepted().documents()) {
        sources.add(document.toSource(profileMarkerName() + " " + later, names::contains));
      }
    }
    sources.removeIf(source -> source.getSource().isEmpty());
    return sources;
  }

  /** Returns a new client, which the caller closes. */
  Quorate connect() {
    return connection.connectLater();
  }

  boolean isLoaded() {
    return accepted != null;
  }

  Snapshot accepted() {
    return Objects.requireNonNullElse(accepted, Snapshot.EMPTY);
  }

  void accept(Snapshot snapshot) {
    accepted = snapshot;
  }

  /** Returns the reason why the subtree's latest state is not in effect. It quotes no value. */
  Optional<String> rejection() {
    return rejection;
  }

  void setRejection(Optional<String> reason) {
    rejection = reason;
  }

  /**
   * Rejects a file that may be meant for this application, but that none of its imports loads. This
   * is not part of {@link #read}, because at startup the later imports are not yet known.
   */
  void requireNoStrayFile(Snapshot snapshot, Set<String> allImports) {
    layout.requireNoStrayFile(snapshot.paths(), allImports);
  }

  /**
   * Parses the cache's current state, without accepting it.
   *
   * @throws InvalidConfigException if a znode is invalid, or a required subtree is missing or was
   *     emptied
   * @throws QuorateException if a znode is unreadable, or the cluster is unavailable
   */
  Snapshot read(Quorate client, Cache cache, Consumer<String> warn) {
    List<Znode> znodes =
        cache.all().stream().filter(znode -> !isLockNodeOrItem(client, znode.path())).toList();
    Set<String> paths = znodes.stream().map(Znode::path).collect(Collectors.toUnmodifiableSet());
    requireReadAccess(client, znodes, paths);
    if (znodes.isEmpty() && !optional) {
      throw new InvalidConfigException(
          path + " does not exist. Create it, or import optional:" + this);
    }
    List<Znode> values =
        znodes.stream().filter(znode -> !RecipeData.isState(znode.data())).toList();
    List<ConfigDocument> documents = layout.parse(values);
    var warnings = new TreeSet<>(layout.warnings(paths, documents));
    boolean hasContent = values.stream().anyMatch(layout::isContent);
    if (!hasContent && !optional) {
      if (accepted().hasContent()) {
        throw new InvalidConfigException(
            path
                + " has no file or value left for this application."
                + " Restore them, or store an empty application.yml to return to the defaults");
      }
      warnings.add("The import has no file or value for this application: path=" + path);
    }
    warnings.stream().filter(warning -> !loggedWarnings.contains(warning)).forEach(warn);
    loggedWarnings = warnings;
    return new Snapshot(documents, paths, hasContent);
  }

  /**
   * A cache omits the znodes that its client may not read, so a denied password would pass for an
   * unset one. Reading each omitted znode throws {@code NOAUTH} in that case. Costs one request per
   * folder.
   */
  private void requireReadAccess(Quorate client, List<Znode> znodes, Set<String> paths) {
    var parents = new HashSet<String>();
    paths.forEach(child -> parents.add(child.substring(0, child.lastIndexOf('/'))));
    var expected = new TreeSet<>(accepted().paths());
    expected.add(path);
    for (Znode znode : znodes) {
      if (znode.data().length == 0 || parents.contains(znode.path())) {
        unlessDeleted(() -> client.children(znode.path()), List.<String>of())
            .forEach(name -> expected.add(znode.path() + "/" + name));
      }
    }
    expected.stream()
        .filter(znode -> !paths.contains(znode) && !layout.isSkipped(znode))
        .filter(znode -> !isLockNodeOrItem(client, znode))
        .forEach(client::find);
  }

  private static boolean isLockNodeOrItem(Quorate client, String znode) {
    return RecipeData.isLockNodeOrItem(
        znode, () -> unlessDeleted(() -> client.stat(znode).isEphemeral(), true));
  }

  private static <T> T unlessDeleted(Supplier<T> read, T fallback) {
    try {
      return read.get();
    } catch (QuorateException e) {
      if (e.errorCode() != ErrorCode.NONODE) {
        throw e;
      }
      return fallback;
    }
  }

  @Override
  public String toString() {
    return markerName();
  }
}
