package io.quorate.spring;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;

/**
 * Selects and orders the znodes of an import by their paths, as {@code quorate.config.layout} says.
 */
sealed interface FileSelection permits DefaultSelection, ConfigServerSelection {
  /** The base name of the files that all applications share. */
  String SHARED_NAME = "application";

  static FileSelection of(String root, List<String> profiles, Binder binder) {
    String name = binder.bind("spring.application.name", String.class).orElse(SHARED_NAME);
    String layout = layout(binder);
    var all = new DefaultSelection(root, profiles, name);
    return switch (layout) {
      case "default" -> all;
      case "config-server" ->
          all.isFile(root) ? all : new ConfigServerSelection(root, profiles, name);
      default ->
          throw new InvalidConfigException(
              "quorate.config.layout has the unknown value '"
                  + layout
                  + "'. Use default or config-server");
    };
  }

  static String layout(Binder binder) {
    String layout = binder.bind("quorate.config.layout", String.class).orElse("default");
    return layout.strip().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the extension in lower case, with its dot. */
  static String extension(String path) {
    return path.substring(Math.max(0, path.lastIndexOf('.'))).toLowerCase(Locale.ROOT);
  }

  boolean isFile(String path);

  /** Returns true for a znode that is not loaded, and so needs no read permission. */
  boolean isSkipped(String path);

  /** Returns true for a loaded file that overrides the application's local profile files. */
  boolean isProfileSpecific(String path);

  /** Orders the loaded files by ascending precedence. */
  Comparator<String> precedence();

  /**
   * Returns the skipped files that are not evidently for another profile or application.
   *
   * @param imports the paths of the application's other imports below the root
   */
  Stream<String> strayFiles(Set<String> paths, Set<String> imports);

  /** Returns true for a file that is skipped for a suffix that need not be a profile. */
  default boolean isUnexpectedSkip(String path) {
    return false;
  }

  /** Returns true if the first file is the application's own, and the second may be another's. */
  default boolean isUnexpectedOverride(String overridden, String overriding) {
    return false;
  }
}
