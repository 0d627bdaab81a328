package io.quorate.spring;

import io.quorate.client.Znode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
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
  /** In Spring Boot's ascending order of precedence. */
  private static final List<String> EXTENSIONS = List.of(".yaml", ".yml", ".properties");

  private static final String DEFAULT_NAME = "application";

  /** Spring evaluates these before it loads an import, and never again. */
  private static final Pattern STARTUP_KEY =
      Pattern.compile(
          "spring\\.(config\\.import|profiles(\\.(active|default|include|group\\..*))?)(\\[.*)?");

  private final String root;
  private final List<String> profiles;
  private final String applicationName;
  private final @Nullable CloudPlatform platform;

  ConfigLayout(String root, List<String> profiles, Binder binder) {
    this.root = root;
    this.profiles = List.copyOf(profiles);
    this.applicationName =
        binder.bind("spring.application.name", String.class).orElse(DEFAULT_NAME);
    this.platform =
        binder
            .bind("spring.main.cloud-platform", CloudPlatform.class)
            .orElseGet(() -> CloudPlatform.getActive(new StandardEnvironment()));
  }

  /**
   * Returns the active documents in ascending order of precedence, and last the one-value znodes.
   */
  List<MapPropertySource> parse(List<Znode> znodes) {
    Comparator<String> precedence =
        Comparator.<String>comparingInt(path -> profile(path).map(profiles::indexOf).orElse(-1))
            .thenComparing(path -> !baseName(path).equals(DEFAULT_NAME))
            .thenComparing(this::baseName)
            .thenComparingInt(path -> EXTENSIONS.indexOf(extension(path)));
    var sources = new ArrayList<MapPropertySource>();
    znodes.stream()
        .filter(znode -> isFile(znode.path()) && !isSkipped(znode.path()))
        .sorted(Comparator.comparing(Znode::path, precedence))
        .flatMap(
            file ->
                (extension(file.path()).equals(".properties")
                        ? ConfigParser.properties(file.path(), file.data())
                        : ConfigParser.yaml(file.path(), file.data()))
                    .stream())
        .filter(this::isActive)
        .forEach(sources::add);
    sources.add(values(znodes));
    sources.forEach(ConfigLayout::rejectStartupKeys);
    return sources;
  }

  /** Returns true for a file in a subfolder, or of an inactive profile. */
  boolean isSkipped(String path) {
    return isFile(path)
        && (path.lastIndexOf('/') > root.length()
            || !profile(path).map(profiles::contains).orElse(true));
  }

  void logIfSkipped(String path, Log log) {
    if (isSkipped(path) && !path.startsWith(root + "/" + DEFAULT_NAME + "-")) {
      log.warn(
          "Skipping a file in a subfolder, or named for an inactive profile: path="
              + path
              + ". To load it, import its path.");
    }
  }

  private MapPropertySource values(List<Znode> znodes) {
    var values = new LinkedHashMap<String, Object>();
    var pathsByKey = new HashMap<String, String>();
    for (Znode znode : znodes) {
      String path = znode.path();
      if (isFile(path) || znode.data().length == 0) {
        continue;
      }
      if (path.equals(root)) {
        if (znodes.size() == 1) {
          throw new InvalidConfigException(
              root
                  + " has a value of unknown format. Store it in "
                  + root
                  + "/application.yml, or import its parent");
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

  private static void rejectStartupKeys(MapPropertySource source) {
    for (String key : source.getPropertyNames()) {
      if (STARTUP_KEY.matcher(key).matches()) {
        throw new InvalidConfigException(
            source.getName()
                + " sets "
                + key
                + ", which has no effect in an import. Set it in the application; to limit a document to a profile, use spring.config.activate.on-profile");
      }
    }
  }

  /**
   * Returns the profile in {@code NAME-PROFILE.yml}. A file that is imported by its own path has
   * none.
   */
  private Optional<String> profile(String path) {
    String suffix = stem(path).substring(baseName(path).length());
    return suffix.isEmpty() || path.equals(root)
        ? Optional.empty()
        : Optional.of(suffix.substring(1));
  }

  private String baseName(String path) {
    String stem = stem(path) + "-";
    return stem.startsWith(applicationName + "-")
        ? applicationName
        : stem.substring(0, stem.indexOf('-'));
  }

  private static String stem(String path) {
    return path.substring(path.lastIndexOf('/') + 1, path.lastIndexOf('.'));
  }

  private static boolean isFile(String path) {
    return EXTENSIONS.contains(extension(path));
  }

  private static String extension(String path) {
    return path.substring(Math.max(0, path.lastIndexOf('.'))).toLowerCase(Locale.ROOT);
  }
}
