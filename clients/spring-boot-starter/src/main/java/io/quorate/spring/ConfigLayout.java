package io.quorate.spring;

import io.quorate.client.Znode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.StandardEnvironment;

/**
 * Decides which znodes and documents of a subtree apply to an application, and their precedence.
 * Immutable.
 */
final class ConfigLayout {
  /** Spring evaluates these before it loads an import, and never again. */
  private static final Pattern STARTUP_KEY =
      Pattern.compile(
          "spring\\.(config\\.import|profiles(\\.(active|default|include|group\\..*))?)(\\[.*)?");

  private final String root;
  private final List<String> profiles;
  private final FileSelection selection;
  private final @Nullable CloudPlatform platform;

  ConfigLayout(String root, List<String> profiles, Binder binder) {
    this.root = root;
    this.profiles = List.copyOf(profiles);
    this.selection = FileSelection.of(root, this.profiles, binder);
    this.platform =
        binder
            .bind("spring.main.cloud-platform", CloudPlatform.class)
            .orElseGet(() -> CloudPlatform.getActive(new StandardEnvironment()));
  }

  /** Returns the active documents by ascending precedence, and last the one-value znodes. */
  List<ConfigDocument> parse(List<Znode> znodes) {
    var documents = new ArrayList<ConfigDocument>();
    var files = znodes.stream().filter(each -> selection.isFile(each.path()) && isContent(each));
    for (Znode file :
        files.sorted(Comparator.comparing(Znode::path, selection.precedence())).toList()) {
      ConfigParser.file(file.path(), file.data()).stream()
          .filter(this::isActive)
          .forEach(source -> documents.add(document(file.path(), source)));
    }
    documents.add(document(root, values(znodes)));
    documents.removeIf(document -> document.properties().isEmpty());
    return List.copyOf(documents);
  }

  boolean isSkipped(String path) {
    return selection.isSkipped(path);
  }

  /** Returns true for a value or a file that is loaded, even if the file is empty. */
  boolean isContent(Znode znode) {
    String path = znode.path();
    return !isSkipped(path)
        && (selection.isFile(path) || (znode.data().length > 0 && !path.equals(root)));
  }

  /** See {@link ConfigImport#requireNoStrayFile}. */
  void requireNoStrayFile(Set<String> paths, Set<String> allImports) {
    Set<String> inner =
        allImports.stream().filter(path -> path.startsWith(root + "/")).collect(Collectors.toSet());
    Optional<String> stray =
        selection
            .strayFiles(paths, inner)
            .filter(file -> inner.stream().noneMatch(path -> (file + "/").startsWith(path + "/")))
            .min(Comparator.naturalOrder());
    if (stray.isPresent()) {
      throw new InvalidConfigException(
          "The import of %s would skip %s, for its subfolder or for a hyphen that starts no known profile. To load it, add quorate:%2$s to spring.config.import. Otherwise move it out of the import, or name it application-PROFILE.yml"
              .formatted(root, stray.get()));
    }
  }

  /** Describes the probable mistakes in a subtree, given the result of {@link #parse}. */
  Set<String> warnings(Set<String> paths, List<ConfigDocument> documents) {
    var warnings = new TreeSet<String>();
    for (String path : paths) {
      if (selection.isUnexpectedSkip(path)) {
        warnings.add(
            "Skipping a file whose name ends in an inactive profile: path="
                + path
                + ". If the suffix is no profile, import the file's path.");
      }
    }
    var files = documents.stream().filter(document -> !document.path().equals(root)).toList();
    for (int i = 0; i < files.size(); i++) {
      ConfigDocument own = files.get(i);
      for (ConfigDocument other : files.subList(i + 1, files.size())) {
        if (selection.isUnexpectedOverride(own.path(), other.path())
            && !Collections.disjoint(Set.copyOf(own.names()), other.names())) {
          warnings.add(
              "Another file overrides the application's own: path=%s, overridden=%s. If it belongs to another application, set quorate.config.layout=config-server."
                  .formatted(other.path(), own.path()));
        }
      }
    }
    return warnings;
  }

  private MapPropertySource values(List<Znode> znodes) {
    var values = new LinkedHashMap<String, Object>();
    var pathsByKey = new HashMap<String, String>();
    for (Znode znode : znodes) {
      String path = znode.path();
      if (selection.isFile(path) || isSkipped(path) || znode.data().length == 0) {
        continue;
      }
      if (path.equals(root)) {
        if (znodes.size() == 1) {
          throw new InvalidConfigException(
              "%s has a value of unknown format. Store it in %s/application.yml, or import its parent"
                  .formatted(root, root));
        }
        continue; // Curator, for one, stores its address in the folders that it creates
      }
      String key = path.substring(root.length() + 1).replace('/', '.');
      String other = pathsByKey.put(key, path);
      if (other != null) {
        throw new InvalidConfigException(
            other + " and " + path + " both set " + key + ". Delete one");
      }
      values.put(key, ConfigParser.value(path, znode.data()));
    }
    return new MapPropertySource(root + "/**", values);
  }

  private boolean isActive(MapPropertySource document) {
    var binder = new Binder(ConfigurationPropertySources.from(document));
    try {
      String[] expressions =
          binder.bind("spring.config.activate.on-profile", String[].class).orElse(new String[0]);
      CloudPlatform required =
          binder.bind("spring.config.activate.on-cloud-platform", CloudPlatform.class).orElse(null);
      return (expressions.length == 0 || Profiles.of(expressions).matches(profiles::contains))
          && (required == null
              || required == Objects.requireNonNullElse(platform, CloudPlatform.NONE));
    } catch (BindException | IllegalArgumentException e) {
      throw new InvalidConfigException(
          document.getName() + " has an invalid condition under spring.config.activate");
    }
  }

  private ConfigDocument document(String path, MapPropertySource source) {
    for (String key : source.getPropertyNames()) {
      if (STARTUP_KEY.matcher(key).matches()) {
        throw new InvalidConfigException(
            source.getName()
                + " sets "
                + key
                + ", which has no effect in an import. Set it in the application; to limit a document to a profile, use spring.config.activate.on-profile");
      }
    }
    return new ConfigDocument(
        path, source, !path.equals(root) && selection.isProfileSpecific(path));
  }
}
